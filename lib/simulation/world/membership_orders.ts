/**
 * Makes membership changes in a simulated cluster, as an operator would. One running member after another
 * is asked to plan and commit the change, until one commits it or it is no longer possible.
 */
import { afterRefusal, isMemberFor } from "../../dynamo/membership/act_refusals.ts";
import { compareEntries } from "../../dynamo/membership/membership.ts";
import type { MemberEntry } from "../../dynamo/membership/membership_state.ts";
import type { AdminReply, AdminRequest } from "../../dynamo/types/admin.ts";
import type { Member, MemberStatus, NodeId } from "../../dynamo/types/ids.ts";
import { pick } from "../../dynamo/types/random.ts";
import type { SeededRandom } from "../../random/seeded.ts";
import { US_PER_MS } from "../../faults/link_rules.ts";
import type { SimulatedDisk } from "./disk.ts";
import type { Machine } from "./machine.ts";
import { runningOf } from "./running.ts";
import type { Requested, World } from "./world.ts";
import { copyFields } from "../../copy_fields.ts";

/** The time between two attempts, and the most attempts for one change. */
const RETRY_MS = 100;
const TRIES_MAX = 400;
/** How long to wait for a member's answer. */
const ANSWER_TIMEOUT_MS = 5_000;

interface Order extends Requested {
  readonly tries: number;
  /** The current attempt. Answers to earlier ones are ignored. */
  readonly attempt: number;
  /** The machine that was asked. */
  readonly asked: number;
}

export class MembershipOrders {
  private readonly open = new Map<number, Order>();
  /** Ended removals of destroyed machines, by node. */
  private readonly removals = new Map<NodeId, Requested>();
  private orders = 0;
  private attempts = 0;

  constructor(private readonly random: SeededRandom) {}

  clone(): MembershipOrders {
    return copyFields<MembershipOrders>(this, new MembershipOrders(this.random));
  }

  /** Whether all changes are decided. */
  get isIdle(): boolean {
    return this.open.size === 0;
  }

  /** Requests a change until it is decided. */
  request(world: World, order: Requested): void {
    const id = ++this.orders;
    this.open.set(id, { ...order, tries: 0, attempt: 0, asked: 0 });
    this.ask(world, id);
  }

  /** Asks again, unless the attempt has been answered. */
  retry(world: World, id: number, attempt: number): void {
    if (this.open.get(id)?.attempt === attempt) this.ask(world, id);
  }

  private ask(world: World, id: number): void {
    const order = this.open.get(id);
    if (order === undefined) return;
    const { act } = order;
    if (order.tries >= TRIES_MAX) {
      this.drop(world, id);
      return;
    }
    const target = act.kind === "join" ? act.member.id : act.node;
    const members = world.machines.filter(({ id, replica }) =>
      id !== target && replica?.membership.isActive(id) === true && !isFormerMember(world, id) &&
      // A snapshot may be of a node that has left since. It knows once all that can come have come.
      (replica.restoring === null ||
        replica.recovery.waitingFor.every((peer) => world.machine(world.indexOf(peer)).isGone))
    );
    const attempt = ++this.attempts;
    const asked = members.length === 0 ? null : pick(this.random, members);
    const tries = order.tries + 1;
    this.open.set(id, { ...order, tries, attempt, asked: asked?.index ?? -1 });
    if (asked !== null) this.send(world, asked, id, { method: "membership.plan", act });
    const at = world.now + (asked === null ? RETRY_MS : ANSWER_TIMEOUT_MS) * US_PER_MS;
    world.schedule(at, { kind: "order", order: id, attempt });
  }

  private send(world: World, machine: Machine, order: number, request: AdminRequest): void {
    const { attempt } = this.open.get(order) as Order;
    const event = { kind: "admin", id: world.router.nextId(), request } as const;
    const route = { kind: "order", order, attempt } as const;
    // Scheduled, not called: the member may be in the middle of the step that answers.
    const { index: node, boot } = machine;
    world.schedule(world.now, { kind: "arrival", node, boot, event, route, ready: false });
  }

  /**
   * Removes nodes once more whose removal is lost. It is committed when it is on one disk. That disk may be
   * destroyed before its node has told another, and the node's return, committed at the same time, may be
   * newer. Then all take the dead node for a member, and its ranges cannot move. An operator sees it in the
   * list of members.
   */
  repeatLost(world: World): void {
    // A running node may also have been removed by an order whose answer was lost.
    for (const { id, index, replica } of world.machines) {
      const isOut = replica?.membership.memberStatus(id) === "removed" &&
        isKnownAsRemoved(world, id);
      if (isOut) world.driver.witness?.disowned?.(index, world.now);
    }
    for (const [node, order] of this.removals) {
      const isDead = world.machine(world.indexOf(node)).isGone;
      if (
        isDead && isMemberFor(order.act, latestStatus(world, node)) && !this.isBeingRemoved(node)
      ) {
        this.request(world, order);
      }
    }
  }

  /** The node has left for good. If all who knew of that lose their disks, it is removed. */
  onSwitchedOff(node: NodeId, fault: number): void {
    this.removals.set(node, { act: { kind: "remove", node, force: true }, fault });
  }

  /** Whether an open change removes or replaces this node. */
  isBeingRemoved(node: NodeId): boolean {
    return [...this.open.values()].some(({ act }) =>
      (act.kind === "remove" || act.kind === "replace") && act.node === node
    );
  }

  /** A destroyed machine runs again before its node is removed, so the removal may name its new disk. */
  onRebuilt(world: World, node: NodeId): void {
    for (const [id, { act }] of this.open) {
      if ("node" in act && act.node === node) this.forgetDirectory(world, id, node);
    }
  }

  /** The order will not name the directory that was destroyed with the node's machine. */
  private forgetDirectory(world: World, id: number, node: NodeId): void {
    const { removedDataId, ...order } = this.open.get(id) as Order;
    if (removedDataId === undefined) return;
    world.driver.witness?.removalFailed?.(node, removedDataId);
    this.open.set(id, order);
  }

  /** Whether an open change lets this node join. */
  isJoining(node: NodeId): boolean {
    return [...this.open.values()].some(({ act }) =>
      (act.kind === "join" || act.kind === "replace") && act.member.id === node
    );
  }

  /** Gives up a change. A node that should have been removed starts again with an empty disk. */
  private drop(world: World, id: number): void {
    const order = this.open.get(id);
    this.open.delete(id);
    if (order === undefined) return;
    const { act, isAlive } = order;
    if (act.kind !== "remove" && act.kind !== "replace") return;
    world.unshare();
    const machine = world.machine(world.indexOf(act.node));
    const isRemoved = isKnownAsRemoved(world, act.node);
    if (isRemoved && isAlive) this.onRemoved(world, machine, order);
    // Another order may remove the destroyed machine. If that removal is lost, this one is repeated.
    if (!isAlive && !this.removals.has(act.node)) this.removals.set(act.node, order);
    if (isRemoved || this.isBeingRemoved(act.node)) return;
    const destroyedBy = !isAlive ? order : machine.isGone ? this.removals.get(act.node) : undefined;
    if (destroyedBy?.removedDataId !== undefined) {
      world.driver.witness?.removalFailed?.(machine.id, destroyedBy.removedDataId);
    }
    if (machine.isUp) return;
    machine.isGone = false;
    world.processes.start(machine);
  }

  /**
   * The cluster refused the node's old disk, so it joins with an empty one: on another machine, if its
   * own was destroyed since the join was ordered.
   */
  private joinEmpty(world: World, member: Member, fault: number): void {
    world.unshare();
    const machine = world.machine(world.indexOf(member.id));
    if (machine.isUp) world.processes.stop(machine, 0);
    machine.wipe(world.processes.diskWatcher(machine));
    machine.isGone = false;
    world.processes.start(machine);
    this.request(world, { act: { kind: "join", member, ...machine.disk.directory }, fault });
  }

  /** The member has answered; null if it went down before. */
  answered(world: World, id: number, attempt: number, reply: AdminReply | null): void {
    const order = this.open.get(id);
    if (order === undefined || order.attempt !== attempt) return;
    if (reply?.status === "plan") {
      // A real member calls the newcomer, and would not admit one whose machine is destroyed.
      if ("member" in order.act && world.machine(world.indexOf(order.act.member.id)).isGone) {
        return this.drop(world, id);
      }
      const machine = world.machine(order.asked);
      const { planId } = reply.plan;
      if (order.isAlive && order.act.kind === "remove") {
        const { id: node, disk } = world.machine(world.indexOf(order.act.node));
        const removedDataId = isKnownDirectory([machine], node, disk) ? disk.dataId : undefined;
        this.open.set(id, { ...order, removedDataId });
      }
      if (order.act.kind === "remove" || order.act.kind === "replace") {
        const removal = { node: order.act.node, peer: machine.id, at: world.now };
        world.driver.witness?.faults?.entries.push({ kind: "removal", ...removal });
        if (!order.isAlive && hasLostDirectory(world, machine, removal.node, order)) {
          this.forgetDirectory(world, id, removal.node);
        }
      }
      this.send(world, machine, id, { method: "membership.commit", planId });
    } else if (reply?.status === "committed") {
      const { act } = order;
      world.faults.tally.tookEffect(order.fault);
      this.open.delete(id);
      // The node may run again after an earlier change that was not possible.
      if (act.kind === "remove" || act.kind === "replace") {
        world.unshare();
        this.onRemoved(world, world.machine(world.indexOf(act.node)), order);
      } else if (act.kind === "join") {
        world.driver.witness?.joined?.(world.indexOf(act.member.id), order.asked, world.now);
      }
    } else this.refused(world, id, order, reply);
  }

  private onRemoved(world: World, machine: Machine, order: Order): void {
    const { driver: { witness }, now } = world;
    // Before a slow member has answered, the node may have been let in again.
    if (isKnownAsRemoved(world, machine.id)) {
      if (order.isAlive) witness?.disowned?.(machine.index, now);
      else world.processes.destroy(machine);
    }
    if (!order.isAlive) this.removals.set(machine.id, order);
    if (order.removedDataId !== undefined) {
      witness?.removedWith?.(machine.id, order.removedDataId);
    }
  }

  private refused(world: World, id: number, order: Order, reply: AdminReply | null): void {
    const { act, attempt, isAlive } = order;
    if (isAlive && world.faults.isClosed) {
      // Nothing hides the node from the members any more.
      this.drop(world, id);
      return;
    }
    const refusal = reply?.status === "error" ? reply.error : null;
    const target = act.kind === "join" ? act.member.id : act.node;
    const isMember = isMemberFor(act, latestStatus(world, target));
    switch (afterRefusal(act, refusal, isMember)) {
      case "ask-again":
        world.schedule(world.now + RETRY_MS * US_PER_MS, { kind: "order", order: id, attempt });
        break;
      case "give-up":
        this.drop(world, id);
        break;
      case "join-empty":
        this.drop(world, id);
        if (act.kind === "join") this.joinEmpty(world, act.member, order.fault);
    }
  }
}

/**
 * Whether a member has used the directory, and the others of these running nodes know it as that
 * member's. A removal cannot name a directory that was put in place unnoticed: only its era keeps that one out.
 */
export function isKnownDirectory(
  machines: readonly Machine[],
  id: NodeId,
  disk: SimulatedDisk,
): boolean {
  const views = machines.filter((machine) => machine.id !== id).map((machine) =>
    directoriesKnown(machine, id)
  ).filter((ids) => ids !== null);
  return disk.state !== null && views.length > 0 && views.every((ids) => ids.includes(disk.dataId));
}

/** The directories of the node that the machine knows of; null if it does not know the node. */
function directoriesKnown({ replica }: Machine, id: NodeId): (string | undefined)[] | null {
  const entry = replica?.membership.entry(id);
  if (entry === undefined) return null;
  return [entry.member.dataId, replica?.remembers(id)?.dataId, ...entry.removedData ?? []];
}

/** Whether the member that commits a removal has got another disk, which does not know the node's directory. */
function hasLostDirectory(world: World, member: Machine, id: NodeId, order: Order): boolean {
  const entries = world.driver.witness?.faults?.entries ?? [];
  return entries.some(({ kind, node }) => kind === "swap" && node === member.id) &&
    directoriesKnown(member, id)?.includes(order.removedDataId) === false;
}

/** The operator remembers which nodes were removed or have left, also if they do not know it. */
function isFormerMember(world: World, id: NodeId): boolean {
  const memberStatus = latestStatus(world, id);
  return memberStatus === "removed" || memberStatus === "left";
}

/**
 * Switches off the former members that take themselves for members, and know of no running node that could
 * tell them otherwise. On an empty disk, a founder knows only the other founders.
 */
export function switchOffStranded(world: World): void {
  const stranded = world.machines.filter(({ id, replica }) =>
    replica?.membership.isActive(id) === true && isFormerMember(world, id) &&
    world.machines.every((peer) =>
      !peer.isUp || !replica.membership.isActive(peer.id) || isFormerMember(world, peer.id)
    )
  );
  if (stranded.length > 0) world.unshare();
  for (const { index } of stranded) world.processes.destroy(world.machine(index));
}

/** Whether the node was removed, as far as any running node knows. */
export function isKnownAsRemoved(world: World, id: NodeId): boolean {
  return latestStatus(world, id) === "removed";
}

/** By the newest entry that any running node has: the others may not know that it has joined again. */
export function latestStatus({ machines }: World, id: NodeId): MemberStatus | null {
  let latest: MemberEntry | null = null;
  let memberStatus: MemberStatus | null = null;
  for (const { id: witness, replica: { membership } } of runningOf(machines)) {
    // Members take no news from a node that was removed.
    if (witness !== id && membership.isGone(witness)) continue;
    const entry = membership.entry(id);
    if (entry === undefined || (latest !== null && compareEntries(entry, latest) <= 0)) continue;
    latest = entry;
    memberStatus = membership.memberStatus(id);
  }
  return memberStatus;
}
