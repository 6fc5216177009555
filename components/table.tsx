/** The scrolling frame and the header row of a table. The caller renders the other rows. */
import type { ComponentChildren } from "preact";

interface Head {
  readonly title: ComponentChildren;
  readonly class?: string | undefined;
  /** A description of the column, shown as a tooltip. */
  readonly about?: string | undefined;
}

/**
 * A column's header. A string is just a title. Null is the empty corner cell above the row headers.
 */
type Column = Head | string | null;

/** Returns the header of a right-aligned column of numbers. */
export function numberColumn(title: string, about?: string): Head {
  return { title, class: "number", about };
}

interface TableProps {
  /** The table's accessible name. */
  readonly label: string;
  readonly class?: string;
  readonly caption?: string;
  readonly columns: readonly Column[];
  readonly children: ComponentChildren;
}

/** A table that scrolls in its own frame. */
export function Table({ label, class: className, caption, columns, children }: TableProps) {
  return (
    <div class="table-scroll" tabIndex={0} role="region" aria-label={label}>
      <table class={className}>
        {caption !== undefined && <caption class="small">{caption}</caption>}
        <TableHead columns={columns} />
        <tbody>{children}</tbody>
      </table>
    </div>
  );
}

export function TableHead({ columns }: { readonly columns: readonly Column[] }) {
  const cells = columns.map((column, i) => {
    if (column === null) return <td key={i} />;
    const head: Head = typeof column === "string" ? { title: column } : column;
    return <th key={i} scope="col" class={head.class} title={head.about}>{head.title}</th>;
  });
  return (
    <thead>
      <tr>{cells}</tr>
    </thead>
  );
}
