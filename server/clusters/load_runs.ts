/**
 * The load tests on one cluster. Only one runs at a time, so that it does not disturb the
 * measurements of another. The latest results stay available for comparison, and so do those that a
 * user has marked as kept.
 */
import type { ClusterDetail, LoadPlan, LoadRunView } from "../../contract/api.ts";
import { describeFault } from "../../contract/cluster/fault_words.ts";
import { RUNS_KEPT, withRun } from "../../contract/cluster/load_runs.ts";
import { type LoadFindings, runLoadTest } from "../../lib/load/load_run.ts";
import type { LoadMoment, LoadReport } from "../../lib/load/report.ts";
import type { SendOperation } from "../../lib/load/sender.ts";
import { commandFor } from "../../lib/load/settings.ts";
import { ProblemError } from "../../nodes/http/problems.ts";
import type { LiveCluster } from "./live_cluster.ts";
import { settingsOf, thresholdsOf } from "./load_checks.ts";

/** Makes the function that sends a load's requests: `load_sender.ts`, or a fake one in tests. */
export type LoadSender = (live: LiveCluster, plan: LoadPlan) => SendOperation;

/** How often progress is reported while the keys are being written before a load. */
const FILL_REPORT_MS = 250;

export class LoadRuns {
  #runs: readonly LoadRunView[] = [];
  #lastRun = 0;
  #current: { run: number; abort: AbortController; ended: Promise<void> } | null = null;

  constructor(private readonly live: LiveCluster, private readonly senderFor: LoadSender) {}

  /**
   * Returns the loads, oldest first, so a running load is the last. Only the newest includes its
   * time series.
   */
  list(): readonly LoadRunView[] {
    return this.#runs.map((view, i) => i === this.#runs.length - 1 ? view : withoutPoints(view));
  }

  find(run: number): LoadRunView {
    const found = this.#runs.find((candidate) => candidate.run === run);
    if (found !== undefined) return found;
    const known = this.#runs.map((candidate) => candidate.run).join(", ");
    const others = known === "" ? "there are no loads" : `the known loads are ${known}`;
    throw new ProblemError("not-found", `There is no load ${run} on '${this.live.id}': ${others}`);
  }

  /**
   * Starts a load. Throws a 409 {@link ProblemError} if another load is running, or the cluster is
   * attached or not running.
   */
  start(plan: LoadPlan, name?: string): LoadRunView {
    if (this.#current !== null) {
      throw new ProblemError(
        "conflict",
        `Load ${this.#current.run} is running: stop it, or wait until it ends`,
      );
    }
    this.live.requireLaunched("run a load, which overwrites keys");
    const send = this.senderFor(this.live, plan);
    const run = ++this.#lastRun;
    const abort = new AbortController();
    this.#record({
      run,
      name: name ?? `${plan.operation ?? plan.workload} #${run}`,
      kept: false,
      state: "running",
      plan,
      cluster: loadedCluster(this.live.detail(), plan),
      startedAt: new Date().toISOString(),
      filled: plan.fill ? 0 : null,
      done: 0,
      failed: 0,
      failure: null,
      result: null,
      findings: null,
      moments: [],
    });
    this.#current = { run, abort, ended: this.#execute(run, plan, send, abort.signal) };
    return this.find(run);
  }

  async #execute(
    run: number,
    plan: LoadPlan,
    send: SendOperation,
    signal: AbortSignal,
  ): Promise<void> {
    // Wait until `start` has returned, so that its caller sees the run before any progress.
    await Promise.resolve();
    let begunAt = Date.now();
    let filledAt = begunAt;
    let isStopped = false;
    const report = (findings: LoadFindings) => ({
      done: findings.all.attempted,
      failed: findings.all.attempted - findings.all.ok,
      findings,
      moments: this.#momentsSince(begunAt),
    });
    try {
      const findings = await runLoadTest({
        settings: settingsOf(plan, this.#seedOf(run)),
        thresholds: thresholdsOf(plan),
        send,
        signal,
        onFill: (filled) => {
          if (Date.now() - filledAt < FILL_REPORT_MS) return;
          filledAt = Date.now();
          this.#change(run, { filled });
        },
        onBegin: () => {
          begunAt = Date.now();
          this.#change(run, { filled: null });
        },
        onEnd: () => isStopped = signal.aborted,
        onSecond: (findings) => this.#change(run, report(findings)),
      });
      const { all, operations } = findings;
      this.#change(run, {
        ...report(findings),
        state: isStopped ? "stopped" : "done",
        result: operations.length === 1 ? operations[0] ?? all : all,
      });
    } catch (error) {
      const failure = error instanceof Error ? error.message : String(error);
      this.#change(run, { state: "failed", failure, filled: null });
    } finally {
      this.#current = null;
    }
  }

  #seedOf(run: number): string {
    return `${this.live.id}/load/${run}`;
  }

  #momentsSince(begunAt: number): LoadMoment[] {
    return this.live.history.markers.filter(({ at }) => at >= begunAt)
      .map(({ at, text }) => ({ atSeconds: (at - begunAt) / 1_000, label: text }));
  }

  #change(run: number, change: Partial<LoadRunView>): void {
    const before = this.#runs.find((candidate) => candidate.run === run);
    if (before !== undefined) this.#record({ ...before, ...change });
  }

  #record(view: LoadRunView): void {
    this.#runs = withRun(this.#runs, view);
    this.live.publish({ event: "load", data: view });
  }

  /**
   * Renames a load, or sets whether it is kept. Throws a 409 {@link ProblemError} if too many are
   * kept.
   */
  change(run: number, change: { readonly name?: string; readonly kept?: boolean }): LoadRunView {
    const { kept } = this.find(run);
    const others = this.#runs.filter((view) => view.kept && view.run !== run).length;
    if (change.kept === true && !kept && others >= RUNS_KEPT) {
      throw new ProblemError(
        "conflict",
        `At most ${RUNS_KEPT} loads can be kept: ${others} are. Delete one first`,
      );
    }
    this.#change(run, change);
    return this.find(run);
  }

  /** Stops a load and returns its measurements so far. No effect if the load has already ended. */
  async stop(run: number): Promise<LoadRunView> {
    this.find(run);
    if (this.#current?.run === run) {
      const { abort, ended } = this.#current;
      abort.abort();
      await ended;
    }
    return this.find(run);
  }

  stopAll(): void {
    this.#current?.abort.abort();
  }

  /** Deletes a load that has ended. Throws a 409 {@link ProblemError} while it runs. */
  delete(run: number): void {
    if (this.find(run).state === "running") {
      throw new ProblemError("conflict", `Load ${run} is running: stop it first`);
    }
    this.#runs = this.#runs.filter((view) => view.run !== run);
    this.live.publish({ event: "load-cleared", data: { runs: [run] } });
  }

  /** Deletes the results of loads that have ended, except for kept ones. */
  clear(): void {
    const cleared = this.#runs.filter((view) => view.state !== "running" && !view.kept);
    this.#runs = this.#runs.filter((view) => !cleared.includes(view));
    this.live.publish({ event: "load-cleared", data: { runs: cleared.map(({ run }) => run) } });
  }

  /**
   * Returns the report of a load. `origin` is the dashboard's address, for the command that repeats
   * the load.
   */
  report(run: number, origin: string): LoadReport {
    const { name, plan, cluster, startedAt, state, findings, moments, failure } = this.find(run);
    if (findings === null) {
      throw new ProblemError(
        "not-found",
        `Load ${run} has no figures${failure === null ? " yet" : `: ${failure}`}`,
      );
    }
    const settings = settingsOf(plan, this.#seedOf(run));
    const { r, w, thresholds } = plan;
    const more = [
      ...(r === undefined ? [] : ["--r", `${r}`]),
      ...(w === undefined ? [] : ["--w", `${w}`]),
      ...thresholds.flatMap((text) => ["--threshold", text]),
    ];
    return {
      name,
      target: `Cluster ${this.live.id}`,
      cluster,
      settings,
      startedAt,
      isComplete: state === "done",
      ...findings,
      moments,
      command: commandFor(`${origin}/clusters/${this.live.id}`, settings, more),
    };
  }
}

function loadedCluster(
  { id, nodes, config, latency, loss, faults }: ClusterDetail,
  { r = config.r, w = config.w }: LoadPlan,
): LoadRunView["cluster"] {
  const down = nodes.filter(({ state }) => state !== "running");
  return {
    id,
    nodes: nodes.length,
    n: config.n,
    r,
    w,
    latency,
    loss,
    faults: [...down.map((node) => `${node.id} is ${node.state}`), ...faults.map(describeFault)],
  };
}

function withoutPoints(view: LoadRunView): LoadRunView {
  if (view.findings === null) return view;
  return { ...view, findings: { ...view.findings, points: [] } };
}
