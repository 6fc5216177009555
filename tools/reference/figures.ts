/** The table of the figures that a question can plot and check. */
import {
  type Figure,
  FIGURE_NAMES,
  FIGURES,
  OPERATION_OF_FIGURE,
} from "../../lib/experiments/figures/figures.ts";
import { SUCCESS_ONLY_FIGURES } from "../../lib/experiments/questions/plots.ts";
import { markdownTable } from "./markdown_table.ts";

const COLUMNS = ["figure", "title and meaning", "measured for", "can be plotted against time"];
const OVER_TIME_CELLS = { value: "yes", rate: "yes, per second", nothing: "no" };

/** Returns a row for each figure, with the title and the description that reports print. */
export function figuresTable(): string {
  return markdownTable(COLUMNS, FIGURE_NAMES.map(cellsOf));
}

function cellsOf(figure: Figure): string[] {
  const { title, about, overTime } = FIGURES[figure];
  const meaning = `**${title}:** ${about}`;
  return [`\`${figure}\``, meaning, scopeOf(figure), OVER_TIME_CELLS[overTime]];
}

function scopeOf(figure: Figure): string {
  if (FIGURES[figure].isClusterWide) return "the whole cluster";
  const kind = OPERATION_OF_FIGURE[figure];
  const operations = kind === undefined ? "operations of each kind" : `${kind}s`;
  return SUCCESS_ONLY_FIGURES.includes(figure) ? `successful ${operations}` : operations;
}
