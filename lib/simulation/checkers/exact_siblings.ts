/**
 * Checker: siblings are exactly the concurrent versions that no other supersedes. A superseded
 * version is neither returned together with its successor nor present at the end. A version that
 * was once durable is still there, unless another one supersedes it.
 *
 * The checker compares the results of gets and the final replicas with `causality.ts`. For example,
 * Ann and Bob both read v, and then put a and b. At the end each owner must have a and b, but not
 * v.
 *
 * An unacknowledged write may be gone if a fault destroyed its last copy, or if only removed nodes
 * had it. The versions that it superseded may then stay.
 */
import { type Causality, Deleted, type KeyWrites } from "./causality.ts";
import {
  type Checker,
  type Evidence,
  type Finding,
  isExact,
  labelOf,
  readable,
  writesIn,
} from "./checker.ts";

export const exactSiblings: Checker = {
  name: "exact-siblings",
  about: "concurrent versions are kept, and superseded versions are removed",
  asserted: isExact,
  check(evidence) {
    const findings: Finding[] = [];
    let examined = 0;
    for (const operation of evidence.history.operations) {
      if (operation.kind !== "get" || operation.returned.length < 2) continue;
      examined++;
      const pair = supersededPair(operation.returned, evidence.causality);
      if (pair === null) continue;
      findings.push({
        message: `${labelOf(operation)} returned write #${pair[1]} together with #${pair[0]}, ` +
          `which supersedes it`,
        key: operation.key,
        operations: [operation.id, ...pair],
        rule: "reaped",
      });
    }
    for (const [key, writes] of evidence.writes) {
      examined += writes.puts.length;
      findings.push(...survivors(key, writes, evidence), ...dropped(key, writes, evidence));
    }
    return { examined, findings };
  },
};

/**
 * Returns two of these writes such that the first supersedes the second, or null if there is no
 * such pair.
 */
function supersededPair(
  writes: readonly number[],
  causality: Causality,
): readonly [number, number] | null {
  for (const later of writes) {
    for (const earlier of writes) {
      if (causality.covers(later, earlier)) return [later, earlier];
    }
  }
  return null;
}

/**
 * True if the write was durable on a node that is not removed. No repair copies from a removed
 * node.
 */
function hasReachedCluster(write: number, { record, notRemoved }: Evidence): boolean {
  return record.wasEverDurable(write) &&
    notRemoved.some((node) => record.committedAt(write, node) !== undefined);
}

/**
 * Finds puts that an owner still has at the end, although a write that took effect supersedes them.
 */
function survivors(key: string, { puts }: KeyWrites, evidence: Evidence): Finding[] {
  const { causality, final, history, record } = evidence;
  const { vanished, earlyDrops } = record.copies;
  // A write whose last holder dropped it supersedes nothing here. `kept_copies.ts` judges that
  // drop.
  const isDropped = (id: number): boolean =>
    earlyDrops.some(({ write, left }) => write === id && left === 0);
  const effective = puts.filter((put) =>
    put.outcome === "ok" || hasReachedCluster(put.id, evidence)
  )
    .filter(({ id }) => !vanished.has(id) && !isDropped(id));
  const past = causality.pastOf(effective.map((put) => put.id));
  return readable(final.get(key)).flatMap((holding) =>
    writesIn(holding, history).filter((id) => past.has(id)).map((id) => ({
      message: `${labelOf(history.get(id))} is still on ${holding.node}, although a write that ` +
        `supersedes it took effect`,
      key,
      operations: [id, ...effective.filter((p) => causality.covers(p.id, id)).map((p) => p.id)],
    }))
  );
}

/**
 * Finds unacknowledged puts that were durable on some node and are gone, although no write
 * supersedes them. `no_lost_write.ts` reports the acknowledged ones.
 */
function dropped(key: string, { puts, deletes }: KeyWrites, evidence: Evidence): Finding[] {
  const { causality, final, history, record } = evidence;
  const unacknowledged = puts
    .filter((put) => put.outcome !== "ok" && hasReachedCluster(put.id, evidence));
  if (unacknowledged.length === 0) return [];
  const deleted = new Deleted(causality, deletes.filter((each) => each.outcome !== "failed"));
  return readable(final.get(key)).flatMap((holding) => {
    const held = new Set(writesIn(holding, history));
    const superseded = causality.pastOf(held);
    return unacknowledged
      .filter((put) => !held.has(put.id) && !superseded.has(put.id))
      .filter((put) => !deleted.has(put) && !record.copies.vanished.has(put.id))
      .map((put) => ({
        message: `${labelOf(put)} was durable on a node, but ${holding.node} has neither it nor ` +
          `a write that supersedes it`,
        key,
        operations: [put.id, ...held],
        about: [put.id],
      }));
  });
}
