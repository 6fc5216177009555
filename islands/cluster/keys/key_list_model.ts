/**
 * The state of a listing of keys by prefix. A page of keys may be short or empty: the listing is
 * complete only when a page's `after` is null.
 */
import { signal } from "@preact/signals";
import type { Problem } from "../../../contract/api.ts";
import type { ApiResult } from "../../../contract/ask_api.ts";
import type { Shape } from "../../../lib/node_api/routes.ts";
import { plural } from "../../../lib/text/format.ts";
import type { PageQuery } from "../cluster_api.ts";

/**
 * One click fetches pages until it has found this many more keys, or has fetched `PAGES_AT_ONCE`
 * pages.
 */
const KEYS_AT_ONCE = 50;
const PAGES_AT_ONCE = 20;
const KEYS_MAX = 500;

interface ShownKeys extends Required<Shape<"Listing">> {
  readonly prefix: string;
  readonly problem: Problem | null;
  readonly isBusy: boolean;
  /** True if this page has put or deleted a key with the prefix since the listing began. */
  readonly isOutdated: boolean;
}

const BEGUN = { keys: [], after: "", inDoubt: [], problem: null, isBusy: false, isOutdated: false };

export class KeyListModel {
  readonly shown = signal<ShownKeys | null>(null);
  /** The number of the current listing, by which a late answer to an earlier listing is ignored. */
  #listing = 0;

  constructor(
    private readonly askPage: (query: PageQuery) => Promise<ApiResult<Shape<"Listing">>>,
  ) {}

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

  /** Continues the listing after the range that could not be read. */
  async skip(): Promise<void> {
    const { problem, inDoubt = [] } = this.shown.value ?? {};
    if (problem?.range === undefined) return;
    this.#change({ after: problem.skip ?? null, inDoubt: [...inDoubt, problem.range] });
    await this.more();
  }

  /**
   * Marks the listing as outdated if it covers `key`. The page cannot correct the list itself: a
   * failed write may still take effect, and a sibling survives a delete.
   */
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
