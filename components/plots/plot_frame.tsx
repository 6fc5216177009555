/**
 * The frame of a drawing that the page renders itself, such as the ring: a title, a caption, the
 * drawing, a table of its data, and downloads of the drawing (SVG) and the data (CSV, the same rows
 * as the table). The plots of results use `PlotFigure` instead.
 */
import type { ComponentChildren } from "preact";
import { useRef } from "preact/hooks";
import { QuietButton } from "../buttons.tsx";
import { toCsv } from "../../lib/tables/csv.ts";
import { DataTable } from "../data_table.tsx";
import { saveSvg, saveText } from "../save_file.ts";

interface PlotFrameProps {
  readonly title: string;
  /** A one-line description of what the plot shows. */
  readonly caption: ComponentChildren;
  /** The name of the downloaded files, without extension. */
  readonly fileName: string;
  readonly columns: readonly string[];
  readonly rows: readonly (readonly (string | number)[])[];
  readonly children: ComponentChildren;
  /** The level of the title's heading element, h2 or h3, to suit the page. The default is 3. */
  readonly level?: 2 | 3;
}

export function PlotFrame(props: PlotFrameProps) {
  const { title, caption, fileName, columns, rows, children, level = 3 } = props;
  const figure = useRef<HTMLElement>(null);
  const Heading = `h${level}` as "h2" | "h3";
  const save = () => {
    const svg = figure.current?.querySelector<SVGSVGElement>("svg.plot");
    if (svg) saveSvg(svg, `${fileName}.svg`);
  };
  return (
    <figure class="plot-frame" ref={figure}>
      <figcaption>
        <Heading>{title}</Heading>
        <p class="small">{caption}</p>
      </figcaption>
      {children}

      <div class="row plot-tools">
        <details>
          <summary>Table of this data</summary>
          <DataTable label={`${title}: its data`} columns={columns} rows={rows} />
        </details>
        <span class="downloads js-only">
          <QuietButton onClick={save} aria-label={`Download SVG: ${title}`}>
            Download SVG
          </QuietButton>
          <QuietButton
            onClick={() => saveText(toCsv(columns, rows), `${fileName}.csv`, "text/csv")}
            aria-label={`Download CSV: ${title}`}
          >
            Download CSV
          </QuietButton>
        </span>
      </div>
    </figure>
  );
}
