/**
 * Decides whether a node can have been right to refuse a write. Checkers of availability let a
 * refusal at a limit pass. If they took the node's word for it, a node that calls itself overloaded
 * without a cause would pass too. So a refusal counts only if the run has come near its limit.
 */
import { KEY_BYTES_MAX, VALUE_BYTES_MAX } from "../../dynamo/types/config.ts";
import { KNOBS } from "../../dynamo/types/knobs.ts";
import { usOf } from "../../faults/link_rules.ts";
import type { Operation } from "../workload/history.ts";
import type { Evidence } from "./checker.ts";

/** The most bytes that one UTF-16 code unit of a key takes in UTF-8. */
const UNIT_BYTES_MAX = 3;

/**
 * Returns a test that is true for an operation that was refused at a limit that the run may have
 * reached, for an invalid request, or for a record that a fault may have damaged.
 */
export function rightRefusals(evidence: Evidence): (operation: Operation) => boolean {
  const { history: { operations }, record, scenario: { config, faults, workload } } = evidence;
  let inFlight: number | undefined;
  // Real processes do not show their disks, so any number of siblings is possible there.
  const stored = record.tombstoneCommits === null ? Infinity : record.siblingsPeak;
  const valueBytes = operations
    .reduce((most, { value }) => Math.max(most, value?.length ?? 0), workload.valueBytes);
  const isAtLimit = (reason: "overloaded" | "too-many-siblings"): boolean => {
    inFlight ??= mostInFlight(operations);
    const siblings = stored + inFlight;
    if (reason === "too-many-siblings") {
      return siblings > config.siblingsMax || siblings * valueBytes > config.siblingBytesMax;
    }
    return inFlight > Math.min(config.requestsMax, KNOBS.changesPerKeyMax) ||
      inFlight * siblings * valueBytes + KNOBS.backgroundBytesMax > config.requestBytesMax;
  };
  return ({ reason, key, value, options: { r, w, pr, pw, timeoutMs } }) => {
    switch (reason) {
      case "overloaded":
      case "too-many-siblings":
        return isAtLimit(reason);
      case "invalid":
        return Math.max(r, w, pr, pw) > config.n || timeoutMs !== config.timeoutMs ||
          key === "" || key.length * UNIT_BYTES_MAX > KEY_BYTES_MAX ||
          (value?.length ?? 0) > VALUE_BYTES_MAX;
      case "record-damaged":
        return faults.some((each) =>
          each.kind === "disk-corrupt" || ("torn" in each && each.torn > 0)
        );
      default:
        return false;
    }
  };
}

/**
 * Returns the most requests that nodes may have been working on at once. A node may work on a
 * request for a timeout after it has answered, and at any later time if its client has given up.
 */
function mostInFlight(operations: readonly Operation[]): number {
  const ends = Float64Array.from(
    operations,
    ({ reason, endedAt, options }) =>
      reason === "no answer" || reason === "gave up" ? Infinity : endedAt + usOf(options.timeoutMs),
  ).sort();
  let ended = 0;
  return operations.reduce((most, { startedAt }, i) => {
    while ((ends[ended] ?? Infinity) < startedAt) ended++;
    return Math.max(most, i + 1 - ended);
  }, 0);
}
