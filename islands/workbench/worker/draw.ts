/** Makes the workbench's sentence, tables and plots from what has been measured so far. */
import { plotViews } from "../../../contract/report_views.ts";
import type { PlotView } from "../../../contract/run_api.ts";
import {
  FITTED_PROCESSING_MS,
  ORIGINAL,
} from "../../../lib/experiments/catalogue/table_1_original.ts";
import { ONE_LEG } from "../../../lib/experiments/engines/workload_engines.ts";
import type { Cell, Experiment, Row } from "../../../lib/experiments/experiment.ts";
import { FIGURES } from "../../../lib/experiments/figures/figures.ts";
import { customExperiment } from "../../../lib/experiments/questions/custom_experiment.ts";
import { type Definition, readDefinition } from "../../../lib/experiments/questions/definition.ts";
import {
  plottedFigures,
  plottedRows,
  tabledFigures,
} from "../../../lib/experiments/questions/summary.ts";
import { labelOf, placeOf } from "../../../lib/experiments/questions/varied.ts";
import { legendOf, readable } from "../../../lib/experiments/report/estimates.ts";
import {
  answerOf,
  type PointResult,
  type Result,
  resultOf,
} from "../../../lib/experiments/report/result.ts";
import { RELEASE } from "../../../lib/simulation/scenario/release.ts";
import { rowsToCsv } from "../../../lib/tables/csv.ts";
import { formatMs } from "../../../lib/text/format.ts";
import { linkTo } from "../../time_machine/link.ts";
import type { Checked } from "./check.ts";

/** The points of a run in the page, or the result of one on the dashboard. */
export type Measured = readonly PointResult[] | Result;

interface Table {
  readonly title: string;
  readonly heads: readonly string[];
  /** Only a simulated row has a `point` that can be replayed. */
  readonly rows: readonly { readonly cells: readonly Cell[]; readonly point: number | null }[];
}

export interface Drawing extends Pick<Result, "engine" | "checks"> {
  readonly notChecked: NonNullable<Result["notChecked"]>;
  readonly answer: string;
  readonly warnings: readonly string[];
  /** One for each kind of operation, as in the original. */
  readonly tables: readonly Table[];
  readonly legend: string;
  readonly plots: readonly PlotView[];
  readonly isTableFirst: boolean;
  readonly hasPublished: boolean;
  readonly csv: string;
}

/** Two plots, or a plot and a table, stand side by side. */
const PLOT_WIDTH = 480;
const ENGINES = { simulated: "simulated", live: "real", model: "model" };
const TITLES: Row = { get: "Gets", put: "Puts", delete: "Deletes", all: "All requests" };
const ZERO_NOTE = "At 0 ms, the node that was asked needed only its own copy.";
const PUBLISHED_NOTE =
  `Published: by the original Dynamo Simulator, of 1,000 gets and 1,000 puts. Its times include its own processing, about ${
    Math.round(FITTED_PROCESSING_MS)
  } ms by our fit, so compare the differences between the rows.`;

/** The first of `measured` is the main result, and a second one is drawn with dashes. */
export function draw(
  plan: Checked["plan"],
  measured: readonly Measured[],
  withPublished: boolean,
): Drawing {
  const file = JSON.parse(plan.definition);
  const [definition, experiment] = [readDefinition(file), customExperiment(file)];
  const results = measured.map((each) => resultFrom(each, experiment, plan.seed));
  const [main, other] = results as [Result, Result?];
  const hasPublished = isOriginal(definition);
  const published = hasPublished && withPublished ? publishedRows(definition) : [];
  const rows = results.flatMap((result) =>
    plottedRows(definition.plots, result).map((row): Row => ({
      ...row,
      source: ENGINES[result.engine],
    }))
  );
  const plots = definition.plots.map((spec) => ({
    ...spec,
    pointOf: (row: Row) => pointOf(definition, row),
  }));
  const overlay = other &&
    { result: other, note: `solid: ${ENGINES[main.engine]}, dashed: ${ENGINES[other.engine]}` };
  const hasZeros = results.some(({ series }) =>
    plots.some(({ from }) => series[from]?.some(({ ms }) => ms === 0))
  );
  const legend = legendOf(rows.map((row) => readable(row, plottedFigures(plots))));
  return {
    engine: main.engine,
    answer: answerOf(experiment, main),
    warnings: [...new Set(results.flatMap(({ warnings = [] }) => warnings))],
    checks: main.checks,
    notChecked: definition.checks.length > 0 ? main.notChecked ?? [] : [],
    tables: tablesOf(definition, [...rows, ...published]),
    legend: [published.length > 0 && PUBLISHED_NOTE, legend, hasZeros && ZERO_NOTE].filter(Boolean)
      .join(" "),
    plots: plotViews({ plots }, main, overlay, PLOT_WIDTH),
    isTableFirst: plots[0]?.table === "distribution" && definition.points.length <= 3,
    hasPublished,
    csv: rowsToCsv(main.rows),
  };
}

function resultFrom(measured: Measured, experiment: Experiment, seed: string): Result {
  if ("rows" in measured) return measured;
  // This result is only drawn, so it needs no record of where and when it was made.
  const environment = { version: RELEASE, runtime: "", os: "", cores: 1, command: "", shard: null };
  return resultOf(experiment.prepare("simulated", {}), measured, {
    seed,
    environment,
    startedAt: "",
  });
}

function pointOf({ points, varied }: Definition, row: Row): number {
  return points.findIndex((point) => varied.every(({ column }) => point[column] === row[column]));
}

function tablesOf(definition: Definition, rows: readonly Row[]): Table[] {
  const places = definition.varied.map(({ column }) => column);
  if (new Set(rows.map(({ source }) => source)).size > 1) places.push("source");
  return [...Map.groupBy(rows, ({ operation }) => `${TITLES[`${operation}`]}`)].flatMap(
    ([title, own]) => {
      const figures = tabledFigures(definition.plots, rows).filter((name) =>
        own.some((row) => typeof row[name] === "number")
      );
      return figures.length === 0 ? [] : {
        title,
        heads: [...places.map(labelOf), ...figures.map((name) => FIGURES[name].label)],
        rows: own.map((row) => ({
          cells: Object.values(readable(row, [...places, ...figures])),
          point: row.source === ENGINES.simulated ? pointOf(definition, row) : null,
        })),
      };
    },
  );
}

function publishedRows(definition: Definition): Row[] {
  return ORIGINAL.rows.map((row) => ({
    ...row,
    quorums: `${row.N}/${row.R}/${row.W}`,
    source: "published",
  }))
    .filter((row) => pointOf(definition, row) >= 0);
}

/** Whether the question has the original's cluster, and asks for a figure that it has published. */
function isOriginal(definition: Definition): boolean {
  const { nodes, network, faults, capacity } = definition.scenario(definition.points[0] ?? {}, 1);
  return nodes.length === 8 && network.latency === ONE_LEG && !network.zones && !capacity &&
    faults.length === 0 &&
    definition.varied.length === 1 && publishedRows(definition).length > 0 &&
    plottedFigures(definition.plots).some((name) => ORIGINAL.compared.includes(name));
}

export interface PointRuns {
  readonly place: string;
  readonly heads: readonly string[];
  /** `fragment` opens the run in the time machine; null if the scenario is too large for that. */
  readonly runs: readonly { readonly cells: readonly Cell[]; readonly fragment: string | null }[];
}

/** This link is only clicked, never pasted, so it may be as long as a browser allows. */
const LINK_CHARACTERS_MAX = 1_000_000;

/** The single runs of a simulated point, each with its first plotted figure and its slowest request. */
export async function runsOf(
  plan: Checked["plan"],
  { index, rows, series = {} }: PointResult,
): Promise<PointRuns> {
  const { points, plots, varied, scenario } = readDefinition(JSON.parse(plan.definition));
  const point = points[index] ?? {};
  const [figure = "mean"] = plottedFigures(plots);
  const slowest = rows.flatMap(({ operation }) =>
    series.slowest?.filter((row) => row.operation === operation) ?? []
  );
  const runs = await Array.fromAsync(slowest, async ({ run = 1, operation = null, ...request }) => {
    const own = (series.runs ?? rows).find((row) =>
      (row.run ?? 1) === run && row.operation === operation
    );
    const link = {
      scenario: scenario(point, Number(request.seed)),
      faults: [],
      operations: [],
      mutant: null,
      at: Number(request.endedUs),
      traceHash: "",
      key: `${request.key}`,
    };
    return {
      cells: [
        operation,
        run,
        own?.[figure] ?? null,
        `${request.key}, ${formatMs(Number(request.tookMs))}`,
      ],
      fragment: await linkTo(link, LINK_CHARACTERS_MAX),
    };
  });
  return {
    place: placeOf(point, varied),
    heads: ["kind", "run", FIGURES[figure].label, "slowest"],
    runs,
  };
}
