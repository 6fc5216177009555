/** The advice put to the test, as an experiment: simulated, or on real processes. */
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
import { type Advice, adviceFor, type Candidate } from "./advice.ts";
import { latencyOf, QUESTION, type Question } from "./question.ts";
import { runTrial, TRIAL_RATE } from "./trial.ts";
import { answerFor, nameOf, phaseOf } from "./words.ts";
import { parseLegs } from "../../random/latency.ts";

/** A larger cluster is tried at this size, so that a simulation is quick and processes fit a machine. */
const NODES_TRIED_MAX = { simulated: 24, live: 12 };
const LATENCY_GAP_MAX = 0.2;
const SHARE_GAP_MAX = 0.05;
/** Real processes add a few ms of their own to a request. */
export const LIVE_MS_MIN = 20;

const FIGURES: Readonly<Record<string, string>> = {
  getMeanMs: "get mean",
  getP99Ms: "get p99",
  putMeanMs: "put mean",
  putP99Ms: "put p99",
  fresh: "fresh reads",
  refused: "refused",
  kept: "earlier writes readable",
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
    `At up to ${TRIAL_RATE} requests a second, each client puts a new key at a running node, and gets it at one as soon as the put is acknowledged. Then the node or zone is destroyed, and the clients go on. At last the latest writes from before the failure are read. Each interval holds its true figure with 95% confidence. A cluster of more than ${NODES_TRIED_MAX.simulated} nodes, or ${NODES_TRIED_MAX.live} on processes, is tried at that size, and predicted for it. None of this tests capacity.`,
  columns: {
    cluster: "nodes, N/R/W and the kind of quorum",
    isBest: "whether this is the advised cluster",
    engine: "simulated, or live on real processes",
    when: "before or after the failure",
    figure: "a time in ms if its name ends with Ms, or else a share",
    predicted: "by the model or the guarantees",
    measured: "in the run",
    low: "lower end of the 95% interval",
    high: "upper end of the 95% interval",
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
  }],
  validate: (question) => void latencyOf(question),
  points: (_, engine) => engine === "live" ? [0] : [0, 1, 2],
  async run(place, question, context) {
    const advice = adviceFor(question);
    const { best, alternatives, latency, predict, configOf } = advice;
    const { zones, survive } = question;
    const { engine } = context;
    const whole = [...best === null ? [] : [best], ...alternatives][place];
    if (whole === undefined) return { rows: [] };
    const most = NODES_TRIED_MAX[engine === "live" ? engine : "simulated"];
    const nodes = Math.min(whole.nodes, most - most % zones);
    const tried: Candidate = { ...whole, nodes };
    const cluster = nameOf(tried) + (nodes < whole.nodes ? ` (for ${whole.nodes})` : "");
    const plan = { nodes, zones, latency, config: configOf(tried), failure: survive };
    const rows = (await runTrial(plan, context)).flatMap((estimates, phase) => {
      const failure = phase === 0 ? "none" : survive;
      const predicted: Record<string, number> = phase === 0 || tried.survives === survive
        ? { ...predict(tried, failure), refused: 0, kept: 1 }
        : {};
      return Object.entries(estimates).map(([figure, { measured, low, high }]) => ({
        cluster,
        isBest: whole === best,
        engine,
        when: phaseOf(failure),
        figure,
        predicted: rounded(predicted[figure] ?? null, 6),
        measured: rounded(measured, 6),
        low: rounded(low, 6),
        high: rounded(high, 6),
      }));
    });
    const p99 = rows.filter(({ figure }) => figure.endsWith("P99Ms"))
      .map(({ when, figure, measured }) => ({
        cluster,
        when,
        request: figure.slice(0, 3),
        ms: measured,
      }));
    return { rows, series: { p99 } };
  },
  checks: ({ rows, values, engine }) => checksOf(rows, values, engine),
  answer: (rows, question) =>
    `${answerFor(adviceFor(question))} ${findingOf(rows, adviceFor(question))}`.trim(),
  summary: (rows) => rows.length === 0 ? [] : [tableOf(rows)],
});

function isTime({ figure }: Row): boolean {
  return `${figure}`.endsWith("Ms");
}

function shown(row: Row, column: string): string {
  const value = numberIn(row, column);
  return Number.isNaN(value) ? "–" : isTime(row) ? formatMs(value) : formatShare(value);
}

/** Relative for a time, and in shares of 1 for a share. */
function gapOf(row: Row): number {
  const [predicted, measured] = [numberIn(row, "predicted"), numberIn(row, "measured")];
  return isTime(row) ? relativeError(measured, predicted) : Math.abs(measured - predicted);
}

function gapText(row: Row): string {
  const gap = 100 * gapOf(row);
  return !Number.isFinite(gap)
    ? "–"
    : isTime(row)
    ? `${gap.toFixed(0)}%`
    : `${gap.toFixed(1)} points`;
}

/** Targets concern the best cluster, and fail if the whole interval misses them. */
function checksOf(
  rows: readonly Row[],
  question: Question,
  engine: Engine,
): (Check | NotChecked)[] {
  const { p99Ms, fresh } = question;
  const named = (...names: string[]) =>
    rows.filter(({ figure, isBest }) => isBest && names.includes(`${figure}`));
  const inCalm = (row: Row) => row.when === phaseOf("none");
  const [low, high] = [(row: Row) => numberIn(row, "low"), (row: Row) => numberIn(row, "high")];
  const { far, W, remoteMs } = parseLegs(latencyOf(question));
  const hasTies = [W, far?.W].some((leg) => leg?.shape.kind === "constant");
  // Gaps count from the interval: a heavy tail leaves the p99 of a short run very uncertain.
  const predicted = rows.filter((row) => row.predicted !== null).map((row) => {
    const least = hasTies && !isTime(row) ? 0 : low(row);
    return { ...row, measured: Math.min(high(row), Math.max(least, numberIn(row, "predicted"))) };
  });
  const agrees = (row: Row) => gapOf(row) <= (isTime(row) ? LATENCY_GAP_MAX : SHARE_GAP_MAX);
  const isTelling = (row: Row) => engine !== "live" || numberIn(row, "predicted") >= LIVE_MS_MIN;
  const tooShort = `times below ${LIVE_MS_MIN} ms are those of this machine`;
  // Whether a read overtakes a write depends on single messages, which must outlast the machine's delays.
  const isBrief = Math.max(W.mean() + remoteMs, far?.W.mean() ?? 0) < LIVE_MS_MIN / 2;
  const check = (name: string, { about, holds, accepted, reason = "", isGap }: Claim) => {
    const failed = about.filter((row) => !holds(row));
    const size = isGap ? gapOf : high;
    const [worst] = (failed.length > 0 ? failed : about).toSorted((a, b) => size(b) - size(a));
    if (worst === undefined) {
      return { name, reason: isGap || named("refused").length > 0 ? reason : "no cluster fits" };
    }
    const measured = isGap
      ? `${gapText(worst)} outside the interval` +
        (gapOf(worst) === 0
          ? ""
          : ` of ${FIGURES[`${worst.figure}`]} ${worst.when} with ${worst.cluster}`)
      : shown(worst, "measured");
    return checkThat(name, failed.length === 0, measured, accepted);
  };
  return [
    check("no request is refused", {
      about: named("refused"),
      holds: ({ measured }) => measured === 0,
      accepted: "none refused",
    }),
    check("writes from before the failure can be read", {
      about: named("kept"),
      holds: ({ measured }) => measured === 1,
      accepted: "all",
      reason: "no failure is to be survived",
    }),
    check("enough reads are fresh, as far as the run can tell", {
      about: named("fresh").filter(inCalm),
      holds: (row) => high(row) >= fresh,
      accepted: `an interval that reaches ${formatShare(fresh)}`,
    }),
    check("p99 is low enough, as far as the run can tell", {
      about: p99Ms === "" ? [] : named("getP99Ms", "putP99Ms").filter(inCalm).filter(isTelling),
      holds: (row) => low(row) <= Number(p99Ms),
      accepted: `an interval that reaches down to ${p99Ms} ms`,
      reason: p99Ms === "" ? "no p99 was asked for" : tooShort,
    }),
    check("latencies are as predicted", {
      about: predicted.filter(isTime).filter(isTelling),
      holds: agrees,
      accepted: "at most 20%",
      reason: tooShort,
      isGap: true,
    }),
    check("freshness is as predicted", {
      about: engine === "live" && isBrief
        ? []
        : predicted.filter((row: Row) => row.figure === "fresh"),
      holds: agrees,
      accepted: `at most 5 points${
        hasTies ? "; more reads may be fresh, as the model calls a tie stale" : ""
      }`,
      reason: tooShort,
      isGap: true,
    }),
  ];
}

interface Claim {
  readonly about: readonly Row[];
  readonly holds: (row: Row) => boolean;
  readonly accepted: string;
  /** Why it is about no row, if so. */
  readonly reason?: string;
  /** Shows the gap to the prediction, and not the figure. */
  readonly isGap?: true;
}

function findingOf(rows: readonly Row[], { question: { survive } }: Advice): string {
  const own = rows.filter(({ isBest }) => isBest);
  const last = (name: string) => own.findLast(({ figure }) => figure === name) as Row;
  if (own.length === 0) return "";
  const [refused, kept] = [last("refused"), last("kept")];
  const p99 = Math.max(...["getP99Ms", "putP99Ms"].map((name) => numberIn(last(name), "measured")));
  const engine = refused.engine === "live" ? "On real processes" : "In the simulator";
  const refusals = refused.measured === 0
    ? "no request"
    : `${shown(refused, "measured")} of the requests`;
  const writes = survive === "none"
    ? ""
    : `, and returned ${shown(kept, "measured")} of the latest writes from before`;
  return `${engine} and ${refused.when}, it had a p99 of ${
    formatMs(p99)
  }, refused ${refusals}${writes}.`;
}

/** A line for each figure: the first cluster's prediction, and what each cluster has measured. */
function tableOf(rows: readonly Row[]): SummaryPart {
  const lines = Map.groupBy(rows, ({ when, figure }) => `${FIGURES[`${figure}`]} ${when}`);
  const isLive = rows[0]?.engine === "live";
  const clusters = new Set(rows.map(({ cluster }) => cluster)).size;
  const withInterval = (row: Row) =>
    row.measured === null
      ? "–"
      : `${shown(row, "measured")} (${shown(row, "low").replace(/ ms|%/, "")} to ${
        shown(row, "high")
      })`;
  return {
    title: isLive ? "Predicted, and measured on real processes" : "Predicted, and simulated",
    text: `${plural(clusters, "cluster")} at a reduced rate, with 95% intervals.` +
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
