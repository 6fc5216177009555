/** Whether a fault has met what the function tests. */
import { usOf } from "../../faults/link_rules.ts";
import { isWrite, type Operation } from "../../simulation/workload/history.ts";
import { durationOf } from "../processes/process_faults.ts";
import type { Trial } from "../trial.ts";

/** A last check that the application still works, such as one more order, takes up to so many puts. */
const CHECK_PUTS_MAX = 3;

/** Whether a fault has met a process, or was in effect while a request of the function was under way. */
export function isFaulted(trial: Trial<unknown>): boolean {
  const { operations, setupRequests, processFaults } = trial;
  return processFaults.length > 0 || meetsAny(trial, operations.slice(setupRequests));
}

/** Whether the function seems to write a fixture, end the faults, and only then begin its test. */
export function testsAfterFaults(trial: Trial<unknown>): boolean {
  const { operations, setupRequests, processFaults, drawn, sequel, tookMs } = trial;
  if (sequel === null) return false;
  const { fromUs, requests, settlesUs } = sequel;
  const early = operations.filter(({ startedAt }) => startedAt <= fromUs);
  const late = operations.filter(({ id, startedAt }) =>
    requests.has(id) && startedAt <= usOf(tookMs)
  );
  // The function may cause faults of its own.
  const own = processFaults.filter((fault) => !drawn.has(fault));
  if (own.some(({ atMs }) => usOf(atMs) >= fromUs) || meetsAny(trial, late)) return false;
  const [puts, earlyWrites] = [late.filter(isPut).length, early.filter(isWrite)];
  // With a fixture in `setup`, whatever the function writes under faults is its test.
  if (earlyWrites.some(({ id }) => id <= setupRequests)) {
    return puts > 1 && earlyWrites.every(({ id }) => id <= setupRequests);
  }
  // Last checks would look at what was written under faults.
  const written = new Set(earlyWrites.map(({ key }) => key));
  const looksBack = late.some(({ kind, key }) => kind === "list" || written.has(key));
  if (puts > 0 && puts >= earlyWrites.length && !looksBack) return true;
  return isTest(late.filter(isWrite), earlyWrites, settlesUs);
}

/**
 * Whether the writes after the end of the faults are a test, and not just its last checks. Nothing tells
 * that for sure. Any of three signs counts:
 * 1. They have more puts than there were writes under faults. Deletes may only clean up.
 * 2. They change more than once what the early ones have just created.
 * 3. They are not few, and lie between two calls of `settle()`, so their own checks follow.
 */
function isTest(
  late: readonly Operation[],
  early: readonly Operation[],
  settlesUs: readonly number[],
): boolean {
  if (late.filter(isPut).length > early.length) return true;

  // After a mere `heal()`, a test may repeat what has failed.
  const settled = late.filter(({ startedAt }) => startedAt > (settlesUs[0] ?? Infinity));
  const created = keysWrittenOnce(early);
  if (settled.filter((write) => isPut(write) && created.has(write.key)).length > 1) return true;

  const between = settled.filter(({ startedAt }) => startedAt <= (settlesUs.at(-1) ?? 0));
  return between.filter(isPut).length > CHECK_PUTS_MAX || between.length > early.length / 2;
}

function isPut({ kind }: Operation): boolean {
  return kind === "put";
}

/** Tries that precede the first acknowledged write of a key do not count. */
function keysWrittenOnce(writes: readonly Operation[]): Set<string> {
  const [written, once] = [new Set<string>(), new Set<string>()];
  for (const { key, outcome } of writes) {
    if (written.has(key)) once.delete(key);
    else once.add(key);
    if (outcome === "ok") written.add(key);
  }
  return once;
}

function meetsAny({ scenario }: Trial<unknown>, requests: readonly Operation[]): boolean {
  return scenario.faults.some((fault) => {
    const [fromUs, untilUs] = [usOf(fault.atMs), usOf(fault.atMs + durationOf(fault))];
    return requests.some(({ startedAt, endedAt }) => startedAt <= untilUs && fromUs <= endedAt);
  });
}
