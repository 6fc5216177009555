/**
 * Reaping removes the tombstones of deleted keys. A tombstone may go only when no older copy of its
 * key is left, or repair would bring the deleted value back. Members are asked about their disks.
 * Copies in memory and in messages expire instead, as the members advance a shared counter, the
 * *era*. For the argument and an example, see "Reaping tombstones" in docs/design.md.
 *
 * The first owner of a key reaps its tombstone. This file is that owner's side: it scans the disk
 * for tombstones, raises the era, and takes each batch of keys, a *round*, through three requests.
 *
 * 1. *Ask.* Each owner confirms that it holds exactly the tombstone, and each other member that it
 *    holds nothing. From then on, all members watch the key for changes.
 * 2. *Mark.* Three eras later, each member confirms that the key has not changed. The owners mark
 *    the tombstone, which hides it from anti-entropy.
 * 3. *Drop.* Each owner deletes the record, unless the record has changed.
 *
 * `reap_answers.ts` answers these requests, and `tombstone_watch.ts` watches the keys.
 * `Conversations.isOutdated` decides whether a copy has expired.
 *
 * Reaping needs no correct clock to keep deleted values from coming back. If a member is down,
 * reaping waits. If a member restarts, or the members or their tokens change, between the ask and
 * the mark step, the tombstones stay for a later pass over the disk.
 *
 * The same steps shorten the clocks of live values. A clock gains an entry for each actor that
 * writes the key, and a node has new actors after each start. These entries, the version's *past*,
 * serve only to tell older copies from newer ones, and after the mark step no older copy exists. So
 * the drop step clears the past, provided that the key has not changed during the round.
 *
 * A drop also removes the record's actor, the name under which this node numbers the key's writes.
 * The next write usually takes a new actor, so that no two writes get the same name and number. It
 * may reuse the old actor only if its context covers all of that actor's writes to the key
 * (`records/former_actors.ts`).
 */
import type { NodeContext } from "../node_context.ts";
import { isDeleted } from "../records/stored_state.ts";
import type { Objection } from "../types/admin.ts";
import { MICROS_PER_MS, type NodeId } from "../types/ids.ts";
import type { PeerReply, PeerRequest } from "../types/peer_messages.ts";
import type { KeyDigest, KeyPlace, StoredRecord } from "../types/records.ts";
import { pastOf, type Siblings } from "../versions/versions.ts";
import { LeastShare } from "./least_share.ts";
import { hexOf, recordDigest, type TreeHash } from "./merkle.ts";
import { ReapAnswers } from "./reap_answers.ts";

/**
 * How far the era, the cluster's counter for reaping, must rise between a round's ask step and its
 * mark step. Suppose that the ask step ends in era 7. A member may be one era ahead, so an older
 * copy that is in transit was read in era 8 at the latest. Such a copy is still accepted in era 9,
 * and is rejected from era 10 on.
 */
const ERAS_TO_WAIT = 3;
/** The minimum length of an era of reaping, in ms per peer. Each era costs a call to each peer. */
const ERA_MS_PER_MEMBER = 10;

/** A batch of keys that have passed the ask step of reaping, and wait for the mark step. */
interface Round {
  readonly keys: ReadonlyMap<string, TreeHash>;
  /** A digest of the members and their tokens (`planVersion`) when these keys' reaping began. */
  readonly plan: string;
  /**
   * The era from which these keys' wait to be reaped is counted: the highest era in the members'
   * answers to `reap.ask`, or this node's era at the last answer if that is higher.
   */
  readonly era: number;
  /** Each member's own name for this batch of keys, which `reap.mark` sends back to that member. */
  readonly names: ReadonlyMap<NodeId, string>;
}

/** Collects the replies to one step of reaping: from all members, or for a drop from the owners. */
export class ReapCall {
  readonly kind = "reap";
  readonly replies = new Map<NodeId, PeerReply & { readonly status: "reap" }>();

  constructor(
    readonly id: number,
    readonly step: "ask" | "mark" | "drop",
    readonly plan: string,
    readonly era: number,
    /** The keys to be reaped, with their records' digests. Empty unless `step` is `ask`. */
    readonly keys: ReadonlyMap<string, TreeHash>,
    /** The batches of keys whose wait to be reaped is over. Empty unless `step` is `mark`. */
    readonly rounds: readonly Round[],
    readonly waiting: Set<NodeId>,
  ) {}
}

const NO_KEYS: ReadonlyMap<string, TreeHash> = new Map();

export class Reaping {
  readonly answers: ReapAnswers;
  /** The id of the disk scan that is looking for tombstones; null if there is none. */
  scan: number | null = null;
  /** Where the next scan for tombstones resumes; null between two passes over the disk. */
  private cursor: KeyPlace | null = null;
  /** The number of pages that the current search for tombstones may still read. */
  private pagesLeft = 0;
  private readonly share = new LeastShare();
  /** The keys that the scan has found to be reaped next, with their records' digests. */
  private found = new Map<string, TreeHash>();
  /** The keys that are being asked about or wait to be reaped. The scan skips these keys. */
  private readonly underWay = new Set<string>();
  private rounds: readonly Round[] = [];
  private isWaiting = false;
  /**
   * The last era that every member has confirmed as durable, and the *plan* (the members and their
   * tokens) at that time. Reaping raises the era only if both are still current. Another plan may
   * have a new member, which has confirmed nothing and could fall two eras behind.
   */
  private reached = { era: 0, plan: "" };
  /** The latest objection to a round that this node has led; null if there has been none. */
  objection: Objection | null = null;

  constructor(private readonly node: NodeContext) {
    this.answers = new ReapAnswers(node);
    this.answers.own = this;
  }

  /** True if any key is in the ask step of reaping, or waits for the mark step. */
  get hasRounds(): boolean {
    return this.underWay.size > 0;
  }

  /** Abandons the rounds of reaping that began before the members or their tokens changed. */
  onRing(): void {
    const { planVersion } = this.node.membership;
    this.giveUp(this.rounds.filter(({ plan }) => plan !== planVersion));
  }

  /** Ends stale watches and searches the disk for tombstones, once in each `reapIntervalMs`. */
  onTick(): void {
    this.answers.forget();
    this.node.clocks.onTick();
    this.lookAgain();
    this.schedule("reap", this.node.config.reapIntervalMs);
  }

  /**
   * Handles the timer that paces reaping: sends the next `reap.mark`, which may raise the era, and
   * continues an unfinished pass over the disk. The timer is set again only while keys wait for
   * their mark step.
   */
  onEra(): void {
    this.markNext();
    if (this.cursor !== null) this.lookAgain();
    this.isWaiting = this.rounds.length > 0;
    if (this.isWaiting) this.schedule("era", this.eraMs);
  }

  private schedule(kind: "reap" | "era", inMs: number): void {
    const { deadlines, out } = this.node;
    deadlines.add(out.now + inMs * MICROS_PER_MS, { kind });
  }

  private get eraMs(): number {
    const { config: { timeoutMs }, knobs, peers } = this.node;
    return Math.max(knobs.timeoutsPerEra * timeoutMs, ERA_MS_PER_MEMBER * peers.length);
  }

  /** True if all peers seem up. Reaping a tombstone needs answers from every member. */
  private get canAskAll(): boolean {
    const { node } = this;
    return node.peers.every((peer) => node.liveness.isUp(peer));
  }

  // Looking for tombstones ------------------------------------------------------------------------

  /** Allows the search its next pages, unless it yields this turn to a busy disk. */
  private lookAgain(): void {
    const { disk, knobs, out } = this.node;
    if (this.share.takesTurn(disk.isBusy(out.now))) this.pagesLeft = knobs.reapPagesPerLook;
    this.look();
  }

  /**
   * Scans the next page of the disk for tombstones. Does nothing if a scan is open, the members are
   * being asked about earlier tombstones, a peer seems down, or the limit of pages or of waiting
   * rounds is reached.
   */
  private look(): void {
    const { node } = this;
    const isBusy = this.scan !== null || this.isAsking;
    const isFull = this.rounds.length >= node.knobs.reapRoundsMax;
    if (isBusy || this.pagesLeft === 0 || isFull || !this.canAskAll) return;
    this.pagesLeft--;
    this.scan = node.out.scan("reaping", {}, this.cursor, node.knobs.pageRecords);
  }

  onScanned(id: number, records: readonly StoredRecord[], next: KeyPlace | null): void {
    if (id !== this.scan) return;
    this.scan = null;
    this.cursor = next;
    for (const record of records) {
      if (this.isDue(record)) this.found.set(record.key, digestOf(record));
    }
    if (next === null) this.pagesLeft = 0;
    const isEnough = this.found.size >= this.node.knobs.reapRoundKeys || this.pagesLeft === 0;
    if (isEnough && this.found.size > 0) this.ask();
    else this.look();
  }

  onScanFailed(id: number): void {
    if (id === this.scan) this.scan = null;
  }

  /**
   * True if this node should begin to reap the record, which must be an old tombstone or a value
   * with a long clock. Only the key's first owner reaps, and not while the key's range is moving.
   */
  private isDue(record: StoredRecord): boolean {
    const { knobs, out, ring, self } = this.node;
    const { key, siblings, hintFor } = record;
    const isWorthwhile = isDeleted(record)
      ? this.isOld(siblings)
      : hintFor === undefined && siblings.some((version) => pastOf(version) >= knobs.pastMax);
    if (!isWorthwhile || this.underWay.has(key)) return false;
    const range = ring.rangeOfKey(key);
    return ring.primaries(range)[0] === self && !out.guard("reap-unsettled", ring.isMoving(range));
  }

  /**
   * True if `tombstoneGraceMs` has passed since the newest of the tombstones was written. Also true
   * if a wrong clock has dated that tombstone more than the grace time into the future, because it
   * might otherwise never be reaped.
   */
  private isOld(siblings: Siblings): boolean {
    const { node } = this;
    const graceUs = node.config.tombstoneGraceMs * MICROS_PER_MS;
    const ageUs = node.out.now - Math.max(...siblings.map(({ stampUs }) => stampUs));
    return ageUs >= graceUs || ageUs < -graceUs;
  }

  // Rounds ----------------------------------------------------------------------------------------

  private get isAsking(): boolean {
    return this.node.conversations.some((each) => each instanceof ReapCall && each.step === "ask");
  }

  private ask(): void {
    const keys = this.found;
    this.found = new Map();
    for (const key of keys.keys()) this.underWay.add(key);
    const call = this.begin("ask", keys, []);
    const { plan } = call;
    this.send(call, () => ({ method: "reap.ask", plan, keys: [...keys], time: this.node.out.now }));
  }

  /**
   * Raises the era, the counter for reaping, if every member has confirmed its present value since
   * the members or their tokens last changed. Then sends `reap.mark` to all members. The request
   * also spreads the era and collects its confirmations, so it is sent even if no round has waited
   * long enough. This method runs at most once in a timeout, so the previous `reap.mark` has been
   * answered or has reached its timeout.
   *
   * Does nothing if no round waits, a peer seems down, or a missing disk may still return.
   */
  private markNext(): void {
    const { node } = this;
    const { membership } = node;
    if (this.rounds.length === 0 || !this.canAskAll) return;
    if (node.out.guard("disk-may-return", node.recovery.holdsErasBack(node.out.now))) return;
    const { era, plan } = this.reached;
    const isConfirmed = era >= membership.era && plan === membership.planVersion;
    if (!node.out.guard("era-unconfirmed", !isConfirmed)) {
      node.registry.learn({ members: [], tokens: [], registers: [], era: membership.era + 1 });
    }
    const due = this.rounds.filter((round) =>
      !node.out.guard("reap-too-early", membership.era < round.era + ERAS_TO_WAIT)
    );
    const call = this.begin("mark", NO_KEYS, due);
    this.send(call, (member) => ({
      method: "reap.mark",
      era: call.era,
      plan: call.plan,
      rounds: due.map(({ names }) => names.get(member) as string),
    }));
  }

  private begin(
    step: ReapCall["step"],
    keys: ReadonlyMap<string, TreeHash>,
    rounds: readonly Round[],
  ): ReapCall {
    const { out, membership, peers, self } = this.node;
    const waiting = new Set([...peers, self]);
    const { planVersion, era } = membership;
    return new ReapCall(out.nextId(), step, planVersion, era, keys, rounds, waiting);
  }

  /** Sends a request to each peer in `call.waiting`. This node answers its own request locally. */
  private send(call: ReapCall, requestFor: (member: NodeId) => PeerRequest): void {
    const { node } = this;
    const conversation = node.conversations.add(call, { kind: "self" });
    node.calls.watch(call.id, node.out.now, node.config.timeoutMs);
    const members = [...call.waiting];
    for (const member of members) {
      if (member === node.self) continue;
      node.calls.send(conversation, member, requestFor(member), node.config.timeoutMs);
    }
    const own = requestFor(node.self);
    const asker = { call: call.id };
    if (own.method === "reap.ask") this.answers.onAsk(asker, own);
    else if (own.method === "reap.mark") this.answers.onMark(asker, own);
    else if (own.method === "reap.drop") this.answers.onDrop(asker, own.keys);
  }

  onAnswer(id: number, from: NodeId, reply: PeerReply): void {
    const call = this.node.conversations.find(id, ReapCall)?.coordinator;
    if (call === undefined) return;
    if (reply.status === "error") {
      this.noteObjection(from, reply.error.code);
      this.onFailed(call);
      return;
    }
    if (reply.status === "reap") call.replies.set(from, reply);
    call.waiting.delete(from);
    if (call.waiting.size > 0) return;
    if (this.node.out.guard("reap-other-plan", call.plan !== this.node.membership.planVersion)) {
      this.onFailed(call);
      return;
    }
    this.node.conversations.end(call.id);
    if (call.step === "ask") this.onAsked(call);
    else if (call.step === "mark") this.onMarked(call);
  }

  /** Ends a step of reaping after the call to `member` has failed, or the step has timed out. */
  onUnanswered(call: ReapCall, member: NodeId | undefined = [...call.waiting][0]): void {
    if (member !== undefined) this.noteObjection(member, "no-answer");
    this.onFailed(call);
  }

  private noteObjection(member: NodeId, kind: string): void {
    this.objection = { member, kind, at: this.node.out.now };
  }

  /**
   * Ends a step of reaping after a call has failed or timed out, or the members or their tokens
   * have changed. After a failed ask or drop, a later pass over the disk finds the tombstones that
   * this node still has. After a failed mark, the rounds keep waiting, unless `onRing` has
   * abandoned them.
   */
  private onFailed(call: ReapCall): void {
    this.node.conversations.end(call.id);
    for (const key of call.keys.keys()) this.underWay.delete(key);
  }

  /** Ends reaping's first step. The keys that no member has refused wait for the mark step. */
  private onAsked({ replies, keys, plan }: ReapCall): void {
    const names = new Map<NodeId, string>();
    let { era } = this.node.membership;
    const left = new Map(keys);
    for (const [member, reply] of replies) {
      const [name, refused] = reply.rounds[0] ?? ["", [...keys.keys()]];
      names.set(member, name);
      era = Math.max(era, reply.era);
      if (refused.length > 0) this.noteObjection(member, "keys");
      for (const key of refused) if (left.delete(key)) this.underWay.delete(key);
    }
    if (left.size > 0) this.wait({ keys: left, plan, era, names });
    this.look();
  }

  private wait(round: Round): void {
    this.rounds = [...this.rounds, round];
    if (!this.isWaiting) this.schedule("era", this.eraMs);
    this.isWaiting = true;
  }

  /**
   * Ends reaping's mark step: notes that all members have stored the era, and has the owners drop
   * the keys that no member has refused.
   */
  private onMarked({ replies, rounds, plan, era }: ReapCall): void {
    const { node } = this;
    // Peers confirm an era, the counter for reaping, only once it is durable, but this node answers
    // itself at once. If its disk lacks the era, the next era timer repeats the mark step.
    if (node.out.guard("era-unsaved", (node.registry.durable.state.era ?? 0) < era)) return;
    this.reached = { era, plan };
    for (const round of rounds) {
      const left = new Map(round.keys);
      for (const [member, name] of round.names) {
        const answer = replies.get(member)?.rounds.find(([each]) => each === name);
        // If a member has forgotten this round of reaping, as after a restart, no key is dropped.
        const refused = answer === undefined ? [...left.keys()] : answer[1];
        for (const key of refused) left.delete(key);
      }
      this.drop(left);
    }
    this.giveUp(rounds);
  }

  private giveUp(rounds: readonly Round[]): void {
    this.rounds = this.rounds.filter((round) => !rounds.includes(round));
    for (const { keys } of rounds) for (const key of keys.keys()) this.underWay.delete(key);
  }

  private drop(keys: ReadonlyMap<string, TreeHash>): void {
    const { node } = this;
    const byOwner = new Map<NodeId, KeyDigest[]>();
    for (const [key, digest] of keys) {
      for (const owner of node.ownership.primariesOf(key)) {
        const own = byOwner.get(owner) ?? [];
        own.push([key, digest]);
        byOwner.set(owner, own);
      }
    }
    const call = this.begin("drop", NO_KEYS, []);
    for (const member of call.waiting) if (!byOwner.has(member)) call.waiting.delete(member);
    this.send(call, (owner) => ({ method: "reap.drop", keys: byOwner.get(owner) ?? [] }));
  }
}

function digestOf({ key, siblings }: StoredRecord): TreeHash {
  return hexOf(recordDigest(key, siblings));
}
