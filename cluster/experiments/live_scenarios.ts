/**
 * Runs and measures an experiment's scenarios on real processes, behind the interface of
 * `lib/experiments`.
 */
import {
  type Extent,
  RepairWait,
  type ScenarioOutcome,
  type ScenarioRunner,
  shareDone,
} from "../../lib/experiments/engines/live_scenario.ts";
import type { Lag } from "../../lib/experiments/figures/lag.ts";
import { NOT_TIMED, type Timing } from "../../lib/experiments/figures/timing.ts";
import type { Scenario } from "../../lib/simulation/scenario/scenario.ts";
import { untilConverged } from "../client/convergence.ts";
import { type RunMeter, runScenarioLive, type StartedRun } from "../scenario/run.ts";
import { LagProbe } from "./lag_probe.ts";
import { LiveRecovery } from "./live_recovery.ts";
import { LiveWork } from "./live_work.ts";
import { MeasuredRun } from "../../lib/experiments/figures/measured_run.ts";
import type { OnProgress } from "../../lib/experiments/experiment.ts";
import type { HistoryListener } from "../../lib/simulation/workload/history.ts";
import { formatMs, plural } from "../../lib/text/format.ts";

/**
 * The share of the progress bar for starting the cluster. `LOAD` is the share for the load, and the
 * rest is for the checks.
 */
const BEFORE_LOAD = 0.15;
const LOAD = 0.7;

export function scenarioRunner(onLag: (lag: Lag) => void): ScenarioRunner {
  return async (scenario, { signal, onProgress }, extent) => {
    let meter!: LiveMeter;
    onProgress(0, `starting ${plural(scenario.nodes.length, "process", "processes")}`);
    const { checks } = await runScenarioLive(scenario, {
      signal,
      meter: (run) => meter = new LiveMeter(scenario, run, extent),
      historyListener: loadProgress(scenario, onProgress),
      onHealing: () => onProgress(BEFORE_LOAD + LOAD, "the load is done, comparing the copies"),
    });
    signal.throwIfAborted();
    const outcome = { ...meter.outcome, checks };
    const { meanMs } = new MeasuredRun(outcome, false).sample("all").tally.latency;
    onLag(await meter.lag.end(meanMs ?? undefined));
    return outcome;
  };
}

/**
 * Returns a listener that reports the load's progress, with the count and mean latency of the
 * operations so far.
 */
function loadProgress(scenario: Scenario, onProgress: OnProgress): HistoryListener {
  const served = new Map<string, { count: number; us: number }>();
  let failed = 0;
  return {
    began: () => {},
    ended({ kind, outcome, startedAt, endedAt }, history) {
      if (startedAt < history.measuredFrom) return onProgress(BEFORE_LOAD, "warming up");
      const { count = 0, us = 0 } = served.get(kind) ?? {};
      if (outcome === "ok") served.set(kind, { count: count + 1, us: us + endedAt - startedAt });
      else failed++;
      const kinds = [...served].map(([name, { count, us }]) =>
        `${plural(count, name)} (mean ${formatMs(us / count / 1_000)})`
      );
      onProgress(
        BEFORE_LOAD + LOAD * shareDone(scenario, history),
        [...kinds, `${failed} failed`].join(", "),
      );
    },
  };
}

class LiveMeter implements RunMeter {
  readonly lag: LagProbe;
  private readonly work: LiveWork | null;
  private readonly watcher: LiveRecovery | null;
  private watching: Promise<Timing> | undefined;
  private isLoaded = false;
  private healedAtUs = 0;
  private convergence: Timing = NOT_TIMED.unasked;
  private recovery: Timing = NOT_TIMED.unasked;

  constructor(
    private readonly scenario: Scenario,
    private readonly run: StartedRun,
    extent: Extent,
  ) {
    const { cluster, view, clients, nowUs } = run;
    const ids = [...scenario.nodes, ...scenario.spares].map(({ id }) => id);
    this.work = extent === "all" ? new LiveWork(view, ids, nowUs) : null;
    this.watcher = extent === "all" ? new LiveRecovery(scenario, run) : null;
    const isMeasuring = (): boolean => this.isLoaded && nowUs() >= clients.history.measuredFrom;
    this.lag = new LagProbe(cluster, scenario.network, isMeasuring);
  }

  get outcome(): Omit<ScenarioOutcome, "checks"> {
    const { scenario, healedAtUs, convergence, recovery, run: { clients: { history } } } = this;
    return {
      scenario,
      history,
      healedAtUs,
      convergence,
      recovery,
      work: this.work?.readings ?? [],
    };
  }

  async beforeLoad(): Promise<void> {
    await this.work?.read();
    this.isLoaded = true;
    this.watching = this.watcher?.watch();
  }

  afterLoad(): void {
    this.isLoaded = false;
    this.healedAtUs = this.run.nowUs();
    if (this.watcher !== null) this.watcher.healedAtUs = this.healedAtUs;
  }

  async afterFaults(): Promise<void> {
    if (this.work === null) return;
    // Timing the repair fails while an owner of a key is being removed, as the owners cannot be
    // compared. The run still waits for the recovery, so that the traffic of that removal is
    // counted.
    this.convergence = await this.timeRepair().catch(async () => {
      await this.watching;
      return NOT_TIMED.unreadable;
    });
    this.work.stop();
    await this.work.read();
    this.recovery = await this.watching ?? NOT_TIMED.unasked;
  }

  async close(): Promise<void> {
    this.work?.stop();
    await Promise.all([this.lag.end(), this.watching]);
  }

  /**
   * Times how long the replicas take to become equal after the faults. No time is reported if the
   * first comparison finds them equal, as it would measure only the comparison.
   */
  private async timeRepair(): Promise<Timing> {
    const { view, clients: { keys }, nowUs } = this.run;
    const wait = new RepairWait(this.scenario);
    const isUnderWay = (): boolean => this.watcher?.isUnderWay ?? false;
    let state = await untilConverged(view, [...keys], 0);
    while (!state.converged && !this.run.signal.aborted) {
      state = await untilConverged(view, state.keysDiffering, this.scenario.config.timeoutMs);
      const tookMs = (nowUs() - this.healedAtUs) / 1_000;
      if (state.converged) return { ms: tookMs };
      const why = wait.reasonToStop(
        tookMs,
        state.hintsLeft > 0,
        () => state.keysDiffering.length,
        isUnderWay,
      );
      if (why !== null) return why;
    }
    return NOT_TIMED.tooSoon;
  }
}
