/**
 * Faults that recur: a Poisson process of occurrences, each an ordinary fault.
 *
 * Nobody knows beforehand how long a run takes, so occurrences are drawn as they are asked for. They
 * depend on the scenario alone. So a driver, its clients and the checkers all find the same ones.
 */
import { type Fields, ScenarioError } from "../config/fields.ts";
import { pick } from "../dynamo/types/random.ts";
import { SeededRandom } from "../random/seeded.ts";
import { FAULT_KINDS, FAULTS } from "./fault_table.ts";
import { isLinkFault, needsBackup } from "./fault_traits.ts";
import { ANY_NODE, DURATION_MS_MAX, endOf, type Fault, type FaultKind } from "./faults.ts";
import { readFault } from "./read_fault.ts";
import { US_PER_MS, usOf } from "./link_rules.ts";
import { type FaultSource, hitsAnyNode, onEachNodeOfZone, withTargets } from "./targets.ts";

/**
 * Reads a fault of a scenario. Unlike `readFault`, it accepts `everyMs`, which makes the fault
 * recur, and a random node or a zone as its target.
 */
export function readScenarioFault(
  fields: Fields,
  nodes: readonly string[],
  zones: readonly string[],
): Fault {
  const kind = fields.oneOf("kind", FAULT_KINDS);
  const target = () => readTarget(kind, fields, nodes, zones);
  if (!fields.has("everyMs")) return readFault(fields, nodes, { target });
  const { group } = FAULTS[kind];
  if (needsBackup(kind) || group === "membership" || group === "clock") {
    fields.fail(
      "everyMs",
      "left out, as restores, reverts, and changes of members or clocks cannot recur",
    );
  }
  return {
    ...readFault(fields, nodes, { target, defaultAtMs: 0 }),
    everyMs: fields.number("everyMs", 1, DURATION_MS_MAX),
  };
}

function readTarget(
  kind: FaultKind,
  fields: Fields,
  nodes: readonly string[],
  zones: readonly string[],
): { readonly node: string } {
  // A node that joins or returns is not among the members from which a target is chosen.
  if (kind === "join" || kind === "return") return { node: fields.oneOf("node", nodes) };
  const takesZone = kind !== "replace" && kind !== "hold";
  if (!takesZone || !fields.has("zone")) {
    const allowed = [...nodes, ANY_NODE];
    const usual = fields.has("everyMs") ? ANY_NODE : undefined;
    if (takesZone && zones.length > 0 && !allowed.includes(`${fields.raw("node") ?? usual}`)) {
      fields.fail("node", `one of ${allowed.join(", ")}, or a zone must be given in its place`);
    }
    return { node: fields.oneOf("node", allowed, usual) };
  }
  if (fields.has("node")) fields.fail("zone", "left out, as node is given too");
  if (zones.length === 0) fields.fail("zone", "left out, as no node has a zone");
  // Such a fault lacks `node` until `onEachNodeOfZone` has replaced it.
  return { zone: fields.oneOf("zone", zones) } as never;
}

export function recurs({ everyMs }: Fault): boolean {
  return everyMs !== undefined;
}

export function refuseRecurring({ faults }: FaultSource, why: string): void {
  const i = faults.findIndex(recurs);
  if (i === -1) return;
  throw new ScenarioError(`faults[${i}].everyMs`, `left out, as ${why}`, faults[i]?.everyMs);
}

export class Recurrence {
  private readonly drawn: Fault[] = [];
  private sinceMs = 0;

  constructor(
    private readonly fault: Fault,
    private readonly scenario: FaultSource,
    private readonly random: SeededRandom,
  ) {}

  /**
   * Returns the fault's occurrence with this index. Occurrences are numbered from 0 in the order of
   * time.
   */
  occurrence(index: number): Fault {
    while (this.drawn.length <= index) this.draw();
    return this.drawn[index] as Fault;
  }

  begunBy(ms: number): Fault[] {
    this.drawBeyond(ms);
    return this.drawn.filter(({ atMs }) => atMs <= ms);
  }

  activeAt(ms: number): Fault[] {
    this.drawBeyond(ms);
    return this.endingAfter(ms).filter(({ atMs }) => atMs <= ms);
  }

  private drawBeyond(ms: number): void {
    while ((this.drawn.at(-1)?.atMs ?? 0) <= ms) this.draw();
  }

  /**
   * Returns the drawn occurrences that end after `ms`. Occurrences end in order, so those are the
   * last in the list.
   */
  private endingAfter(ms: number): Fault[] {
    return this.drawn.slice(this.drawn.findLastIndex((each) => endOf(each) <= ms) + 1);
  }

  private draw(): void {
    const { everyMs = 0, ...fault } = this.fault;
    const gapMs = -everyMs * Math.log(1 - this.random.float());
    this.sinceMs += gapMs;
    const atMs = usOf(fault.atMs + this.sinceMs) / US_PER_MS;
    const last = this.drawn.at(-1);
    if (isLinkFault(fault) && last !== undefined && endOf(last) > atMs) {
      // A link fault that overlaps the previous occurrence only prolongs it. Two at once would
      // double a delay in the simulator, but not on real processes.
      this.drawn.push({
        ...fault,
        atMs: endOf(last),
        forMs: Math.max(0, atMs + fault.forMs - endOf(last)),
      });
      return;
    }
    const occurrence = { ...fault, atMs, ...hitsAnyNode(fault) && { node: this.drawNode(atMs) } };
    this.drawn.push(...onEachNodeOfZone(occurrence, this.scenario));
  }

  /**
   * Draws the node for an occurrence, preferring nodes that no earlier occurrence still affects.
   * Crashing a node that is already down would do nothing, so the rate of faults would be too low.
   */
  private drawNode(atMs: number): string {
    const affected = new Set(this.endingAfter(atMs).map((each) => "node" in each && each.node));
    const nodes = this.scenario.nodes.map(({ id }) => id);
    const unaffected = nodes.filter((node) => !affected.has(node));
    return pick(this.random, unaffected.length > 0 ? unaffected : nodes);
  }
}

export function recurrencesOf(scenario: FaultSource): Recurrence[] {
  return scenario.faults.filter(recurs).map((fault, i) =>
    new Recurrence(fault, scenario, SeededRandom.from(scenario.seed).child(`recurring ${i}`))
  );
}

export function singleFaults(scenario: FaultSource): Fault[] {
  return withTargets(scenario).faults.filter((fault) => !recurs(fault));
}

/**
 * Returns the scenario with only ordinary faults: each names its node, and each recurring fault is
 * replaced by its occurrences up to `untilMs`.
 */
export function withOccurrences<S extends FaultSource>(scenario: S, untilMs: number): S {
  if (!scenario.faults.some(recurs)) return withTargets(scenario);
  const occurrences = recurrencesOf(scenario).flatMap((each) => each.begunBy(untilMs));
  return { ...scenario, faults: [...singleFaults(scenario), ...occurrences] };
}
