/**
 * Checker: what a restore of all nodes promises (docs/guarantees.md). Nobody serves until all have come.
 * Then the writes and deletes from before the first snapshot hold, as does what any owner's snapshot has, and
 * nothing of the abandoned run is left. No snapshot is set aside, or taken for a missing disk.
 */
import { W_MIN } from "../../dynamo/recovery/doubts.ts";
import type { NodeId } from "../../dynamo/types/ids.ts";
import { type Fault, FAULTS } from "../faults/faults.ts";
import { usOf } from "../faults/link_rules.ts";
import type { Operation } from "../workload/history.ts";
import type { Snapshot } from "../world/world.ts";
import { Deleted, endOfEffects } from "./causality.ts";
import { type Checker, type Evidence, type Finding, isExact, labelOf } from "./checker.ts";
import { readable, writesIn } from "./checker.ts";
import { steadyOwners } from "./copies.ts";

/** A restore of all nodes. The times are in µs. */
interface Rollback {
  readonly snapshots: readonly Snapshot[];
  readonly first: number;
  readonly last: number;
  readonly at: number;
  /** When the run that the snapshots are of began, and when the restored one is abandoned in turn. */
  readonly since: number;
  readonly until: number;
}

/** The values of a key that a strict read has returned, or that an owner has at the end. */
interface Sight {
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
    const rollbacks = rollbacksIn(evidence);
    const harmed = harmedNodes(rollbacks, evidence);
    let examined = 0;
    const findings = rollbacks.flatMap((rollback) => {
      const sound = rollback.snapshots.map(({ fault }) => fault.node)
        .filter((id) => !harmed.has(id));
      if (sound.length === 0) return [];
      // A key may have moved on to nodes that all lose their disks.
      const sights = sightsAfter(rollback, sound, evidence)
        .filter(({ key }) => evidence.final.get(key)?.some(({ node }) => !harmed.has(node)));
      examined += sights.length;
      return sights.flatMap((sight) => wrongValues(sight, rollback, sound, evidence))
        .concat(wrongCourse(rollback, harmed, evidence));
    });
    return { examined, findings };
  },
};

/** The moments at which some founders get snapshots with a name, and all others lose their disks. */
export function rollbacksIn({ record, scenario: { faults, nodes } }: Evidence): Rollback[] {
  const isHit = (id: NodeId, atMs: number): boolean =>
    faults.some((each) => each.atMs === atMs && destroys(each) && each.node === id);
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

function destroys(fault: Fault): fault is Fault & { node: NodeId } {
  return FAULTS[fault.kind].destroys || (fault.kind === "kill" && fault.torn > 0);
}

/** The nodes that lose copies in other ways, or have no snapshot from their time as members. */
function harmedNodes(rollbacks: readonly Rollback[], { scenario }: Evidence): Set<NodeId> {
  const own = new Set<Fault>(
    rollbacks.flatMap(({ snapshots }) => snapshots)
      .flatMap(({ fault, disk }) => disk.state === null ? [] : fault),
  );
  return new Set(
    scenario.faults.flatMap((each) => destroys(each) && !own.has(each) ? each.node : []),
  );
}

function operationsAfter({ at, until }: Rollback, { history }: Evidence): Operation[] {
  return history.operations
    .filter(({ outcome, startedAt, endedAt }) =>
      outcome === "ok" && startedAt > at && endedAt < until
    );
}

/** Other disks may answer among themselves until they reach a member (hole 6). */
function sightsAfter(rollback: Rollback, sound: readonly NodeId[], evidence: Evidence): Sight[] {
  const reads = operationsAfter(rollback, evidence)
    .filter(({ kind, options, acks }) =>
      kind === "get" && !options.sloppy && acks.some((id) => sound.includes(id))
    )
    .map((get) => ({ key: get.key, where: `in get #${get.id}`, writes: get.returned }));
  const ends = [...evidence.final].flatMap(([key, holdings]) =>
    readable(holdings).map((each) => (
      { key, where: `on ${each.node} at the end`, writes: writesIn(each, evidence.history) }
    ))
  );
  return rollback.until === Infinity ? [...reads, ...ends] : reads;
}

function wrongValues(
  { key, where, writes: seen }: Sight,
  { snapshots, since, first, last, at }: Rollback,
  sound: readonly NodeId[],
  evidence: Evidence,
): Finding[] {
  const { causality, history, record, writes } = evidence;
  const { puts = [], deletes = [] } = writes.get(key) ?? {};
  const keepers = steadyOwners(key, first, last, evidence).filter((id) => sound.includes(id));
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
  // A context from the abandoned run also covers what that run had deleted.
  const hasOldContext = [...puts, ...deletes].some((each) =>
    endOfEffects(each) > at && each.contextFrom > 0 && history.get(each.contextFrom).startedAt < at
  );
  const counts = (each: Operation): boolean =>
    each.outcome !== "failed" &&
    (each.startedAt < last || endOfEffects(each) > at || hasOldContext);
  const deleted = new Deleted(causality, deletes.filter(counts));
  const replaced = causality.pastOf(seen);
  const wasReaped = record.copies.reapings.get(key)
    ?.some((each) => each.at >= first && each.at <= last);
  const ended = causality.pastOf(wasReaped ? [] : promised.map(({ id }) => id));
  const finding = (write: Operation, what: string): Finding => (
    { message: `${labelOf(write)} ${what} ${where}`, key, operations: [write.id] }
  );
  return [
    ...promised.filter(({ kind, id }) => kind === "put" && !seen.includes(id) && !replaced.has(id))
      .filter((put) => !deleted.has(put))
      .map((put) => finding(put, "came before an owner's snapshot, and is missing")),
    ...seen.map((id) => history.get(id)).flatMap((put) =>
      ended.has(put.id)
        ? finding(put, "was deleted or replaced before an owner's snapshot, and is back")
        : endOfEffects(put) < at && !saved.includes(put.id)
        ? finding(put, "is in no snapshot, and still is")
        : []
    ),
  ];
}

function wrongCourse(rollback: Rollback, harmed: Set<NodeId>, evidence: Evidence): Finding[] {
  const { news, record: { doubts, swaps }, scenario: { nodes } } = evidence;
  const isAfter = ({ at }: { at: number }): boolean => at > rollback.at && at < rollback.until;
  const staying = nodes.map(({ id }) => id)
    .filter((id) => !harmed.has(id) && !news.absences.some(({ node }) => node === id));
  // A node that has left between the snapshots has taken its copies with it.
  const left = news.absences.filter(({ from }) => from < rollback.last).map(({ node }) => node);
  const missing = new Set([...harmed, ...left]);
  const allCameAt = Math.max(...staying.map((id) => news.next("start", id, rollback.at)));
  return [
    ...operationsAfter(rollback, evidence)
      .filter(({ endedAt, acks }) => endedAt < allCameAt && acks.some((id) => staying.includes(id)))
      .map((each) => `${labelOf(each)} succeeded before every member had come`),
    ...swaps.filter((each) => isAfter(each) && staying.includes(each.node))
      .map(({ node }) => `${node} has set its snapshot aside`),
    ...[...doubts.values()].filter((each) => isAfter(each) && missing.size < W_MIN)
      .map((doubt) => `a range was in doubt for the snapshots of ${doubt.missing.join(", ")}`),
  ].map((message) => ({ message }));
}
