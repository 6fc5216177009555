/**
 * Shows a load test's results so far: a summary, warnings, a plot and a table. Further details are
 * collapsed.
 */
import { useSignal } from "@preact/signals";
import { useEffect, useRef } from "preact/hooks";
import { SecondaryButton } from "../../../components/buttons.tsx";
import { DataTable } from "../../../components/data_table.tsx";
import type { LoadRunView } from "../../../contract/api.ts";
import { loadAnswer, loadTable, loadWarnings, thresholdText } from "../../../lib/load/answer.ts";
import { describeCluster } from "../../../lib/load/loaded_cluster.ts";
import { LOAD_READING, mainPlotOf } from "../../../lib/load/plots.ts";
import { formatCount } from "../../../lib/text/format.ts";
import type { LoadModel } from "./load_model.ts";
import { LoadPlot } from "./load_plot.tsx";
import {
  isMeasured,
  type MeasuredLoad,
  ratioAnswer,
  ratioTable,
  settingsTable,
} from "./load_tables.ts";
import { LoadTools } from "./load_tools.tsx";

interface ResultsProps {
  readonly load: LoadModel;
  readonly run: LoadRunView;
  /** True if the "Load" tab is visible. No plot is drawn while it is hidden. */
  readonly isSeen: boolean;
}

export function LoadResults({ load, run, isSeen }: ResultsProps) {
  const { state, failure } = run;
  const compared = isMeasured(load.compared.value) ? load.compared.value : null;
  const head = useRef<HTMLDivElement>(null);
  // The results are scrolled into view, because the user selects runs in a table below them.
  useEffect(() => {
    if (isSeen) head.current?.scrollIntoView({ block: "nearest" });
  }, [run.run, compared?.startedAt]);
  return (
    <section class="load-results" aria-label={`Load ${run.name}`}>
      <div class="row load-head" ref={head}>
        <h3>
          {run.name} <span class="small load-state">{STATES[state]}</span>
        </h3>
        <span class="small">{describeCluster(run.cluster)}</span>
        {state === "running" && (
          <>
            <RunProgress run={run} />
            <SecondaryButton class="js-only" onClick={() => void load.stop(run.run)}>
              Stop
            </SecondaryButton>
          </>
        )}
      </div>
      {failure !== null && <p class="problem" role="alert">{failure}</p>}
      {isMeasured(run) && (
        <>
          <Summary run={run} compared={compared} isSeen={isSeen} />
          <p class="no-js-only">
            The plots are in <a href={load.fileUrl(run.run, "report.html")}>the report</a>.
          </p>
          <Folds run={run} compared={compared} isSeen={isSeen} />
        </>
      )}
      {state !== "running" && (
        <details class="more">
          <summary>Download, rename, keep or delete</summary>
          <LoadTools load={load} run={run} />
        </details>
      )}
    </section>
  );
}

interface FindingsProps extends Pick<ResultsProps, "isSeen"> {
  readonly run: MeasuredLoad;
  readonly compared: MeasuredLoad | null;
}

function Summary({ run, compared, isSeen }: FindingsProps) {
  const { findings } = run;
  const settings = settingsTable([run, compared ?? run]);
  const differing = settings.rows.filter(([, mine, other]) => mine !== other);
  const warnings = loadWarnings(findings);
  const main = mainPlotOf(findings, run.state !== "running");
  return (
    <>
      <p class="load-answer">{(compared && ratioAnswer(run, compared)) ?? loadAnswer(findings)}</p>
      {warnings.length > 0 && <p class="notice-line">{warnings.join(" ")}</p>}
      <div class="load-pair load-lead">
        {isSeen && <LoadPlot name={main} run={run} compared={compared} />}
        <DataTable
          label="Figures of the load"
          {...compared === null ? loadTable(findings) : ratioTable(run, compared)}
        />
      </div>
      {differing.length > 0 && (
        <DataTable label="Settings that differ" columns={settings.columns} rows={differing} />
      )}
    </>
  );
}

const PLOTS = ["latency", "rate", "histogram", "errors"] as const;

function Folds({ run, compared, isSeen }: FindingsProps) {
  const { errors, thresholds } = run.findings;
  const isOpen = useSignal(false);
  const main = mainPlotOf(run.findings, run.state !== "running");
  const plots = isSeen && isOpen.value ? PLOTS.filter((name) => name !== main) : [];
  return (
    <>
      <details class="more js-only" onToggle={(event) => isOpen.value = event.currentTarget.open}>
        <summary>More plots</summary>
        <div class="load-pair">
          {plots.map((name) => <LoadPlot key={name} name={name} run={run} compared={compared} />)}
        </div>
        <p class="small">{LOAD_READING}</p>
      </details>
      {errors.length > 0 && (
        <details class="more">
          <summary>Errors by kind</summary>
          <DataTable
            label="Errors by kind"
            columns={["error", "count", "example"]}
            rows={errors.map(({ code, count, example }) => [code, count, example])}
          />
        </details>
      )}
      <details class="more">
        <summary>Settings{thresholds.length > 0 && " and thresholds"}</summary>
        <DataTable label="Settings of the load" {...settingsTable([run])} />
        {thresholds.map((each) => <p key={each.text}>{thresholdText(each)}</p>)}
      </details>
    </>
  );
}

const STATES = { running: "running", done: "done", stopped: "stopped early", failed: "failed" };

function RunProgress({ run }: { readonly run: LoadRunView }) {
  const { value, max, text } = progressOf(run);
  return (
    <>
      <progress value={value} max={max} aria-label={`Progress of ${run.name}`} />
      <span class="small">{text}</span>
    </>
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
