/** The question's `plots` as two choices: which figures, against what. */
import { labelOf, stepsOf } from "../../lib/experiments/questions/varied.ts";
import original from "../../lib/experiments/data/original.json" with { type: "json" };
import { FIGURES, isFigure } from "../../lib/experiments/figures/figures.ts";
import { listed, shorten } from "../../lib/text/format.ts";
import { listOf, plainPath, type Question, variedOf, without } from "./question.ts";

/** It is chosen like a figure, but has an x axis of its own. */
export const DISTRIBUTION = "distribution";
/** Few enough to be quick, and enough for error bars. */
const RUNS = 5;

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

/** The path of a varied field, or what else is on the x axis. Null if there are only distributions. */
export function axisOf(question: Question): string | null {
  const plot = plotsOf(question).find(({ x }) => x !== DISTRIBUTION);
  if (plot === undefined) return null;
  return `${pathNamed(question, plot.x) ?? plot.x ?? variedOf(question)[0]?.[0] ?? "operation"}`;
}

export function withFigures(question: Question, figures: readonly string[]): Question {
  const earlier = plotsOf(question);
  const x = earlier.find((plot) => plot.x !== DISTRIBUTION)?.x;
  const plots = [...new Set(figures)].flatMap((y): Question[] => {
    const kept = earlier.filter((plot) => figureOf(plot) === y);
    if (kept.length > 0) return kept;
    return y === DISTRIBUTION ? original.plots : [x === undefined ? { y } : { x, y }];
  });
  return { ...question, plots };
}

export function withAxis(question: Question, x: string): Question {
  const plots = plotsOf(question).map((plot) =>
    plot.x === DISTRIBUTION ? plot : { ...without(plot, "color", "facet", "xScale", "mark"), x }
  );
  return { ...question, plots };
}

/** Plots forget a field that is not varied any more, and a newly varied one gets an x axis to be on. */
export function withFittingPlots(question: Question, earlier: Question): Question {
  const added = variedOf(question).find(([path]) => !pathNamed(earlier, path));
  if (added !== undefined && axisOf(question) === null) {
    const y = added[0].startsWith("faults") ? "served" : "p99";
    return { ...withFigures(question, [y]), runs: question.runs ?? RUNS };
  }
  const isGone = (name: unknown): boolean =>
    !!pathNamed(earlier, name) && !pathNamed(question, name);
  const plots = plotsOf(question).map((plot) =>
    [plot.x, plot.color, plot.facet].some(isGone)
      ? without(plot, "color", "facet", ...isGone(plot.x) ? ["x", "xScale"] : [])
      : plot
  );
  return { ...question, plots };
}

export function titleOf(figure: string): string {
  return isFigure(figure)
    ? FIGURES[figure].title
    : figure === DISTRIBUTION
    ? "Distribution of latency"
    : figure;
}

export function axisLabel(path: string): string {
  return labelOf(endOf(path));
}

/** A heading that says what the question plots. */
export function headingOf(question: Question): string {
  const titles = figuresOf(question).map(titleOf).map((title, i) =>
    i > 0 ? title.toLowerCase() : title
  );
  const axes = new Set([axisOf(question) ?? [], variedOf(question).map(([path]) => path)].flat());
  return shorten(
    listed(titles) + (axes.size > 0 ? `, by ${listed([...axes].map(axisLabel))}` : ""),
    290,
  );
}
