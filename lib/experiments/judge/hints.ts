/**
 * Finds, before a run, the reasons why a question may not measure what it seems to ask. Each
 * becomes a *hint*, which here means advice for the user and has nothing to do with hinted handoff.
 */
import { type Figure, type FigureKind, figuresWhere } from "../figures/figures.ts";
import type { Definition } from "../questions/definition.ts";
import { plottedFigures } from "../questions/summary.ts";
import type { Value } from "../questions/varied.ts";
import { kindsWith } from "../../faults/fault_table.ts";
import { isStopped } from "../../faults/fault_traits.ts";
import type { Scenario } from "../../simulation/scenario/scenario.ts";
import { formatCount, plural } from "../../text/format.ts";

export interface Remedy {
  readonly label: string;
  /** The values to give to fields, by path. An empty list restores a field's default. */
  readonly set?: Readonly<Record<string, readonly Value[]>>;
  /** A fault to add, by its name in the workbench's menu. */
  readonly fault?: "Random crashes" | "A node is lost and replaced";
}

export interface Hint {
  readonly text: string;
  readonly remedy?: Remedy | undefined;
}

/** A valid question's definition, with the scenario of each of its points. */
export class ParsedQuestion {
  readonly scenarios: readonly Scenario[];

  constructor(readonly definition: Definition) {
    this.scenarios = definition.points.map((point) => definition.scenario(point, 1));
  }

  get first(): Scenario {
    return this.scenarios[0] as Scenario;
  }

  varies(...paths: readonly string[]): boolean {
    return this.definition.varied.some(({ steps }) => paths.includes(steps.join(".")));
  }

  plots(...figures: readonly Figure[]): boolean {
    return plottedFigures(this.definition.plots).some((figure) => figures.includes(figure));
  }

  plotsKind(...kinds: readonly FigureKind[]): boolean {
    return this.plots(...figuresWhere(({ kind }) => kinds.includes(kind)));
  }

  plotsMovedBy(cause: "load" | "faults"): boolean {
    return this.plots(...figuresWhere(({ movedBy }) => movedBy === cause));
  }
}

/**
 * A suggested bandwidth carries this many values a second: few enough for the value size to matter,
 * and enough for the usual loads.
 */
export const VALUES_PER_SECOND = 100;
/**
 * The lowest bandwidth to suggest. On a slower link, the overhead of messages alone would fill it.
 */
const BYTES_PER_SECOND_MIN = 100_000;

export function hintsOf(parsed: ParsedQuestion): Hint[] {
  const variesSize = parsed.varies("workload.valueBytes") &&
    (parsed.plotsMovedBy("load") || parsed.plotsKind("repair"));
  const timesReplacement = parsed.plots("recoverMs") &&
    parsed.first.faults.some(({ kind }) => kind === "replace");
  const movesData = variesSize || timesReplacement;
  return [
    quorumHint(parsed),
    regionHint(parsed),
    forwardHint(parsed),
    deadNodeHint(parsed),
    gossipHint(parsed),
    contextHint(parsed),
    loadHint(parsed),
    countHint(parsed),
    movesData && parsed.first.network.bytesPerSecond === undefined ? bandwidthHint(parsed) : null,
  ].filter((hint) => hint !== null);
}

function quorumHint(parsed: ParsedQuestion): Hint | null {
  const { scenarios } = parsed;
  const small = scenarios.find(({ nodes, config }) => nodes.length < config.n);
  if (small !== undefined) {
    const nodes = plural(small.nodes.length, "node");
    return {
      text:
        `${nodes} cannot hold N=${small.config.n} copies, and a request that waits for more fails.`,
    };
  }
  const comparesStrict = parsed.plots("stale") && parsed.varies("config.sloppy");
  if (!comparesStrict || scenarios.some(({ config: { n, r, w } }) => r + w > n)) return null;
  return {
    text: "With R + W ≤ N, strict quorums read stale values too.",
    remedy: { label: "Use 3/2/2", set: { quorums: ["3/2/2"] } },
  };
}

function regionHint(parsed: ParsedQuestion): Hint | null {
  const { workload } = parsed.first;
  if (workload.kind !== "mix" || workload.zone === undefined) return null;
  if (workload.routing === "nearest" || parsed.varies("workload.routing")) return null;
  return {
    text: "The clients are in one region, but ask nodes of all regions.",
    remedy: { label: "Let them ask the nearest", set: { "workload.routing": [] } },
  };
}

function forwardHint(parsed: ParsedQuestion): Hint | null {
  const forwardsFar = ({ network, nodes, config, workload }: Scenario): boolean =>
    network.zones !== undefined && nodes.length > config.n && config.coordinator !== "fastest" &&
    workload.kind === "mix" && workload.routing !== "primaries";
  if (!parsed.plotsMovedBy("load") || parsed.varies("config.coordinator")) return null;
  if (!parsed.scenarios.some(forwardsFar)) return null;
  return {
    text:
      "A node that does not own a key forwards the request, often to another region, which adds that round trip.",
    remedy: { label: "Forward to the fastest owner", set: { "config.coordinator": ["fastest"] } },
  };
}

/**
 * The faults that leave calls unanswered. A crash is not among them: a crashed node refuses calls
 * at once.
 */
const SILENT_FAULTS = kindsWith(({ symptom }) => symptom === "cut" || symptom === "no-answer");

function gossipHint(parsed: ParsedQuestion): Hint | null {
  const { faults } = parsed.first;
  if (parsed.scenarios.some(({ config }) => config.gossipIntervalMs > 0)) return null;
  if (!faults.some(({ kind }) => SILENT_FAULTS.includes(kind))) return null;
  return {
    text:
      "Gossip is off, so nodes keep waiting for those that they cannot reach, and even sloppy quorums time out.",
    remedy: { label: "Turn it on", set: { "config.gossipIntervalMs": [200] } },
  };
}

function deadNodeHint(parsed: ParsedQuestion): Hint | null {
  const { workload, faults } = parsed.first;
  if (workload.kind !== "mix" || workload.routing === "balancer" || workload.failover) return null;
  const stops = faults.some((each) => "node" in each && isStopped([each], each.node, each.atMs));
  if (!stops || !parsed.plotsKind("availability", "throughput")) return null;
  if (parsed.varies("workload.routing", "workload.failover")) return null;
  return {
    text: "Clients also ask nodes that are down, and those requests fail with any N, R and W.",
    remedy: { label: "Let them try another node", set: { "workload.failover": [true] } },
  };
}

function contextHint(parsed: ParsedQuestion): Hint | null {
  const path = "workload.sharedContexts";
  if (!parsed.plots("siblings") || !parsed.first.workload.sharedContexts || parsed.varies(path)) {
    return null;
  }
  return {
    text: "The clients share what they have read, so they seldom write siblings.",
    remedy: { label: "Let each know only its own reads", set: { [path]: [false] } },
  };
}

function countHint(parsed: ParsedQuestion): Hint | null {
  const { runs } = parsed.definition;
  if (runs === 1 || !parsed.plots("operations")) return null;
  return { text: `The table counts the operations of all ${runs} runs together.` };
}

function loadHint(parsed: ParsedQuestion): Hint | null {
  if (!parsed.plotsMovedBy("load")) return null;
  const hasFixedRate = "rate" in parsed.first.workload && !parsed.varies("workload.rate");
  const unpaced = { label: "Let each client ask without a pause", set: { "workload.rate": [] } };
  if (hasFixedRate && parsed.varies("workload.clients")) {
    const text = "The clients share a fixed rate, so more of them make no more load.";
    return { text, remedy: unpaced };
  }
  if (hasFixedRate && parsed.plotsKind("throughput") && parsed.first.faults.length === 0) {
    const text = "The clients send at a fixed rate, so the throughput cannot rise above that.";
    return { text, remedy: unpaced };
  }
  const variesLoad = parsed.varies("workload.rate", "workload.clients", "workload.skew") ||
    parsed.varies("nodes") && parsed.plotsKind("throughput");
  return variesLoad ? capacityHint(parsed) : null;
}

/**
 * Returns a hint that the simulated nodes are infinitely fast, or null if the nodes' speed is
 * limited.
 */
export function capacityHint(
  { definition, first: { capacity, faults } }: ParsedQuestion,
): Hint | null {
  const isLimited = capacity !== undefined || faults.some(({ kind }) => kind === "slow-node");
  if (definition.engine === "live" || isLimited) return null;
  return {
    text: "These simulated nodes are infinitely fast, so no load can slow them.",
    remedy: {
      label: "Limit them to 2,000 steps a second",
      set: { "capacity.stepsPerSecond": [2_000] },
    },
  };
}

/**
 * Returns a hint to limit the bandwidth, or null if some link is already slow for the largest
 * value.
 */
export function bandwidthHint({ scenarios }: ParsedQuestion): Hint | null {
  const largest = Math.max(...scenarios.map(({ workload }) => workload.valueBytes));
  const narrow = Math.max(BYTES_PER_SECOND_MIN, VALUES_PER_SECOND * largest);
  const present = Math.min(...scenarios.map(({ network }) => network.bytesPerSecond ?? Infinity));
  if (present <= narrow) return null;
  return {
    text: present === Infinity
      ? "The links have no limit of bandwidth, so a large message is as quick as a small one."
      : "The links are wide for values of this size.",
    remedy: {
      label: `Limit them to ${formatCount(narrow)} bytes a second`,
      set: { "network.bytesPerSecond": [narrow] },
    },
  };
}
