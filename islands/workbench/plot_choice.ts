/** The question's `plots` as two choices: which figures, against what. */
import { labelOf, stepsOf } from "../../lib/experiments/questions/varied.ts";
import original from "../../lib/experiments/data/original.json" with { type: "json" };
import { FIGURES, isFigure, ONLY_OF } from "../../lib/experiments/figures/figures.ts";
import { listed, shorten } from "../../lib/text/format.ts";
import { listOf, plainPath, type Question, variedOf, without } from "./question.ts";

/** It is chosen like a figure, but has an x axis of its own. */
export const DISTRIBUTION = "distribution";
/** Few enough to be quick, and enough for error bars. */
export const RUNS = 5;

function plotsOf(question: Question): Question[] {
  const plots = listOf(question.plots);
  return plots.length > 0 ? plots : [{ y: "served" }, { y: "p99" }];
}

const figureOf = ({ x, y }: Question): string => x === DISTRIBUTION ? x : `${y}`;
const endOf = (path: string): string => stepsOf(path).at(-1) as string;

export function figuresOf(question: Question): string[] {
  return [...new Set(plotsOf(question).map(figureOf))];
}

/** The varied field that a plot means by this name. */
function pathNamed(question: Question, name: unknown): string | undefined {
  return variedOf(question).find(([path]) => path === plainPath(`${name}`) || endOf(path) === name)
    ?.[0];
}

/** The first plot that could take the chosen x axis. */
function leadingPlot(question: Question): Question | undefined {
  const plots = plotsOf(question).filter(({ x }) => x !== DISTRIBUTION);
  return plots.find((each) => plots.every(({ x }) => fitsAxis(figureOf(each), x))) ?? plots[0];
}

/** The path of a varied field, or what else is on the x axis. Null if there are only distributions. */
export function axisOf(question: Question): string | null {
  const plot = leadingPlot(question);
  if (plot === undefined) return null;
  return `${pathNamed(question, plot.x) ?? plot.x ?? variedOf(question)[0]?.[0] ?? "operation"}`;
}

/** Some figures are known only at the end of a run, so they cannot be drawn over time. */
export function fitsAxis(figure: string, x: unknown): boolean {
  return x !== "time" || isFigure(figure) && FIGURES[figure].overTime !== "nothing";
}

export function withFigures(question: Question, figures: readonly string[]): Question {
  const earlier = plotsOf(question);
  const x = leadingPlot(question)?.x;
  const plots = [...new Set(figures)].flatMap((y): Question[] => {
    const kept = earlier.filter((plot) => figureOf(plot) === y);
    if (kept.length > 0) return kept;
    if (y === DISTRIBUTION) return original.plots;
    return [x === undefined || !fitsAxis(y, x) ? { y } : { x, y }];
  });
  const isNew = (figure: string): boolean =>
    figures.includes(figure) && !figuresOf(question).includes(figure);
  // The throughput of one kind of operation mostly tells its share of the mix.
  const operation = operationOf(question) || (isNew("throughput") ? "all" : "");
  return operation === ""
    ? { ...question, plots }
    : withOperation({ ...question, plots }, operation);
}

/** Whether the plot's figure differs by the kind of operation. */
function hasKinds({ y }: Question): boolean {
  const name = `${y}`;
  return !isFigure(name) || !(FIGURES[name].isOfCluster || name in ONLY_OF);
}

export function plotsKinds(question: Question): boolean {
  return plotsOf(question).some(hasKinds);
}

/** The one kind of operation that is plotted, or "all". Empty if the kinds are drawn apart. */
export function operationOf(question: Question): string {
  const kinds = new Set(plotsOf(question).filter(hasKinds).map(({ operation }) => operation));
  return kinds.size === 1 ? `${[...kinds][0] ?? ""}` : "";
}

export function withOperation(question: Question, operation: string): Question {
  const plots = plotsOf(question).map((plot) => {
    if (!hasKinds(plot) || plot.operation === operation) return plot;
    // A title may name the kind that the plot has had.
    const outdated = ["color", "facet"].filter((name) => plot[name] === "operation");
    const rest = without(plot, "operation", ...outdated, ...plot.operation ? ["title"] : []);
    return operation === "" ? rest : { ...rest, operation };
  });
  const distinct = new Map(plots.map((plot) => [JSON.stringify(plot), plot]));
  return { ...question, plots: [...distinct.values()] };
}

/** For each plot, whether its axes are logarithmic. An x axis of names cannot be, and has null. */
export type LogAxes = readonly { readonly x: boolean | null; readonly y: boolean }[];

/** `wanted` has the letters of the logarithmic axes. */
export function withLogAxes(question: Question, wanted: string, present: LogAxes): Question {
  const plots = plotsOf(question).map((plot, i) =>
    (["x", "y"] as const).reduce((changed, axis) => {
      const isLog = wanted.includes(axis);
      const differs = present[i]?.[axis] === !isLog;
      return differs ? { ...changed, [`${axis}Scale`]: isLog ? "log" : "linear" } : changed;
    }, plot)
  );
  return { ...question, plots };
}

export function withAxis(question: Question, x: string): Question {
  const plots = plotsOf(question).map((plot) =>
    plot.x === DISTRIBUTION || !fitsAxis(figureOf(plot), x)
      ? plot
      : { ...without(plot, "color", "facet", "xScale", "mark"), x }
  );
  const next = { ...question, plots };
  return x === "throughput" && operationOf(next) === "" ? withOperation(next, "all") : next;
}

/** Plots forget a field that is not varied any more, and a newly varied one gets an x axis to be on. */
export function withFittingPlots(question: Question, earlier: Question): Question {
  const added = variedOf(question).find(([path]) => !pathNamed(earlier, path));
  if (added !== undefined && axisOf(question) === null) {
    const y = added[0].startsWith("faults") ? "served" : "p99";
    return withFigures(question, [y]);
  }
  const isGone = (name: unknown): boolean =>
    !!pathNamed(earlier, name) && !pathNamed(question, name);
  const plots = plotsOf(question).map((plot) =>
    [plot.x, plot.color, plot.facet].some(isGone)
      ? without(plot, "color", "facet", ...isGone(plot.x) ? ["x", "xScale"] : [])
      : plot
  );
  // A scale belongs to its field: the next one on the x axis may have names.
  const next = { ...question, plots };
  if (axisOf(next) === axisOf(earlier)) return next;
  return { ...next, plots: plots.map((plot) => plot.x ? plot : without(plot, "xScale")) };
}

export function titleOf(figure: string): string {
  return isFigure(figure)
    ? FIGURES[figure].title
    : figure === DISTRIBUTION
    ? "Distribution of latency"
    : figure;
}

export function axisLabel(path: string): string {
  return endOf(path) === "latency" ? "delay" : labelOf(endOf(path));
}

/** A heading that says what the question plots. */
export function headingOf(question: Question): string {
  const titles = figuresOf(question).map(titleOf).map((title, i) =>
    i > 0 ? title.toLowerCase() : title
  );
  const axes = new Set([axisOf(question) ?? [], variedOf(question).map(([path]) => path)].flat());
  if (!plotsKinds(question) || operationOf(question) !== "") axes.delete("operation");
  return shorten(
    listed(titles) + (axes.size > 0 ? `, by ${listed([...axes].map(axisLabel))}` : ""),
    290,
  );
}
