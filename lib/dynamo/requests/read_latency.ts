/**
 * Estimates how long one peer takes to answer reads. The mean and the deviation are moving
 * averages, as in TCP's estimate of the round-trip time (RFC 6298).
 */
import type { Micros } from "../types/ids.ts";

/** The minimum weight of a new sample in the moving averages. */
const NEWEST = 1 / 8;
/**
 * A new sample replaces an estimate that is at least this old. A slow peer is rarely asked, so with
 * a fixed weight one slow answer would count against the peer for a long time.
 */
const OUTDATED_US = 1_000_000;
/** An answer is unusually slow if it takes longer than the mean plus this many deviations. */
const DEVIATIONS = 4;

export class ReadLatency {
  /** The mean latency. 0 before the first sample, so that an unmeasured peer ranks as fastest. */
  meanUs: Micros = 0;
  private deviationUs: Micros = 0;
  private sampledAt: Micros | null = null;

  note(tookUs: Micros, now: Micros): void {
    const ageUs = this.sampledAt === null ? Infinity : now - this.sampledAt;
    this.sampledAt = now;
    if (ageUs >= OUTDATED_US) {
      this.meanUs = tookUs;
      this.deviationUs = tookUs / 2;
      return;
    }
    const weight = Math.max(NEWEST, ageUs / OUTDATED_US);
    this.deviationUs += weight * (Math.abs(tookUs - this.meanUs) - this.deviationUs);
    this.meanUs += weight * (tookUs - this.meanUs);
  }

  /** The time after which an answer is unusually slow; infinite before the first sample. */
  get lateAfterUs(): Micros {
    return this.sampledAt === null ? Infinity : this.meanUs + DEVIATIONS * this.deviationUs;
  }
}
