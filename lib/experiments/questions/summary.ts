/**
 * Summarises the results of a user's question in one sentence and one table. Both cover the figures
 * that the question plots.
 */
import { formatCount } from "../../text/format.ts";
import { rounded, type Row, type Series, type SummaryPart } from "../experiment.ts";
import { exposureSentence } from "../figures/exposure.ts";
import {
  type Figure,
  FIGURES,
  isFigure,
  isOfRequests,
  onlyOperationOf,
} from "../figures/figures.ts";
import { columnHead } from "../report/column_heads.ts";
import { hasTooFew, legendOf, readable, shortFigure } from "../report/estimates.ts";
import type { Definition } from "./definition.ts";
import { areApart, comparerOf } from "./paired.ts";
import type { OwnPlot } from "./plots.ts";
import { labelOf, OPERATION, placeOf } from "./varied.ts";
import { KINDS } from "../figures/measured_run.ts";

interface Measured {
  readonly rows: readonly Row[];
  readonly series: Series;
}

/**
 * Returns the figures that the plots show. A plot of the latency distribution counts as its mean,
 * standard deviation and 99.9th percentile, as in the table of the original Dynamo Simulator.
 */
export function plottedFigures(plots: readonly OwnPlot[]): Figure[] {
  const names = plots.flatMap(({ table, x, y }) =>
    table === "distribution" ? ["mean", "sd", "p999"] : [y, x]
  );
  return [...new Set(names.filter(isFigure))];
}

function plottedRows(plots: readonly OwnPlot[], { rows, series }: Measured): Row[] {
  // Every row repeats the cluster-wide figures, so their plots add no rows if another plot already
  // selects some.
  const ofKinds = plots.filter(({ y }) => !(isFigure(y) && FIGURES[y].scope === "cluster"));
  const kinds = plottedFigures(plots).flatMap((name) => onlyOperationOf(name) ?? KINDS);
  return [
    ...rows.filter(({ operation }) => kinds.some((kind) => kind === operation)),
    ...series.all ?? [],
  ]
    .filter(({ operation }) =>
      (ofKinds.length > 0 ? ofKinds : plots).some(({ only, borrowed }) =>
        only === operation || (operation === "all" ? borrowed.length > 0 : only === undefined)
      )
    );
}

const hasFailures = ({ served }: Row): boolean => Number(served ?? 100) < 100;

/** Returns the plotted rows, and those of each further kind of operation that has failed. */
export function tabledRows(plots: readonly OwnPlot[], measured: Measured): Row[] {
  const plotted = plottedRows(plots, measured);
  if (plotted.some(({ operation }) => operation === "all")) return plotted;
  const failed = new Set(measured.rows.filter(hasFailures).map(({ operation }) => operation));
  return [...new Set([...plotted, ...measured.rows.filter((row) => failed.has(row.operation))])];
}

/** Returns the plotted figures, and `served` if requests of these rows have failed. */
export function tabledFigures(plots: readonly OwnPlot[], rows: readonly Row[]): Figure[] {
  return [
    ...new Set([...plottedFigures(plots), ...rows.some(hasFailures) ? ["served" as const] : []]),
  ];
}

export function summaryTable({ plots, varied }: Definition, measured: Measured): SummaryPart {
  const rows = tabledRows(plots, measured);
  const columns = [...varied.map(({ column }) => column), OPERATION, ...tabledFigures(plots, rows)];
  const headOf = (name: string): string =>
    isFigure(name) ? columnHead(name, FIGURES[name].about) : labelOf(name, varied);
  const shown = rows
    .map((row) => Object.entries(readable(row, columns)))
    .map((cells) => Object.fromEntries(cells.map(([name, cell]) => [headOf(name), cell])));
  return { title: "The plotted figures", text: legendOf(shown), rows: shown };
}

/**
 * Returns the report's opening sentence: the lowest and the highest value of the first plotted
 * figure, for each kind of operation. A further sentence follows if only a part of the load
 * overlapped with a fault.
 */
export function answerSentence(definition: Definition, measured: Measured): string {
  const { plots, varied, runs } = definition;
  const figure = plottedFigures(plots)[0] as Figure;
  const { kind, title, label } = FIGURES[figure];
  const unit = unitSuffixOf(label);
  const differ = comparerOf(definition, measured.series);
  const rangeOf = (rows: readonly Row[]): string => {
    const sorted = rows.toSorted((a, b) => Number(a[figure]) - Number(b[figure]));
    const [low, high] = [sorted[0], sorted.at(-1)] as [Row, Row];
    // Rounding must not hide or reverse the difference between the two ends.
    const keepsOrder = low[figure] === high[figure] ||
      Number(shortFigure(low, figure)) < Number(shortFigure(high, figure));
    const valueOf = (row: Row): string => {
      const value = row[figure] as number;
      const exact = unit === "%" || value >= 1_000 ? value : rounded(value, 3);
      const short = keepsOrder ? shortFigure(row, figure) : exact;
      const digits = Number(short) >= 1_000 ? formatCount(Number(short)) : short;
      return `${digits}${unit}${hasTooFew(row, figure) ? "†" : ""}`;
    };
    const placed = (row: Row): string =>
      `${valueOf(row)} (${placeWithTies(row, rows, figure, varied)})`;
    if (varied.length === 0) return valueOf(low);
    if (rows.length === 1) return placed(low);
    if (low[figure] === high[figure] || valueOf(low) === valueOf(high)) {
      return `${valueOf(low)} at ${rows.length} points`;
    }
    const verdict = differ(figure, low, high) ? "holds run by run" : "may be chance";
    const caveat = runs > 1 && !areApart(figure, low, high) ? `, a difference that ${verdict}` : "";
    return `from ${placed(low)} to ${placed(high)}${caveat}`;
  };
  const rows = plottedRows(plots.filter((plot) => plottedFigures([plot])[0] === figure), measured)
    .filter((row) => typeof row[figure] === "number");
  // The throughput of one kind of operation mostly reflects its share of the mix, so the total of
  // all kinds is given first.
  const isSplit = kind === "throughput" && new Set(rows.map((row) => row.operation)).size > 1;
  const totals = isSplit ? measured.series.all?.filter((row) => row[figure] !== null) ?? [] : [];
  const kinds = Map.groupBy(new Set([...totals, ...rows]), (row) => row.operation);
  const total = kinds.size > 1 ? "in all " : "";
  const ranges = [...kinds]
    .map(([each, own]) => `${each === "all" ? total : `for ${each}s `}${rangeOf(own)}`);
  const exposure = plottedFigures(plots).some(isOfRequests) &&
    exposureSentence(measured.series.all?.length ?? 0, measured.series.exposure);
  const found = `${title}: ${ranges.join("; ") || "no point has a value"}.`;
  return exposure ? `${found} ${exposure}` : found;
}

/**
 * Names the point of `row`, and counts the other points with the same figure. It leaves out each
 * setting whose value does not matter there: every other value of it gives that figure too.
 */
function placeWithTies(
  row: Row,
  rows: readonly Row[],
  figure: Figure,
  varied: Definition["varied"],
): string {
  const isTied = (each: Row): boolean => each[figure] === row[figure];
  let named = varied;
  for (const setting of varied) {
    const rest = named.filter((each) => each !== setting);
    const alike = rows.filter((each) => rest.every(({ column }) => each[column] === row[column]));
    const hasOthers = alike.some((each) => each[setting.column] !== row[setting.column]);
    if (hasOthers && alike.every(isTied)) named = rest;
  }
  const place = placeOf(row, named);
  // Points count as one if they differ only in settings that matter nowhere.
  const moving = varied.filter((setting) => {
    const rest = varied.filter((each) => each !== setting);
    return Map.groupBy(rows, (each) => placeOf(each, rest)).values()
      .some((alike) => new Set(alike.map((each) => each[figure])).size > 1);
  });
  const others = rows.filter((each) => isTied(each) && placeOf(each, named) !== place);
  const more = new Set(others.map((each) => placeOf(each, moving))).size;
  return more > 0 ? `${place}, and ${more} more` : place;
}

/** Returns the text that follows a figure's number in a sentence, from the label of its axis. */
function unitSuffixOf(label: string): string {
  if (label.startsWith("%")) return "%";
  return label.endsWith(", ms") ? " ms" : ` ${label}`;
}
