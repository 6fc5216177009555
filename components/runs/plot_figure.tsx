/** A plot of a result, with its data and its downloads. */
import type { PlotView, TableView } from "../../contract/run_api.ts";
import { DataTable } from "../data_table.tsx";

interface PlotFigureProps {
  readonly plot: PlotView;
  readonly table?: TableView | undefined;
  /** Without it there is nothing to download. */
  readonly files?: string | undefined;
}

export function PlotFigure({ plot, table, files }: PlotFigureProps) {
  const { name, title, svg, narrowSvg, from } = plot;
  return (
    <figure class="plot-frame report-plot">
      {/* The server draws the plot and escapes its text. */}
      <div class="plot-wide" dangerouslySetInnerHTML={{ __html: svg }} />
      <div class="plot-narrow" dangerouslySetInnerHTML={{ __html: narrowSvg }} />
      {files !== undefined && (
        <div class="row plot-tools">
          {table === undefined ? <span /> : (
            <details>
              <summary>Table of this data</summary>
              <DataTable label={`${title}: its data`} columns={table.heads} rows={table.rows} />
            </details>
          )}
          <span class="downloads">
            <a href={`${files}${name}.svg`} download aria-label={`Download SVG: ${title}`}>SVG</a>
            <a href={`${files}${from}.csv`} download aria-label={`Download CSV: ${title}`}>CSV</a>
          </span>
        </div>
      )}
    </figure>
  );
}
