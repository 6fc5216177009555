/**
 * Implements a Dynamo node as a pure state machine: `step` takes one event and appends the effects
 * that the host must carry out. A replica reads no clock, does no I/O, and is given its random
 * numbers. So the same code runs in a node process, in the simulator and in a browser.
 *
 * `Parts` has one object for each concern of the paper. `ReplyDispatch` routes replies and timeouts
 * to the parts, `peer_methods.ts` routes peers' calls, and `disk_handlers.ts` routes disk events.
 */
import type { Origin } from "./conversations.ts";
import type { ReplicaStats } from "./counters.ts";
import { onDiskEvent } from "./disk_handlers.ts";
import type { Due } from "./due.ts";
import type { Membership } from "./membership/membership.ts";
import type { MembershipState } from "./membership/membership_state.ts";
import { NodeContext } from "./node_context.ts";
import { Parts } from "./parts.ts";
import { answerPeer } from "./peer_methods.ts";
import { intervalUsOf, phasesOf } from "./phases.ts";
import { statsOf } from "./replica_stats.ts";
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
import type { Versioning } from "./versions/versions.ts";

/** A timer that is more overdue than this is set again, because the clock may have jumped. */
const OVERDUE_US = 50_000;

/** The periodic work that pauses while the node is removed or its disk may not be used. */
const OWN_WORK: ReadonlySet<Due["kind"]> = new Set<Due["kind"]>([
  "gossip",
  "handoff",
  "anti-entropy",
  "scrub",
  "reap",
]);
export const REST_MS = 1_000;

export class Replica {
  readonly initialConfig: InitialClusterConfig;
  private readonly node: NodeContext;
  private readonly parts: Parts;
  private readonly replyDispatch: ReplyDispatch;
  private readonly completions: StorageCompletions;
  private wake: { readonly id: number; readonly at: Micros } | null = null;

  /** `rules` overrides the configured versioning, so that the simulator can run broken rules. */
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

  /** This node's current view of the ring and of each range's owners. */
  get ring(): Ring {
    return this.node.ring;
  }

  get membership(): Membership {
    return this.node.membership;
  }

  /** Handles one event at `now`, and pushes to `effects` what the host must do, in order. */
  step(now: Micros, event: Event, effects: EffectSink): void {
    const { out } = this.node;
    out.open(now, effects);
    switch (event.kind) {
      case "start":
        this.node.census.start(event.hasRecords === true);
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
    this.node.recordWindow.giveTurns();
    this.armTimer();
    out.close();
  }

  /** False while clients wait for peers to check the disk. A ready node may still refuse them. */
  get isReady(): boolean {
    return this.node.recovery.isReady;
  }

  /**
   * Why the node serves nothing, if it waits for a restore or its disk seems outdated; else null.
   * The node emits the observation `disk-outdated` if it decides that the disk must not be used.
   */
  get diskSuspicion(): string | null {
    return this.node.recovery.suspicion;
  }

  /** True while the roll call is under way, in which this node asks all peers about its disk. */
  get awaitsPeers(): boolean {
    return this.node.recovery.rollCall.isUnderWay;
  }

  /** The name of the restore from snapshots that this node waits for; null if there is none. */
  get restoring(): string | null {
    return this.node.recovery.restoring;
  }

  /** The name of the last restore from snapshots that this node refused to join; null if none. */
  get missedRestore(): string | null {
    return this.parts.recoveryDriver.restore.missed;
  }

  /** True if the peer may not read this node's records yet, because the disk may be outdated. */
  withholdsFrom(peer: NodeId): boolean {
    return this.node.recovery.withholdsFrom(peer);
  }

  /** Why the replica forbids an export of its disk, as when it may hold deleted values; or null. */
  get whyDiskWithheld(): string | null {
    const { removal, recovery, self } = this.node;
    return removal.whyRefused(null)?.message ??
      (recovery.withholdsFrom(self)
        ? `${self} does not know yet whether its disk is up to date`
        : null);
  }

  /**
   * The starts of this node's ranges that seem lost: the disk is trusted for reads of them, but has
   * never had all their data (`recovery/holdings.ts`).
   */
  get lostRanges(): Position[] {
    // A node that awaits a restore from snapshots has yet to copy its ranges: none counts as lost.
    return this.restoring === null ? this.parts.recoveryDriver.copying.lost : [];
  }

  /** True if this node may hold keys of ranges that it is about to own or has handed over. */
  get movesKeys(): boolean {
    return this.parts.acts.movesKeys;
  }

  /**
   * The ranges that this node owns and has not fenced (stopped serving), if its disk is trusted for
   * reads of them and counts as having had all their data. The disk may still lack some writes.
   */
  get completeRanges(): Interval[] {
    const { ring, membership, ownership, recovery, self } = this.node;
    if (!recovery.knowsItsRanges) return [];
    return ring.rangesOf(self)
      .filter((range) => !membership.isFenced(range) && ownership.isRangeTrusted(range))
      .map((range) => ring.range(range))
      .filter(({ start }) => !recovery.holdings.wasNeverComplete(start))
      .map(({ start, end }) => ({ start, end }));
  }

  /** The membership as it is saved on the disk. Only this view may be sent to other nodes. */
  get durableMembership(): MembershipState {
    return this.node.registry.durable.state;
  }

  requestsUnderWay(now: Micros): RequestProgress[] {
    return this.node.requests.underWay(now);
  }

  /** This node's present start and disk state, as it reports them to its peers. */
  get life(): Life {
    return this.parts.recoveryDriver.disk.life;
  }

  /** Returns the peer's last start and disk state that this node has recorded, or null. */
  remembers(peer: NodeId): Life | null {
    return this.node.lives.of(peer);
  }

  /** The state of this node's recovery: whether its disk is settled, and what it waits for. */
  get recovery(): RecoveryState {
    return this.parts.recoveryDriver.state;
  }

  /** The number of missing disks that counts as a possible loss of writes. */
  get smallestW(): number {
    return this.node.recovery.doubts.smallestW(this.node.peers);
  }

  /** True if gossip says that the peer's disk is being refilled. */
  isRefilling(peer: NodeId): boolean {
    return this.parts.gossipDriver.statusOf(peer) === "recovering";
  }

  /** True if `peer` is another member, and this node believes that it is down. */
  suspects(peer: NodeId): boolean {
    return this.node.peers.includes(peer) && !this.node.liveness.isUp(peer);
  }

  /** The number of hints that this node holds for each target. */
  get hintCounts(): [NodeId, number][] {
    const { hints } = this.node;
    return hints.targets().map((node) => [node, hints.countFor(node)]);
  }

  /** Returns the latest known heartbeat of a peer or of this node; 0 if none is known. */
  heartbeatOf(node: NodeId): number {
    return this.parts.gossipDriver.heartbeatOf(node);
  }

  /** True if this node neither works on nor waits for membership changes, cleanup or recovery. */
  get isAtRest(): boolean {
    return this.parts.acts.isAtRest && this.parts.recoveryDriver.isAtRest;
  }

  get isReaping(): boolean {
    return this.parts.reaping.hasRounds;
  }

  /** Names, unique in a boot, of open requests, peer exchanges, tree checks and reaping scans. */
  get workUnderWay(): string[] {
    const { conversations, trees } = this.node;
    const scans = [trees.checkScan, this.parts.reaping.scan].filter((id) => id !== null);
    return [
      ...conversations.all.map(({ coordinator: { kind, id } }) => `conversation ${id} (${kind})`),
      ...scans.map((id) => `scan ${id}`),
    ];
  }

  /** The number of requests from this node's own clients that are admitted and not yet answered. */
  get requestsInFlight(): number {
    return this.node.requests.inFlight;
  }

  /** How many client requests may be in progress at once. The limit can fall while ranges move. */
  get requestsLimit(): number {
    return Math.min(this.config.requestsMax, this.node.requests.transferShare.limit);
  }

  get conversationsOpen(): number {
    return this.node.conversations.size;
  }

  /** The Merkle trees of this node's ranges. Callers must not change them. */
  get trees(): Pick<TreeKeeper, "ready" | "isSure" | "ranges" | "tree"> {
    return this.node.trees;
  }

  /**
   * False for two kinds of records that Merkle trees omit: tombstones that are marked for reaping,
   * and the empty records that stand for lost ones.
   */
  isCompared(record: StoredRecord): boolean {
    return this.node.tombstones.visible([record]).includes(record);
  }

  /** Returns statistics for operators and checkers. The cost grows with the number of peers. */
  stats(): ReplicaStats {
    return statsOf(this.parts, this.completions);
  }

  private start(): void {
    const { config, node } = this;
    const { gossipDriver, handoff, antiEntropy, acts } = this.parts;
    node.removal.report();
    node.clocks.resume();
    const phases = phasesOf(node.boot, node.random);
    gossipDriver.start(phases.gossip);
    this.parts.recoveryDriver.start();
    acts.start();
    if (config.hintedHandoff) handoff.onTick(phases.handoff);
    if (config.reapIntervalMs !== 0) {
      const at = node.out.now + intervalUsOf(config.reapIntervalMs, phases.reap);
      node.deadlines.add(at, { kind: "reap" });
    }
    if (config.antiEntropyIntervalMs === 0) return;
    antiEntropy.turns.turn = phases.turn;
    antiEntropy.onTick(phases.antiEntropy);
    if (config.scrubIntervalMs !== 0) antiEntropy.onScrubTick(phases.scrub);
  }

  /**
   * False if a restore from snapshots, or a disk that seems outdated, rules out an operator's
   * request. A restore waits for all members, so meanwhile the operator must be able to remove one
   * that will never start.
   */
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
        // Postpone the work instead of dropping it, because the node may take part again later.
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
        case "census":
          this.node.census.resume();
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

  /** Sets the host's only timer to the next deadline, unless the timer already fires by then. */
  private armTimer(): void {
    const { deadlines, out } = this.node;
    if (deadlines.next === undefined) return;
    const at = Math.max(deadlines.next, out.now);
    // A host's timer measures a duration. If the clock jumps forward, the timer fires long after
    // its deadline, so an overdue timer is replaced.
    const overdue = this.wake !== null && out.now - this.wake.at > OVERDUE_US;
    if (this.wake !== null && this.wake.at <= at && !overdue) return;
    this.wake = { id: out.timer(at), at };
  }
}
