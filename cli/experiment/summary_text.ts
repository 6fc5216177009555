/** Formats one table of an experiment's summary for a terminal. */
import type { SummaryPart } from "../../lib/experiments/experiment.ts";
import { columnsOf } from "../../lib/tables/csv.ts";
import { tableLines } from "../../lib/text/table.ts";

export function partText({ title, text, rows }: SummaryPart): string {
  const heads = columnsOf(rows);
  const cells = [heads, ...rows.map((row) => heads.map((head) => `${row[head] ?? "–"}`))];
  const lines = [...tableLines(cells), ...text === "" ? [] : [text]];
  return `\n${title}:\n  ${lines.join("\n  ")}`;
}
