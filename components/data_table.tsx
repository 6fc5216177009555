/** A table of data that scrolls in its own frame. Columns of numbers are right-aligned. */
import type { VNode } from "preact";
import { TableHead } from "./table.tsx";

type TableCell = string | number | boolean | null | VNode;

interface DataTableProps {
  /** The table's accessible name. */
  readonly label: string;
  readonly columns: readonly string[];
  readonly rows: readonly (readonly TableCell[])[];
  /** A description of each column, shown as the tooltip of its header. */
  readonly descriptions?: readonly (string | undefined)[];
}

export function DataTable({ label, columns, rows, descriptions = [] }: DataTableProps) {
  const isNumeric = columns.map((_, i) => rows.every((row) => typeof (row[i] ?? 0) === "number"));
  const kind = (i: number) => isNumeric[i] === true ? "number" : undefined;
  const heads = columns.map((title, i) => ({ title, class: kind(i), about: descriptions[i] }));
  return (
    <div class="table-scroll data-table" tabIndex={0} role="region" aria-label={label}>
      <table>
        <TableHead columns={heads} />
        <tbody>
          {rows.map((row, i) => (
            <tr key={i}>
              {row.map((cell, j) => <td key={j} class={kind(j)}>{shown(cell)}</td>)}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

function shown(cell: TableCell): string | VNode {
  if (typeof cell === "object") return cell ?? "–";
  if (typeof cell !== "number" || Number.isInteger(cell)) return `${cell}`;
  return `${Number(cell.toPrecision(5))}`;
}
