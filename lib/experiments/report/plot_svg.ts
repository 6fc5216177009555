/**
 * Draws plots as SVG text, with Observable Plot on a linkedom document, so that commands, servers
 * and tests can draw without a browser.
 *
 * Lines differ in symbol as well as in colour. Every colour has a contrast of at least 3:1 on a
 * white and on a nearly black page. Text and axes have the page's own colour (`currentColor`).
 */
import * as Plot from "@observablehq/plot";
import { parseHTML } from "linkedom";
import type { Cell, PlotSpec, Row } from "../experiment.ts";
import { comparableRows, distinct, type Drawn, drawnRows } from "./plot_data.ts";

/**
 * Mid-tones based on Okabe and Ito's palette, which people with colour blindness can distinguish.
 */
const COLOURS = [
  "#0a7fc2",
  "#d1661b",
  "#1b9467",
  "#b25f9b",
  "#8a7a12",
  "#7a6ee0",
  "#c23b4b",
  "#5f7d8c",
];
const WIDTH = 720;
/** For a phone, where the wide plot would be cut off or too small to read. */
export const NARROW = 360;
const HEIGHT = 380;
const FACET_HEIGHT = 230;
/** For four or more small plots. */
const FACET_HEIGHT_MANY = 160;
/** Between two small plots, with the name of the lower one. */
const FACET_GAP = 50;

const MOMENT_LINES = 6;

/** A second result in the same plot, drawn with dashes. */
export interface Overlay {
  readonly result: Drawn;
  /** Says which is which, in the plot's corner. */
  readonly note: string;
}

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
  if (all.length === 0) return null;
  const { document } = parseHTML("<!doctype html><html><body></body></html>");
  // Published figures are dashed too, so they are left out beside a second result.
  const published = overlay === undefined ? comparableRows(spec, result) : [];
  const isCategorical = spec.xScale === "point" || spec.mark === "bar";
  const facets = spec.facet === undefined ? [] : distinct(all, spec.facet);
  const isFaceted = facets.length > 1;
  const height = heightFor(facets.length);
  const marginLeft = width === WIDTH ? 64 : 48;
  const categories = isCategorical ? distinct([...all, ...published], spec.x) : [];
  const nameWidth = TICK_CHARACTER * Math.max(0, ...categories.map((name) => `${name}`.length));
  const isTilted = nameWidth * categories.length > width - marginLeft - 24;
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
        : { ...numeric(spec.xScale === "log"), ticks: Math.round(width / 100) }),
    },
    y: {
      label: spec.yLabel,
      grid: true,
      ...numeric(spec.yScale === "log"),
      ...(spec.yDomain === undefined ? { zero: spec.yScale !== "log" } : { domain: spec.yDomain }),
    },
    color: { range: COLOURS, ...domainOf(spec, all) },
    symbol: { ...domainOf(spec, all) },
    ...(isFaceted
      ? {
        fy: {
          domain: facets,
          axis: null,
          paddingOuter: 0,
          paddingInner: FACET_GAP * facets.length / (height - 50),
        },
      }
      : {}),
    marks: [
      ...marksOf(spec, rows, isFaceted, false),
      ...marksOf(spec, others, isFaceted, true),
      ...publishedMarks(spec, published, isFaceted),
      ...momentMarks(spec, all),
      ...labelMarks(spec, rows, isFaceted ? facets : []),
    ],
  } as Plot.PlotOptions);
  // Without a legend, Plot returns the svg element itself.
  const svg = figure.tagName.toLowerCase() === "svg" ? figure : figure.querySelector("svg");
  if (svg === null) return null;
  const note = overlay?.note ?? (published.length > 0 ? "dashed: published" : "");
  return standalone(svg.outerHTML, spec, all, note, width);
}

function marksOf(
  spec: PlotSpec,
  rows: readonly Row[],
  isFaceted: boolean,
  isDashed: boolean,
): Plot.Markish[] {
  const { x, y, color } = spec;
  const facet = isFaceted && spec.facet !== undefined ? { fy: spec.facet } : {};
  const stroke = color ?? COLOURS[0] as string;
  const dashes = isDashed ? { strokeDasharray: "5,4", strokeOpacity: 0.85 } : {};
  switch (spec.mark) {
    case "line": {
      const few = rows.length <= 160;
      const marks: Plot.Markish[] = [
        Plot.lineY(rows, {
          x,
          y,
          stroke,
          strokeWidth: 2,
          ...dashes,
          ...(color === undefined ? {} : { z: color }),
          ...facet,
        }),
      ];
      if (few) marks.push(Plot.dot(rows, { x, y, stroke, ...symbolOf(color), r: 3.5, ...facet }));
      return marks;
    }
    case "dot":
      return [
        Plot.dot(rows, {
          x,
          y,
          stroke,
          ...symbolOf(color),
          r: isDashed ? 8 : 4.5,
          strokeWidth: 2,
          ...(isDashed ? { strokeDasharray: "3,2" } : {}),
          ...facet,
        }),
      ];
    case "bar":
      return isDashed
        ? [Plot.barY(rows, { x, y, fill: "none", stroke: "currentColor", ...dashes, ...facet })]
        : [Plot.barY(rows, { x, y, fill: stroke, ...facet }), Plot.ruleY([0])];
    case "steps": {
      // With one y, Plot would put the buckets of one colour on top of those of another.
      const ends = { x1: x, x2: spec.x2 ?? x, y1: 0, y2: y };
      return [
        Plot.rect(rows, { ...ends, fill: isDashed ? "none" : stroke, fillOpacity: 0.3, ...facet }),
        Plot.rect(rows, { ...ends, fill: "none", stroke, ...dashes, ...facet }),
      ];
    }
  }
}

/** The labels are at the bottom, where most lines are not, and neighbours on different lines. */
function momentMarks({ moments = [], x }: PlotSpec, rows: readonly Row[]): Plot.Markish[] {
  const end = Math.max(...rows.map((row) => Number(row[x])));
  return moments.flatMap(({ at, label }, i) => {
    const isLate = at > 0.8 * end;
    return [
      Plot.ruleX([at], { stroke: "currentColor", strokeDasharray: "2,3" }),
      Plot.text([label], {
        x: [at],
        frameAnchor: "bottom",
        textAnchor: isLate ? "end" : "start",
        dx: isLate ? -4 : 4,
        dy: -6 - 13 * (i % MOMENT_LINES),
        fill: "currentColor",
      }),
    ];
  });
}

function heightFor(facets: number): number {
  if (facets <= 1) return HEIGHT;
  return facets * (facets < 4 ? FACET_HEIGHT : FACET_HEIGHT_MANY);
}

function numeric(isLog: boolean) {
  // No SI prefixes: an "m" for a thousandth would look like "ms" on most axes.
  return isLog ? { type: "log", tickFormat: "~g", nice: true } : { type: "linear" };
}

/** The name of each small plot above it, and the words of `label` above the highest marks. */
function labelMarks(
  { x, y, label, facet }: PlotSpec,
  rows: readonly Row[],
  facets: readonly Cell[],
): Plot.Markish[] {
  const names = Plot.text(facets, {
    fy: (value) => value,
    // A number, true or false alone means nothing, so the column's name precedes it.
    text: (value) => typeof value === "string" ? value : `${facet} ${value}`,
    frameAnchor: "top-left",
    dy: -20,
    fontSize: 12,
    fontWeight: 600,
  });
  const words = {
    x,
    y,
    z: x,
    text: label ?? null,
    lineAnchor: "bottom",
    textAnchor: "end",
    dx: -4,
    dy: -6,
  } as const;
  return [
    facets.length === 0 ? null : names,
    label === undefined ? null : Plot.text(rows, Plot.selectMaxY(words)),
  ];
}

function symbolOf(color: string | undefined) {
  return color === undefined ? {} : { symbol: color };
}

/** Published figures as large dashed circles. */
function publishedMarks(spec: PlotSpec, rows: readonly Row[], isFaceted: boolean): Plot.Markish[] {
  if (rows.length === 0) return [];
  const { x, y, color } = spec;
  const facet = isFaceted && spec.facet !== undefined ? { fy: spec.facet } : {};
  const stroke = color ?? "currentColor";
  return [
    Plot.dot(rows, {
      x,
      y,
      stroke,
      r: 8,
      strokeWidth: 1.5,
      strokeDasharray: "2,2",
      ...facet,
    }),
  ];
}

function domainOf(spec: PlotSpec, rows: readonly Row[]) {
  return spec.color === undefined ? {} : { domain: distinct(rows, spec.color) };
}

/** Adds a title and a legend, and removes the style sheet, which a page's policy may forbid. */
function standalone(
  svg: string,
  spec: PlotSpec,
  rows: readonly Row[],
  noteText: string,
  width: number,
): string {
  const names = spec.color === undefined ? [] : distinct(rows, spec.color);
  const entries = names.map((name, i) => ({
    name: `${name}`,
    colour: COLOURS[i % COLOURS.length] as string,
    symbol: i,
  }));
  // Values such as "yes" or "4" mean nothing without the column's name.
  const label = spec.color === undefined || spec.color === "line" ? "" : `${spec.color}:`;
  const lines = layOut(label, entries.map(({ name }) => name.length), width);
  const legendHeight = names.length === 0
    ? 0
    : 20 * (Math.max(...lines.map(({ line }) => line)) + 1) + 6;
  const height = Number(/height="(\d+)"/.exec(svg)?.[1] ?? HEIGHT);
  const titles = linesOf(spec.title, (width - 16) / TITLE_CHARACTER);
  // In a narrow plot, the note has a line of its own below the title.
  const noteY = width === WIDTH || noteText === "" ? 18 : 18 * (titles.length + 1);
  const below = Math.max(noteY, 18 * titles.length) - 18;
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
  const note = noteText === ""
    ? ""
    : `<text x="${width - 8}" y="${noteY}" text-anchor="end" font-size="12">${
      escaped(noteText)
    }</text>`;
  return `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height + top}" ` +
    `width="${width}" height="${height + top}" role="img" aria-label="${escaped(spec.title)}" ` +
    `font-family="system-ui, sans-serif" font-size="12" fill="currentColor" color="#667">` +
    `<title>${escaped(spec.title)}</title>` +
    titles.map((line, i) =>
      `<text x="8" y="${19 + 18 * i}" font-size="15" font-weight="600">${escaped(line)}</text>`
    ).join("") +
    `${note}${legendLabel}${legend}${inner}</svg>\n`;
}

/** The width of a character in the legend, in the title and on an axis, rounded up. */
const CHARACTER = 7.4;
const TITLE_CHARACTER = 9;
const TICK_CHARACTER = 6;

function linesOf(text: string, length: number): string[] {
  return text.match(new RegExp(`\\S.{0,${Math.floor(length) - 1}}(?= |$)|\\S+`, "g")) ?? [];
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
