/**
 * The index page of many reports: the experiments, their questions, and whether their checks
 * passed.
 */
import escapeHtml from "escape-html";
import { formatSeconds } from "../../text/format.ts";
import type { Experiment } from "../experiment.ts";
import { reportPage } from "./report_html.ts";
import type { Result } from "./result.ts";
import { verdictOf } from "./verdict.ts";

interface ListedReport {
  readonly experiment: Experiment;
  readonly result: Result;
  /** The path of the report, relative to the page. */
  readonly path: string;
}

/** Returns the index page as the text of one HTML file, to be stored next to the reports. */
export function listHtml(reports: readonly ListedReport[]): string {
  const rows = reports.map(({ experiment, result, path }) => {
    const { engine, durationMs, environment: { points } } = result;
    const { kind, text } = points.done < points.total
      ? { kind: "bad", text: `${points.done} of ${points.total} points` }
      : verdictOf(result);
    const question = escapeHtml(experiment.question);
    return `<tr><td><a href="${escapeHtml(path)}">${escapeHtml(experiment.name)}</a></td>` +
      `<td>${engine}</td><td class="${kind}">${text}</td>` +
      `<td class="n">${formatSeconds(durationMs)}</td><td>${question}</td></tr>`;
  });
  const head = `<thead><tr><th>experiment</th><th>engine</th><th>checks</th>` +
    `<th class="n">work</th><th>question</th></tr></thead>`;
  const body = `<tbody>${rows.join("\n")}</tbody>`;
  return reportPage(
    "Experiments",
    `<p class="dim">Dynamo Simulator</p><h1>Experiments</h1>` +
      `<div class="scroll" tabindex="0"><table>${head}${body}</table></div>`,
  );
}
