/**
 * Checker: a sloppy put succeeds if W reachable nodes have room on their disks (SOSP 2007, sections
 * 2.3 and 4.6). A strict put succeeds with W such owners.
 *
 * The checker works out from the scenario's faults which nodes each put could reach. For example,
 * with W = 2, a partition leaves n1 and n4 on one side. If a sloppy put at n1 fails because the
 * other owners are cut off, that is a finding: n4 could have stood in.
 *
 * A put is examined if it falls into a calm (`steady/watch.ts`), whatever faults came before. Any
 * other put is examined only if nothing else can make it fail:
 * - The only faults are stopped or frozen processes, wiped, slow or full disks, and partitions.
 * - Apart from those, messages and disks are fast compared to `patienceMs`.
 * - No process starts or stops during the put.
 * - The timeout is long enough to get past the silent nodes.
 *
 * A put has only one coordinator, because a second could write it twice. So the put may fail if the
 * node that the client asks is down, frozen or waits for a slow disk. It may end as indeterminate
 * if it is forwarded to a silent owner, except that a sloppy put must not go to a frozen owner that
 * the sender already believes down. A full disk is no excuse, not even the coordinator's.
 *
 * A refusal at the limit on siblings or requests passes. So does a refusal by a node whose record
 * of the key is damaged: until that record is repaired, the client has to ask another node.
 * `refusals.ts` decides whether such a refusal can be true.
 */
import { parseDistribution, parseLegs, type Shape } from "../../random/latency.ts";
import { FAULTS, type FaultWith } from "../../faults/fault_table.ts";
import { isDestroying, isInGroup } from "../../faults/fault_traits.ts";
import { CLIENTS, endOf, type Fault, type FaultKind } from "../../faults/faults.ts";
import { usOf } from "../../faults/link_rules.ts";
import { SPREAD_ROUNDS } from "../../health/time_bounds.ts";
import type { RunRecord } from "../record/run_record.ts";
import type { Scenario } from "../scenario/scenario.ts";
import type { Operation } from "../workload/history.ts";
import { OPERATION_US_MAX } from "../world/disk_operations.ts";
import { always, type Checker, type Evidence, type Finding, labelOf } from "./checker.ts";
import { rightRefusals } from "./refusals.ts";
import { ZoneLatency } from "../../random/zone_latency.ts";

/** A limit on hints that no scenario reaches. With a lower limit, a put may be refused for it. */
const HINTS_ENOUGH = 10_000;
/**
 * The timeout that a put needs in a calm, in multiples of `patienceMs`. It may be forwarded, and
 * wait for another write of its key on the coordinator's disk and on a replica's.
 */
const CALM_PATIENCES = 4;

export const alwaysWriteable: Checker = {
  name: "always-writeable",
  about: "with W reachable nodes that have room, a put succeeds, also in a partition, unless its " +
    "coordinator is frozen, slow or cut off: also an owner that it was forwarded to",
  asserted: always,
  check(evidence) {
    const { scenario, history, record } = evidence;
    const isExcused = scenario.faults.some(({ kind }) =>
      FAULTS[kind].checks.writeable === "excused"
    );
    // With these knobs lowered, a node refuses writes under a load that a real node would take.
    const { forwardsMax, changesPerKeyMax } = scenario.knobs ?? {};
    if ((forwardsMax ?? changesPerKeyMax) !== undefined) return { examined: 0, findings: [] };
    const knowsReach = !isExcused && isFast(scenario);
    const findings: Finding[] = [];
    const isRightlyRefused = rightRefusals(evidence);
    let examined = 0;
    for (const operation of history.operations) {
      if (operation.kind !== "put") continue;
      const isDue = isInCalm(operation, evidence) ||
        (knowsReach && shouldSucceed(operation, scenario, record));
      if (!isDue) continue;
      examined++;
      if (operation.outcome === "ok" || operation.reason === "gave up") continue;
      if (isRightlyRefused(operation)) continue;
      if (hasLostItsCoordinator(operation, scenario, record)) continue;
      findings.push({
        message: `${labelOf(operation)} at ${operation.node} ended ${operation.outcome} ` +
          `(${operation.reason}), although at least ${operation.options.w} nodes were reachable`,
        key: operation.key,
        operations: [operation.id],
      });
    }
    return { examined, findings };
  },
};

/** True if a member had all the time that a put needs, in a calm cluster of at least W members. */
function isInCalm(put: Operation, { scenario: { config }, watch }: Evidence): boolean {
  const { node, options: { w, pw, timeoutMs }, startedAt, endedAt } = put;
  const calm = watch?.calms.find(({ from, to }) => from <= startedAt && endedAt <= to);
  if (calm === undefined || timeoutMs < CALM_PATIENCES * config.patienceMs) return false;
  return calm.members.includes(node) && calm.members.length >= Math.max(w, pw);
}

/** True if messages, nodes and disks are fast, and there is room for hints. */
function isFast({ config, network, disk, capacity }: Scenario): boolean {
  if (capacity !== undefined) return false;
  if (network.bytesPerSecond !== undefined) return false;
  const legs = parseLegs(network.latency);
  const { far = legs } = legs;
  const slowestMs = Math.max(
    ...[legs, far].flatMap(({ W, A, other }) => [W, A, other]).map(({ shape }) => longest(shape)),
    longest(parseDistribution(network.clients).shape),
    ...new ZoneLatency(network.zones).all.map(({ shape }) => longest(shape)),
  ) + legs.remoteMs + (legs.far?.remoteMs ?? 0);
  const diskMs = longest(parseDistribution(disk.load).shape) +
    longest(parseDistribution(disk.store).shape);
  return config.hintsMax >= HINTS_ENOUGH && 4 * slowestMs + 2 * diskMs < config.patienceMs / 2;
}

/**
 * Returns the largest latency that the distribution can draw, in ms; infinite if it has no bound.
 */
function longest(shape: Shape): number {
  switch (shape.kind) {
    case "constant":
      return shape.ms;
    case "uniform":
      return shape.high;
    default:
      return Infinity;
  }
}

/** True if the scenario's faults left the put enough reachable nodes, so that it must succeed. */
function shouldSucceed(
  put: Operation,
  scenario: Scenario,
  { registers: { initialRing } }: RunRecord,
): boolean {
  const { key, node, options, startedAt, endedAt } = put;
  const { nodes, faults, config } = scenario;
  if (options.pw > 0 || options.timeoutMs < config.timeoutMs) return false;
  if (!nodes.some(({ id }) => id === node)) return false;
  const owners = initialRing?.primariesOfKey(key) ?? [];
  const replicas = options.sloppy ? nodes.map(({ id }) => id) : owners;
  if (faults.length === 0) return replicas.length >= options.w;
  const stopped = faults.filter((fault) => isInGroup(fault, "outage"));
  if (stopped.some((fault) => changesDuring(fault, startedAt, endedAt))) return false;
  const slow = nodesOf(faults.filter((fault) => isSilentDuring(fault, startedAt, endedAt)));
  const down = nodesOf(stopped.filter((fault) => isActiveAt(fault, startedAt)));
  if (slow.has(node) || down.has(node)) return false;
  if (cutsBetween(CLIENTS, node, put, faults).length > 0) return false;
  // A restarted owner takes no write before a peer has confirmed its disk, so a strict put may fail
  // after any restart.
  if (!options.sloppy && stopped.some(({ atMs }) => usOf(atMs) <= endedAt)) return false;
  const full = nodesOf(faults.filter((fault) => isFullDuring(fault, startedAt, endedAt)));
  const waiting = new Set(owners.filter((owner) => mayAwaitPeers(owner, startedAt, scenario)));
  const unable = slow.union(down).union(full).union(waiting);
  // The coordinator may be the node that was asked, or any owner that it can forward to. A
  // partition can cut different links for each of them, so success is demanded only if all of them
  // reach W nodes.
  const reached = owners.filter((owner) =>
    !cutsBetween(node, owner, put, faults).some((cut) =>
      isActiveAt(cut, startedAt) && isActiveAt(cut, endedAt)
    )
  );
  // After a partition has ended, the nodes behind it are believed down until they are heard from.
  // So a partition of the last few gossip rounds still counts.
  const recentPast = {
    startedAt: startedAt - usOf(SPREAD_ROUNDS * config.gossipIntervalMs),
    endedAt,
  };
  // A wiped node with a full disk is believed down, because peers take its heartbeats for old ones
  // until it has stored a new incarnation.
  const wiped = nodesOf(
    faults.filter((fault) => isDestroying(fault) && usOf(fault.atMs) <= endedAt),
  );
  const filled = nodesOf(
    faults.filter((fault) => isFullDuring(fault, recentPast.startedAt, endedAt)),
  );
  const unheard = new Set([...wiped].filter((id) => filled.has(id)));
  return [node, ...reached].every((from) => {
    const able = replicas.filter((id) =>
      !unable.has(id) && !unheard.has(id) && cutsBetween(from, id, recentPast, faults).length === 0
    );
    const silent = replicas.filter((id) => slow.has(id) || isSilentlyCut(from, id, put, faults));
    return able.length >= options.w && silent.length <= silentMax(put, scenario);
  });
}

/**
 * True if the node may still be waiting for its peers at the time `at`. A node that starts on a
 * replaced disk asks its peers which ranges it has given up. It waits up to `patienceMs` for a
 * silent peer, and takes no write as an owner meanwhile.
 */
function mayAwaitPeers(node: string, at: number, { faults, config }: Scenario): boolean {
  const own = faults.filter((fault) =>
    "node" in fault && fault.node === node && usOf(fault.atMs) <= at
  );
  const since = at - usOf(config.patienceMs) - DETECTION_US;
  return own.some(isDestroying) &&
    own.some((fault) =>
      (isInGroup(fault, "outage") || FAULTS[fault.kind].symptom === "no-answer") &&
      overlaps(fault, since, at)
    ) &&
    faults.some((fault) =>
      isSilentDuring(fault, since, at) ||
      (FAULTS[fault.kind].symptom === "cut" && overlaps(fault, since, at))
    );
}

/**
 * Returns how many silent nodes a put can get past before its timeout. The put asks N nodes, and
 * after each `patienceMs` it replaces those that are silent. So each round that ends without W
 * answers has met N - W + 1 silent nodes. The last round needs half the patience, and a forward
 * takes a tenth of the timeout.
 *
 * For example, with N = 3, W = 2 and time for four rounds, it takes eight silent nodes to spoil
 * every round. So the put must get past seven.
 */
function silentMax({ options: { w, timeoutMs } }: Operation, { config }: Scenario): number {
  const rounds = 1 + Math.max(0, Math.floor(0.9 * timeoutMs / config.patienceMs - 0.5));
  return rounds * (config.n - w + 1) - 1;
}
type Period = Pick<Operation, "startedAt" | "endedAt">;

/**
 * Returns the partitions that cut the link between `a` and `b`, in either direction, at some time
 * in the period.
 */
function cutsBetween(a: string, b: string, period: Period, faults: readonly Fault[]): Fault[] {
  return faults.filter((fault) =>
    overlaps(fault, period.startedAt, period.endedAt) && (cuts(fault, a, b) || cuts(fault, b, a))
  );
}

function cuts(fault: Fault, from: string, to: string): boolean {
  if (fault.kind === "partition-oneway") {
    return from !== to && fault.from.includes(from) && fault.to.includes(to);
  }
  if (fault.kind !== "partition") return false;
  const [a, b] = [from, to].map((end) =>
    fault.groups.findLastIndex((group) => group.includes(end))
  );
  return a !== b && a !== -1 && b !== -1;
}

/**
 * True if a partition may leave the caller waiting for an answer. A partition that rejects the
 * request gives the caller an error at once. One that drops the request, or stops only the reply,
 * does not.
 */
function isSilentlyCut(from: string, to: string, put: Period, faults: readonly Fault[]): boolean {
  return cutsBetween(from, to, put, faults).some((cut) =>
    !("how" in cut && cut.how === "refuse" && cuts(cut, from, to) && isActiveAt(cut, put.startedAt))
  );
}

/**
 * True if the put was forwarded to an owner that fell silent, and the forwarding node could not
 * know better.
 */
function hasLostItsCoordinator(
  put: Operation,
  { faults }: Scenario,
  { forwardings }: RunRecord,
): boolean {
  const { key, node, options, outcome, startedAt, endedAt } = put;
  const silent = nodesOf(faults.filter((fault) => isSilentDuring(fault, startedAt, endedAt)));
  return outcome === "indeterminate" &&
    forwardings.some((each) =>
      each.node === node && each.key === key && each.at >= startedAt && each.at <= endedAt &&
      (silent.has(each.to) || isSilentlyCut(node, each.to, put, faults)) &&
      !(options.sloppy && each.isKnownFrozen)
    );
}

function nodesOf(faults: readonly Fault[]): Set<string> {
  return new Set(faults.flatMap((fault) => "node" in fault ? [fault.node] : []));
}

/**
 * True if the fault stops or starts a process between `from` and `to`, or so shortly before that
 * peers may not know.
 */
function changesDuring(fault: Fault, from: number, to: number): boolean {
  return [fault.atMs, endOf(fault)].some((ms) => usOf(ms) >= from - DETECTION_US && usOf(ms) <= to);
}

const DETECTION_US = 100_000;

function isActiveAt(fault: Fault, at: number): boolean {
  return usOf(fault.atMs) <= at && usOf(endOf(fault)) >= at;
}

/**
 * For each kind of fault that can keep its node silent, how long the silence can outlast the fault,
 * in µs. A process may only just have resumed, and a disk may still be busy with earlier accesses.
 * Every kind that this checker judges needs an entry, unless its traits already say what it does.
 */
const SILENCE_AFTER_US: Partial<Record<FaultKind, number>> = {
  "pause": DETECTION_US,
  "disk-slow": OPERATION_US_MAX,
} satisfies Record<
  Exclude<
    FaultWith<{ checks: { writeable: "calm" | "obstacle" } }>,
    FaultWith<{ group: "outage" } | { symptom: "cut" | "no-room" }>
  >["kind"],
  number
>;

/** True if the fault keeps its node silent at some time between `from` and `to`. */
function isSilentDuring(fault: Fault, from: number, to: number): boolean {
  const afterUs = SILENCE_AFTER_US[fault.kind];
  return afterUs !== undefined && overlaps(fault, from - afterUs, to);
}

function isFullDuring(fault: Fault, from: number, to: number): boolean {
  return FAULTS[fault.kind].symptom === "no-room" && overlaps(fault, from, to);
}

function overlaps(fault: Fault, from: number, to: number): boolean {
  return usOf(fault.atMs) <= to && usOf(endOf(fault)) >= from;
}
