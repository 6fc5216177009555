/** The page on which people describe an experiment of their own. The form works without scripts. */
import { useMemo } from "preact/hooks";
import { OutlookNote } from "../components/runs/outlook_note.tsx";
import { ProblemNote } from "../components/problem_note.tsx";
import { RunTable } from "../components/runs/run_table.tsx";
import { UnusedSettingsNote } from "../components/unused_settings_note.tsx";
import { OwnExperimentModel, type OwnExperimentStart } from "./experiments/own_experiment_model.ts";
import type { RunView } from "../contract/run_api.ts";
import { submitRun, useCheck } from "./experiments/run_form.ts";
import { RunsApi } from "./experiments/runs_api.ts";
import { createPageRuns, PageRunView, type RunScripts } from "./experiments/page_runs/page_run.tsx";

export interface OwnExperimentPageProps {
  readonly start: OwnExperimentStart;
  /** Runs of experiments that are not in the catalogue. */
  readonly runs: readonly RunView[];
  /** Without a dashboard, runs go on in the page; null with one. */
  readonly scripts: RunScripts | null;
}

/** Waits until the end of the typing. */
const CHECK_AFTER_MS = 400;

const FIELDS: readonly (readonly [name: string, meaning: string])[] = [
  ["question", "What the experiment answers, in one sentence. The only field that must be there."],
  ["engine", "simulated (virtual time) or live (real processes)."],
  ["cluster", "nodes, config (N, R, W and all other settings), network, disk."],
  ["workload", "clients, operations, keys, think time, and the mix of acts."],
  ["faults", "Partitions, crashes, lost messages, slow disks, and when each begins and ends."],
  ["vary", "Lists of values. A point is run for each combination."],
  ["plots", "x, y, color and facet: columns of the result."],
  ["checks", "Bounds on figures, such as at most 0% stale reads with 3/2/2."],
];

export default function OwnExperimentPage({ start, runs, scripts }: OwnExperimentPageProps) {
  const pageRuns = useMemo(() => createPageRuns(scripts), []);
  const model = useMemo(() => new OwnExperimentModel(start, pageRuns ?? new RunsApi()), []);
  return (
    <>
      <header class="lede lede-wide">
        <p class="crumb">
          <a href="/experiments">Experiments</a>
        </p>
        <h1>Your own experiment</h1>
        <p>
          Describe the cluster, the load and the faults, say what to vary and what to plot. This
          example splits the network and varies N, R and W.
        </p>
      </header>
      <div class="experiment own-experiment">
        <OwnForm model={model} />
        <aside>
          <h2>Fields</h2>
          <dl class="field-list">
            {FIELDS.map(([name, meaning]) => (
              <div key={name}>
                <dt>
                  <code>{name}</code>
                </dt>
                <dd>{meaning}</dd>
              </div>
            ))}
          </dl>
          <p class="small">
            <code>cluster</code>, <code>workload</code> and <code>faults</code>{" "}
            are those of a scenario file: <code>docs/questions.md</code> explains them.
          </p>
        </aside>
      </div>
      {scripts !== null && <PageRunView runs={pageRuns} />}
      {runs.length > 0 && (
        <section aria-labelledby="runs-title">
          <h2 id="runs-title">Runs of your own experiments</h2>
          <RunTable runs={runs} isMixed />
        </section>
      )}
    </>
  );
}

function OwnForm({ model }: { readonly model: OwnExperimentModel }) {
  const text = model.text.value;
  useCheck(model, text, CHECK_AFTER_MS);
  return (
    <form
      class="run-form"
      method="post"
      action="/experiments/own"
      onSubmit={(event) => submitRun(event, model)}
    >
      <label>
        Description, JSON
        <textarea
          name="text"
          rows={28}
          spellcheck={false}
          value={text}
          onInput={(event) => model.text.value = event.currentTarget.value}
        />
      </label>
      <ProblemNote problem={model.problem.value} />
      <UnusedSettingsNote warnings={model.warnings.value} />
      <div class="run-bar">
        <button type="submit" aria-busy={model.busy.value}>Run</button>
        <OutlookNote outlook={model.outlook.value} />
      </div>
    </form>
  );
}
