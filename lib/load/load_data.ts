/**
 * Prepares the store's data before a load test, and tidies it afterwards. The *fill* writes every
 * key, and proves that the store keeps values at all. The *merge* leaves one value for each key, so
 * that the next load test starts from the same state.
 */
import { isLoadValue } from "../experiments/workload/values.ts";
import { endedOf, type EndedOperation, runLoad } from "../experiments/workload/wall_clock_load.ts";
import type { SendOperation, SiblingOperations } from "./sender.ts";
import { FILLERS, fillingLoad, type LoadSettings } from "./settings.ts";
import { WrittenKeys } from "./written_keys.ts";

export interface FillOptions {
  readonly settings: LoadSettings;
  readonly send: SendOperation;
  /** Aborting this signal ends the load test. The results so far are kept. */
  readonly signal?: AbortSignal;
  /** Called during the fill with the number of keys written so far. */
  readonly onFill?: (written: number) => void;
}

/**
 * The error for a fill that could write no key, or read none back, so that there is nothing to
 * measure.
 */
export class FillError extends Error {
  override name = "FillError";
}

/**
 * The fill gives up after this many failures without a single success, because the other keys would
 * fail as well.
 */
const FAILURES_BEFORE_GIVING_UP = 100;
const READ_BACK_KEYS = 20;
/**
 * The pauses before each attempt to read the filled keys back. An eventually consistent store may
 * need a moment to show a write.
 */
const READ_BACK_PAUSES_MS = [0, 100, 300, 600];
/**
 * The longest that merging continues after the user has stopped the load. Merging millions of keys
 * would keep that user waiting.
 */
const MERGE_AFTER_STOP_MS = 3_000;

/**
 * Returns true if a successful read returned a value that the load wrote, as opposed to nothing or
 * an unrelated page.
 */
export function hasFoundValue({ code, values }: EndedOperation, valueBytes: number): boolean {
  return code !== "absent" && (values?.some((value) => isLoadValue(value, valueBytes)) ?? true);
}

/** Writes every key once. Rejects with {@link FillError}. */
export async function fill(options: FillOptions): Promise<WrittenKeys> {
  const { settings, send, signal, onFill } = options;
  const keys = new WrittenKeys();
  let written = 0;
  let failed = 0;
  let example = "";
  const giveUp = new AbortController();
  await runLoad({
    ...fillingLoad(settings),
    send: (operation, key, value) =>
      send.siblings?.replace(key, value) ?? send(operation, key, value),
    signal: AbortSignal.any([giveUp.signal, ...(signal === undefined ? [] : [signal])]),
    onEnded: ({ key }, { outcome, code, message }) => {
      if (outcome === "ok") {
        written++;
        keys.add(key);
      } else {
        failed++;
        example ||= message ?? code ?? outcome;
      }
      if (written === 0 && failed >= FAILURES_BEFORE_GIVING_UP) giveUp.abort();
      onFill?.(written);
    },
  });
  if (written === 0 && failed > 0) throw new FillError(`no key could be written: ${example}`);
  const stride = Math.ceil(written / READ_BACK_KEYS);
  await readBack([...keys.keys().filter((_, i) => i % stride === 0)], options);
  return keys;
}

/**
 * Reads a sample of the filled keys. Rejects with {@link FillError} if none of them returns its
 * value.
 */
async function readBack(keys: readonly string[], { settings, send, signal }: FillOptions) {
  let why = "";
  for (const pauseMs of READ_BACK_PAUSES_MS) {
    if (pauseMs > 0) await new Promise((resolve) => setTimeout(resolve, pauseMs));
    if (signal?.aborted === true) return;
    const reads = await Promise.all(keys.map((key) => send("get", key, new Uint8Array(0))));
    for (const read of reads.map(endedOf)) {
      if (read.outcome !== "ok") why = `failed: ${read.message ?? read.code ?? read.outcome}`;
      else if (hasFoundValue(read, settings.valueBytes)) return;
      else why = read.code === "absent" ? "found no value" : "found something else than was put";
    }
  }
  throw new FillError(
    `the keys were written, but none could be read back: the get of ${keys.at(-1)} ${why}`,
  );
}

/**
 * Merges the siblings that concurrent puts, and puts without a context, have left behind. It gives
 * up if the store stops answering. The next fill then replaces the remaining siblings.
 */
export async function mergeSiblings(
  written: WrittenKeys,
  siblings: SiblingOperations,
  signal?: AbortSignal,
): Promise<void> {
  const keys = written.keys();
  let failedInARow = 0;
  let endMs = Infinity;
  await Promise.all(Array.from({ length: FILLERS }, async () => {
    // The concurrent loops share one iterator of keys. The first loop that returns closes the
    // iterator, which ends the others too.
    for (const key of keys) {
      failedInARow = (await siblings.merge(key)).outcome === "ok" ? 0 : failedInARow + 1;
      const nowMs = performance.now();
      if (signal?.aborted === true) endMs = Math.min(endMs, nowMs + MERGE_AFTER_STOP_MS);
      if (failedInARow >= FILLERS || nowMs > endMs) return;
    }
  }));
}
