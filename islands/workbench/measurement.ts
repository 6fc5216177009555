/**
 * A measurement is one execution of a question: simulated in this page's workers, or on real
 * processes that the dashboard starts.
 */
import { signal } from "@preact/signals";
import type { Problem } from "../../contract/api.ts";
import type { RunShare, RunState, RunView } from "../../contract/run_api.ts";
import type { PointResult, Result } from "../../lib/experiments/report/result.ts";
import { PointFailure } from "../../lib/experiments/runner.ts";
import { runOnWorkers } from "../../lib/experiments/workers.ts";
import type { RunsApi } from "../experiments/runs_api.ts";
import type { Checked, Engine } from "./worker/check.ts";
import type { Measured } from "./worker/draw.ts";

interface Status {
  readonly state: RunState;
  readonly progress: RunShare;
  readonly failure: string | null;
}

export abstract class Measurement<Data extends Measured = Measured> {
  abstract readonly engine: Engine;
  readonly status;
  /** The results so far. Null until the first point is done. */
  readonly data = signal<Data | null>(null);
  protected readonly stopping = new AbortController();

  constructor(readonly checked: Checked) {
    const progress = { done: 0, total: checked.pointCount, leftMs: null };
    this.status = signal<Status>({ state: "running", progress, failure: null });
  }

  /** Runs the question. Resolves when the run is done, stopped or failed. */
  abstract run(): Promise<void>;

  stop(): void {
    this.stopping.abort();
  }

  /**
   * True if this measurement has all the data that the checked question needs, so no new run is
   * needed.
   */
  answers({ key, extras }: Checked): boolean {
    return key === this.checked.key && extras.every((name) => this.checked.extras.includes(name));
  }

  protected updateStatus(change: Partial<Status>): void {
    this.status.value = { ...this.status.value, ...change };
  }
}

export class Simulation extends Measurement<readonly PointResult[]> {
  readonly engine = "simulated";

  constructor(checked: Checked, private readonly newWorker: () => Worker) {
    super(checked);
  }

  async run(): Promise<void> {
    const { checked, engine, newWorker, data } = this;
    const { plan, workers } = checked;
    try {
      await runOnWorkers(
        checked,
        { ...plan, engine },
        {
          seed: plan.seed,
          signal: this.stopping.signal,
          newWorker,
          workers,
          onPoint: (point) => data.value = [...data.value ?? [], point],
          onProgress: (progress) => this.updateStatus({ progress }),
        },
      );
      this.updateStatus({ state: data.value?.length === checked.pointCount ? "done" : "stopped" });
    } catch (error) {
      if (!(error instanceof PointFailure)) throw error;
      this.updateStatus({ state: "failed", failure: error.message });
    }
  }
}

export class LiveRun extends Measurement<Result> {
  readonly engine = "live";
  /** The dashboard's record of this run. Null until the dashboard has accepted the run. */
  readonly record;

  /** If `record` is given, this object follows that existing run and starts no new one. */
  constructor(checked: Checked, private readonly api: RunsApi, record: RunView | null = null) {
    super(checked);
    this.record = signal(record);
  }

  async run(): Promise<void> {
    const { api, engine } = this;
    const { definition, seed } = this.checked.plan;
    const { signal } = this.stopping;
    const known = this.record.value;
    const begun = known
      ? await api.find(known.id)
      : await api.start({ experiment: JSON.parse(definition), engine, seed });
    if (!begun.ok) return this.fail(begun.problem);
    const { id, createdAt } = begun.value;
    if (known !== null && known.createdAt !== createdAt) {
      return this.fail({ title: `Run ${id} was kept by another dashboard` });
    }
    this.record.value = begun.value;
    if (signal.aborted) void api.stop(id);
    signal.onabort = () => void api.stop(id);
    for await (const answer of api.follow(id)) {
      if (!answer.ok) return this.fail(answer.problem);
      const { state, progress, failure } = answer.value;
      if (Math.floor(progress.done) > (this.data.value?.environment.points.done ?? 0)) {
        const result = await api.result(id);
        if (!result.ok) return this.fail(result.problem);
        this.data.value = result.value;
      }
      this.updateStatus({ state, progress, failure });
    }
  }

  private fail({ title, detail }: Pick<Problem, "title" | "detail">): void {
    this.updateStatus({ state: "failed", failure: detail ? `${title}. ${detail}` : title });
  }
}
