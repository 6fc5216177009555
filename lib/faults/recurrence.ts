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
import { ANY_NODE, DURATION_MS_MAX, endOf, type Fault } from "./faults.ts";
import { readFault } from "./read_fault.ts";
import { US_PER_MS, usOf } from "./link_rules.ts";

/** The part of a scenario that determines its faults. */
interface FaultSource {
  readonly seed: number;
  readonly nodes: readonly { readonly id: string }[];
  readonly faults: readonly Fault[];
}

/**
 * Reads a fault of a scenario. Unlike `readFault`, it accepts `everyMs`, which makes the fault
 * recur.
 */
export function readScenarioFault(fields: Fields, nodes: readonly string[]): Fault {
  if (!fields.has("everyMs")) return readFault(fields, nodes);
  const kind = fields.oneOf("kind", FAULT_KINDS);
  const { group } = FAULTS[kind];
  if (needsBackup(kind) || group === "membership" || group === "clock") {
    fields.fail(
      "everyMs",
      "left out, as restores, reverts, and changes of members or clocks cannot recur",
    );
  }
  return {
    ...readFault(fields, nodes, true),
    everyMs: fields.number("everyMs", 1, DURATION_MS_MAX),
  };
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
    private readonly nodes: readonly string[],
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
    const isDrawn = "node" in fault && fault.node === ANY_NODE;
    this.drawn.push({ ...fault, atMs, ...isDrawn && { node: this.drawNode(atMs) } });
  }

  /**
   * Draws the node for an occurrence, preferring nodes that no earlier occurrence still affects.
   * Crashing a node that is already down would do nothing, so the rate of faults would be too low.
   */
  private drawNode(atMs: number): string {
    const affected = new Set(this.endingAfter(atMs).map((each) => "node" in each && each.node));
    const unaffected = this.nodes.filter((node) => !affected.has(node));
    return pick(this.random, unaffected.length > 0 ? unaffected : this.nodes);
  }
}

export function recurrencesOf({ seed, nodes, faults }: FaultSource): Recurrence[] {
  return faults.filter(recurs).map((fault, i) =>
    new Recurrence(
      fault,
      nodes.map(({ id }) => id),
      SeededRandom.from(seed).child(`recurring ${i}`),
    )
  );
}

export function singleFaults({ faults }: FaultSource): Fault[] {
  return faults.filter((fault) => !recurs(fault));
}

/** Returns the scenario with each recurring fault replaced by its occurrences up to `untilMs`. */
export function withOccurrences<S extends FaultSource>(scenario: S, untilMs: number): S {
  if (!scenario.faults.some(recurs)) return scenario;
  const occurrences = recurrencesOf(scenario).flatMap((each) => each.begunBy(untilMs));
  return { ...scenario, faults: [...singleFaults(scenario), ...occurrences] };
}
