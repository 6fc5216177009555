/**
 * The PBS page, which finds the N, R and W that suit given latencies. PBS (Bailis et al., VLDB
 * 2012) predicts how stale reads are and how long requests take. Without scripts, the server
 * computes the answer.
 */
import type { JSX } from "preact";
import { useEffect, useMemo } from "preact/hooks";
import { SecondaryButton } from "../components/buttons.tsx";
import { HiddenFields } from "../components/act_form.tsx";
import { FieldRows } from "../components/declared_field.tsx";
import { Frame } from "../components/runs/frame.tsx";
import { PlotFigure } from "../components/runs/plot_figure.tsx";
import { Fold } from "../components/runs/result_parts.tsx";
import { caveats, OWN_COORDINATOR, PATHS } from "../lib/wars/advice.ts";
import { forAllMessages } from "../lib/random/latency.ts";
import { formatCount, formatMs } from "../lib/text/format.ts";
import { WorkbenchLink } from "./experiments/workbench_link.tsx";
import { MeasuredLatencies } from "./pbs/measured_latencies.tsx";
import {
  MODEL_FIELDS,
  nodesFor,
  pbsAddress,
  type PbsQuestion,
  type PbsState,
  questionOf,
  stateAt,
  TARGET_FIELDS,
  uncertaintyOf,
  verdictOf,
} from "./pbs/pbs_model.ts";
import { PbsSession, type PbsView } from "./pbs/pbs_session.ts";
import { QuorumGrid } from "./pbs/quorum_grid.tsx";
import { workbenchQuestion } from "./pbs/workbench_question.ts";

export interface PbsPageProps {
  readonly state: PbsState;
  /** The answer and plots that the server computed. Null if the form has errors. */
  readonly view: PbsView | null;
  /** Why the latency samples that were posted cannot be read, or null. */
  readonly samplesError: string | null;
  /** A summary of the latency samples that were posted, or null if none were read. */
  readonly samplesSummary: string | null;
  /** The URLs of the workers' scripts. Null if the page is served without scripts. */
  readonly scripts: { readonly trials: string; readonly services: string } | null;
}

const worker = (url: string | undefined) => () => new Worker(url ?? "", { type: "module" });

export default function PbsPage(
  { state, view, samplesError, samplesSummary, scripts }: PbsPageProps,
) {
  const session = useMemo(
    () =>
      new PbsSession(state, view, {
        trials: worker(scripts?.trials),
        services: worker(scripts?.services),
      }),
    [],
  );
  useEffect(() => {
    // The form is filled from the URL's query, because a static site renders the page without that
    // query.
    const { values, chosen } = stateAt(new URL(location.href));
    void session.choose(chosen);
    void session.ask(values);
  }, []);
  const values = session.values.value;
  const onValue = (name: string, value: string) => {
    void session.ask({ ...values, [name]: value });
    keepAddress(session);
  };
  const asked = questionOf(values);
  const fields = { values, errors: "errors" in asked ? asked.errors : {}, onValue };
  const last = session.view.value;
  const answered = last && "question" in asked && questionOf(last.values);
  const shown = answered && "question" in answered && { session, ...last, ...answered };
  const failure = session.failure.value;
  const settings = (
    <>
      <form method="get" action="/pbs" onSubmit={(event) => event.preventDefault()}>
        <FieldRows {...fields} title="What you need" fields={TARGET_FIELDS} />
        <FieldRows {...fields} title="What you have" fields={MODEL_FIELDS} />
        <button type="submit" class="no-js-only">Predict</button>
      </form>
      <MeasuredLatencies
        error={samplesError}
        summary={samplesSummary}
        onSpec={(latency) => onValue("latency", latency)}
      />
    </>
  );
  return (
    <Frame title="How stale, how fast?" settings={settings}>
      {shown && <Actions {...shown} />}
      {failure !== null && <p class="problem" role="alert">{failure}</p>}
      <div class="bench-result">
        <p class="bench-answer" role="status">
          {"errors" in asked && "Correct the marked fields."}
          {shown && (
            <>
              <strong>By the model.</strong> {verdictOf(shown.answer, shown.question.target)}
            </>
          )}
        </p>
        {shown && <Results {...shown} />}
      </div>
    </Frame>
  );
}

/** Writes the page's state into its URL, so that the URL is always a link to what is shown. */
function keepAddress({ values, chosen }: PbsSession): void {
  const address = pbsAddress({ values: values.value, chosen: chosen.value });
  history.replaceState(null, "", address);
}

interface ResultsProps extends PbsView {
  readonly session: PbsSession;
  readonly question: PbsQuestion;
}

function Actions({ session, values, answer, question }: ResultsProps): JSX.Element {
  const { n, latency } = question;
  const { r, w } = answer.detail;
  const isCurrent = Object.keys(values).every((name) =>
    values[name] === session.values.value[name]
  );
  const progress = session.progress.value;
  return (
    <div class="row bench-bar">
      <form method="post" action="/clusters">
        <HiddenFields fields={{ nodes: nodesFor(n), n, r, w, latency: forAllMessages(latency) }} />
        <button type="submit">Start this cluster</button>
      </form>
      <SecondaryButton
        class="js-only"
        disabled={!isCurrent}
        onClick={() => progress === null ? void session.startCheck() : session.endCheck()}
      >
        {progress === null ? "Check by simulation" : "Stop"}
      </SecondaryButton>
      <p class="small" id="detail">
        R={r} W={w} · {formatCount(answer.trials)} trials
        {session.refining.value && " · refining"}
        {progress !== null && ` · simulating ${Math.round(100 * progress)}%`}
      </p>
      <WorkbenchLink stated={{ question: workbenchQuestion(question, answer) }} />
    </div>
  );
}

function Results({ session, answer, question, plots }: ResultsProps): JSX.Element {
  const { n, legs, coordinator, target } = question;
  const [staleness, latency] = plots.map((plot) => <PlotFigure key={plot.name} plot={plot} />);
  const notes = caveats(coordinator, legs, n, Math.min(answer.suggested.w, answer.detail.w));
  const path = `These figures are for ${PATHS[coordinator]}.`;
  if (coordinator !== OWN_COORDINATOR) notes.unshift(path);
  const when = target.afterMs === 0 ? "at once" : `after ${formatMs(target.afterMs)}`;
  return (
    <>
      <div class="bench-columns">
        {staleness}
        <section>
          <h2>Consistent reads {when}</h2>
          <QuorumGrid
            answer={answer}
            target={target}
            addressOf={(chosen) => pbsAddress({ values: session.values.value, chosen })}
            onChoose={(quorum) => {
              void session.choose(quorum);
              keepAddress(session);
            }}
          />
          <p class="small">Times: p99.9 of reads (R) and writes (W), messages only.</p>
        </section>
      </div>
      <p class="small">{notes.join(" ")}</p>
      <Fold title="Latency by percentile">
        <div class="bench-columns">{latency}</div>
      </Fold>
      <Fold title="How to read it">
        <p class="prose">
          A read of R owners can miss a write that only W of them have stored so far. Larger quorums
          miss fewer writes, but wait for slower owners. Choose a cell to draw its curve.
          (Probabilistically Bounded Staleness, Bailis et al., VLDB 2012.)
        </p>
        <p class="prose">
          {path} Shares are accurate to {Number(uncertaintyOf(answer).toPrecision(1))}{" "}
          percentage points.
        </p>
      </Fold>
    </>
  );
}
