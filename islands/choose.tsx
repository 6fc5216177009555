/**
 * The page that recommends a number of nodes, and N, R and W. An analytic model answers at once,
 * and a simulation in the browser then tests that answer.
 */
import { useSignal } from "@preact/signals";
import type { JSX } from "preact";
import { useEffect, useMemo } from "preact/hooks";
import { DataTable } from "../components/data_table.tsx";
import { FieldRows } from "../components/declared_field.tsx";
import { ProblemNote } from "../components/problem_note.tsx";
import { Frame } from "../components/runs/frame.tsx";
import { PlotFigure } from "../components/runs/plot_figure.tsx";
import { Fold, Lead, Notices } from "../components/runs/result_parts.tsx";
import { RunStateMark, Verdict } from "../components/runs/run_parts.tsx";
import { changedValues, type FieldValues, valuesOf } from "../contract/forms/fields.ts";
import { ChoiceSimulation } from "./choose/choice_simulation.ts";
import { type ChoiceView, choiceView, FIELDS, GROUPS } from "./choose/choice_view.ts";
import { createPageRuns, PageRunView, type RunScripts } from "./experiments/page_runs/page_run.tsx";
import type { PageRuns } from "./experiments/page_runs/session.ts";
import { WorkbenchLink } from "./experiments/workbench_link.tsx";
import { MeasuredLatencies } from "./pbs/measured_latencies.tsx";
import { withZones } from "../lib/choose/question.ts";
import { formatAbout } from "../lib/text/format.ts";

export interface ChoosePageProps {
  readonly values: FieldValues;
  readonly view: ChoiceView;
  /** The URLs of the workers' scripts. Null if the page is served without scripts. */
  readonly scripts: RunScripts | null;
}

/** How long typing must pause before the answer is recomputed. */
const ANSWER_AFTER_MS = 400;
const MEASURED = { latency: "inside a zone", zoneLatency: "between zones" };

export default function ChoosePage(first: ChoosePageProps) {
  const simulation = useMemo(() => new ChoiceSimulation(createPageRuns(first.scripts)), []);
  const values = useSignal(first.values);
  const answered = useSignal({ values: first.values, view: first.view });
  const change = (name: string, value: string) => values.value = { ...values.value, [name]: value };
  // The form is filled from the URL's query, because a static site renders the page without that
  // query.
  useEffect(() => {
    values.value = valuesOf(FIELDS, new URLSearchParams(location.search));
  }, []);
  useEffect(() => {
    simulation.forget();
    const timer = setTimeout(() => {
      const set = changedValues(FIELDS, values.value);
      const view = choiceView(values.value);
      answered.value = { values: values.value, view };
      const query = `${new URLSearchParams(set)}`;
      history.replaceState(null, "", query === "" ? location.pathname : `?${query}`);
      if ("answer" in view) void simulation.ask(withZones(set));
    }, ANSWER_AFTER_MS);
    return () => clearTimeout(timer);
  }, [values.value]);
  const { view } = answered.value;
  const isOutdated = FIELDS.some(({ name }) => answered.value.values[name] !== values.value[name]);
  const form = {
    values: values.value,
    errors: "errors" in view ? view.errors : {},
    onValue: change,
  };
  const settings = (
    <>
      <form id="question" action="/choose" noValidate onSubmit={(event) => event.preventDefault()}>
        {Object.entries(GROUPS).map(([title, fields]) => (
          <FieldRows key={title} {...form} title={title} fields={fields} />
        ))}
      </form>
      <div class="js-only">
        {Object.entries(MEASURED).map(([name, where]) => (
          <MeasuredLatencies
            key={name}
            title={`Use measurements from ${where}`}
            error={null}
            summary={null}
            onSpec={(spec) => change(name, spec)}
          />
        ))}
      </div>
    </>
  );
  const runs = simulation.started.value;
  return (
    <Frame title="How many nodes, and which N, R and W?" settings={settings}>
      <RunBar simulation={simulation} />
      <ProblemNote problem={simulation.problem.value} />
      <div class="bench-result">
        <p class="bench-answer" role="status">
          {isOutdated && "Working it out…"}
          {!isOutdated && "errors" in view && "Correct the marked fields."}
          {!isOutdated && "answer" in view && (
            <>
              <strong>By the model.</strong> {view.answer}
              {runs?.report.value?.checks.some(({ passed }) => !passed) &&
                " The simulation below contradicts the figures behind this."}
            </>
          )}
        </p>
        {"parts" in view && <Choice view={view} runs={runs} />}
      </div>
    </Frame>
  );
}

function RunBar({ simulation }: { readonly simulation: ChoiceSimulation }): JSX.Element {
  const runs = simulation.started.value;
  const outlook = simulation.outlook.value;
  const run = runs?.run.value;
  const report = runs?.report.value;
  const isRunning = run?.state === "running";
  return (
    <div class="row bench-bar">
      <button type="submit" form="question" class="no-js-only">Answer</button>
      <button
        type="button"
        class={run ? "js-only secondary" : "js-only"}
        disabled={outlook === null && runs === null && simulation.problem.value === null}
        onClick={() => isRunning ? runs?.stop() : void simulation.start()}
      >
        {isRunning ? "Stop" : "Run"}
      </button>
      <p class="small" role="status">
        {run && (
          <>
            Simulation: <RunStateMark state={run.state} />{" "}
            {report && <Verdict of={{ ...report, state: run.state }} />}
          </>
        )}
        {outlook && !runs && (
          <strong>Not simulated yet: it would take about {formatAbout(outlook.estimateMs)}.</strong>
        )}
      </p>
      <WorkbenchLink stated={(outlook ?? report)?.workbench} />
    </div>
  );
}

interface ChoiceProps {
  readonly view: Extract<ChoiceView, { answer: string }>;
  readonly runs: PageRuns | null;
}

function Choice({ view, runs }: ChoiceProps) {
  const report = runs?.report.value;
  const [main, ...further] = view.parts.map(({ title, text, rows }) => ({
    title,
    children: (
      <>
        <DataTable
          label={title}
          columns={Object.keys(rows[0] ?? {})}
          rows={rows.map(Object.values)}
        />
        {text !== "" && <p class="prose">{text}</p>}
      </>
    ),
  }));
  const simulated = (
    <div class="js-only">
      {report?.plots[0]
        ? <PlotFigure plot={report.plots[0]} />
        : <p class="small">The plot comes with the simulation.</p>}
    </div>
  );
  return (
    <>
      {report && <Notices of={report} />}
      {main && (
        <Lead plot={simulated} title={main.title}>
          {main.children}
          <p class="small js-only">
            The table is the model’s prediction. The plot is a short simulation, also of the
            alternatives.
          </p>
          {view.command !== null && (
            <>
              <h2 class="sub">Start it on one machine</h2>
              <pre class="curl">{view.command}</pre>
            </>
          )}
          {further.map((part) => <Fold key={part.title} {...part} />)}
        </Lead>
      )}
      <Fold title="What is assumed">
        <ul>{view.assumptions.map((each) => <li key={each}>{each}</li>)}</ul>
      </Fold>
      {view.command !== null && (
        <Fold title="Try it on real processes">
          <pre class="curl">{view.verify}</pre>
        </Fold>
      )}
      {runs && (
        <Fold title="The simulation’s report">
          <PageRunView runs={runs} title="Tried in the simulator" />
        </Fold>
      )}
    </>
  );
}
