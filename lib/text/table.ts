/** Lays out tables as aligned text for a terminal. */

type Rows = readonly (readonly string[])[];

/** Pads each cell to the width of its column. `isRight` picks the columns that align to the right. */
export function paddedCells(rows: Rows, isRight?: (column: number) => boolean): string[][] {
  const widths: number[] = [];
  for (const row of rows) {
    for (const [i, cell] of row.entries()) widths[i] = Math.max(widths[i] ?? 0, cell.length);
  }
  return rows.map((row) =>
    widths.map((width, i) => {
      const cell = row[i] ?? "";
      return isRight?.(i) ? cell.padStart(width) : cell.padEnd(width);
    })
  );
}

/**
 * Returns a line of text for each row, with two spaces between the columns. An empty first cell
 * indents a row.
 */
export function tableLines(rows: Rows, isRight?: (column: number) => boolean): string[] {
  return paddedCells(rows, isRight).map((cells) => cells.join("  ").trimEnd());
}
