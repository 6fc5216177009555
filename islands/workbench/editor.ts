/** The question while it is edited: by controls, as JSON, or by dropped files. */
import { batch, computed, signal } from "@preact/signals";
import type { RunView } from "../../contract/run_api.ts";
import { Fields, ScenarioError } from "../../lib/config/fields.ts";
import type { Value } from "../../lib/experiments/questions/varied.ts";
import { parseJsonText } from "../../lib/simulation/scenario/json_text.ts";
import type { Bench } from "./bench.ts";
import { type Control, controlsOf } from "./controls.ts";
import { valuesIn, withValues } from "./edits.ts";
import { type NamedFile, withNamedFiles } from "./named_files.ts";
import { headingOf } from "./plot_choice.ts";
import { flattened, type Question, without } from "./question.ts";
import type { Engine } from "./worker/check.ts";
import type { ReadOptions, Unread } from "./worker/dropped.ts";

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

export class Editor {
  readonly question = signal<Question>({});
  readonly flat = computed(() => flattened(this.question.value));
  /** Some controls are there only for a value of the file. None may vanish while that is typed anew. */
  readonly controls = computed(() => {
    const zones = this.bench.checked.value?.zones ?? [];
    const draft = this.draft.value;
    const present = controlsOf(this.flat.value, zones);
    const isThere = Object.values(present.plain).flat().some(({ label }) =>
      label === draft?.control?.label
    );
    return draft?.control && !isThere ? controlsOf(draft.base, zones) : present;
  });
  readonly draft = signal<Draft | null>(null);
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
    return named[0] ?? (path === undefined ? null : this.draft.value?.control ?? null);
  });
  /** Is told of each edit. One that `continues` the last takes its place in the browser's history. */
  onEdit: (continues: boolean) => void = () => {};
  private timer: ReturnType<typeof setTimeout> | undefined;
  private toldBase: Question | undefined;

  constructor(readonly bench: Bench, readonly starts: readonly StartingPoint[]) {}

  get allControls(): Control[] {
    return Object.values(this.controls.value).flatMap(Object.values).flat();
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
    if (next !== null) await this.replace(next);
  }

  set(control: Control, values: readonly Value[]): Promise<void> {
    return this.edit((question) =>
      withValues(question, control, values, this.bench.checked.value?.usual)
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
    if (next !== null) this.putTyped(next, { control, text, base });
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
    if (opened !== null) this.put(opened as Question, null);
    await (named.length > 0
      ? this.edit((question) => withNamedFiles(question, named))
      : this.replace(this.question.value));
  }

  /** The heading follows the change, unless a person has written it. */
  private changed(base: Question, change: (question: Question) => Question): Question | null {
    try {
      const next = change(base);
      const isOurs = next.question === base.question &&
        [headingOf(base), ...this.starts.map((each) => each.question.question)].includes(
          base.question,
        );
      return isOurs ? { ...next, question: headingOf(next) } : next;
    } catch (error) {
      if (!(error instanceof ScenarioError)) throw error;
      // The JSON has no place for the field, which is the mistake that is shown already.
      return null;
    }
  }

  private put(question: Question, draft: Draft | null): void {
    batch(() => {
      this.question.value = question;
      this.draft.value = draft;
      this.isUnreadable.value = false;
      this.unread.value = null;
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
