/** The types of the tables that results and reports are made of. */

export type Cell = string | number | boolean | null;
/** One row of a table: its cells, keyed by the names of their columns. */
export type Row = { readonly [column: string]: Cell };

/**
 * A summary table of a report, shown after the first plot. Its column names are written for people,
 * and include their units.
 */
export interface SummaryPart {
  readonly title: string;
  /**
   * An explanation that is shown with the table. It is computed from the result, and may be empty.
   */
  readonly text: string;
  readonly rows: readonly Row[];
}
