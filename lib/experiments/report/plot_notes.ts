/**
 * The notes below a plot: what a reader must know before trusting its points. They are part of the
 * drawing, because a saved plot is shown without the report around it.
 */
import { shorten } from "../../text/format.ts";
import type { PlotSpec, Row } from "../experiment.ts";
import { subjectOf } from "../figures/figures.ts";
import { describeDistortingLag, lagWarnings } from "../figures/lag.ts";
import { byServed, percent, TOO_FEW_NOTE } from "./estimates.ts";
import { type Drawn, hasValues, isDrawable, isUnsure, placeIn, pointRows } from "./plot_data.ts";
import { failedMarks, failedRows } from "./plot_failures.ts";

/** The most points that a note names. It only counts the remaining ones. */
const NAMED_MAX = 4;
/**
 * The most curves that a note on failures names. The limit is higher than for points, because a
 * distribution has no marks that could carry labels.
 */
const CURVES_NAMED_MAX = 12;
const PLACE_LENGTH_MAX = 120;

/**
 * Returns the notes below a plot. If a second, `dashed` result is drawn too, a note that applies to
 * only one of the two begins with "Solid:" or "Dashed:".
 */
export function plotNotes(spec: PlotSpec, solid: Drawn, dashed: Drawn | undefined): string[] {
  const first = notesOf(spec, solid);
  if (dashed === undefined) return first;
  const second = notesOf(spec, dashed);
  return [
    ...first.map((note) => second.includes(note) ? note : `Solid: ${note}`),
    ...second.filter((note) => !first.includes(note)).map((note) => `Dashed: ${note}`),
  ];
}

function notesOf(spec: PlotSpec, result: Drawn): string[] {
  const rows = pointRows(spec, result);
  const drawn = rows.filter((row) => isDrawable(spec, row));
  const empty = rows.filter((row) => !hasValues(spec, row));
  const zeros = rows.filter((row) => hasValues(spec, row) && !isDrawable(spec, row));
  const unsure = drawn.filter((row) => isUnsure(spec, row)).length;
  const { done = 0, total = 0 } = result.environment?.points ?? {};
  return [
    ...failureNotes(spec, result),
    unsure > 0 && `${TOO_FEW_NOTE}${unsure === drawn.length ? " (every point)" : ""}.`,
    empty.length > 0 && `${empty.length} not drawn, for lack of a value${inBrackets(spec, empty)}.`,
    zeros.length > 0 &&
    `${zeros.length} not drawn, as a logarithmic axis has no 0${inBrackets(spec, zeros)}.`,
    done < total && `The run has finished only ${done} of ${total} points.`,
    ...warningNotes(spec, result),
  ].filter((note) => note !== false);
}

function failureNotes(spec: PlotSpec, result: Drawn): string[] {
  const failed = failedRows(spec, result);
  if (failed.length === 0) return [];
  const isMarked = failedMarks(spec, result).length > 0;
  // In a plot over time, all rows of one curve have the same description, so they are grouped and
  // named once.
  const groups = [...Map.groupBy(failed, (row) => placeIn(spec, row)).values()];
  const named = groups.slice(0, isMarked ? NAMED_MAX : CURVES_NAMED_MAX);
  const shares = named.map((rows) => servedRange(rows) + inBrackets(spec, rows));
  const rest = groups.slice(named.length);
  if (rest.length > 0) shares.push(`${servedRange(rest.flat())} (${rest.length} more)`);
  const subject = isMarked ? "Points with a halo leave" : "The plot leaves";
  const when = groups.length < failed.length ? " while requests failed" : "";
  return [`${subject} out failed requests. Served${when}: ${shares.join("; ")}.`];
}

function servedRange(rows: readonly Row[]): string {
  const shares = rows.toSorted(byServed).map(percent);
  return [...new Set([shares[0], shares.at(-1)])].join(" to ");
}

/**
 * Returns a note for each warning of the run that concerns this plot. A warning has the form "what
 * happened: remedy". The note drops the remedy, which is of no use to someone who only reads the
 * plot.
 */
function warningNotes(spec: PlotSpec, { warnings = [], series, reworded }: Drawn): string[] {
  const { lag = [], warned = [] } = series;
  const { points = [] } = spec;
  const lagNotes = lagWarnings(lag);
  const relevant = warnings.filter((text) => [null, spec.x, spec.y].includes(subjectOf(text)));
  return [...new Set([...lagNotes, ...relevant])].map((text) => {
    const rows = lagNotes.includes(text)
      ? worstLags(lag)
      : warned.filter((row) => row.warning === text);
    const own = points.filter((_, index) => rows.some(({ point }) => point === index));
    const where = own.length < points.length ? inBrackets(spec, own) : "";
    const happened = text.replace(/: .*|\.$/s, "");
    return `${reworded?.(happened) ?? happened}${where}.`;
  });
}

/**
 * Returns the rows of the series `lag` that the warning about lag refers to: those with the most
 * serious kind of distortion that occurred.
 */
function worstLags(lags: readonly Row[]): Row[] {
  return (["times", "tails", "timeouts"] as const)
    .map((what) => lags.filter((lag) => describeDistortingLag([lag], what) !== null))
    .find((rows) => rows.length > 0) ?? [];
}

/**
 * Returns the descriptions of the rows' points in brackets, with a leading space. Returns "" if the
 * points have no description.
 */
function inBrackets(spec: PlotSpec, rows: readonly Row[]): string {
  const all = [...new Set(rows.map((row) => placeIn(spec, row)))];
  const named = all.slice(0, NAMED_MAX).map((place) => shorten(place, PLACE_LENGTH_MAX));
  if (all.length > NAMED_MAX) named.push(`and ${all.length - NAMED_MAX} more`);
  const text = named.join("; ");
  return text === "" ? "" : ` (${text})`;
}
