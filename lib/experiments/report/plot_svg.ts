/**
 * Draws plots as SVG text, with Observable Plot on a linkedom document, so that commands, servers
 * and tests can draw without a browser.
 *
 * Lines differ in symbol as well as in colour. Every colour has a contrast of at least 3:1 on a
 * white and on a nearly black page. Text and axes have the page's own colour (`currentColor`).
 */
import * as Plot from "@observablehq/plot";
import { parseHTML } from "linkedom";
import type { PlotSpec, Row } from "../experiment.ts";
import {
  comparableRows,
  distinct,
  type Drawn,
  drawnRows,
  facetOf,
  type Overlay,
  pointRows,
} from "./plot_data.ts";
import { ABOVE_BARS, failedMarks, haloMarks } from "./plot_failures.ts";
import { plotNotes } from "./plot_notes.ts";
import { formatCount } from "../../text/format.ts";
import {
  COLOURS,
  dodgeOf,
  estimateMarks,
  labelMarks,
  marksOf,
  momentMarks,
  type Placement,
  publishedMarks,
  spanMarks,
} from "./plot_marks.ts";

const WIDTH = 720;
/** For a phone, where the wide plot would be cut off or too small to read. */
export const NARROW = 360;
const HEIGHT = 380;
/** Of a plot that is narrower than usual. */
const HEIGHT_LOW = 280;
const FACET_HEIGHT = 230;
/** For three or more rows of small plots. */
const FACET_HEIGHT_MANY = 160;
/** Between two small plots, with the name of the lower one. */
const FACET_GAP = 50;
const FOOTNOTE_HEIGHT = 15;

/** The plot of a result as a self-contained SVG; null when there is nothing to draw. */
export function plotSvg(
  spec: PlotSpec,
  result: Drawn,
  overlay?: Overlay,
  width = WIDTH,
): string | null {
  const rows = drawnRows(spec, result);
  const others = overlay === undefined ? [] : drawnRows(spec, overlay.result);
  const all = [...rows, ...others];
  if (all.length === 0) {
    // If all values are 0, only a linear axis can show them.
    const scale = (["yScale", "xScale"] as const).find((each) => spec[each] === "log");
    return scale ? plotSvg({ ...spec, [scale]: "linear" }, result, overlay, width) : null;
  }
  const { document } = parseHTML("<!doctype html><html><body></body></html>");
  // Published figures are dashed too, so they are left out beside a second result.
  const published = overlay === undefined ? comparableRows(spec, result) : [];
  const isCategorical = spec.xScale === "point" || spec.mark === "bar";
  const facets = [...new Set(all.map((row) => facetOf(spec, row)))];
  const results = overlay === undefined ? [result] : [result, overlay.result];
  const [solid = [], dashed = []] = results.map((each) =>
    pointRows(spec, each).filter((row) => facets.includes(facetOf(spec, row)))
  );
  // A point without a value keeps its place on the x axis.
  const xs = distinct([...solid, ...dashed, ...published], spec.x)
    .filter((x) => x !== null && (isCategorical || spec.xScale !== "log" || Number(x) > 0));
  const isFaceted = facets.length > 1;
  // Four or more small plots stand in two columns if their names fit, so that one screen holds them.
  const fitsTwice = facets.every(({ length }) => 2 * CHARACTER * length < width - 80);
  const across = facets.length >= 4 && width > NARROW && fitsTwice ? 2 : 1;
  const lines = Math.ceil(facets.length / across);
  const height = heightFor(lines, width);
  const indexOf = (row: Row): number => facets.indexOf(facetOf(spec, row));
  const facet: Placement = {
    ...isFaceted && { fy: (row: Row) => Math.floor(indexOf(row) / across) },
    ...across > 1 && { fx: (row: Row) => indexOf(row) % across },
  };
  const highest = all.reduce((most, row) => Math.max(most, Number(row[spec.y])), 0);
  const marginLeft = Math.max(
    width === WIDTH ? 64 : 48,
    10 + TICK_CHARACTER * formatCount(Math.round(highest)).length,
  );
  const categories = isCategorical ? xs : [];
  const nameWidth = TICK_CHARACTER * Math.max(0, ...categories.map((name) => `${name}`.length));
  const room = (width - marginLeft - 24) / across;
  const isTilted = nameWidth * categories.length > room;
  // Plot leaves a tenth of each category's room empty.
  const band = isCategorical ? 0.9 * room / (categories.length + 0.1) : 0;
  const failed = results.flatMap((each) => failedMarks(spec, each));
  const dodge = dodgeOf(spec, all, band);
  const spans = result.series[spec.spans ?? ""] ?? [];
  const figure = Plot.plot({
    document: document as unknown as Document,
    width,
    height,
    marginLeft,
    marginRight: 24,
    marginTop: isFaceted || spec.label !== undefined ? 48 : 24,
    marginBottom: 44 + (isTilted ? 0.6 * nameWidth : 0),
    x: {
      label: spec.xLabel,
      insetLeft: spec.label === undefined ? 0 : 76,
      ...(isCategorical
        ? {
          type: spec.mark === "bar" ? "band" : "point",
          domain: categories,
          tickRotate: isTilted ? -35 : 0,
        }
        : {
          ...numeric(spec.xScale === "log"),
          ticks: Math.round(width / across / 100),
          ...spec.estimates &&
            {
              nice: false,
              ...ticksAtValues(spec, xs.map(Number)),
              insetLeft: 10,
              zero: spec.xScale !== "log" && xs.length === 1,
            },
        }),
    },
    y: {
      label: spec.yLabel,
      grid: true,
      insetTop: spec.mark === "bar" && failed.length > 0 ? ABOVE_BARS : 0,
      ...numeric(spec.yScale === "log"),
      ...extentOf(spec, all),
    },
    color: { type: "categorical", range: COLOURS, ...domainOf(spec, all) },
    symbol: { ...domainOf(spec, all) },
    ...(isFaceted
      ? {
        ...across > 1 && { fx: { axis: null } },
        fy: {
          axis: null,
          paddingOuter: 0,
          paddingInner: FACET_GAP * lines / (height - 50),
        },
      }
      : {}),
    marks: [
      ...spans.length > 0 ? spanMarks(spec, spans, rows, facet) : [],
      // A mark that draws nothing, but makes the axis reach the points without a value.
      Plot.ruleX(xs, { render: () => null }),
      ...haloMarks(spec, failed, facet, dodge.shiftOf),
      ...spec.estimates
        ? estimateMarks(spec, solid, dashed, facet, dodge)
        : [...marksOf(spec, solid, facet, false), ...marksOf(spec, dashed, facet, true)],
      ...publishedMarks(spec, published, facet),
      ...momentMarks(spec, all),
      ...labelMarks(spec, rows, isFaceted ? all : [], facet),
    ],
  } as Plot.PlotOptions);
  // Without a legend, Plot returns the svg element itself.
  const svg = figure.tagName.toLowerCase() === "svg" ? figure : figure.querySelector("svg");
  if (svg === null) return null;
  const note = published.length > 0
    ? "dashed: published"
    : [overlay?.note, noteOn(spec, all, result)].filter(Boolean).join("; ");
  return standalone(
    svg.outerHTML,
    spec,
    all,
    note,
    plotNotes(spec, result, overlay?.result),
    width,
  );
}

/** Plot would label a short axis of counts with fractions, and a logarithmic one hardly at all. */
function ticksAtValues({ xScale }: PlotSpec, ticks: number[]): Plot.ScaleOptions {
  const isShort = ticks.every(Number.isInteger) && Math.max(...ticks) - Math.min(...ticks) < 10;
  return ticks.length <= 10 && (isShort || xScale === "log") ? { ticks, tickFormat: String } : {};
}

function noteOn(spec: PlotSpec, rows: readonly Row[], result: Drawn): string {
  const { y, estimates, spans = "" } = spec;
  if (!estimates) return "";
  return [
    rows.some((row) => typeof row[`${y}Low`] === "number") && "95% intervals",
    spans in result.series && "faults shaded",
  ].filter(Boolean).join(", ");
}

function extentOf(
  { y, yDomain, yScale, yTop, mark }: PlotSpec,
  rows: readonly Row[],
): Plot.ScaleOptions {
  if (yDomain !== undefined) return { domain: yDomain };
  if (yScale === "log") return {};
  if (yTop !== undefined && mark !== "bar") {
    const lowest = rows.reduce(
      (least, row) => Math.min(least, Number(row[`${y}Low`] ?? row[y])),
      yTop,
    );
    return { domain: [lowest < yTop ? lowest : 0, yTop], nice: true };
  }
  return rows.some((row) => row[`${y}High`] ?? row[y]) ? { zero: true } : { domain: [0, 1] };
}

function heightFor(lines: number, width: number): number {
  if (lines <= 1) return width < WIDTH ? HEIGHT_LOW : HEIGHT;
  return lines * (lines < 3 ? FACET_HEIGHT : FACET_HEIGHT_MANY);
}

function numeric(isLog: boolean) {
  // No SI prefixes: an "m" for a thousandth would look like "ms" on most axes.
  return isLog ? { type: "log", tickFormat: "~g", nice: true } : { type: "linear" };
}

function domainOf(spec: PlotSpec, rows: readonly Row[]) {
  return spec.color === undefined ? {} : { domain: distinct(rows, spec.color) };
}

/** Adds title, legend and notes, and removes the style sheet, which a page's policy may forbid. */
function standalone(
  svg: string,
  spec: PlotSpec,
  rows: readonly Row[],
  noteText: string,
  footnotes: readonly string[],
  width: number,
): string {
  const names = spec.color === undefined ? [] : distinct(rows, spec.color);
  const entries = names.map((name, i) => ({
    name: `${name}`,
    colour: COLOURS[i % COLOURS.length] as string,
    symbol: i,
  }));
  // Values such as "yes" or "4" mean nothing without the column's name.
  const label = spec.color === undefined || spec.color === "line"
    ? ""
    : `${spec.colorAbout ?? spec.color}:`;
  const lines = layOut(label, entries.map(({ name }) => name.length), width);
  const legendHeight = names.length === 0
    ? 0
    : 20 * (Math.max(...lines.map(({ line }) => line)) + 1) + 6;
  const height = Number(/height="(\d+)"/.exec(svg)?.[1] ?? HEIGHT);
  const titles = linesOf(spec.title, (width - 16) / TITLE_CHARACTER);
  // Without room beside the title, the note has a line of its own below it.
  const isBeside =
    TITLE_CHARACTER * spec.title.length + TICK_CHARACTER * noteText.length < width - 16;
  const noteY = isBeside || noteText === "" ? 18 : 18 * (titles.length + 1);
  const notes = linesOf(noteText, (width - 16) / CHARACTER);
  const below = Math.max(noteY + 18 * (notes.length - 1), 18 * titles.length) - 18;
  const top = 30 + below + legendHeight;
  const legend = entries.map(({ name, colour, symbol }, i) => {
    const { line, left } = lines[i] as Placed;
    const y = 44 + below + 20 * line;
    return `<g transform="translate(${left + 6},${y - 4})">${symbolPath(symbol, colour)}</g>` +
      `<text x="${left + 18}" y="${y}">${escaped(name)}</text>`;
  }).join("");
  const legendLabel = label === ""
    ? ""
    : `<text x="8" y="${44 + below}" fill-opacity="0.75">${escaped(label)}</text>`;
  const inner = svg.replace(/<style>[\s\S]*?<\/style>/g, "")
    // Groups may not have labels; the drawing as a whole has one.
    .replace(/ aria-[a-z]+="[^"]*"/g, "")
    .replace(/^<svg/, `<svg y="${top}"`);
  const note = notes.map((line, i) =>
    `<text x="${width - 8}" y="${noteY + 18 * i}" text-anchor="end" font-size="12">${
      escaped(line)
    }</text>`
  ).join("");
  const foot = footOf(footnotes, top + height, width);
  return `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${foot.bottom}" ` +
    `width="${width}" height="${foot.bottom}" role="img" aria-label="${escaped(spec.title)}" ` +
    `font-family="system-ui, sans-serif" font-size="12" fill="currentColor" color="#667">` +
    `<title>${escaped(spec.title)}</title>` +
    titles.map((line, i) =>
      `<text x="8" y="${19 + 18 * i}" font-size="15" font-weight="600">${escaped(line)}</text>`
    ).join("") +
    `${note}${legendLabel}${legend}${inner}${foot.svg}</svg>\n`;
}

/** The notes from `top` down. A screen reader skips the text in an image, but reads its `desc`. */
function footOf(
  notes: readonly string[],
  top: number,
  width: number,
): { svg: string; bottom: number } {
  if (notes.length === 0) return { svg: "", bottom: top };
  let svg = `<desc>${escaped(notes.join(" "))}</desc>`;
  let y = top + 4;
  for (const note of notes) {
    for (const line of linesOf(note, (width - 16) / FOOTNOTE_CHARACTER)) {
      y += FOOTNOTE_HEIGHT;
      svg += `<text x="8" y="${y}" font-size="11">${escaped(line)}</text>`;
    }
    y += 4;
  }
  return { svg, bottom: y + 2 };
}

/** The width of a character in the legend, in the title, on an axis and in a note, rounded up. */
const CHARACTER = 7.4;
const TITLE_CHARACTER = 9;
const TICK_CHARACTER = 6;
const FOOTNOTE_CHARACTER = 6.5;

function linesOf(text: string, length: number): string[] {
  const most = Math.floor(length);
  return text.match(new RegExp(`\\S.{0,${most - 1}}(?= |$)|\\S{1,${most}}`, "gu")) ?? [];
}

interface Placed {
  readonly line: number;
  readonly left: number;
}

/** Places the entries from left to right after the label, on as many lines as needed. */
function layOut(label: string, lengths: readonly number[], room: number): Placed[] {
  let line = 0;
  let left = 8 + (label === "" ? 0 : 8 + CHARACTER * label.length);
  return lengths.map((length) => {
    const width = 34 + CHARACTER * length;
    if (left + width > room && left > 8) {
      line++;
      left = 8;
    }
    const placed = { line, left };
    left += width;
    return placed;
  });
}

/** Plot's symbols for strokes: circle, plus, times, triangle, asterisk, square, diamond. */
function symbolPath(index: number, colour: string): string {
  const stroke = `fill="none" stroke="${colour}" stroke-width="2"`;
  const paths = [
    "M-4,0a4,4 0 1,0 8,0a4,4 0 1,0 -8,0",
    "M-5,0H5M0,-5V5",
    "M-4,-4L4,4M-4,4L4,-4",
    "M0,-5L4.5,3.5H-4.5Z",
    "M0,-5V5M-4.5,-2.5L4.5,2.5M-4.5,2.5L4.5,-2.5",
    "M-4,-4H4V4H-4Z",
    "M0,-5L5,0L0,5L-5,0Z",
  ];
  return `<path d="${paths[index % paths.length]}" ${stroke}/>`;
}

export function escaped(text: string): string {
  return text.replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll(">", "&gt;")
    .replaceAll('"', "&quot;");
}
