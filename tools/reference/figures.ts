/** The table of the figures that a question can plot and check. */
import { type Figure, FIGURE_NAMES, FIGURES } from "../../lib/experiments/figures/figures.ts";
import { markdownTable } from "./markdown_table.ts";

const COLUMNS = ["figure", "title and meaning", "measured for", "can be plotted against time"];
const SCOPE_CELLS = {
  each: "operations of each kind",
  get: "gets",
  put: "puts",
  cluster: "the whole cluster",
};
const OVER_TIME_CELLS = { value: "yes", rate: "yes, per second", nothing: "no" };

/** Returns a row for each figure, with the title and the description that reports print. */
export function figuresTable(): string {
  return markdownTable(COLUMNS, FIGURE_NAMES.map(cellsOf));
}

function cellsOf(figure: Figure): string[] {
  const { title, about, scope, isOfSuccesses, overTime } = FIGURES[figure];
  const meaning = `**${title}:** ${about}`;
  const measuredFor = `${isOfSuccesses ? "successful " : ""}${SCOPE_CELLS[scope]}`;
  return [`\`${figure}\``, meaning, measuredFor, OVER_TIME_CELLS[overTime]];
}
