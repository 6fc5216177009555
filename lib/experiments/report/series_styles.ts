/**
 * Gives each series of a plot its *style*: a colour and a symbol. A series has a place in a list,
 * and the place decides the style. Plots that share the list draw a series in the same way.
 */
import type { Cell, PlotSpec } from "../experiment.ts";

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

/** Observable Plot's stroked symbols, each with the SVG path that stands for it in a legend. */
const SYMBOLS = [
  { symbol: "circle", path: "M-4,0a4,4 0 1,0 8,0a4,4 0 1,0 -8,0" },
  { symbol: "plus", path: "M-5,0H5M0,-5V5" },
  { symbol: "times", path: "M-4,-4L4,4M-4,4L4,-4" },
  { symbol: "triangle2", path: "M0,-5L4.5,3.5H-4.5Z" },
  { symbol: "asterisk", path: "M0,-5V5M-4.5,-2.5L4.5,2.5M-4.5,2.5L4.5,-2.5" },
  { symbol: "square2", path: "M-4,-4H4V4H-4Z" },
  { symbol: "diamond2", path: "M0,-5L5,0L0,5L-5,0Z" },
] as const;

export type Style = typeof SYMBOLS[number] & { readonly colour: string };

/** The `styleOrder` that a page has last used for each column. */
export type PageStyles = ReadonlyMap<string, readonly Cell[]>;

export function styleAt(place: number = 0): Style {
  const colour = COLOURS[place % COLOURS.length] as string;
  return { ...SYMBOLS[place % SYMBOLS.length] as typeof SYMBOLS[number], colour };
}

/**
 * Returns the plots of a page with the styles that their series had `earlier`, and the styles to
 * pass for the page's next drawing.
 */
export function withPageStyles(
  plots: readonly PlotSpec[],
  earlier: PageStyles,
): { plots: PlotSpec[]; styles: PageStyles } {
  const styles = new Map(earlier);
  for (const [column, own] of Map.groupBy(plots, ({ color = "" }) => color)) {
    const shown = own.flatMap(({ styleOrder = [] }) => styleOrder);
    styles.set(column, withPlaces(earlier.get(column) ?? [], [...new Set(shown)]));
  }
  // A page may have more series than colours. A plot with few of them still gets distinct colours.
  const styled = plots.map((plot) => ({
    ...plot,
    styleOrder: withPlaces(styles.get(plot.color ?? "") ?? [], plot.styleOrder ?? []),
  }));
  return { plots: styled, styles };
}

/**
 * Returns `order` with a place for each series that is `shown`. A series that is gone keeps its
 * place, in case it returns, until another series needs the colour.
 */
function withPlaces(order: readonly Cell[], shown: readonly Cell[]): Cell[] {
  const room = COLOURS.length * Math.max(1, Math.ceil(shown.length / COLOURS.length));
  const next = order.slice(0, room);
  for (const series of shown.filter((each) => !next.includes(each))) {
    const free = next.length < room ? next.length : next.findIndex((each) => !shown.includes(each));
    next[free] = series;
  }
  return next;
}
