/**
 * Finds, before a run, the reasons why a question may not measure what it seems to ask. Each
 * becomes a *hint*, which here means advice for the user and has nothing to do with hinted handoff.
 */
import { type Figure, type FigureKind, figuresWhere, isOfRequests } from "../figures/figures.ts";
import type { Engine } from "../experiment.ts";
import type { Definition } from "../questions/definition.ts";
import { plottedFigures } from "../questions/summary.ts";
import type { Value } from "../questions/varied.ts";
import { isSilent, isStopped } from "../../faults/fault_traits.ts";
import { onEachNodeOfZone } from "../../faults/targets.ts";
import { DISK_DEFAULT, type Scenario } from "../../simulation/scenario/scenario.ts";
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
  /** True if the text says what to do, so that only a button needs the remedy. */
  readonly hasAdvice?: true;
  /** True if the text explains the figures, and casts no doubt on them. */
  readonly isNote?: true;
  /** True if the text foretells failed requests, so that a result without any refutes it. */
  readonly foretellsFailures?: true;
}

/** A valid question's definition, with the scenario of each of its points. */
export class ParsedQuestion {
  readonly scenarios: readonly Scenario[];
  /** The figures that are plotted or checked, and whether that is for all operations together. */
  readonly asked: readonly { readonly figure: Figure; readonly isOfAll: boolean }[];

  constructor(readonly definition: Definition, readonly engine: Engine = definition.engine) {
    this.asked = [
      ...definition.plots.flatMap((plot) =>
        plottedFigures([plot]).map((figure) => ({
          figure,
          isOfAll: plot.only === "all" || plot.borrowed.includes(figure),
        }))
      ),
      ...definition.checks.map(({ figure, where }) => ({
        figure,
        isOfAll: where.operation === "all",
      })),
    ];
    this.scenarios = definition.points.map((point) => definition.scenario(point, 1));
  }

  get first(): Scenario {
    return this.scenarios[0] as Scenario;
  }

  varies(...paths: readonly string[]): boolean {
    return this.definition.varied.some(({ steps }) => paths.includes(steps.join(".")));
  }

  asks(...figures: readonly Figure[]): boolean {
    return this.asked.some(({ figure }) => figures.includes(figure));
  }

  asksKind(...kinds: readonly FigureKind[]): boolean {
    return this.asks(...figuresWhere(({ kind }) => kinds.includes(kind)));
  }

  asksMovedBy(cause: "load" | "faults"): boolean {
    return this.asks(...figuresWhere(({ movedBy }) => movedBy === cause));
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
    (parsed.asksMovedBy("load") || parsed.asksKind("repair"));
  const timesReplacement = parsed.asks("recoverMs") &&
    parsed.first.faults.some(({ kind }) => kind === "replace");
  const movesData = variesSize || timesReplacement;
  return [
    quorumHint(parsed),
    regionHint(parsed),
    forwardHint(parsed),
    deadNodeHint(parsed),
    gossipHint(parsed),
    contextHint(parsed),
    overwriteHint(parsed),
    loadHint(parsed),
    diskHint(parsed),
    roundHint(parsed),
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
  const comparesStrict = parsed.asks("stale") && parsed.varies("config.sloppy");
  if (!comparesStrict || scenarios.some(({ config: { n, r, w } }) => r + w > n)) return null;
  return {
    text: "With R + W ≤ N, strict quorums read stale values too.",
    remedy: { label: "Use 3/2/2", set: { quorums: ["3/2/2"] } },
  };
}

function regionHint(parsed: ParsedQuestion): Hint | null {
  const { workload } = parsed.first;
  if (workload.kind !== "mix" || workload.zone === undefined) return null;
  if (!parsed.asksMovedBy("load")) return null;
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
  if (!parsed.asksMovedBy("load") || parsed.varies("config.coordinator")) return null;
  if (!parsed.scenarios.some(forwardsFar)) return null;
  return {
    text:
      "A node that does not own a key forwards the request, often to another region, which adds that round trip.",
    remedy: { label: "Forward to the fastest owner", set: { "config.coordinator": ["fastest"] } },
  };
}

function gossipHint(parsed: ParsedQuestion): Hint | null {
  const { faults } = parsed.first;
  if (parsed.scenarios.some(({ config }) => config.gossipIntervalMs > 0)) return null;
  if (!faults.some(isSilent)) return null;
  if (!parsed.asked.some(({ figure }) => isOfRequests(figure))) return null;
  return {
    text:
      "Gossip is off, so nodes keep waiting for those that they cannot reach, and even sloppy quorums time out.",
    remedy: { label: "Turn it on", set: { "config.gossipIntervalMs": [200] } },
    foretellsFailures: true,
  };
}

function deadNodeHint(parsed: ParsedQuestion): Hint | null {
  const { workload, faults } = parsed.first;
  if (workload.kind !== "mix" || workload.routing === "balancer" || workload.failover) return null;
  const stops = faults.flatMap((each) => onEachNodeOfZone(each, parsed.first))
    .some((each) => "node" in each && isStopped([each], each.node, each.atMs));
  if (!stops || !parsed.asksKind("availability", "throughput")) return null;
  if (parsed.varies("workload.routing", "workload.failover")) return null;
  return {
    text: "Clients also ask nodes that are down, and those requests fail with any N, R and W.",
    remedy: { label: "Let them try another node", set: { "workload.failover": [true] } },
    foretellsFailures: true,
  };
}

function contextHint(parsed: ParsedQuestion): Hint | null {
  const path = "workload.sharedContexts";
  if (!parsed.asks("siblings") || !parsed.first.workload.sharedContexts || parsed.varies(path)) {
    return null;
  }
  return {
    text: "The clients share what they have read, so they seldom write siblings.",
    remedy: { label: "Let each know only its own reads", set: { [path]: [false] } },
  };
}

function overwriteHint(parsed: ParsedQuestion): Hint | null {
  const overwrites = ({ config, workload }: Scenario): boolean =>
    config.mode === "lww" && workload.kind === "mix" && workload.acts.put > 0;
  if (!parsed.asksKind("loss") || !parsed.scenarios.some(overwrites)) return null;
  return {
    text:
      "Under lww, writes that a put without a context has overwritten do not count as lost, even if a fault destroyed them first. To count those, let the clients read before they write, with the act update.",
    isNote: true,
  };
}

function countHint(parsed: ParsedQuestion): Hint | null {
  const { runs } = parsed.definition;
  if (runs === 1 || !parsed.asks("operations")) return null;
  return { text: `The table counts the operations of all ${runs} runs together.`, isNote: true };
}

function loadHint(parsed: ParsedQuestion): Hint | null {
  if (!parsed.asksMovedBy("load") || !variesLoad(parsed)) return null;
  return fixedRateHint(parsed) ?? capacityHint(parsed);
}

export function fixedRateHint(parsed: ParsedQuestion): Hint | null {
  const hasFixedRate = "rate" in parsed.first.workload && !parsed.varies("workload.rate");
  if (!hasFixedRate || !parsed.varies("workload.clients")) return null;
  return {
    text: "The clients share a fixed rate, so more of them make no more load.",
    remedy: { label: "Let each client ask without a pause", set: { "workload.rate": [] } },
  };
}

function variesLoad(parsed: ParsedQuestion): boolean {
  return parsed.varies("workload.rate", "workload.clients", "workload.skew") ||
    parsed.varies("nodes") && parsed.asksKind("throughput");
}

function diskHint(parsed: ParsedQuestion): Hint | null {
  const setsDisk = parsed.scenarios.some(({ disk, faults }) =>
    [disk.load, disk.store].some((spec) => !["0", ...Object.values(DISK_DEFAULT)].includes(spec)) ||
    faults.some(({ kind }) => kind === "disk-slow")
  );
  const needsQueue = parsed.asksKind("throughput") ||
    parsed.asksMovedBy("load") && (variesLoad(parsed) || parsed.varies("workload.valueBytes"));
  if (parsed.engine === "live" || !setsDisk || !needsQueue) return null;
  return {
    text:
      "Simulated disks have no queue and no bandwidth, so a slow disk adds its delay to each access, but no load or size of values can saturate it.",
  };
}

function roundHint(parsed: ParsedQuestion): Hint | null {
  const { randomPhases, faults } = parsed.first;
  const isDrawn = randomPhases && parsed.engine !== "live";
  if (isDrawn || faults.length === 0 || !parsed.asksKind("repair")) return null;
  return {
    text:
      "A repair waits for rounds that come at about the same times in each of these runs, so its time depends on when the last fault ends.",
  };
}

/**
 * Returns a hint that the simulated nodes are infinitely fast, or null if the nodes' speed is
 * limited.
 */
export function capacityHint(
  { engine, first: { capacity, faults } }: ParsedQuestion,
): Hint | null {
  const isLimited = capacity !== undefined || faults.some(({ kind }) => kind === "slow-node");
  if (engine === "live" || isLimited) return null;
  return {
    text: "These simulated nodes are infinitely fast, so no load can slow them.",
    remedy: {
      label: "Limit them to 2,000 steps a second",
      set: { "capacity.stepsPerSecond": [2_000], "capacity.queueMax": [100] },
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
