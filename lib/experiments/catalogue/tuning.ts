/**
 * A sweep over quorums and other settings, with several seeds each, under the same mix of load and
 * failures. A configuration is on the *Pareto front* when no other is better in one of p99,
 * staleness and availability without being worse in another.
 */
import { precedes } from "../../simulation/workload/history.ts";
import { repairConfig, REPAIRS } from "../engines/repairs.ts";
import {
  checkAtMost,
  checkThat,
  defineExperiment,
  numberIn,
  rounded,
  type Row,
} from "../experiment.ts";
import {
  choices,
  decimal,
  integer,
  integers,
  latency,
  ParameterError,
  quorums,
  quorumsOf,
} from "../../config/parameters.ts";
import { pLatestByAge, type ReadStaleness, shareWithin } from "../figures/staleness.ts";
import { NOTICED_MS, RESILIENT } from "../engines/simulated_outage.ts";
import { crashes, GETS_AND_PUTS, measureLoad } from "../engines/scenario_load.ts";
import type { Figure } from "../figures/figures.ts";
import type { MeasuredRun } from "../figures/measured_run.ts";

const NODES = 6;
const KEYS = 40;
const LATENCY = "LNKD-DISK;other=exp(2)";
/** The starts of the bins into which reads are grouped by their time since the latest write. */
const AGES_MS = [0, 1, 2, 5, 10, 20, 50, 100, 200, 500];

export const TUNING = defineExperiment({
  name: "tuning",
  title: "Latency, staleness and availability",
  question:
    "Which R, W, patience and repair are the best trade-offs of latency, staleness and availability?",
  reproduces:
    "no published figures: Dynamo (SOSP 2007), section 6 describes the settings and leaves the choice to the application",
  engines: ["simulated"],
  parameters: {
    quorums: quorums({
      default: ["3/1/1", "3/1/2", "3/2/1", "3/2/2", "3/1/3", "3/3/1"],
      about: "N/R/W",
    }),
    patienceMs: integers({
      default: [20, 200],
      least: 1,
      most: 60_000,
      about: "how long a node may be silent before it is passed over",
    }),
    repairs: choices(REPAIRS, {
      default: ["none", "all"],
      about: "which background repair is on",
    }),
    seeds: integer({ default: 5, least: 2, most: 1_000, about: "runs of each configuration" }),
    latency: latency({ default: LATENCY, about: "of messages between nodes" }),
    failuresPerSecond: decimal({
      default: 1,
      least: 0,
      most: 100,
      about: "failures per second, over all nodes",
    }),
    downMs: decimal({
      default: 500,
      least: 1,
      most: 60_000,
      about: "how long a failed node is down",
    }),
    operations: integer({
      default: 2_500,
      least: 100,
      most: 1_000_000,
      about: "of each run, half gets",
    }),
  },
  varies: "N, R and W, the patience, and the repair",
  reading:
    "Points at the lower left are faster and fresher. A configuration is on the front if no other is at least as good in latency, staleness and availability, and better in one. The plot does not show availability. The front ignores the intervals, so chance can decide it where two are close. The columns with ± give half the width of a 95% confidence interval over the seeds. For a share that seldom fails, it allows for outages that these short runs have not met: raise operations to narrow it. Every run draws its own requests and failures, and all quorums are sloppy.",
  columns: {
    configuration: "N/R/W, patience, repair",
    p99: "99th percentile of the operations that succeeded, ms",
    p99Within: "half of its 95% confidence interval, ms",
    stale: "% of reads that missed an acknowledged write",
    staleWithin: "half of its 95% confidence interval, percentage points",
    behindAtMost1: "% of reads that missed at most one",
    served: "% of operations that succeeded",
    servedWithin: "half of its 95% confidence interval, percentage points",
    front:
      "whether the configuration is on the Pareto front of latency, staleness and availability",
  },
  plots: [{
    name: "front",
    title: "Latency against staleness",
    from: "rows",
    mark: "dot",
    x: "p99",
    y: "stale",
    color: "front",
    colorAbout: "on the Pareto front or not",
    xLabel: "99th percentile, ms",
    yLabel: "% of reads stale",
    placeOf: ({ configuration }) => `${configuration}`,
    served: (rows) => rows,
  }],
  validate({ quorums }) {
    for (const each of quorums) {
      if (quorumsOf(each).n <= NODES) continue;
      throw ParameterError.of(
        "quorums",
        `must have N at most ${NODES}, the nodes here: it is '${each}'`,
      );
    }
  },
  points: ({ quorums, patienceMs, repairs }) =>
    quorums.flatMap((quorum) =>
      patienceMs.flatMap((patience) => repairs.map((repair) => ({ quorum, patience, repair })))
    ),
  async run({ quorum, patience, repair }, values, context) {
    const { seeds, latency, operations, failuresPerSecond, downMs } = values;
    const load = {
      runs: seeds,
      nodes: NODES,
      network: { latency },
      // Sloppy quorums are always on, whichever kind of repair this point studies.
      config: {
        ...RESILIENT,
        ...quorumsOf(quorum),
        ...repairConfig(repair),
        sloppy: true,
        patienceMs: patience,
      },
      workload: {
        acts: GETS_AND_PUTS,
        operations,
        keys: KEYS,
        think: "uniform(0,10)",
        routing: "balancer",
        startMs: NOTICED_MS,
      },
      faults: crashes(failuresPerSecond, downMs, NOTICED_MS),
    };
    const readsPerRun: ReadStaleness[][] = [];
    const { all } = await measureLoad(
      load,
      context,
      (run) => readsPerRun.push(stalenessOfReads(run)),
    );
    const reads = readsPerRun.flat();
    const within = (figure: Figure): Row => {
      const { measured, low, high } = all.estimate(figure);
      const half = Math.max(high - measured, measured - low);
      return { ...all.pick(figure), [`${figure}Within`]: rounded(half, 3) };
    };
    const row: Row = {
      configuration: `${quorum}, ${patience} ms, ${repair}`,
      ...within("p99"),
      ...within("stale"),
      behindAtMost1: rounded(100 * shareWithin(reads, 1)),
      ...within("served"),
    };
    const byAge = pLatestByAge(reads, AGES_MS).map((bin): Row => ({
      configuration: row.configuration ?? null,
      ...bin,
    }));
    return { rows: [row], series: { byAge } };
  },
  finish: (rows) =>
    rows.map((row): Row => ({ ...row, front: isOnFront(row, rows) ? "yes" : "no" })),
  claims: {
    "mean of stale reads, R+W≤N → R+W>N": "quorums of both kinds, and a stale read",
    "stale reads with R+W>N":
      "such quorums with N of 3 or more, and latency, patience and failures no harder than the defaults",
  },
  checks({ rows, values: { quorums, latency, patienceMs, failuresPerSecond, downMs } }) {
    const strict = rows.filter((row) => {
      const { n, r, w } = quorumsOf(`${row.configuration}`.split(",")[0] ?? "");
      return r + w > n;
    });
    const partial = rows.filter((row) => !strict.includes(row));
    const mean = (of: readonly Row[]) =>
      of.reduce((sum, row) => sum + numberIn(row, "stale"), 0) / Math.max(1, of.length);
    // With R + W > N, only stand-ins can make a read stale, so under mild failures such reads must
    // be rare. The comparison further down is not enough, because a larger W alone would pass it.
    const isMild = latency === LATENCY && Math.min(...patienceMs) >= 20 && failuresPerSecond <= 1 &&
      downMs <= 500 && quorums.every((each) => quorumsOf(each).n >= 3);
    const fresh = isMild && strict.length > 0
      ? [checkAtMost("stale reads with R+W>N, on average", mean(strict), 1, "%")]
      : [];
    if (strict.length === 0 || partial.length === 0 || mean(rows) === 0) return fresh;
    return [
      ...fresh,
      checkThat(
        "mean of stale reads, R+W≤N → R+W>N",
        mean(strict) < mean(partial),
        `${rounded(mean(partial))} → ${rounded(mean(strict))}%`,
        "fewer",
      ),
    ];
  },
});

/**
 * Returns an entry for each successful get that began after an acknowledged put of its key: the
 * time since the last such put, and how many of those puts the get missed.
 */
function stalenessOfReads({ operations, causality, stale }: MeasuredRun): ReadStaleness[] {
  return operations.flatMap(({ id, kind, outcome, key, startedAt, returned }) => {
    if (kind !== "get" || outcome !== "ok") return [];
    const puts =
      causality.byKey.get(key)?.puts.filter((put) =>
        put.outcome === "ok" && precedes(put, { id })
      ) ?? [];
    if (puts.length === 0) {
      return [];
    }
    const isSeen = (put: number): boolean =>
      returned.some((each) => each === put || causality.covers(each, put));
    const behind = stale.has(id) ? puts.filter((put) => !isSeen(put.id)).length : 0;
    const ageMs = (startedAt - Math.max(...puts.map(({ endedAt }) => endedAt))) / 1_000;
    return { ageMs, behind, latestReplies: null };
  });
}

/**
 * Returns true if the row is on the Pareto front: no other row is at least as good in p99,
 * staleness and availability, and better in one of them.
 */
export function isOnFront(row: Row, rows: readonly Row[]): boolean {
  const figures = (of: Row) => [
    numberIn(of, "p99"),
    numberIn(of, "stale"),
    -numberIn(of, "served"),
  ];
  const own = figures(row);
  return !rows.some((other) => {
    const theirs = figures(other);
    return theirs.every((figure, i) => figure <= (own[i] as number)) &&
      theirs.some((figure, i) => figure < (own[i] as number));
  });
}
