/** A plot of a result, with its data and its downloads. */
import type { PlotView, TableView } from "../../contract/run_api.ts";
import { DataTable } from "../data_table.tsx";
import { QuietButton } from "../buttons.tsx";
import { savePng, saveText } from "../save_file.ts";

interface PlotFigureProps {
  readonly plot: PlotView;
  readonly table?: TableView | undefined;
  /** The URL of the run's files. Without it, only the picture can be saved. */
  readonly files?: string | undefined;
  /** The page has no island, so buttons would do nothing. */
  readonly isStatic?: boolean;
}

export function PlotFigure({ plot, table, files, isStatic }: PlotFigureProps) {
  const { name, title, svg, narrowSvg, from } = plot;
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
              <QuietButton
                class="js-only"
                aria-label={`Download SVG: ${title}`}
                onClick={() => saveText(svg, `${name}.svg`, "image/svg+xml")}
              >
                SVG
              </QuietButton>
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
          <QuietButton
            class="js-only"
            aria-label={`Download PNG: ${title}`}
            onClick={() => void savePng(svg, `${name}.png`)}
          >
            PNG
          </QuietButton>
        </span>
      </div>
    </figure>
  );
}
