/** A plot of a result, with its data and its downloads. */
import type { PlotView, TableView } from "../../contract/run_api.ts";
import { DataTable } from "../data_table.tsx";
import { QuietButton } from "../buttons.tsx";
import { savePng, saveText } from "../save_file.ts";
import { toCsv } from "../../lib/tables/csv.ts";

interface PlotFigureProps {
  readonly plot: PlotView;
  readonly table?: TableView | undefined;
  /** The URL of the run's files. Without it, the page makes the files. */
  readonly files?: string | undefined;
  /** The page has no island, so buttons would do nothing. */
  readonly isStatic?: boolean;
}

export function PlotFigure({ plot, table, files, isStatic }: PlotFigureProps) {
  const { name, title, svg, narrowSvg, from } = plot;
  const button = (kind: string, save: (file: string) => void) => (
    <QuietButton
      class="js-only"
      aria-label={`Download ${kind}: ${title}`}
      onClick={() => save(`${name}.${kind.toLowerCase()}`)}
    >
      {kind}
    </QuietButton>
  );
  return (
    <figure class="plot-frame report-plot">
      {/* The server draws the plot and escapes its text. */}
      <div class="plot-wide" dangerouslySetInnerHTML={{ __html: svg }} />
      <div class="plot-narrow" dangerouslySetInnerHTML={{ __html: narrowSvg }} />
      <div class="row plot-tools">
        {table === undefined ? <span /> : (
          <details>
            <summary>Table of this data</summary>
            <DataTable label={`${title}: its data`} columns={table.heads} rows={table.rows} />
          </details>
        )}
        <span class="downloads" hidden={isStatic}>
          {files === undefined
            ? (
              <>
                {table &&
                  button(
                    "CSV",
                    (file) => saveText(toCsv(table.heads, table.rows), file, "text/csv"),
                  )}
                {button("SVG", (file) => saveText(svg, file, "image/svg+xml"))}
              </>
            )
            : (
              <>
                <a href={`${files}${from}.csv`} download aria-label={`Download CSV: ${title}`}>
                  CSV
                </a>
                <a href={`${files}${name}.svg`} download aria-label={`Download SVG: ${title}`}>
                  SVG
                </a>
              </>
            )}
          {button("PNG", (file) => void savePng(svg, file))}
        </span>
      </div>
    </figure>
  );
}
