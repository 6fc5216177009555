/** The keys that were listed by a prefix. A page may be short or empty; only `after: null` is the end. */
import { signal } from "@preact/signals";
import type { Problem } from "../../../contract/api.ts";
import type { Answer } from "../../../contract/ask_api.ts";
import type { Shape } from "../../../lib/node_api/routes.ts";
import { plural } from "../../../lib/text/format.ts";
import type { PageQuery } from "../cluster_api.ts";

/** One click asks for pages until it has this many further keys, or has read `PAGES_AT_ONCE`. */
const KEYS_AT_ONCE = 50;
const PAGES_AT_ONCE = 20;
const KEYS_MAX = 500;

interface ShownKeys extends Required<Shape<"Listing">> {
  readonly prefix: string;
  readonly problem: Problem | null;
  readonly isBusy: boolean;
  /** This tab has sent a put or a delete with the prefix since the listing began. */
  readonly isOutdated: boolean;
}

const BEGUN = { keys: [], after: "", inDoubt: [], problem: null, isBusy: false, isOutdated: false };

export class KeyListModel {
  readonly shown = signal<ShownKeys | null>(null);
  /** Counts the listings, so that a late answer to an earlier one is dropped. */
  #listing = 0;

  constructor(private readonly askPage: (query: PageQuery) => Promise<Answer<Shape<"Listing">>>) {}

  get hasMore(): boolean {
    const shown = this.shown.value;
    return shown !== null && shown.after !== null && shown.keys.length < KEYS_MAX;
  }

  get summary(): string {
    if (this.shown.value === null || this.shown.value.after === "") return "";
    const { keys, after, inDoubt, isOutdated } = this.shown.value;
    const count = plural(keys.length, "key");
    if (this.hasMore) return `${count} so far. There may be more.`;
    if (after !== null) return `The first ${count}. To find others, use a longer prefix.`;
    if (isOutdated || inDoubt.length > 0) return `${count} found.`;
    return keys.length === 0 ? "No keys." : `${count} in all.`;
  }

  start(prefix: string): Promise<void> {
    this.#listing++;
    this.shown.value = { ...BEGUN, prefix };
    return this.more();
  }

  async more(): Promise<void> {
    if (this.shown.value === null || this.shown.value.isBusy) return;
    const listing = this.#listing;
    const wanted = Math.min(KEYS_MAX, this.shown.value.keys.length + KEYS_AT_ONCE);
    this.#change({ isBusy: true, problem: null });
    for (let pages = 0; pages < PAGES_AT_ONCE; pages++) {
      const { prefix, keys, after, inDoubt } = this.shown.value;
      if (after === null || keys.length >= wanted) break;
      const answer = await this.askPage({ prefix, after, limit: wanted - keys.length });
      if (listing !== this.#listing) return;
      if (!answer.ok) return this.#change({ isBusy: false, problem: answer.problem });
      this.#change({
        keys: [...keys, ...answer.value.keys],
        after: answer.value.after,
        inDoubt: [...inDoubt, ...answer.value.inDoubt ?? []],
      });
    }
    this.#change({ isBusy: false });
  }

  /** Goes on behind the part that could not be read. */
  async skip(): Promise<void> {
    const { problem, inDoubt = [] } = this.shown.value ?? {};
    if (problem?.range === undefined) return;
    this.#change({ after: problem.skip ?? null, inDoubt: [...inDoubt, problem.range] });
    await this.more();
  }

  /** The rows cannot be corrected here: a failed write may take effect, and a sibling survives a delete. */
  noteWrite(key: string): void {
    if (key.startsWith(this.shown.value?.prefix ?? "")) this.#change({ isOutdated: true });
  }

  forget(): void {
    this.#listing++;
    this.shown.value = null;
  }

  #change(change: Partial<ShownKeys>): void {
    this.shown.value &&= { ...this.shown.value, ...change };
  }
}
