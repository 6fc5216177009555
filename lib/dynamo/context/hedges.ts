/**
 * A hedge asks a further node while the first one is late and may still answer. It hides a slow node.
 * But in an overloaded cluster all answers are late, and a hedge for each of them, with its hint,
 * multiplies the work: the cluster would stay overloaded under a load that it can otherwise serve.
 *
 * So a node that finds several peers late, although it hears from them, sends only hedges that can
 * help a quorum, and works its hints off slowly. A partition is no overload: those peers are not heard.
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
 * So many slow peers mean overload. Fewer are slow machines, which stand-ins are there to hide. Two
 * are enough if no other is up, or a cluster of three would never notice an overload.
 */
const SLOW_PEERS = 3;
/**
 * In `timeoutMs`: how long a peer's delay is remembered. Otherwise peers that were slow at different
 * times add up to an overload, and a peer that is not called again stays busy and gets no hints.
 */
const DELAY_TIMEOUTS = 5;
/** In `timeoutMs`: how long a node stays cautious. Hedges would refill queues that still drain. */
const CAUTION_TIMEOUTS = 30;
/**
 * A stand-in for a peer that still answers must be this many times quicker than the request has
 * waited. One that is only quick enough for the timeout does the work twice, and the overload stays.
 */
const PROMPT_FACTOR = 3;
/** A peer is not busy below this many times its quickest answer, or a distant one gets no hints. */
const BUSY_PER_QUICKEST = 2;
/** Nor below this fraction of the patience, or the short queues of a usual load hold hints back. */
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
  /** The last peers that were late although they were heard from, the latest first. */
  private slow: { readonly peer: NodeId; readonly at: Micros }[] = [];
  private overloadedAt: Micros = -Infinity;
  private yieldedAt: Micros = -Infinity;
  private pacingSince: Micros = -Infinity;

  constructor(private readonly node: Context) {}

  /** True during an overload and for a while after it. */
  get isOverloaded(): boolean {
    return this.timeoutsSince(this.overloadedAt) < CAUTION_TIMEOUTS;
  }

  /**
   * True until the hints of an overload are worked off, which can outlast the caution. They go one
   * record at a time, to one target at a time: all at once would renew the overload.
   */
  get isPacing(): boolean {
    return this.isOverloaded || this.timeoutsSince(this.yieldedAt) < CAUTION_TIMEOUTS;
  }

  /**
   * Whether background work leaves the peer alone, so that its queue can drain. The limit grows while
   * the pacing lasts, so that hints also cross links that always seem overloaded.
   */
  yieldsTo(peer: NodeId): boolean {
    const { quickestUs } = this.node.conversations.signsOf(peer);
    const limitUs = Math.max(this.patienceUs / BUSY_PER_PATIENCE, BUSY_PER_QUICKEST * quickestUs);
    const growth = Math.max(1, this.timeoutsSince(this.pacingSince) / CAUTION_TIMEOUTS);
    const isBusy = this.isPacing && this.delayUs(peer) > growth * limitUs;
    if (isBusy) this.yieldedAt = this.node.out.now;
    return isBusy;
  }

  /** The peer has not answered a call of `sentAt`. */
  noteLate(peer: NodeId, sentAt: Micros): void {
    const { conversations, liveness, peers, out: { now } } = this.node;
    const earlierUs = this.delayUs(peer);
    // Under overload an answer may never come, so the wait counts as the delay.
    if (now - sentAt > earlierUs) conversations.noteDelay(peer, sentAt, now);
    // A link with jitter delays single answers. A queue delays one after the other.
    if (earlierUs < this.patienceUs) return;
    // A peer that is not heard from may be cut off, and its hints must not be paced.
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
   * Finds stand-ins for the replicas that a request has passed over. One that gets none is considered
   * again at the request's next look. `replace` asks a node that `mayAsk` allows, if there is one.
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

  /** The nodes that are worth asking in place of one that has owed an answer since `sentAt`. */
  whoCanHelp(late: NodeId, sentAt: Micros, endsAt: Micros, lacksQuorum: boolean): Health {
    if (!this.isOverloaded) return () => true;
    const { conversations, out: { now } } = this.node;
    const { heardAt, answeredAt } = conversations.signsOf(late);
    // It may be cut off. Beyond the quorum, its copy can wait for the last look before the timeout.
    if (heardAt <= sentAt) return () => lacksQuorum || endsAt - now <= this.patienceUs;
    // If it answers other calls it will probably answer this one, so only a much quicker node pays.
    // If it only calls, it may be cut off in one direction.
    const withinUs = answeredAt > sentAt ? (now - sentAt) / PROMPT_FACTOR : endsAt - now;
    return (other) => lacksQuorum && this.delayUs(other) < withinUs;
  }

  /** How long the peer takes to answer at present; 0 if that is not known. */
  private delayUs(peer: NodeId): Micros {
    const { delayUs, delayAt } = this.node.conversations.signsOf(peer);
    return this.timeoutsSince(delayAt) < DELAY_TIMEOUTS ? delayUs : 0;
  }

  private get patienceUs(): Micros {
    return this.node.config.patienceMs * MICROS_PER_MS;
  }

  /** A clock that is set back must not make an overload recent for as long. */
  private timeoutsSince(at: Micros): number {
    return Math.abs(this.node.out.now - at) / (this.node.config.timeoutMs * MICROS_PER_MS);
  }
}
