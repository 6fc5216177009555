/**
 * Turns a fault that names `"node": "*"` or a `zone` into ordinary faults, each of one node. The
 * result depends on the scenario alone, so that a driver, its clients and the checkers all agree.
 */
import type { RingMember } from "../dynamo/ring/ring_state.ts";
import { pick } from "../dynamo/types/random.ts";
import { SeededRandom } from "../random/seeded.ts";
import { isInGroup, memberChangeOf } from "./fault_traits.ts";
import { ANY_NODE, endOf, type Fault } from "./faults.ts";

type Member = Pick<RingMember, "id" | "zone">;

/** The part of a scenario that determines its faults. */
export interface FaultSource {
  readonly seed: number;
  readonly nodes: readonly Member[];
  readonly spares?: readonly Member[];
  readonly faults: readonly Fault[];
}

/** In a scenario, a fault of a node may have `zone` in place of `node`. Returns that zone. */
export function zoneOf(fault: Fault): string | undefined {
  return "zone" in fault ? fault.zone as string : undefined;
}

export function hitsAnyNode(fault: Fault): boolean {
  return "node" in fault && fault.node === ANY_NODE;
}

/**
 * Returns the scenario with the nodes of its single faults named. A recurring fault stays as it is,
 * because each of its occurrences gets nodes of its own.
 */
export function withTargets<S extends FaultSource>(scenario: S): S {
  const isSingle = ({ everyMs }: Fault): boolean => everyMs === undefined;
  const isOpen = (fault: Fault): boolean =>
    isSingle(fault) && (hitsAnyNode(fault) || zoneOf(fault) !== undefined);
  if (!scenario.faults.some(isOpen)) return scenario;
  const faults = scenario.faults.flatMap((fault) =>
    isSingle(fault) ? onEachNodeOfZone(fault, scenario) : [fault]
  );
  const random = SeededRandom.from(scenario.seed).child("targets");
  const ids = scenario.nodes.map(({ id }) => id);
  const drawn: Fault[] = [];
  for (const [i, fault] of faults.entries()) {
    if (!isOpen(fault)) continue;
    const isActive = (other: Fault): boolean => isSingle(other) && overlap(fault, other);
    // A node that is away, or has such a fault already, would hardly feel this one.
    const masking = faults.filter((other) => other.kind === fault.kind || takesNodeAway(other));
    const feeling = sparedBy(masking.filter(isActive), ids);
    const node = pick(random, sparedBy(drawn.filter(isActive), feeling));
    drawn.push(faults[i] = { ...fault, node } as Fault);
  }
  return { ...scenario, faults };
}

function takesNodeAway(fault: Fault): boolean {
  return isInGroup(fault, "outage") || fault.kind === "pause" || "goes" in memberChangeOf(fault);
}

/** Returns the nodes that none of the faults hits, or all of them if the faults spare none. */
function sparedBy(faults: readonly Fault[], ids: readonly string[]): readonly string[] {
  const spared = ids.filter((id) => !faults.some((fault) => "node" in fault && fault.node === id));
  return spared.length > 0 ? spared : ids;
}

/**
 * Returns the fault once for each member of its zone, or unchanged if it names no zone. A spare
 * counts once a fault has added it to the members.
 */
export function onEachNodeOfZone(
  fault: Fault,
  { nodes, spares = [], faults }: FaultSource,
): Fault[] {
  const { zone, ...rest } = fault as Fault & { readonly zone?: string };
  if (zone === undefined) return [fault];
  const added = faults.filter(({ atMs }) => atMs < fault.atMs).map(memberChangeOf);
  return [...nodes, ...spares.filter(({ id }) => added.some(({ comes }) => comes === id))]
    .filter((member) => member.zone === zone)
    .map(({ id }) => ({ ...rest, node: id }) as Fault);
}

/** True if both faults are active at some moment. A node that leaves the members stays away. */
function overlap(a: Fault, b: Fault): boolean {
  const untilMs = (fault: Fault): number =>
    "goes" in memberChangeOf(fault) ? Infinity : endOf(fault);
  return a.atMs <= untilMs(b) && b.atMs <= untilMs(a);
}
