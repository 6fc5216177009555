/**
 * Converts a scenario into a question file. Users go on editing the result, so it keeps only the
 * fields that make a difference.
 */
import { ScenarioError } from "../../config/fields.ts";
import { ConfigError } from "../../dynamo/types/config.ts";
import { parseDistribution } from "../../random/latency.ts";
import {
  parseScenario,
  type Scenario,
  usualDurationMs,
} from "../../simulation/scenario/scenario.ts";
import { operationsPerAct } from "../../simulation/workload/demand.ts";
import type { WorkloadPlan } from "../../simulation/workload/workload_plan.ts";
import { STATED_TITLE } from "../experiment.ts";

type Input = Record<string, unknown>;

export const STATED_RUNS = 5;

/**
 * Returns a question file that runs the scenario. `note` becomes the first sentence of its
 * `reading`. An invalid scenario yields a question with the same mistake.
 */
export function questionOfScenario(file: object, note = ""): Input {
  const scenario = parsed(file);
  const { name = "", faults = [], workload } = scenario ?? {};
  const reading = [
    note,
    "Each run has its own seed, so none replays the scenario.",
    faults.length > 0 && "Tables count the whole run, before and after a fault together.",
    workload && "readBack" in workload && workload.readBack &&
    "Unlike in choose, requests in progress on a lost node count as failed, and stale gets are a share of all gets, not only of those right after a put.",
  ];
  return {
    question: `${name || "This scenario"}: how many requests are served, and how fast?`,
    title: STATED_TITLE,
    reading: reading.filter(Boolean).join(" "),
    runs: STATED_RUNS,
    plots: [{ x: "time", y: "p99" }, { x: "time", y: "served" }],
    ...leanFields(file),
  };
}

/**
 * Returns the fewest fields of a scenario that still produce the same runs. A scenario that cannot
 * be parsed here, such as one that refers to files, keeps its fields.
 */
export function leanFields(file: object): Input {
  const { format: _format, release: _release, name: _name, ...given } = file as Input;
  const full = parsed(given);
  if (full === null) return given;
  const scenario = withoutIdleLimit({ ...full, workload: withRate(full.workload) });
  const { nodes, config, network, disk, workload } = scenario;
  const counted = { ...scenario, nodes: nodes.length };
  const mix = workload.kind === "mix" &&
    { acts: Object.fromEntries(Object.entries(workload.acts).filter(([, weight]) => weight > 0)) };
  return withoutRedundantFields({
    ...canonicalJsonOf(counted) === canonicalJsonOf(scenario) ? counted : scenario,
    config: withoutRedundantFields(config, (config) => ({ nodes, config })),
    network: withoutRedundantFields(network, (network) => ({ ...scenario, network })),
    disk: withoutRedundantFields(disk, (disk) => ({ disk })),
    workload: withoutRedundantFields(
      { ...workload, ...mix },
      (workload) => ({ ...scenario, workload }),
    ),
  }, (all) => all);
}

/**
 * Returns `fields` without those whose removal leaves the parsed scenario unchanged. Defaults
 * depend on other fields, so the scenario is parsed without each field in turn.
 */
function withoutRedundantFields(fields: object, scenarioWith: (fields: object) => object): Input {
  const meaning = canonicalJsonOf(scenarioWith(fields));
  return Object.keys(fields).reduce((kept, name) => {
    const { [name]: _, ...rest } = kept;
    return canonicalJsonOf(scenarioWith(rest)) === meaning ? rest : kept;
  }, fields as Input);
}

const canonicalJsonOf = (input: object): string => JSON.stringify(parsed(input));

function parsed(input: object): Scenario | null {
  try {
    return parseScenario(input);
  } catch (error) {
    if (error instanceof ScenarioError || error instanceof ConfigError) return null;
    throw error;
  }
}

/**
 * Restates an open loop with exponential pauses as the equivalent `rate`, which is easier to read
 * and to vary.
 */
function withRate(workload: WorkloadPlan): WorkloadPlan {
  if (workload.kind !== "mix" || !workload.openLoop) return workload;
  const { shape } = parseDistribution(workload.think);
  if (shape.kind !== "exp") return workload;
  const exact = 1_000 * shape.rate * workload.clients * operationsPerAct(workload);
  const rate = Number(exact.toPrecision(5));
  return parsed({ workload: { rate } }) === null ? workload : { ...workload, think: "0", rate };
}

/**
 * Resets `durationMs` to its default if it lies far beyond the end of the load. Such a limit has no
 * effect, but could cut the load short once a user adds requests.
 */
function withoutIdleLimit(scenario: Scenario): Scenario {
  const { workload, durationMs, endWhenIdle } = scenario;
  if (!endWhenIdle || workload.kind !== "mix" || workload.curve || workload.preload) {
    return scenario;
  }
  const { operations, rate = 0, startMs = 0, warmUpMs = 0 } = workload;
  const loadMs = startMs + warmUpMs + 1_000 * operations / rate;
  const usualMs = usualDurationMs(workload);
  return 5 * loadMs < Math.min(durationMs, usualMs)
    ? { ...scenario, durationMs: usualMs }
    : scenario;
}
