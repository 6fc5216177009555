/**
 * Checker: a restore of all nodes keeps its promises (docs/guarantees.md).
 *
 * - No request succeeds until every member has started again, with snapshots of one timeline.
 * - Puts and deletes from before the first snapshot hold, as does what an owner's snapshot has.
 * - Nothing is left of the *abandoned run*: what happened between the snapshots and the restore.
 * - No snapshot is set aside, or taken for a missing disk.
 *
 * The checker compares the snapshots with later strict gets and the final replicas. For example:
 *
 * 1. n1's disk is copied, a client puts v, and then the disks of n2 and n3 are copied with v.
 * 2. All three owners are restored, and n1 serves without having copied from the others.
 * 3. A strict get with R = 1 at n1 misses v, which is a finding.
 *
 * A write is promised only through a node that owned the key from the first snapshot to the last,
 * and lost no data otherwise. A copy that moves between two disks can be in neither snapshot.
 */
import { W_MIN } from "../../dynamo/recovery/doubts.ts";
import type { NodeId } from "../../dynamo/types/ids.ts";
import { mayDestroy } from "../../faults/fault_traits.ts";
import type { Fault } from "../../faults/faults.ts";
import { usOf } from "../../faults/link_rules.ts";
import type { Operation } from "../workload/history.ts";
import type { Snapshot } from "../world/world.ts";
import { Deleted, endOfEffects } from "./causality.ts";
import { type Checker, type Evidence, type Finding, isExact, labelOf } from "./checker.ts";
import { readable, writesIn } from "./checker.ts";
import { steadyOwners } from "./copies.ts";

/** A restore of all nodes. The times are in µs. */
interface Restore {
  readonly snapshots: readonly Snapshot[];
  /** The time at which the earliest snapshot was taken. */
  readonly first: number;
  /** The time at which the latest snapshot was taken. */
  readonly last: number;
  /** The time of the restore. */
  readonly at: number;
  /** The time of the last restore before the snapshots were taken, or 0 if there was none. */
  readonly since: number;
  /** The time of the next restore, or infinity if there is none. */
  readonly until: number;
}

/**
 * The values of a key that were seen after a restore: in the result of a strict read, or on an
 * owner at the end.
 */
interface SeenValues {
  readonly key: string;
  readonly where: string;
  readonly writes: readonly number[];
}

export const snapshotsHold: Checker = {
  name: "snapshots-hold",
  about:
    "after a restore of all nodes, what came before the snapshots holds, and nothing after them",
  asserted: isExact,
  check(evidence) {
    const restores = restoresIn(evidence);
    const unreliable = unreliableNodes(restores, evidence);
    let examined = 0;
    const findings = restores.flatMap((restore) => {
      const intact = restore.snapshots.map(({ fault }) => fault.node)
        .filter((id) => !unreliable.has(id));
      if (intact.length === 0) return [];
      // A key is skipped if all its final owners lost data in other ways, since it may have moved
      // to them and been lost there.
      const seenValues = valuesSeenAfter(restore, intact, evidence)
        .filter(({ key }) => evidence.final.get(key)?.some(({ node }) => !unreliable.has(node)));
      examined += seenValues.length;
      return seenValues.flatMap((values) => wrongValues(values, restore, intact, evidence))
        .concat(faultsOfRestore(restore, unreliable, evidence));
    });
    return { examined, findings };
  },
};

/**
 * Returns the restores of all nodes in the run. A restore is a moment at which named snapshots are
 * put in place, and every founder gets one or loses data.
 */
export function restoresIn({ record, scenario: { faults, nodes } }: Evidence): Restore[] {
  const isHit = (id: NodeId, atMs: number): boolean =>
    faults.some((each) =>
      each.atMs === atMs && mayDestroy(each) && "node" in each && each.node === id
    );
  const groups = [...Map.groupBy(record.snapshots, ({ fault }) => fault.atMs)]
    .filter(([atMs]) => nodes.every(({ id }) => isHit(id, atMs)));
  const times = groups.map(([atMs]) => usOf(atMs));
  return groups.map(([atMs, snapshots], i) => {
    const first = Math.min(...snapshots.map(({ at }) => at));
    const last = Math.max(...snapshots.map(({ at }) => at));
    const since = times.findLast((at) => at < last) ?? 0;
    return { snapshots, first, last, at: usOf(atMs), since, until: times[i + 1] ?? Infinity };
  });
}

/**
 * Returns the nodes whose data cannot be relied on: they lose copies through other faults, or have
 * no snapshot from their time as members.
 */
function unreliableNodes(restores: readonly Restore[], { scenario }: Evidence): Set<NodeId> {
  const own = new Set<Fault>(
    restores.flatMap(({ snapshots }) => snapshots)
      .flatMap(({ fault, disk }) => disk.state === null ? [] : fault),
  );
  return new Set(
    scenario.faults.flatMap((each) =>
      mayDestroy(each) && "node" in each && !own.has(each) ? each.node : []
    ),
  );
}

function operationsAfter({ at, until }: Restore, { history }: Evidence): Operation[] {
  return history.operations
    .filter(({ outcome, startedAt, endedAt }) =>
      outcome === "ok" && startedAt > at && endedAt < until
    );
}

/**
 * Returns the values that were seen of each key after the restore. A get is included only if a node
 * with an intact snapshot answered it, because other disks may answer among themselves until they
 * reach a member (hole 6).
 */
function valuesSeenAfter(
  restore: Restore,
  intact: readonly NodeId[],
  evidence: Evidence,
): SeenValues[] {
  const reads = operationsAfter(restore, evidence)
    .filter(({ kind, options, acks }) =>
      kind === "get" && !options.sloppy && acks.some((id) => intact.includes(id))
    )
    .map((get) => ({ key: get.key, where: `in get #${get.id}`, writes: get.returned }));
  const ends = [...evidence.final].flatMap(([key, holdings]) =>
    readable(holdings).map((each) => (
      { key, where: `on ${each.node} at the end`, writes: writesIn(each, evidence.history) }
    ))
  );
  return restore.until === Infinity ? [...reads, ...ends] : reads;
}

function wrongValues(
  { key, where, writes: seen }: SeenValues,
  { snapshots, since, first, last, at }: Restore,
  intact: readonly NodeId[],
  evidence: Evidence,
): Finding[] {
  const { causality, history, record, writes } = evidence;
  const { puts = [], deletes = [] } = writes.get(key) ?? {};
  const keepers = steadyOwners(key, first, last, evidence).filter((id) => intact.includes(id));
  const writesOf = ({ fault: { node }, disk }: Snapshot): number[] =>
    writesIn({ node, siblings: disk.peek(key)?.siblings }, history);
  const saved = snapshots.flatMap(writesOf);
  const kept = snapshots.filter(({ fault }) => keepers.includes(fault.node)).flatMap(writesOf);
  const isEarlier = ({ outcome, startedAt, endedAt, acks }: Operation): boolean =>
    outcome === "ok" && startedAt >= since && endedAt < first &&
    acks.some((id) => keepers.includes(id));
  const promised = [...puts, ...deletes].filter((each) =>
    isEarlier(each) || kept.includes(each.id)
  );
  // A delete made between the snapshots and the restore is undone, so it normally explains no
  // missing value. But a client may write with a context that it kept from that time, and such a
  // context also covers what was deleted then.
  const hasOldContext = [...puts, ...deletes].some((each) =>
    endOfEffects(each) > at && each.contextFrom > 0 && history.get(each.contextFrom).startedAt < at
  );
  const mayApply = (each: Operation): boolean =>
    each.outcome !== "failed" &&
    (each.startedAt < last || endOfEffects(each) > at || hasOldContext);
  const deleted = new Deleted(causality, deletes.filter(mayApply));
  const replaced = causality.pastOf(seen);
  // If the key was reaped between the snapshots, an early snapshot may have the old value while no
  // later snapshot has the tombstone. The value may then return.
  const reapings = (record.copies.reapings.get(key) ?? []).filter((each) => each.at >= first);
  const wasReaped = reapings.some((each) => each.at <= last);
  // A context that was read after a reaping of the abandoned run has a shortened clock too. A write
  // with that context replaces a snapshot's version, but not the older values that the version had
  // replaced. Those may then return from an earlier snapshot.
  const hasShortContext = (write: Operation): boolean => {
    if (write.outcome === "failed" || endOfEffects(write) <= at || write.contextFrom <= 0) {
      return false;
    }
    const { startedAt, endedAt } = history.get(write.contextFrom);
    return startedAt < at && reapings.some((each) => each.at <= endedAt);
  };
  const erased = causality.pastOf(
    [...puts, ...deletes].filter(hasShortContext).map(({ id }) => id),
  );
  const lasting = wasReaped ? [] : promised.filter(({ id }) => !erased.has(id));
  const ended = causality.pastOf(lasting.map(({ id }) => id));
  const finding = (write: Operation, what: string): Finding => (
    { message: `${labelOf(write)} ${what} ${where}`, key, operations: [write.id] }
  );
  return [
    ...promised.filter(({ kind, id }) => kind === "put" && !seen.includes(id) && !replaced.has(id))
      .filter((put) => !deleted.has(put))
      .map((put) => finding(put, "came before an owner's snapshot, and is missing")),
    ...seen.map((id) => history.get(id)).flatMap((put) => {
      if (ended.has(put.id)) {
        return [finding(put, "was deleted or replaced before an owner's snapshot, and is back")];
      }
      const isAbandoned = endOfEffects(put) < at && !saved.includes(put.id);
      return isAbandoned ? [finding(put, "is in no snapshot, and still is")] : [];
    }),
  ];
}

/**
 * True if the snapshots belong to different timelines, and this very restore has begun none of
 * those timelines.
 */
function areMixed(snapshots: readonly Snapshot[]): boolean {
  const name = snapshots[0]?.fault.name ?? "";
  const timelines = snapshots.map(({ disk }) => disk.document?.state.restored);
  return new Set(timelines.map((each) => each?.era)).size > 1 &&
    !timelines.some((each) => each?.names.includes(name));
}

/**
 * Judges the restore itself: service that began early, snapshots set aside, and needless doubts.
 */
function faultsOfRestore(restore: Restore, unreliable: Set<NodeId>, evidence: Evidence): Finding[] {
  const { news, record: { doubts, swaps }, scenario: { nodes } } = evidence;
  const isAfter = ({ at }: { at: number }): boolean => at > restore.at && at < restore.until;
  const staying = nodes.map(({ id }) => id)
    .filter((id) => !unreliable.has(id) && !news.absences.some(({ node }) => node === id));
  // A node that left before the last snapshot has taken its copies with it, so its disk is missing
  // too.
  const left = news.absences.filter(({ from }) => from < restore.last).map(({ node }) => node);
  const missing = new Set([...unreliable, ...left]);
  const allCameAt = Math.max(...staying.map((id) => news.nextTimeOf("start", id, restore.at)));
  const served = operationsAfter(restore, evidence)
    .filter(({ acks }) => acks.some((id) => staying.includes(id)));
  const isMixed = areMixed(restore.snapshots.filter(({ fault }) => staying.includes(fault.node)));
  return [
    ...served.filter(({ endedAt }) => endedAt < allCameAt)
      .map((each) => `${labelOf(each)} succeeded before every member had come`),
    ...(isMixed ? served : [])
      .map((each) => `${labelOf(each)} succeeded, although a restore lies between the snapshots`),
    ...swaps.filter((each) => isAfter(each) && staying.includes(each.node))
      .map(({ node }) => `${node} has set its snapshot aside`),
    ...[...doubts.values()].filter((each) => isAfter(each) && missing.size < W_MIN)
      .map((doubt) => `a range was in doubt for the snapshots of ${doubt.missing.join(", ")}`),
  ].map((message) => ({ message }));
}
