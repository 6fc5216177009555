/**
 * The page that compares two runs of an experiment: it overlays their plots, and lists what
 * differs.
 */
import type { ComparisonView, RunView } from "../contract/run_api.ts";
import { formatAbout, formatCount, plural } from "../lib/text/format.ts";
import { DataTable } from "../components/data_table.tsx";
import { Frame } from "../components/runs/frame.tsx";
import { PlotFigure } from "../components/runs/plot_figure.tsx";
import { Fold, Lead, Notices } from "../components/runs/result_parts.tsx";
import { RunSettings, RunStateMark, Verdict } from "../components/runs/run_parts.tsx";

interface ComparisonProps {
  readonly a: RunView;
  readonly b: RunView;
  readonly comparison: ComparisonView;
}

export default function ComparisonPage({ a, b, comparison }: ComparisonProps) {
  const { plots, parameters, shared, figures, onlyA, onlyB } = comparison;
  const [firstPlot, ...otherPlots] = plots.map((plot) => (
    <PlotFigure
      key={plot.name}
      plot={plot}
    />
  ));
  return (
    <Frame
      title={
        <>
          Runs {a.id} and {b.id} of <a href={a.links.experiment}>{a.title}</a>
        </>
      }
    >
      {[a, b].map((run) => (
        <p key={run.id} class="run-line small">
          <a href={`/runs/${run.id}`}>Run {run.id}</a> <RunStateMark state={run.state} />{" "}
          <Verdict of={run} /> <RunSettings run={run} /> took {formatAbout(run.durationMs)}
        </p>
      ))}
      <div class="bench-result">
        <p class="bench-answer">
          {differenceSentence(comparison)}
          {onlyA + onlyB > 0 &&
            ` Rows that only one run has: ${onlyA} in run ${a.id}, ${onlyB} in run ${b.id}.`}
        </p>
        <Notices of={{ ...a, warnings: comparison.warnings.a }} prefix={`Run ${a.id}: `} />
        <Notices of={{ ...b, warnings: comparison.warnings.b }} prefix={`Run ${b.id}: `} />
        {figures.rowCount === 0
          ? <div class="plots">{firstPlot}</div>
          : (
            <Lead plot={firstPlot} title="Different figures">
              <DataTable label="Figures of both runs" columns={figures.heads} rows={figures.rows} />
              <p class="small">
                Those in the plots come first, with the largest change at the top.
                {figures.rowCount > figures.rows.length &&
                  ` The first ${figures.rows.length} are shown.`}
              </p>
            </Lead>
          )}
        {otherPlots.length > 0 && (
          <Fold title="More plots">
            <div class="plots">{otherPlots}</div>
          </Fold>
        )}
        <Fold id="parameters" title="Different parameters">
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
        </Fold>
      </div>
    </Frame>
  );
}

function differenceSentence(
  { compared, figures: { rowCount, heads, rows: [first] } }: ComparisonView,
): string {
  if (compared === 0) return "The runs have no row in common.";
  if (first === undefined) {
    return `All ${formatCount(compared)} figures that both runs have are equal.`;
  }
  // The last four cells of a row are the figure's name, both values and the change. The rest are
  // its settings.
  const place = first.slice(0, -4).map((value, i) => `${heads[i]}: ${value}`).join("; ");
  const [figure, a, b] = first.slice(-4).map((value) => value ?? "missing");
  const where = place === "" ? "" : ` (${place})`;
  return `“${figure}” is ${a} in ${heads.at(-3)} and ${b} in ${heads.at(-2)}${where}. ` +
    `In all, ${formatCount(rowCount)} of ${plural(compared, "figure")} differ.`;
}
