/**
 * Renders the report of a run as one self-contained HTML file, with a light and a dark theme. The
 * question and its answer come first, then one plot beside the main table. All other sections are
 * collapsed.
 */
import escapeHtml from "escape-html";
import { formatSeconds } from "../../text/format.ts";
import type { Cell, Experiment, PlotSpec, Row } from "../experiment.ts";
import { formatValue } from "../../config/parameters.ts";
import { columnHead } from "./column_heads.ts";
import { columnsOf } from "../../tables/csv.ts";
import type { Drawn } from "./plot_data.ts";
import { NARROW, plotSvg } from "./plot_svg.ts";
import { publishedRows } from "./published.ts";
import { answerOf, readingOf, type Result, summaryOfResult } from "./result.ts";
import { CHECK_HEADS, checkRows, noticesOf, verdictOf } from "./verdict.ts";
import { legendOf, readable, TOO_FEW } from "./estimates.ts";

/** The most rows that a table of the report shows. The CSV file has all rows. */
const ROWS_SHOWN_MAX = 200;

const STYLE =
  `:root{color-scheme:light dark;--fg:#1b2430;--dim:#55606e;--bg:#fff;--line:#d6dbe1;--soft:#f3f5f7;--ok:#136c3f;--bad:#b3261e}
@media(prefers-color-scheme:dark){:root{--fg:#e6eaf0;--dim:#a3adba;--bg:#12161c;--line:#333c47;--soft:#1b2129;--ok:#63d297;--bad:#ff8a80}}
*{box-sizing:border-box}body{margin:0 auto;padding:.5rem 1.2rem 4rem;max-width:84rem;font:16px/1.55 system-ui,sans-serif;color:var(--fg);background:var(--bg)}
h1{margin:0;font-size:1.7rem}h2{margin:2.2rem 0 .6rem;font-size:1.2rem}.question{color:var(--dim);margin:.3rem 0 1rem}.answer{font-size:1.1rem;max-width:none}p,figure{max-width:58rem}p{overflow-wrap:anywhere}td{max-width:36rem;overflow-wrap:break-word}.dim{color:var(--dim)}
figure{margin:1rem 0;overflow-x:auto}figure svg{width:100%;min-width:38rem;height:auto;color:var(--fg)}.scroll{overflow-x:auto}
.lead h2{margin-top:1rem}.lead .scroll{max-height:25rem}@media(min-width:75rem){.lead{display:grid;grid-template-columns:42rem minmax(0,1fr);gap:2rem}}
details{border-top:1px solid var(--line);padding:.6rem 0}summary{cursor:pointer;font-weight:600}@media print{::details-content{content-visibility:visible}.lead .scroll{max-height:none}}
.narrow{display:none;max-width:28rem}.narrow svg{min-width:0}@media(max-width:42rem){.wide{display:none}.narrow{display:block}}
table{border-collapse:collapse;font-size:.88rem;font-variant-numeric:tabular-nums}th,td{padding:.28rem .7rem;border-bottom:1px solid var(--line);text-align:left;vertical-align:top}
td.n,th.n{text-align:right}.figures td.n{white-space:nowrap}thead th{border-bottom:2px solid var(--line);vertical-align:bottom}tbody td:first-child{white-space:nowrap}code,pre{font-family:ui-monospace,monospace;font-size:.86rem}
pre{padding:.8rem 1rem;background:var(--soft);border:1px solid var(--line);border-radius:6px;overflow-x:auto}@media(max-width:40rem){.scroll table{min-width:34rem}}.ok,.good{color:var(--ok)}.bad{color:var(--bad)}td.ok,td.good,td.open,td.bad{white-space:nowrap}.notice{padding:.6rem 1rem;border:1px solid var(--line);border-left:4px solid var(--bad);background:var(--soft)}`;

/** Returns the report of a result as the text of one HTML file. */
export function reportHtml(experiment: Experiment, result: Result): string {
  const answer = answerOf(experiment, result);
  const verdict = verdictOf(result);
  const [firstPlot = "", ...otherPlots] = plotFigures(experiment.plots, result);
  const [main, ...further] = summaryOfResult(experiment, result).map(({ title, text, rows }) => ({
    title,
    body: table(rows, {}) + (text === "" ? "" : `<p class="dim">${escapeHtml(text)}</p>`),
  }));
  const { reproduces, varies } = experiment;
  const origin = `Reproduces ${escapeHtml(reproduces)}. Varied: ${escapeHtml(varies)}.`;
  const sections = [
    answer === "" ? "" : `<p class="answer">${escapeHtml(answer)}</p>`,
    notice(result),
    ...noticesOf(result).map((text) => `<p class="notice">${escapeHtml(text)}</p>`),
    `<div class="lead">${firstPlot}${main ? section(main.title, main.body) : ""}</div>`,
    ...further.map(({ title, body }) => fold(title, body)),
    otherPlots.length === 0 ? "" : fold("More plots", otherPlots.join("")),
    fold(
      "How to read it",
      `<p>${escapeHtml(readingOf(experiment, result))}</p><p class="dim">${origin}</p>`,
    ),
    checks(result),
    published(experiment, result),
    measured(experiment, result),
    columns(experiment, result),
    parameters(experiment, result),
    provenance(result),
  ];
  const name = escapeHtml(experiment.name);
  const body =
    `<p class="dim">Dynamo Simulator · experiment <code>${name}</code> · engine ${result.engine} · <span class="${verdict.kind}">${verdict.text}</span></p>
<h1>${escapeHtml(experiment.title)}</h1>
<p class="question">${escapeHtml(experiment.question)}</p>
${sections.filter((part) => part !== "").join("\n")}`;
  return reportPage(experiment.title, body);
}

/**
 * Wraps `body` into a complete HTML page in the style of the reports. The page loads no other
 * resources.
 */
export function reportPage(title: string, body: string): string {
  return `<!doctype html>
<html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width">
<title>${escapeHtml(title)} · Dynamo Simulator</title><style>${STYLE}</style></head><body><main>
${body}
</main></body></html>
`;
}

function section(title: string, body: string): string {
  return `<section><h2>${escapeHtml(title)}</h2>${body}</section>`;
}

export function fold(title: string, body: string): string {
  return `<details><summary>${escapeHtml(title)}</summary>${body}</details>`;
}

function notice({ environment: { points, shard } }: Result): string {
  const part = shard === null ? "" : ` This is shard ${shard} of the grid.`;
  if (points.done === points.total) return part === "" ? "" : `<p class="notice">${part}</p>`;
  return `<p class="notice">${points.done} of ${points.total} points are done, so nothing was checked.` +
    `${part} Run the command again to continue.</p>`;
}

/**
 * Returns the HTML of each plot. Each is drawn in a wide and a narrow version, and the style sheet
 * shows the one that fits the screen.
 */
export function plotFigures(specs: readonly PlotSpec[], result: Drawn): string[] {
  return specs.flatMap((spec) => {
    const svg = plotSvg(spec, result);
    if (svg === null) return [];
    const narrow = plotSvg(spec, result, undefined, NARROW);
    return [`<figure><div class="wide">${svg}</div><div class="narrow">${narrow}</div></figure>`];
  });
}

function checks(result: Result): string {
  const rows = checkRows(result).map(([outcome, name, measured, accepted], i) => {
    const check = result.checks[i];
    let style = "open";
    if (check !== undefined) style = check.passed ? "ok" : "bad";
    return `<tr><td class="${style}">${outcome}</td><td>${escapeHtml(name)}</td>` +
      `<td class="n">${shown(measured)}</td><td>${escapeHtml(accepted)}</td></tr>`;
  });
  if (rows.length === 0) return "";
  const head = `<thead><tr><th>${CHECK_HEADS.join("</th><th>")}</th></tr></thead>`;
  return fold("Checks", wrapped(`<table>${head}<tbody>${rows.join("")}</tbody></table>`));
}

function published(experiment: Experiment, { reference, parameters }: Result): string {
  if (reference === null) return "";
  const note = reference.note === null ? "" : `<p class="dim">${escapeHtml(reference.note)}</p>`;
  const source = `<p class="dim">Source: ${escapeHtml(reference.source)}.</p>`;
  const { comparisons } = reference;
  const body = comparisons.length === 0
    ? "<p>The published figures are for other parameters.</p>" +
      table(reference.rows, experiment.columns)
    : table(publishedRows(experiment, comparisons, parameters), experiment.columns);
  return fold("Published and measured", source + note + body);
}

function measured({ columns }: Experiment, result: Result): string {
  const rows = result.rows.map((row) => readable(row));
  const legend = TOO_FEW in columns ? `<p class="dim">${legendOf(rows)}</p>` : "";
  return fold("Measured", table(rows, columns) + legend);
}

function columns(experiment: Experiment, result: Result): string {
  const found = columnsOf(result.rows).filter((column) => experiment.columns[column] !== undefined);
  if (found.length === 0) return "";
  const rows = found.map((name): Row => {
    const meaning = experiment.columns[name] ?? "";
    return { "in the files": name, column: columnHead(name, meaning), meaning };
  });
  return fold("Columns", table(rows, {}));
}

function parameters(experiment: Experiment, result: Result): string {
  const rows = Object.entries(result.parameters).map(([parameter, value]): Row => {
    const { about = "", allowed = "" } = experiment.parameters[parameter] ?? {};
    return { parameter, value: formatValue(value), meaning: about, allowed };
  });
  return fold("Parameters", table(rows, {}));
}

function provenance({ environment, seed, startedAt, durationMs }: Result): string {
  const facts: [string, string][] = [
    ["seed", seed],
    ["started", startedAt],
    ["work", `${formatSeconds(durationMs)} on ${environment.cores} cores`],
    ["version", environment.version],
    ["runtime", environment.runtime],
    ["system", environment.os],
    ["points", `${environment.points.done} of ${environment.points.total}`],
  ];
  const rows = facts.map(([fact, value]): Row => ({ fact, value }));
  return fold("Repeat it", `<pre>${escapeHtml(environment.command)}</pre>${table(rows, {})}`);
}

export function table(rows: readonly Row[], abouts: Readonly<Record<string, string>>): string {
  const names = columnsOf(rows);
  const isNumberOrEmpty = (cell: Cell | undefined): boolean =>
    typeof (cell ?? 0) === "number" || /^[\d.]+(†| \([\d.]+ to )/.test(`${cell}`);
  const numeric = new Set(names.filter((name) => rows.every((row) => isNumberOrEmpty(row[name]))));
  const kind = (name: string) => numeric.has(name) ? ' class="n"' : "";
  const head = names.map((name) => {
    const heading = escapeHtml(columnHead(name, abouts[name]));
    return `<th${kind(name)} title="${escapeHtml(abouts[name] ?? "")}">${heading}</th>`;
  });
  const body = rows.slice(0, ROWS_SHOWN_MAX).map((row) =>
    `<tr>${names.map((name) => `<td${kind(name)}>${shown(row[name] ?? null)}</td>`).join("")}</tr>`
  );
  const rest = rows.length > ROWS_SHOWN_MAX
    ? `<p class="dim">${rows.length - ROWS_SHOWN_MAX} more rows are in the CSV.</p>`
    : "";
  const content = `<thead><tr>${head.join("")}</tr></thead><tbody>${body.join("")}</tbody>`;
  return wrapped(`<table class="figures">${content}</table>`) + rest;
}

function wrapped(table: string): string {
  // The wrapper is focusable so that a wide table can be scrolled with the keyboard.
  return `<div class="scroll" tabindex="0">${table}</div>`;
}

function shown(cell: Cell): string {
  if (cell === null) return "–";
  if (typeof cell !== "number") return escapeHtml(`${cell}`);
  return Number.isInteger(cell) ? `${cell}` : `${Number(cell.toPrecision(5))}`;
}
