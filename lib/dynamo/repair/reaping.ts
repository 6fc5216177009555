/**
 * Reaping removes the tombstones that deleted keys leave. Too early, and an old value that somebody
 * still holds would come back. So a tombstone goes only when no other copy of the key can be
 * anywhere: on no disk, in no node's memory, and in no message that will still be accepted.
 *
 * This is epoch-based reclamation (Fraser, 2004) for replicas. All members share a number, the
 * *era*. Whoever raises it has heard before that every other member has reached the present one, so
 * members are never more than one era apart. A record travels with the era in which the work that
 * read it began, and a copy that is two eras old is refused (`Conversations.isOutdated`).
 *
 * 1. *Ask.* Every member says whether it holds the tombstone and nothing else (an owner), or nothing
 *    (any other), and watches the key from then on. When the last one has answered, in era e, old
 *    copies are left in memory and in messages only, and all of them were read in era e + 1 or
 *    before.
 * 2. *Mark.* In era e + 3 no such copy is accepted any more. Every member is asked again. One that
 *    took an old copy in the meantime has seen the key change, even if it has handed the copy on.
 *    If nobody has, there is no old copy. Owners mark the tombstone (`tombstone_watch.ts`).
 * 3. *Drop.* Every owner deletes what it has marked.
 *
 * No clock is part of this argument: the grace time, the pace of the eras and how long a watch is
 * kept only decide how soon a tombstone goes. A member that is down, restarts or changes its plan of
 * the ring in between has lost its watch or does not answer, and the tombstone stays for the next
 * pass. A drop that is lost leaves a tombstone, never a value.
 *
 * The same three steps forget the *past* of siblings that are values: the entries of their clocks.
 * Every start of a node that writes a key adds one, and so does every time that a stand-in writes
 * it. They tell older copies from newer ones, and after step 2 there are no older copies. So a clock
 * does not grow for ever, as long as its key is left alone for a few eras now and then.
 *
 * The first primary of a key reaps its tombstones, many together. The actor goes with the record, so
 * the next write of the key draws a new one, and no dot is issued twice.
 */
import type { NodeContext } from "../node_context.ts";
import { isDeleted } from "../records/stored_state.ts";
import { MICROS_PER_MS, type NodeId } from "../types/ids.ts";
import type { PeerReply, PeerRequest } from "../types/peer_messages.ts";
import type { KeyDigest, KeyPlace, StoredRecord } from "../types/records.ts";
import { pastOf, type Siblings } from "../versions/versions.ts";
import { hexOf, recordDigest, type TreeHash } from "./merkle.ts";
import { ReapAnswers } from "./reap_answers.ts";

/** Eras between the questions and the marks of a round. */
const ERAS_TO_WAIT = 3;
/** Each era takes a call to every member: in large clusters it lasts so many ms for each of them. */
const ERA_MS_PER_MEMBER = 10;

/** Tombstones that are reaped together. */
interface Round {
  readonly keys: ReadonlyMap<string, TreeHash>;
  /** The plan of the ring under which every member was asked. */
  readonly plan: string;
  /** The highest era that any member had reached when the last one answered. */
  readonly era: number;
  /** How each member names the round. */
  readonly names: ReadonlyMap<NodeId, string>;
}

/** One question to every member, or the order to drop. */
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
  /** The next era is scheduled. */
  private isWaiting = false;
  /** The last era that every member is known to have reached, under which plan. */
  private reached = { era: 0, plan: "" };

  constructor(private readonly node: NodeContext) {
    this.answers = new ReapAnswers(node);
    this.answers.own = this;
  }

  /** Whether any tombstone is asked about, or waits for its era. */
  get hasRounds(): boolean {
    return this.underWay.size > 0;
  }

  /** What was said under another plan no longer counts. */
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

  /** While tombstones wait, eras pass, and the pass over the disk that found them goes on. */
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

  /** Every member has to answer. */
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

  private isDue(record: StoredRecord): boolean {
    const { knobs, ring, self } = this.node;
    const { key, siblings, hintFor } = record;
    const isWorthwhile = isDeleted(record)
      ? this.isOld(siblings)
      : hintFor === undefined && siblings.some((version) => pastOf(version) >= knobs.pastMax);
    if (!isWorthwhile || this.underWay.has(key)) return false;
    const range = ring.rangeOfKey(key);
    return ring.primaries(range)[0] === self && !ring.isMoving(range);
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
   * Begins a new era if every member has reached the present one, and marks what has waited for it.
   * An era outlasts the call of the one before.
   */
  private markNext(): void {
    const { node } = this;
    const { membership } = node;
    if (this.rounds.length === 0 || !this.canAskAll) return;
    if (node.recovery.holdsErasBack(node.out.now)) return;
    const { era, plan } = this.reached;
    if (era >= membership.era && plan === membership.planVersion) {
      node.registry.learn({ members: [], tokens: [], registers: [], era: membership.era + 1 });
    }
    const due = this.rounds.filter((round) => membership.era >= round.era + ERAS_TO_WAIT);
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

  /** Sends every member that is waited for its request; this node answers its own. */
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
    if (call.plan !== this.node.membership.planVersion) {
      this.onFailed(call);
      return;
    }
    this.node.conversations.end(call.id);
    if (call.step === "ask") this.onAsked(call);
    else if (call.step === "mark") this.onMarked(call);
  }

  /**
   * Some member did not answer, or the plan has changed since: what was asked is asked again later.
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

  /** Every member has reached the era, and has said what has changed. */
  private onMarked({ replies, rounds, plan, era }: ReapCall): void {
    const { node } = this;
    // The disk of this node may still be at it: then the next tick asks again.
    if ((node.registry.durable.state.era ?? 0) < era) return;
    this.reached = { era, plan };
    for (const round of rounds) {
      const left = new Map(round.keys);
      for (const [member, name] of round.names) {
        const answer = replies.get(member)?.rounds.find(([each]) => each === name);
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
