/**
 * Measures how often two session guarantees are broken that the store does not promise: read your
 * writes, and monotonic reads.
 *
 * Each key has one writer, which numbers its versions, so "older" is well defined even among
 * siblings. The writer reads after each put, and the other sessions only read. Every request goes
 * to a random node.
 */
import { listed } from "../../text/format.ts";
import { SeededRandom } from "../../random/seeded.ts";
import type { SimulatedCluster, SimulatedRead, Steps } from "../engines/simulated_cluster.ts";
import { crash, liveNode, NOTICED_MS, resilientCluster } from "../engines/simulated_outage.ts";
import {
  checkAtMost,
  checkIf,
  defineExperiment,
  numberIn,
  rounded,
  type Row,
} from "../experiment.ts";
import {
  choices,
  decimal,
  integer,
  latency,
  quorums,
  quorumsOf,
  requireNodes,
} from "../../config/parameters.ts";
import { missProbability, monotonicReads } from "../../wars/quorum_formulas.ts";
import { percentRange, rankedBy } from "./sentences.ts";

const FAILURES = ["none", "crashes", "partitions"] as const;
type Failures = typeof FAILURES[number];

const KEYS = 8;
const READERS_PER_KEY = 2;
/** The length of each failure of two nodes, and of the calm time between two failures. */
const FAILURE_MS = 250;
/**
 * Settings for runs without failures, in which a coordinator waits for even the slowest replica.
 * With the usual patience, a slow replica would count as failed.
 */
const PATIENT = { patienceMs: 60_000, timeoutMs: 60_000, gossipIntervalMs: 0 };

const HEADS = {
  quorums: "N/R/W",
  quorum: "quorum",
  served: "served, %",
  missedOwn: "own write missed, %",
  pbsMissed: "PBS: missed, %",
  backwards: "backwards, %",
  pastAcknowledged: "backwards past an acknowledged write, %",
  pbsBackwards: "PBS: backwards, %",
};

const plotOf = (name: string, title: string, y: string) =>
  ({
    name,
    title,
    from: "rows",
    mark: "dot",
    x: "quorums",
    y,
    color: "quorum",
    facet: "failures",
    xScale: "point",
    xLabel: "N/R/W",
    yLabel: "% of gets",
    served: (rows: readonly Row[]) => rows,
  }) as const;

export const SESSION_ANOMALIES = defineExperiment({
  name: "session-anomalies",
  title: "Missed writes and backward reads",
  question: "How often does a session miss its own write, or read an older version than before?",
  reproduces:
    "no published figures: the closed forms are those of PBS (Bailis et al., VLDB 2012), sections 3.1 and 3.2",
  engines: ["simulated"],
  parameters: {
    quorums: quorums({
      default: ["1/1/1", "3/1/1", "3/1/2", "3/2/1", "3/2/2", "5/1/1"],
      about: "N/R/W",
    }),
    failures: choices(FAILURES, {
      default: FAILURES,
      about: `what happens to two random nodes for ${FAILURE_MS} of every ${2 * FAILURE_MS} ms`,
    }),
    nodes: integer({ default: 6, least: 3, most: 50, about: "number of nodes" }),
    latency: latency({ default: "LNKD-DISK;other=exp(2)", about: "of messages between nodes" }),
    thinkMs: decimal({
      default: 10,
      least: 0.1,
      most: 1_000,
      about: "mean pause of a session before each request, ms",
    }),
    operations: integer({ default: 8_000, least: 200, most: 1_000_000, about: "of each run" }),
  },
  varies: "N, R and W, the failures, and whether quorums are strict or sloppy",
  reading:
    "Each key has one session that puts and gets in turn, and two that only get. Every request goes to a random running node, on either side of a partition. Strict and sloppy runs share a seed. Runs without failures wait for slow owners, so they use no stand-ins. The closed forms assume that quorums are drawn at random from N fixed owners, that a write is instant and never spreads beyond W of them, and that sessions read and write at even rates. This store sends each write to all N, so the forms are pessimistic about acknowledged writes. They do not cover stand-ins, nor a write in progress or failed, which one read can see and the next can miss even with R+W>N. So compare the form for monotonic reads with the reads that went backwards past an acknowledged write.",
  columns: {
    quorums: "N/R/W",
    failures: "what fails",
    quorum: "strict or sloppy",
    outages: "failures that began during the run",
    served: "% of requests that succeeded",
    ownReads: "writers' gets after an acknowledged put",
    missedOwn: "% of these that missed the writer's last acknowledged put",
    pbsMissed: "PBS: % of read quorums that miss a write quorum",
    laterReads: "readers' gets after their first",
    backwards: "% of these that returned an older version than the get before",
    pastAcknowledged: "% of these that went backwards past an acknowledged write",
    writesPerRead: "acknowledged puts of a key for each get of one reader",
    pbsBackwards: "PBS: % of reads that go backwards at that rate",
  },
  plots: [
    plotOf("own-writes", "Reads that miss the session's own write", "missedOwn"),
    plotOf("backwards", "Reads that go backwards", "backwards"),
  ],
  validate: ({ quorums, nodes }) => requireNodes(quorums, nodes),
  points: ({ quorums, failures }) =>
    failures.flatMap((failures) => quorums.map((quorums) => ({ quorums, failures }))),
  run({ quorums, failures }, values, { seed, onProgress }) {
    const { n, r, w } = quorumsOf(quorums);
    const rows = [false, true].map((sloppy, i): Row => {
      const cluster = resilientCluster({
        nodes: values.nodes,
        latency: values.latency,
        seed,
        config: { n, r, w, sloppy, readRepair: true, ...(failures === "none" ? PATIENT : {}) },
      });
      const found = runSessions(cluster, failures, values, SeededRandom.from(seed).child("load"));
      onProgress((i + 1) / 2);
      const { writes, ownReads, laterReads } = found;
      const writesPerRead = writes * READERS_PER_KEY / Math.max(1, laterReads);
      return {
        quorums,
        failures,
        quorum: sloppy ? "sloppy" : "strict",
        outages: found.outages,
        served: percent(found.served / values.operations),
        ownReads,
        missedOwn: percent(found.missedOwn / ownReads),
        pbsMissed: percent(missProbability(n, r, w)),
        laterReads,
        backwards: percent(found.backwards / laterReads),
        pastAcknowledged: percent(found.pastAcknowledged / laterReads),
        writesPerRead: rounded(writesPerRead),
        pbsBackwards: percent(1 - monotonicReads(n, r, w, writesPerRead)),
      };
    });
    return { rows };
  },
  answer(all) {
    const rows = all.filter(({ failures, outages }) => failures === "none" || outages !== 0);
    const tooShort = all.length - rows.length;
    const early = tooShort === 0
      ? ""
      : `${tooShort} of ${all.length} runs ended before their first failure, and need more operations. `;
    if (rows.length === 0) return early.trim();
    const nameOf = (row: Row) => `${row.quorum} ${row.quorums}`;
    const sentences = [...Map.groupBy(rows, ({ failures }) => failures === "none")].map(
      ([isCalm, own]) => {
        const worst = (column: string) => {
          const row = rankedBy(own, column).at(-1);
          if (row === undefined || row[column] === 0) return "no get";
          return `up to ${row[column]}% of gets (${isCalm ? row.quorums : nameOf(row)})`;
        };
        const kinds = [...new Set(own.map(({ failures }) => failures))].join(" or ");
        const condition = isCalm ? "Without failures" : `With ${kinds}`;
        return `${condition}, a session misses its own write in ${worst("missedOwn")}, ` +
          `and goes back to an older version in ${worst("backwards")}.`;
      },
    );
    const safe = [...Map.groupBy(rows, nameOf)].filter(([, own]) =>
      own.every(({ missedOwn }) => missedOwn === 0)
    );
    const served = safe.flatMap(([, own]) => own.map((row) => numberIn(row, "served")));
    const safeNames = listed(safe.map(([name]) => name));
    const conclusion = safe.length === 0
      ? "No setting was seen to always read its own writes."
      : `No own write was missed with ${safeNames}, ` +
        `which served ${percentRange(...served)} of the requests.`;
    return `${early}${sentences.join(" ")} ${conclusion}`;
  },
  summary: (rows) =>
    [...Map.groupBy(rows, ({ failures }) => failures)].map(([failures, group]) => ({
      title: failures === "none" ? "Without failures" : `With ${failures}`,
      text: "",
      rows: group.map((row): Row =>
        Object.fromEntries(Object.entries(HEADS).map(([name, head]) => [head, row[name] ?? null]))
      ),
    })),
  claims: {
    "strict, R+W>N: % of own writes missed": "quorums with R + W > N",
    "strict, R+W>N: % of reads backwards": "quorums with R + W > N",
    "no failures, R+W≤N: own writes missed": "none in failures, and quorums with R + W ≤ N",
    "no failures, R+W≤N: reads backwards": "none in failures, and quorums with R + W ≤ N",
    "no failures: percentage points between sloppy and strict": "none in failures",
  },
  checks({ rows }) {
    const strict = rows.filter(({ quorum }) => quorum === "strict");
    const overlapping = strict.filter(({ pbsMissed }) => pbsMissed === 0);
    const calm = strict.filter(({ failures }) => failures === "none");
    const partial = calm.filter((row) => !overlapping.includes(row));
    const most = (
      name: string,
      of: readonly Row[],
      figure: (row: Row) => number,
      limit: number,
    ) => {
      if (of.length === 0) return [];
      const figures = of.map(figure).filter((each) => !Number.isNaN(each));
      const check = checkAtMost(name, Math.max(...figures), limit);
      const needs = "gets that follow a successful put or get, in every run";
      return [checkIf(!check.passed || figures.length === of.length, check, needs)];
    };
    const cell = (column: string) => (row: Row) => numberIn(row, column);
    const ratio = (a: string, b: string) => (row: Row) => numberIn(row, a) / numberIn(row, b);
    const sloppyGap = (row: Row) => {
      const sloppy = rows[rows.indexOf(row) + 1];
      const gap = (column: string) => Math.abs(numberIn(row, column) - numberIn(sloppy, column));
      return Math.max(gap("missedOwn"), gap("backwards"));
    };
    return [
      most("strict, R+W>N: % of own writes missed", overlapping, cell("missedOwn"), 0),
      most(
        "strict, R+W>N: % of reads backwards past an acknowledged write",
        overlapping,
        cell("pastAcknowledged"),
        0,
      ),
      most(
        "no failures, R+W≤N: own writes missed, divided by PBS",
        partial,
        ratio("missedOwn", "pbsMissed"),
        1,
      ),
      most(
        "no failures, R+W≤N: reads backwards past an acknowledged write, divided by PBS",
        partial,
        ratio("pastAcknowledged", "pbsBackwards"),
        1,
      ),
      most("no failures: percentage points between sloppy and strict", calm, sloppyGap, 0),
    ].flat();
  },
});

const percent = (share: number): number => rounded(100 * share, 3);

/** Returns the highest version number that a get returned, or 0 if the key was absent. */
const newestOf = ({ values }: SimulatedRead): number =>
  Math.max(0, ...values.map((value) => Number(atob(value))));

function runSessions(
  cluster: SimulatedCluster,
  failures: Failures,
  { operations, thinkMs }: { readonly operations: number; readonly thinkMs: number },
  random: SeededRandom,
) {
  const found = {
    outages: 0,
    served: 0,
    writes: 0,
    ownReads: 0,
    missedOwn: 0,
    laterReads: 0,
    backwards: 0,
    pastAcknowledged: 0,
  };
  const acknowledged = new Map<string, number>();
  let begun = 0;
  /**
   * Waits for the session's think time, and returns the node for its next request. Returns
   * undefined when the run is over.
   */
  function* nextNode(own: SeededRandom): Steps<string | undefined> {
    yield* cluster.sleep(-Math.log(1 - own.float()) * thinkMs);
    return begun++ < operations ? liveNode(cluster, own) : undefined;
  }
  function* writer(key: string, own: SeededRandom): Steps<void> {
    let context: SimulatedRead["context"] = null;
    for (let turn = 1;; turn++) {
      const node = yield* nextNode(own);
      if (node === undefined) return;
      if (turn % 2 === 1) {
        const { outcome } = yield* cluster.put(node, key, btoa(`${turn}`), { context });
        if (outcome !== "ok") continue;
        found.served++;
        found.writes++;
        acknowledged.set(key, turn);
        continue;
      }
      const read = yield* cluster.get(node, key);
      if (read.outcome !== "ok") continue;
      found.served++;
      context = read.context;
      const written = acknowledged.get(key);
      if (written === undefined) continue;
      found.ownReads++;
      if (newestOf(read) < written) found.missedOwn++;
    }
  }
  function* reader(key: string, own: SeededRandom): Steps<void> {
    let previous: number | undefined;
    for (;;) {
      const node = yield* nextNode(own);
      if (node === undefined) return;
      const written = acknowledged.get(key) ?? 0;
      const read = yield* cluster.get(node, key);
      if (read.outcome !== "ok") continue;
      found.served++;
      const newest = newestOf(read);
      if (previous !== undefined) {
        found.laterReads++;
        if (newest < previous) found.backwards++;
        if (newest < Math.min(previous, written)) found.pastAcknowledged++;
      }
      previous = newest;
    }
  }
  function* fail(own: SeededRandom): Steps<void> {
    yield* cluster.sleep(FAILURE_MS);
    while (begun < operations) {
      found.outages++;
      const rest = [...cluster.ids];
      const two = [0, 1].flatMap(() => rest.splice(Math.floor(own.float() * rest.length), 1));
      if (failures === "crashes") two.forEach((node) => crash(cluster, node, FAILURE_MS));
      else {
        const during = { atMs: cluster.nowMs, forMs: FAILURE_MS };
        cluster.simulation.inject({
          kind: "partition",
          groups: [two, rest],
          how: "refuse",
          ...during,
        });
      }
      yield* cluster.sleep(2 * FAILURE_MS);
    }
  }
  cluster.runFor(NOTICED_MS);
  for (let k = 0; k < KEYS; k++) {
    const key = `key-${k}`;
    cluster.spawn(writer(key, random.child(`writer ${k}`)));
    for (let i = 0; i < READERS_PER_KEY; i++) {
      cluster.spawn(reader(key, random.child(`reader ${k} ${i}`)));
    }
  }
  if (failures !== "none") cluster.spawn(fail(random.child("failures")));
  cluster.run();
  return found;
}
