/** Reads the question as the command line would, and says what its run would be. */
import {
  concernsOf,
  customExperiment,
  memoryOf,
} from "../../../lib/experiments/questions/custom_experiment.ts";
import {
  type Definition,
  definitionWarnings,
  readDefinition,
} from "../../../lib/experiments/questions/definition.ts";
import { splitSeed } from "../../../lib/experiments/questions/plan_file.ts";
import { plottedFigures } from "../../../lib/experiments/questions/summary.ts";
import { estimateMs } from "../../../lib/experiments/estimate.ts";
import {
  type Memory,
  peakBytes,
  whyAtRisk,
  workersThatFit,
} from "../../../lib/experiments/memory.ts";
import { ParameterError } from "../../../lib/config/parameters.ts";
import type { RunPlan } from "../../../lib/experiments/run_plan.ts";
import { ScenarioError } from "../../../lib/config/fields.ts";
import type { Scenario } from "../../../lib/simulation/scenario/scenario.ts";
import { zoneNames } from "../../../lib/config/zones.ts";
import { plainPath, type Question, without } from "../question.ts";
import { plural } from "../../../lib/text/format.ts";

export type Engine = Definition["engine"];

export interface Mistake {
  readonly path: string;
  readonly message: string;
}

/** Why the question may not show what it seems to ask, with the values of a field that mend that. */
interface Hint {
  readonly text: string;
  readonly remedy?: {
    readonly label: string;
    readonly path: string;
    readonly values: readonly (number | string)[];
  };
}

export interface Checked {
  readonly plan: RunPlan & { readonly engine: Engine; readonly definition: string };
  /** Questions with the same key have the same rows. */
  readonly key: string;
  /** The series and the warnings that a run makes only if its plots need them. */
  readonly extras: readonly string[];
  readonly pointCount: number;
  readonly runCount: number;
  readonly workers: number;
  readonly estimateMs: Readonly<Record<Engine, number>>;
  readonly mayEndSooner: boolean;
  readonly memory: Memory;
  /** What all workers together are likely to need. */
  readonly bytes: number;
  /** The scenario of the first point, for the defaults of the controls. */
  readonly usual: Scenario;
  readonly zones: readonly string[];
  readonly hints: readonly Hint[];
}

/** The dashboard keeps a run's file in one value of Deno KV. */
const KEPT_BYTES_MAX = 60_000;
/** In Chromium, the workers of a page share this much. */
const PAGE_BYTES = 4 * 2 ** 30;
const OF_LOAD = ["mean", "sd", "p50", "p99", "p999", "throughput"];

export function check(question: Question): Checked | Mistake {
  try {
    const { seed, experiment } = splitSeed(question);
    const definition = readDefinition(experiment);
    const { name, engine, points, plots } = definition;
    const usual = definition.scenario(points[0] ?? {}, 1);
    const plan = {
      experiment: name,
      definition: JSON.stringify(experiment),
      engine,
      seed,
      given: {},
    };
    // One core is left for the page, unless that would be half of them.
    const cores = Math.max(2, navigator.hardwareConcurrency - 1);
    const memory = memoryOf(definition, points);
    const tasks = points.length * definition.runs;
    const workers = workersThatFit(memory, Math.min(cores, tasks), PAGE_BYTES);
    const own = customExperiment(experiment);
    const timeOn = (each: Engine): number => estimateMs(own.prepare(each, {}), workers);
    return (engine === "live" ? whyNotLive(usual, plan.definition) : null) ?? {
      plan,
      key: JSON.stringify(without(question, "question", "title", "reading", "plots", "engine")),
      extras: [
        ...plots.map(({ from }) => from).filter((from) => from !== "rows" && from !== "all"),
        ...concernsOf(definition),
      ],
      pointCount: points.length,
      runCount: definition.runs,
      workers,
      estimateMs: { simulated: timeOn("simulated"), live: timeOn("live") },
      mayEndSooner: own.runs?.mayEndSooner(engine) ?? false,
      memory,
      bytes: workers * peakBytes(memory),
      usual,
      zones: zoneNames(usual.network.zones ?? {}),
      hints: [
        ...engine === "simulated" ? memoryHints(memory) : [],
        ...quorumHints(definition),
        ...loadHints(definition, usual),
        ...definitionWarnings(experiment).map((text) => ({ text: `${text}.` })),
      ],
    };
  } catch (error) {
    if (error instanceof ScenarioError) return { path: error.field, message: error.message };
    if (!(error instanceof ParameterError)) throw error;
    const field = error.issues[0]?.parameter ?? "";
    return {
      path: plainPath(field.replace(/^experiment\.(cluster\.)?(vary\.)?/, "")),
      message: error.message,
    };
  }
}

/** What the controls can get wrong. A run names any other obstacle as soon as it starts. */
function whyNotLive({ capacity }: Scenario, definition: string): Mistake | null {
  if (capacity !== undefined) {
    return {
      path: "capacity",
      message: "capacity must be empty on real processes, which work as fast as their machine",
    };
  }
  if (new Blob([definition]).size <= KEPT_BYTES_MAX) return null;
  return {
    path: "files",
    message:
      `the dashboard runs at most ${KEPT_BYTES_MAX} bytes of a question on real processes. Save it as a file, and run that in a terminal`,
  };
}

function memoryHints(memory: Memory): Hint[] {
  const risk = whyAtRisk(memory, { heapBytes: PAGE_BYTES, totalBytes: PAGE_BYTES });
  return risk === null ? [] : [{ text: `In a page, ${risk}.` }];
}

function quorumHints({ points, plots, varied, scenario }: Definition): Hint[] {
  const scenarios = points.map((point) => scenario(point, 1));
  const small = scenarios.find(({ nodes, config }) => nodes.length < config.n);
  if (small !== undefined) {
    const nodes = plural(small.nodes.length, "node");
    return [{
      text:
        `${nodes} cannot hold N=${small.config.n} copies, and a request that waits for more fails.`,
    }];
  }
  const comparesStrict = plottedFigures(plots).includes("stale") &&
    varied.some(({ column }) => column === "sloppy");
  if (!comparesStrict || scenarios.some(({ config: { n, r, w } }) => r + w > n)) return [];
  return [{
    text: "With R + W ≤ N, strict quorums read stale values too.",
    remedy: { label: "Use 3/2/2", path: "quorums", values: ["3/2/2"] },
  }];
}

function loadHints(
  { varied, plots, engine }: Definition,
  { capacity, workload }: Scenario,
): Hint[] {
  const varies = (name: string): boolean =>
    varied.some(({ steps }) => steps.join(".") === `workload.${name}`);
  if (!plottedFigures(plots).some((figure) => OF_LOAD.includes(figure))) return [];
  if (varies("clients") && "rate" in workload && !varies("rate")) {
    return [{
      text: "The clients share a fixed rate, so more of them make no more load.",
      remedy: { label: "Let each client ask without a pause", path: "workload.rate", values: [] },
    }];
  }
  if (engine === "live" || capacity !== undefined || !["rate", "clients", "skew"].some(varies)) {
    return [];
  }
  return [{
    text: "These simulated nodes are infinitely fast, so no load can slow them.",
    remedy: {
      label: "Limit them to 2,000 steps a second",
      path: "capacity.stepsPerSecond",
      values: [2_000],
    },
  }];
}
