/**
 * Makes membership changes in a simulated cluster, as an operator would. Each change is an *order*.
 * One running member after another is asked to plan and commit it, until one does or the change
 * becomes impossible.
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
import type { MembershipOrder, World } from "./world.ts";
import { copyFields } from "../../copy_fields.ts";

/** The pause between two attempts at a change. `TRIES_MAX` is the most attempts for one change. */
const RETRY_MS = 100;
const TRIES_MAX = 400;
/** How long to wait for a member's answer. */
const ANSWER_TIMEOUT_MS = 5_000;

interface Order extends MembershipOrder {
  readonly tries: number;
  /** The id of the current attempt. Answers to earlier attempts are ignored. */
  readonly attempt: number;
  /**
   * The index of the machine that the current attempt has asked, or -1 if no member could be asked.
   */
  readonly asked: number;
}

export class MembershipOrders {
  private readonly open = new Map<number, Order>();
  /**
   * For each destroyed machine, the finished order to remove its node. It is kept in case the
   * removal is lost and must be repeated.
   */
  private readonly removals = new Map<NodeId, MembershipOrder>();
  private orders = 0;
  private attempts = 0;

  constructor(private readonly random: SeededRandom) {}

  clone(): MembershipOrders {
    return copyFields<MembershipOrders>(this, new MembershipOrders(this.random));
  }

  /** True if every ordered change has been committed or given up. */
  get isIdle(): boolean {
    return this.open.size === 0;
  }

  /** Orders a change, and keeps asking members until it is committed or given up. */
  request(world: World, order: MembershipOrder): void {
    const id = ++this.orders;
    this.open.set(id, { ...order, tries: 0, attempt: 0, asked: 0 });
    this.ask(world, id);
  }

  /** Asks a member again, unless the order has ended or a later attempt has begun. */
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
      // A node that waits in a restore is not asked, because its snapshot may be from before it
      // left. It knows its status once every peer that can still start has started.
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
    // The request is scheduled instead of delivered at once, because the member may be in the
    // middle of the step that answered the last one.
    const { index: node, boot } = machine;
    world.schedule(world.now, { kind: "arrival", node, boot, event, route, ready: false });
  }

  /**
   * Orders a removal again if the cluster has lost it. A removal is committed once it is on one
   * disk. That disk may be destroyed before its node has told a peer, or a rejoin that was
   * committed at the same time may win. All nodes then take the dead node for a member, and its
   * ranges cannot move. A real operator would see that in the list of members.
   */
  repeatLost(world: World): void {
    // A running node may have been removed by an order whose answer was lost, so the witness is
    // told here.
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

  /**
   * Notes that a node has left and its machine is off for good. If all nodes that knew of the leave
   * lose their disks, the node is removed by force.
   */
  onSwitchedOff(node: NodeId, fault: number): void {
    this.removals.set(node, { act: { kind: "remove", node, force: true }, fault });
  }

  /** True if a pending order removes or replaces this node. */
  isBeingRemoved(node: NodeId): boolean {
    return [...this.open.values()].some(({ act }) =>
      (act.kind === "remove" || act.kind === "replace") && act.node === node
    );
  }

  /**
   * Notes that a destroyed machine runs again before its node is removed. Pending removals forget
   * its old directory, because they may now name the new one.
   */
  onRebuilt(world: World, node: NodeId): void {
    for (const [id, { act }] of this.open) {
      if ("node" in act && act.node === node) this.forgetDirectory(world, id, node);
    }
  }

  /**
   * Makes the order forget the data directory that was destroyed with the node's machine, because
   * the removal will not name it.
   */
  private forgetDirectory(world: World, id: number, node: NodeId): void {
    const { removedDataId, ...order } = this.open.get(id) as Order;
    if (removedDataId === undefined) return;
    world.driver.witness?.removalFailed?.(node, removedDataId);
    this.open.set(id, order);
  }

  /** True if a pending order makes this node join. */
  isJoining(node: NodeId): boolean {
    return [...this.open.values()].some(({ act }) =>
      (act.kind === "join" || act.kind === "replace") && act.member.id === node
    );
  }

  /**
   * Gives up an order. If it was to remove a destroyed machine's node, that node starts again with
   * an empty disk, unless it is removed all the same or another order is removing it.
   */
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
    // Another order may remove the destroyed machine's node. This order is kept, to be repeated if
    // that removal is lost.
    if (!isAlive && !this.removals.has(act.node)) this.removals.set(act.node, order);
    if (isRemoved || this.isBeingRemoved(act.node)) return;
    const earlierRemoval = machine.isGone ? this.removals.get(act.node) : undefined;
    const destroyedBy = isAlive ? earlierRemoval : order;
    if (destroyedBy?.removedDataId !== undefined) {
      world.driver.witness?.removalFailed?.(machine.id, destroyedBy.removedDataId);
    }
    if (machine.isUp) return;
    machine.isGone = false;
    world.processes.start(machine);
  }

  /**
   * Lets a node join with an empty disk, after the cluster has refused its old one. If its machine
   * was destroyed since the join was ordered, it gets a new machine.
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

  /**
   * Handles a member's answer to an attempt. `reply` is null if the member went down before it
   * answered.
   */
  answered(world: World, id: number, attempt: number, reply: AdminReply | null): void {
    const order = this.open.get(id);
    if (order === undefined || order.attempt !== attempt) return;
    if (reply?.status === "plan") {
      // A real member calls the joining node first, and so would not admit one whose machine is
      // destroyed.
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
      // The removed node may be running again, because an earlier order to remove it was given up.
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
    // The status is checked again, because the node may have rejoined before a slow member
    // answered.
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
      // After healing, no fault hides the running node from the members, so they would go on
      // refusing to remove it.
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
 * True if the node has used this disk as a member, and the other running machines that know the
 * node all know the disk's directory.
 *
 * This matters because the removal of a node bans only the data directories that the members know.
 * The cluster refuses any other directory of that node only if its reaping era is outdated.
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

/**
 * Returns the ids of the node's data directories that the machine knows of, or null if it does not
 * know the node.
 */
function directoriesKnown({ replica }: Machine, id: NodeId): (string | undefined)[] | null {
  const entry = replica?.membership.entry(id);
  if (entry === undefined) return null;
  return [entry.member.dataId, replica?.remembers(id)?.dataId, ...entry.removedData ?? []];
}

/**
 * True if the member that commits a removal has had its disk swapped, and so does not know the
 * removed node's directory.
 */
function hasLostDirectory(world: World, member: Machine, id: NodeId, order: Order): boolean {
  const entries = world.driver.witness?.faults?.entries ?? [];
  return entries.some(({ kind, node }) => kind === "swap" && node === member.id) &&
    directoriesKnown(member, id)?.includes(order.removedDataId) === false;
}

/**
 * True if the node was removed or has left. The operator knows that even if the node itself does
 * not.
 */
function isFormerMember(world: World, id: NodeId): boolean {
  const memberStatus = latestStatus(world, id);
  return memberStatus === "removed" || memberStatus === "left";
}

/**
 * Switches off each former member that believes it is still a member, and knows no running node
 * that could correct it. For example, a founder on an empty disk knows only the other founders.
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

/**
 * Returns the nodes that wait for a restore for which no member has a snapshot. Empty disks wait
 * for a member that serves, so such a restore never ends. For example, only n1 has a snapshot, and
 * n1 had left the cluster before it was taken.
 */
export function inEmptyRestore(world: World): Machine[] {
  const snapshots = world.driver.witness?.snapshots ?? [];
  const hasSnapshot = snapshots.some(({ fault: { node }, disk }) => {
    const machine = world.machine(world.indexOf(node));
    const isInPlace = disk.state !== null && disk.dataId === machine.disk.dataId;
    return isInPlace && !machine.isGone && !isFormerMember(world, node);
  });
  if (snapshots.length === 0 || hasSnapshot) return [];
  return runningOf(world.machines).filter(({ replica }) => replica.restoring !== null);
}

/** Restarts the nodes of {@link inEmptyRestore} without `--restored`, as the manual advises. */
export function cancelEmptyRestore(world: World): void {
  for (const { index } of inEmptyRestore(world)) {
    world.unshare();
    const machine = world.machine(index);
    machine.restored = undefined;
    world.processes.stop(machine, 0);
    world.processes.start(machine);
  }
}

/** True if the newest entry that any running node has for this node says that it was removed. */
export function isKnownAsRemoved(world: World, id: NodeId): boolean {
  return latestStatus(world, id) === "removed";
}

/**
 * Returns the node's status according to the newest entry that any running node has. Nodes with
 * older entries may not know that it has joined again.
 */
export function latestStatus({ machines }: World, id: NodeId): MemberStatus | null {
  let latest: MemberEntry | null = null;
  let memberStatus: MemberStatus | null = null;
  for (const { id: witness, replica: { membership } } of runningOf(machines)) {
    // A removed node's entries about other nodes are skipped, because members accept no news from
    // it.
    if (witness !== id && membership.isGone(witness)) continue;
    const entry = membership.entry(id);
    if (entry === undefined || (latest !== null && compareEntries(entry, latest) <= 0)) continue;
    latest = entry;
    memberStatus = membership.memberStatus(id);
  }
  return memberStatus;
}
