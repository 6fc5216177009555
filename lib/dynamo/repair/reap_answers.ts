/**
 * Answers the three requests of reaping, which `reaping.ts` sends: ask, mark and drop.
 *
 * An answer to an ask or a mark lists the keys that the member *refuses*: their tombstones must
 * stay. Refusing only delays reaping, so a member refuses a key whenever it is unsure, as when a
 * read fails, the range is moving, or there is no room to watch the key.
 */
import type { NodeContext } from "../node_context.ts";
import { isDeleted, isSame } from "../records/stored_state.ts";
import { refusal } from "../types/errors.ts";
import { MICROS_PER_MS, type NodeId } from "../types/ids.ts";
import type { PeerReply, RequestOf, RoundAnswer } from "../types/peer_messages.ts";
import type { KeyDigest, StoredRecord } from "../types/records.ts";
import type { TreeHash } from "./merkle.ts";

type ReapReply = PeerReply & { readonly status: "reap" };

/** Who gets the answer to a reaping request: a peer's request, or this node's own `ReapCall`. */
type Asker = { readonly request: number } | { readonly call: number };

/** Receives the answers to the reaping requests that this node has sent to itself. */
interface OwnAnswers {
  onAnswer(call: number, from: NodeId, reply: PeerReply): void;
}

/** A `reap.ask` request whose answer waits for records to be read from the disk. */
interface Look {
  readonly asker: Asker;
  /** This node's unique name for the round of reaping, under which it watches the keys. */
  readonly round: string;
  readonly keys: ReadonlyMap<string, TreeHash>;
  /** The number of open reads, plus one until all have begun, so that no answer is sent early. */
  reading: number;
}

interface Drop {
  readonly asker: Asker;
  /** Counts the keys being dropped, plus one until all have begun, so no answer is sent early. */
  left: number;
}

export class ReapAnswers {
  own: OwnAnswers | null = null;
  private readonly looks = new Map<number, Look>();
  /** The requests to drop tombstones that wait for the disk, by an id that `onDrop` assigns. */
  private readonly drops = new Map<number, Drop>();

  constructor(private readonly node: NodeContext) {}

  /**
   * Answers `reap.ask`, the first step of reaping tombstones. Checks that this node holds exactly
   * the given record of each key that it owns, and no record of the other keys. The keys are
   * watched before they are read, so no change after a read goes unnoticed.
   */
  onAsk(asker: Asker, { keys, plan }: RequestOf<"reap.ask">): void {
    const { node } = this;
    const { tombstones, records, out } = node;
    // Make room by no longer watching the keys of stale reaping rounds. Peers may ask far more
    // often than this node's own timer for reaping fires.
    this.forget();
    const mayWatch = !out.guard("reap-other-plan", plan !== node.membership.planVersion) &&
      tombstones.hasRoom(keys.length) && !node.clocks.holdsReapingBack(out.now);
    const watched = mayWatch ? keys.filter(([key]) => this.mayJudge(key)) : [];
    const id = out.nextId();
    const { incarnation, boot: { bootNumber } } = node;
    const round = `${incarnation}-${bootNumber}.${id}`;
    tombstones.begin(round, watched.map(([key]) => key), out.now);
    const look: Look = { asker, round, keys: new Map(keys), reading: watched.length + 1 };
    this.looks.set(id, look);
    for (const [key] of watched) records.read(key, { kind: "reap", look: id }, out);
    this.onLooked(id, look);
  }

  onRead(id: number, key: string, record: StoredRecord | null): void {
    const look = this.looks.get(id) as Look;
    const { tombstones, out } = this.node;
    if (!this.node.ownership.isPrimaryOf(key)) {
      if (out.guard("reap-other-copy", record !== null)) tombstones.end(look.round, key);
    } else if (
      out.guard("reap-owner-differs", record === null || !isSame(record, look.keys.get(key)))
    ) {
      tombstones.end(look.round, key);
    } else if (record !== null && isDeleted(record)) {
      tombstones.noteTombstone(look.round, key, record.siblings);
    }
    this.onLooked(id, look);
  }

  onReadFailed(id: number, key: string): void {
    const look = this.looks.get(id) as Look;
    if (this.node.out.guard("reap-unread", true)) this.node.tombstones.end(look.round, key);
    this.onLooked(id, look);
  }

  private onLooked(id: number, look: Look): void {
    if (--look.reading > 0) return;
    this.looks.delete(id);
    this.finish(look);
  }

  private finish({ asker, round, keys }: Look): void {
    const { tombstones, membership } = this.node;
    const refused = [...keys.keys()].filter((key) => !tombstones.isUnchanged(round, key));
    this.answer(asker, { status: "reap", era: membership.era, rounds: [[round, refused]] });
  }

  /**
   * Answers or refuses `reap.mark`. Tries to adopt the asker's era (the counter for reaping
   * tombstones), and marks the given rounds' tombstones as ready to drop if they are surely
   * unchanged. A successful answer confirms the era, which may rise once all members confirm it.
   */
  onMark(
    asker: Asker,
    { era, plan, rounds }: RequestOf<"reap.mark">,
  ): void {
    const { registry, membership, recovery, out } = this.node;
    registry.learn({ members: [], tokens: [], registers: [], era });
    const isKnown = !out.guard("reap-other-plan", plan !== membership.planVersion);
    if ("request" in asker && (!isKnown || membership.era < era)) {
      // Refuse if this node has not adopted the asker's era (the counter for reaping tombstones),
      // or if the asker has another plan of the ring. An asker with another plan may not know all
      // members, so this could happen:
      // 1. n4 joins through n2, and n1 has not heard of the join.
      // 2. n1 raises the era twice, with the confirmations of n2 and n3 only.
      // 3. n4 is two eras behind, so its good disk is taken for an outdated backup.
      const why = `${this.node.self} cannot confirm era ${era}: it knows another membership`;
      this.node.out.refuse(asker.request, refusal("ring-moved", why));
      return;
    }
    if ("request" in asker && out.guard("disk-may-return", recovery.holdsErasBack(out.now))) {
      const why = `${this.node.self} cannot confirm era ${era}: a missing disk may return`;
      this.node.out.refuse(asker.request, refusal("recovering", why));
      return;
    }
    const answers = rounds.flatMap((round) => this.mark(round));
    const reply = { status: "reap", era, rounds: answers } as const;
    // Confirm the era, the counter for reaping tombstones, to a peer only once it is durable.
    // Otherwise a crash could take this node back to an era in which it accepts copies of records
    // that the asker believes expired.
    const isSaved = (registry.durable.state.era ?? 0) >= era;
    if ("call" in asker || !out.guard("era-unsaved", !isSaved)) this.answer(asker, reply);
    else registry.afterwards({ kind: "respond", request: asker.request, reply });
  }

  private mark(round: string): RoundAnswer[] {
    const { tombstones, records, out } = this.node;
    const keys = tombstones.keysOf(round);
    if (out.guard("reap-round-forgotten", keys === undefined)) return [];
    const refused: string[] = [];
    for (const key of keys ?? []) {
      const isChanged = out.guard("reap-key-changed", !tombstones.isUnchanged(round, key)) ||
        out.guard("reap-key-busy", records.isBusyWith(key));
      if (!isChanged && this.mayJudge(key)) tombstones.mark(key);
      else refused.push(key);
    }
    return [[round, refused]];
  }

  /** Drops each key's tombstone, or clears its values' clocks, unless the record has changed. */
  onDrop(asker: Asker, keys: readonly KeyDigest[]): void {
    const { node } = this;
    const id = node.out.nextId();
    this.drops.set(id, { asker, left: keys.length + 1 });
    for (const [key, digest] of keys) {
      if (!node.records.change(key, { kind: "drop", digest, drop: id }, node.out)) {
        this.onDropped(id);
      }
    }
    this.onDropped(id);
  }

  /**
   * Counts one key of a `reap.drop` as done, and answers the request after the last key. `reaped`
   * is the key if this node's disk is known to hold no version of it, and null otherwise.
   */
  onDropped(id: number, reaped: string | null = null): void {
    const drop = this.drops.get(id) as Drop;
    if (reaped !== null && "call" in drop.asker) {
      this.node.counters.reaped++;
      this.node.out.emit({ type: "reaped", key: reaped });
    }
    if (--drop.left > 0) return;
    this.drops.delete(id);
    this.answer(drop.asker, { status: "stored" });
  }

  /**
   * Forgets the rounds of reaping that have no watched key left, or that are so old that their
   * asker has probably abandoned them.
   */
  forget(): void {
    const { tombstones, out, config, knobs } = this.node;
    tombstones.forget(out.now - knobs.timeoutsWatched * config.timeoutMs * MICROS_PER_MS);
  }

  private answer(asker: Asker, reply: ReapReply | { readonly status: "stored" }): void {
    if ("request" in asker) this.node.out.respond(asker.request, reply);
    else this.own?.onAnswer(asker.call, this.node.self, reply);
  }

  /**
   * True if this node can tell reliably what it holds for the key. That is not so while the key's
   * range is moving or the disk is not trusted, because a transfer or a refill may still bring an
   * older copy.
   */
  private mayJudge(key: string): boolean {
    const { ring, out } = this.node;
    const isSettled = !ring.isMoving(ring.rangeOfKey(key)) &&
      this.node.ownership.isTrustedFor(key);
    return !out.guard("reap-unsettled", !isSettled);
  }
}
