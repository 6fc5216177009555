/**
 * Explicit membership changes (SOSP 2007, section 4.8.1): first a plan, which shows what
 * would move, then a commit, which is refused if the membership has changed in between.
 */
import type { GossipDriver } from "../gossip/gossip_driver.ts";
import type { NodeContext } from "../node_context.ts";
import type { MembershipOrder, TransfersState } from "../types/admin.ts";
import { refusal } from "../types/errors.ts";
import { MICROS_PER_MS } from "../types/ids.ts";
import type { MembershipAct } from "../types/membership_plan.ts";
import { ActError, amendment, type Draft, draftOf } from "./membership_plan.ts";
import type { MemberEntry } from "./membership_state.ts";
import type { OrphanedReplicas } from "./orphaned_replicas.ts";
import type { RangeReceiver } from "./range_receiver.ts";
import type { RangeSender } from "./range_sender.ts";
import type { RegisterWriter } from "./register_writer.ts";

/** Plans that may wait for a commit; past it the oldest is forgotten. */
const DRAFTS_MAX = 16;

export class MembershipActs {
  private readonly drafts = new Map<string, Draft>();
  private plans = 0;
  private isTicking = false;
  private tickDueAt = 0;
  /** This node's entry before the last change of the ring. */
  private ownEntry: MemberEntry | undefined;

  constructor(
    private readonly node: NodeContext,
    private readonly gossipDriver: GossipDriver,
    private readonly rangeReceiver: RangeReceiver,
    private readonly rangeSender: RangeSender,
    private readonly registerWriter: RegisterWriter,
    private readonly orphanedReplicas: OrphanedReplicas,
  ) {
    this.ownEntry = node.membership.entry(node.self);
  }

  // Orders ----------------------------------------------------------------------------------------

  onOrder(request: number, order: MembershipOrder): void {
    try {
      if (order.method === "membership.plan") this.plan(request, order.act);
      else if (order.method === "membership.commit") this.commit(request, order.planId);
      else this.node.out.respond(request, { status: "transfers", ...this.transfers() });
    } catch (error) {
      if (!(error instanceof ActError)) throw error;
      this.node.out.refuse(request, refusal("act-refused", error.message));
    }
  }

  private plan(request: number, act: MembershipAct): void {
    const { node } = this;
    const planId = `${node.self}-${node.boot.incarnation}-${++this.plans}`;
    const draft = this.draft(act, planId);
    const [oldest] = this.drafts.keys();
    if (this.drafts.size >= DRAFTS_MAX && oldest !== undefined) this.drafts.delete(oldest);
    this.drafts.set(planId, draft);
    node.out.respond(request, { status: "plan", plan: draft.plan });
  }

  private draft(act: MembershipAct, planId: string): Draft {
    const { node } = this;
    const { n, r, w, tokensPerNode, gossipIntervalMs } = node.config;
    if (gossipIntervalMs === 0) {
      throw new ActError(`Cannot ${act.kind} while gossip is off: gossipIntervalMs is 0`);
    }
    if (!node.membership.isActive(node.self)) {
      throw new ActError(`Cannot ${act.kind} through '${node.self}', which is not a member itself`);
    }
    const around = {
      membership: node.membership,
      n,
      tokensPerNode,
      quorum: Math.max(r, w),
      isUp: (id: string) => node.liveness.isUp(id),
      isRecovering: (id: string) =>
        id === node.self
          ? node.recovery.cause !== null
          : this.gossipDriver.statusOf(id) === "recovering",
      dataIdOf: (id: string) => this.gossipDriver.dataIdOf(id),
    };
    return draftOf(act, planId, around);
  }

  private commit(request: number, planId: string): void {
    const { node } = this;
    const draft = this.drafts.get(planId);
    if (draft === undefined) {
      const message =
        `${node.self} has no plan '${planId}': a plan is committed at the node that made it`;
      node.out.refuse(request, refusal("unknown-plan", message));
      return;
    }
    if (draft.basis !== node.membership.planVersion) {
      this.drafts.delete(planId);
      const message = `The membership has changed since plan '${planId}' was made: make a new plan`;
      node.out.refuse(request, refusal("ring-moved", message));
      return;
    }
    // Whether the node is up may have changed since the plan was made: then this throws. The plan
    // stays, because that belief may change again.
    this.draft(draft.plan.act, planId);
    this.drafts.delete(planId);
    const { change, plan } = draft;
    const to = this.concerned(draft);
    node.registry.learn(change, { kind: "respond", request, reply: { status: "committed", plan } });
    // A newcomer that knew of a removal but not of earlier moves would take ranges for ownerless.
    const removes = plan.act.kind === "remove" || plan.act.kind === "replace";
    node.registry.afterwards({
      kind: "spread",
      state: removes ? node.membership.state() : change,
      to,
    });
  }

  private concerned({ change }: Draft): string[] {
    const { node } = this;
    return [...new Set([...change.members.map(({ member }) => member.id), ...node.peers])];
  }

  /** How far the moves have come, as far as this node knows. */
  transfers(): TransfersState {
    const { node } = this;
    const { ring, membership } = node;
    const own = new Map(this.rangeReceiver.current.map((transfer) => [transfer.range, transfer]));
    return {
      members: membership.entries().map(({ member, memberStatus }) => ({
        ...member,
        memberStatus,
      })),
      left: ring.steps.length,
      moves: ring.steps.map(({ range, sender, receiver }) => {
        const transfer = own.get(range);
        const place = { range, start: ring.range(range).start, epoch: ring.epochOf(range) };
        const move = { ...place, from: sender, to: receiver };
        return transfer === undefined
          ? { ...move, phase: "waiting" as const, keys: 0 }
          : { ...move, phase: transfer.phase, keys: transfer.keys };
      }),
      orphanedReplicas: this.keepsMovedRanges,
      hints: this.hints,
    };
  }

  /** Whether this node may have keys of ranges that it is about to own, or has handed over. */
  get movesKeys(): boolean {
    const { ring, self } = this.node;
    return this.keepsMovedRanges || ring.steps.some(({ receiver }) => receiver === self);
  }

  /** While no range has ever moved, orphaned copies are a stand-in's, and no transfer waits for them. */
  private get keepsMovedRanges(): boolean {
    return !this.node.membership.isInitial && !this.orphanedReplicas.isClean;
  }

  // Ticks -----------------------------------------------------------------------------------------

  start(): void {
    this.stayUntilDone();
    if (!this.node.membership.isInitial || !this.orphanedReplicas.isClean) this.wake();
  }

  /** Starts the ticks unless they run. */
  wake(): void {
    if (this.isTicking) return;
    this.isTicking = true;
    this.schedule();
  }

  /** Has every record of this disk offered to its owners. True once they all have confirmed. */
  offerRecords(): boolean {
    this.wake();
    return this.orphanedReplicas.offerAll();
  }

  onRing(): void {
    this.stayUntilDone();
    this.wake();
  }

  /**
   * Only a node itself can tell that it has left. But the entry of an earlier node with its id can win
   * over its own, if the member that admitted it had not heard of that one, or if it has served on an
   * empty disk before any peer told it. It may hold the only copies of keys, so it goes on as a leaving
   * one until it has handed them over.
   */
  private stayUntilDone(): void {
    const { membership, recovery, registry, ring, self, boot, peers } = this.node;
    const earlier = this.ownEntry;
    const entry = this.ownEntry = membership.entry(self);
    // During a restore, members ask no node that has left. They would not hear that it is leaving again.
    if (entry?.memberStatus !== "left" || recovery.restoring !== null) return;
    const wasOwn = earlier?.memberStatus !== "left" && earlier?.member.dataId === boot.dataId;
    const hasServed = (earlier?.memberStatus === "member" || earlier?.memberStatus === "leaving") &&
      recovery.isReady;
    if (!wasOwn && !hasServed && ring.rangesOf(self).length === 0) return;
    const member = wasOwn ? earlier.member : entry.member;
    const leaving = {
      ...entry,
      member,
      memberStatus: "leaving" as const,
      version: entry.version + 1,
    };
    const state = { members: [leaving], tokens: [], registers: [] };
    registry.learn(state, { kind: "spread", state, to: [...peers] });
  }

  private schedule(): void {
    const { node } = this;
    this.tickDueAt = node.out.now + node.knobs.moveTickMs * MICROS_PER_MS;
    node.deadlines.add(this.tickDueAt, { kind: "membership" });
  }

  onTick(): void {
    const { node } = this;
    if (node.registry.isBehind) node.registry.save();
    if (!node.removal.isOut && node.recovery.knowsItsRanges) {
      const { rangeSender, registerWriter } = this;
      registerWriter.makeStepsWithoutReceiver((step) => rangeSender.onStepWithoutReceiver(step));
      rangeSender.onTick();
      registerWriter.joinRanges();
      this.rangeReceiver.onTick();
      this.orphanedReplicas.onTick();
      this.amend();
      this.leaveWhenDone();
    }
    this.isTicking = !this.isAtRest;
    const { transferShare, inFlight } = node.requests;
    if (!this.isTicking || node.ring.steps.length === 0) transferShare.release();
    else transferShare.onTick(node.out.now - this.tickDueAt, inFlight);
    if (this.isTicking) this.schedule();
  }

  /**
   * Reassigns tokens that two concurrent changes have left wrong. Only the first staying member
   * that is up does it.
   */
  private amend(): void {
    const { node } = this;
    if (node.membership.isSound) return;
    if (node.membership.staying().find((id) => node.liveness.isUp(id)) !== node.self) return;
    const state = amendment(node.membership, node.config.tokensPerNode);
    node.registry.learn(state, { kind: "spread", state, to: [...node.peers] });
  }

  /**
   * Whether this node is leaving and may go. If all members were told to leave, one keeps its tokens
   * and stays.
   */
  private get isLeaving(): boolean {
    const { membership, ring, self } = this.node;
    return membership.memberStatus(self) === "leaving" &&
      ring.state.tokens.every(({ owner }) => owner !== self);
  }

  /** Whether nothing is left to move, to fence or to drop. */
  get isAtRest(): boolean {
    const { node } = this;
    if (node.removal.isRemoved) return true;
    return node.membership.isSound && node.ring.steps.length === 0 &&
      !this.registerWriter.mayJoin &&
      this.orphanedReplicas.isClean && !node.membership.hasFences && !this.isLeaving;
  }

  /** Records that this node keeps for others, or has accepted and is about to. */
  private get hints(): number {
    return this.node.hints.total + this.node.records.hintsBeingStored;
  }

  /**
   * Marks this node as left once it owns no range, and its hints and orphaned copies are handed over.
   * From then on it accepts no hints. A register writer may have made it an owner, and the answer may be
   * under way or lost: then it has to hear of that first.
   *
   * It may be switched off as soon as its peers know, and may be the only one that knows who owns its
   * ranges now. So nobody hears the one without the other.
   */
  private leaveWhenDone(): void {
    const { node } = this;
    const { membership, ring } = node;
    if (!this.isLeaving || this.hints > 0 || !this.orphanedReplicas.isClean) return;
    if (this.rangeReceiver.current.length > 0 || !this.registerWriter.isKnownTo(node.peers)) return;
    for (const range of ring.ranges) {
      if (ring.primaries(range).includes(node.self) || membership.mayOwnUnheard(range)) return;
    }
    const entry = membership.entry(node.self) as MemberEntry;
    const left = { ...entry, memberStatus: "left" as const, version: entry.version + 1 };
    const state = { members: [left], tokens: [], registers: [] };
    this.ownEntry = left;
    node.registry.learn(state, { kind: "gossip", to: [...node.peers] });
  }
}
