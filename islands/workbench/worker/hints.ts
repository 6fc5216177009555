/** Finds, before a run, the reasons why a question may not measure what it seems to ask. */
import type { Figure } from "../../../lib/experiments/figures/figures.ts";
import type { Definition } from "../../../lib/experiments/questions/definition.ts";
import { plottedFigures } from "../../../lib/experiments/questions/summary.ts";
import type { Value } from "../../../lib/experiments/questions/varied.ts";
import { isStopped } from "../../../lib/faults/faults.ts";
import type { Scenario } from "../../../lib/simulation/scenario/scenario.ts";
import { formatCount, plural } from "../../../lib/text/format.ts";
import type { FaultName } from "../fault_menu.ts";

export interface Remedy {
  readonly label: string;
  /** The values to give to fields, by path. An empty list restores a field's default. */
  readonly set?: Readonly<Record<string, readonly Value[]>>;
  readonly fault?: FaultName;
}

export interface Hint {
  readonly text: string;
  readonly remedy?: Remedy | undefined;
}

/** A valid question's definition, with the scenario of each of its points. */
export class Asked {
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
}

export const OF_LOAD: readonly Figure[] = ["mean", "sd", "p50", "p99", "p999", "throughput"];
export const OF_REPAIR: readonly Figure[] = ["recoverMs", "convergeMs"];
/**
 * A suggested bandwidth carries this many values a second: few enough for the value size to matter,
 * and enough for the usual loads.
 */
export const VALUES_PER_SECOND = 100;
/**
 * The lowest bandwidth to suggest. On a slower link, the overhead of messages alone would fill it.
 */
const BYTES_PER_SECOND_MIN = 100_000;

export function hintsOf(asked: Asked): Hint[] {
  const variesSize = asked.varies("workload.valueBytes") && asked.plots(...OF_LOAD, ...OF_REPAIR);
  const timesReplacement = asked.plots("recoverMs") &&
    asked.first.faults.some(({ kind }) => kind === "replace");
  const movesData = variesSize || timesReplacement;
  return [
    quorumHint(asked),
    regionHint(asked),
    forwardHint(asked),
    deadNodeHint(asked),
    gossipHint(asked),
    contextHint(asked),
    loadHint(asked),
    countHint(asked),
    movesData && asked.first.network.bytesPerSecond === undefined ? bandwidthHint(asked) : null,
  ].filter((hint) => hint !== null);
}

function quorumHint(asked: Asked): Hint | null {
  const { scenarios } = asked;
  const small = scenarios.find(({ nodes, config }) => nodes.length < config.n);
  if (small !== undefined) {
    const nodes = plural(small.nodes.length, "node");
    return {
      text:
        `${nodes} cannot hold N=${small.config.n} copies, and a request that waits for more fails.`,
    };
  }
  const comparesStrict = asked.plots("stale") && asked.varies("config.sloppy");
  if (!comparesStrict || scenarios.some(({ config: { n, r, w } }) => r + w > n)) return null;
  return {
    text: "With R + W ≤ N, strict quorums read stale values too.",
    remedy: { label: "Use 3/2/2", set: { quorums: ["3/2/2"] } },
  };
}

function regionHint(asked: Asked): Hint | null {
  const { workload } = asked.first;
  if (workload.kind !== "mix" || workload.zone === undefined) return null;
  if (workload.routing === "nearest" || asked.varies("workload.routing")) return null;
  return {
    text: "The clients are in one region, but ask nodes of all regions.",
    remedy: { label: "Let them ask the nearest", set: { "workload.routing": [] } },
  };
}

function forwardHint(asked: Asked): Hint | null {
  const forwardsFar = ({ network, nodes, config, workload }: Scenario): boolean =>
    network.zones !== undefined && nodes.length > config.n && config.coordinator !== "fastest" &&
    workload.kind === "mix" && workload.routing !== "primaries";
  if (!asked.plots(...OF_LOAD) || asked.varies("config.coordinator")) return null;
  if (!asked.scenarios.some(forwardsFar)) return null;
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
const SILENT_FAULTS = ["partition", "partition-oneway", "pause", "clog"];

function gossipHint(asked: Asked): Hint | null {
  const { faults } = asked.first;
  if (asked.scenarios.some(({ config }) => config.gossipIntervalMs > 0)) return null;
  if (!faults.some(({ kind }) => SILENT_FAULTS.includes(kind))) return null;
  return {
    text:
      "Gossip is off, so nodes keep waiting for those that they cannot reach, and even sloppy quorums time out.",
    remedy: { label: "Turn it on", set: { "config.gossipIntervalMs": [200] } },
  };
}

function deadNodeHint(asked: Asked): Hint | null {
  const { workload, faults } = asked.first;
  if (workload.kind !== "mix" || workload.routing === "balancer" || workload.failover) return null;
  const stops = faults.some((each) => "node" in each && isStopped([each], each.node, each.atMs));
  if (!stops || !asked.plots("served", "throughput")) return null;
  if (asked.varies("workload.routing", "workload.failover")) return null;
  return {
    text: "Clients also ask nodes that are down, and those requests fail with any N, R and W.",
    remedy: { label: "Let them try another node", set: { "workload.failover": [true] } },
  };
}

function contextHint(asked: Asked): Hint | null {
  const path = "workload.sharedContexts";
  if (!asked.plots("siblings") || !asked.first.workload.sharedContexts || asked.varies(path)) {
    return null;
  }
  return {
    text: "The clients share what they have read, so they seldom write siblings.",
    remedy: { label: "Let each know only its own reads", set: { [path]: [false] } },
  };
}

function countHint(asked: Asked): Hint | null {
  const { runs } = asked.definition;
  if (runs === 1 || !asked.plots("operations")) return null;
  return { text: `The table counts the operations of all ${runs} runs together.` };
}

function loadHint(asked: Asked): Hint | null {
  if (!asked.plots(...OF_LOAD)) return null;
  const hasFixedRate = "rate" in asked.first.workload && !asked.varies("workload.rate");
  const unpaced = { label: "Let each client ask without a pause", set: { "workload.rate": [] } };
  if (hasFixedRate && asked.varies("workload.clients")) {
    const text = "The clients share a fixed rate, so more of them make no more load.";
    return { text, remedy: unpaced };
  }
  if (hasFixedRate && asked.plots("throughput") && asked.first.faults.length === 0) {
    const text = "The clients send at a fixed rate, so the throughput cannot rise above that.";
    return { text, remedy: unpaced };
  }
  const variesLoad = asked.varies("workload.rate", "workload.clients", "workload.skew") ||
    asked.varies("nodes") && asked.plots("throughput");
  return variesLoad ? capacityHint(asked) : null;
}

/**
 * Returns a hint that the simulated nodes are infinitely fast, or null if the nodes' speed is
 * limited.
 */
export function capacityHint({ definition, first: { capacity, faults } }: Asked): Hint | null {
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
export function bandwidthHint({ scenarios }: Asked): Hint | null {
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
