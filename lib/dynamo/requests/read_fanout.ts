/**
 * Adds `readFanout: quorum` to the paper's reads. Such a read usually asks only as many replicas as
 * it needs, preferring fast ones, and asks more if they fail or are late. Cassandra calls these
 * ideas the dynamic snitch and speculative retry.
 *
 * The read chooses the same N nodes as a read that asks all, and counts replies by the same rules.
 * It only holds some calls back, in its *reserve*. To the protocol, a call that is held back looks
 * like a slow message, so no guarantee depends on which peers are asked first.
 */
import type { Conversation } from "../conversations.ts";
import type { Place } from "../ring/placement.ts";
import type { Micros, NodeId } from "../types/ids.ts";
import type { PeerReply } from "../types/peer_messages.ts";
import { below } from "../types/random.ts";
import { GetCoordinator } from "./get_coordinator.ts";
import { Reads } from "./reads.ts";

/** About one read in this many asks all N replicas, to find stale ones and measure slow ones. */
const READS_PER_FULL_READ = 32;
/**
 * The least wait for a slow replica before a read asks another, unless `patienceMs` or the timeout
 * is too short for that. A shorter wait would mostly measure timer jitter.
 */
const LATE_US_MIN = 2_000;

export class ReadFanout extends Reads {
  /**
   * Decides whether a read holds some calls back, and sends its first calls. Under
   * `readFanout: all`, no random number is drawn, so this class does not affect seeded runs.
   */
  protected override askFirst(conversation: Conversation, get: GetCoordinator): void {
    const { config, random } = this.node;
    if (config.readFanout === "quorum" && below(random, READS_PER_FULL_READ) !== 0) {
      get.reserve = { places: [], lateAt: null };
    }
    super.askFirst(conversation, get);
    this.askReserve(conversation, get);
  }

  /**
   * Queues a replica to be asked only if needed, or asks it at once if the read has no such queue.
   *
   * This node's own copy is never held back. Reading it costs no message. And a delayed local read
   * would be unsafe: if the range has moved meanwhile, a peer refuses a read, but the local disk
   * does not.
   */
  protected override ask(conversation: Conversation, get: GetCoordinator, place: Place): void {
    if (get.reserve === null || place.node === this.node.self) super.ask(conversation, get, place);
    else {
      const { places } = get.reserve;
      const behind = places.findIndex((other) => this.compare(place, other) < 0);
      places.splice(behind === -1 ? places.length : behind, 0, place);
    }
  }

  protected override onProgress(conversation: Conversation, get: GetCoordinator): void {
    if (get.reserve !== null && get.repliedAt === null && !get.enough) {
      this.askReserve(conversation, get);
    }
    super.onProgress(conversation, get);
  }

  /** Asks as many further replicas as the read needs. If any are left, sets when to ask more. */
  private askReserve(conversation: Conversation, get: GetCoordinator): void {
    const { reserve } = get;
    if (reserve === null) return;
    while (reserve.places.length > 0 && !isCovered(get)) {
      // The deadline so far was for the replicas that were asked earlier.
      reserve.lateAt = null;
      super.ask(conversation, get, reserve.places.shift() as Place);
    }
    const [next] = reserve.places;
    if (next === undefined || reserve.lateAt !== null) return;
    reserve.lateAt = this.node.out.now + this.lateAfterUs(get, next);
    this.node.deadlines.add(reserve.lateAt, { kind: "read-late", conversation: get.id });
  }

  /**
   * Marks the replicas that a read awaits as late, and asks further replicas. Does nothing if the
   * read has ended, or if {@link askReserve} has cleared or postponed the deadline since.
   */
  onLate(id: number): void {
    const conversation = this.node.conversations.find(id, GetCoordinator);
    if (conversation === undefined) return;
    const get = conversation.coordinator;
    if (get.reserve === null || this.node.out.now < (get.reserve.lateAt ?? Infinity)) return;
    get.reserve.lateAt = null;
    for (const replica of get.awaited()) {
      get.late.push(replica);
      this.noteWait(get, replica);
    }
    this.onProgress(conversation, get);
  }

  /** Orders replicas by three rules in turn: up before down, primary first, and faster first. */
  private compare(a: Place, b: Place): number {
    return Number(this.node.liveness.isUp(b.node)) - Number(this.node.liveness.isUp(a.node)) ||
      Number(b.primary) - Number(a.primary) ||
      this.meanUs(a.node) - this.meanUs(b.node);
  }

  private meanUs(peer: NodeId): Micros {
    return this.node.conversations.readLatency(peer)?.meanUs ?? 0;
  }

  /**
   * Returns how long the read waits before it asks the replica `next` too: the time after which the
   * slowest awaited peer is late, or that of `next` if it is shorter or no peer is awaited. The
   * wait is raised to `LATE_US_MIN`, and then capped at a share of `patienceMs`, to leave time for
   * asking the remaining replicas.
   */
  private lateAfterUs(get: GetCoordinator, next: Place): Micros {
    const ofNext = this.usualUs(next.node);
    const peers = get.awaited().filter((replica) => replica !== this.node.self);
    const ofPeers = peers.length === 0 ? ofNext : Math.max(...peers.map((id) => this.usualUs(id)));
    const waitUs = Math.max(LATE_US_MIN, Math.min(ofPeers, ofNext));
    const rounds = this.node.config.n - get.options.r + 1;
    return Math.ceil(Math.min(waitUs, this.node.calls.patienceUs(get.options) / rounds));
  }

  private usualUs(peer: NodeId): Micros {
    return this.node.conversations.readLatency(peer)?.lateAfterUs ?? Infinity;
  }

  /** Under `readFanout: quorum`, takes the read's wait for the replica as a latency sample. */
  private noteWait(get: GetCoordinator, replica: NodeId): void {
    if (this.node.config.readFanout === "all") return;
    const { now } = this.node.out;
    // The wait would be negative if the clock was set back after the call was sent.
    this.note(replica, Math.max(0, now - (get.responses.sentAt(replica) ?? now)));
  }

  override onReply(
    conversation: Conversation,
    get: GetCoordinator,
    from: NodeId,
    reply: PeerReply,
  ): void {
    if (reply.status === "record") this.noteWait(get, from);
    super.onReply(conversation, get, from, reply);
  }

  /**
   * Handles a replica's failure. Under `readFanout: quorum`, the failure also counts as a very slow
   * reply, so that later reads prefer other replicas.
   */
  protected override onFailed(...failure: Parameters<Reads["onFailed"]>): void {
    const [, , replica] = failure;
    const { config } = this.node;
    if (config.readFanout === "quorum") this.note(replica, this.node.calls.patienceUs(config));
    super.onFailed(...failure);
  }

  private note(peer: NodeId, tookUs: Micros): void {
    this.node.conversations.readLatency(peer)?.note(tookUs, this.node.out.now);
  }
}

/**
 * True if the replies so far, together with those that the read awaits, would meet its quorum.
 * Empty replies that stand-ins have sent are left out.
 */
function isCovered(get: GetCoordinator): boolean {
  const { responses } = get;
  const awaited = get.awaited();
  const copies = responses.answered - responses.emptyStandIns - get.inconclusive.nodes.length;
  const primaries = get.surePrimaries + awaited.filter((node) => responses.isPrimary(node)).length;
  return copies + awaited.length >= get.options.r && primaries >= get.primariesNeeded;
}
