/**
 * The run of an experiment that is in progress. It starts the process that computes the run's
 * *points* (its units of work), collects their results, and stores each.
 */
import type { RunShare } from "../../contract/run_api.ts";
import type { Prepared } from "../../lib/experiments/experiment.ts";
import { type PointResult, readPoint } from "../../lib/experiments/report/result.ts";
import type { PointsChild } from "./points_child.ts";
import type { PointsMessage, PointsTask } from "./points_messages.ts";
import type { RunStore } from "./run_store.ts";
import type { RunRecord } from "./run_record.ts";

/** Starts a process that computes points: `points_child.ts`, or a fake one in tests. */
export type StartPoints = (
  task: PointsTask,
  onMessage: (message: PointsMessage) => void,
) => PointsChild;

/** The most compressed bytes that are kept of one run. The command line has no such limit. */
const RUN_BYTES_MAX = 67_108_864;

export const POINT = "point/";

interface ActiveRunOptions {
  readonly record: RunRecord;
  readonly prepared: Prepared;
  readonly store: RunStore<RunRecord>;
  /** The points that an earlier attempt computed, but could not store. */
  readonly unstored: readonly PointResult[];
  readonly workers: number;
  readonly start: StartPoints;
  /** Resolves when the end of the run has been recorded. */
  readonly concluded: Promise<void>;
  /** Called for every finished point, and for progress in between. */
  readonly onChange: () => void;
}

export class ActiveRun {
  readonly id: number;
  readonly prepared: Prepared;
  readonly points: PointResult[] = [];
  share: RunShare;
  /** The bytes that the run's points take on the disk. */
  bytes: number;
  /** Resolves when the run has ended, with the reason if it failed, and otherwise with null. */
  readonly ended: Promise<string | null>;
  readonly concluded: Promise<void>;
  readonly #options: ActiveRunOptions;
  readonly #startedMs = performance.now();
  #child: PointsChild | null = null;
  #isStopped = false;
  #storing: Promise<void> = Promise.resolve();
  #storeFailure: string | null = null;

  constructor(options: ActiveRunOptions) {
    const { record, prepared, concluded } = options;
    this.concluded = concluded;
    this.#options = options;
    this.id = record.id;
    this.prepared = prepared;
    this.bytes = record.bytes;
    this.share = { ...record.points, leftMs: null };
    this.ended = this.#run().catch((error) => messageOf(error));
  }

  get elapsedMs(): number {
    return performance.now() - this.#startedMs;
  }

  /**
   * Stops the run, so that `ended` resolves soon. Finished points are kept, and points in progress
   * are lost.
   */
  stop(): void {
    this.#isStopped = true;
    this.#child?.stop();
  }

  async #run(): Promise<string | null> {
    const { record: { plan }, store, unstored, workers, start } = this.#options;
    this.points.push(...(await store.readAll(this.id, POINT)).map(readPoint));
    const known = new Set(this.points.map(({ index }) => index));
    for (const point of unstored) if (!known.has(point.index)) this.#add(point);
    await this.#storing;
    if (this.#storeFailure !== null || this.#isStopped) return this.#storeFailure;
    const done = this.points.map(({ index }) => index);
    this.#child = start({ plan, done, workers }, (message) => this.#take(message));
    const failure = await this.#child.ended;
    await this.#storing;
    return this.#storeFailure ?? failure;
  }

  #take(message: PointsMessage): void {
    if ("progress" in message) this.share = message.progress;
    if ("point" in message) this.#add(message.point);
    this.#options.onChange();
  }

  #add(point: PointResult): void {
    this.points.push(point);
    this.#storing = this.#storing.then(() => this.#keep(point));
  }

  async #keep(point: PointResult): Promise<void> {
    // Once storing has failed, later points are kept only in memory.
    if (this.#storeFailure !== null) return;
    try {
      this.bytes += await this.#options.store.write(this.id, `${POINT}${point.index}`, point);
      if (this.bytes <= RUN_BYTES_MAX) return;
      this.#storeFailure =
        `The results are larger than ${RUN_BYTES_MAX} bytes, the most that is kept of a run. ` +
        "The command line has no such limit";
    } catch (error) {
      this.#storeFailure = messageOf(error);
    }
    this.#child?.stop();
  }
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : `${error}`;
}
