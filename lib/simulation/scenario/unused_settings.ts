/**
 * Finds settings of a scenario that cannot affect its run. They are valid, so they get a warning
 * and not an error. Background work is off in a scenario by default, so such settings are an easy
 * mistake.
 */
import type { ClusterConfig } from "../../dynamo/types/config.ts";
import { isMembershipFault } from "../../faults/fault_traits.ts";
import { parseScenario, type Scenario } from "./scenario.ts";
import { forgetsForwards, FORWARDS_FORGOTTEN } from "../../random/latency.ts";
import { Ring } from "../../dynamo/ring/ring.ts";
import { initialConfigOf } from "../world/cluster.ts";
import { defaultsOf } from "../../random/keys.ts";
import type { ScriptedOperation } from "../workload/workload_plan.ts";

interface UnusedSetting {
  /** The setting's path in the scenario, such as `config.phiThreshold`. */
  readonly field: string;
  /**
   * If the setting is only partly ignored, the thing that it does not affect, such as "forwarded
   * requests".
   */
  readonly on?: string;
  readonly reason: string;
}

type Rule = readonly [isUnused: boolean, reason: string, names: readonly (keyof ClusterConfig)[]];

const LATENCY = "network.latency";

/**
 * Returns the ignored settings that differ from their defaults. Defaults get no warning, because a
 * saved scenario lists them all.
 */
export function unusedSettings(scenario: Scenario): UnusedSetting[] {
  const { config: usual, network, workload } = parseScenario({ nodes: scenario.nodes.length });
  const unchanged = (Object.keys(usual) as (keyof ClusterConfig)[])
    .filter((name) => scenario.config[name] === usual[name]).map((name) => `config.${name}`);
  if (scenario.network.latency === network.latency) unchanged.push(LATENCY);
  for (const [name, value] of Object.entries(workload)) {
    const isSame = JSON.stringify(value) === JSON.stringify(Reflect.get(scenario.workload, name));
    if (isSame) unchanged.push(`workload.${name}`);
  }
  return ignoredSettings(scenario).filter(({ field }) => !unchanged.includes(field));
}

/** Returns the settings whose values have no effect in this scenario. */
export function ignoredSettings(scenario: Scenario): UnusedSetting[] {
  const { config, durationMs, faults } = scenario;
  const settings = rulesFor(scenario).flatMap(([isUnused, reason, names]) =>
    isUnused ? names.map((name) => ({ field: `config.${name}`, reason })) : []
  );
  const idleFaults = faults.flatMap((fault, i): UnusedSetting[] => {
    const field = `faults[${i}]`;
    if (fault.atMs > durationMs) {
      return [{ field, reason: `it begins after durationMs, ${durationMs}` }];
    }
    if (fault.kind === "repair" && config.antiEntropyIntervalMs === 0) {
      return [{ field, reason: "antiEntropyIntervalMs is 0" }];
    }
    if (fault.kind === "hold" && fault.peer === fault.node) {
      return [{ field, reason: `${fault.node} does not call itself` }];
    }
    const isRefused = isMembershipFault(fault) && config.gossipIntervalMs === 0;
    return isRefused ? [{ field, on: "the members", reason: "gossipIntervalMs is 0" }] : [];
  });
  const forwards = forgetsForwards(scenario.network.latency) && hasForwards(scenario)
    ? [{ field: LATENCY, on: "forwarded requests", reason: FORWARDS_FORGOTTEN }]
    : [];
  return [...settings, ...idleFaults, ...forwards, ...ignoredOfWorkload(scenario)];
}

function ignoredOfWorkload({ workload }: Scenario): UnusedSetting[] {
  if (workload.kind === "script") return ignoredOfScript(workload.operations);
  const { trace, pattern = "uniform", keys } = workload;
  const options = ["skew", "hotKeys", "hotShare"];
  const names = trace === undefined
    ? options.filter((name) => !(name in defaultsOf(pattern, keys)))
    : ["acts", "keys", "pattern", "inserts", ...options];
  const reason = trace === undefined ? `pattern is ${pattern}` : "the trace gives acts and keys";
  return names.filter((name) => name in workload).map((name) => ({
    field: `workload.${name}`,
    reason,
  }));
}

function ignoredOfScript(operations: readonly ScriptedOperation[]): UnusedSetting[] {
  const starts = new Set(
    operations.filter(({ act }) => act !== "list").map(({ atUs, key }) => `${atUs} ${key}`),
  );
  return operations.flatMap(({ act, atUs, key, contextOf }, i) => {
    if (contextOf === undefined) return [];
    const field = `workload.operations[${i}].contextOf`;
    if (act !== "put-with-context" && act !== "delete") {
      return [{ field, reason: `only put-with-context and delete send it, and the act is ${act}` }];
    }
    if (contextOf < atUs && starts.has(`${contextOf} ${key}`)) return [];
    const reason = `no earlier operation on that key begins at ${contextOf}: it sends no context`;
    return [{ field, reason }];
  });
}

export function describeUnused({ field, on, reason }: UnusedSetting): string {
  return `${field} has no effect${on === undefined ? "" : ` on ${on}`}, because ${reason}`;
}

/**
 * True if the run's latencies matter, and its clients may ask nodes that do not own the key, which
 * then forward the request.
 */
function hasForwards(scenario: Scenario): boolean {
  const { nodes, config, workload, order } = scenario;
  if (nodes.length <= config.n || order !== undefined) return false;
  if (workload.kind === "mix") return workload.routing !== "primaries";
  const ring = Ring.over(initialConfigOf(scenario).ring, config.n);
  // Listings are never forwarded, because any node coordinates a listing itself.
  return workload.operations.some(({ act, key, node }) =>
    act !== "list" && !ring.primariesOfKey(key).includes(node)
  );
}

function rulesFor({ config, workload }: Scenario): Rule[] {
  const options = workload.kind === "mix"
    ? workload.options
    : workload.operations.map((operation) => operation.options);
  const isSloppy = config.sloppy || options.some(({ sloppy }) => sloppy === true);
  const partitioning = `partitioning is ${config.partitioning}`;
  return [
    [config.partitioning === "random-tokens", partitioning, ["partitions"]],
    [config.partitioning === "equal-partitions", partitioning, ["tokensPerNode"]],
    [!isSloppy, "only a sloppy quorum makes hints, and sloppy is false", [
      "hintedHandoff",
      "hintsMax",
    ]],
    [
      !config.hintedHandoff,
      "hintedHandoff is false",
      ["handoffIntervalMs", "hintTtlMs", "handoffSendMax", "handoffReceiveMax"],
    ],
    [
      config.gossipIntervalMs === 0,
      "gossipIntervalMs is 0",
      ["adaptiveGossip", "phiThreshold", "phiWindow"],
    ],
    [config.antiEntropyIntervalMs === 0, "antiEntropyIntervalMs is 0", ["antiEntropyKeysMax"]],
    [config.reapIntervalMs === 0, "reapIntervalMs is 0", ["tombstoneGraceMs"]],
  ];
}
