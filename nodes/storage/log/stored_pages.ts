/** Finds the pages of the log in the database. */
import type { LogExtent } from "./commit_mark.ts";
import type { GroupReader } from "../deno_kv/group_reader.ts";
import { hasHeads, headsIn, NO_HEADS, pageKey, pageNumber } from "./record_pages.ts";

export const EMPTY_LOG: LogExtent = { first: 1, end: 1, lastHeads: NO_HEADS };
const PAGES_PER_READ = 50;

/**
 * Reads one page without checking it. Returns null if the page is missing, or if Deno KV cannot
 * decode it.
 */
export function storedPage(reader: GroupReader, number: number): Promise<unknown> {
  return reader.read(pageKey(number)).catch((error) => {
    if (/could not deserialize/.test(String(error))) return null;
    throw error;
  });
}

/**
 * Yields the pages from `first` (included) to `end` (excluded), without checking them. A missing
 * page has the value null.
 */
export async function* storedPages(
  kv: Deno.Kv,
  first: number,
  end: number,
): AsyncGenerator<{ readonly number: number; readonly value: unknown }> {
  if (first >= end) return;
  let next = first;
  const range = { start: pageKey(first), end: pageKey(end) };
  for await (const { key, value } of kv.list(range, { batchSize: PAGES_PER_READ })) {
    while (next < pageNumber(key)) yield { number: next++, value: null };
    yield { number: next++, value };
  }
  while (next < end) yield { number: next++, value: null };
}

/**
 * Returns the range of pages that the store must read when it opens: the pages that the commit mark
 * names, if there is a mark, and any later pages on the disk.
 */
export async function extentOnDisk(kv: Deno.Kv, marked: LogExtent | null): Promise<LogExtent> {
  const [first] = await Array.fromAsync(kv.list({ prefix: ["p"] }, { limit: 1 }));
  const [last] = await Array.fromAsync(kv.list({ prefix: ["p"] }, { limit: 1, reverse: true }));
  if (first === undefined || last === undefined) return marked ?? EMPTY_LOG;
  const number = pageNumber(last.key);
  if (marked !== null && number < marked.end) return marked;
  const lastHeads = hasHeads(number, last.value) ? headsIn(last.value) : NO_HEADS;
  return { first: marked?.first ?? pageNumber(first.key), end: number + 1, lastHeads };
}
