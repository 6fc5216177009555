/** What the readers of `kv load` have in common. */

/** The columns, or the fields of JSON lines, that the user has chosen. */
export interface Columns {
  readonly key: string;
  /** The column to store. Without one, the whole row is stored as JSON. */
  readonly value?: string;
}

/** Where a row is in the file's text. A row of CSV may have several lines. */
export interface Row {
  /** The number of the row's first line, counted from 1. */
  readonly line: number;
  readonly start: number;
  readonly end: number;
}

export interface Entry {
  readonly key: string;
  readonly value: string;
  readonly isJson: boolean;
}

/**
 * Reads the rows of one text. A caller can keep a row's place and read its entry again later, as
 * the entries of a large file take several times its size.
 */
export interface RowReader {
  /** Calls `visit` for each row that is not empty, with its entry or the reason why it is bad. */
  scan(visit: (row: Row, entry: Entry | string) => void): void;
  /** Returns the entry of a row that {@link scan} has found good. */
  entryAt(row: Row): Entry;
}
