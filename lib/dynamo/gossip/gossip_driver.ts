/**
 * Runs a replica's gossip. In each interval it begins a round with a random peer, and passes the
 * new heartbeats to the failure detector. `gossip_core.ts` holds and reconciles the states.
 *
 * Usually only the *counts* have changed: the heartbeats and the numbers of writes. So a round
 * begins with the counts and a fingerprint of everything else, and the peer replies with the
 * differences of its own counts. A digest that names every node follows if the counts cannot be
 * compared, as when the fingerprints differ.
 */
import type { Conversation } from "../conversations.ts";
import {
  differingParts,
  entriesIn,
  isEmptyState,
  type MembershipDifference,
  type PartDigests,
  partDigestsOf,
} from "../membership/membership_difference.ts";
import type { Afterwards } from "../membership/registry.ts";
import type { NodeContext } from "../node_context.ts";
import { intervalUsOf } from "../phases.ts";
import { type Micros, MICROS_PER_MS, type NodeId } from "../types/ids.ts";
import type { Life, LifeStatus } from "../types/life.ts";
import type { PeerReply, PeerRequest, RequestOf } from "../types/peer_messages.ts";
import { below, pick } from "../types/random.ts";
import { type Counts, countsOf, textOf } from "./counts.ts";
import {
  type Digest,
  GossipCore,
  type Known,
  lineOf,
  type News,
  type NodeState,
  type StateLine,
  stateOf,
} from "./gossip_core.ts";

export class GossipRound {
  readonly kind = "gossip";
  /**
   * `told` has the heartbeats and write counts that were sent. The reply is relative to them. If
   * the round begins with a full digest instead, `told` is empty.
   */
  constructor(readonly id: number, readonly peer: NodeId, readonly told: Known) {}
}

/**
 * The number of seeds, which are the members with the lowest ids. All nodes gossip with a seed now
 * and then, so that the ring cannot stay logically partitioned (SOSP 2007, section 4.8.2).
 */
const SEEDS = 3;
/** While any peer is believed up, about one gossip tick in this many also contacts a seed. */
const SEED_EVERY = 10;
/**
 * Each gossip tick comes early by a random time of up to half this percentage of the interval, so
 * that the nodes do not all gossip at the same moment.
 */
const JITTER_PERCENT = 20;

const NOTHING_TOLD: Known = { states: [], counts: [], fingerprint: "" };

/** Receives what peers remember of this node's boots, which can expose a rolled-back disk. */
interface OwnLifeListener {
  judge(remembered: Life, hasLaterHeartbeat: boolean): void;
}

export class GossipDriver {
  onOwnLife: OwnLifeListener | null = null;
  private readonly gossip: GossipCore;
  private livesSavedAt: Micros = 0;

  constructor(private readonly node: NodeContext) {
    const { gossipIntervalMs, adaptiveGossip } = node.config;
    const { dataId, incarnation, bootNumber, writes } = node.boot;
    this.gossip = new GossipCore(
      node.self,
      { dataId, incarnation, bootNumber, writes },
      gossipIntervalMs,
      adaptiveGossip,
    );
  }

  /** Sets what gossip reports about this node's boot and disk. */
  describe(life: Life, status: LifeStatus): void {
    this.gossip.describe(life, status);
  }

  /** The status of this node's disk, as gossip reports it to peers. */
  get status(): LifeStatus {
    return this.gossip.own().status ?? "settled";
  }

  get intervalMs(): number {
    return this.gossip.intervalMs;
  }

  private get peers(): readonly NodeId[] {
    return this.node.peers;
  }

  private get seeds(): readonly NodeId[] {
    const { peers, self } = this.node;
    return [self, ...peers].toSorted().slice(0, SEEDS).filter((id) => id !== self);
  }

  dataIdOf(node: NodeId): string | undefined {
    return this.gossip.statesOf([node])[0]?.dataId;
  }

  heartbeatOf(node: NodeId): number {
    return this.gossip.statesOf([node])[0]?.heartbeat ?? 0;
  }

  /** Returns the status of the node's disk according to gossip; undefined if it is unknown. */
  statusOf(node: NodeId): LifeStatus | undefined {
    const [state] = this.gossip.statesOf([node]);
    return state === undefined ? undefined : state.status ?? "settled";
  }

  /** Adds new members to the failure detector, and forgets what former members reported. */
  onRing(): void {
    const { node } = this;
    this.gossip.onChange();
    const peers = new Set(this.peers);
    this.watchPeers();
    node.detector.forgetOthers(peers);
    this.gossip.keepOnly(peers);
    node.lives.keepOnly(peers);
    node.clocks.keepOnly(peers);
    for (const peer of node.liveness.returned) {
      if (!peers.has(peer)) node.liveness.returned.delete(peer);
    }
  }

  start(phase: number): void {
    this.watchPeers();
    if (this.node.config.gossipIntervalMs !== 0) this.scheduleTick(phase);
  }

  /** Lets the failure detector watch all peers. With gossip off, every peer counts as up. */
  private watchPeers(): void {
    const { config, detector, out } = this.node;
    if (config.gossipIntervalMs === 0) return;
    for (const peer of this.peers) detector.watch(peer, this.gossip.intervalUsOf(peer), out.now);
  }

  onTick(): void {
    const { node } = this;
    node.detector.meanIntervalUs = this.gossip.meanIntervalUs;
    const changes = node.detector.changes(node.out.now);
    for (const { node: peer } of changes) node.liveness.noteHealth(peer);
    if (changes.length > 0) this.gossip.onChange();
    this.gossip.adapt();
    this.gossip.beat(node.writes);
    for (const peer of this.chosenPeers()) this.open(peer);
    this.saveLives();
    this.scheduleTick();
  }

  /**
   * Saves peers' write counts now and then, so that an older copy of a disk is recognised even
   * after all nodes have restarted.
   */
  private saveLives(): void {
    const { now } = this.node.out;
    const isTime = now - this.livesSavedAt >= this.node.knobs.livesSavedEveryMs * MICROS_PER_MS;
    if (!isTime || !this.node.lives.isBehind) return;
    this.livesSavedAt = now;
    this.node.registry.save();
  }

  private scheduleTick(phase: number = 1): void {
    const { node } = this;
    const intervalUs = intervalUsOf(this.gossip.intervalMs, phase);
    const jitterUs = below(node.random, Math.max(1, Math.round(intervalUs * JITTER_PERCENT / 100)));
    const at = node.out.now + intervalUs - Math.round(jitterUs / 2);
    node.deadlines.add(at, { kind: "gossip" });
    node.detector.looked(node.out.now, at);
  }

  /**
   * Returns the peers for this tick's gossip: a random live peer, sometimes a seed, and a random
   * peer that is believed down, to find out whether that peer is back.
   */
  private chosenPeers(): Set<NodeId> {
    const { random } = this.node;
    const chosen = new Set<NodeId>();
    const down = this.peers.filter((peer) => !this.node.liveness.isUp(peer));
    const suspects = new Set(down);
    const live = down.length === 0 ? this.peers : this.peers.filter((peer) => !suspects.has(peer));
    if (live.length > 0) chosen.add(pick(random, live));
    if (this.peers.length > 0 && (live.length === 0 || below(random, SEED_EVERY) === 0)) {
      chosen.add(pick(random, this.seeds));
    }
    if (down.length > 0) chosen.add(pick(random, down));
    return chosen;
  }

  /**
   * Begins a gossip round with each of the first `toldMax` peers. A node calls this when it has
   * left and may be switched off soon. So each round skips the counts and begins with the full
   * digest.
   */
  compareWith(peers: readonly NodeId[]): void {
    for (const peer of peers.slice(0, this.node.knobs.toldMax)) {
      this.openWithDigest(peer);
      this.node.counters.gossipRounds++;
    }
  }

  private open(peer: NodeId): void {
    const { gossip, node } = this;
    const known = gossip.known();
    const { fingerprint } = known;
    const membership = node.registry.durable.version;
    const counts = textOf(known.counts);
    const { toldW } = node.recovery.doubts;
    const told = { fingerprint, counts, membership, time: node.out.now, ...toldW };
    this.begin(peer, { method: "gossip.counts", ...told }, known);
    node.counters.gossipRounds++;
  }

  /** Begins gossip with a digest of every node, for a peer that may know other node states. */
  private openWithDigest(peer: NodeId): void {
    const membership = this.node.registry.durable.version;
    this.begin(peer, { method: "gossip", digest: this.gossip.digest(), membership });
  }

  private begin(peer: NodeId, request: PeerRequest, told: Known = NOTHING_TOLD): void {
    const { node } = this;
    const round = new GossipRound(node.out.nextId(), peer, told);
    const conversation = node.conversations.add(round, { kind: "self" });
    const { timeoutMs } = node.config;
    node.calls.send(conversation, peer, request, timeoutMs);
    node.calls.watch(round.id, node.out.now, timeoutMs);
  }

  onCounts(request: number, { fingerprint, counts, membership }: RequestOf<"gossip.counts">): void {
    const { gossip, node } = this;
    const own = gossip.known();
    const isSame = fingerprint === own.fingerprint && !node.removal.isOut;
    const theirs = isSame ? countsOf(counts, own.states.length) : null;
    if (theirs === null) {
      node.out.respond(request, { status: "counts", ahead: null });
      return;
    }
    const reply = { status: "counts", ahead: textOf(own.counts, theirs) } as const;
    const difference = this.differenceFrom(membership);
    node.out.respond(request, { ...reply, ...difference });
    if (difference.membership === undefined) this.noteAgreement(own);
    this.advance(own, theirs);
  }

  /** Notes that a peer has the same gossip states as `known`, and the same membership. */
  private noteAgreement(known: Known): void {
    const { node } = this;
    const knowsAll = known.states.length > this.peers.length;
    node.recovery.wasInStep ||= knowsAll && node.isMember && this.status === "settled";
  }

  /** Returns digests of the saved membership for a reply, unless the peer has the same version. */
  private differenceFrom(version: string): { readonly membership?: PartDigests } {
    const { durable } = this.node.registry;
    return durable.version === version ? {} : { membership: partDigestsOf(durable.state) };
  }

  onDigest(request: number, digest: Digest, version: string): void {
    const { node } = this;
    const difference = this.differenceFrom(version);
    if (node.removal.isOut) {
      // This node is out of service, but the peer treats it as a member. The peer may have missed
      // this node's removal, or this node its own readmission. This node begins no gossip, so it
      // uses the peer's round to compare their views of the membership.
      if (difference.membership === undefined) node.removal.refuse(request);
      else node.out.respond(request, { status: "gossip", newer: [], wanted: [], ...difference });
      return;
    }
    const { newer, wanted } = this.gossip.compare(digest);
    const known = wanted.filter((id) => this.isMember(id));
    const reply = { status: "gossip", newer: newer.map(lineOf), wanted: known } as const;
    node.out.respond(request, { ...reply, ...difference });
  }

  onStates(request: number, states: readonly StateLine[]): void {
    this.absorb(states);
    this.node.out.respond(request, { status: "stored" });
  }

  onReply(conversation: Conversation, round: GossipRound, reply: PeerReply): void {
    const { node } = this;
    if (reply.status === "membership") node.registry.learn(reply.state);
    if (reply.status === "counts") {
      const { told, peer } = round;
      const theirs = reply.ahead === null
        ? null
        : countsOf(reply.ahead, told.states.length, told.counts);
      if (theirs === null) this.openWithDigest(peer);
      else {
        if (reply.membership === undefined) this.noteAgreement(told);
        this.advance(told, theirs);
      }
      if (this.compare(conversation, peer, reply.membership)) return;
    }
    if (reply.status === "gossip") {
      this.absorb(reply.newer);
      const states = this.gossip.statesOf(reply.wanted).map(lineOf);
      if (states.length > 0) {
        node.out.call(round.peer, { method: "gossip.states", states }, node.config.timeoutMs);
      }
      if (this.compare(conversation, round.peer, reply.membership)) return;
    }
    node.conversations.end(conversation.coordinator.id);
  }

  /** Sends the peer the parts of the membership that differ. Returns true if there are any. */
  private compare(
    conversation: Conversation,
    peer: NodeId,
    theirs: PartDigests | undefined,
  ): boolean {
    if (theirs === undefined) return false;
    const { node } = this;
    const { state } = node.registry.durable;
    const parts = differingParts(partDigestsOf(state), theirs);
    if (parts.length === 0) return false;
    const request = { method: "membership", state: entriesIn(state, parts), parts } as const;
    node.calls.send(conversation, peer, request, node.config.timeoutMs);
    return true;
  }

  /**
   * Merges the membership entries that a peer has sent. If the peer names `parts` of the membership
   * to compare, replies with this node's entries in those parts that the peer did not send.
   */
  onMembership(request: number, { state, parts }: RequestOf<"membership">): void {
    const { out, registry } = this.node;
    const own = registry.durable.state;
    registry.learn(state);
    out.respond(
      request,
      parts === undefined
        ? { status: "stored" }
        : { status: "membership", state: entriesIn(own, parts, state) },
    );
  }

  /** Merges a peer's view of the membership. Once that is durable, sends the peer what it lacks. */
  reconcile(peer: NodeId, theirs: MembershipDifference): void {
    const { registry } = this.node;
    registry.learn(theirs.state);
    const tell = { kind: "reconcile", peer, theirs } as const;
    if (registry.isDurable) this.tellDifference(tell);
    else registry.afterwards(tell);
  }

  /** Sends the peer the saved membership entries that the peer was found to lack, if any. */
  tellDifference({ peer, theirs }: Afterwards & { readonly kind: "reconcile" }): void {
    const { registry } = this.node;
    const news = entriesIn(registry.durable.state, theirs.parts, theirs.state);
    if (!isEmptyState(news)) registry.spread(news, [peer]);
  }

  private absorb(lines: readonly StateLine[]): void {
    const states = lines.map(stateOf);
    const own = states.filter(({ id }) => id === this.node.self);
    for (const state of own) this.judgeOwn(state);
    this.take(this.gossip.absorb(states.filter(({ id }) => this.isMember(id))));
  }

  private advance(told: Known, theirs: Counts): void {
    const own = this.gossip.ownIfAhead(told, theirs);
    if (own !== null) this.judgeOwn(own);
    this.take(this.gossip.advance(told, theirs, (id) => this.isMember(id)));
  }

  /** Passes on what a peer knows of this node. */
  private judgeOwn(state: NodeState): void {
    this.onOwnLife?.judge(state, state.heartbeat > this.gossip.own().heartbeat);
  }

  private take(news: readonly News[]): void {
    const { node } = this;
    for (const { state, restarted } of news) {
      const intervalMs = Math.max(state.intervalMs, this.intervalMs);
      node.detector.onHeartbeat(state.id, intervalMs * MICROS_PER_MS, node.out.now);
      if (restarted) this.gossip.onChange();
      node.liveness.noteLife(state.id, state, state.status ?? "settled");
      if (state.status !== "unconfirmed") this.tellOtherLife(state);
    }
  }

  /**
   * Sends a peer what this node remembers of the peer's boot, if gossip reports a different boot
   * that this node has not accepted as later. Two boots can have the same incarnation, the counter
   * that should order them, if the second did not hear of the first. Only the peer knows which boot
   * is running, so the peer must raise its incarnation above the remembered one.
   */
  private tellOtherLife({ id, bootNumber, intervalMs }: NodeState): void {
    const { lives, out, config } = this.node;
    const remembered = lives.of(id);
    if (remembered === null || remembered.bootNumber === bootNumber) return;
    const states = [lineOf({ ...remembered, id, heartbeat: 0, intervalMs })];
    out.call(id, { method: "gossip.states", states }, config.timeoutMs);
  }

  private isMember(id: NodeId): boolean {
    return id === this.node.self || this.node.membership.isActive(id);
  }
}
