/**
 * Sends and answers boot checks, the calls by which a node finds out whether its disk is its
 * latest.
 *
 * An answer has the life that the peer remembers of the caller (`lives.ts`), the parts of the
 * membership in which the two nodes differ, and the state of the peer's own disk. Despite their
 * name, boot checks are also used long after a start. They spread doubts, and if gossip is off,
 * they spread lives and changes of the membership too.
 */
import { differingParts, entriesIn, partDigestsOf } from "../membership/membership_difference.ts";
import type { NodeContext } from "../node_context.ts";
import { withEra } from "../repair/era.ts";
import type { NodeId } from "../types/ids.ts";
import type { Life, LifeStatus } from "../types/life.ts";
import type { PeerReply, RequestOf } from "../types/peer_messages.ts";
import type { DiskStateKeeper } from "./disk_state.ts";
import { toldEpochOf } from "./registration.ts";
import { isTrusted, servingOf } from "./trust.ts";

export class BootCheck {
  readonly kind = "boot-check";
  constructor(
    readonly id: number,
    readonly peer: NodeId,
    /**
     * The lowest epoch that this node may give a range's list of owners (`epochsFrom`), as it was
     * on the disk when the check was sent. See `registration.ts`.
     */
    readonly toldEpoch: number | undefined,
    /** True if this call was made to bring the peer news: see {@link BootChecks.tell}. */
    readonly hasNews: boolean,
  ) {}
}

export type BootAnswer = PeerReply & { readonly status: "boot" };

export class BootChecks {
  /** The peers whose answer to a check of this node's disk is still awaited. */
  private readonly asked = new Set<NodeId>();
  /** The peers for which this node has news that it must still send, in another boot check. */
  private readonly untold = new Set<NodeId>();

  constructor(private readonly node: NodeContext, private readonly disk: DiskStateKeeper) {}

  get areInFlight(): boolean {
    return this.asked.size > 0;
  }

  get owedNews(): ReadonlySet<NodeId> {
    return this.untold;
  }

  /** Stops trying to send news to nodes that are no longer members. */
  onRing(): void {
    const { peers } = this.node;
    for (const peer of this.untold) if (!peers.includes(peer)) this.untold.delete(peer);
  }

  /**
   * Asks each of `peers` what it knows of this node's disk, unless a check to that peer is in
   * flight. Sends nothing while this node waits for a restore from snapshots.
   */
  ask(peers: Iterable<NodeId>): void {
    const { node, disk } = this;
    const { calls, config, out, recovery: { doubts, suspicion } } = node;
    const { state } = node.registry.durable;
    if (node.recovery.restoring !== null) return;
    for (const peer of [...peers]) {
      if (this.asked.has(peer)) continue;
      this.asked.add(peer);
      const hasNews = this.untold.delete(peer);
      const check = new BootCheck(out.nextId(), peer, toldEpochOf(node), hasNews);
      const { record } = doubts;
      const request: RequestOf<"boot.check"> = {
        method: "boot.check",
        life: disk.life,
        status: suspicion === null ? disk.status : "unconfirmed",
        membership: partDigestsOf(state),
        time: out.now,
        ...(record === undefined ? {} : { doubts: record }),
        ...doubts.toldW,
      };
      const conversation = node.conversations.add(check, { kind: "self" });
      calls.send(conversation, peer, withEra(request, state.era), config.timeoutMs);
      calls.watch(check.id, out.now, config.timeoutMs);
    }
  }

  /**
   * Sends boot checks to bring `peers` news, such as a possible loss of writes. A check that is
   * already in flight lacks the news, so its peer stays in `untold` and gets another check later.
   */
  tell(peers: readonly NodeId[]): void {
    for (const peer of peers) this.untold.add(peer);
    this.ask(peers);
  }

  /**
   * Ends a call that checked this node's disk with a peer; `answer` is null if the call has failed.
   * If gossip is off, a check that carried news is repeated until an answer shows that the peer has
   * the same membership as this node, or until the peer is no longer a member.
   */
  end({ id, peer, hasNews }: BootCheck, answer: BootAnswer | null): void {
    const { conversations, config, peers } = this.node;
    conversations.end(id);
    this.asked.delete(peer);
    const isTold = answer !== null && answer.membership === undefined;
    const mustRepeat = hasNews && !isTold && config.gossipIntervalMs === 0;
    if (mustRepeat && peers.includes(peer)) this.untold.add(peer);
  }

  private answerTo(from: NodeId, asked: RequestOf<"boot.check">): BootAnswer {
    const { node, disk } = this;
    const { registry, recovery: { trust, suspicion, holdings: { neverComplete }, doubts } } = node;
    const { state } = registry.durable;
    const { record } = doubts;
    const parts = differingParts(partDigestsOf(state), asked.membership);
    // The answer reports the era (the counter for reaping tombstones) only as saved. `blank` warns
    // the caller that an era of 0 may be wrong: this node has not learned or saved the era yet.
    const isBlank = (trust.age === "blank" || node.membership.era > 0) && (state.era ?? 0) === 0;
    const knowsItsDisk = suspicion === null && isTrusted(servingOf(trust));
    return {
      status: "boot",
      remembered: node.lives.toTell(from, asked.life),
      life: disk.life,
      lifeStatus: suspicion === null ? disk.status : "recovering",
      ...(neverComplete.length === 0 ? {} : { neverComplete }),
      ...(knowsItsDisk ? { unchecked: node.recovery.missingDisks } : {}),
      ...(isBlank ? { blank: true } : {}),
      ...(parts.length === 0 ? {} : { membership: { parts, state: entriesIn(state, parts) } }),
      ...(record === undefined ? {} : { doubts: record }),
      ...doubts.toldW,
    };
  }

  /**
   * Answers a caller if it or this node has missed a restore from snapshots. Sends the whole
   * membership, and records nothing.
   */
  answerOutsider(request: number, from: NodeId, asked: RequestOf<"boot.check">): void {
    this.node.out.respond(request, this.answerTo(from, { ...asked, membership: "" }));
  }

  answer(request: number, from: NodeId, asked: RequestOf<"boot.check">): void {
    const { node } = this;
    const { registry, recovery: { doubts } } = node;
    const reply = this.answerTo(from, asked);
    doubts.onPeerW(from, asked.w);
    node.clocks.onTimeOf(from, asked.time);
    this.noteLife(from, asked.life, asked.status);
    // Without gossip, the caller may never report its disk's state again, so this node saves what
    // is new in the caller's report before it answers. With gossip, or to an `unconfirmed`
    // caller, the answer leaves at once: a restarted caller may take no writes until it has an
    // answer, and a full disk must not prolong that wait.
    const isNoted = node.config.gossipIntervalMs === 0 && asked.status !== "unconfirmed";
    if (!isNoted || registry.isDurable) node.out.respond(request, reply);
    else registry.afterwards({ kind: "respond", request, reply });
  }

  /**
   * Records the life (the start and the state of the disk) that a peer has reported in a boot check
   * or in an answer, but only if gossip is off. A boot check may be a delayed message from an
   * earlier life. Gossip is the safer source, because it also carries the recorded life back to the
   * peer, which then raises its incarnation above that life's.
   */
  noteLife(peer: NodeId, life: Life, status: LifeStatus): void {
    const { config, liveness } = this.node;
    if (config.gossipIntervalMs === 0) liveness.noteLife(peer, life, status);
  }
}
