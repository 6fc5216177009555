/**
 * Measures *lag*: the delay that a busy machine adds to a live experiment. The clients run in this
 * process, so their lag is how late its timers fire. The nodes' lag is how long they take to answer
 * `/health`.
 */
import { attemptHttp } from "../../lib/client/http.ts";
import { rounded } from "../../lib/experiments/experiment.ts";
import type { Lag } from "../../lib/experiments/figures/lag.ts";
import { legDelayMs, LEGS, parseDistribution, parseLegs } from "../../lib/random/latency.ts";
import { SeededRandom } from "../../lib/random/seeded.ts";
import { ZoneLatency } from "../../lib/random/zone_latency.ts";
import type { Scenario } from "../../lib/simulation/scenario/scenario.ts";
import { LatencyRecorder } from "../../lib/stats/histogram.ts";
import type { RunningCluster } from "../launcher/launcher.ts";

const PROBE_INTERVAL_MS = 25;
const TIMEOUT_MS = 5_000;
/**
 * Even in an idle process a timer fires this much too late, which does not count as lag. See
 * `delay_line.ts`.
 */
const TIMER_MS = 1.2;
const DRAWS = 1_000;

export class LagProbe {
  private readonly clients = new LatencyRecorder(2);
  private readonly nodes = new LatencyRecorder(2);
  private readonly both = new LatencyRecorder(2);
  private readonly probes: Promise<void>[] = [];
  private timer: ReturnType<typeof setTimeout> | undefined;
  /**
   * The time of each node's last change of state. A probe that overlaps such a change is discarded,
   * as a pause or kill by a fault is no lag.
   */
  private readonly changedMs = new Map<string, number>();
  private readonly unsubscribe: () => void;

  constructor(
    private readonly cluster: RunningCluster,
    private readonly network: Scenario["network"],
    private readonly isMeasuring: () => boolean = () => true,
  ) {
    this.unsubscribe = cluster.onChange(({ node }) =>
      this.changedMs.set(node.id, performance.now())
    );
    this.probeAt(performance.now());
  }

  /**
   * Stops probing, and returns the measured lag. `meanLatencyMs` caps the reported duration of a
   * request, because requests that need no distant replica take far less than a round trip.
   */
  async end(meanLatencyMs: number = Infinity): Promise<Lag> {
    clearTimeout(this.timer);
    await Promise.all(this.probes);
    this.unsubscribe();
    return {
      clientLagMs: rounded(this.clients.meanMs ?? 0, 2),
      nodeLagMs: rounded(this.nodes.meanMs ?? 0, 2),
      lagP99Ms: rounded(this.both.percentileMs(99) ?? 0, 2),
      requestMs: rounded(Math.min(meanLatencyMs, roundTripMs(this.network)), 2),
      patienceMs: this.cluster.initialConfig.config.patienceMs,
    };
  }

  private probeAt(dueMs: number): void {
    this.timer = setTimeout(() => {
      const nowMs = performance.now();
      // After a stall, a sample is recorded for every probe that was due meanwhile, so that long
      // stalls are not underweighted.
      const timerDelaysMs: number[] = [];
      do {
        timerDelaysMs.push(Math.max(0, nowMs - dueMs - TIMER_MS));
        dueMs += PROBE_INTERVAL_MS;
      } while (dueMs <= nowMs);
      if (this.isMeasuring()) this.probes.push(this.probe(nowMs, timerDelaysMs));
      this.probeAt(dueMs);
    }, Math.max(0, dueMs - performance.now()));
  }

  private async probe(sentMs: number, timerDelaysMs: readonly number[]): Promise<void> {
    const running = this.cluster.nodes.filter(({ state }) => state === "running");
    const node = running[this.probes.length % running.length];
    if (node === undefined) return;
    const answer = await attemptHttp(fetch, {
      method: "GET",
      url: `${node.url}/health`,
      timeoutMs: TIMEOUT_MS,
    });
    const tookMs = performance.now() - sentMs;
    if ("response" in answer) await answer.response.body?.cancel();
    if ((this.changedMs.get(node.id) ?? 0) >= sentMs) return;
    for (const lateMs of timerDelaysMs) {
      this.clients.record(lateMs);
      this.nodes.record(tookMs);
      this.both.record(lateMs + tookMs);
    }
  }
}

/** Returns the mean round trip from a client to a distant replica and back, in milliseconds. */
function roundTripMs({ latency, clients, zones }: Scenario["network"]): number {
  const legs = parseLegs(latency);
  const random = SeededRandom.from("round trip");
  const draws = LEGS.flatMap((leg) =>
    Array.from({ length: DRAWS }, () => legDelayMs(legs, leg, random, false))
  );
  const legMs = draws.reduce((sum, ms) => sum + ms, 0) / draws.length;
  return 2 *
    (Math.max(legMs, new ZoneLatency(zones).farthestMs) + parseDistribution(clients).mean());
}
