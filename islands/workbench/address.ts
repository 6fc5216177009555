/** The page's address holds the question, and each edit is a step in the browser's history. */
import { effect, signal } from "@preact/signals";
import type { RunView } from "../../contract/run_api.ts";
import { LinkError, linkQuestion, readLinkedQuestion } from "../time_machine/link.ts";
import { type Editor, readQuestion } from "./editor.ts";
import { objectOf, type Question } from "./question.ts";

/** A step also keeps what its address cannot: a long trace, and the run on real processes. */
interface Step {
  readonly question: Question;
  readonly run: RunView | null;
  readonly note?: string | null;
}

export class Address {
  /** Why the address and the question differ. */
  readonly note = signal<string | null>(null);
  /** Steps are written one after the other, as compressing takes a moment. */
  private written: Promise<void> = Promise.resolve();

  constructor(readonly editor: Editor) {}

  /** Shows what the address says, or else the text and the run that the page came with. */
  async follow(text: string, run: RunView | null): Promise<void> {
    const { editor, editor: { bench } } = this;
    editor.onEdit = (continues) => this.write(continues);
    // A jump within the page, as by "Skip to content", must not take the question from the address.
    addEventListener("popstate", async () => await this.show() || this.write(true));
    effect(() => {
      const kept = bench.live.value?.kept.value;
      if (kept && !bench.isUnchecked.value) this.write(true, kept);
    });
    if (await this.show()) return;
    const question = readQuestion(text, "the text");
    if (typeof question === "string") return editor.typeJson(text);
    history.replaceState({ question, run } satisfies Step, "");
    await editor.show(question, run);
  }

  /** False if the address has no question. */
  private async show(): Promise<boolean> {
    const step: Step | null = history.state;
    try {
      const question = step?.question ?? await readLinkedQuestion(location.hash);
      if (question !== null) void this.editor.show(objectOf(question), step?.run);
      this.note.value = step?.note ?? null;
      return question !== null;
    } catch (error) {
      if (!(error instanceof LinkError)) throw error;
      this.note.value = error.message;
      return "question" in this.editor.question.value;
    }
  }

  private write(continues: boolean, run: RunView | null = null): void {
    const question = this.editor.question.peek();
    const tooLarge = "This question is too large for an address. To pass it on, save it as a file.";
    this.written = this.written.then(async () => {
      const fragment = await linkQuestion(question);
      // After a quick Back, the present step is another question's.
      if (continues && question !== this.editor.question.peek()) return;
      const note = this.note.value = fragment === null ? tooLarge : null;
      history[continues ? "replaceState" : "pushState"](
        { question, run, note } satisfies Step,
        "",
        location.pathname + (fragment ?? ""),
      );
    }).catch(() => void (this.note.value = tooLarge));
  }
}
