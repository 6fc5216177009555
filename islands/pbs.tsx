/**
 * Which N, R and W suit these latencies? PBS (Bailis et al., VLDB 2012) predicts how stale reads are
 * and how long requests take. Works without scripts: the server answers then.
 */
import { useEffect, useMemo } from "preact/hooks";
import { QuietButton, SecondaryButton } from "../components/buttons.tsx";
import { HiddenFields } from "../components/act_form.tsx";
import { formatTickMs, linearAxis } from "../components/plots/axes.ts";
import { type Curve, CurveDrawing } from "../components/plots/curve_drawing.tsx";
import { DeclaredFields } from "../components/declared_field.tsx";
import { PlotFrame } from "../components/plots/plot_frame.tsx";
import { Fold, Lead } from "../components/runs/result_parts.tsx";
import { ProgressState } from "../components/states.tsx";
import { caveats, PATHS } from "../lib/wars/advice.ts";
import { forAllMessages } from "../lib/random/latency.ts";
import { formatCount, formatMs } from "../lib/text/format.ts";
import { MeasuredLatencies } from "./pbs/measured_latencies.tsx";
import type { FieldValues } from "../contract/forms/fields.ts";
import {
  MODEL_FIELDS,
  pbsAddress,
  type PbsAnswer,
  type PbsQuestion,
  type PbsState,
  percent,
  questionOf,
  type QuorumDetail,
  TARGET_FIELDS,
  uncertaintyOf,
  verdictOf,
} from "./pbs/pbs_model.ts";
import { nodesFor, PbsSession } from "./pbs/pbs_session.ts";
import { QuorumGrid } from "./pbs/quorum_grid.tsx";

export interface PbsPageProps {
  readonly state: PbsState;
  readonly errors: FieldValues;
  /** Null when the question has errors. */
  readonly answer: PbsAnswer | null;
  /** What was wrong with pasted samples. */
  readonly samplesError: string | null;
  /** What was read from pasted samples. */
  readonly samplesSummary: string | null;
  /** The addresses of the workers' scripts; null without scripts. */
  readonly scripts: { readonly trials: string; readonly simulation: string } | null;
}

const worker = (url: string | undefined) => () => new Worker(url ?? "", { type: "module" });

export default function PbsPage(
  { state, errors, answer, samplesError, samplesSummary, scripts }: PbsPageProps,
) {
  const session = useMemo(
    () =>
      new PbsSession(state, errors, answer, {
        trials: worker(scripts?.trials),
        simulation: worker(scripts?.simulation),
      }),
    [],
  );
  useEffect(() => void session.ask(), []);
  const change = (values: FieldValues) => {
    void session.change(values);
    keepAddress(session);
  };
  const values = session.values.value;
  const fields = {
    values,
    errors: session.errors.value,
    onValue: (name: string, value: string) => change({ ...values, [name]: value }),
  };
  const asked = questionOf(values);
  const shown = session.answer.value;
  return (
    <>
      <h1>How stale, how fast?</h1>
      <p class="choose-answer verdict" role="status">
        {"question" in asked
          ? shown && verdictOf(shown, asked.question.target)
          : "Correct the marked fields."}
      </p>
      {session.failure.value !== null && <p class="problem" role="alert">{session.failure.value}
      </p>}
      <div class="choose">
        <div>
          <form method="get" action="/pbs" onSubmit={(event) => event.preventDefault()}>
            <fieldset>
              <legend>What you need</legend>
              <DeclaredFields {...fields} fields={TARGET_FIELDS} />
            </fieldset>
            <fieldset>
              <legend>What you have</legend>
              <DeclaredFields {...fields} fields={MODEL_FIELDS} />
            </fieldset>
            <button type="submit" class="no-js-only">Predict</button>
          </form>
          <MeasuredLatencies
            error={samplesError}
            summary={samplesSummary}
            onSpec={(latency) => change({ ...values, latency })}
          />
        </div>
        {shown !== null && "question" in asked && (
          <Answer session={session} answer={shown} question={asked.question} />
        )}
      </div>
    </>
  );
}

/** The link in the address bar always shows what is on the page. */
function keepAddress({ values, chosen }: PbsSession): void {
  const address = pbsAddress({ values: values.value, chosen: chosen.value });
  history.replaceState(null, "", address);
}

interface AnswerProps {
  readonly session: PbsSession;
  readonly answer: PbsAnswer;
  readonly question: PbsQuestion;
}

function Answer({ session, answer, question }: AnswerProps) {
  const { detail, trials } = answer;
  const { target } = question;
  const when = target.afterMs === 0 ? "right after" : `${formatMs(target.afterMs)} after`;
  return (
    <div>
      <p class="notice-line">
        These figures are for {PATHS[question.coordinator]}. {caveats(
          question.coordinator,
          question.legs,
          question.n,
          Math.min(answer.suggested.w, detail.w),
        ).join(" ")}
      </p>
      <Lead
        plot={<StalenessPlot session={session} detail={detail} afterMs={target.afterMs} />}
        title={`R and W for N = ${question.n}, with reads ${when} the write`}
      >
        <QuorumGrid
          answer={answer}
          addressOf={(chosen) => pbsAddress({ values: session.values.value, chosen })}
          onChoose={(quorum) => {
            session.choose(quorum);
            keepAddress(session);
          }}
        />
        <p class="small">
          Latencies are those of 99.9% of requests. They contain the messages only, not the work of
          disks and processors. {formatCount(trials)} trials: shares are accurate to{" "}
          {Number(uncertaintyOf(answer).toPrecision(1))} percentage points.{" "}
          {session.refining.value && <span aria-busy="true">Refining</span>}
        </p>
        <div class="row pbs-acts">
          <h2 id="detail">R = {detail.r}, W = {detail.w}</h2>
          <StartForm question={question} detail={detail} />
          <CheckButton session={session} />
        </div>
      </Lead>
      <Fold title="Latency by percentile">
        <LatencyPlot detail={detail} />
      </Fold>
      <Fold title="How to read it">
        <p class="prose">
          A read of R owners can miss a write that only W of them have stored so far. How often, and
          for how long, depends on the latencies between the nodes. Say what you need, and see which
          R and W give it. (Probabilistically Bounded Staleness, Bailis et al., VLDB 2012.)
        </p>
      </Fold>
    </div>
  );
}

function StartForm(
  { question: { n, latency }, detail: { r, w } }: {
    readonly question: PbsQuestion;
    readonly detail: QuorumDetail;
  },
) {
  const fields = { nodes: nodesFor(n), n, r, w, latency: forAllMessages(latency) };
  return (
    <form method="post" action="/clusters">
      <HiddenFields fields={fields} />
      <button type="submit">Start this cluster</button>
    </form>
  );
}

function CheckButton({ session }: { readonly session: PbsSession }) {
  const check = session.check.value;
  if (check !== null && check.points === null) {
    return (
      <ProgressState label="Progress of the simulation" share={check.progress}>
        Simulating {Math.round(100 * check.progress)}%{" "}
        <QuietButton onClick={() => session.endCheck()}>Stop</QuietButton>
      </ProgressState>
    );
  }
  return (
    <SecondaryButton class="js-only" onClick={() => void session.startCheck()}>
      {check === null ? "Check by simulation" : "Simulate again"}
    </SecondaryButton>
  );
}

function StalenessPlot(
  { session, detail, afterMs }: {
    readonly session: PbsSession;
    readonly detail: QuorumDetail;
    readonly afterMs: number;
  },
) {
  const { staleness } = detail;
  const simulated = session.check.value?.points ?? null;
  const end = staleness.at(-1)?.x ?? 1;
  const least = Math.min(0.9, ...[...staleness, ...simulated ?? []].map(({ y }) => y));
  const start = Math.floor(least * 10) / 10;
  const curves: Curve[] = [{ label: "model", kind: "model", points: staleness }];
  if (simulated !== null) {
    curves.push({ label: "simulated protocol", kind: "dots", points: simulated });
  }
  const steps = Math.round((1 - start) * 10);
  const step = steps > 5 ? 2 : 1;
  const levels = Array.from({ length: Math.floor(steps / step) + 1 }, (_, i) => 1 - i * step / 10);
  return (
    <PlotFrame
      title="Reads that see the write"
      level={2}
      caption="The share of reads that return the last write, by the time between its answer and the read."
      fileName={`pbs-staleness-r${detail.r}-w${detail.w}`}
      columns={["source", "ms after the write", "consistent share"]}
      rows={curves.flatMap(({ label, points }) => points.map(({ x, y }) => [label, x, y ?? ""]))}
    >
      <CurveDrawing
        label={`Share of consistent reads over time for R ${detail.r}, W ${detail.w}`}
        curves={curves}
        x={{ title: "time after the write", ...linearAxis(end, 5, formatTickMs) }}
        y={{
          place: (share) => (share - start) / (1 - start),
          ticks: levels.map((share) => ({ value: share, text: percent(Number(share.toFixed(1))) })),
        }}
        marks={afterMs > 0 ? [{ value: afterMs, text: "your target" }] : []}
      />
    </PlotFrame>
  );
}

/** Shares are spaced by their number of nines, as people speak of percentiles. */
const NINES_MAX = 3;
const nines = (share: number) => -Math.log10(Math.max(1 - share, 10 ** -NINES_MAX)) / NINES_MAX;
const PERCENTILES: readonly number[] = [0, 0.5, 0.9, 0.99, 0.999];

function LatencyPlot({ detail: { r, w, reads, writes } }: { readonly detail: QuorumDetail }) {
  const end = Math.max(1, ...[...reads, ...writes].map(({ y }) => y)) * 1.05;
  const curves: Curve[] = [
    { label: "reads", kind: "get", points: reads },
    { label: "writes", kind: "put", points: writes },
  ];
  return (
    <PlotFrame
      title="Latency"
      caption="The time that a share of requests does not exceed. One request in a thousand takes longer than the right end shows."
      fileName={`pbs-latency-r${r}-w${w}`}
      columns={["request", "share", "ms"]}
      rows={curves.flatMap(({ label, points }) => points.map(({ x, y }) => [label, x, y ?? ""]))}
    >
      <CurveDrawing
        label={`Latency percentiles of reads with R ${r} and writes with W ${w}`}
        curves={curves}
        x={{
          title: "share of requests",
          place: nines,
          ticks: PERCENTILES.map((share) => ({ value: share, text: `${100 * share}%` })),
        }}
        y={linearAxis(end, 4, formatTickMs)}
      />
    </PlotFrame>
  );
}
