/**
 * Turns a user's question file into an `Experiment`, so that it runs, stops, resumes and reports
 * like those of the catalogue.
 */
import type { Scenario } from "../../simulation/scenario/scenario.ts";
import { outcomeOf } from "../engines/scenario_outcome.ts";
import {
  defineExperiment,
  type Engine,
  type Experiment,
  type OnProgress,
  type PointContext,
  type Prepared,
} from "../experiment.ts";
import { FIGURE_NAMES, FIGURES } from "../figures/figures.ts";
import { MeasuredRun } from "../figures/measured_run.ts";
import { runWarnings } from "../figures/run_warnings.ts";
import { ParsedQuestion } from "../judge/hints.ts";
import { judge, judgementOf } from "../judge/judge.ts";
import type { Memory } from "../memory.ts";
import { TOO_FEW, WHY_EMPTY } from "../report/estimates.ts";
import { checkOf } from "./bounds.ts";
import { type Definition, definitionWarnings, readDefinition } from "./definition.ts";
import { PointTables } from "./point_tables.ts";
import { overTime, type RunTables, tablesOf } from "./run_tables.ts";
import { OPERATION, placeOf, type Point, type Value } from "./varied.ts";
import { answerSentence, summaryTable } from "./summary.ts";
import { mayEndSooner, runMemory, runTimeMs } from "./run_cost.ts";

const COLUMNS: Experiment["columns"] = {
  [OPERATION]: "get, put or delete",
  ...Object.fromEntries(FIGURE_NAMES.map((name) => [name, FIGURES[name].about])),
  [TOO_FEW]: "the figures that rest on too few operations or outages",
  [WHY_EMPTY]: "why figures are empty",
};

const READING =
  "Each point runs the workload under the faults; then everything is healed. An operation is served if its client got a positive answer. A get is stale if it missed a write that was acknowledged before it began. A put is lost if it was acknowledged, and is missing on an owner after healing.";

/**
 * Builds an experiment from the parsed JSON of a question file. For an invalid file, throws a
 * `ParameterError` that names the field, its value and what is allowed.
 */
export function customExperiment(input: unknown): Experiment {
  const definition = readDefinition(input);
  const { name, title, question, engine, varied, plots, runs, points } = definition;
  const columns = Object.fromEntries(
    varied.map(({ path, column }) => [column, path === "quorums" ? "N/R/W" : path]),
  );
  const notes = definitionWarnings(input).map((warning) => `Note: ${warning}.`);
  const sources = [...definition.files].map(([path, { about }]) => `${path}: ${about}`);
  return defineExperiment({
    name,
    title,
    question,
    reproduces: "no published figures: it is your own",
    engines: engine === "simulated" ? ["simulated", "live"] : ["live", "simulated"],
    parameters: {},
    settings: (engine) => ({
      ...settingsOf(points.map((point) => definition.scenario(point, 1)), engine),
      runs,
    }),
    workMs: (engine) =>
      runs *
      points.reduce((sum, point) => sum + runTimeMs(definition.scenario(point, 1), engine), 0),
    varies: varied.length === 0 ? "nothing" : varied.map(({ path }) => path).join(", "),
    reading: [definition.reading ?? READING, ...sources, ...notes].join(" "),
    columns: { ...columns, ...COLUMNS },
    plots,
    points: () => points,
    runs: {
      count: runs,
      mayEndSooner: (engine) =>
        points.some((point) => mayEndSooner(definition.scenario(point, 1), engine)),
      memory: (indexes) => memoryOf(definition, indexes.map((index) => points[index] as Point)),
      measure: (index, run, context, first) =>
        measure(definition, points[index] as Point, run, context, first as FirstRun),
    },
    async run(point, _values, context) {
      const tables = new PointTables(point, plots);
      let first: RunTables;
      const firstRun: FirstRun = () => Promise.resolve(first);
      for (let i = 0; i < runs; i++) {
        const onProgress: OnProgress = (share, activity) =>
          context.onProgress(
            (i + share) / runs,
            activity && `At ${placeOf(point, varied) || "present"}: ${activity}`,
          );
        const run = context.measured?.[i] as RunTables | undefined ??
          await measure(definition, point, i, { ...context, onProgress }, firstRun);
        if (i === 0) first = run;
        tables.add(run);
      }
      return tables.findings();
    },
    // Exempt every check from the general rule on lag, because `checkOf` judges each bound by the
    // lag of its own points.
    despiteLag: /^/,
    checks: ({ rows, series }) =>
      definition.checks.map((bound) => checkOf(bound, points, rows, series)),
    judge: (result) => judgementOf(judge(new ParsedQuestion(definition, result.engine), result)),
    answer: (rows, _values, series) => answerSentence(definition, { rows, series }),
    summary: (rows, _values, series) =>
      rows.length === 0 ? [] : [summaryTable(definition, { rows, series })],
  });
}

export function memoryOf({ scenario }: Definition, points: readonly Point[]): Memory {
  return points.map((point) => runMemory(scenario(point, 1)));
}

type FirstRun = () => Promise<RunTables>;

async function measure(
  definition: Definition,
  point: Point,
  run: number,
  context: PointContext,
  first: FirstRun,
): Promise<RunTables> {
  const scenario = definition.scenario(point, context.seed + run);
  const measured = new MeasuredRun(await outcomeOf(scenario, context, "all"));
  const tables = tablesOf(measured, runWarnings(measured, definition.runs), context.engine);
  if (!definition.plots.some(({ table }) => table === "time")) return tables;
  return { ...tables, ...await overTime(measured, run === 0 ? null : first) };
}

/**
 * Returns every setting of the scenarios by its path, such as `config.n`, including the defaults. A
 * setting that differs between the scenarios has a list of its values.
 */
function settingsOf(scenarios: readonly Scenario[], engine: Engine): Prepared["parameters"] {
  const found = new Map<string, Set<Value>>();
  const add = (path: string, value: unknown): void => {
    if (typeof value === "object" && value !== null && !Array.isArray(value)) {
      return Object.entries(value).forEach(([name, each]) => add(`${path}.${name}`, each));
    }
    if (value === undefined || path === "workload.trace.rows") return;
    const plain = typeof value === "object" ? JSON.stringify(value) : value as Value;
    found.set(path, (found.get(path) ?? new Set<Value>()).add(plain));
  };
  for (const { format: _f, version: _v, name: _n, seed: _s, ...scenario } of scenarios) {
    const isCount = scenario.nodes.every(({ id, weight, zone }, i) =>
      id === `n${i + 1}` && weight === 1 && zone === undefined
    );
    const nodes = isCount ? scenario.nodes.length : scenario.nodes;
    // Real processes use real disks, so the settings of the simulated disk are not listed for them.
    const disk = engine === "live" ? {} : scenario.disk;
    const shown = { ...scenario, nodes, disk, faults: { ...scenario.faults } };
    for (const [name, value] of Object.entries(shown)) add(name, value);
  }
  const listed = (value: Value) => typeof value === "boolean" ? `${value}` : value;
  const settingOf = (all: Value[]) => all.length > 1 ? all.map(listed) : all[0] as Value;
  return Object.fromEntries([...found].map(([path, values]) => [path, settingOf([...values])]));
}
