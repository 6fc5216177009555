/**
 * What a cluster has forgotten. Its membership is kept on its own disks, so faults that take all disks
 * which knew of a move or of a reaping leave nodes that go on from an earlier state.
 */
import type { MembershipState } from "../../dynamo/membership/membership_state.ts";
import { isWithin } from "../../dynamo/ring/ownership.ts";
import type { Position } from "../../dynamo/ring/position.ts";
import type { RangeRegister } from "../../dynamo/ring/ring_state.ts";
import type { NodeId } from "../../dynamo/types/ids.ts";

type Memory = Pick<MembershipState, "members" | "registers" | "era">;

const BLANK: Memory = { members: [], registers: [] };

interface Forgotten {
  readonly register: RangeRegister;
  /** Its owners, or the founders. */
  readonly by: readonly NodeId[];
  /** No founder has it either, so a node on a new disk hears nothing of it. */
  readonly isTotal?: boolean;
  /** One of them has gone on with another register, so its return would mend nothing. */
  readonly isForked?: true;
  readonly from: number;
  /** When one of them had it on its disk again; infinite if none has. */
  readonly to: number;
}

export class AmnesiaLog {
  /** The members that a node on an empty disk knows of. */
  founders: readonly NodeId[] = [];
  /** The nodes whose entry as a member was on disks, and is on none. */
  readonly strangers = new Set<NodeId>();
  /** The era in which each key was last reaped. */
  private readonly reapings = new Map<string, number>();
  /** For each key, the times at which the last disk went that had the era of its reaping. */
  private readonly reapingsLost = new Map<string, readonly number[]>();
  private forgotten: readonly Forgotten[] = [];
  /** The registers that single nodes have lost, until they have them or later ones again. */
  private lapses: readonly Forgotten[] = [];
  private readonly disks = new Map<NodeId, Memory>();
  /** The nodes that have lost a disk, or were removed with it. */
  private readonly bereft = new Set<NodeId>();

  clone(): AmnesiaLog {
    const copy = new AmnesiaLog();
    for (const [key, era] of this.reapings) copy.reapings.set(key, era);
    for (const [key, times] of this.reapingsLost) copy.reapingsLost.set(key, times);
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
    this.forgotten = this.forgotten.map((each) => {
      const { register: { start, epoch, owners }, by, to, isForked } = each;
      if (to <= at || isForked === true || !by.includes(node)) return each;
      const own = registers.find((other) => isWithin(start, other.start, other.end));
      if (own === undefined) return each;
      const isBack = own.epoch === epoch && own.owners.join() === owners.join();
      return isBack ? { ...each, to: at } : { ...each, isForked: true };
    });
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
    const { members, registers } = this.disks.get(node) ?? BLANK;
    this.disks.set(node, instead);
    this.bereft.add(node);
    const disks = [...this.disks.values()];
    const listed = disks.flatMap((disk) => disk.members.map(({ member }) => member.id));
    for (const { member: { id } } of members) {
      if (!listed.includes(id) && !this.founders.includes(id)) this.strangers.add(id);
    }
    for (const [key, era] of this.reapings) {
      if (era <= this.era) continue;
      this.reapings.delete(key);
      this.reapingsLost.set(key, [...this.reapingsLost.get(key) ?? [], at]);
    }
    const lost = registers.filter((register) => !this.knows(node, register));
    const unknown = lost.filter((register) =>
      ![...this.disks.keys()].some((id) => this.knows(id, register))
    );
    // A new owner may lose its copy of a range before it has heard that the move is done.
    const unheard = disks.flatMap((disk) => disk.registers)
      .filter((register) => register.owners.includes(node) && !this.knows(node, register));
    this.lapses = [
      ...this.lapses,
      ...[...lost, ...unheard].map((register) => ({
        register,
        by: [node],
        isTotal: unknown.includes(register),
        from: at,
        to: Infinity,
      })),
    ];
    this.forget(unknown, () => this.founders, at);
    this.forget(registers, ({ owners }) => owners, at);
    // A backup from a time in which the node was the only member knows nobody to ask.
    const entryOf = (id: NodeId) => instead.members.find(({ member }) => member.id === id);
    const isAlone = [...this.founders, ...instead.members.map(({ member }) => member.id)]
      .every((id) => id === node || ["left", "removed"].includes(entryOf(id)?.memberStatus ?? ""));
    if (!isAlone) return;
    const alone = lost.map((register) => ({
      register,
      by: [node],
      isTotal: true,
      from: at,
      to: Infinity,
    }));
    this.forgotten = [...this.forgotten, ...alone];
  }

  onReaped(key: string): void {
    this.reapings.set(key, this.era);
  }

  wasReapingForgotten(key: string, since: number, until: number): boolean {
    return this.reapingsLost.get(key)?.some((at) => at >= since && at <= until) ?? false;
  }

  /** Whether in that time all owners of the point had forgotten that they are. Others may have known. */
  hadOwnersLapsed(position: Position, since: number, until: number): boolean {
    return this.forgotten.some((each) => concerns(each, position, since, until));
  }

  /** Whether in that time nobody whom they could ask knew the owners of the point, or of any point. */
  wasForgotten(position: Position | null, since: number, until: number): boolean {
    return this.forgotten.some((each) => each.isTotal && concerns(each, position, since, until));
  }

  /** Whether in that time the node had forgotten who owns the point. */
  hadLapsed(node: NodeId, position: Position, since: number, until: number): boolean {
    return this.lapses.some((each) =>
      each.by.includes(node) && concerns(each, position, since, until)
    );
  }

  /** Whether in that time the node had forgotten owners of the point that no other disk knew. */
  hadLapsedAlone(node: NodeId, position: Position, since: number, until: number): boolean {
    return this.lapses.some((each) =>
      each.isTotal && each.by.includes(node) && concerns(each, position, since, until)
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
      if (by.some((id) => !this.bereft.has(id) || this.knows(id, register))) continue;
      const isTotal = !this.founders.some((id) => this.knows(id, register));
      const isNoted = (each: Forgotten): boolean =>
        each.register === register && each.by === by && each.isTotal === isTotal && each.to > at;
      if (this.forgotten.some(isNoted)) continue;
      this.forgotten = [...this.forgotten, { register, by, isTotal, from: at, to: Infinity }];
    }
  }

  /** A node that waits to be admitted follows the eras too, but no member believes it. */
  private get era(): number {
    const admitted = [...this.disks].filter(([id, { members }]) =>
      this.founders.includes(id) || members.some(({ member }) => member.id === id)
    );
    return Math.max(0, ...admitted.map(([, { era = 0 }]) => era));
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
