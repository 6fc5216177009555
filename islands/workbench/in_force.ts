/**
 * Lists the settings, faults and files that affect the result beyond what the sidebar shows, so
 * that no setting takes effect unseen in the closed drawer.
 */
import { shownValues } from "./control.ts";
import type { Editor } from "./editor.ts";
import { fieldsOfFile, withoutNamedFile, withoutRegions } from "./named_files.ts";
import { hasOriginalSetup, ORIGINAL_PATHS, ORIGINAL_WORDS, withoutOriginal } from "./opening.ts";
import { withFittingPlots } from "./plot_choice.ts";
import { listOf, objectOf, type Question, valuesAt, withoutField } from "./question.ts";
import { describeSetting, settingsOf } from "./settings.ts";

interface Item {
  readonly name: string;
  readonly about?: string;
  readonly remove: () => Promise<void>;
}

export function alsoInForce(editor: Editor): Item[] {
  const { flat: { value: question }, sideControls, bench } = editor;
  const files = Object.entries(objectOf(question.files)).map(([name, file]): Item => ({
    name,
    about: `${objectOf(file).about}${describeOverrides(question, name)}`,
    remove: () => editor.edit((each) => withoutNamedFile(each, name)),
  }));
  const isOriginal = hasOriginalSetup(question);
  // A spare that replaces a node is shown and removed with its fault. Only other spares are listed.
  const replacing = listOf(question.faults).map(({ by }) => by);
  const hasIdleSpare = listOf(question.spares)
    .some(({ id, ...more }) => !replacing.includes(id) || Object.keys(more).length > 0);
  const filledControls = sideControls.filter((each) => shownValues(question, each).length > 0);
  const shownPaths = [
    ...filledControls.map(({ path }) => path),
    ...bench.checked.value?.defaults ?? [],
    ...hasIdleSpare ? [] : ["spares"],
    ...isOriginal ? ORIGINAL_PATHS : [],
  ];
  const settings = settingsOf(question);
  const others = settings
    .filter(({ path }) => !shownPaths.includes(path) && !path.startsWith("faults["))
    .filter(({ path }) => !files.some(({ name }) => valuesAt(question, path).includes(name)))
    .map((setting): Item => ({
      name: describeSetting(setting),
      remove: () => editor.edit((each) => withoutSetting(each, setting.path)),
    }));
  const original = isOriginal
    ? [{ name: ORIGINAL_WORDS, remove: () => editor.edit(withoutOriginal) }]
    : [];
  // Faults are listed although they have controls in the sidebar, because those may be scrolled out
  // of view.
  const faults = settings.filter(({ path }) => path.startsWith("faults["))
    .map((fault, i): Item => ({
      name: describeSetting(fault),
      remove: () => editor.removeFault(i),
    }));
  return [...original, ...others, ...faults, ...files];
}

function describeOverrides(question: Question, name: string): string {
  const fileFields = fieldsOfFile(question, name);
  const own = settingsOf(question).filter(({ path }) => fileFields.has(path)).map(describeSetting);
  return own.length === 0 ? "" : ` These settings overrule the file's: ${own.join("; ")}.`;
}

function withoutSetting(question: Question, path: string): Question {
  const rest = withoutField(path === "network.zones" ? withoutRegions(question) : question, path);
  return withFittingPlots(rest, question);
}
