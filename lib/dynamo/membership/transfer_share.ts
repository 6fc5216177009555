/**
 * Reserves a share of an overloaded node for the transfers of ranges. A transfer is a chain of
 * calls, and each call waits behind the requests that the node has accepted. With a long queue the
 * calls time out, and the join that should relieve the cluster stalls. So while ranges move, a node
 * that falls behind accepts fewer client requests, until its queue is short.
 *
 * The core cannot see its host's queue. But the tick of `MembershipActs` waits in that queue too,
 * so the tick's delay shows how long the queue is.
 */
import type { Micros } from "../types/ids.ts";

/**
 * While ranges move, client requests are limited once two ticks in a row come more than this late
 * with more than `FEW_REQUESTS` in flight. A single late tick may just mean that the process was
 * paused.
 */
const OVERLOADED_US = 100_000;
/**
 * With at most this many requests in flight, clients are not what slows the node down. So a late
 * tick then starts no limit on client requests.
 */
const FEW_REQUESTS = 16;
/**
 * While client requests are limited, a tick that is more than this late sets the limit to half of
 * the limit or of the requests in flight, whichever is less, but not below `LIMIT_MIN`. Any other
 * tick raises the limit.
 */
const LATE_US = 50_000;
const GROWTH = 1.125;
const LIMIT_MIN = 2;
/** Once the limit on client requests exceeds this, the next tick that is not late lifts it. */
const LIMIT_MAX = 4_096;

export class TransferShare {
  /** New client requests are refused while this many are in flight; `Infinity` if not in force. */
  limit = Infinity;
  private wasOverloaded = false;

  /**
   * Adjusts the limit on client requests after a tick that came `lateUs` late while ranges move.
   */
  onTick(lateUs: Micros, inFlight: number): void {
    const isOverloaded = lateUs > OVERLOADED_US && inFlight > FEW_REQUESTS;
    const isBehind = this.limit === Infinity
      ? isOverloaded && this.wasOverloaded
      : lateUs > LATE_US;
    this.wasOverloaded = isOverloaded;
    if (isBehind) this.limit = Math.max(LIMIT_MIN, Math.floor(Math.min(this.limit, inFlight) / 2));
    else this.limit = this.limit > LIMIT_MAX ? Infinity : Math.ceil(this.limit * GROWTH);
  }

  /** Lifts the limit on client requests, for example because no range is moving. */
  release(): void {
    this.limit = Infinity;
    this.wasOverloaded = false;
  }

  /** Returns why `limit` rules out a further client request, or null if it leaves room for one. */
  whyFull(inFlight: number): string | null {
    if (inFlight < this.limit) return null;
    return `This node is overloaded while ranges move, and takes only ${this.limit} requests ` +
      `at once: try again or ask another`;
  }
}
