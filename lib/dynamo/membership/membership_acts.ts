/**
 * Carries out explicit membership changes (SOSP 2007, section 4.8.1). An operator first asks for a
 * plan, which shows what would move, and then commits the plan. The commit is refused if this node
 * has learned in between of a change to the members or their tokens.
 *
 * This class also runs the *tick*, a timer that drives the moving of ranges and the dropping of
 * orphaned copies. The tick fires every `moveTickMs`, and stops when no such work is left.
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

/** The most plans that can wait for a commit. A further plan replaces the oldest. */
const DRAFTS_MAX = 16;

export class MembershipActs {
  private readonly drafts = new Map<string, Draft>();
  private plans = 0;
  private isTicking = false;
  private tickDueAt = 0;
  /**
   * This node's membership entry as `stayUntilDone` last saw it. That method compares it with the
   * present entry, to notice a status `left` that this node did not set. `leaveWhenDone` therefore
   * updates the field when the node really leaves.
   */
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

  // An operator's requests ------------------------------------------------------------------------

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
    // Validate the membership change again, because a node that is to be removed may have come back
    // up. If the validation throws, the plan is kept, so that the operator can retry the commit.
    this.draft(draft.plan.act, planId);
    this.drafts.delete(planId);
    const { change, plan } = draft;
    const to = this.concerned(draft);
    node.registry.learn(change, { kind: "respond", request, reply: { status: "committed", plan } });
    // A removal is spread with the whole view. A new member that heard of the removal but not of
    // earlier moves could conclude that a range has no owner left, although the range has moved.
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

  /** Lists each range's next move. The progress is known only for ranges that this node copies. */
  transfers(): TransfersState {
    const { node } = this;
    const { ring, membership } = node;
    const own = new Map(this.rangeReceiver.current.map((transfer) => [transfer.start, transfer]));
    return {
      members: membership.entries().map(({ member, memberStatus }) => ({
        ...member,
        memberStatus,
      })),
      left: ring.steps.length,
      moves: ring.steps.map(({ range, sender, receiver }) => {
        const transfer = own.get(ring.range(range).start);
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

  /** True if this node may hold keys of ranges that it is about to own, or has handed over. */
  get movesKeys(): boolean {
    const { ring, self } = this.node;
    return this.keepsMovedRanges || ring.steps.some(({ receiver }) => receiver === self);
  }

  /**
   * True if this node may still hold copies of ranges that it has handed over. Under the initial
   * membership it has handed over none, so orphaned copies, such as a stand-in's, do not count.
   */
  private get keepsMovedRanges(): boolean {
    return !this.node.membership.isInitial && !this.orphanedReplicas.isClean;
  }

  // The timer for moves and cleanup ---------------------------------------------------------------

  start(): void {
    this.stayUntilDone();
    if (!this.node.membership.isInitial || !this.orphanedReplicas.isClean) this.wake();
  }

  /** Starts the tick that drives moves and cleanup, unless it is already running. */
  wake(): void {
    if (this.isTicking) return;
    this.isTicking = true;
    this.schedule();
  }

  /**
   * Begins to offer each record on this disk to its owners, at most once per start of the node.
   * Later calls return true once the owners have confirmed all records.
   */
  offerRecords(): boolean {
    this.wake();
    return this.orphanedReplicas.offerAll();
  }

  onRing(): void {
    this.stayUntilDone();
    this.wake();
  }

  /**
   * Changes this node's status from `left` back to `leaving` if the node may still hold data. Only
   * a node itself can know that it has handed everything over. But the entry of an earlier node
   * with the same id can win over its own entry:
   *
   * 1. n3 leaves, and its entry becomes `left`.
   * 2. A new n3 becomes active. Either a member that has not heard of the first n3 admits it, or it
   *    starts on an empty disk and takes itself for the initial member.
   * 3. The new n3 stores writes, and then gossip brings the `left` entry with its higher version.
   *
   * The new n3 may hold the only copies of keys, so it must hand them over before it goes.
   */
  private stayUntilDone(): void {
    const { membership, recovery, registry, ring, self, boot, peers } = this.node;
    const earlier = this.ownEntry;
    const entry = this.ownEntry = membership.entry(self);
    // While this node waits for a restore from snapshots, it keeps the status `left`. The members
    // do not poll a node that has left, so they would not hear that it is leaving again.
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
   * Reassigns the tokens of leaving or former members, or gives tokens to a member that has none.
   * This node acts only if it has the lowest id of the members that seem up and are not leaving.
   */
  private amend(): void {
    const { node } = this;
    if (node.membership.isSound) return;
    if (node.membership.staying().find((id) => node.liveness.isUp(id)) !== node.self) return;
    const state = amendment(node.membership, node.config.tokensPerNode);
    node.registry.learn(state, { kind: "spread", state, to: [...node.peers] });
  }

  /**
   * True if this node is leaving and holds no token. If all members were told to leave, at least
   * one of them keeps tokens, and so stays.
   */
  private get isLeaving(): boolean {
    const { membership, ring, self } = this.node;
    return membership.memberStatus(self) === "leaving" &&
      ring.state.tokens.every(({ owner }) => owner !== self);
  }

  /**
   * True if this node or its data directory was removed, or if the node has nothing to wait for: no
   * token to assign, no range to move or join, no range closed to requests, no orphaned copy to
   * look for or drop, and no leave to finish.
   */
  get isAtRest(): boolean {
    const { node } = this;
    if (node.removal.isRemoved) return true;
    return node.membership.isSound && node.ring.steps.length === 0 &&
      !this.registerWriter.mayJoin &&
      this.orphanedReplicas.isClean && !node.membership.hasFences && !this.isLeaving;
  }

  /** The number of hints that this node holds, including those that it is still storing. */
  private get hints(): number {
    return this.node.hints.total + this.node.records.hintsBeingStored;
  }

  /**
   * Marks this leaving node as `left` once it owns no range, and has handed over its hints and
   * orphaned copies. From then on the node accepts no hints. The node also waits while a register
   * writer may have made it an owner without its knowledge (`Membership.mayOwnUnheard`,
   * `RegisterWriter.isKnownTo`).
   *
   * The node may be switched off as soon as its peers know that it has left, and it may be the only
   * node with the latest registers of its former ranges. So it announces its status in rounds of
   * gossip, which also carry every register that the peer lacks.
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
