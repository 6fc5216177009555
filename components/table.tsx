/** The frame and the head of a table. Its user draws the rows. */
import type { ComponentChildren } from "preact";

interface Head {
  readonly title: ComponentChildren;
  readonly class?: string | undefined;
  /** What the column holds, shown as a tooltip. */
  readonly about?: string | undefined;
}

/** A string is a title alone. Null is the empty corner above the heads of the rows. */
type Column = Head | string | null;

/** A column that is set to the right. */
export function numberColumn(title: string, about?: string): Head {
  return { title, class: "number", about };
}

interface TableProps {
  /** Names the table. */
  readonly label: string;
  readonly class?: string;
  readonly caption?: string;
  readonly columns: readonly Column[];
  readonly children: ComponentChildren;
}

/** A table that scrolls in its own frame. */
export function Table({ label, class: look, caption, columns, children }: TableProps) {
  return (
    <div class="table-scroll" tabIndex={0} role="region" aria-label={label}>
      <table class={look}>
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
