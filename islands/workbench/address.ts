/** Keeps the question in the page's URL, and makes each edit an entry of the browser's history. */
import { effect, signal } from "@preact/signals";
import type { RunView } from "../../contract/run_api.ts";
import { LinkError, linkQuestion, readLinkedQuestion } from "../time_machine/link.ts";
import { type Editor, readQuestion } from "./editor.ts";
import { objectOf, type Question } from "./question.ts";

/**
 * The state of one history entry. It holds what the URL cannot: a question with a long trace, and
 * the question's run on real processes.
 */
interface HistoryEntry {
  readonly question: Question;
  readonly run: RunView | null;
  readonly note?: string | null;
}

export class Address {
  /** A message that says why the URL does not match the question shown. Null if it does match. */
  readonly note = signal<string | null>(null);
  /**
   * The queue of writes to the history. Compression is asynchronous, so they could overtake each
   * other.
   */
  private writeQueue: Promise<void> = Promise.resolve();

  constructor(readonly editor: Editor) {}

  /**
   * Shows the question in the URL, or else the `text` and `run` that the server sent with the page.
   * From then on, keeps the editor and the browser's history in step.
   */
  async follow(text: string, run: RunView | null): Promise<void> {
    const { editor } = this;
    const { bench } = editor;
    editor.onEdit = (continues) => this.write(continues);
    // A link within the page, such as "Skip to content", replaces the URL's fragment. In that case
    // the question is written back into the URL.
    addEventListener("popstate", async () => {
      if (!await this.show()) this.write(true);
    });
    effect(() => {
      const run = bench.live.value?.record.value;
      if (run && !bench.isUnchecked.value) this.write(true, run);
    });
    if (await this.show()) return;
    const question = readQuestion(text, "the text");
    if (typeof question === "string") return editor.typeJson(text);
    history.replaceState({ question, run } satisfies HistoryEntry, "");
    await editor.show(question, run);
  }

  /**
   * Shows the question of the current history entry or URL. Returns false if neither has one. A
   * damaged link only sets `note`, and the result then says whether the editor already has a
   * question.
   */
  private async show(): Promise<boolean> {
    const entry: HistoryEntry | null = history.state;
    try {
      const question = entry?.question ?? await readLinkedQuestion(location.hash);
      if (question !== null) void this.editor.show(objectOf(question), entry?.run);
      this.note.value = entry?.note ?? null;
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
    this.writeQueue = this.writeQueue.then(async () => {
      const fragment = await linkQuestion(question);
      // If the user has pressed Back meanwhile, the current entry belongs to another question, and
      // must not be overwritten.
      if (continues && question !== this.editor.question.peek()) return;
      const note = fragment === null ? tooLarge : null;
      this.note.value = note;
      const entry: HistoryEntry = { question, run, note };
      const url = location.pathname + (fragment ?? "");
      if (continues) history.replaceState(entry, "", url);
      else history.pushState(entry, "", url);
    }).catch(() => {
      this.note.value = tooLarge;
    });
  }
}
