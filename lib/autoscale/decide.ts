/**
 * The autoscaler's decision: from samples of the load and a policy, it computes the desired number
 * of nodes and the reason for it. It keeps no state and reads no clock, so the simulator and the
 * launcher run the same code. Those callers carry out the change, by planning and committing it.
 *
 * The reactive rule is that of Kubernetes' Horizontal Pod Autoscaler. The predictive rule also
 * applies it to a forecast, so that a join can finish before its node is needed.
 */
import { sum } from "d3-array";
import type { NodeId } from "../dynamo/types/ids.ts";
import { shorten, wordFor } from "../text/format.ts";
import { type Policy, policyProblem } from "./policy.ts";
import type { Sample } from "./sample.ts";
import { equalZones, forecast, type Load, loadsOf, TOLERANCE } from "./signal.ts";

export interface Decision {
  /**
   * The desired number of members. It may be several above the current number, but at most one
   * below.
   */
  readonly wish: number;
  readonly reason: string;
  /**
   * The nodes that seem to have a hot key. `hotKeys` lists the keys that those nodes report, and
   * `reason` mentions both.
   */
  readonly hotNodes: readonly NodeId[];
  readonly hotKeys: readonly string[];
  /** True if ranges have to move, but nothing has moved for a whole load window. */
  readonly isStalled: boolean;
}

/**
 * The input of the scaling rules: the policy, the latest sample, and values derived from the
 * earlier samples.
 */
interface Situation {
  readonly policy: Policy;
  readonly sample: Sample;
  readonly loads: readonly Load[];
  /** The samples that cover the last load window, oldest first. */
  readonly recent: readonly Sample[];
  /**
   * The members that have been down for a whole load window. A node that merely restarts is back
   * sooner.
   */
  readonly dead: readonly NodeId[];
  /**
   * The number of members that count as capacity: all except the dead ones. Joining members count
   * too.
   */
  readonly serving: number;
  /**
   * The forecast load, in requests a second. Null for a reactive policy, or if there is too little
   * history.
   */
  readonly expected: number | null;
}

/** A margin that keeps floating-point errors from adding a node. */
const EPSILON = 1e-9;
/**
 * The least share of a hot node's target load that is reserved for its other keys. More nodes take
 * other keys off a hot node, but each takes less than the one before. So growth ends when those
 * keys fit into this share, however hot the key is.
 */
const ROOM_MIN = 1 / 3;
/**
 * The share of a hot node's target load that its other keys are assumed to get when deciding
 * whether to shrink. It is below `ROOM_MIN`, so that noise in the estimate does not undo a step
 * down.
 */
const ROOM_TO_SHRINK = 1 / 4;
const KEY_LENGTH_MAX = 80;

/**
 * Returns the desired size of the cluster at the time of the last sample. `samples` must be oldest
 * first. Throws a `RangeError` if there is no sample, or if the policy is invalid.
 */
export function decide(samples: readonly Sample[], policy: Policy): Decision {
  const problem = policyProblem(policy);
  if (problem !== null) throw new RangeError(problem);
  const sample = samples.at(-1);
  if (sample === undefined) throw new RangeError("Cannot autoscale without a sample.");
  const loads = loadsOf(samples, policy);
  const first = samples.findLastIndex(({ atMs }) => atMs <= sample.atMs - policy.loadWindowMs);
  const recent = samples.slice(Math.max(0, first));
  const hasLasted = (holds: (sample: Sample) => boolean) => first >= 0 && recent.every(holds);
  const dead = sample.members.filter((id) => hasLasted(({ down }) => down.includes(id)));
  const serving = sample.members.length - dead.length;
  const expected = policy.kind === "predictive" ? forecast(loads, policy) : null;
  const situation = { policy, sample, loads, recent, dead, serving, expected };

  const { wish, outcome } = step(situation);
  const isStalled = hasLasted(({ transfers }) => transfers === "waiting");
  const hotNodes = sample.members.filter((id) => loads.at(-1)?.excess.has(id));
  const hotKeys = [...new Set(hotNodes.flatMap((id) => sample.hotKeys[id] ?? []))];
  const reason = [
    `${describeLoad(situation)}: ${outcome}.`,
    ...describeFaults(situation, isStalled),
    ...hotNodes.length > 0 ? [describeHotKeys(situation, hotNodes, hotKeys)] : [],
  ].join(" ");
  return { wish, reason, hotNodes, hotKeys, isStalled };
}

/**
 * Returns the number of serving nodes that keeps the busiest one at the target load. That is
 * `ceil(load / target)`, unless the current number is within the tolerance. If the zones must have
 * equal sizes (`equalZones`), it is rounded up to a multiple of their number. With a hot key, the
 * other keys get only `room`: by default the share of the target that the hot key leaves, but at
 * least `ROOM_MIN`.
 */
function nodesFor(load: Load, { policy, serving, sample }: Situation, room?: number): number {
  const target = policy.capacityPerSecond * policy.targetShare;
  const excess = [...load.excess.values()];
  room ??= Math.max(ROOM_MIN, 1 - Math.max(0, ...excess) / target);
  // Keep at least one node more than there are hot nodes, because a hot key can be detected only by
  // comparison with a node that lacks it.
  const min = excess.length > 0 ? excess.length + 1 : 0;
  const exact = (load.perSecond - sum(excess)) / (room * target);
  const zones = equalZones(sample, policy).length;
  const isTolerated = serving % zones === 0 &&
    Math.abs(exact - serving) <= serving * TOLERANCE + EPSILON;
  return Math.max(min, isTolerated ? serving : zones * Math.ceil(exact / zones - EPSILON));
}

function step(situation: Situation): { wish: number; outcome: string } {
  const { policy, sample, loads, dead, serving, expected } = situation;
  const now = loads.at(-1) as Load;
  const ahead = { ...now, perSecond: Math.max(now.perSecond, expected ?? 0) };
  // Dead members are added to the count, because they may come back and so count towards the
  // bounds.
  const needed = nodesFor(ahead, situation) + dead.length;
  const nodes = sample.members.length;
  const min = Math.max(policy.nodesMin, policy.n);
  // A leaving node still runs, so it counts against the upper bound until it is gone.
  const max = Math.min(policy.nodesMax, Math.max(nodes, policy.nodesMax - sample.leaving.length));
  const bounded = Math.min(max, Math.max(min, needed));
  let bound = "";
  if (needed > max || nodes > max) {
    bound = `, as the upper bound is ${policy.nodesMax}`;
  } else if (needed < min && nodes <= min) {
    bound = `, as ${min > policy.nodesMin ? "N" : "the lower bound"} is ${min}`;
  }
  const stay = (cause: string) => ({ wish: nodes, outcome: `stay at ${nodes} nodes${cause}` });
  if (needed <= nodes && bounded <= nodes && sample.leaving.length > 0) {
    return stay(` until ${sample.leaving.join(", ")} has left`);
  }
  if (bounded === nodes) return stay(bound);
  if (bounded > nodes) {
    // With a hot key, the needed size is estimated from fewer nodes and is noisier. So the cluster
    // grows only if more nodes were needed throughout the load window.
    const wasEnough = (load: Load) =>
      load.atMs >= now.atMs - policy.loadWindowMs && nodesFor(load, situation) <= serving;
    if (now.excess.size > 0 && nodes >= min && loads.some(wasEnough)) {
      return stay(` until more have been needed for ${policy.loadWindowMs / 1000} s`);
    }
    return { wish: bounded, outcome: `grow from ${nodes} to ${bounded} nodes${bound}` };
  }
  const obstacle = whyNotShrink(situation, ahead);
  if (obstacle !== null) return stay(obstacle);
  return { wish: nodes - 1, outcome: `shrink from ${nodes} to ${nodes - 1} nodes${bound}` };
}

function whyNotShrink(situation: Situation, ahead: Load): string | null {
  const { policy, sample, loads, recent, serving } = situation;
  if (sample.transfers !== "none") return " until the transfers have ended";
  // Do not shrink while a member is unhealthy: a leave would take a replica from keys that may
  // already be short of one.
  if (sample.unhealthy.length > 0) return ` until ${sample.unhealthy.join(", ")} can serve again`;
  // Do not shrink while ranges in doubt wait for a member's old disk, because that disk cannot come
  // back once its node has left.
  if (sample.awaited) {
    return ` while ranges in doubt wait for disks of ${sample.awaited.join(", ")}`;
  }
  if (serving > policy.nodesMax) return null;
  // Do not shrink right after a join, because a hot key that has moved to the new node shows only
  // after a load window.
  if (recent.some(({ joining }) => joining.length > 0)) return " until the new nodes are measured";
  const isNeeded = (load: Load) =>
    nodesFor({ ...load, excess: new Map() }, situation) >= serving ||
    load.excess.size > 0 && nodesFor(load, situation, ROOM_TO_SHRINK) >= serving;
  if (isNeeded(ahead)) return " while the load is uneven";
  const sinceMs = sample.atMs - policy.downWindowMs;
  const wasNeeded = (loads[0] as Load).atMs > sinceMs ||
    loads.some((load) => load.atMs >= sinceMs && isNeeded(load));
  return wasNeeded ? ` until fewer have been enough for ${policy.downWindowMs / 1000} s` : null;
}

function describeLoad({ policy, loads, serving, expected }: Situation): string {
  const percent = (share: number) => `${Math.round(100 * share)}%`;
  const shareOf = (rate: number) =>
    percent(rate / (Math.max(1, serving) * policy.capacityPerSecond));
  let outlook = "";
  if (expected !== null) outlook = `, ${shareOf(expected)} is expected,`;
  else if (policy.kind === "predictive") outlook = ", the past is too short for a forecast,";
  return `The load is ${shareOf((loads.at(-1) as Load).perSecond)} of capacity${outlook} ` +
    `and the target is ${percent(policy.targetShare)}`;
}

function describeFaults({ sample, dead }: Situation, isStalled: boolean): string[] {
  const are = (ids: readonly NodeId[]) => `${ids.join(", ")} ${wordFor(ids.length, "is", "are")}`;
  const advice = "Start a node that is down, or remove it if it is gone for good.";
  if (!isStalled) return dead.length > 0 ? [`${are(dead)} down. ${advice}`] : [];
  if (sample.down.length > 0) {
    return [`Transfers have stalled, as ${are(sample.down)} down.`, advice];
  }
  if (sample.unhealthy.length > 0) {
    return [`Transfers have stalled, and ${are(sample.unhealthy)} unhealthy.`];
  }
  return ["Transfers have stalled, though every member answers. The nodes' warnings may say why."];
}

function describeHotKeys(
  { policy, loads }: Situation,
  nodes: readonly NodeId[],
  keys: readonly string[],
): string {
  const names = keys.map((key) => JSON.stringify(shorten(key, KEY_LENGTH_MAX))).join(", ");
  const subject = keys.length === 0
    ? "An uneven ring or a hot key seems to load"
    : wordFor(keys.length, `The hot key ${names} loads`, `The hot keys ${names} load`);
  const excess = Math.max(...(loads.at(-1) as Load).excess.values());
  const outlook = excess > policy.capacityPerSecond * policy.targetShare
    ? "No number of nodes brings that load down to the target."
    : "More nodes only share the other keys.";
  return `${subject} ${nodes.join(", ")}. ${outlook}`;
}
