/** The report of a run: first its findings, then the data, then how to repeat it. */
import type { ReportView, TableView } from "../../contract/run_api.ts";
import { CHECK_HEADS, checkRows, verdictOf } from "../../lib/experiments/report/verdict.ts";
import { formatCount, plural } from "../../lib/text/format.ts";
import { DataTable } from "../data_table.tsx";
import { PlotFigure } from "./plot_figure.tsx";
import { Fold, Lead, Notices } from "./result_parts.tsx";

interface ReportProps {
  readonly report: ReportView;
  /** The URL of the run's files, with a slash at the end. */
  readonly files: string;
  readonly command: string;
  /**
   * True if the experiment is user-defined. The command that repeats the run then needs the
   * experiment's file.
   */
  readonly isOwn: boolean;
}

export function Report({ report, files, command, isOwn }: ReportProps) {
  const { plots, tables, published, answer, points } = report;
  const checks = checkRows(report);
  const [firstPlot, ...otherPlots] = plots.map((plot) => (
    <PlotFigure
      key={plot.name}
      plot={plot}
      table={tables.find(({ name }) => name === plot.from)}
      files={files}
    />
  ));
  const [main, ...further] = report.summary.map(({ text, table }) => ({
    title: table.name,
    children: (
      <>
        <DataTable label={table.name} columns={table.heads} rows={table.rows} />
        {table.rowCount > table.rows.length && <p class="small">{extentOf(table)}</p>}
        {text !== "" && <p class="prose small">{text}</p>}
      </>
    ),
  }));
  return (
    <>
      {answer !== "" && <p class="bench-answer">{answer}</p>}
      <Notices of={report} />
      {points.done < points.total && (
        <p class="notice-line">
          Drawn from {points.done} of {plural(points.total, "point")}. Checks need all of them.
        </p>
      )}
      {main === undefined ? firstPlot : <Lead plot={firstPlot} {...main} />}
      {further.map((part) => <Fold key={part.title} {...part} />)}
      {otherPlots.length > 0 && (
        <Fold title="More plots">
          <div class="plots">{otherPlots}</div>
        </Fold>
      )}
      <Fold title="How to read it">
        <p class="prose">{report.reading}</p>
      </Fold>
      <Fold id="checks" title="Checks">
        <p>
          {verdictOf(report).text}. A check says what must hold if the experiment went right.
        </p>
        {checks.length > 0 && <DataTable label="Checks" columns={CHECK_HEADS} rows={checks} />}
      </Fold>
      {published !== null && (
        <Fold id="published" title="Published figures">
          <p class="prose">
            Source: {published.source}. {published.note}
          </p>
          <DataTable
            label="Published and measured figures"
            columns={published.table.heads}
            rows={published.table.rows}
          />
        </Fold>
      )}
      <Fold id="data" title="Data">
        {tables.map((table) => (
          <DataSection key={table.name} table={table} files={files} descriptions={report.columns} />
        ))}
        <h2 class="sub">Columns of rows</h2>
        <DataTable
          label="Meaning of the columns"
          columns={["name in the files", "meaning"]}
          rows={Object.entries(report.columns)}
        />
      </Fold>
      <Fold id="repeat" title="Download or repeat it">
        <p>This command repeats the run:</p>
        <pre
          class="curl"
          tabIndex={0}
          aria-label="The command that repeats the run"
        >{command}</pre>
        <ul>
          {isOwn && (
            <li>
              <a href={`${files}experiment.json`} download>Experiment as JSON</a>{" "}
              <small>the file that the command needs</small>
            </li>
          )}
          <li>
            <a href={`${files}report.html`}>Report as one HTML file</a>{" "}
            <small>needs no network; print it or send it</small>
          </li>
          <li>
            <a href={`${files}result.json`} download>Result as JSON</a>{" "}
            <small>everything that was measured, and how</small>
          </li>
          <li>
            <a href={`${files}rows.csv`} download>Rows as CSV</a>{" "}
            <small>for a spreadsheet or notebook</small>
          </li>
        </ul>
        <h2 class="sub">Parameters</h2>
        <DataTable
          label="Parameters"
          columns={["parameter", "value", "meaning"]}
          rows={report.parameters}
        />
        <h2 class="sub">Environment</h2>
        <DataTable label="Environment" columns={["fact", "value"]} rows={report.facts} />
      </Fold>
    </>
  );
}

interface DataSectionProps {
  readonly table: TableView;
  readonly files: string;
  readonly descriptions: Readonly<Record<string, string>>;
}

function DataSection({ table, files, descriptions }: DataSectionProps) {
  const { name, columns, heads, rows } = table;
  return (
    <section>
      <h2 class="sub">{name}</h2>
      <p class="small">
        {extentOf(table)}{" "}
        <a href={`${files}${name}.csv`} download aria-label={`Download ${name}.csv`}>
          {name}.csv
        </a>{" "}
        has all.
      </p>
      <DataTable
        label={name}
        columns={heads}
        rows={rows}
        descriptions={columns.map((column) => descriptions[column])}
      />
    </section>
  );
}

function extentOf({ rows, rowCount }: TableView): string {
  if (rowCount === rows.length) return `${plural(rowCount, "row")}.`;
  return `The first ${rows.length} of ${formatCount(rowCount)} rows.`;
}
