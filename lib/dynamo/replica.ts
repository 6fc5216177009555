/**
 * A Dynamo node, as a pure state machine: `step` takes one event and appends the effects it asks
 * for. It reads no clock, draws no randomness of its own and does no I/O, so the same code runs
 * under `nodes/host/host.ts` as a process, in the simulator, and in a browser.
 *
 * This file is the front door. `Parts` has one object for each concern of the paper. `ReplyDispatch`
 * routes replies and deadlines to the parts, and `disk_handlers.ts` routes the disk's answers.
 */
import type { Origin } from "./conversations.ts";
import type { PeerHealth, ReplicaStats } from "./counters.ts";
import { onDiskEvent } from "./disk_handlers.ts";
import type { Due } from "./due.ts";
import type { Membership } from "./membership/membership.ts";
import type { MembershipState } from "./membership/membership_state.ts";
import { NodeContext } from "./node_context.ts";
import { Parts } from "./parts.ts";
import { answerPeer } from "./peer_methods.ts";
import { ReplyDispatch } from "./reply_dispatch.ts";
import type { TreeKeeper } from "./repair/tree_keeper.ts";
import { validateRequest } from "./requests/request_options.ts";
import type { Interval } from "./ring/ownership.ts";
import type { Position } from "./ring/position.ts";
import type { Ring } from "./ring/ring.ts";
import { StorageCompletions } from "./storage_completions.ts";
import type { AdminRequest } from "./types/admin.ts";
import type { Boot, RecoveryState } from "./types/boot.ts";
import type { ClientRequest, RequestProgress } from "./types/client_messages.ts";
import type { ClusterConfig } from "./types/config.ts";
import { refusal } from "./types/errors.ts";
import type { EffectSink, Event } from "./types/events.ts";
import { type Micros, MICROS_PER_MS, type NodeId } from "./types/ids.ts";
import type { InitialClusterConfig } from "./types/initial_config.ts";
import type { Life } from "./types/life.ts";
import type { ListRequest } from "./types/listing.ts";
import type { Random } from "./types/random.ts";
import type { StoredRecord } from "./types/records.ts";
import { assert } from "./util/assert.ts";
import type { Versioning } from "./versions/versions.ts";

/** A timer so late was set under another clock. */
const OVERDUE_US = 50_000;

/** What a node does by itself, and a removed one does not. */
const OWN_WORK: ReadonlySet<Due["kind"]> = new Set<Due["kind"]>([
  "gossip",
  "handoff",
  "anti-entropy",
  "scrub",
  "reap",
]);
const REST_MS = 1_000;

export class Replica {
  readonly initialConfig: InitialClusterConfig;
  private readonly node: NodeContext;
  private readonly parts: Parts;
  private readonly replyDispatch: ReplyDispatch;
  private readonly completions: StorageCompletions;
  private wake: { readonly id: number; readonly at: Micros } | null = null;

  /** `rules` replaces the configured mode's versioning: for studying what broken rules do. */
  constructor(initialConfig: InitialClusterConfig, random: Random, boot: Boot, rules?: Versioning) {
    this.initialConfig = initialConfig;
    this.node = new NodeContext(initialConfig, random, boot, rules);
    this.node.out.startIdsAbove(boot.idsFrom ?? 0);
    this.parts = new Parts(this.node);
    this.replyDispatch = new ReplyDispatch(this.parts);
    this.completions = new StorageCompletions(this.node, this.parts);
  }

  get self(): NodeId {
    return this.node.self;
  }

  get config(): ClusterConfig {
    return this.node.config;
  }

  /** Who holds what now, as this node knows. */
  get ring(): Ring {
    return this.node.ring;
  }

  /** Who belongs to the cluster, as this node knows. */
  get membership(): Membership {
    return this.node.membership;
  }

  /** Takes one event at `now` and pushes to `effects` what the host is to do, in order. */
  step(now: Micros, event: Event, effects: EffectSink): void {
    const { out } = this.node;
    out.open(now, effects);
    switch (event.kind) {
      case "start":
        this.start();
        break;
      case "client":
        out.accept(event.id);
        this.onClientRequest(event.id, event.request);
        break;
      case "peer":
        out.accept(event.id, event.from);
        this.node.liveness.onContact(event.from);
        this.parts.recoveryDriver.onContact(event.from);
        answerPeer(this.parts, event.id, event.from, event.request);
        break;
      case "admin":
        out.accept(event.id);
        if (!this.takesOrder(event.request)) this.node.removal.refuse(event.id);
        else if (event.request.method === "anti-entropy") {
          if (event.request.exchange !== null) this.parts.damagedRecords.recoverAgain();
          this.parts.antiEntropy.orders.onRequest(event.id, event.request);
        } else if (event.request.method === "loss.accept") {
          this.parts.recoveryDriver.acceptLoss(event.id, event.request.ranges);
        } else this.parts.acts.onOrder(event.id, event.request);
        break;
      case "reply":
        this.replyDispatch.onReply(event.id, event.reply);
        break;
      case "call-failed":
        this.replyDispatch.onCallFailed(event.id, event.undelivered, event.reason);
        break;
      case "loaded":
      case "stored":
      case "scanned":
      case "hints-scanned":
      case "storage-failed":
        onDiskEvent(this.parts, event, this.completions);
        break;
      case "timer":
        this.onTimer(event.id);
        break;
    }
    this.armTimer();
    out.close();
  }

  /**
   * Whether clients may ask: not while the node checks with its peers for the first time after a
   * start.
   */
  get isReady(): boolean {
    return this.node.recovery.isReady;
  }

  /**
   * Why this node serves nothing, if it waits for a restore or its disk seems outdated; otherwise null.
   * For the latter, the observation `disk-outdated` follows when the other owners have answered.
   */
  get diskSuspicion(): string | null {
    return this.node.recovery.suspicion;
  }

  /** True if a member has yet to answer the roll call: see `recovery/roll_call.ts`. */
  get awaitsPeers(): boolean {
    return this.node.recovery.rollCall.isUnderWay;
  }

  /** The name of the restore that this node waits for; null if there is none. */
  get restoring(): string | null {
    return this.node.recovery.restoring;
  }

  /** The name of a restore for which members have waited for this node in vain; null if there is none. */
  get missedRestore(): string | null {
    return this.parts.recoveryDriver.restore.missed;
  }

  /** Whether the peer gets nothing from this disk yet, as it has not told its era since the start. */
  withholdsFrom(peer: NodeId): boolean {
    return this.node.recovery.withholdsFrom(peer);
  }

  /** Why nobody may read this disk, which may hold keys that were deleted since; otherwise null. */
  get whyDiskWithheld(): string | null {
    const { removal, recovery, self } = this.node;
    return removal.whyRefused(null)?.message ??
      (recovery.withholdsFrom(self)
        ? `${self} does not know yet whether its disk is up to date`
        : null);
  }

  /** The starts of this node's ranges that are lost, as far as it knows: see `holdings.ts`. */
  get lostRanges(): Position[] {
    // An empty disk that waits for a restore has not asked any owner for its ranges yet.
    return this.restoring === null ? this.parts.recoveryDriver.copying.lost : [];
  }

  /** Whether this node may have more keys than it owns, because ranges move. */
  get movesKeys(): boolean {
    return this.parts.acts.movesKeys;
  }

  /** The ranges that this node owns, has not fenced, and holds completely. */
  get completeRanges(): Interval[] {
    const { ring, membership, ownership, recovery, self } = this.node;
    if (!recovery.knowsItsRanges) return [];
    return ring.rangesOf(self)
      .filter((range) => !membership.isFenced(range) && ownership.isRangeTrusted(range))
      .map((range) => ring.range(range))
      .filter(({ start }) => !recovery.holdings.wasNeverComplete(start))
      .map(({ start, end }) => ({ start, end }));
  }

  /** The membership as the disk knows it: what may be told to others. */
  get durableMembership(): MembershipState {
    return this.node.registry.durable.state;
  }

  requestsUnderWay(now: Micros): RequestProgress[] {
    return this.node.requests.underWay(now);
  }

  /** This start of the node, as peers are told of it. */
  get life(): Life {
    return this.parts.recoveryDriver.disk.life;
  }

  /** The last life of a peer that it has heard of. */
  remembers(peer: NodeId): Life | null {
    return this.node.lives.of(peer);
  }

  /** Whether its data counts as complete, and what it waits for. */
  get recovery(): RecoveryState {
    return this.parts.recoveryDriver.state;
  }

  /** Whether gossip says that the peer's disk is being refilled, and so is not trusted for reads. */
  isRefilling(peer: NodeId): boolean {
    return this.parts.gossipDriver.statusOf(peer) === "recovering";
  }

  /** Whether the node is a peer that is believed down. */
  suspects(peer: NodeId): boolean {
    return this.node.peers.includes(peer) && !this.node.liveness.isUp(peer);
  }

  /** The number of hints by the node that they are for. */
  get hintCounts(): [NodeId, number][] {
    const { hints } = this.node;
    return hints.targets().map((node) => [node, hints.countFor(node)]);
  }

  /** The latest heartbeat of a node, also of this one, that gossip has brought; 0 if none. */
  heartbeatOf(node: NodeId): number {
    return this.parts.gossipDriver.heartbeatOf(node);
  }

  /** Whether no range is being moved and no copy of a former range is left. */
  get isAtRest(): boolean {
    return this.parts.acts.isAtRest && this.parts.recoveryDriver.isAtRest;
  }

  get isReaping(): boolean {
    return this.parts.reaping.hasRounds;
  }

  /** The conversations and periodic scans under way. Each has a name that no later one gets. */
  get workUnderWay(): string[] {
    const { conversations, trees } = this.node;
    const scans = [trees.checkScan, this.parts.reaping.scan].filter((id) => id !== null);
    return [
      ...conversations.all.map(({ coordinator: { kind, id } }) => `conversation ${id} (${kind})`),
      ...scans.map((id) => `scan ${id}`),
    ];
  }

  /** Client requests in progress. */
  get requestsInFlight(): number {
    return this.node.requests.inFlight;
  }

  /** How many of them it admits at present. */
  get requestsLimit(): number {
    return Math.min(this.config.requestsMax, this.node.requests.transferShare.limit);
  }

  /** Conversations with peers in progress. */
  get conversationsOpen(): number {
    return this.node.conversations.size;
  }

  /** The Merkle trees of this node's ranges, to be read only. */
  get trees(): Pick<TreeKeeper, "ready" | "isSure" | "ranges" | "tree"> {
    return this.node.trees;
  }

  /** Whether the record counts in the Merkle trees: a tombstone that is about to go does not. */
  isCompared(record: StoredRecord): boolean {
    return this.node.tombstones.visible([record]).includes(record);
  }

  /** Figures for people and for the bounds checker. They take time to gather. */
  stats(): ReplicaStats {
    const { requests, conversations, deadlines, forwards, records, counters } = this.node;
    const isSound = Object.values(counters).every((count) => count >= 0);
    assert(isSound, "counters are never negative", counters);
    return {
      requestsInFlight: requests.inFlight,
      conversations: conversations.size,
      calls: conversations.callsOpen,
      deadlines: deadlines.size,
      forwardsKnown: forwards.size,
      recordsBusy: records.busy,
      hints: Object.fromEntries(this.hintCounts),
      peers: this.peerHealth(),
      antiEntropy: this.parts.antiEntropy.state,
      crowdedKeys: this.completions.crowdedKeys(),
      counters: { ...counters },
    };
  }

  private peerHealth(): Record<NodeId, PeerHealth> {
    const { detector, out: { now }, peers } = this.node;
    return Object.fromEntries(
      peers.map((node) => {
        const phi = detector.phi(node, now);
        const health = {
          up: this.node.liveness.isUp(node),
          phi: Number.isFinite(phi) ? phi : null,
        };
        return [node, { ...health, cause: health.up ? null : detector.whyDown(node, now) }];
      }),
    );
  }

  private start(): void {
    const { config, node } = this;
    const { gossipDriver, handoff, antiEntropy, acts } = this.parts;
    node.removal.report();
    gossipDriver.start();
    this.parts.recoveryDriver.start();
    acts.start();
    if (config.hintedHandoff) handoff.onTick();
    if (config.reapIntervalMs !== 0) {
      const at = node.out.now + config.reapIntervalMs * MICROS_PER_MS;
      node.deadlines.add(at, { kind: "reap" });
    }
    if (config.antiEntropyIntervalMs === 0) return;
    antiEntropy.onTick();
    if (config.scrubIntervalMs !== 0) antiEntropy.onScrubTick();
  }

  /** A restore waits for every member, so one that will not come can be removed meanwhile. */
  private takesOrder(order: AdminRequest): boolean {
    if (this.restoring === null) return this.diskSuspicion === null;
    if (order.method === "membership.plan") return order.act.kind === "remove";
    return order.method !== "anti-entropy" && order.method !== "loss.accept";
  }

  private onClientRequest(id: number, request: ClientRequest | ListRequest): void {
    const invalid = validateRequest(request, this.config);
    if (invalid !== null) {
      this.node.out.refuse(id, refusal("invalid", invalid));
      return;
    }
    if (this.node.removal.isOut) {
      this.node.removal.refuse(id);
      return;
    }
    if (!this.node.requests.admit(id)) return;
    if (request.method === "list") return this.parts.listings.start(id, request);
    const origin: Origin = { kind: "client", request: id };
    if (this.node.ownership.isPrimaryOf(request.key)) {
      this.parts.coordination.start(request, origin);
    } else this.parts.forwardDriver.start(request, origin);
  }

  private onTimer(id: number): void {
    if (this.wake?.id !== id) return;
    this.wake = null;
    const { deadlines, forwards, out } = this.node;
    let due = deadlines.takeDue(out.now);
    while (due !== undefined) {
      if (this.node.removal.isOut && OWN_WORK.has(due.kind)) {
        // It rests, and goes on should it turn out to be a member after all.
        deadlines.add(out.now + REST_MS * MICROS_PER_MS, due);
        due = deadlines.takeDue(out.now);
        continue;
      }
      switch (due.kind) {
        case "forget":
          forwards.forget(due.requestId);
          break;
        case "patience":
          this.replyDispatch.onPatienceOver(due.conversation, due.endsAt);
          break;
        case "read-late":
          this.parts.reads.onLate(due.conversation);
          break;
        case "timeout":
          this.replyDispatch.onTimeout(due.conversation);
          break;
        case "gossip":
          this.parts.gossipDriver.onTick();
          break;
        case "handoff":
          this.parts.handoff.onTick();
          break;
        case "anti-entropy":
          this.parts.antiEntropy.onTick();
          break;
        case "scrub":
          this.parts.antiEntropy.onScrubTick();
          this.parts.damagedRecords.recoverAgain();
          break;
        case "reap":
          this.parts.reaping.onTick();
          break;
        case "era":
          this.parts.reaping.onEra();
          break;
        case "recovery":
          this.parts.recoveryDriver.onTick();
          break;
        case "membership":
          this.parts.acts.onTick();
          break;
        case "call-silent":
          this.replyDispatch.onCallSilent(due.conversation, due.call);
          break;
      }
      due = deadlines.takeDue(out.now);
    }
  }

  /** The host keeps one timer: at the next deadline. */
  private armTimer(): void {
    const { deadlines, out } = this.node;
    if (deadlines.next === undefined) return;
    const at = Math.max(deadlines.next, out.now);
    // A timer runs for a duration: if the clock was set meanwhile, it may ring long after its moment.
    const overdue = this.wake !== null && out.now - this.wake.at > OVERDUE_US;
    if (this.wake !== null && this.wake.at <= at && !overdue) return;
    this.wake = { id: out.timer(at), at };
  }
}
