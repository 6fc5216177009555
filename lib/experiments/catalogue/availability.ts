/**
 * Measures the share of requests that are served as nodes fail. With a strict quorum that share has
 * a closed form, because the number of a key's failed owners is hypergeometric. A sloppy quorum
 * does better by using the remaining nodes as stand-ins.
 */
import { listed } from "../../text/format.ts";
import { runSimulatedLoad } from "../engines/simulated_load.ts";
import { failNodes, liveNode, NOTICED_MS, resilientCluster } from "../engines/simulated_outage.ts";
import {
  checkAtLeast,
  checkIf,
  checkSample,
  defineExperiment,
  numberIn,
  rounded,
  type Row,
} from "../experiment.ts";
import {
  integer,
  integers,
  type Quorums,
  quorums,
  quorumsOf,
  requireAtMost,
  requireNodes,
} from "../../config/parameters.ts";
import { choose } from "../../wars/order_statistics.ts";
import { uniform } from "../../random/keys.ts";
import { getsAndPuts } from "../workload/mixes.ts";
import { percentRange, rankedBy } from "./sentences.ts";

export const AVAILABILITY = defineExperiment({
  name: "availability",
  title: "Availability as nodes fail",
  question:
    "What share of gets and puts is served as nodes fail, with sloppy and with strict quorums?",
  reproduces: "Dynamo (SOSP 2007), section 4.6: the sloppy quorum makes the store always writeable",
  engines: ["simulated", "model"],
  parameters: {
    quorums: quorums({ default: ["3/1/1", "3/2/2", "3/1/3"], about: "configurations, N/R/W" }),
    failed: integers({
      default: [0, 1, 2, 3, 4, 5, 6],
      least: 0,
      most: 99,
      about: "nodes that fail",
    }),
    nodes: integer({ default: 8, least: 1, most: 100, about: "number of nodes in the cluster" }),
    rounds: integer({
      default: 3,
      least: 1,
      most: 1_000,
      about: "number of rounds; each draws other nodes to fail",
    }),
    operations: integer({
      default: 1_500,
      least: 10,
      most: 1_000_000,
      about: "operations in each round, half of them gets",
    }),
  },
  varies: "N, R and W, the number of failed nodes, and the kind of quorum",
  reading:
    "A strict quorum fails when fewer than R or W of a key's N owners are up; the model engine gives that share in closed form. A sloppy put needs any W nodes, because stand-ins take the place of owners. A sloppy get needs any R nodes, and an owner or a stand-in that holds the key. With every owner down, it therefore succeeds only for keys that were written since.",
  columns: {
    quorums: "N/R/W",
    quorum: "sloppy or strict",
    failed: "nodes that have failed",
    operation: "get or put",
    served: "share that succeeded",
    expected: "share that a strict quorum serves, in closed form",
    operations: "operations sent; none in the model",
  },
  plots: [{
    name: "served",
    title: "Requests served as nodes fail",
    from: "lines",
    mark: "line",
    x: "failed",
    y: "served",
    color: "line",
    colorAbout: "quorum and operation",
    facet: "quorums",
    yDomain: [0, 1],
    xLabel: "failed nodes",
    yLabel: "share served",
  }],
  validate({ quorums, nodes, failed }) {
    requireNodes(quorums, nodes);
    requireAtMost("failed", Math.max(...failed), "one less than nodes", nodes - 1);
  },
  points: ({ quorums, failed }, engine) =>
    quorums.flatMap((quorum) =>
      (engine === "model" ? ["strict"] : ["sloppy", "strict"]).flatMap((kind) =>
        failed.map((count) => ({ quorum, kind, failed: count }))
      )
    ),
  run(
    { quorum, kind, failed },
    { nodes, rounds, operations },
    { engine, seed, random, onProgress },
  ) {
    const quorums = quorumsOf(quorum);
    const served = { get: 0, put: 0 };
    const asked = { get: 0, put: 0 };
    for (let round = 0; round < (engine === "model" ? 0 : rounds); round++) {
      const cluster = resilientCluster({
        nodes,
        latency: "exp(1)",
        seed: seed + round,
        config: { ...quorums, sloppy: kind === "sloppy" },
      });
      const own = random.child(`round ${round}`);
      const load = {
        arrivals: { kind: "closed" as const, concurrency: 10 },
        keys: uniform(200),
        valueBytes: 100,
        node: () => liveNode(cluster, own),
      };
      cluster.runFor(NOTICED_MS);
      runSimulatedLoad(cluster, {
        ...load,
        mix: getsAndPuts(0),
        count: 600,
        random: own.child("fill"),
      });
      failNodes(cluster, failed, own.child("who"));
      cluster.runFor(NOTICED_MS);
      const run = runSimulatedLoad(cluster, {
        ...load,
        mix: getsAndPuts(0.5),
        count: operations,
        random: own.child("load"),
      });
      for (const operation of ["get", "put"] as const) {
        served[operation] += run.tally(operation).ok;
        asked[operation] += run.tally(operation).attempted;
      }
      onProgress((round + 1) / rounds);
    }
    const rows = (["get", "put"] as const).map((operation): Row => {
      const needed = operation === "get" ? quorums.r : quorums.w;
      const expected = rounded(servedStrictly(nodes, failed, quorums, needed));
      const share = engine === "model" ? expected : rounded(served[operation] / asked[operation]);
      return {
        quorums: quorum,
        quorum: kind,
        failed,
        operation,
        served: share,
        expected,
        operations: asked[operation],
      };
    });
    const lines = rows.map(({ quorums = null, operation, served = null }): Row => ({
      quorums,
      line: `${kind} ${operation}`,
      failed,
      served,
    }));
    return { rows, series: { lines } };
  },
  answer(rows, { nodes }) {
    const byFailed = rankedBy(rows, "failed");
    const puts = byFailed.filter(({ operation }) => operation === "put");
    const limits = [...Map.groupBy(puts, ({ quorum }) => quorum)].map(([kind, own]) => {
      const most = [...Map.groupBy(own, ({ quorums }) => quorums)].map(([quorums, line]) => {
        const end = line.findIndex(({ served }) => served !== 1);
        const last = end < 0 ? line.at(-1) : line[end - 1];
        return `${last?.failed ?? `fewer than ${line[0]?.failed}`} at ${quorums}`;
      });
      const counts = listed(most);
      return `With ${kind} quorums, every put was served with up to this many of ${nodes} nodes down: ${counts}.`;
    });
    const failed = byFailed.at(-1)?.failed;
    const gets = rows.filter((row) =>
      row.operation === "get" && row.failed === failed && row.served !== null
    );
    const shares = [...Map.groupBy(gets, ({ quorum }) => quorum)].map(([kind, own]) =>
      `${percentRange(...own.map((row) => 100 * numberIn(row, "served")))} with ${kind} quorums`
    );
    return `${limits.join(" ")} ` +
      `With ${failed} down, the share of gets served is ${listed(shares)}.`;
  },
  claims: {
    "strict: largest difference from the closed form": "an engine other than model",
    "puts served while W nodes are left":
      "the simulated engine, and a value of failed that leaves W nodes",
  },
  checks({ rows, values, engine }) {
    if (engine === "model") return [];
    const strict = rows.filter((row) => row.quorum === "strict");
    const distance = Math.max(
      0,
      ...strict.map((row) => Math.abs(numberIn(row, "served") - numberIn(row, "expected"))),
    );
    const variance = Math.max(...strict.map((row) => {
      const share = numberIn(row, "expected");
      return share * (1 - share) / numberIn(row, "operations");
    }));
    // A run without failed nodes can fail a check, but passing proves nothing about failures. So a
    // pass without any failed node is listed as not checked.
    const underFailures = (own: readonly Row[], check: ReturnType<typeof checkSample>) =>
      "reason" in check
        ? check
        : checkIf(!check.passed || own.some(({ failed }) => failed !== 0), check, "a failed node");
    // The tolerance is wide because keys are not independent of each other: the failed nodes are
    // drawn only a few times, and the ring is not quite even.
    const name = "strict: largest difference from the closed form";
    const checks = [underFailures(strict, checkSample(name, distance, 0.15, Math.sqrt(variance)))];
    for (const quorum of values.quorums) {
      const { w } = quorumsOf(quorum);
      const puts = rows.filter((row) =>
        row.quorum === "sloppy" && row.quorums === quorum && row.operation === "put" &&
        values.nodes - numberIn(row, "failed") >= w
      );
      if (puts.length === 0) continue;
      const least = Math.min(...puts.map((row) => numberIn(row, "served")));
      const served = checkAtLeast(
        `sloppy ${quorum}: puts served while W nodes are left`,
        least,
        0.999,
      );
      checks.push(underFailures(puts, served));
    }
    return checks;
  },
});

/**
 * Returns the probability that at least `needed` of a key's N owners are up, from the
 * hypergeometric distribution.
 */
export function servedStrictly(
  nodes: number,
  failed: number,
  { n }: Quorums,
  needed: number,
): number {
  const alive = nodes - failed;
  let share = 0;
  for (let up = needed; up <= n; up++) {
    share += choose(alive, up) * choose(failed, n - up) / choose(nodes, n);
  }
  return share;
}
