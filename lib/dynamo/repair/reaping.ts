/**
 * Reaping removes the tombstones of deleted keys. If a tombstone goes while an older copy of its
 * key exists, repair spreads that copy and the deleted value is back. So a tombstone goes only when
 * no older copy is on a member's disk, in its memory, or in a message that will still be accepted.
 *
 * Members can be asked about their disks. Copies in memory and in messages are made to expire
 * instead, by epoch-based reclamation (Fraser, 2004). All members share a number, the *era*
 * (docs/design.md#the-cores-words). A node raises the era only after every member has stored the
 * present one, so members are at most one era apart. A record travels with the era in which the
 * work that read it began, and is rejected two eras later (`Conversations.isOutdated`).
 *
 * The first owner of a key reaps its tombstone. It takes a batch of keys, a *round*, through three
 * steps. This file sends the requests, and `reap_answers.ts` answers them.
 *
 * 1. *Ask.* Each owner confirms that it holds exactly the tombstone, and each other member that it
 *    holds nothing. From then on they all watch the key for changes (`tombstone_watch.ts`).
 * 2. *Mark.* Three eras later, the copies that were under way have expired. Each member confirms
 *    that the key has not changed, so none of those copies was stored. The owners mark the
 *    tombstone, which hides it from anti-entropy.
 * 3. *Drop.* Each owner deletes the record, unless the record has changed. An owner that misses
 *    this step keeps a tombstone, never a value.
 *
 * Asking once would not be enough. For example, with the owners n1, n2 and n3:
 *
 * 1. A put sends the value v to the stand-in n4, and the network delays that message.
 * 2. The key is deleted, and n1 asks. The owners have the tombstone, and n4 has nothing.
 * 3. The message arrives, and n4 stores v with a hint. If the owners had dropped the tombstone,
 *    hinted handoff would bring v back.
 * 4. Instead, n4 reports the change in the mark step, and the tombstone stays. n4 does so even if
 *    it has handed v on and holds nothing again.
 *
 * Safety depends on no clock: the grace time, the length of an era and the lifetime of a watch only
 * decide how soon a tombstone goes. If a member is down, the round waits. If a member restarts or
 * the plan of the ring changes, the tombstones stay for the next pass over the disk.
 *
 * The same steps shorten the clocks of live values. A clock gains an entry for each start of a node
 * that writes the key, and each time a stand-in coordinates a write. These entries, the version's
 * *past*, only tell older copies from newer ones, and after the mark step no older copy exists. So
 * the drop step clears the past, provided that the key was left alone for the whole round.
 *
 * A drop also removes the actor that is stored with the record. The next write of the key draws a
 * new actor, so no dot is issued twice.
 */
import type { NodeContext } from "../node_context.ts";
import { isDeleted } from "../records/stored_state.ts";
import { MICROS_PER_MS, type NodeId } from "../types/ids.ts";
import type { PeerReply, PeerRequest } from "../types/peer_messages.ts";
import type { KeyDigest, KeyPlace, StoredRecord } from "../types/records.ts";
import { pastOf, type Siblings } from "../versions/versions.ts";
import { hexOf, recordDigest, type TreeHash } from "./merkle.ts";
import { ReapAnswers } from "./reap_answers.ts";

/**
 * Eras between a round's ask step and its mark step. Say that the ask step ends in era 7. A member
 * may be one era ahead, so an older copy that is under way was read in era 8 at the latest. Such a
 * copy is still accepted in era 9, and is rejected from era 10 on.
 */
const ERAS_TO_WAIT = 3;
/** Each era costs a call to every member, so an era lasts at least this long for each peer. */
const ERA_MS_PER_MEMBER = 10;

/** Keys that have passed the ask step together, and wait for the mark step. */
interface Round {
  readonly keys: ReadonlyMap<string, TreeHash>;
  /** The plan of the ring under which every member was asked. */
  readonly plan: string;
  /** The highest era among the answers, or this node's era at the last answer if that is higher. */
  readonly era: number;
  /** The name under which each member watches the keys: see `TombstoneWatch.begin`. */
  readonly names: ReadonlyMap<NodeId, string>;
}

/** Collects the replies to one step: of all members, or for a drop only of the owners. */
export class ReapCall {
  readonly kind = "reap";
  readonly replies = new Map<NodeId, PeerReply & { readonly status: "reap" }>();

  constructor(
    readonly id: number,
    readonly step: "ask" | "mark" | "drop",
    readonly plan: string,
    readonly era: number,
    /** The tombstones that are asked about. */
    readonly keys: ReadonlyMap<string, TreeHash>,
    /** The rounds that are to be marked. */
    readonly rounds: readonly Round[],
    readonly waiting: Set<NodeId>,
  ) {}
}

const NO_KEYS: ReadonlyMap<string, TreeHash> = new Map();

export class Reaping {
  readonly answers: ReapAnswers;
  /** The page that is being read. */
  scan: number | null = null;
  private cursor: KeyPlace | null = null;
  private pagesLeft = 0;
  /** Tombstones for the next round. */
  private found = new Map<string, TreeHash>();
  /** Keys that are asked about or wait for their era. */
  private readonly underWay = new Set<string>();
  private rounds: readonly Round[] = [];
  /** True while the timer for the next era is set. */
  private isWaiting = false;
  /**
   * The last era that every member has confirmed as durable, and the plan of the ring at that time.
   * This node raises the era only if both are still current. Another plan may have a new member,
   * which has confirmed nothing and would fall two eras behind.
   */
  private reached = { era: 0, plan: "" };

  constructor(private readonly node: NodeContext) {
    this.answers = new ReapAnswers(node);
    this.answers.own = this;
  }

  /** Whether any tombstone is asked about, or waits for its era. */
  get hasRounds(): boolean {
    return this.underWay.size > 0;
  }

  /** Abandons the rounds of earlier plans, because the members or owners may have changed. */
  onRing(): void {
    const { planVersion } = this.node.membership;
    this.giveUp(this.rounds.filter(({ plan }) => plan !== planVersion));
  }

  /** Looks for tombstones now and then. */
  onTick(): void {
    this.answers.forget();
    this.lookAgain();
    this.schedule("reap", this.node.config.reapIntervalMs);
  }

  /** Advances the era and continues the scan. This timer is set again only while rounds wait. */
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

  /** True if all peers seem up. Asking and marking need an answer from every member. */
  private get canAskAll(): boolean {
    const { node } = this;
    return node.peers.every((peer) => node.liveness.isUp(peer));
  }

  // Looking for tombstones ------------------------------------------------------------------------

  private lookAgain(): void {
    this.pagesLeft = this.node.knobs.reapPagesPerLook;
    this.look();
  }

  /** Looks at the next page of this disk, unless there is enough to do. */
  private look(): void {
    const { node } = this;
    const isBusy = this.scan !== null || this.isAsking || node.disk.isBusy(node.out.now);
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

  /** Whether this node should reap the record: an old tombstone, or a value with a long clock. */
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

  /** Whether the grace time of the tombstones is over. */
  private isOld(siblings: Siblings): boolean {
    const { node } = this;
    const graceUs = node.config.tombstoneGraceMs * MICROS_PER_MS;
    const ageUs = node.out.now - Math.max(...siblings.map(({ stampUs }) => stampUs));
    // A time far in the future was made by a wrong clock, and would keep the tombstone for ever.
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
    this.send(call, () => ({ method: "reap.ask", plan, keys: [...keys] }));
  }

  /**
   * Raises the era if every member has confirmed the present one, and sends `reap.mark` to all. The
   * request also spreads the era and collects its confirmations, so it is sent even if no round is
   * due. An era is longer than the timeout, so the previous such call has ended.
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

  /** Sends a request to each member in `call.waiting`. This node answers its own directly. */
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

  /**
   * A member has refused or timed out, or the plan has changed. After a failed ask or drop, a later
   * pass over the disk finds what is left here. After a failed mark, the rounds keep waiting.
   */
  onFailed(call: ReapCall): void {
    this.node.conversations.end(call.id);
    for (const key of call.keys.keys()) this.underWay.delete(key);
  }

  /** Every member has said which tombstones must stay. */
  private onAsked({ replies, keys, plan }: ReapCall): void {
    const names = new Map<NodeId, string>();
    let { era } = this.node.membership;
    const left = new Map(keys);
    for (const [member, reply] of replies) {
      const [name, refused] = reply.rounds[0] ?? ["", [...keys.keys()]];
      names.set(member, name);
      era = Math.max(era, reply.era);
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

  /** Every member has confirmed the era. Drops the keys to which no member has objected. */
  private onMarked({ replies, rounds, plan, era }: ReapCall): void {
    const { node } = this;
    // Peers answer only once the era is durable, but this node answers itself at once. If its own
    // disk does not have the era yet, the next tick repeats the call.
    if (node.out.guard("era-unsaved", (node.registry.durable.state.era ?? 0) < era)) return;
    this.reached = { era, plan };
    for (const round of rounds) {
      const left = new Map(round.keys);
      for (const [member, name] of round.names) {
        const answer = replies.get(member)?.rounds.find(([each]) => each === name);
        // A member that has forgotten the round, as after a restart, vouches for none of its keys.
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
