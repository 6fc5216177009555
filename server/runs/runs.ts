/**
 * The runs of experiments: one runs at a time, others wait in a queue, and those that have ended are
 * kept across restarts of the dashboard. A run that was stopped, by a person or by the end of the
 * dashboard, keeps its finished points and can be resumed.
 */
import type { RunOutlook, RunView } from "../../contract/run_api.ts";
import { experimentOf, preparePlan } from "../../lib/experiments/prepare.ts";
import { estimateMs } from "../../lib/experiments/estimate.ts";
import type { Experiment, Prepared } from "../../lib/experiments/experiment.ts";
import { ParameterError } from "../../lib/config/parameters.ts";
import {
  type PointResult,
  readPoint,
  readResult,
  type Result,
  resultOf,
} from "../../lib/experiments/report/result.ts";
import type { RunPlan } from "../../lib/experiments/run_plan.ts";
import { environmentOf, otherGrid } from "../../cluster/experiments/environment.ts";
import { roomFor } from "../../cluster/experiments/room.ts";
import { pointsOf } from "../../lib/experiments/runner.ts";
import type { RunStore } from "./run_store.ts";
import { ProblemError } from "../../nodes/http/problems.ts";
import { StorageError } from "../../nodes/storage/storage.ts";
import { VERSION } from "../../nodes/system/version.ts";
import { ActiveRun, POINT, type StartPoints } from "./active_run.ts";
import { requireRoomForRun, requireRoomInQueue } from "./run_limits.ts";
import { isOpen, type RunRecord, viewOf } from "./run_record.ts";

const RESULT = "result";
/** The estimated time to start the process of a run. */
const START_MS = 500;
/** Only runs that were expected to take at least this long are used to calibrate the estimates. */
const CALIBRATION_MS_MIN = 2_000;
const SLOWNESS_RUNS = 9;
const UNRECORDED_VERSION = "0.2.0 or earlier";

interface RunsOptions {
  readonly store: RunStore<RunRecord>;
  readonly start: StartPoints;
  /** The number of CPU cores that one run may use. */
  readonly workers: number;
}

interface Evidence {
  readonly experiment: Experiment;
  readonly result: Result;
}

type Listener = (view: RunView) => void;

export class Runs {
  readonly #records = new Map<number, RunRecord>();
  /**
   * The points of failed runs, by run. They may not have been stored, so they are kept in memory.
   */
  readonly #unstored = new Map<number, readonly PointResult[]>();
  readonly #listeners = new Map<number, Set<Listener>>();
  #lastId: number;
  #active: ActiveRun | null = null;
  /** Resolves when the queue is empty; null while no run is being processed. */
  #working: Promise<void> | null = null;
  #isClosing = false;

  private constructor(private readonly options: RunsOptions, lastId: number) {
    this.#lastId = lastId;
  }

  /**
   * Loads the stored runs. Runs that were queued or running when the last dashboard ended become
   * stopped.
   */
  static async open(options: RunsOptions): Promise<Runs> {
    const { store } = options;
    const runs = new Runs(options, await store.lastId());
    for (const record of await store.list()) {
      runs.#records.set(record.id, isOpen(record) ? await interrupted(store, record) : record);
    }
    return runs;
  }

  /** The directory in which the runs are stored; null if they are only in memory. */
  get directory(): string | null {
    return this.options.store.directory;
  }

  /** Returns all runs, newest first. */
  list(): RunView[] {
    return [...this.#records.values()].toSorted((a, b) => b.id - a.id).map((run) =>
      this.#view(run)
    );
  }

  /** Returns the run with this id. Throws a 404 {@link ProblemError} if there is none. */
  find(id: string): RunView {
    return this.#view(this.#record(id));
  }

  /**
   * Returns the run's result, from its points so far if it is unfinished; null before its first
   * point.
   */
  async result(id: string): Promise<Result | null> {
    const record = this.#record(id);
    const active = this.#active;
    if (active?.id === record.id) return resultFrom(record, active.prepared, active.points);
    const unstored = this.#unstored.get(record.id);
    if (unstored !== undefined) return resultFrom(record, preparePlan(record.plan), unstored);
    const { store } = this.options;
    const stored = await store.read(record.id, RESULT);
    if (stored !== null) return readResult(stored);
    // No result is stored if the last dashboard was killed during the run, so use its stored
    // points.
    const points = (await store.readAll(record.id, POINT)).map(readPoint);
    return points.length === 0 ? null : resultFrom(record, preparePlan(record.plan), points);
  }

  /**
   * Returns the JSON of the user's experiment behind a run; undefined for one from the catalogue.
   */
  definition(id: string): string | undefined {
    return this.#record(id).plan.definition;
  }

  experiment(id: string): Experiment {
    return experimentOf(this.#record(id).plan);
  }

  /**
   * Returns the run's experiment and its result so far. Throws a 404 {@link ProblemError} before
   * its first point.
   */
  async evidence(id: string): Promise<Evidence> {
    const result = await this.result(id);
    if (result === null) throw new ProblemError("not-found", `Run ${id} has no finished point yet`);
    return { experiment: this.experiment(id), result };
  }

  /**
   * Returns the estimate for a run without starting it. Throws `ParameterError` for an invalid
   * plan.
   */
  outlook(plan: RunPlan): RunOutlook {
    const prepared = preparePlan(plan);
    const { command } = environmentOf(plan, null);
    return {
      points: prepared.pointCount,
      estimateMs: this.#estimateMs(prepared),
      ...this.#requireMemory(prepared),
      command,
      workbench: prepared.experiment.asQuestion?.(prepared.parameters, plan.seed),
    };
  }

  /**
   * Estimates the memory of a user's simulated experiment, and throws `ParameterError` if it cannot
   * fit. Its process will have the same heap limit as the dashboard.
   */
  #requireMemory(prepared: Prepared): Pick<RunOutlook, "estimateBytes" | "warning"> {
    if (prepared.definition === undefined || prepared.engine === "live") return {};
    const points = pointsOf(prepared.pointCount);
    const { bytes, warning, refusal } = roomFor(prepared, points, this.options.workers);
    if (refusal !== null) throw new ParameterError(refusal);
    return { estimateBytes: Math.round(bytes), ...warning !== null && { warning } };
  }

  /** Puts a run into the queue. Throws `ParameterError`, or a {@link ProblemError} at a limit. */
  async add(plan: RunPlan): Promise<RunView> {
    const prepared = preparePlan(plan);
    this.#requireMemory(prepared);
    requireRoomForRun([...this.#records.values()]);
    const record: RunRecord = {
      id: ++this.#lastId,
      plan,
      title: prepared.experiment.title,
      command: environmentOf(plan, null).command,
      state: "queued",
      points: { done: 0, total: prepared.pointCount },
      checks: [],
      expectedMs: estimateMs(prepared, this.options.workers),
      createdAt: new Date().toISOString(),
      startedAt: null,
      durationMs: 0,
      failure: null,
      bytes: 0,
    };
    await this.#save(record);
    this.#work();
    return this.find(`${record.id}`);
  }

  /** Stops a run, or takes it out of the queue. No effect if it has ended. */
  async stop(id: string): Promise<RunView> {
    const record = this.#record(id);
    if (record.state === "queued") await this.#save({ ...record, state: "stopped" });
    const active = this.#active;
    if (active?.id === record.id) {
      active.stop();
      await active.concluded;
    }
    return this.find(id);
  }

  /**
   * Continues a stopped or failed run. Throws a 409 {@link ProblemError} if the run is done or the
   * queue is full.
   */
  async resume(id: string): Promise<RunView> {
    const record = this.#record(id);
    if (record.state === "done") {
      throw new ProblemError("conflict", `Run ${id} is done: there is nothing to resume`);
    }
    if (!isOpen(record)) {
      requireRoomInQueue([...this.#records.values()]);
      await this.#save({ ...record, state: "queued", failure: null });
      this.#work();
    }
    return this.find(id);
  }

  /** Removes a run with its results. A running one is stopped first. */
  async remove(id: string): Promise<void> {
    await this.stop(id);
    const { id: number } = this.#record(id);
    await storing(() => this.options.store.remove(number));
    this.#records.delete(number);
    this.#unstored.delete(number);
  }

  /** Calls the listener after every change of the run. Returns a function that unsubscribes. */
  subscribe(id: string, listener: Listener): () => void {
    const { id: number } = this.#record(id);
    const listeners = this.#listeners.get(number) ?? new Set();
    this.#listeners.set(number, listeners.add(listener));
    return () => {
      listeners.delete(listener);
      if (listeners.size === 0) this.#listeners.delete(number);
    };
  }

  /** Stops the running run, which keeps its points, and closes the store. */
  async close(): Promise<void> {
    this.#isClosing = true;
    this.#active?.stop();
    await this.#working;
    this.options.store.close();
  }

  // Running ---------------------------------------------------------------------------------------

  #work(): void {
    this.#working ??= this.#workThrough().finally(() => {
      this.#working = null;
      // A run may have been queued after the loop found the queue empty.
      if (this.#nextQueued() !== undefined) this.#work();
    });
  }

  async #workThrough(): Promise<void> {
    for (let next = this.#nextQueued(); next !== undefined; next = this.#nextQueued()) {
      await this.#execute(next);
    }
  }

  #nextQueued(): RunRecord | undefined {
    if (this.#isClosing) return undefined;
    return [...this.#records.values()].find(({ state }) => state === "queued");
  }

  async #execute(queued: RunRecord): Promise<void> {
    const startedAt = queued.startedAt ?? new Date().toISOString();
    let record: RunRecord = { ...queued, state: "running", startedAt };
    let prepared: Prepared;
    try {
      prepared = preparePlan(record.plan);
    } catch (error) {
      if (!(error instanceof ParameterError)) throw error;
      // The run's plan is not valid for the experiment as this release defines it.
      return await this.#saveIfPossible({ ...record, state: "failed", failure: error.message });
    }
    const { version = UNRECORDED_VERSION, points: { done, total } } = record;
    if (done === 0) {
      record = { ...record, version: VERSION, points: { done, total: prepared.pointCount } };
    } else if (total !== prepared.pointCount) {
      const failure = `${otherGrid(version, total, prepared.pointCount)}, or start a new run`;
      return await this.#saveIfPossible({ ...record, state: "failed", failure });
    }
    const { promise: concluded, resolve } = Promise.withResolvers<void>();
    const active = new ActiveRun({
      ...this.options,
      record,
      prepared,
      concluded,
      unstored: this.#unstored.get(record.id) ?? [],
      onChange: () => this.#announce(record.id),
    });
    this.#active = active;
    await this.#saveIfPossible(record);
    const failure = await active.ended;
    await this.#conclude(record, active, failure);
    resolve();
  }

  /**
   * Stores the result and the final state of a run. Points that cannot be stored stay in memory.
   */
  async #conclude(record: RunRecord, active: ActiveRun, failure: string | null): Promise<void> {
    const { store } = this.options;
    const { points, prepared, elapsedMs } = active;
    const isComplete = points.length === prepared.pointCount;
    const stateWithoutFailure = isComplete ? "done" : "stopped";
    const result = resultFrom(record, prepared, points);
    let ended: RunRecord = {
      ...record,
      state: failure === null ? stateWithoutFailure : "failed",
      failure,
      points: { done: points.length, total: prepared.pointCount },
      checks: result?.checks ?? [],
      notChecked: isComplete ? result?.notChecked ?? [] : [],
      durationMs: record.durationMs + elapsedMs,
      bytes: active.bytes,
    };
    try {
      if (result !== null) {
        const resultBytes = await store.write(record.id, RESULT, result);
        if (ended.state === "done") await store.deleteDocuments(record.id, POINT);
        ended = { ...ended, bytes: ended.state === "done" ? resultBytes : ended.bytes };
      }
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      ended = { ...ended, state: "failed", failure: failure ?? error.message };
    }
    if (ended.state === "failed") this.#unstored.set(record.id, points);
    else this.#unstored.delete(record.id);
    this.#active = null;
    await this.#saveIfPossible(ended);
  }

  /** Estimates the duration of a run, adjusted by how long earlier runs took on this machine. */
  #estimateMs(prepared: Prepared): number {
    const expected = estimateMs(prepared, this.options.workers);
    return Math.round(START_MS + expected * this.#slowness());
  }

  /**
   * Returns the median ratio of real to expected duration in the latest finished runs that were
   * long enough, or 1 if there are none.
   */
  #slowness(): number {
    const ratios = [...this.#records.values()]
      .filter(({ state, expectedMs }) => state === "done" && expectedMs >= CALIBRATION_MS_MIN)
      .slice(-SLOWNESS_RUNS)
      .map(({ durationMs, expectedMs }) => durationMs / expectedMs)
      .toSorted((a, b) => a - b);
    return ratios[Math.floor(ratios.length / 2)] ?? 1;
  }

  // Records ---------------------------------------------------------------------------------------

  #record(id: string): RunRecord {
    const found = /^\d{1,9}$/.test(id) ? this.#records.get(Number(id)) : undefined;
    if (found !== undefined) return found;
    const newest = Math.max(0, ...this.#records.keys());
    throw new ProblemError(
      "not-found",
      `There is no run '${id}': ${newest === 0 ? "there are none" : `the newest one is ${newest}`}`,
    );
  }

  #view(record: RunRecord): RunView {
    const active = this.#active?.id === record.id ? this.#active : null;
    return active === null ? viewOf(record) : viewOf(
      { ...record, points: { ...record.points, done: active.points.length } },
      active.share,
      active.elapsedMs,
    );
  }

  #announce(id: number): void {
    const record = this.#records.get(id);
    if (record === undefined) return;
    for (const listener of this.#listeners.get(id) ?? []) listener(this.#view(record));
  }

  /**
   * Stores and publishes the record. If the disk fails, throws a 507 {@link ProblemError} and
   * changes nothing.
   */
  async #save(record: RunRecord): Promise<void> {
    await storing(() => this.options.store.save(record));
    this.#records.set(record.id, record);
    this.#announce(record.id);
  }

  /** Updates and publishes the record in memory, and also stores it if the disk allows. */
  async #saveIfPossible(record: RunRecord): Promise<void> {
    this.#records.set(record.id, record);
    this.#announce(record.id);
    await this.options.store.save(record).catch((error) => {
      if (!(error instanceof StorageError)) throw error;
    });
  }
}

function resultFrom(
  { plan, startedAt, points: { total }, version = UNRECORDED_VERSION }: RunRecord,
  prepared: Prepared,
  points: readonly PointResult[],
): Result | null {
  if (points.length === 0) return null;
  return resultOf({ ...prepared, pointCount: total }, points, {
    seed: plan.seed,
    startedAt: startedAt ?? "",
    environment: environmentOf(plan, null, version),
  });
}

/** Returns the record of a run that was queued or running when its dashboard ended, as stopped. */
async function interrupted(store: RunStore<RunRecord>, record: RunRecord): Promise<RunRecord> {
  const done = (await store.readAll(record.id, POINT)).length;
  return { ...record, state: "stopped", points: { ...record.points, done } };
}

async function storing<T>(change: () => Promise<T>): Promise<T> {
  try {
    return await change();
  } catch (error) {
    if (error instanceof StorageError) throw new ProblemError("not-stored", error.message);
    throw error;
  }
}
