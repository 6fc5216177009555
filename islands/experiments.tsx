/** The catalogue page, which shows each experiment as a question, a picture and an answer. */
import { useSignal } from "@preact/signals";
import { useEffect } from "preact/hooks";
import { ExperimentPicture } from "../components/runs/experiment_picture.tsx";
import { RunProgress, RunStateMark } from "../components/runs/run_parts.tsx";
import type { ChapterView, ExperimentCard, RunView } from "../contract/run_api.ts";
import type { Engine } from "../lib/experiments/experiment.ts";
import { formatAbout, listed, plural } from "../lib/text/format.ts";
import { isOpen } from "./experiments/run_model.ts";
import { RunsApi } from "./experiments/runs_api.ts";

interface ExperimentsPageProps {
  readonly chapters: readonly ChapterView[];
  readonly runs: readonly RunView[];
  /**
   * True if a dashboard stores the runs. On a static site they run in the browser, and end with the
   * page.
   */
  readonly keepsRuns: boolean;
}

const REFRESH_MS = 1_000;

export default function ExperimentsPage(
  { chapters, runs: first, keepsRuns }: ExperimentsPageProps,
) {
  const runs = useSignal(first);
  const open = runs.value.filter((run) => isOpen(run.state));
  useEffect(() => {
    if (open.length === 0) return;
    const timer = setInterval(async () => {
      const answer = await new RunsApi().list();
      if (answer.ok) runs.value = answer.value.runs;
    }, REFRESH_MS);
    return () => clearInterval(timer);
  }, [open.length === 0]);
  const noRuns = keepsRuns ? "You have not run any yet." : "They run in your browser.";
  const sections = chapters.map(({ title, experiments }, i) => (
    <section key={title} class="chapter" aria-labelledby={`chapter-${i}`}>
      <h2 id={`chapter-${i}`}>{title}</h2>
      <ul class="plain cards">
        {experiments.map((each) => <Card key={each.name} experiment={each} />)}
      </ul>
    </section>
  ));
  return (
    <>
      <header class="lede">
        <h1>Experiments</h1>
        <p>
          Dynamo keeps copies of each key on several machines, its nodes. A read or a write waits
          for some of these copies. Each answer below comes from one recorded run, so chance plays a
          part in its figures. Open its question to change the settings and run it yourself.
        </p>
      </header>
      <section class="callout" aria-labelledby="workbench-title">
        <h2 id="workbench-title">Ask your own question</h2>
        <p>
          Set the cluster, the network, the load and the faults, vary any of them, and get the plot,
          simulated or on real processes.
        </p>
        <p>
          <a href="/experiments/own" role="button">Open the workbench</a>
        </p>
      </section>
      <p>
        Or run a ready experiment, which checks itself. {runs.value.length > 0
          ? <a href="/runs">{plural(runs.value.length, "run")} so far</a>
          : noRuns} · <a href="/choose">Choose N, R and W</a> ·{" "}
        <a href="/pbs">Staleness and latency</a>
      </p>
      {open.length > 0 && <OpenRuns runs={open} />}
      {sections[0]}
      <details class="chapter">
        <summary>
          {plural(chapters.slice(1).flatMap((each) => each.experiments).length, "more experiment")}:
          published figures, and the mechanisms one by one
        </summary>
        {sections.slice(1)}
      </details>
    </>
  );
}

const WAYS: Readonly<Record<Engine, string>> = {
  model: "as a model",
  simulated: "in the simulator",
  live: "on real processes",
};

function Card({ experiment }: { readonly experiment: ExperimentCard }) {
  const { name, question, engines, estimateMs, charts, answer } = experiment;
  // The estimate is that of the first engine.
  const [first, ...others] = engines.map((engine) => WAYS[engine]);
  const also = others.length === 0 ? "" : `, and also runs ${listed(others)}`;
  return (
    <li class="card">
      <h3>
        <a href={`/experiments/${name}`}>{question}</a>
      </h3>
      <div>
        <ExperimentPicture charts={charts} />
        <p>{answer}</p>
        <p class="small">
          <code>{name}</code> takes about {formatAbout(estimateMs)} {first}
          {also}.
        </p>
      </div>
    </li>
  );
}

/** Lists the current run and the queued runs, in the order in which they will run. */
function OpenRuns({ runs }: { readonly runs: readonly RunView[] }) {
  return (
    <section class="callout open-runs" aria-labelledby="open-runs-title">
      <h2 id="open-runs-title">Running now</h2>
      <ul class="plain">
        {runs.toReversed().map((run) => (
          <li key={run.id}>
            <p>
              <a href={`/runs/${run.id}`}>Run {run.id}: {run.title}</a>{" "}
              <RunStateMark state={run.state} />
            </p>
            {run.state === "running" && (
              <RunProgress run={run} label={`Progress of run ${run.id}`} />
            )}
          </li>
        ))}
      </ul>
    </section>
  );
}
