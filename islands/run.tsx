/** The page of one run: its progress, its report, and the actions on it. */
import { useEffect, useMemo } from "preact/hooks";
import { ActForm } from "../components/act_form.tsx";
import { ProblemNote } from "../components/problem_note.tsx";
import { Frame } from "../components/runs/frame.tsx";
import { Report } from "../components/runs/report.tsx";
import { RunProgress, RunSettings, RunStateMark, Verdict } from "../components/runs/run_parts.tsx";
import { EmptyState, LoadingState } from "../components/states.tsx";
import { whileVisible } from "../components/while_visible.ts";
import type { ReportView, RunView } from "../contract/run_api.ts";
import { ENGINE_WORDS } from "../lib/experiments/experiment.ts";
import { formatAbout } from "../lib/text/format.ts";
import { isOpen, RunModel } from "./experiments/run_model.ts";
import { RunsApi } from "./experiments/runs_api.ts";
import { WorkbenchLink } from "./experiments/workbench_link.tsx";

export interface RunPageProps {
  readonly run: RunView;
  readonly question: string;
  readonly report: ReportView | null;
  /** The other runs of the same experiment that have a result, newest first. */
  readonly others: readonly RunView[];
}

export default function RunPage(
  { run: first, question, report: firstReport, others }: RunPageProps,
) {
  const model = useMemo(() => new RunModel(first, firstReport, new RunsApi()), []);
  const run = model.run.value;
  const report = model.report.value;
  const open = isOpen(run.state);
  useEffect(() => open ? whileVisible(() => follow(model)) : undefined, [open]);
  return (
    <Frame
      title={
        <>
          {question} <span class="run-number">run {run.id}</span>
        </>
      }
    >
      <div class="row bench-bar">
        <RunActions model={model} />
        <p class="run-line small">
          <a href={run.links.experiment}>{run.title}</a> <RunStateMark state={run.state} />{" "}
          <Verdict of={run} /> <RunSettings run={run} />
          {run.state === "done" && <span>took {formatAbout(run.durationMs)}</span>}
        </p>
        <details class="end">
          <summary>Delete</summary>
          <form method="post" action={`/runs/${run.id}/delete`}>
            <p>Deletes this run with its results.</p>
            <button type="submit" class="act-hard">Delete run {run.id}</button>
          </form>
        </details>
        <WorkbenchLink stated={report?.workbench} />
      </div>
      {open && <RunProgress run={run} label={`Progress of run ${run.id}`} />}
      <ProblemNote problem={model.problem.value} />
      {run.failure !== null && (
        <div class="problem" role="alert">
          <strong>The run failed</strong>
          <pre tabIndex={0}>{run.failure}</pre>
          <p>Its finished points are kept. Resume it to compute the others.</p>
        </div>
      )}
      <div class="bench-result">
        {report === null ? <NoReport run={run} /> : (
          <Report
            report={report}
            files={`/api/runs/${run.id}/files/`}
            command={run.command}
            isOwn={run.links.experiment.includes("?")}
          />
        )}
      </div>
      {report !== null && others.length > 0 && <CompareForm run={run} others={others} />}
    </Frame>
  );
}

function NoReport({ run }: { readonly run: RunView }) {
  if (run.state === "queued") {
    return <LoadingState>Another run is still running; this one is next in the queue</LoadingState>;
  }
  if (run.state === "running") return <LoadingState>Computing the first point</LoadingState>;
  return <EmptyState title="No point is done yet">Resume the run to get a result.</EmptyState>;
}

/**
 * The buttons that stop, resume or repeat a run. They are forms and links, so they work without
 * scripts.
 */
function RunActions({ model }: { readonly model: RunModel }) {
  const run = model.run.value;
  const busy = model.busy.value;
  return (
    <>
      {isOpen(run.state) && (
        <ActForm
          action={`/runs/${run.id}/stop`}
          onAct={() => void model.stop()}
        >
          <button type="submit" class="secondary" aria-busy={busy}>Stop</button>
        </ActForm>
      )}
      {(run.state === "stopped" || run.state === "failed") && (
        <ActForm
          action={`/runs/${run.id}/resume`}
          onAct={() => void model.resume()}
        >
          <button type="submit" aria-busy={busy}>Resume</button>
        </ActForm>
      )}
      <a role="button" class="secondary" href={formUrlOf(run)}>
        Change and run again
      </a>
    </>
  );
}

/** Returns the URL of the experiment's form, filled in with this run's values. */
function formUrlOf({ links, engine, seed, set }: RunView): string {
  const url = links.experiment;
  if (url.includes("?")) return url;
  const query = new URLSearchParams({ engine, seed });
  for (const [name, value] of Object.entries(set)) query.set(`set.${name}`, value);
  return `${url}?${query}`;
}

function CompareForm(
  { run, others }: { readonly run: RunView; readonly others: readonly RunView[] },
) {
  return (
    <form class="row compare-form" method="get" action="/runs/compare">
      <input type="hidden" name="run" value={run.id} />
      <label>
        Compare with an earlier or later run
        <select name="run">
          {others.map((other) => (
            <option key={other.id} value={other.id}>
              run {other.id}: {ENGINE_WORDS[other.engine]}, seed {other.seed}
              {Object.entries(other.set).map(([name, value]) => `, ${name}=${value}`).join("")}
            </option>
          ))}
        </select>
      </label>
      <button type="submit" class="secondary">Compare</button>
    </form>
  );
}

/**
 * Feeds the run's events into the model until the run ends. Returns a function that closes the
 * stream.
 */
function follow(model: RunModel): () => void {
  const stream = new EventSource(`/api/runs/${model.run.peek().id}/events`);
  stream.addEventListener("run", (message) => {
    const run = JSON.parse(message.data) as RunView;
    // The server ends the stream of a finished run. Unless it is closed here, the browser
    // reconnects.
    if (!isOpen(run.state)) stream.close();
    model.apply(run);
  });
  stream.onerror = () => {
    // A refused stream gives no reason, so the run is fetched. It may have been deleted while the
    // page was hidden.
    if (stream.readyState === EventSource.CLOSED) void model.refresh();
  };
  return () => stream.close();
}
