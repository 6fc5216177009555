/**
 * What a cluster has forgotten. Its membership is kept on its own disks, so faults that take all disks
 * which knew of a move or of a reaping leave nodes that go on from an earlier state.
 */
import type { MembershipState } from "../dynamo/membership/membership_state.ts";
import { isWithin } from "../dynamo/ring/ownership.ts";
import type { Position } from "../dynamo/ring/position.ts";
import type { RangeRegister } from "../dynamo/ring/ring_state.ts";
import type { NodeId } from "../dynamo/types/ids.ts";

type Memory = Pick<MembershipState, "members" | "registers" | "era">;

const BLANK: Memory = { members: [], registers: [] };

interface Forgotten {
  readonly register: RangeRegister;
  /** Its owners, or the founders. */
  readonly by: readonly NodeId[];
  readonly from: number;
  /** When one of them had it on its disk again; infinite if none has. */
  readonly to: number;
}

export class AmnesiaLog {
  /** When the latest era was last on any disk; infinite if it still is. */
  eraForgottenAt = Infinity;
  /** The members that a node on an empty disk knows of. */
  founders: readonly NodeId[] = [];
  /** The nodes whose entry as a member was on disks, and is on none. */
  readonly strangers = new Set<NodeId>();
  private forgotten: readonly Forgotten[] = [];
  /** The registers that single nodes have lost, until they have them or later ones again. */
  private lapses: readonly Forgotten[] = [];
  private readonly disks = new Map<NodeId, Memory>();
  /** The nodes that have lost a disk, or were removed with it. */
  private readonly bereft = new Set<NodeId>();

  clone(): AmnesiaLog {
    const copy = new AmnesiaLog();
    copy.eraForgottenAt = this.eraForgottenAt;
    copy.founders = this.founders;
    copy.forgotten = this.forgotten;
    copy.lapses = this.lapses;
    for (const [node, memory] of this.disks) copy.disks.set(node, memory);
    for (const node of this.strangers) copy.strangers.add(node);
    for (const node of this.bereft) copy.bereft.add(node);
    return copy;
  }

  onSaved(node: NodeId, memory: Memory, at: number): void {
    const { members, registers } = memory;
    this.disks.set(node, memory);
    for (const { member } of members) this.strangers.delete(member.id);
    const isBack = ({ register, by, to }: Forgotten): boolean =>
      to > at && by.includes(node) &&
      registers.some(({ start, epoch, owners }) =>
        start === register.start && epoch === register.epoch &&
        owners.join() === register.owners.join()
      );
    this.forgotten = this.forgotten.map((each) => isBack(each) ? { ...each, to: at } : each);
    this.lapses = this.lapses.map((each) =>
      each.to > at && each.by.includes(node) && this.knows(node, each.register)
        ? { ...each, to: at }
        : each
    );
    // A founder on a new disk asks only the other founders.
    if (!this.founders.includes(node) || !this.founders.every((id) => this.bereft.has(id))) return;
    for (const disk of this.disks.values()) this.forget(disk.registers, () => this.founders, at);
  }

  /** The node has another disk from now on, or one that counts for nobody. */
  onLost(node: NodeId, at: number, instead: Memory = BLANK): void {
    const { members, registers, era = 0 } = this.disks.get(node) ?? BLANK;
    this.disks.set(node, instead);
    this.bereft.add(node);
    const disks = [...this.disks.values()];
    const listed = disks.flatMap((disk) => disk.members.map(({ member }) => member.id));
    for (const { member: { id } } of members) {
      if (!listed.includes(id) && !this.founders.includes(id)) this.strangers.add(id);
    }
    if (disks.every((disk) => (disk.era ?? 0) < era)) {
      this.eraForgottenAt = Math.min(this.eraForgottenAt, at);
    }
    const lost = registers.filter((register) => !this.knows(node, register));
    this.lapses = [
      ...this.lapses,
      ...lost.map((register) => ({ register, by: [node], from: at, to: Infinity })),
    ];
    this.forget(registers, ({ owners }) => owners, at);
  }

  /** Whether in that time the owners of the point, or of any point, were forgotten. */
  wasForgotten(position: Position | null, since: number, until: number): boolean {
    return this.forgotten.some((each) => concerns(each, position, since, until));
  }

  /** Whether in that time the node had forgotten who owns the point. */
  hadLapsed(node: NodeId, position: Position, since: number, until: number): boolean {
    return this.lapses.some((each) =>
      each.by.includes(node) && concerns(each, position, since, until)
    );
  }

  /** A node with its first disk may not have heard of a register, but the protocol allows for that. */
  private forget(
    registers: readonly RangeRegister[],
    whoMustKnow: (register: RangeRegister) => readonly NodeId[],
    at: number,
  ): void {
    for (const register of registers) {
      const by = whoMustKnow(register);
      const isLost = by.every((id) => this.bereft.has(id) && !this.knows(id, register)) &&
        !this.forgotten.some((each) =>
          each.register === register && each.by === by && each.to > at
        );
      if (isLost) this.forgotten = [...this.forgotten, { register, by, from: at, to: Infinity }];
    }
  }

  private knows(node: NodeId, { start, epoch }: RangeRegister): boolean {
    return (this.disks.get(node) ?? BLANK).registers
      .some((each) => each.epoch >= epoch && isWithin(start, each.start, each.end));
  }
}

function concerns(
  each: Forgotten,
  position: Position | null,
  since: number,
  until: number,
): boolean {
  const { register: { start, end }, from, to } = each;
  return from <= until && to >= since && (position === null || isWithin(position, start, end));
}
