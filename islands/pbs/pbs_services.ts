/**
 * The functions that the PBS page calls in a worker, so that the page loads no simulator or
 * plotting library.
 */
import { simulateTimedReads } from "../../lib/experiments/engines/simulated_timed_reads.ts";
import { shareWithin } from "../../lib/experiments/workload/timed_reads.ts";
import { nodesFor, type PbsQuestion, type QuorumCurve, SEED } from "./pbs_model.ts";
import { pbsPlots } from "./pbs_plots.ts";

/**
 * The number of puts in a check by simulation, which makes its points accurate to about a
 * percentage point.
 */
const CHECK_TRIALS = 8_000;
/** The check by simulation reads at the time of every tenth point of the model's curve. */
const CHECK_STRIDE = 10;

/** Measures the staleness curve with the real protocol code, in the simulator. */
function check(
  { n, latency }: Pick<PbsQuestion, "n" | "latency">,
  { r, w, staleness }: QuorumCurve,
  onProgress: (share: number) => void,
): QuorumCurve {
  const { times } = simulateTimedReads({
    nodes: nodesFor(n),
    quorums: { n, r, w },
    latency,
    timesMs: staleness.filter((_, i) => i % CHECK_STRIDE === 0).map(({ x }) => x),
    trials: CHECK_TRIALS,
    seed: SEED,
    onProgress,
  });
  const read = times.filter(({ reads }) => reads > 0);
  return { r, w, staleness: read.map((at) => ({ x: at.t, y: shareWithin(at, 1) })) };
}

export const PBS_SERVICES = { check, draw: pbsPlots };
