/** Tables as data. */

export type Cell = string | number | boolean | null;
/** One row of a table, by column. */
export type Row = { readonly [column: string]: Cell };

/** A table after a report's first plot. Its columns are named for a reader, with their units. */
export interface SummaryPart {
  readonly title: string;
  /** Computed from the result; may be empty. */
  readonly text: string;
  readonly rows: readonly Row[];
}
