/** Makes an experiment of a definition, so that it runs, stops, resumes and reports like the others. */
import type { Scenario } from "../../simulation/scenario/scenario.ts";
import {
  type Check,
  defineExperiment,
  type Engine,
  type Experiment,
  numberIn,
  type Prepared,
  type Row,
} from "../experiment.ts";
import { type Bound, definitionWarnings, readDefinition, type Value } from "./definition.ts";
import { outcomeOf } from "../engines/scenario_outcome.ts";
import { FIGURE_ABOUTS, Figures } from "./figures.ts";

const READING =
  "Each point runs the workload under the faults; then everything is healed. An operation is served if its client got a positive answer. A get is stale if it missed a write that was acknowledged before it began. A put is lost if it was acknowledged, and is missing on an owner after healing.";

/** Throws a `ParameterError` that names the field, its value and what is allowed. */
export function customExperiment(input: unknown): Experiment {
  const definition = readDefinition(input);
  const { name, title, question, engine, varied, plots, runs, points } = definition;
  const columns = Object.fromEntries(
    varied.map(({ path, column }) => [column, path === "quorums" ? "N/R/W" : path]),
  );
  const notes = definitionWarnings(input).map((warning) => `Note: ${warning}.`);
  // The rows of one kind of operation, for the plots that show only these.
  const kinds = new Set(plots.map(({ from }) => from).filter((from) => from !== "rows"));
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
    varies: varied.length === 0 ? "nothing" : varied.map(({ path }) => path).join(", "),
    reading: [definition.reading ?? READING, ...notes].join(" "),
    columns: { ...columns, operation: "get, put or delete", ...FIGURE_ABOUTS },
    plots,
    points: () => points,
    async run(point, _values, context) {
      const figures = new Figures();
      for (let i = 0; i < runs; i++) {
        const scenario = definition.scenario(point, context.seed + i);
        const onProgress = (share: number) => context.onProgress((i + share) / runs);
        figures.add(await outcomeOf(scenario, { ...context, onProgress }));
      }
      const rows = figures.rows(point);
      const ofKind = (kind: string) => rows.filter(({ operation }) => operation === kind);
      return { rows, series: Object.fromEntries([...kinds].map((kind) => [kind, ofKind(kind)])) };
    },
    checks: ({ rows }) => definition.checks.map((bound) => checkOf(bound, rows)),
  });
}

/** Each field of the scenarios by its path, defaults included. One that differs has a list of values. */
function settingsOf(scenarios: readonly Scenario[], engine: Engine): Prepared["parameters"] {
  const found = new Map<string, Set<Value>>();
  const add = (path: string, value: unknown): void => {
    if (typeof value === "object" && value !== null && !Array.isArray(value)) {
      return Object.entries(value).forEach(([name, each]) => add(`${path}.${name}`, each));
    }
    if (value === undefined) return;
    const plain = typeof value === "object" ? JSON.stringify(value) : value as Value;
    found.set(path, (found.get(path) ?? new Set<Value>()).add(plain));
  };
  for (const { format: _f, version: _v, name: _n, seed: _s, ...scenario } of scenarios) {
    const isCount = scenario.nodes.every(({ id, weight, zone }, i) =>
      id === `n${i + 1}` && weight === 1 && zone === undefined
    );
    const nodes = isCount ? scenario.nodes.length : scenario.nodes;
    // Real processes have real disks.
    const disk = engine === "live" ? {} : scenario.disk;
    const shown = { ...scenario, nodes, disk, faults: { ...scenario.faults } };
    for (const [name, value] of Object.entries(shown)) add(name, value);
  }
  const listed = (value: Value) => typeof value === "boolean" ? `${value}` : value;
  return Object.fromEntries(
    [...found].map((
      [path, [...all]],
    ) => [path, all.length > 1 ? all.map(listed) : all[0] as Value]),
  );
}

/** The bound holds in every row that it is about. No such row is a failure too. */
function checkOf({ figure, where, least, most }: Bound, rows: readonly Row[]): Check {
  const cells = Object.entries(where);
  const values = rows.filter((row) => cells.every(([name, value]) => row[name] === value))
    .filter((row) => row[figure] !== null).map((row) => numberIn(row, figure));
  const outside = values.filter((value) => value < least || value > most);
  const measured = outside[0] ??
    (most < Number.MAX_VALUE ? Math.max(...values) : Math.min(...values));
  const bounds = [
    ...(least > -Number.MAX_VALUE ? [`at least ${least}`] : []),
    ...(most < Number.MAX_VALUE ? [`at most ${most}`] : []),
  ];
  const place = cells.map(([name, value]) => `${name} ${value}`).join(", ");
  return {
    name: place === "" ? figure : `${figure} at ${place}`,
    passed: values.length > 0 && outside.length === 0,
    measured: values.length === 0 ? "no such row" : measured,
    accepted: bounds.join(" and "),
  };
}
