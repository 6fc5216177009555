/**
 * Decides what the clients of a load send and when, and counts the outcomes.
 *
 * In a closed loop, k clients each send the next operation when the last one has been answered, so
 * a slow store is asked less often. In an open loop, operations arrive by a Poisson process
 * whatever the store does. Latency counts from the intended arrival, so a stall is charged to every
 * operation that it delayed (Tene's "coordinated omission").
 *
 * `Load` has no clock and sends nothing: time is an argument. `wall_clock_load.ts` runs a load in
 * real time, `simulated_load.ts` in virtual time.
 */
import type { LoadCurve } from "../../random/load_curve.ts";
import type { FloatSource } from "../../random/seeded.ts";
import { requireWhole } from "../../whole_numbers.ts";
import type { KeySource } from "../../random/keys.ts";
import { drawOperation, type Mix, type Operation } from "./mixes.ts";
import { type Progress, type RequestOutcome, Tally } from "./tally.ts";
import { NOTHING, valueOf } from "./values.ts";

export type Arrivals =
  | {
    readonly kind: "closed";
    readonly concurrency: number;
    /** Draws the time that a client waits between an answer and its next operation. */
    readonly thinkMs?: (random: FloatSource) => number;
  }
  | {
    readonly kind: "open";
    /** The arrival rate. With a `curve`, it is the rate at the curve's peak. */
    readonly ratePerSecond: number;
    /**
     * A curve that varies the rate over time. It spans `durationMs`, or without one the time in
     * which all operations are expected. A ramp-up comes first and rises to the rate at which the
     * curve starts.
     */
    readonly curve?: LoadCurve;
    /**
     * The most operations in flight at once, for loads in real time only. Further arrivals wait in
     * a queue, and that wait counts towards their latency.
     */
    readonly inFlightMax?: number;
  };

export interface LoadOptions {
  readonly mix: Mix;
  readonly arrivals: Arrivals;
  /** The number of operations to measure. */
  readonly count: number;
  /** The number of operations that are sent first and not measured. */
  readonly warmUp?: number;
  /**
   * A time limit: the load ends after this time even if operations are left. The ramp-up does not
   * count towards it.
   */
  readonly durationMs?: number;
  /**
   * The time in which the load grows from nothing to its full size: clients start one after the
   * other, or the rate rises linearly. Operations that begin in this time are not measured.
   */
  readonly rampUpMs?: number;
  readonly keys: KeySource;
  readonly valueBytes: number;
  /**
   * Aborting this signal ends the load. Operations that were already sent are awaited and counted.
   */
  readonly signal?: AbortSignal;
}

/** One operation to send. */
export interface LoadRequest {
  readonly operation: Operation;
  readonly key: string;
  /** The value to write. It is empty for a get. */
  readonly value: Uint8Array<ArrayBuffer>;
  /** The time from which the operation's latency is measured. */
  readonly startMs: number;
  readonly isMeasured: boolean;
}

const CONCURRENCY_MAX = 10_000;
export const COUNT_MAX = 1_000_000_000;
const VALUE_BYTES_MAX = 1_048_576;
export const IN_FLIGHT_MAX = 10_000;

/** The state of a running load: it hands out the operations to send, and counts their outcomes. */
export class Load {
  /** The results so far for each kind of operation, in the order of the mix. */
  readonly tallies: ReadonlyMap<Operation, Tally>;
  private readonly warmUp: number;
  private readonly rampUpMs: number;
  private sent = 0;
  private measured = 0;
  private firstMs: number;
  private lastMs: number;
  private isStopped = false;

  /** Throws {@link RangeError} for options out of range. */
  constructor(private readonly options: LoadOptions, private readonly begunMs: number) {
    requireOptions(options);
    this.warmUp = options.warmUp ?? 0;
    this.rampUpMs = options.rampUpMs ?? 0;
    this.tallies = new Map(options.mix.map(({ operation }) => [operation, new Tally()]));
    this.firstMs = begunMs + this.rampUpMs;
    this.lastMs = this.firstMs;
  }

  /**
   * Returns true if no more operations are to be sent, because the load is complete, stopped or out
   * of time.
   */
  isOver(nowMs: number): boolean {
    const { durationMs, signal } = this.options;
    if (this.isStopped || this.isComplete || signal?.aborted === true) return true;
    return durationMs !== undefined && nowMs - this.begunMs >= this.rampUpMs + durationMs;
  }

  /** True if all operations have been sent. */
  get isComplete(): boolean {
    return this.sent >= this.warmUp && this.measured >= this.options.count;
  }

  /** The number of measured operations that have not been sent yet. */
  get left(): number {
    return this.options.count - this.measured;
  }

  /**
   * Returns the next operation to send, or null if the load is over. `startMs` is the time at which
   * the operation was due.
   */
  next(random: FloatSource, nowMs: number, startMs = nowMs): LoadRequest | null {
    const { keys, mix, valueBytes, arrivals, durationMs = Infinity } = this.options;
    const isOpen = arrivals.kind === "open";
    if (this.isOver(nowMs)) {
      const endMs = Math.min(nowMs, this.begunMs + this.rampUpMs + durationMs);
      if (isOpen && !this.isComplete) this.lastMs = Math.max(this.lastMs, endMs);
      return null;
    }
    const operation = drawOperation(mix, random);
    const key = operation === "insert" && keys.insert !== undefined
      ? keys.insert()
      : keys.next(random);
    const value = operation === "get" ? NOTHING : valueOf(this.sent, valueBytes);
    const isMeasured = this.sent >= this.warmUp && startMs - this.begunMs >= this.rampUpMs;
    const beginsNow = !isOpen || this.warmUp > 0;
    if (isMeasured && this.measured === 0 && beginsNow) {
      this.firstMs = nowMs;
      this.lastMs = nowMs;
    }
    if (isMeasured) this.measured++;
    this.sent++;
    return { operation, key, value, startMs, isMeasured };
  }

  /** Records the outcome and the latency of a finished operation. */
  note(request: LoadRequest, outcome: RequestOutcome, nowMs: number) {
    const { operation, key, startMs, isMeasured } = request;
    if (operation === "insert" && outcome === "ok") this.options.keys.acknowledge?.(key);
    if (!isMeasured) return;
    this.tally(operation).count(outcome, nowMs - startMs);
    this.lastMs = Math.max(this.lastMs, nowMs);
  }

  /** Ends the load early. The caller does this if an operation could not be sent at all. */
  stop(): void {
    this.isStopped = true;
  }

  /** Returns the results of one kind of operation. Throws for a kind that is not in the mix. */
  tally(operation: Operation): Tally {
    const tally = this.tallies.get(operation);
    if (tally !== undefined) return tally;
    const known = [...this.tallies.keys()].join(", ");
    throw new RangeError(`operation must be one of the mix, ${known}: it is ${operation}`);
  }

  /** The share of all operations, including those of the warm-up, that have been sent. */
  get sentShare(): number {
    const { warmUp, measured, options: { count } } = this;
    return (Math.min(this.sent, warmUp) + measured) / (warmUp + count);
  }

  /**
   * The measured time, from the start of the first measured operation to the end of the last. In an
   * open loop, idle time can count too: before the first operation if there is no warm-up, and
   * after the last if the load ended before all operations were sent.
   */
  get elapsedMs(): number {
    return this.lastMs - this.firstMs;
  }

  progress(nowMs: number): Progress {
    const sums = { attempted: 0, ok: 0, failed: 0, indeterminate: 0 };
    for (const tally of this.tallies.values()) {
      sums.attempted += tally.attempted;
      sums.ok += tally.ok;
      sums.failed += tally.failed;
      sums.indeterminate += tally.indeterminate;
    }
    return {
      count: this.options.count,
      ...sums,
      elapsedMs: Math.max(0, nowMs - this.firstMs),
    };
  }
}

/**
 * Yields the arrival times of a Poisson process without end, in ms from the beginning. The rate
 * rises linearly from 0 during `rampUpMs`.
 */
export function* poissonArrivals(
  ratePerSecond: number,
  random: FloatSource,
  rampUpMs = 0,
): Generator<number> {
  const meanMs = 1_000 / ratePerSecond;
  // Each arrival is drawn at the full rate, and then moved to the time by which the same number of
  // arrivals is expected with the ramp-up.
  for (let at = 0;;) {
    at += -Math.log(1 - random.float()) * meanMs;
    yield at < rampUpMs / 2 ? Math.sqrt(2 * rampUpMs * at) : at + rampUpMs / 2;
  }
}

/**
 * The times at which the operations of an open loop are due, in ms from the beginning of the load.
 */
export class Schedule {
  private readonly rampUpMs: number;
  private readonly spanMs: number;

  constructor(private readonly arrivals: Arrivals & { kind: "open" }, options: LoadOptions) {
    const { count, warmUp = 0, durationMs, rampUpMs = 0 } = options;
    const meanPerMs = arrivals.ratePerSecond * (arrivals.curve?.meanShare ?? 1) / 1_000;
    this.rampUpMs = rampUpMs;
    this.spanMs = durationMs ?? Math.max(1, warmUp + count) / meanPerMs;
  }

  /** Yields the time at which each operation is due, without end. */
  *starts(random: FloatSource): Generator<number> {
    const { arrivals: { ratePerSecond, curve }, rampUpMs } = this;
    if (curve === undefined) return yield* poissonArrivals(ratePerSecond, random, rampUpMs);
    const rampArea = curve.shareAt(0) * rampUpMs / 2;
    for (const area of poissonArrivals(ratePerSecond, random)) {
      yield area < rampArea
        ? rampUpMs * Math.sqrt(area / rampArea)
        : rampUpMs + this.spanMs * curve.positionOf((area - rampArea) / this.spanMs);
    }
  }

  /** Returns the expected number of operations from the end of the ramp-up until `atMs`. */
  dueBy(atMs: number): number {
    const { arrivals: { ratePerSecond, curve }, spanMs } = this;
    const ms = Math.max(0, atMs - this.rampUpMs);
    return ratePerSecond * (curve === undefined ? ms : spanMs * curve.areaTo(ms / spanMs)) / 1_000;
  }

  /**
   * Returns the time by which `due` operations are expected. It is the inverse of {@link dueBy}.
   */
  timeOf(due: number): number {
    const { arrivals: { ratePerSecond, curve }, spanMs } = this;
    const ms = 1_000 * due / ratePerSecond;
    return this.rampUpMs + (curve === undefined ? ms : spanMs * curve.positionOf(ms / spanMs));
  }
}

/**
 * Returns when a client of a closed loop starts, in ms from the beginning. The starts are spread
 * evenly over the ramp-up.
 */
export function clientStartMs(client: number, clients: number, rampUpMs = 0): number {
  return rampUpMs * client / clients;
}

function requireOptions(options: LoadOptions): void {
  const { mix, arrivals, count, warmUp, valueBytes, durationMs, rampUpMs, keys } = options;
  requireWhole("count", count, 0, COUNT_MAX);
  requireWhole("warmUp", warmUp ?? 0, 0, COUNT_MAX);
  requireWhole("valueBytes", valueBytes, 0, VALUE_BYTES_MAX);
  if (arrivals.kind === "closed") {
    requireWhole("concurrency", arrivals.concurrency, 1, CONCURRENCY_MAX);
  } else {
    requireAbove("ratePerSecond", arrivals.ratePerSecond);
    requireWhole("inFlightMax", arrivals.inFlightMax ?? IN_FLIGHT_MAX, 1, IN_FLIGHT_MAX);
  }
  if (durationMs !== undefined) requireAbove("durationMs", durationMs);
  if (rampUpMs !== undefined && rampUpMs !== 0) requireAbove("rampUpMs", rampUpMs);
  const total = mix.reduce((sum, { share }) => sum + share, 0);
  if (mix.some(({ share }) => !(share >= 0)) || !(total > 0)) {
    throw new RangeError("mix must have shares of 0 or more, at least one above 0");
  }
  if (mix.some(({ operation }) => operation === "insert") && keys.insert === undefined) {
    throw new RangeError("keys must be able to grow for a mix with inserts: they are a fixed list");
  }
}

function requireAbove(name: string, value: number): void {
  if (!(value > 0 && value < Infinity)) {
    throw new RangeError(`${name} must be above 0: it is ${value}`);
  }
}
