/** The question while it is edited: by controls, as JSON, or by dropped files. */
import { batch, computed, signal } from "@preact/signals";
import type { RunView } from "../../contract/run_api.ts";
import { Fields, ScenarioError } from "../../lib/config/fields.ts";
import { STATED_TITLE } from "../../lib/experiments/experiment.ts";
import type { Value } from "../../lib/experiments/questions/varied.ts";
import { parseJsonText } from "../../lib/simulation/scenario/json_text.ts";
import { listed } from "../../lib/text/format.ts";
import type { Bench } from "./bench.ts";
import type { Control } from "./control.ts";
import { controlsOf, sideControlsOf } from "./controls.ts";
import { valuesIn, withValues } from "./edits.ts";
import { type FaultName, withFault, withoutFault } from "./fault_menu.ts";
import { lostZonesNote } from "./listed_nodes.ts";
import { changedFiles, missingFiles, type NamedFile, withNamedFiles } from "./named_files.ts";
import { hasOriginalSetup, leavesOriginal, ORIGINAL_ENDED, withoutOriginal } from "./opening.ts";
import { axisOf, headingOf, RUNS } from "./plot_choice.ts";
import { flattened, type Question, without } from "./question.ts";
import { changesOf, wordsOfSide } from "./settings.ts";
import type { Engine } from "./worker/check.ts";
import type { ReadOptions, Unread } from "./worker/dropped.ts";
import type { Remedy } from "./worker/hints.ts";

const TYPING_MS = 400;
/** A text area with a long trace would freeze the page. */
const FILES_SHOWN_MAX = 20_000;

export interface StartingPoint {
  readonly label: string;
  readonly question: Question;
}

/** What is being typed into a control, or without one into the JSON. */
interface Draft {
  readonly control: Control | null;
  readonly text: string;
  /** Each keystroke edits this question, so that a half-typed list leaves no trace. */
  readonly base: Question;
}

/** A question after an edit. The note tells what else the edit has changed. */
interface Edited {
  readonly question: Question;
  readonly note: string | null;
}

export class Editor {
  readonly question = signal<Question>({});
  readonly flat = computed(() => flattened(this.question.value));
  /** Some controls are there only for a value of the file. None may vanish while that is typed anew. */
  readonly controls = computed(() => {
    const usual = this.bench.checked.value?.usual;
    const draft = this.draft.value;
    const present = controlsOf(this.flat.value, usual);
    const isThere = sideControlsOf(present).some(({ label }) => label === draft?.control?.label);
    return draft?.control && !isThere ? controlsOf(draft.base, usual) : present;
  });
  readonly draft = signal<Draft | null>(null);
  readonly note = signal<Edited["note"]>(null);
  /** While the JSON cannot be read, the controls rest, as they would overwrite it. */
  readonly isUnreadable = signal(false);
  readonly unread = signal<Unread & { readonly retry: (options: ReadOptions) => void } | null>(
    null,
  );
  readonly hidesFiles = computed(() =>
    JSON.stringify(this.question.value.files ?? {}).length > FILES_SHOWN_MAX
  );
  readonly json = computed(() =>
    this.draft.value?.control === null ? this.draft.value.text : JSON.stringify(
      without(this.question.value, ...this.hidesFiles.value ? ["files"] : []),
      null,
      2,
    )
  );
  /** The control that the mistake is about, if there is one. */
  readonly blamed = computed(() => {
    const path = this.bench.mistake.value?.path;
    const named = this.allControls.filter((each) => `${each.path}.`.startsWith(`${path}.`));
    const typedIn = this.draft.value?.control ?? null;
    return named.find(({ label }) => label === typedIn?.label) ?? named.find(({ part }) => !part) ??
      (path === undefined ? null : typedIn);
  });
  /** Is told of each edit. One that `continues` the last takes its place in the browser's history. */
  onEdit: (continues: boolean) => void = () => {};
  private timer: ReturnType<typeof setTimeout> | undefined;
  private toldBase: Question | undefined;

  constructor(readonly bench: Bench, readonly starts: readonly StartingPoint[]) {}

  get sideControls(): Control[] {
    return sideControlsOf(this.controls.value);
  }

  get allControls(): Control[] {
    return [...this.sideControls, ...Object.values(this.controls.value.drawer).flat()];
  }

  /** Shows a question that is no edit, such as that of an address. */
  show(question: Question, live: "chosen" | RunView | null = null): Promise<void> {
    clearTimeout(this.timer);
    this.toldBase = undefined;
    this.put(question, null);
    return this.bench.ask(question, live);
  }

  replace(question: Question, live: "chosen" | null = null): Promise<void> {
    const shown = this.show(question, live);
    this.onEdit(false);
    return shown;
  }

  async edit(change: (question: Question) => Question): Promise<void> {
    const next = this.changed(this.flat.value, change);
    if (next !== null) await this.accept(next);
  }

  set(control: Control, values: readonly Value[]): Promise<void> {
    return this.edit((question) =>
      withValues(question, control, values, this.bench.checked.value?.usual)
    );
  }

  addFault(name: FaultName): Promise<void> {
    return this.edit((question) => withFault(question, name, this.bench.checked.value));
  }

  /** A setting that goes with the fault may have been the person's own, so the page names it. */
  removeFault(index: number): Promise<void> {
    const earlier = this.flat.value;
    const shown = this.edit((question) => withoutFault(question, index));
    const others = changesOf(earlier, this.flat.value).filter(({ path }) =>
      !path.startsWith("faults")
    );
    const removed = wordsOfSide(others, "from");
    if (removed !== "") this.note.value = `Removed with the fault: ${removed}.`;
    return shown;
  }

  apply({ set = {}, fault }: Remedy): Promise<void> {
    if (fault !== undefined) return this.addFault(fault);
    // A remedy gives whole values, so a control for a part of the field would misread them.
    const controlAt = (path: string): Control =>
      this.allControls.find((each) => each.path === path && !each.part) ?? { path, label: path };
    return this.edit((question) =>
      Object.entries(set)
        .reduce((next, [path, values]) => withValues(next, controlAt(path), values), question)
    );
  }

  setEngine(engine: Engine): Promise<void> {
    return this.replace({ ...this.question.value, engine }, engine === "live" ? "chosen" : null);
  }

  type(typedIn: Control, text: string): void {
    const earlier = this.draft.value;
    const { control, base } = earlier?.control?.label === typedIn.label
      ? { control: earlier.control, base: earlier.base }
      : { control: typedIn, base: this.flat.value };
    const usual = this.bench.checked.value?.usual;
    const next = this.changed(
      base,
      (question) => withValues(question, control, valuesIn(text, control), usual),
    );
    if (next === null) return;
    this.putTyped(next.question, { control, text, base });
    this.note.value = next.note;
  }

  typeJson(text: string): void {
    const present = this.question.value;
    const draft = {
      control: null,
      text,
      base: this.draft.value?.control === null ? this.draft.value.base : present,
    };
    const read = readQuestion(text, "the text");
    if (typeof read !== "string") {
      return this.putTyped(
        this.hidesFiles.value ? { ...read, files: read.files ?? present.files } : read,
        draft,
      );
    }
    clearTimeout(this.timer);
    this.draft.value = draft;
    this.isUnreadable.value = true;
    this.bench.refuse({ path: "", message: read });
  }

  /** A question among the files is opened, and the others go into it. One bad file changes nothing. */
  async drop(files: readonly File[], options: ReadOptions = {}): Promise<void> {
    const retry = (more: ReadOptions): void => void this.drop(files, { ...options, ...more });
    const named: NamedFile[] = [];
    let opened: Question | string | null = null;
    // A list of nodes names its zones itself.
    const { nodes = 5 } = this.flat.value;
    const zonesMax = typeof nodes === "number" && files.length === 1 ? nodes : Infinity;
    for (const file of files) {
      const read = await this.bench.machinery.services.readDropped(file, { zonesMax, ...options });
      if ("error" in read) return void (this.unread.value = { ...read, retry });
      if ("json" in read) opened = readQuestion(read.json, file.name);
      else named.push(read);
      if (typeof opened === "string") return void (this.unread.value = { error: opened, retry });
    }
    const names = listed(files.map(({ name }) => `'${name}'`));
    const next = this.withDropped(opened as Question | null, named);
    if (next === null) return;
    const earlier = this.question.value;
    const why = await this.whyUnusable(next.question, opened === null);
    // An edit during the check would be lost.
    if (this.question.value !== earlier) return this.drop(files, options);
    if (why === null) await this.accept(next);
    else this.unread.value = { error: `Cannot use ${names}: ${why}`, retry };
  }

  private withDropped(opened: Question | null, files: readonly NamedFile[]): Edited | null {
    const base = opened === null ? this.flat.value : flattened(opened);
    const next = opened !== null && files.length === 0
      ? { question: opened, note: null }
      : this.changed(base, (question) => withNamedFiles(question, files));
    if (next === null) return null;
    const flat = flattened(next.question);
    // If the drop ends the original's settings, `next.note` says so, and they are not listed here.
    const changes = changesOf(next.note === null ? base : withoutOriginal(base), flat);
    const versions = changedFiles(base, flat).map((name) => `the earlier ${name}`);
    const hasMatrix = files.some(({ kind }) => kind === "zones");
    const replaced = [wordsOfSide(changes, "from"), ...versions].filter(Boolean).join("; ") ||
      (hasMatrix ? "the delay between regions" : "no setting");
    const missing = missingFiles(flat);
    const notes = [
      opened !== null && "The file has replaced the whole question. Back returns to the last one.",
      files.length > 0 && `${listed(files.map(({ name }) => name))} replaced ${replaced}.`,
      missing.length > 0 && `Drop ${listed(missing)} too, which the question names.`,
      next.note,
    ];
    return { question: next.question, note: notes.filter(Boolean).join(" ") };
  }

  /**
   * Why a drop is refused. A question may name a file that is dropped later. And if the files go into
   * the present question (`isPresent`), a mistake that it has already does not count against them.
   */
  private async whyUnusable(question: Question, isPresent: boolean): Promise<string | null> {
    const { machinery: { services }, mistake } = this.bench;
    if (missingFiles(flattened(question)).length > 0) return null;
    const checked = await services.check({ ...question, engine: "simulated" });
    if (!("message" in checked) || isPresent && checked.path === mistake.value?.path) return null;
    return checked.message;
  }

  private accept({ question, note }: Edited): Promise<void> {
    const shown = this.replace(question);
    this.note.value = note;
    return shown;
  }

  /**
   * An edit by a control or a file, with all that follows from it: the original's settings end, there
   * are enough runs for an interval, and the heading fits.
   */
  private changed(base: Question, change: (question: Question) => Question): Edited | null {
    try {
      let next = change(base);
      // Beside a kept result, an edit must change nothing else, or the two could not be compared.
      const endsOriginal = this.bench.kept.value === null && leavesOriginal(base, next);
      if (endsOriginal) next = change(withoutOriginal(base));
      const isAnother = changesOf(base, next).length > 0 ||
        hasOriginalSetup(base) && axisOf(next) !== null;
      if (isAnother && base.runs === undefined) next = { ...next, runs: next.runs ?? RUNS };
      const note = endsOriginal ? ORIGINAL_ENDED : lostZonesNote(base, next);
      return { question: this.reworded(next, base), note };
    } catch (error) {
      if (!(error instanceof ScenarioError)) throw error;
      // The JSON has no place for the field, which is the mistake that is shown already.
      return null;
    }
  }

  /** The heading follows an edit, unless a person has written it. */
  private reworded(next: Question, base: Question): Question {
    const isStated = base.title === STATED_TITLE;
    const isOutdated = isStated && changesOf(base, next).some(({ path }) => path !== "runs");
    if (next.question !== base.question) return isStated ? without(next, "title", "reading") : next;
    if (isOutdated) return { ...without(next, "title", "reading"), question: headingOf(next) };
    const ours = [headingOf(base), ...this.starts.map((each) => each.question.question)];
    return ours.includes(base.question) ? { ...next, question: headingOf(next) } : next;
  }

  private put(question: Question, draft: Draft | null): void {
    batch(() => {
      this.question.value = question;
      this.draft.value = draft;
      this.isUnreadable.value = false;
      this.unread.value = null;
      this.note.value = null;
    });
  }

  private putTyped(question: Question, draft: Draft): void {
    this.put(question, draft);
    this.bench.expect();
    clearTimeout(this.timer);
    this.timer = setTimeout(() => {
      this.onEdit(this.toldBase === draft.base);
      this.toldBase = draft.base;
      void this.bench.ask(question);
    }, TYPING_MS);
  }
}

/** The object in a text, or why it has none. */
export function readQuestion(text: string, name: string): Question | string {
  try {
    const question = parseJsonText(text, name);
    new Fields(name, question);
    return question as Question;
  } catch (error) {
    if (!(error instanceof ScenarioError)) throw error;
    return error.message;
  }
}
