/**
 * Records what happened in each second of a load: operations, percentiles, and errors by code. When
 * there are too many intervals, neighbours are merged in pairs, and intervals are twice as long
 * from then on. So a load of any length has a bounded number of points.
 */
import type { Operation } from "../experiments/workload/mixes.ts";
import { LatencyRecorder } from "../stats/histogram.ts";
import { higherOf } from "./load_tally.ts";

export interface LoadPoint {
  /** The start of the interval, in seconds since the beginning of the load. */
  readonly atSeconds: number;
  /** The length of the interval. */
  readonly seconds: number;
  /**
   * For each kind of operation, the number that succeeded in this interval, and their latency. The
   * percentiles include errors where that raises them, and are null if nothing succeeded.
   */
  readonly operations: readonly {
    readonly operation: Operation;
    readonly ok: number;
    readonly p50Ms: number | null;
    readonly p99Ms: number | null;
  }[];
  readonly errors: readonly { readonly code: string; readonly count: number }[];
}

export const POINTS_MAX = 240;
const SECOND_MS = 1_000;

interface Latencies {
  readonly ok: LatencyRecorder;
  readonly all: LatencyRecorder;
}

class Interval {
  readonly latencies = new Map<Operation, Latencies>();
  readonly errors = new Map<string, number>();

  merge(later: Interval): void {
    for (const [operation, { ok, all }] of later.latencies) {
      this.latencyOf(operation).ok.add(ok);
      this.latencyOf(operation).all.add(all);
    }
    for (const [code, count] of later.errors) {
      this.errors.set(code, (this.errors.get(code) ?? 0) + count);
    }
  }

  latencyOf(operation: Operation): Latencies {
    const known = this.latencies.get(operation);
    if (known !== undefined) return known;
    const added = { ok: new LatencyRecorder(2), all: new LatencyRecorder(2) };
    this.latencies.set(operation, added);
    return added;
  }
}

export class Timeline {
  private intervals: Interval[] = [];
  private points: LoadPoint[] = [];
  private intervalMs = SECOND_MS;

  constructor(private readonly operations: readonly Operation[]) {}

  /** Records a successful operation that ended `atMs` after the beginning of the load. */
  succeeded(operation: Operation, latencyMs: number, atMs: number): void {
    const { ok, all } = this.at(atMs).latencyOf(operation);
    for (const latency of [ok, all]) latency.record(Math.max(0, latencyMs));
  }

  failed(code: string, atMs: number, count = 1): void {
    const { errors } = this.at(atMs);
    errors.set(code, (errors.get(code) ?? 0) + count);
  }

  /** Records how long an operation took to fail. */
  waited(operation: Operation, latencyMs: number, atMs: number): void {
    this.at(atMs).latencyOf(operation).all.record(Math.max(0, latencyMs));
  }

  /**
   * Returns the intervals that are complete at `atMs`. If the load `isOver`, the last, partial
   * interval is included.
   */
  pointsUntil(atMs: number, isOver: boolean): readonly LoadPoint[] {
    this.at(atMs);
    const whole = Math.floor(atMs / this.intervalMs);
    while (this.points.length < whole) this.points.push(this.point(this.points.length));
    const restMs = atMs - whole * this.intervalMs;
    return isOver && restMs > 0 ? [...this.points, this.point(whole, restMs)] : [...this.points];
  }

  private at(atMs: number): Interval {
    while (atMs >= POINTS_MAX * this.intervalMs) this.halve();
    const index = Math.max(0, Math.floor(atMs / this.intervalMs));
    while (this.intervals.length <= index) this.intervals.push(new Interval());
    return this.intervals[index] as Interval;
  }

  private halve(): void {
    this.intervalMs *= 2;
    this.points = [];
    this.intervals = this.intervals.flatMap((interval, i) => {
      if (i % 2 === 1) return [];
      const later = this.intervals[i + 1];
      if (later !== undefined) interval.merge(later);
      return [interval];
    });
  }

  private point(index: number, lengthMs = this.intervalMs): LoadPoint {
    const { latencies, errors } = this.intervals[index] as Interval;
    return {
      atSeconds: index * this.intervalMs / SECOND_MS,
      seconds: Number((lengthMs / SECOND_MS).toFixed(3)),
      operations: this.operations.map((operation) => {
        const latency = latencies.get(operation);
        const ms = (percent: number) => {
          if (latency === undefined) return null;
          const { ok, all } = latency;
          return toThousandths(higherOf(ok.percentileMs(percent), all.percentileMs(percent)));
        };
        return { operation, ok: latency?.ok.count ?? 0, p50Ms: ms(50), p99Ms: ms(99) };
      }),
      errors: [...errors].map(([code, count]) => ({ code, count })),
    };
  }
}

function toThousandths(ms: number | null): number | null {
  return ms === null ? null : Number(ms.toFixed(3));
}
