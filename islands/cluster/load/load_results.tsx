/** What a load has measured so far: figures, plots over time, the histogram, and errors by kind. */
import { SecondaryButton } from "../../../components/buttons.tsx";
import { HistogramDrawing, seriesClass } from "../../../components/plots/histogram_drawing.tsx";
import { PlotFrame } from "../../../components/plots/plot_frame.tsx";
import { numberColumn, Table } from "../../../components/table.tsx";
import type { LoadFindings } from "../../../lib/experiments/load/load_run.ts";
import { describeCluster } from "../../../lib/experiments/load/loaded_cluster.ts";
import { measuredText } from "../../../lib/experiments/load/text.ts";
import type { LoadRunView } from "../../../contract/api.ts";
import { overlayOf } from "../../../components/plots/histogram.ts";
import { formatCount, formatMs, formatShare } from "../../../lib/text/format.ts";
import type { LoadModel } from "./load_model.ts";
import { LoadComparison } from "./load_comparison.tsx";
import { LoadTools } from "./load_tools.tsx";
import { TimePlots } from "./time_plots.tsx";

interface ResultsProps {
  readonly load: LoadModel;
  readonly run: LoadRunView;
  readonly clusterId: string;
}

export function LoadResults({ load, run, clusterId }: ResultsProps) {
  const { findings, state, failure } = run;
  const compared = load.compared.value;
  return (
    <section class="load-results" aria-label={`Load ${run.name}`}>
      <h3>
        {run.name} <span class="small load-state">{STATES[state]}</span>
      </h3>
      <p class="small">{describeCluster(run.cluster)}</p>
      {state === "running" && (
        <div class="load-running">
          <RunProgress run={run} />
          <SecondaryButton class="js-only" onClick={() => void load.stop(run.run)}>
            Stop
          </SecondaryButton>
        </div>
      )}
      {failure !== null && <p class="problem" role="alert">{failure}</p>}
      {findings !== null && (
        <>
          <Tiles run={run} findings={findings} />
          <Thresholds findings={findings} />
          <LatencyTable findings={findings} />
          {compared !== null && <LoadComparison run={run} compared={compared} />}
          <TimePlots run={run} compared={compared} clusterId={clusterId} />
          <LatencyHistogram run={run} compared={compared} clusterId={clusterId} />
          <Errors findings={findings} />
        </>
      )}
      {state !== "running" && <LoadTools load={load} run={run} />}
    </section>
  );
}

const STATES = { running: "running", done: "done", stopped: "stopped early", failed: "failed" };

function RunProgress({ run }: { readonly run: LoadRunView }) {
  const { value, max, text } = progressOf(run);
  return (
    <p class="run-progress">
      <progress value={value} max={max} aria-label={`Progress of ${run.name}`} />
      <span class="small">{text}</span>
    </p>
  );
}

function progressOf(run: LoadRunView): { value: number; max: number; text: string } {
  const { plan, filled, findings, done } = run;
  if (filled !== null) {
    const text = `writing the keys: ${formatCount(filled)} of ${formatCount(plan.keyCount)}`;
    return { value: filled, max: plan.keyCount, text };
  }
  if (plan.seconds === undefined) {
    const text = `${formatCount(done)} of ${formatCount(plan.count ?? 0)} requests`;
    return { value: done, max: plan.count ?? 1, text };
  }
  const last = findings?.points.at(-1);
  const value = last === undefined ? 0 : Math.round(last.atSeconds + last.seconds);
  const max = plan.seconds + plan.rampUpSeconds;
  return { value, max, text: `${value} of ${max} s` };
}

/** While it runs, the figures of the last second. */
function Tiles(
  { run, findings }: { readonly run: LoadRunView; readonly findings: LoadFindings },
) {
  const { all, points } = findings;
  const last = run.state === "running" ? points.at(-1) : undefined;
  const rate = last === undefined
    ? all.opsPerSecond
    : last.operations.reduce((sum, { ok }) => sum + ok, 0) / last.seconds;
  const errors = all.attempted - all.ok;
  const tiles = [
    ["requests/s", formatCount(rate)],
    ["median", all.p50Ms === null ? "–" : formatMs(all.p50Ms)],
    ["99th percentile", all.p99Ms === null ? "–" : formatMs(all.p99Ms)],
    ["errors", errors === 0 ? "0" : formatShare(errors / all.attempted)],
  ] as const;
  return (
    <dl class="load-tiles">
      {tiles.map(([name, text]) => (
        <div key={name} class={name === "errors" && errors > 0 ? "tile-bad" : ""}>
          <dt>{name}</dt>
          <dd>{text}</dd>
        </div>
      ))}
    </dl>
  );
}

function Thresholds({ findings: { thresholds } }: { readonly findings: LoadFindings }) {
  if (thresholds.length === 0) return null;
  return (
    <ul class="plain load-thresholds">
      {thresholds.map((each) => (
        <li key={each.text} class={each.passed ? "threshold-ok" : "threshold-bad"}>
          {each.passed ? "✓" : "✗"} <code>{each.text}</code> {measuredText(each)}
        </li>
      ))}
    </ul>
  );
}

function LatencyTable({ findings: { operations } }: { readonly findings: LoadFindings }) {
  const columns = [
    ["mean", "meanMs"],
    ["median", "p50Ms"],
    ["95th percentile", "p95Ms"],
    ["99th", "p99Ms"],
    ["99.9th", "p999Ms"],
    ["largest", "maxMs"],
  ] as const;
  const heads = ["latency, ms", ...columns.map(([title]) => numberColumn(title))];
  return (
    <Table label="Latencies" class="load-latencies" columns={heads}>
      {operations.map((figures) => (
        <tr key={figures.operation}>
          <th scope="row">{figures.operation}</th>
          {columns.map(([title, field]) => (
            <td key={title} class="number">{plainMs(figures[field])}</td>
          ))}
        </tr>
      ))}
    </Table>
  );
}

/** Three digits; the table's head has the unit. */
function plainMs(ms: number | null): string {
  if (ms === null) return "–";
  return ms >= 100 ? formatCount(ms) : ms.toPrecision(3);
}

function LatencyHistogram(
  { run, compared, clusterId }: Omit<ResultsProps, "load"> & {
    readonly compared: LoadRunView | null;
  },
) {
  const overlay = overlayOf(run, compared);
  if (overlay === null) return null;
  return (
    <PlotFrame
      title="Distribution of the latencies"
      fileName={`${clusterId}-load-${run.run}-latency`}
      isLive={run.state === "running"}
      level={4}
      caption={`Share of the acknowledged requests, in steps of ${
        formatMs(overlay.binMs)
      }. The last step has all slower ones.`}
      columns={["from, ms", "to, ms", ...overlay.series.map((one) => `${one.label}, %`)]}
      rows={overlay.bins.map((bin, i) => [
        bin.fromMs,
        bin.toMs === Infinity ? "or more" : bin.toMs,
        ...overlay.series.map((one) => Number(((one.shares[i] ?? 0) * 100).toFixed(3))),
      ])}
    >
      <ul class="small plain legend">
        {overlay.series.map((one) => (
          <li key={one.label}>
            <svg width="18" height="12" aria-hidden="true">
              <g class={seriesClass(one)}>
                <rect x="0.5" y="0.5" width="17" height="11" />
              </g>
            </svg>{" "}
            {one.label}
          </li>
        ))}
      </ul>
      <HistogramDrawing overlay={overlay} />
    </PlotFrame>
  );
}

function Errors({ findings }: { readonly findings: LoadFindings }) {
  const { errors, absent, missed } = findings;
  if (errors.length === 0 && absent === 0 && missed === 0) return null;
  return (
    <>
      {errors.length > 0 && (
        <>
          <h4>Errors by kind</h4>
          <ul class="plain load-errors">
            {errors.map(({ code, count, example }) => (
              <li key={code}>
                <strong>{formatCount(count)}</strong> {code}
                {example !== "" && <span class="small">{example}</span>}
              </li>
            ))}
          </ul>
        </>
      )}
      {absent > 0 && <p class="small">{formatCount(absent)} gets found no value.</p>}
      {missed > 0 && (
        <p class="small">{formatCount(missed)} reads missed a key that had been written.</p>
      )}
    </>
  );
}
