/**
 * Detects an overloaded cluster, and then limits hedges and slows the delivery of hints.
 *
 * A *hedge* is a call to a stand-in while the replica that was asked first is late but may still
 * answer. Hedges hide a slow node. But in an overloaded cluster every answer is late. A hedge and a
 * hint for each late answer would multiply the work, and keep the cluster overloaded under a load
 * that it can normally serve.
 *
 * A node assumes an overload when several peers answer late although their messages still arrive.
 * Peers that are cut off in both directions do not count, because no messages arrive from them.
 */
import type { Conversations } from "../conversations.ts";
import type { Counters } from "../counters.ts";
import type { Outbox } from "../outbox.ts";
import type { GetCoordinator } from "../requests/get_coordinator.ts";
import type { PutCoordinator } from "../requests/put_coordinator.ts";
import type { Health } from "../ring/placement.ts";
import type { ClusterConfig } from "../types/config.ts";
import { type Micros, MICROS_PER_MS, type NodeId } from "../types/ids.ts";
import type { Liveness } from "./liveness.ts";

/**
 * This many slow peers mean that the cluster is overloaded. Fewer are taken for slow machines,
 * which hedges should hide. Two slow peers are enough if at most two peers are up, or a cluster of
 * three nodes would never notice an overload.
 */
const SLOW_PEERS = 3;
/**
 * How long a peer's delay is remembered, in multiples of `timeoutMs`. Without this limit, peers
 * that were slow at different times would add up to an overload. And a peer that is not called
 * again would keep its last delay, so it would still look busy and its hints would wait.
 */
const DELAY_TIMEOUTS = 5;
/**
 * How long hedges stay limited after the last sign of overload, in multiples of `timeoutMs`.
 * Hedging again too early would refill the peers' queues while they are still draining.
 */
const CAUTION_TIMEOUTS = 30;
/**
 * In an overload, a late peer that still answers other calls gets a stand-in only if the stand-in's
 * delay is below the time already waited, divided by this factor. A slower stand-in would probably
 * just duplicate the late peer's work, and prolong the overload.
 */
const PROMPT_FACTOR = 3;
/**
 * A peer counts as busy only if its delay exceeds this multiple of its quickest recent answer.
 * Otherwise a distant peer would look busy even when it is idle, and its hints would wait.
 */
const BUSY_PER_QUICKEST = 2;
/**
 * A peer counts as busy only if its delay exceeds `patienceMs` divided by this number. Otherwise
 * the short queues of a normal load would hold hints back.
 */
const BUSY_PER_PATIENCE = 10;

interface Context {
  readonly config: ClusterConfig;
  readonly peers: readonly NodeId[];
  readonly liveness: Liveness;
  readonly out: Outbox;
  readonly conversations: Conversations;
  readonly counters: Counters;
}

export class Hedges {
  /**
   * The latest peers that were repeatedly late while their messages still arrived, newest first.
   */
  private slow: { readonly peer: NodeId; readonly at: Micros }[] = [];
  private overloadedAt: Micros = -Infinity;
  private yieldedAt: Micros = -Infinity;
  private pacingSince: Micros = -Infinity;

  constructor(private readonly node: Context) {}

  /** True from a sign of overload until `CAUTION_TIMEOUTS` timeouts have passed without another. */
  get isOverloaded(): boolean {
    return this.timeoutsSince(this.overloadedAt) < CAUTION_TIMEOUTS;
  }

  /**
   * True while background work, such as the delivery of hints, is slowed down (paced), because at
   * full speed it could renew an overload of the cluster. Pacing lasts while `isOverloaded` holds,
   * and for `CAUTION_TIMEOUTS` timeouts after `yieldsTo` last returned true.
   */
  get isPacing(): boolean {
    return this.isOverloaded || this.timeoutsSince(this.yieldedAt) < CAUTION_TIMEOUTS;
  }

  /**
   * True if background work should skip the peer for now, so that the peer's queue can drain: hints
   * are being paced, and the peer's delay is above a limit. A true result prolongs the pacing. The
   * limit grows during a long pacing, so that hints also cross links that always look busy.
   */
  yieldsTo(peer: NodeId): boolean {
    const { quickestUs } = this.node.conversations.signsOf(peer);
    const limitUs = Math.max(this.patienceUs / BUSY_PER_PATIENCE, BUSY_PER_QUICKEST * quickestUs);
    const growth = Math.max(1, this.timeoutsSince(this.pacingSince) / CAUTION_TIMEOUTS);
    const isBusy = this.isPacing && this.delayUs(peer) > growth * limitUs;
    if (isBusy) this.yieldedAt = this.node.out.now;
    return isBusy;
  }

  /** Notes that a call sent to the peer at `sentAt` is late, and checks for an overload. */
  noteLate(peer: NodeId, sentAt: Micros): void {
    const { conversations, liveness, peers, out: { now } } = this.node;
    const earlierUs = this.delayUs(peer);
    // In an overload the answer may never come, so the time waited counts as the peer's delay.
    if (now - sentAt > earlierUs) conversations.noteDelay(peer, sentAt, now);
    // One late answer may be jitter. A peer counts as slow only if it was already late before.
    if (earlierUs < this.patienceUs) return;
    // A peer that has sent nothing since the call may be cut off, which is no sign of overload.
    if (conversations.signsOf(peer).heardAt <= sentAt) return;
    const others = this.slow.filter((each) =>
      each.peer !== peer && this.timeoutsSince(each.at) < DELAY_TIMEOUTS
    );
    this.slow = [{ peer, at: now }, ...others].slice(0, SLOW_PEERS);
    const isAll = this.slow.length === 2 && peers.filter(liveness.health).length <= 2;
    if (this.slow.length < SLOW_PEERS && !isAll) return;
    if (!this.isPacing) this.pacingSince = now;
    this.overloadedAt = now;
  }

  /**
   * Looks for a stand-in for each late replica of a request. `replace` must skip the peers that
   * `mayAsk` rejects, and return false if it asks no node. If an overload rules out the stand-ins,
   * the late replica is considered again at the request's next check for silent replicas.
   */
  replaceLate(
    { responses, startedAt, options, repliedAt }: GetCoordinator | PutCoordinator,
    replace: (late: NodeId, mayAsk: Health) => boolean,
  ): void {
    const endsAt = startedAt + options.timeoutMs * MICROS_PER_MS;
    for (const late of responses.unreplaced()) {
      this.noteLate(late.node, late.sentAt);
      const canHelp = this.whoCanHelp(late.node, late.sentAt, endsAt, repliedAt === null);
      let isSkipped = false;
      const mayAsk = (other: NodeId) => {
        isSkipped = !canHelp(other);
        return !isSkipped;
      };
      late.isReplaced = replace(late.node, mayAsk) || !isSkipped;
      if (!late.isReplaced) this.node.counters.hedgesSkipped++;
    }
  }

  /**
   * Returns a test for whether a node is worth asking in place of `late`, which has owed an answer
   * since `sentAt`. Without an overload, every node passes. `endsAt` is the request's deadline.
   */
  whoCanHelp(late: NodeId, sentAt: Micros, endsAt: Micros, lacksQuorum: boolean): Health {
    if (!this.isOverloaded) return () => true;
    const { conversations, out: { now } } = this.node;
    const { heardAt, answeredAt } = conversations.signsOf(late);
    // The late peer has sent nothing since the call, and may be cut off. Replace it at once if the
    // quorum is not met yet. Otherwise the extra copy can wait until shortly before the timeout.
    if (heardAt <= sentAt) return () => lacksQuorum || endsAt - now <= this.patienceUs;
    // Hedge only while the quorum is not met. If the late peer answers other calls, it will
    // probably answer this call too, so only a much quicker stand-in helps. If the peer only sends
    // calls, its link may be cut one way, so any stand-in helps that answers before the timeout.
    const withinUs = answeredAt > sentAt ? (now - sentAt) / PROMPT_FACTOR : endsAt - now;
    return (other) => lacksQuorum && this.delayUs(other) < withinUs;
  }

  /** Returns how long the peer currently takes to answer; 0 without a recent measurement. */
  private delayUs(peer: NodeId): Micros {
    const { delayUs, delayAt } = this.node.conversations.signsOf(peer);
    return this.timeoutsSince(delayAt) < DELAY_TIMEOUTS ? delayUs : 0;
  }

  private get patienceUs(): Micros {
    return this.node.config.patienceMs * MICROS_PER_MS;
  }

  /**
   * Returns the time since `at` in multiples of `timeoutMs`. The absolute value keeps a clock that
   * is set far back from prolonging an overload.
   */
  private timeoutsSince(at: Micros): number {
    return Math.abs(this.node.out.now - at) / (this.node.config.timeoutMs * MICROS_PER_MS);
  }
}
