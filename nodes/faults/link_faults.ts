/**
 * Faults of single links, written as in a scenario (`lib/faults/faults.ts`). They use the
 * simulator's own rules, so a scenario means the same in virtual time and on real processes.
 *
 * A node applies them to the calls that it makes and to their answers. So if every node of a
 * cluster has the same faults, they apply to each message exactly once.
 */
import { Fields, ScenarioError } from "../../lib/config/fields.ts";
import { LINK_KINDS } from "../../lib/faults/fault_table.ts";
import type { LinkFault } from "../../lib/faults/faults.ts";
import { readFault } from "../../lib/faults/read_fault.ts";
import { type InTransit, ruleOf } from "../../lib/faults/link_rules.ts";
import { Network, type NetworkCounters } from "../../lib/faults/network.ts";
import type { LastingLinkFault } from "../../lib/node_api/faults.ts";
import { parseDistribution, parseLegs } from "../../lib/random/latency.ts";
import type { SeededRandom } from "../../lib/random/seeded.ts";

const LINK_FAULTS_MAX = 64;

/**
 * A callback for each possible fate of a message. A held message gets its callback when released.
 */
export interface VerdictHandlers {
  /** The message arrives after `laterMs`. A duplicate follows `copyAfterMs` later, unless null. */
  deliver(laterMs: number, copyAfterMs: number | null): void;
  /** The message is refused, and its sender learns that it cannot be delivered. */
  refuse(): void;
  /** The message is lost. Neither end is told, but the transport may have to account for it. */
  lose?(): void;
}

export class LinkFaults {
  private readonly network = new Network<VerdictHandlers>(parseLegs("0"), parseDistribution("0"));
  /**
   * The id of each active rule, by its fault's JSON. So a fault that is set again keeps its state.
   */
  private readonly rules = new Map<string, number>();
  private rulesMade = 0;

  constructor(
    private readonly random: SeededRandom,
    private readonly nowUs: () => number = () => Math.round(performance.now() * 1_000),
  ) {}

  get counters(): Readonly<NetworkCounters> {
    return this.network.counters;
  }

  get isEmpty(): boolean {
    return !this.network.hasRules;
  }

  /** Replaces the active faults, and releases the messages that no remaining fault holds back. */
  set(faults: readonly LastingLinkFault[]): void {
    const wanted = new Map(faults.map((fault) => [JSON.stringify(fault), fault]));
    for (const [text, fault] of wanted) {
      if (this.rules.has(text)) continue;
      const id = ++this.rulesMade;
      const whole = { ...fault, atMs: 0, forMs: 0 } as LinkFault;
      this.network.addRule(id, ruleOf(whole, this.nowUs(), this.random.child(`rule ${id}`)));
      this.rules.set(text, id);
    }
    for (const [text, id] of [...this.rules]) {
      if (wanted.has(text)) continue;
      this.rules.delete(text);
      for (const { message, packet } of this.network.liftRule(id)) this.judge(message, packet);
    }
  }

  judge(message: InTransit, handlers: VerdictHandlers): void {
    const verdict = this.network.judge(message, this.nowUs(), handlers);
    switch (verdict.kind) {
      case "pass":
        handlers.deliver(0, null);
        break;
      case "deliver": {
        const { laterUs, copyAfterUs } = verdict;
        handlers.deliver(laterUs / 1_000, copyAfterUs === undefined ? null : copyAfterUs / 1_000);
        break;
      }
      case "refuse":
        handlers.refuse();
        break;
      case "drop":
        handlers.lose?.();
        break;
      case "hold":
        break;
    }
  }
}

/**
 * Parses a list of faults of links between the nodes in `ends`. Throws a {@link ScenarioError} that
 * names the invalid field, its value and what is allowed.
 */
export function readLinkFaults(given: unknown, ends: readonly string[]): LastingLinkFault[] {
  const description = `a list of at most ${LINK_FAULTS_MAX} link faults`;
  if (!Array.isArray(given) || given.length > LINK_FAULTS_MAX) {
    throw new ScenarioError("links", description, given);
  }
  return given.map((each: unknown, i) => {
    const path = `links[${i}]`;
    const kind = new Fields(path, each).raw("kind");
    if (!LINK_KINDS.some((name) => name === kind)) {
      throw new ScenarioError(`${path}.kind`, `one of ${LINK_KINDS.join(", ")}`, kind);
    }
    for (const time of ["atMs", "forMs"] as const) {
      if (!Object.hasOwn(each as object, time)) continue;
      const why = "left out, as the fault starts now and lasts until /faults is set again";
      throw new ScenarioError(`${path}.${time}`, why, (each as Record<string, unknown>)[time]);
    }
    const fault = readFault(new Fields(path, { ...each as object, atMs: 0, forMs: 0 }), ends);
    const { atMs: _at, forMs: _for, ...lasting } = fault as LinkFault;
    return lasting as LastingLinkFault;
  });
}
