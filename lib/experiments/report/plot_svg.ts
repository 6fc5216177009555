/**
 * Draws plots as SVG text, with Observable Plot on a linkedom document, so that commands, servers
 * and tests can draw without a browser.
 *
 * Lines differ in symbol as well as in colour. Every colour has a contrast of at least 3:1 on a
 * white and on a nearly black page. Text and axes have the page's own colour (`currentColor`).
 */
import escapeHtml from "escape-html";
import * as Plot from "@observablehq/plot";
import { parseHTML } from "linkedom";
import type { Cell, PlotSpec, Row } from "../experiment.ts";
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
  dodgeOf,
  estimateMarks,
  labelMarks,
  marksOf,
  momentMarks,
  type Placement,
  publishedMarks,
  spanMarks,
} from "./plot_marks.ts";
import { type Style, styleAt } from "./series_styles.ts";

const WIDTH = 720;
/**
 * The width of a plot on a phone, in pixels. The usual width would be cut off there, or too small
 * to read.
 */
export const NARROW = 360;
const HEIGHT = 380;
/** The height of a plot that is narrower than `WIDTH` and has no facets. */
const HEIGHT_LOW = 280;
const FACET_HEIGHT = 230;
/** The height of each row of facets if there are three or more such rows. */
const FACET_HEIGHT_MANY = 160;
/** The vertical gap between two facets, which includes the title of the lower one. */
const FACET_GAP = 50;
const FOOTNOTE_HEIGHT = 17;
/** The size of all text but the title, in pixels. It is that of the small text of a page. */
const FONT_SIZE = 13;

/** Draws one plot of a result as a self-contained SVG. Returns null if there is nothing to draw. */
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
    // The values may all be 0, which a logarithmic axis cannot show. So try again with a linear
    // axis.
    const scale = (["yScale", "xScale"] as const).find((each) => spec[each] === "log");
    return scale ? plotSvg({ ...spec, [scale]: "linear" }, result, overlay, width) : null;
  }
  const { document } = parseHTML("<!doctype html><html><body></body></html>");
  // Published figures are left out if a second result is drawn, because both would be dashed.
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
  // Four or more facets are laid out in two columns if their titles fit, so that they fit on one
  // screen.
  const fitsTwice = facets.every((title) => 2 * CHARACTER * title.length < width - 80);
  const across = facets.length >= 4 && width > NARROW && fitsTwice ? 2 : 1;
  const lines = Math.ceil(facets.length / across);
  const indexOf = (row: Row): number => facets.indexOf(facetOf(spec, row));
  const facet: Placement = {
    ...isFaceted && { fy: (row: Row) => Math.floor(indexOf(row) / across) },
    ...across > 1 && { fx: (row: Row) => indexOf(row) % across },
  };
  const highest = all.reduce((most, row) => Math.max(most, Number(row[spec.y])), 0);
  const marginLeft = Math.max(
    width === WIDTH ? 64 : 48,
    12 + TICK_CHARACTER * formatCount(Math.round(highest)).length,
  );
  const categories = isCategorical ? xs : [];
  const tickOf = (cell: Cell): string => nameIn(spec, spec.x, cell);
  const nameWidth = TICK_CHARACTER * Math.max(0, ...categories.map((x) => tickOf(x).length));
  // Half of the last number on the x axis juts out to the right.
  const lastDigits = isCategorical
    ? 0
    : formatCount(xs.reduce((most: number, x) => Math.max(most, Number(x)), 0)).length;
  const marginRight = Math.max(24, 2 + TICK_CHARACTER * lastDigits / 2);
  const room = (width - marginLeft - marginRight) / across;
  // Ticks fall on round numbers, so they may stand up to 1.6 times closer than was asked for.
  const tickRoom = 1.6 * TICK_CHARACTER * (lastDigits + 1);
  const tickCount = Math.min(Math.round(width / across / 100), Math.round(room / tickRoom));
  const isTilted = nameWidth * categories.length > room;
  const tiltHeight = isTilted ? Math.round(0.6 * nameWidth) : 0;
  // Several lines of facets are tall enough to share the cost of tilted names.
  const height = Math.max(heightFor(lines, width), heightFor(1, width) + tiltHeight);
  // Observable Plot leaves a tenth of each category's width empty, as padding.
  const band = isCategorical ? 0.9 * room / (categories.length + 0.1) : 0;
  const failed = results.flatMap((each) => failedMarks(spec, each));
  const dodge = dodgeOf(spec, all, band);
  const spans = result.series[spec.spans ?? ""] ?? [];
  const styles = stylesOf(spec, all);
  const domain = [...styles.keys()];
  const figure = Plot.plot({
    document: document as unknown as Document,
    width,
    height,
    marginLeft,
    marginRight,
    marginTop: isFaceted || spec.label !== undefined ? 48 : 24,
    marginBottom: 44 + tiltHeight,
    x: {
      label: spec.xLabel,
      insetLeft: spec.label === undefined ? 0 : 98,
      ...(isCategorical
        ? {
          type: spec.mark === "bar" ? "band" : "point",
          domain: categories,
          ...spec.wordsOf && { tickFormat: tickOf },
          tickRotate: isTilted ? -35 : 0,
        }
        : {
          ...numeric(spec.xScale === "log"),
          ticks: Math.max(2, tickCount),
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
    color: { type: "categorical", domain, range: [...styles.values()].map(({ colour }) => colour) },
    symbol: { domain, range: [...styles.values()].map(({ symbol }) => symbol) },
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
      // This mark draws nothing. It only extends the x axis to the points that have no value.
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
  // Observable Plot returns the `svg` element itself unless it adds a legend, which wraps it in a
  // `figure`.
  const svg = figure.tagName.toLowerCase() === "svg" ? figure : figure.querySelector("svg");
  if (svg === null) return null;
  const note = published.length > 0
    ? "dashed: published"
    : [overlay?.note, noteOn(spec, all, result)].filter(Boolean).join("; ");
  return standalone(
    svg.outerHTML,
    spec,
    styles,
    note,
    plotNotes(spec, result, overlay?.result),
    width,
  );
}

/**
 * Returns options that put the ticks of the x axis at the given values, if the axis is a short
 * range of whole numbers or is logarithmic. By default, the first would be labelled with fractions
 * and the second hardly at all.
 */
function ticksAtValues({ xScale }: PlotSpec, ticks: number[]): Plot.ScaleOptions {
  const isShort = ticks.every(Number.isInteger) && Math.max(...ticks) - Math.min(...ticks) < 10;
  return ticks.length <= 10 && (isShort || xScale === "log") ? { ticks, tickFormat: String } : {};
}

function nameIn({ wordsOf }: PlotSpec, column: string, cell: Cell): string {
  return `${wordsOf?.(column, cell)?.alone ?? cell}`;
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
  // The ticks use no SI prefixes, because an "m" for a thousandth would be misread as "ms" on most
  // axes.
  return isLog ? { type: "log", tickFormat: "~g", nice: true } : { type: "linear" };
}

/** Returns the style of each series that the rows have, in the order of the legend. */
function stylesOf({ color, styleOrder = [] }: PlotSpec, rows: readonly Row[]): Map<Cell, Style> {
  const names = color === undefined ? [] : distinct(rows, color);
  const order = [...new Set([...styleOrder, ...names])];
  return new Map(names.map((name) => [name, styleAt(order.indexOf(name))]));
}

/**
 * Wraps a drawn plot into a complete SVG with a title, a legend and notes. It removes the inline
 * style sheet, which a page's content security policy may forbid.
 */
function standalone(
  svg: string,
  spec: PlotSpec,
  styles: ReadonlyMap<Cell, Style>,
  noteText: string,
  footnotes: readonly string[],
  width: number,
): string {
  const entries = Array.from(
    styles,
    ([name, style]) => ({ name: nameIn(spec, spec.color ?? "", name), ...style }),
  );
  // The legend starts with the column's name, because values such as "yes" or "4" mean nothing
  // alone.
  const label = spec.color === undefined || spec.color === "line"
    ? ""
    : `${spec.colorAbout ?? spec.color}:`;
  const lines = layOut(label, entries.map(({ name }) => name.length), width);
  const legendHeight = entries.length === 0
    ? 0
    : 20 * (Math.max(...lines.map(({ line }) => line)) + 1) + 6;
  const height = Number(/height="(\d+)"/.exec(svg)?.[1] ?? HEIGHT);
  const titles = linesOf(spec.title, (width - 16) / TITLE_CHARACTER);
  // If the corner note does not fit beside the title, it gets its own line below the title.
  const isBeside =
    TITLE_CHARACTER * spec.title.length + TICK_CHARACTER * noteText.length < width - 16;
  const noteY = isBeside || noteText === "" ? 18 : 18 * (titles.length + 1);
  const notes = linesOf(noteText, (width - 16) / CHARACTER);
  const below = Math.max(noteY + 18 * (notes.length - 1), 18 * titles.length) - 18;
  const top = 30 + below + legendHeight;
  const legend = entries.map(({ name, colour, path }, i) => {
    const { line, left } = lines[i] as Placed;
    const y = 44 + below + 20 * line;
    const symbol = `<path d="${path}" fill="none" stroke="${colour}" stroke-width="2"/>`;
    return `<g transform="translate(${left + 6},${y - 4})">${symbol}</g>` +
      `<text x="${left + 18}" y="${y}">${escapeHtml(name)}</text>`;
  }).join("");
  const legendLabel = label === ""
    ? ""
    : `<text x="8" y="${44 + below}" fill-opacity="0.75">${escapeHtml(label)}</text>`;
  const inner = svg.replace(/<style>[\s\S]*?<\/style>/g, "")
    // ARIA labels are not allowed on the inner groups, so they are removed. The drawing as a whole
    // has a label.
    .replace(/ aria-[a-z]+="[^"]*"/g, "")
    // The axes inherit the size of their text.
    .replace(/ font-size="10"/, "")
    .replace(/^<svg/, `<svg y="${top}"`);
  const note = notes.map((line, i) => {
    const position = `x="${width - 8}" y="${noteY + 18 * i}"`;
    return `<text ${position} text-anchor="end">${escapeHtml(line)}</text>`;
  }).join("");
  const foot = footOf(footnotes, top + height, width);
  return `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${foot.bottom}" ` +
    `width="${width}" height="${foot.bottom}" role="img" aria-label="${escapeHtml(spec.title)}" ` +
    `font-family="system-ui, sans-serif" font-size="${FONT_SIZE}" fill="currentColor" color="#667">` +
    `<title>${escapeHtml(spec.title)}</title>` +
    titles.map((line, i) =>
      `<text x="8" y="${19 + 18 * i}" font-size="15" font-weight="600">${escapeHtml(line)}</text>`
    ).join("") +
    `${note}${legendLabel}${legend}${inner}${foot.svg}</svg>\n`;
}

/**
 * Lays out the notes below a plot, starting at the height `top`. They are repeated in a `desc`
 * element, because a screen reader skips the text inside an image.
 */
function footOf(
  notes: readonly string[],
  top: number,
  width: number,
): { svg: string; bottom: number } {
  if (notes.length === 0) return { svg: "", bottom: top };
  let svg = `<desc>${escapeHtml(notes.join(" "))}</desc>`;
  let y = top + 4;
  for (const note of notes) {
    for (const line of linesOf(note, (width - 16) / FOOTNOTE_CHARACTER)) {
      y += FOOTNOTE_HEIGHT;
      svg += `<text x="8" y="${y}">${escapeHtml(line)}</text>`;
    }
    y += 4;
  }
  return { svg, bottom: y + 2 };
}

/**
 * The approximate width of one character of the legend, in pixels, rounded up. The next three
 * constants give the same for the title, the axes and the footnotes.
 */
const CHARACTER = 8;
const TITLE_CHARACTER = 9;
const TICK_CHARACTER = 7.8;
const FOOTNOTE_CHARACTER = 7.2;

function linesOf(text: string, length: number): string[] {
  const most = Math.floor(length);
  return text.match(new RegExp(`\\S.{0,${most - 1}}(?= |$)|\\S{1,${most}}`, "gu")) ?? [];
}

interface Placed {
  readonly line: number;
  readonly left: number;
}

/**
 * Places the entries of the legend from left to right after its label, on as many lines as they
 * need.
 */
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
