/**
 * Remembers the ring positions at which this node has recently removed records. A record is removed
 * when another node has taken it over or its tombstone is reaped, so a running export must read
 * that position again.
 */
import type { Position } from "../../lib/dynamo/ring/position.ts";

const POSITIONS_KEPT = 16_384;

export class RemovalLog {
  /** The number of removals that this process has begun. */
  count = 0;
  private readonly positions: Position[] = [];

  add(position: Position): void {
    this.positions[this.count++ % POSITIONS_KEPT] = position;
  }

  /**
   * Returns the positions removed since `this.count` had the given value; null if they are not all
   * still known.
   */
  since(count: number): Position[] | null {
    const length = this.count - count;
    if (!(length >= 0 && length <= POSITIONS_KEPT && count >= 0)) return null;
    return Array.from(
      { length },
      (_, i) => this.positions[(count + i) % POSITIONS_KEPT] as Position,
    );
  }
}
