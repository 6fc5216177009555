/**
 * Keeps a share of an overloaded node for the transfers of ranges. A transfer is a chain of calls, and
 * each waits behind the requests that the node has accepted. With a long queue the calls time out, and
 * the join that should relieve the cluster stalls. So while ranges move, a node that falls behind
 * accepts fewer requests of clients, until its queue is short.
 *
 * The core cannot see the queue of its host. But a timer waits in that queue too, so the delay of a
 * timer tells how long the queue is.
 */
import type { Micros } from "../types/ids.ts";

/** The limit begins when two ticks in a row are this late. One may follow a pause of the process. */
const OVERLOADED_US = 100_000;
/** With so few requests in flight, clients are not what slows the node down. */
const FEW_REQUESTS = 16;
/** From then on, a tick that is this late halves the limit, and any other lets it grow. */
const LATE_US = 50_000;
const GROWTH = 1.125;
const LIMIT_MIN = 2;
/** A limit that has grown beyond this is lifted. */
const LIMIT_MAX = 4_096;

export class TransferShare {
  /** The most requests of clients that may be in flight. */
  limit = Infinity;
  private wasOverloaded = false;

  /** A tick has come `lateUs` after its time, while ranges move. */
  onTick(lateUs: Micros, inFlight: number): void {
    const isOverloaded = lateUs > OVERLOADED_US && inFlight > FEW_REQUESTS;
    const isBehind = this.limit === Infinity
      ? isOverloaded && this.wasOverloaded
      : lateUs > LATE_US;
    this.wasOverloaded = isOverloaded;
    if (isBehind) this.limit = Math.max(LIMIT_MIN, Math.floor(Math.min(this.limit, inFlight) / 2));
    else this.limit = this.limit > LIMIT_MAX ? Infinity : Math.ceil(this.limit * GROWTH);
  }

  /** No range moves, so clients may have the whole node. */
  release(): void {
    this.limit = Infinity;
    this.wasOverloaded = false;
  }

  /** Why a further request of a client is refused; null if there is room for it. */
  whyFull(inFlight: number): string | null {
    if (inFlight < this.limit) return null;
    return `This node is overloaded while ranges move, and takes only ${this.limit} requests ` +
      `at once: try again or ask another`;
  }
}
