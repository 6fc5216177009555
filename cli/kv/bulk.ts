/** Makes many writes, a limited number at a time, with a progress bar. */
import type { RequestError } from "../../lib/client/client.ts";
import { formatCount, formatSeconds, plural } from "../../lib/text/format.ts";
import { EXIT_UNWELL } from "../admin/access.ts";
import { log } from "../admin/output.ts";
import { EXIT_INTERRUPTED, onInterrupt } from "../interrupts.ts";
import { showProgress } from "../progress.ts";
import { failureOf, fateOf, warningOf, type WriteResult } from "./outcomes.ts";

export interface Write {
  readonly key: string;
  /** The text in front of a message about this write, such as "line 7: ". */
  readonly place: string;
  /** The approximate size of the value. */
  readonly bytes: number;
  readonly send: () => Promise<WriteResult>;
}

/** The number of writes with each outcome. `unsent` counts those left out after Ctrl-C. */
type Tally = Record<WriteResult["outcome"] | "unsent", number>;

/** Enough writes to fill several batches. More would only wait, and come close to their timeout. */
export const RUNNING_MAX = 128;
const RUNNING_BYTES_MAX = 2 * 1_048_576;
const BAR_WIDTH = 30;
const PROGRESS_EVERY_MS = 100;

/**
 * Makes all `count` writes, and names each one that fails. `done` says what a write does to its
 * key, such as "stored".
 *
 * The first write is made alone. If it fails for a reason that all writes share, such as a wrong
 * URL or token, this throws instead of repeating that error for every key.
 */
export async function writeMany(
  writes: Iterable<Write>,
  count: number,
  done: string,
): Promise<Tally> {
  const tally: Tally = { ok: 0, failed: 0, indeterminate: 0, unsent: count };
  const record = ({ key, place }: Write, result: WriteResult): void => {
    tally[result.outcome]++;
    tally.unsent--;
    if (result.outcome !== "ok") {
      log(`error: ${place}${fateOf(key, done, result.outcome)}: ${result.error.message}`);
    }
    const warning = warningOf(key, result);
    if (warning !== null) log(`warning: ${place}${warning}`);
  };
  let isInterrupted = false;
  onInterrupt(() => isInterrupted = true);
  const progress = setInterval(() => showBar(count - tally.unsent, count), PROGRESS_EVERY_MS);
  const running = { count: 0, bytes: 0, onEnd: () => {} };
  const oneEnds = () => new Promise<void>((resolve) => running.onEnd = resolve);
  try {
    for (const write of writes) {
      while (running.count >= RUNNING_MAX || running.bytes >= RUNNING_BYTES_MAX) await oneEnds();
      if (isInterrupted) break;
      if (tally.unsent === count) {
        const first = await write.send();
        if (first.outcome === "failed" && isOfAllKeys(first.error)) {
          throw failureOf(`nothing was ${done}`, first.error);
        }
        record(write, first);
        continue;
      }
      running.count++;
      running.bytes += write.bytes;
      void write.send().then((result) => {
        record(write, result);
        running.count--;
        running.bytes -= write.bytes;
        running.onEnd();
      });
    }
    while (running.count > 0) await oneEnds();
    return tally;
  } finally {
    clearInterval(progress);
  }
}

/** True if no node has answered, or if a node has refused the command's token or flags. */
function isOfAllKeys({ status, code }: RequestError): boolean {
  return status === null || code.startsWith("http-") || (status >= 400 && status <= 405);
}

function showBar(ended: number, count: number): void {
  const bar = "#".repeat(Math.floor(BAR_WIDTH * ended / count)).padEnd(BAR_WIDTH, "-");
  showProgress(`[${bar}] ${formatCount(ended)} of ${plural(count, "key")}`);
}

/** Returns the sentences that sum up the writes. `done` begins the first, such as "Stored". */
export function summaryOf(tally: Tally, done: string, tookMs: number): string[] {
  const { ok, failed, indeterminate, unsent } = tally;
  return [
    `${done} ${plural(ok, "key")} in ${formatSeconds(tookMs)}.`,
    ...failed > 0 ? [`${plural(failed, "write")} failed.`] : [],
    ...indeterminate > 0
      ? [`${plural(indeterminate, "write is", "writes are")} indeterminate.`]
      : [],
    ...unsent > 0 ? [`Interrupted: ${plural(unsent, "write was", "writes were")} not sent.`] : [],
    ...failed + indeterminate + unsent > 0 ? ["You can run the command again."] : [],
  ];
}

export function exitCodeFor({ failed, indeterminate, unsent }: Tally): number {
  if (unsent > 0) return EXIT_INTERRUPTED;
  return failed + indeterminate > 0 ? EXIT_UNWELL : 0;
}
