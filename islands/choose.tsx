/** How many nodes, and which N, R and W. The model answers at once; the simulation runs in the page. */
import { useSignal } from "@preact/signals";
import { useEffect, useMemo } from "preact/hooks";
import { DataTable } from "../components/data_table.tsx";
import { DeclaredFields, FoldedFields } from "../components/declared_field.tsx";
import { PlotFigure } from "../components/runs/plot_figure.tsx";
import { Fold, Lead, Notices } from "../components/runs/result_parts.tsx";
import { RunStateMark, Verdict } from "../components/runs/run_parts.tsx";
import { changedValues, type FieldValues, valuesOf } from "../contract/forms/fields.ts";
import {
  type ChoiceView,
  choiceView,
  FIELDS,
  FOLDED_GROUPS,
  MAIN_FIELDS,
} from "./choose/choice_view.ts";
import { createPageRuns, PageRunView, type RunScripts } from "./experiments/page_runs/page_run.tsx";
import type { PageRuns } from "./experiments/page_runs/session.ts";
import { MeasuredLatencies } from "./pbs/measured_latencies.tsx";
import { withZones } from "../lib/choose/question.ts";

export interface ChoosePageProps {
  readonly values: FieldValues;
  readonly view: ChoiceView;
  /** Null without scripts. */
  readonly scripts: RunScripts | null;
}

/** Waits for the end of the typing. */
const ANSWER_AFTER_MS = 400;

export default function ChoosePage(first: ChoosePageProps) {
  const runs = useMemo(() => createPageRuns(first.scripts), []);
  const values = useSignal(first.values);
  const answered = useSignal({ values: first.values, view: first.view });
  const change = (name: string, value: string) => values.value = { ...values.value, [name]: value };
  // A static site has rendered the page without its query.
  useEffect(() => void (values.value = valuesOf(FIELDS, new URLSearchParams(location.search))), []);
  useEffect(() => {
    const timer = setTimeout(() => {
      const set = changedValues(FIELDS, values.value);
      const view = choiceView(values.value);
      answered.value = { values: values.value, view };
      const query = `${new URLSearchParams(set)}`;
      history.replaceState(null, "", query === "" ? location.pathname : `?${query}`);
      if ("errors" in view) runs?.stop();
      else void runs?.start({ experiment: "choose", set: withZones(set) });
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
  return (
    <>
      <h1>How many nodes, and which N, R and W?</h1>
      <p class="choose-answer" role="status">
        {isOutdated
          ? "Working it out…"
          : "errors" in view
          ? "Correct the marked fields."
          : view.answer}
        {!isOutdated && "answer" in view &&
          runs?.report.value?.checks.some(({ passed }) => !passed) &&
          " The simulation below contradicts the figures behind this."}
      </p>
      <div class="choose">
        <div class="choose-question">
          <form action="/choose" noValidate onSubmit={(event) => event.preventDefault()}>
            <DeclaredFields {...form} fields={MAIN_FIELDS} />
            {Object.entries(FOLDED_GROUPS).map(([title, fields]) => (
              <FoldedFields key={title} {...form} title={title} fields={fields} />
            ))}
            <button type="submit" class="no-js-only">Answer</button>
          </form>
          <div class="js-only">
            {([["latency", "inside a zone"], ["zoneLatency", "between zones"]] as const).map((
              [name, where],
            ) => (
              <MeasuredLatencies
                key={name}
                title={`Use measurements from ${where}`}
                error={null}
                summary={null}
                onSpec={(spec) => change(name, spec)}
              />
            ))}
          </div>
        </div>
        {"parts" in view && <Choice view={view} runs={runs} />}
      </div>
    </>
  );
}

interface ChoiceProps {
  readonly view: Extract<ChoiceView, { answer: string }>;
  readonly runs: PageRuns | null;
}

function Choice({ view, runs }: ChoiceProps) {
  const run = runs?.run.value;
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
      <p>
        Simulation: <RunStateMark state={run?.state ?? "queued"} />{" "}
        {run && report && <Verdict of={{ ...report, state: run.state }} />}
      </p>
      {report?.plots[0] && <PlotFigure plot={report.plots[0]} />}
    </div>
  );
  return (
    <div class="choose-details">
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
              <pre>{view.command}</pre>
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
          <pre>{view.verify}</pre>
        </Fold>
      )}
      <Fold title="The simulation’s report">
        <PageRunView runs={runs} title="Tried in the simulator" />
      </Fold>
    </div>
  );
}
