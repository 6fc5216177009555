/**
 * An experiment: its question, the form that runs it, and its runs so far. The form is made from the
 * declarations of the parameters and works without scripts.
 */
import { useMemo } from "preact/hooks";
import { DeclaredFields, FoldedFields } from "../components/declared_field.tsx";
import { ExperimentPicture } from "../components/runs/experiment_picture.tsx";
import { OutlookNote } from "../components/runs/outlook_note.tsx";
import { ProblemNote } from "../components/problem_note.tsx";
import { RunTable } from "../components/runs/run_table.tsx";
import type { Engine } from "../lib/experiments/experiment.ts";
import type { Picture } from "../lib/experiments/report/picture.ts";
import type { ExperimentView, RunView } from "../contract/run_api.ts";
import { formatAbout } from "../lib/text/format.ts";
import { submitRun, useCheck } from "./experiments/run_form.ts";
import { RunFormModel, type RunFormStart } from "./experiments/run_form_model.ts";
import { RunsApi } from "./experiments/runs_api.ts";
import { createPageRuns, PageRunView, type RunScripts } from "./experiments/page_runs/page_run.tsx";

export interface ExperimentPageProps {
  readonly experiment: ExperimentView;
  readonly picture: Picture | null;
  readonly start: RunFormStart;
  readonly runs: readonly RunView[];
  /** Without a dashboard, runs go on in the page; null with one. */
  readonly scripts: RunScripts | null;
}

const ENGINES: Readonly<Record<Engine, readonly [title: string, why: string]>> = {
  simulated: [
    "Simulated",
    "The store’s own protocol in virtual time. The same seed gives the same rows.",
  ],
  live: [
    "Live",
    "Real node processes on this machine, in real time. Figures vary from run to run.",
  ],
  model: ["Model", "A closed form or random draws, without the protocol. The fastest."],
};

/** As many fields as fit beside each other without a thought; the others are folded. */
const FIRST_FIELDS = 4;
/** Waits for the end of the typing. */
const CHECK_AFTER_MS = 250;

export default function ExperimentPage(
  { experiment, picture, start, runs, scripts }: ExperimentPageProps,
) {
  const pageRuns = useMemo(() => createPageRuns(scripts), []);
  const model = useMemo(() => new RunFormModel(experiment, start, pageRuns ?? new RunsApi()), []);
  return (
    <>
      <header class="lede lede-wide">
        <p class="crumb">
          <a href="/experiments">Experiments</a>
        </p>
        <h1>{experiment.question}</h1>
        <p>
          {experiment.title}. Reproduces {experiment.reproduces}.
        </p>
        {experiment.name === "table-1" && (
          <p>
            <a href="/experiments/own">The workbench</a>{" "}
            asks the same question, and runs it on real processes with its true delays.
          </p>
        )}
      </header>
      <div class="experiment">
        <RunForm model={model} />
        <aside>
          {picture !== null && (
            <figure class="experiment-result">
              <ExperimentPicture picture={picture} />
              <figcaption class="small">The shape of its answer, from a real run</figcaption>
            </figure>
          )}
        </aside>
      </div>
      {scripts !== null && <PageRunView runs={pageRuns} />}
      {runs.length > 0 && (
        <section aria-labelledby="runs-title">
          <h2 id="runs-title">Runs of this experiment</h2>
          <RunTable runs={runs} />
        </section>
      )}
    </>
  );
}

function RunForm({ model }: { readonly model: RunFormModel }) {
  const { experiment, fields } = model;
  useCheck(model, model.request.value, CHECK_AFTER_MS);
  const shared = {
    values: model.values.value,
    errors: model.errors.value,
    onValue: (name: string, value: string) => model.change(name, value),
  };
  const folded = fields.length > FIRST_FIELDS + 1 ? fields.slice(FIRST_FIELDS) : [];
  return (
    <form
      class="run-form"
      method="post"
      action={`/experiments/${experiment.name}`}
      noValidate
      onSubmit={(event) => submitRun(event, model)}
    >
      <ProblemNote problem={generalProblem(model)} />
      <EngineChoice model={model} />
      <DeclaredFields
        {...shared}
        fields={folded.length === 0 ? fields : fields.slice(0, FIRST_FIELDS)}
      />
      {folded.length > 0 && (
        <FoldedFields {...shared} title={`${folded.length} more parameters`} fields={folded} />
      )}
      <div class="run-bar">
        <label class="seed">
          Seed
          <input
            name="seed"
            type="text"
            required
            maxLength={100}
            autoComplete="off"
            value={model.seed.value}
            onInput={(event) => model.seed.value = event.currentTarget.value}
          />
        </label>
        <button type="submit" aria-busy={model.busy.value}>Run</button>
        <OutlookNote outlook={model.outlook.value} />
      </div>
    </form>
  );
}

/** A problem that belongs to a field is shown there. */
function generalProblem(model: RunFormModel) {
  const problem = model.problem.value;
  const names = new Set(model.fields.map(({ name }) => name));
  const isAtFields = problem?.errors?.length &&
    problem.errors.every(({ field }) => names.has(field));
  return isAtFields ? null : problem;
}

function EngineChoice({ model }: { readonly model: RunFormModel }) {
  const { engines, estimateMs } = model.experiment;
  return (
    <fieldset class="engines">
      <legend>Engine</legend>
      {engines.map((engine) => (
        <label key={engine} class="check">
          <input
            type="radio"
            name="engine"
            value={engine}
            checked={model.engine.value === engine}
            onChange={() => model.engine.value = engine}
          />
          <span>
            {ENGINES[engine][0]}
            <small>
              {ENGINES[engine][1]} With the defaults about {formatAbout(estimateMs[engine] ?? 0)}.
            </small>
          </span>
        </label>
      ))}
    </fieldset>
  );
}
