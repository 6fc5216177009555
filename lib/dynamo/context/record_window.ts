/**
 * Limits the bytes of the large records that background work has on their way to or from each peer.
 * Transfers, anti-entropy, hints and orphaned copies share this *window*.
 *
 * Each of them also limits its number of keys, but that does not protect a link. At 20 Mbit/s, 64
 * records of 1 MB need 26 s. If all were asked for at once, nearly all would time out and be sent
 * again, and clients' requests would wait behind them. So a large record waits for its *turn*, and
 * its call and its timeout begin only then. Small records need no turn.
 *
 * As in TCP, the window adapts to the link. It grows while records arrive promptly, and shrinks to
 * what the link carries in half of `patienceMs`, so that a request behind the records is not late.
 * A record that is larger than the window travels alone. It may need longer than `timeoutMs`, the
 * more so if other nodes use the link too, so the timeout of a turn grows with its bytes.
 */
import type { Conversations } from "../conversations.ts";
import type { Outbox } from "../outbox.ts";
import { type ClusterConfig, TIMEOUT_MS_MAX, VALUE_BYTES_MAX } from "../types/config.ts";
import { type Micros, MICROS_PER_MS, type NodeId } from "../types/ids.ts";
import type { Knobs } from "../types/knobs.ts";
import type { LargeRecord, StoredRecord } from "../types/records.ts";
import { valueBytes } from "../versions/value_bytes.ts";
import type { Liveness } from "./liveness.ts";

/** The first and smallest window has room for this many records of `largeRecordBytes`. */
const RECORDS_MIN = 32;
/** A turn's timeout grows by `timeoutMs` for each this many bytes: 1 MiB gets 18 s by default. */
const BYTES_PER_TIMEOUT = 131_072;

/** The permission to move one record. Its holder must pass it to `RecordWindow.end`. */
export interface Turn {
  /** The time that the record's calls may take. */
  readonly timeoutMs: number;
  /** The record's part of the window; null for a small record, and once the turn has ended. */
  share: Share | null;
}

interface Share {
  readonly link: Link;
  readonly bytes: number;
  /** The link's bytes under way when the turn began, including the record's own. */
  readonly queuedBytes: number;
  readonly startedAt: Micros;
}

/** Background work that moves records. A `Job` is whatever that work needs to know of a record. */
export interface Mover<Job> {
  onTurn(job: Job, turn: Turn): void;
  /** Gives up a record that gets no turn, because its peer is believed to be down. */
  onPeerDown(job: Job): void;
}

interface Waiting {
  readonly mover: Mover<unknown>;
  readonly job: unknown;
  readonly bytes: number;
}

/** The window for one peer, and the records that wait for it. */
interface Link {
  readonly peer: NodeId;
  readonly waiting: Waiting[];
  windowBytes: number;
  bytesUnderWay: number;
  usedAt: Micros;
}

interface Context {
  readonly config: ClusterConfig;
  readonly knobs: Knobs;
  readonly out: Outbox;
  readonly conversations: Conversations;
  readonly liveness: Liveness;
  readonly membership: { isActive(node: NodeId): boolean };
}

export class RecordWindow {
  /** The links that are or were lately in use. The link that has waited longest comes first. */
  private readonly links = new Map<NodeId, Link>();
  /**
   * The record under way that is larger than its window, if any. There is only one for all peers,
   * because the slow part of their links may be this node's own connection.
   */
  private oversized: Share | null = null;
  /** True if a record has begun to wait, or a turn has ended, since turns were last given. */
  private hasChanged = false;

  constructor(private readonly node: Context) {}

  isLarge(bytes: number): boolean {
    return bytes >= this.node.knobs.largeRecordBytes;
  }

  /** Describes the large ones among the records, for a listing of their keys. */
  largeOf(records: readonly StoredRecord[]): LargeRecord[] {
    const large: LargeRecord[] = [];
    for (const { key, siblings } of records) {
      const bytes = valueBytes(siblings);
      if (!this.isLarge(bytes)) continue;
      large.push([key, bytes, Math.max(...siblings.map(({ stampUs }) => stampUs))]);
    }
    return large;
  }

  /**
   * Asks for a turn to move a record with `bytes` of values. A small record gets its turn at once,
   * and a large one at the end of this step or of a later one.
   */
  enter<Job>(peer: NodeId, bytes: number, mover: Mover<Job>, job: Job): void {
    if (!this.isLarge(bytes)) {
      mover.onTurn(job, { timeoutMs: this.node.config.timeoutMs, share: null });
      return;
    }
    this.linkTo(peer).waiting.push({ mover, job, bytes });
    this.hasChanged = true;
  }

  private linkTo(peer: NodeId): Link {
    this.forgetIdle();
    const link = this.links.get(peer) ?? {
      peer,
      waiting: [],
      windowBytes: this.windowBytesMin,
      bytesUnderWay: 0,
      usedAt: this.node.out.now,
    };
    this.links.set(peer, link);
    return link;
  }

  /**
   * Forgets the idle windows of former members, and those that have been idle for a timeout,
   * because their links may have become slower meanwhile.
   */
  forgetIdle(): void {
    const { config, membership, out: { now } } = this.node;
    for (const { peer, waiting, bytesUnderWay, usedAt } of this.links.values()) {
      if (waiting.length > 0 || bytesUnderWay > 0) continue;
      const isOld = Math.abs(now - usedAt) > config.timeoutMs * MICROS_PER_MS;
      if (isOld || !membership.isActive(peer)) this.links.delete(peer);
    }
  }

  private get windowBytesMin(): number {
    return RECORDS_MIN * this.node.knobs.largeRecordBytes;
  }

  /**
   * Gives turns to the waiting records that fit. The replica calls this at the end of each step, so
   * that no work is interrupted by the turn of another.
   */
  giveTurns(): void {
    while (this.hasChanged) {
      this.hasChanged = false;
      for (const link of [...this.links.values()]) this.giveTurnsOn(link);
      this.forgetIdle();
    }
  }

  private giveTurnsOn(link: Link): void {
    for (let next = link.waiting[0]; next !== undefined; next = link.waiting[0]) {
      const { bytes } = next;
      const fits = link.bytesUnderWay + bytes <= link.windowBytes;
      if (!fits && (link.bytesUnderWay > 0 || this.oversized !== null)) return;
      link.waiting.shift();
      // Without this check, the records for a dead peer would time out one after the other.
      if (!this.node.liveness.isUp(link.peer)) {
        next.mover.onPeerDown(next.job);
        continue;
      }
      const timeoutMs = this.timeoutMsFor(bytes, link);
      link.bytesUnderWay += bytes;
      const share = { link, bytes, queuedBytes: link.bytesUnderWay, startedAt: this.node.out.now };
      if (!fits) this.oversized = share;
      next.mover.onTurn(next.job, { timeoutMs, share });
    }
  }

  /**
   * Returns the timeout for a record, which must cross the link behind those under way. Only a part
   * of those counts, or a dead peer would hold the large window of a fast link for minutes.
   */
  private timeoutMsFor(bytes: number, link: Link): number {
    const crossingBytes = bytes + Math.min(link.bytesUnderWay, VALUE_BYTES_MAX);
    const timeoutMs = this.node.config.timeoutMs * (1 + crossingBytes / BYTES_PER_TIMEOUT);
    return Math.min(TIMEOUT_MS_MAX, Math.round(timeoutMs));
  }

  /**
   * Ends a turn, unless it has ended already. `movedBytes` is the size of the values that have
   * crossed the link, or 0 if the attempt has failed.
   */
  end(turn: Turn, movedBytes: number): void {
    const { share } = turn;
    if (share === null) return;
    turn.share = null;
    const { link } = share;
    link.bytesUnderWay -= share.bytes;
    link.usedAt = this.node.out.now;
    this.adapt(share, movedBytes);
    if (this.oversized === share) this.oversized = null;
    // Move the link to the end, so that the peers take turns with their oversized records.
    this.links.delete(link.peer);
    this.links.set(link.peer, link);
    this.hasChanged = true;
  }

  /** Adapts a link's window to the time that a record and those before it have taken. */
  private adapt({ link, bytes, queuedBytes, startedAt }: Share, movedBytes: number): void {
    const { config, conversations, out } = this.node;
    const patienceUs = config.patienceMs * MICROS_PER_MS;
    // The round trip to a distant peer is no sign of a queue. The allowance for it is bounded,
    // because on a link that is never idle even the quickest reply has waited in the queue.
    const roundTripUs = Math.min(conversations.signsOf(link.peer).quickestUs, patienceUs);
    const targetUs = roundTripUs + patienceUs / 2;
    const tookUs = Math.max(1, out.now - startedAt);
    const carriedBytes = Math.floor(queuedBytes * targetUs / tookUs);
    if (tookUs > targetUs) {
      link.windowBytes = Math.max(this.windowBytesMin, Math.min(link.windowBytes, carriedBytes));
    } else if (2 * movedBytes >= bytes) {
      // A quick turn says nothing about the link if most of its bytes were not moved. And a short
      // burst may pass faster than a long one, so the window at most doubles in a round trip.
      link.windowBytes = Math.max(link.windowBytes, Math.min(carriedBytes, 2 * queuedBytes));
    }
  }
}
