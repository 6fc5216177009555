/** Decides whether the faults of a seed hit the part of the user's function that is under test. */
import { usOf } from "../../faults/link_rules.ts";
import { isWrite, type Operation } from "../../simulation/workload/history.ts";
import { durationOf } from "../processes/process_faults.ts";
import type { Trial } from "../trial.ts";

/** The most puts in a final check that the application still works, such as one more order. */
const CHECK_PUTS_MAX = 3;

/** True if a fault hit a process, or was active during a request that came after `setup`. */
export function isFaulted(trial: Trial<unknown>): boolean {
  const { operations, setupRequests, processFaults } = trial;
  return processFaults.length > 0 || hasFaultDuring(trial, operations.slice(setupRequests));
}

/** True if the function seems to write a fixture, end the faults, and only then begin its test. */
export function testsAfterFaults(trial: Trial<unknown>): boolean {
  const { operations, setupRequests, processFaults, drawn, afterFaults, tookMs } = trial;
  if (afterFaults === null) return false;
  const { fromUs, requests, settlesUs } = afterFaults;
  const early = operations.filter(({ startedAt }) => startedAt <= fromUs);
  const late = operations.filter(({ id, startedAt }) =>
    requests.has(id) && startedAt <= usOf(tookMs)
  );
  // The late part is not free of faults if the function itself injects some during it.
  const own = processFaults.filter((fault) => !drawn.has(fault));
  if (own.some(({ atMs }) => usOf(atMs) >= fromUs) || hasFaultDuring(trial, late)) return false;
  const puts = late.filter(isPut).length;
  const earlyWrites = early.filter(isWrite);
  // If `setup` wrote a fixture, any write of the function under faults is part of its test.
  if (earlyWrites.some(({ id }) => id <= setupRequests)) {
    return puts > 1 && earlyWrites.every(({ id }) => id <= setupRequests);
  }
  // Final checks would read what was written under faults. Late puts that do not are a new test.
  const written = new Set(earlyWrites.map(({ key }) => key));
  const looksBack = late.some(({ kind, key }) => kind === "list" || written.has(key));
  if (puts > 0 && puts >= earlyWrites.length && !looksBack) return true;
  return isTest(late.filter(isWrite), earlyWrites, settlesUs);
}

/**
 * True if the writes after the end of the faults (`late`) seem to be the real test, and not just
 * its final checks. `early` holds the writes under faults. This is a heuristic, and any of three
 * signs counts:
 *
 * 1. There are more late puts than early writes. Late deletes may be mere clean-up.
 * 2. More than one late put changes a key that the early writes have only created.
 * 3. Many late writes lie between two calls of `settle()`, so checks of their own follow.
 */
function isTest(
  late: readonly Operation[],
  early: readonly Operation[],
  settlesUs: readonly number[],
): boolean {
  if (late.filter(isPut).length > early.length) return true;

  // Count only writes after a `settle()`: after a mere `heal()`, a test may be retrying failures.
  const settled = late.filter(({ startedAt }) => startedAt > (settlesUs[0] ?? Infinity));
  const created = keysWrittenOnce(early);
  if (settled.filter((write) => isPut(write) && created.has(write.key)).length > 1) return true;

  const between = settled.filter(({ startedAt }) => startedAt <= (settlesUs.at(-1) ?? 0));
  return between.filter(isPut).length > CHECK_PUTS_MAX || between.length > early.length / 2;
}

function isPut({ kind }: Operation): boolean {
  return kind === "put";
}

/** Returns the keys that were not written again after their first acknowledged write. */
function keysWrittenOnce(writes: readonly Operation[]): Set<string> {
  const written = new Set<string>();
  const once = new Set<string>();
  for (const { key, outcome } of writes) {
    if (written.has(key)) once.delete(key);
    else once.add(key);
    if (outcome === "ok") written.add(key);
  }
  return once;
}

function hasFaultDuring({ scenario }: Trial<unknown>, requests: readonly Operation[]): boolean {
  return scenario.faults.some((fault) => {
    const fromUs = usOf(fault.atMs);
    const untilUs = usOf(fault.atMs + durationOf(fault));
    return requests.some(({ startedAt, endedAt }) => startedAt <= untilUs && fromUs <= endedAt);
  });
}
