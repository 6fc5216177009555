import type { Cell, Row } from "../tables/rows.ts";

/** Tables behind the plots, by name. */
export type Series = { readonly [name: string]: readonly Row[] };

/** How to draw rows. Plots are data, so they can be drawn wherever the rows are. */
export interface PlotSpec {
  /** Also the name of the file. */
  readonly name: string;
  readonly title: string;
  /** "rows", or the name of a series. */
  readonly from: string;
  /** `steps` are the buckets of a histogram, which reach from `x` to `x2`. */
  readonly mark: "line" | "dot" | "bar" | "steps";
  readonly x: string;
  readonly x2?: string;
  readonly y: string;
  /**
   * The column with one colour for each value, and the column with one small plot for each value.
   */
  readonly color?: string;
  /** What the colours are, where the name of their column does not say it. */
  readonly colorAbout?: string;
  readonly facet?: string;
  /** Further columns that split the small plots. */
  readonly subfacets?: readonly string[];
  /** The numeric column in whose order a line joins its rows, if not `x`. */
  readonly along?: string;
  /** The settings of each point of the grid, by its number. A line breaks where one has no row. */
  readonly points?: readonly Row[];
  /** False for a row that cannot have the figure, as puts have no `stale`. Such a row is no gap. */
  readonly applies?: (row: Row) => boolean;
  /** A row's point in words, for notes. Without it, the facet, the colour and `x` name the point. */
  readonly placeOf?: (row: Row) => string;
  /**
   * For a figure of successful operations alone: a row for each point, with the columns that name
   * it and `served` in %. A row without the column `x` stands for a whole curve.
   */
  readonly served?: (rows: readonly Row[], series: Series) => readonly Row[];
  /** The rows may have the intervals and marks of `report/estimates.ts`, which are drawn. */
  readonly estimates?: true;
  /** With `estimates`: the number of a row's point, which its mark has as `data-point`. */
  readonly pointOf?: (row: Row) => number;
  /** A series of things that have a `label`, and last `from` one x `to` another. They are shaded. */
  readonly spans?: string;
  readonly xLabel: string;
  readonly yLabel: string;
  readonly xScale?: "linear" | "log" | "point";
  readonly yScale?: "linear" | "log";
  readonly yDomain?: readonly [number, number];
  /** For figures near their limit: the y axis ends there, and begins at the lowest one. */
  readonly yTop?: number;
  /** Also draw the published figures, as hollow marks. They have the same columns. */
  readonly published?: boolean;
  /** The parameters that the published figures hold for, besides the reference's keys. */
  readonly publishedFor?: { readonly [parameter: string]: Cell };
  /** The words above the highest mark at each x. */
  readonly label?: (row: Row) => string;
  /** Vertical lines: what happened at that x. */
  readonly moments?: readonly { readonly at: number; readonly label: string }[];
}
