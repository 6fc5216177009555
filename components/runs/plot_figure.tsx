/** Shows one plot of a result, with a table of its data and links to download it. */
import type { JSX } from "preact";
import type { PlotView, TableView } from "../../contract/run_api.ts";
import { DataTable } from "../data_table.tsx";
import { QuietButton } from "../buttons.tsx";
import { savePng, saveText } from "../save_file.ts";

interface PlotFigureProps {
  readonly plot: PlotView;
  readonly table?: TableView | undefined;
  /** The base URL of the run's files, from which a browser without scripts downloads the plot. */
  readonly files?: string | undefined;
}

export function PlotFigure({ plot, table, files }: PlotFigureProps): JSX.Element {
  const { name, title, svg, narrowSvg, from, csv } = plot;
  const download = (kind: string, save: (file: string) => void, served?: string): JSX.Element => {
    const shared = {
      "aria-label": `Download ${kind}: ${title}`,
      onClick(event: Event): void {
        event.preventDefault();
        save(`${name}.${kind.toLowerCase()}`);
      },
    };
    return files === undefined || served === undefined
      ? <QuietButton class="js-only" {...shared}>{kind}</QuietButton>
      : <a href={files + served} download {...shared}>{kind}</a>;
  };
  return (
    <figure class="plot-frame report-plot">
      {/* Inserting the SVG as HTML is safe: the code that draws the plot escapes all text. */}
      <div class="plot-wide" dangerouslySetInnerHTML={{ __html: svg }} />
      <div class="plot-narrow" dangerouslySetInnerHTML={{ __html: narrowSvg }} />
      <div class="row plot-tools">
        {table === undefined ? <span /> : (
          <details>
            <summary>Table of this data</summary>
            <DataTable label={`${title}: its data`} columns={table.heads} rows={table.rows} />
          </details>
        )}
        <span class="downloads">
          {download("CSV", (file) => saveText(csv, file, "text/csv"), `${from}.csv`)}
          {download("SVG", (file) => saveText(svg, file, "image/svg+xml"), `${name}.svg`)}
          {download("PNG", (file) => void savePng(svg, file))}
        </span>
      </div>
    </figure>
  );
}
