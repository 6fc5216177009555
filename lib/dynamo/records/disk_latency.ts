/**
 * Detects a busy disk, so that background work can yield to clients (SOSP 2007, section 6.5). The
 * disk is busy while the 99th percentile of the last minute's sampled accesses is above a
 * threshold. That is the case exactly if more than 1% of the samples were slower than the
 * threshold, so two counts for each second are enough. A disk without recent samples is not busy,
 * however slow it was.
 */
import type { Micros } from "../types/ids.ts";
import { IdTable } from "../util/id_table.ts";

const SECONDS = 60;
const MICROS_PER_SECOND = 1_000_000;
const SLOW_SHARE = 0.01;
/** The disk counts as idle after this many whole seconds without a timed access. */
const IDLE_SECONDS = 2;
/** An access is timed only if its id is a multiple of this number. */
const SAMPLE_EVERY = 8;

interface Second {
  readonly at: number;
  accesses: number;
  slow: number;
}

const emptySecond = (at: number): Second => ({ at, accesses: 0, slow: 0 });

export class DiskLatency {
  /** A ring buffer of the last minute's samples, by the second in which each access ended. */
  private readonly seconds = Array.from({ length: SECONDS }, () => emptySecond(-SECONDS));
  private readonly timed = new IdTable<Micros>();

  constructor(private readonly slowUs: Micros) {}

  onStart(id: number, now: Micros): void {
    if (id % SAMPLE_EVERY === 0) this.timed.set(id, now);
  }

  onEnd(id: number, now: Micros): void {
    const startedAt = this.timed.take(id);
    if (startedAt === undefined) return;
    const at = Math.floor(now / MICROS_PER_SECOND);
    let second = this.seconds[at % SECONDS] as Second;
    if (second.at !== at) second = this.seconds[at % SECONDS] = emptySecond(at);
    second.accesses++;
    if (now - startedAt > this.slowUs) second.slow++;
  }

  isBusy(now: Micros): boolean {
    const current = Math.floor(now / MICROS_PER_SECOND);
    const isUsed = this.timed.size > 0 ||
      this.seconds.some(({ at }) => at >= current - IDLE_SECONDS);
    return isUsed && this.wasSlow(now);
  }

  /** True if the last minute's samples were slow, whether or not the disk is still in use. */
  wasSlow(now: Micros): boolean {
    const current = Math.floor(now / MICROS_PER_SECOND);
    let accesses = 0;
    let slow = 0;
    for (const second of this.seconds) {
      if (second.at <= current - SECONDS) continue;
      accesses += second.accesses;
      slow += second.slow;
    }
    return slow > SLOW_SHARE * accesses;
  }
}
