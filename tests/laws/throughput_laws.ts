/**
 * Laws from queueing theory: the throughput that the clients, their rate and the nodes' capacity
 * allow.
 */
import { parseDistribution } from "../../lib/random/latency.ts";
import type { MixedWorkload } from "../../lib/simulation/workload/workload_plan.ts";
import { figure, type QuestionAnswer } from "./answer.ts";
import { atMost, type Law, meanOf, near, sumOf } from "./law.ts";
import { isServed, latencyMs } from "./replay.ts";

/**
 * The largest share of a run that its ramp-up and ramp-down may take. Beyond it, the run has no
 * steady state.
 */
const EDGES_MAX = 0.25;

export const littlesLaw: Law = {
  name: "clients = throughput × (mean latency + think time)",
  domain: "a closed loop without a curve, with all served, that lasts four of its longest cycles",
  isStatistical: true,
  appliesTo: ({ workload }) => workload.kind === "mix" && !workload.openLoop && !workload.curve,
  claims(answer) {
    const workload = answer.scenario.workload as MixedWorkload;
    const { clients } = workload;
    const edges = shareOfEdges(answer, thinkMs(workload));
    if (figure(answer, "all", "served") < 100 || !(edges <= EDGES_MAX)) return [];
    const cycleMs = figure(answer, "all", "mean") +
      thinkMs(workload) / operationsPerPause(workload);
    const busy = figure(answer, "all", "throughput") * cycleMs / 1_000;
    return [near("throughput × cycle", busy, clients, clients * edges)];
  },
};

export const offeredLoad: Law = {
  name:
    "the throughput is at most the offered load, and equal to it in a steady run with all served",
  domain: "an open loop with a rate or a think time",
  isStatistical: true,
  appliesTo: ({ workload }) =>
    workload.kind === "mix" && workload.openLoop === true &&
    (workload.rate !== undefined || workload.trace === undefined),
  claims(answer) {
    const workload = answer.scenario.workload as MixedWorkload;
    const { clients, curve, rate } = workload;
    const offered = rate ?? 1_000 * clients * operationsPerPause(workload) / thinkMs(workload);
    const throughput = figure(answer, "all", "throughput");
    // In the measured time, each client may do one act more than its mean rate predicts. An act,
    // such as an update, may consist of several operations.
    const extra = clients * operationsPerPause(workload) / figure(answer, "all", "operations");
    const edges = shareOfEdges(answer, thinkMs(workload));
    const isSteady = !curve && figure(answer, "all", "served") === 100 && edges <= EDGES_MAX;
    return [
      atMost("throughput", throughput, offered * (1 + extra)),
      ...isSteady
        ? [near("steady throughput", throughput, offered, offered * (edges + extra))]
        : [],
    ];
  },
};

export const capacityLimit: Law = {
  name: "the throughput needs no more steps than the nodes can take",
  domain: "nodes with a capacity; after a warm-up or in a closed loop, unless short and marked",
  isStatistical: true,
  appliesTo: ({ capacity }) => capacity !== undefined,
  claims(answer) {
    const { nodes, spares, capacity, workload } = answer.scenario;
    // After a warm-up or in a closed loop, part of the measured requests' work may fall outside the
    // measured time. That matters in a short run.
    const hasEdges = workload.kind === "mix" && (workload.warmUpMs || !workload.openLoop);
    const all = answer.rows.find(({ operation }) => operation === "all");
    const sendingMs = answer.replays().map(({ measured, fromMs }) =>
      Math.max(...measured.map(({ first }) => first.startedAt / 1_000)) - fromMs
    );
    const isShort = meanOf(sendingMs) < 10 * figure(answer, "all", "p50");
    if (hasEdges && isShort && `${all?.tooFew}`.includes("throughput")) return [];
    const served = answer.replays().flatMap(({ measured }) => measured).filter(isServed);
    // A request costs the coordinator two steps: the request, and its disk's answer. Each other
    // replica that answered adds three: the call, that replica's disk's answer, and the reply.
    const steps = meanOf(served.map(({ last }) => 2 + 3 * (last.acks.length - 1)));
    const stepsMax = (nodes.length + spares.length) * (capacity?.stepsPerSecond ?? NaN);
    return [atMost("throughput", figure(answer, "all", "throughput"), stepsMax / steps)];
  },
};

function thinkMs({ think }: MixedWorkload): number {
  return parseDistribution(think).mean();
}

/**
 * Returns the mean number of operations per think time. There is no think time before the put of an
 * update, or before the get that reads a put back.
 */
function operationsPerPause({ acts, readBack = 0 }: MixedWorkload): number {
  const puts = acts.put + acts["put-with-context"] + acts.update;
  return 1 + (acts.update + readBack * puts) / sumOf(Object.values(acts));
}

/**
 * Returns the largest share of any run that is ramp-up or ramp-down: each client may be out of step
 * for one cycle as a run begins or ends.
 */
function shareOfEdges(answer: QuestionAnswer, pauseMs: number): number {
  const shares = answer.replays().map(({ operations, measured, fromMs }) => {
    const ofWarmUp = operations.filter(({ endedAt }) => endedAt / 1_000 > fromMs)
      .map((each) => ({ first: each, last: each }));
    const longestMs = Math.max(...[...ofWarmUp, ...measured].map(latencyMs));
    const lastStartMs = Math.max(...measured.map(({ first }) => first.startedAt / 1_000));
    return (longestMs + pauseMs) / (lastStartMs - fromMs);
  });
  return Math.max(...shares);
}
