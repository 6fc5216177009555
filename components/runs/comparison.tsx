/** Two runs of an experiment: their plots over each other, and what differs. */
import type { ComparisonView, RunView } from "../../contract/run_api.ts";
import { formatAbout, formatCount, plural } from "../../lib/text/format.ts";
import { DataTable } from "../data_table.tsx";
import { PlotFigure } from "./plot_figure.tsx";
import { RunSettings, RunStateMark, Verdict } from "./run_parts.tsx";

interface ComparisonProps {
  readonly a: RunView;
  readonly b: RunView;
  readonly comparison: ComparisonView;
}

export function Comparison({ a, b, comparison }: ComparisonProps) {
  const { plots, parameters, shared, figures, compared, onlyA, onlyB } = comparison;
  return (
    <>
      <header class="lede lede-wide">
        <p class="crumb">
          <a href="/experiments">Experiments</a> / <a href={a.links.experiment}>{a.experiment}</a>
        </p>
        <h1>Runs {a.id} and {b.id}</h1>
        <p>{a.title}</p>
      </header>
      <div class="compared-runs">
        <RunCard run={a} line="solid" />
        <RunCard run={b} line="dashed" />
      </div>
      <section aria-labelledby="parameters-title">
        <h2 id="parameters-title">Different parameters</h2>
        {parameters.length === 0
          ? <p class="empty">None: both runs have the same parameters.</p>
          : (
            <DataTable
              label="Parameters of both runs"
              columns={["parameter", `run ${a.id}`, `run ${b.id}`]}
              rows={parameters.map((each) => [each.name, each.a, each.b])}
            />
          )}
        {shared.length > 0 && (
          <p class="run-settings">
            The same in both runs: {shared.map(([name, value], i) => (
              <span key={name}>
                {i > 0 && ", "}
                <code>{name}={value}</code>
              </span>
            ))}
          </p>
        )}
      </section>
      <section aria-labelledby="plots-title">
        <h2 id="plots-title">Plots</h2>
        <div class="plots">
          {plots.map((plot) => <PlotFigure key={plot.name} plot={plot} />)}
        </div>
      </section>
      <section aria-labelledby="figures-title">
        <h2 id="figures-title">Different figures</h2>
        <p>
          {compared === 0
            ? "The runs have no row in common."
            : figures.rowCount === 0
            ? `All ${formatCount(compared)} figures that both runs have are equal.`
            : `${formatCount(figures.rowCount)} of ${
              plural(compared, "figure")
            } that both runs have ` +
              `differ: those in the plots first, the largest change from run ${a.id} to run ${b.id} at the top.`}
          {figures.rowCount > figures.rows.length && ` The first ${figures.rows.length} are shown.`}
          {onlyA + onlyB > 0 &&
            ` Rows that only one run has: ${onlyA} in run ${a.id}, ${onlyB} in run ${b.id}.`}
        </p>
        {figures.rows.length > 0 && (
          <DataTable label="Figures of both runs" columns={figures.heads} rows={figures.rows} />
        )}
      </section>
    </>
  );
}

function RunCard({ run, line }: { readonly run: RunView; readonly line: "solid" | "dashed" }) {
  return (
    <section class="compared-run">
      <h2>
        <a href={`/runs/${run.id}`}>Run {run.id}</a>
        <svg class={`line-sample line-${line}`} width="34" height="8" aria-hidden="true">
          <path d="M0 4H34" />
        </svg>
        <span class="small">{line} lines</span>
      </h2>
      <p>
        <RunStateMark state={run.state} /> <Verdict of={run} />
      </p>
      <p>
        <RunSettings run={run} />, took {formatAbout(run.durationMs)}
      </p>
    </section>
  );
}
