/**
 * The parts of every result page: notices, a plot beside the main table, and collapsible sections.
 */
import type { ComponentChildren } from "preact";
import { type Checked, noticesOf } from "../../lib/experiments/report/verdict.ts";

export function Notices({ of, prefix }: { readonly of: Checked; readonly prefix?: string }) {
  return <>{noticesOf(of).map((text) => <p key={text} class="notice-line">{prefix}{text}</p>)}</>;
}

interface PartProps {
  readonly title: string;
  readonly children: ComponentChildren;
}

/**
 * Shows the main plot beside the main table. `title` is the table's heading, and `children` is the
 * table.
 */
export function Lead({ plot, title, children }: PartProps & { readonly plot: ComponentChildren }) {
  return (
    <div class="report-lead">
      {plot}
      <section>
        <h2 class="sub">{title}</h2>
        {children}
      </section>
    </div>
  );
}

export function Fold({ title, id, children }: PartProps & { readonly id?: string }) {
  return (
    <details class="report-fold">
      <summary>{title}</summary>
      <div id={id}>{children}</div>
    </details>
  );
}
