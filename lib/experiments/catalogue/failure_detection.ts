/**
 * Measures the trade-off in the failure detector's threshold phi (Hayashibara et al., 2004): how
 * soon a dead node is noticed, against how often a running node is suspected. The network loses
 * some messages throughout.
 */
import { mean, median } from "d3-array";
import { decimal, decimals, flag, integer, integers } from "../../config/parameters.ts";
import { SimulatedCluster } from "../engines/simulated_cluster.ts";
import {
  type Check,
  checkAtMost,
  checkThat,
  defineExperiment,
  numberIn,
  rounded,
  type Row,
} from "../experiment.ts";

const KINDS = ["fixed", "adaptive"] as const;

export const FAILURE_DETECTION = defineExperiment({
  name: "failure-detection",
  title: "Detection time against mistakes",
  question:
    "How soon is a dead node noticed, and how often is a running node suspected, by threshold and interval?",
  reproduces: "Hayashibara et al. (2004), the phi accrual detector, over Dynamo's gossip",
  engines: ["simulated"],
  parameters: {
    thresholds: decimals({
      default: [1, 2, 4, 8, 12],
      least: 0.1,
      most: 100,
      about: "values of phi",
    }),
    intervalsMs: integers({
      default: [500, 1_000],
      least: 10,
      most: 60_000,
      about: "gossip intervals",
    }),
    bothKinds: flag({ default: true, about: "also with the adaptive interval" }),
    nodes: integer({ default: 10, least: 3, most: 500, about: "number of nodes in the cluster" }),
    loss: decimal({ default: 0.1, least: 0, most: 0.99, about: "share of messages lost" }),
    calmMs: integer({
      default: 300_000,
      least: 1_000,
      most: 86_400_000,
      about: "time during which all nodes are up and mistakes are counted",
    }),
    freezes: integer({
      default: 12,
      least: 1,
      most: 1_000,
      about: "number of nodes to freeze, one after another",
    }),
  },
  varies: "phi, the interval, and whether it adapts",
  reading:
    "A node believes another to be down after a silence that is longer for a higher phi, or after three unanswered calls in a row. Phi does not affect the second rule, so the table counts its mistakes separately. A mistake means that a running node is believed to be down, and requests go around it. The nodes are frozen, as by SIGSTOP, so no connection is refused. The adaptive interval grows while nothing changes, and the detector counts silence in intervals.",
  columns: {
    phi: "threshold",
    intervalMs: "time between two rounds of gossip",
    interval: "fixed or adaptive",
    detectMs: "median time until another node believes the frozen node to be down, ms",
    detectAllMs: "mean time until all other nodes do, ms; empty if a node missed a freeze",
    mistakesPerHour: "how often a node believes a running node to be down, per pair and hour",
    callMistakesPerHour: "those mistakes that followed unanswered calls, not phi",
    unnoticed: "frozen nodes that no node noticed in time",
  },
  plots: [
    {
      name: "detection",
      title: "Until a dead node is noticed",
      from: "rows",
      mark: "line",
      x: "phi",
      y: "detectMs",
      color: "interval",
      facet: "intervalMs",
      xLabel: "phi",
      yLabel: "ms",
    },
    {
      name: "mistakes",
      title: "Running nodes believed to be down",
      from: "rows",
      mark: "line",
      x: "phi",
      y: "mistakesPerHour",
      color: "interval",
      facet: "intervalMs",
      xLabel: "phi",
      yLabel: "mistakes per pair of nodes and hour",
    },
  ],
  points: ({ thresholds, intervalsMs, bothKinds }) =>
    intervalsMs.flatMap((intervalMs) =>
      (bothKinds ? KINDS : ["fixed" as const]).flatMap((interval) =>
        thresholds.map((phi) => ({ phi, intervalMs, interval }))
      )
    ),
  run(
    { phi, intervalMs, interval },
    { nodes, loss, calmMs, freezes },
    { seed, random, onProgress },
  ) {
    const cluster = new SimulatedCluster({
      nodes,
      latency: "exp(1);other=exp(1)",
      seed,
      config: {
        gossipIntervalMs: intervalMs,
        phiThreshold: phi,
        adaptiveGossip: interval === "adaptive",
        reapIntervalMs: 0,
        timeoutMs: 10 * intervalMs,
      },
    });
    const { simulation } = cluster;
    // The failure detector needs a history of heartbeats before it can judge a silence.
    cluster.runFor(30 * intervalMs);
    simulation.inject({ kind: "loss", atMs: cluster.nowMs, forMs: 86_400_000, probability: loss });
    let mistakes = 0;
    let callMistakes = 0;
    simulation.tracer = {
      observed: (_, observation) => {
        if (observation.type !== "node-down") return;
        mistakes++;
        if (observation.cause !== "silent") callMistakes++;
      },
    };
    cluster.runFor(calmMs);
    const pairHours = nodes * (nodes - 1) * calmMs / 3_600_000;
    const noticedMs: number[] = [];
    const allMs: number[] = [];
    let unnoticed = 0;
    for (let i = 0; i < freezes; i++) {
      const dead = cluster.anyNode(random);
      const believers = new Set<string>();
      const begunMs = cluster.nowMs;
      const downMs = 60 * intervalMs * Math.max(1, phi / 4);
      simulation.tracer = {
        observed: (node, observation, at) => {
          if (observation.type !== "node-down" || observation.peer !== dead) return;
          if (believers.has(node)) return;
          believers.add(node);
          noticedMs.push(at / 1_000 - begunMs);
        },
      };
      simulation.inject({ kind: "pause", atMs: begunMs, forMs: downMs, node: dead });
      while (believers.size < nodes - 1 && cluster.nowMs < begunMs + downMs) simulation.step();
      // A suspicion after the freeze has ended is a mistake, and no detection.
      simulation.tracer = null;
      if (believers.size === 0) unnoticed++;
      if (believers.size === nodes - 1) allMs.push(cluster.nowMs - begunMs);
      // Wait until the node is back and has sent enough heartbeats again.
      cluster.runFor(downMs + 30 * intervalMs - (cluster.nowMs - begunMs));
      onProgress((i + 1) / freezes);
    }
    const row: Row = {
      phi,
      intervalMs,
      interval,
      detectMs: rounded(median(noticedMs) ?? null),
      // The mean is left empty if some node missed a freeze, because a mean of only the other
      // freezes would be too low.
      detectAllMs: allMs.length === freezes ? rounded(mean(allMs) ?? null) : null,
      mistakesPerHour: rounded(mistakes / pairHours),
      callMistakesPerHour: rounded(callMistakes / pairHours),
      unnoticed,
    };
    return { rows: [row] };
  },
  claims: {
    "frozen nodes that no node noticed": null,
    "time to notice": "two thresholds",
    "mistakes per pair and hour": "two thresholds",
  },
  checks({ rows, values }) {
    return values.intervalsMs.flatMap((intervalMs): Check[] => {
      const line = rows.filter((row) => row.intervalMs === intervalMs && row.interval === "fixed")
        .toSorted((a, b) => numberIn(a, "phi") - numberIn(b, "phi"));
      const unnoticed = checkAtMost(
        `${intervalMs} ms: frozen nodes that no node noticed`,
        line.reduce((sum, row) => sum + numberIn(row, "unnoticed"), 0),
        0,
      );
      const first = line[0];
      const last = line.at(-1);
      if (first === undefined || last === undefined || first === last) return [unnoticed];
      const soonMs = numberIn(first, "detectMs");
      const lateMs = numberIn(last, "detectMs");
      // Chance alone can make one detection time longer than the other, so a wide range of phi must
      // show a clear difference. That does not hold with much loss, where unanswered calls decide
      // before phi does.
      const isWide = numberIn(first, "phi") <= 1 && numberIn(last, "phi") >= 8 &&
        values.loss <= 0.2;
      const often = numberIn(first, "mistakesPerHour");
      const rare = numberIn(last, "mistakesPerHour");
      return [
        checkThat(
          `${intervalMs} ms: time to notice, phi ${first.phi} → ${last.phi}`,
          lateMs > (isWide ? 1.5 : 1) * soonMs,
          `${timeText(soonMs)} → ${timeText(lateMs)}`,
          isWide ? "later by more than half" : "later",
        ),
        checkThat(
          `${intervalMs} ms: mistakes per pair and hour, phi ${first.phi} → ${last.phi}`,
          rare <= often,
          `${often} → ${rare}`,
          "not more",
        ),
        unnoticed,
      ];
    });
  },
});

function timeText(ms: number): string {
  return Number.isNaN(ms) ? "never" : `${ms} ms`;
}
