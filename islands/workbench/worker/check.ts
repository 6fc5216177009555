/**
 * Validates a question with the command line's parser, and estimates what running it would take.
 */
import { plainPath, valueAt } from "../../../lib/experiments/questions/varied.ts";
import {
  customExperiment,
  memoryOf,
} from "../../../lib/experiments/questions/custom_experiment.ts";
import {
  type Definition,
  definitionWarnings,
  readDefinition,
} from "../../../lib/experiments/questions/definition.ts";
import { SEED_DEFAULT, splitSeed } from "../../../lib/experiments/questions/plan_file.ts";
import { loadOf } from "../../../lib/experiments/questions/run_cost.ts";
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
import type { LoadTimes } from "../fault_menu.ts";
import { isListUnused, listWarning } from "../listed_nodes.ts";
import type { LogAxes } from "../plot_choice.ts";
import { flattened, type Question, without } from "../question.ts";
import { type Hint, hintsOf, ParsedQuestion } from "../../../lib/experiments/judge/hints.ts";
import { controlNotes, repeatedDefaults } from "./in_force.ts";
import { withRemedy } from "../../../lib/experiments/judge/warnings.ts";
import { withReadableDelays } from "./readable_delays.ts";

export type Engine = Definition["engine"];

export interface Mistake {
  readonly path: string;
  readonly message: string;
}

export interface Checked {
  readonly plan: RunPlan & { readonly engine: Engine; readonly definition: string };
  /**
   * The question's JSON without the fields that only affect presentation. Equal keys mean equal
   * result rows.
   */
  readonly key: string;
  /** The names of the optional series that a run must compute for this question's plots. */
  readonly extras: readonly string[];
  readonly pointCount: number;
  readonly runCount: number;
  readonly workers: number;
  readonly estimateMs: Readonly<Record<Engine, number>>;
  readonly mayEndSooner: boolean;
  readonly memory: Memory;
  /** The estimated peak memory of all workers together, in bytes. */
  readonly bytes: number;
  /**
   * The scenario of the first point, with all defaults filled in. The controls show these defaults.
   */
  readonly scenario: Scenario;
  readonly load: LoadTimes;
  /** The paths of the settings that the question sets to their default values. */
  readonly defaults: readonly string[];
  /** The explanatory notes to show below controls, by the path of the control. */
  readonly notes: Readonly<Record<string, string | undefined>>;
  readonly logAxes: LogAxes;
  readonly hints: readonly Hint[];
}

/**
 * The largest question that can run on real processes: the dashboard stores it in one Deno KV
 * value.
 */
const KEPT_BYTES_MAX = 60_000;
/** The memory that all workers of a page share in Chromium. */
const PAGE_BYTES = 4 * 2 ** 30;

export function check(question: Question): Checked | Mistake {
  try {
    const { seed, experiment } = splitSeed(question);
    const definition = readDefinition(experiment);
    const { name, engine, points, plots } = definition;
    const parsed = new ParsedQuestion(definition);
    const scenario = parsed.first;
    const plan = {
      experiment: name,
      definition: JSON.stringify(experiment),
      engine,
      seed,
      given: {},
    };
    // One core is left free for the page, except on a machine with two cores or fewer.
    const cores = Math.max(2, navigator.hardwareConcurrency - 1);
    const memory = memoryOf(definition, points);
    const tasks = points.length * definition.runs;
    const workers = workersThatFit(memory, Math.min(cores, tasks), PAGE_BYTES);
    const own = customExperiment(experiment);
    const listHint = listWarning(flattened(experiment));
    const timeOn = (each: Engine): number => estimateMs(own.prepare(each, {}), workers);
    return (engine === "live" ? whyNotLive(scenario, plan.definition) : null) ?? {
      plan,
      key: JSON.stringify(without(question, "question", "title", "reading", "plots", "engine")),
      extras: plots.map(({ from }) => from).filter((from) => from !== "rows" && from !== "all"),
      pointCount: points.length,
      runCount: definition.runs,
      workers,
      estimateMs: { simulated: timeOn("simulated"), live: timeOn("live") },
      mayEndSooner: own.runs?.mayEndSooner(engine) ?? false,
      memory,
      bytes: workers * peakBytes(memory),
      scenario,
      load: commonLoad(parsed),
      defaults: [...repeatedDefaults(experiment), ...seed === SEED_DEFAULT ? ["seed"] : []],
      notes: controlNotes(parsed.scenarios),
      logAxes: withReadableDelays(definition, experiment).definition.plots.map((
        { xScale, yScale, mark },
      ) => ({
        x: xScale === "point" || mark === "bar" ? null : xScale === "log",
        y: yScale === "log",
      })),
      hints: [
        ...engine === "simulated" ? memoryHints(memory) : [],
        ...listHint === null ? [] : [{ text: listHint }],
        ...hintsOf(parsed),
        ...definitionWarnings(experiment).map((text) => withRemedy(`${text}.`, parsed)),
      ],
    };
  } catch (error) {
    if (error instanceof ScenarioError) return { path: error.field, message: error.message };
    if (!(error instanceof ParameterError)) throw error;
    const field = error.issues[0]?.parameter ?? "";
    const flat = flattened(question);
    const path = plainPath(field.replace(/^experiment\.(cluster\.)?(vary\.)?/, ""));
    // If the list of nodes is ignored, the error may be that a fault names a node or zone from that
    // list.
    const isAboutName = path.startsWith("faults") && typeof valueAt(flat, path) === "string";
    const cause = isAboutName && isListUnused(flat) ? `. ${listWarning(flat)}` : "";
    return { path, message: error.message + cause };
  }
}

function commonLoad({ scenarios }: ParsedQuestion): LoadTimes {
  const loads = scenarios.map(loadOf);
  return {
    fromMs: Math.max(...loads.map(({ fromMs }) => fromMs)),
    warmUpMs: Math.max(...scenarios.map((each) => Number(valueAt(each, "workload.warmUpMs") ?? 0))),
    forMs: Math.max(1, Math.min(...loads.map(({ fromMs, toMs }) => toMs - fromMs))),
  };
}

/**
 * Returns why the question cannot run on real processes, or null. Only obstacles that the controls
 * can cause are checked here. The run reports any other when it starts.
 */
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
