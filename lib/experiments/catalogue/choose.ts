/**
 * The experiment that tests the advice of the `choose` command: it runs the advised cluster, in the
 * simulator or on real processes, and compares the results with the prediction.
 */
import { formatMs, formatShare, plural } from "../../text/format.ts";
import {
  type Check,
  checkThat,
  defineExperiment,
  type Engine,
  type NotChecked,
  numberIn,
  relativeError,
  rounded,
  type Row,
  type SummaryPart,
} from "../experiment.ts";
import { type Advice, adviceFor } from "../../choose/advice.ts";
import { type Failure, latencyOf, QUESTION, type Question } from "../../choose/question.ts";
import { figuresOf, LIVE, type Trial, trialOf } from "./choose_trial.ts";
import { answerFor, nameOf, phaseOf } from "../../choose/words.ts";
import { parseLegs } from "../../random/latency.ts";
import { outcomeOf } from "../engines/scenario_outcome.ts";
import type { Estimate } from "../../stats/intervals.ts";
import { stepsPerSecondOf } from "../../choose/load.ts";
import { questionOfScenario } from "../questions/from_scenario.ts";
import { runTimeMs } from "../questions/run_cost.ts";
import { SEED_DEFAULT } from "../questions/plan_file.ts";

/**
 * The model of queueing is rough, so a prediction's interval is widened. It covers a load that is
 * off by this share, and a latency that is off by `STEPS_ERROR` steps of a node.
 */
const LOAD_ERROR = 0.1;
const STEPS_ERROR = 2;
/**
 * The largest accepted relative gap between a predicted and a measured latency. It is wider for
 * real processes, which also have the delays of their machine.
 */
const LATENCY_GAP_MAX = { simulated: 0.1, live: 0.2 };
const SHARE_GAP_MAX = 0.05;
/**
 * The shortest latency that is checked on real processes. They add a few ms of their own to each
 * request, which would dominate a shorter one.
 */
export const LIVE_MS_MIN = 20;

const FIGURES: Readonly<Record<string, string>> = {
  getMeanMs: "get mean",
  getP99Ms: "get p99",
  putMeanMs: "put mean",
  putP99Ms: "put p99",
  fresh: "fresh reads",
  refused: "errors",
  kept: "writes kept",
};

export const CHOOSE = defineExperiment({
  name: "choose",
  title: "A chosen cluster through its failure",
  question: "How many nodes, and which N, R and W?",
  reproduces: "no published figure: it tests the advice of choose",
  engines: ["simulated", "live"],
  parameters: QUESTION,
  varies: "the cluster: the best one, and in the simulator two alternatives",
  delaysForwards: true,
  reading:
    `An ordinary scenario offers the asked rate to nodes of the given capacity, and gets some keys as soon as their put is acknowledged. Halfway, the node or zone is lost with its disks. Each interval holds its true figure with 99.9% confidence. Real processes get at most ${LIVE.nodes} nodes and ${LIVE.rate} requests a second, which does not test their capacity.`,
  columns: {
    cluster: "nodes, N/R/W and the kind of quorum",
    isBest: "whether this is the advised cluster",
    engine: "simulated, or “live” for real processes",
    when: "before or after the failure",
    figure: "a time in ms if its name ends with Ms, or else a share",
    predicted: "by the model or the guarantees",
    predictedLow: "lower end of the prediction's interval",
    predictedHigh: "upper end of the prediction's interval",
    measured: "in the run",
    low: "lower end of the run's interval",
    high: "upper end of the run's interval",
    rate: "the requests a second that were offered",
    seed: "of the scenario",
  },
  plots: [{
    name: "p99",
    title: "The slowest 1% of the requests",
    from: "p99",
    mark: "dot",
    x: "cluster",
    y: "ms",
    color: "request",
    facet: "when",
    xScale: "point",
    xLabel: "cluster",
    yLabel: "99th percentile, ms",
    placeOf: ({ cluster, when, request = "request" }) => `${cluster}, ${request}s ${when}`,
    // The series `p99` of an older release has no column `served`. The share of all refused
    // requests is used instead.
    served: (rows, { p99 = [] }) =>
      p99.every((row) => "served" in row) ? p99 : rows.filter(({ figure }) => figure === "refused")
        .map((row) => ({ ...row, served: 100 * (1 - Number(row.measured)) })),
  }],
  validate(question) {
    latencyOf(question);
  },
  points: (_, engine) => engine === "live" ? [0] : [0, 1, 2],
  workMs(engine, question) {
    const advice = adviceFor(question);
    return clustersOf(advice).slice(0, engine === "live" ? 1 : 3)
      .reduce((ms, each) => ms + runTimeMs(trialOf(advice, each, engine, 1).scenario, engine), 0);
  },
  despiteLag: /can be read|gets an error/,
  async run(place, question, context) {
    const advice = adviceFor(question);
    const { engine, seed } = context;
    const whole = clustersOf(advice)[place];
    if (whole === undefined) return { rows: [] };
    const trial = trialOf(advice, whole, engine, seed);
    const { nodes } = trial.shape;
    const cluster = nameOf(trial.shape) + (nodes < whole.nodes ? ` (for ${whole.nodes})` : "");
    const figures = figuresOf(trial, await outcomeOf(trial.scenario, context, "losses"), engine);
    const rows = figures.flatMap(
      ({ getRefused: _gets, putRefused: _puts, ...estimates }, phase) => {
        const failure = phase === 0 ? "none" : question.survive;
        const isCovered = phase === 0 || whole.survives === failure;
        const predicted = isCovered ? predictionFor(advice, trial, failure) : {};
        // If the load has no puts or no gets, some figures have no samples and are left out.
        return Object.entries(estimates).filter(([figure]) => isAsked(figure, question))
          .map(([figure, { measured, low, high }]) => ({
            cluster,
            isBest: whole === advice.best,
            engine,
            when: phaseOf(failure),
            figure,
            predicted: rounded(predicted[figure]?.measured ?? null, 6),
            predictedLow: rounded(predicted[figure]?.low ?? null, 6),
            predictedHigh: rounded(predicted[figure]?.high ?? null, 6),
            measured: rounded(measured, 6),
            low: rounded(low, 6),
            high: rounded(high, 6),
            rate: Math.round(trial.question.rate),
            seed,
          }));
      },
    );
    const p99 = figures.flatMap((estimates, phase) =>
      ["get", "put"].filter((request) => isAsked(request, question)).map((request) => ({
        cluster,
        when: phaseOf(phase === 0 ? "none" : question.survive),
        request,
        ms: rounded(estimates[`${request}P99Ms`]?.measured ?? null, 6),
        served: rounded(100 * (1 - (estimates[`${request}Refused`]?.measured || 0)), 6),
      }))
    );
    return { rows, series: { p99 } };
  },
  checks: ({ rows, values, engine }) => checksOf(rows, values, engine),
  answer: (rows, question) => `${answerFor(adviceFor(question))} ${findingOf(rows)}`.trim(),
  summary: (rows, question) => rows.length === 0 ? [] : [tableOf(rows, question)],
  asQuestion(asked, seed) {
    const advice = adviceFor(asked);
    const { best } = advice;
    if (best === null) return { whyNot: "No cluster fits, so there is none to open." };
    const { scenario, shape, question: { rate, nodeRate } } = trialOf(advice, best, "simulated", 1);
    const isScaled = shape.nodes < best.nodes || Math.round(rate) !== asked.rate;
    const whole = `${plural(best.nodes, "node")} at ${plural(asked.rate, "request")} a second`;
    const slower = nodeRate < asked.nodeRate ? ", with slower nodes to match its lower rate" : "";
    const scale = isScaled ? `As in choose's simulation, this stands for ${whole}${slower}. ` : "";
    const note = `${scale}The keys are not yours, but so many that puts seldom meet.`;
    return {
      question: { ...questionOfScenario(scenario, note), ...seed !== SEED_DEFAULT && { seed } },
    };
  },
});

function clustersOf({ best, alternatives }: Advice): Advice["alternatives"] {
  return best === null ? alternatives : [best, ...alternatives];
}

function isAsked(figure: string, { puts }: Question): boolean {
  return (puts > 0 || !/^put|fresh|kept/.test(figure)) && (puts < 1 || !/^get|fresh/.test(figure));
}

function predictionFor(
  { estimate }: Advice,
  { shape, question }: Trial,
  failure: Failure,
): Record<string, Estimate | undefined> {
  const at = (factor: number): Record<string, Estimate> => ({
    ...estimate(shape, failure, { ...question, rate: factor * question.rate }),
  });
  const all = [1, 1 - LOAD_ERROR, 1 + LOAD_ERROR].map(at);
  const exactly = (measured: number): Estimate => ({ measured, low: measured, high: measured });
  const figures = Object.entries(all[0] ?? {}).map(([name, { measured }]) => {
    const ends = all.flatMap((each) => [each[name]?.low ?? NaN, each[name]?.high ?? NaN]);
    const slack = name.endsWith("Ms") ? 1_000 * STEPS_ERROR / stepsPerSecondOf(question) : 0;
    const low = Math.max(0, Math.min(...ends) - slack);
    const high = Math.max(...ends) + slack;
    return [name, { measured, low, high }];
  });
  return { ...Object.fromEntries(figures), refused: exactly(0), kept: exactly(1) };
}

function isTime({ figure }: Row): boolean {
  return `${figure}`.endsWith("Ms");
}

function shown(row: Row, column: string): string {
  const value = numberIn(row, column);
  if (Number.isNaN(value)) return "–";
  return isTime(row) ? formatMs(value) : formatShare(value);
}

/**
 * Returns the gap between a row's measured and predicted value: a relative error for a time, and an
 * absolute difference for a share.
 */
function gapOf(row: Row): number {
  const predicted = numberIn(row, "predicted");
  const measured = numberIn(row, "measured");
  return isTime(row) ? relativeError(measured, predicted) : Math.abs(measured - predicted);
}

function gapText(row: Row): string {
  const gap = 100 * gapOf(row);
  if (!Number.isFinite(gap)) return "–";
  return isTime(row) ? `${gap.toFixed(0)}%` : `${gap.toFixed(1)} points`;
}

/**
 * Returns the experiment's checks. The user's targets are checked on the best cluster only, and a
 * target fails only if the whole confidence interval misses it.
 */
function checksOf(
  rows: readonly Row[],
  question: Question,
  engine: Engine,
): (Check | NotChecked)[] {
  const { p99Ms, fresh } = question;
  const named = (...names: string[]) =>
    rows.filter(({ figure, isBest }) => isBest && names.includes(`${figure}`));
  const inCalm = (row: Row) => row.when === phaseOf("none");
  const low = (row: Row) => numberIn(row, "low");
  const high = (row: Row) => numberIn(row, "high");
  const { far, W, remoteMs } = parseLegs(latencyOf(question));
  const hasTies = [W, far?.W].some((leg) => leg?.shape.kind === "constant");
  // Move the measured and the predicted value to the closest ends of their intervals, so that the
  // gap is that between the intervals. A heavy tail leaves both the model and the run very
  // uncertain.
  const predicted = rows.filter((row) => row.predicted !== null && row.measured !== null).map(
    (row) => {
      const least = hasTies && !isTime(row) ? 0 : low(row);
      const [from, to] = ["predictedLow", "predictedHigh"].map((end) =>
        numberIn(row, end in row ? end : "predicted")
      ) as [number, number];
      const measured = Math.min(high(row), Math.max(least, from));
      return { ...row, measured, predicted: Math.min(to, Math.max(from, measured)) };
    },
  );
  const slowest = p99Ms === "" ? [] : named("getP99Ms", "putP99Ms").filter(inCalm);
  const isOver = (ms: number): boolean => ms > Number(p99Ms);
  const gapMax = LATENCY_GAP_MAX[engine === "live" ? engine : "simulated"];
  const agrees = (row: Row) => gapOf(row) <= (isTime(row) ? gapMax : SHARE_GAP_MAX);
  const isLongEnough = (row: Row) => engine !== "live" || numberIn(row, "predicted") >= LIVE_MS_MIN;
  const tooShort = `times below ${LIVE_MS_MIN} ms are those of this machine`;
  // Whether a read overtakes a write depends on the delays of single messages. On real processes,
  // those must be longer than the machine's own delays for freshness to be checked.
  const isBrief = Math.max(W.mean() + remoteMs, far?.W.mean() ?? 0) < LIVE_MS_MIN / 2;
  const over = slowest.filter(isLongEnough).filter((row) => isOver(numberIn(row, "measured")));
  const [unsure] = over.some((row) => isOver(low(row))) ? [] : over;
  const tieNote = hasTies ? "; more reads may be fresh, as the model calls a tie stale" : "";
  const whyP99IsUnchecked = (): string => {
    if (p99Ms === "") return "no p99 was asked for";
    if (unsure === undefined) return tooShort;
    return `${shown(unsure, "measured")} is above ${p99Ms} ms, but within the run's sampling error`;
  };
  const check = (name: string, { about, holds, accepted, reason = "", isGap }: Claim) => {
    const failed = about.filter((row) => !holds(row));
    const size = isGap ? gapOf : high;
    const [worst] = (failed.length > 0 ? failed : about).toSorted((a, b) => size(b) - size(a));
    if (worst === undefined) {
      return { name, reason: isGap || named("refused").length > 0 ? reason : "no cluster fits" };
    }
    const measured = isGap ? describeGap(worst) : shown(worst, "measured");
    return checkThat(name, failed.length === 0, measured, accepted);
  };
  return [
    check("no request gets an error", {
      about: named("refused"),
      holds: ({ measured }) => measured === 0,
      accepted: "no errors",
    }),
    check("writes from before the failure can be read", {
      about: named("kept"),
      holds: ({ measured }) => measured === 1,
      accepted: "all",
      reason: question.puts === 0 ? "there are no puts" : "no failure is to be survived",
    }),
    check("enough reads are fresh, as far as the run can tell", {
      about: named("fresh").filter(inCalm),
      holds: (row) => high(row) >= fresh,
      accepted: `an interval that reaches ${formatShare(fresh)}`,
      reason: "that takes gets and puts",
    }),
    check("p99 is low enough, as far as the run can tell", {
      about: unsure === undefined ? slowest.filter(isLongEnough) : [],
      holds: (row) => !isOver(numberIn(row, "measured")),
      accepted: `at most ${p99Ms} ms`,
      reason: whyP99IsUnchecked(),
    }),
    check("latencies are as predicted", {
      about: predicted.filter(isTime).filter(isLongEnough),
      holds: agrees,
      accepted: `at most ${100 * gapMax}%`,
      reason: tooShort,
      isGap: true,
    }),
    check("freshness is as predicted", {
      about: engine === "live" && isBrief
        ? []
        : predicted.filter((row: Row) => row.figure === "fresh"),
      holds: agrees,
      accepted: `at most 5 points${tieNote}`,
      reason: isAsked("fresh", question) ? tooShort : "that takes gets and puts",
      isGap: true,
    }),
  ];
}

function describeGap(row: Row): string {
  const gap = `${gapText(row)} between the intervals`;
  if (gapOf(row) === 0) return gap;
  return `${gap} of ${FIGURES[`${row.figure}`]} ${row.when} with ${row.cluster}`;
}

interface Claim {
  readonly about: readonly Row[];
  readonly holds: (row: Row) => boolean;
  readonly accepted: string;
  /** The reason to report if `about` is empty, so that the claim cannot be checked. */
  readonly reason?: string;
  /**
   * True if the check reports the gap between measurement and prediction, instead of the measured
   * figure.
   */
  readonly isGap?: true;
}

function findingOf(rows: readonly Row[]): string {
  const own = rows.filter(({ isBest }) => isBest);
  const last = (name: string) => own.findLast(({ figure }) => figure === name) as Row;
  if (own.length === 0) return "";
  const refused = last("refused");
  const kept = last("kept");
  const slowest = [last("getP99Ms"), last("putP99Ms")].filter(Boolean);
  const p99 = formatMs(Math.max(...slowest.map((row) => numberIn(row, "measured"))));
  const engine = refused.engine === "live" ? "On real processes" : "In the simulator";
  const share = refused.measured === 0
    ? "no request"
    : `${shown(refused, "measured")} of the requests`;
  const writes = kept === undefined
    ? ""
    : `, and kept ${shown(kept, "measured")} of the acknowledged writes`;
  return `${engine} and ${refused.when}, the advised cluster had a p99 of ${p99}, gave an error for ${share}${writes}.`;
}

/**
 * Returns the summary table. It has a row for each figure, with the prediction for the first
 * cluster and the measurement on each cluster.
 */
function tableOf(rows: readonly Row[], question: Question): SummaryPart {
  const lines = Map.groupBy(rows, ({ when, figure }) => `${FIGURES[`${figure}`]} ${when}`);
  const isLive = rows[0]?.engine === "live";
  const clusters = new Set(rows.map(({ cluster }) => cluster)).size;
  // A run that 0.3.0 stored has no column `rate`, and other intervals. `numberIn` throws for it, and
  // the report shows the plotted rows instead of this table.
  const rate = numberIn(rows[0], "rate");
  const load = `${plural(rate, "request")} a second` +
    (rate >= question.rate || isLive ? "" : ", scaled down together with the capacity");
  const withInterval = (row: Row) => {
    if (row.measured === null) return "–";
    const measured = shown(row, "measured");
    const lowWithoutUnit = shown(row, "low").replace(/ ms|%/, "");
    return `${measured} (${lowWithoutUnit} to ${shown(row, "high")})`;
  };
  return {
    title: isLive ? "Predicted, and measured on real processes" : "Predicted, and simulated",
    text: `${plural(clusters, "cluster")} at ${load}, with 99.9% intervals.` +
      (clusters > 1 ? " The prediction is for the first." : ""),
    rows: [...lines].map(([figure, [first, ...others]]) => ({
      figure,
      predicted: shown(first as Row, "predicted"),
      ...Object.fromEntries(
        [first as Row, ...others].map((row) => [row.cluster, withInterval(row)]),
      ),
      ...isLive && { gap: gapText(first as Row) },
    })),
  };
}
