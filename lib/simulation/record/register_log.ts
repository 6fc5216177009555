/**
 * The range registers and fences that have been on any disk of a run: who owned each point of the
 * ring, under which epoch, and since when. Checkers use it to judge quorums while owners change.
 */
import { copyFields } from "../../copy_fields.ts";
import type { MembershipDocument } from "../../dynamo/membership/membership_state.ts";
import { isWithin } from "../../dynamo/ring/ownership.ts";
import { type Position, positionOf } from "../../dynamo/ring/position.ts";
import type { Ring } from "../../dynamo/ring/ring.ts";
import type { RangeRegister } from "../../dynamo/ring/ring_state.ts";
import type { NodeId } from "../../dynamo/types/ids.ts";

interface LoggedRegister extends RangeRegister {
  /** The node whose disk had this register first. `at` is the time of that save, in virtual µs. */
  readonly node: NodeId;
  readonly at: number;
  /**
   * The range's owners according to that node's disk just before the save. The node may have missed
   * the previous register.
   */
  readonly basis: readonly NodeId[];
}

/**
 * A step in a range's move: `senders` have given up the range, and `node` was the first to learn of
 * it.
 */
interface Step extends Pick<LoggedRegister, "node" | "at"> {
  readonly senders: readonly NodeId[];
}

export interface OwnerChange extends Step {
  readonly before: readonly NodeId[];
  readonly owners: readonly NodeId[];
  /**
   * The new owner to which the range was transferred, if any. An owner that is back only because
   * its register won over one that it never heard of has received nothing, and is not the receiver.
   */
  readonly receiver: NodeId | undefined;
}

/** A range that a node has promised to stop serving under this epoch. */
export type Fence = Pick<RangeRegister, "start" | "end" | "epoch">;

/**
 * What an owner has served: a write of this key, or a slice of a listing that starts at this
 * position.
 */
export type Served = { readonly key: string } | { readonly position: Position };

/** Two different lists of owners for one point of the ring under the same epoch. */
interface RegisterConflict {
  readonly first: LoggedRegister;
  readonly second: LoggedRegister;
}

const CONFLICTS_MAX = 100;

export class RegisterLog {
  /** The ring that the cluster was created with. Its registers are not stored on any disk. */
  initialRing: Ring | null = null;
  readonly conflicts: RegisterConflict[] = [];
  /** The first register on any disk that gave a range other owners than it had. */
  firstMove: LoggedRegister | undefined = undefined;
  private readonly byEpoch = new Map<number, LoggedRegister[]>();
  /** Caches the results of `registersAt`. Only `add` changes the log, and it empties the cache. */
  private readonly byPosition = new Map<Position, readonly LoggedRegister[]>();
  /**
   * Every promise that a node has made to a peer to stop serving a range under an epoch. The
   * promise binds the node even after it gets a new disk.
   */
  readonly fences: (Fence & Step)[] = [];
  /** For each node, the registers that its disk saved last. */
  private readonly saved = new Map<NodeId, readonly RangeRegister[]>();

  clone(): RegisterLog {
    const copy = copyFields<RegisterLog>(this, new RegisterLog());
    for (const [epoch, registers] of this.byEpoch) copy.byEpoch.set(epoch, [...registers]);
    return copy;
  }

  /**
   * The start position of each distinct register in the log. Empty if no range has ever changed.
   */
  get starts(): Position[] {
    return [...this.byEpoch.values()].flat().map(({ start }) => start);
  }

  /** Logs the new registers in a membership document that the node's disk has just saved. */
  note(node: NodeId, { state: { registers } }: MembershipDocument, at: number): void {
    const before = this.saved.get(node) ?? [];
    this.saved.set(node, registers);
    let i = 0;
    for (const register of registers) {
      // Both lists of registers are sorted by start, so one pass finds the few that have changed.
      while (i < before.length && (before[i] as RangeRegister).start < register.start) i++;
      const former = before[i];
      if (former !== undefined && isSame(former, register)) continue;
      const { initialRing: ring } = this;
      const basis = [former, before.at(i - 1)].find((each) =>
        each && isWithin(register.start, each.start, each.end)
      )?.owners;
      this.add({
        ...register,
        node,
        at,
        basis: basis ?? ring?.primaries(ring.rangeAt(register.start)) ?? [],
      });
    }
  }

  /**
   * True if the node has promised to stop serving the range of `served`, under the epoch that
   * `ring` has for that range.
   */
  isFenced(node: NodeId, served: Served, ring: Ring): boolean {
    if (this.fences.length === 0) return false;
    const position = "key" in served ? positionOf(served.key) : served.position;
    const epoch = ring.epochOf(ring.rangeAt(position));
    return this.fences.some((each) =>
      each.epoch === epoch && each.senders[0] === node && isWithin(position, each.start, each.end)
    );
  }

  private add(register: LoggedRegister): void {
    const others = this.byEpoch.get(register.epoch) ?? [];
    this.byEpoch.set(register.epoch, others);
    if (others.some((other) => isSame(other, register))) return;
    const first = others.find((other) =>
      overlap(other, register) && !hasSameOwners(other, register)
    );
    if (first !== undefined && this.conflicts.length < CONFLICTS_MAX) {
      this.conflicts.push({ first, second: register });
    }
    others.push(register);
    this.byPosition.clear();
    if (register.owners.join() !== register.basis.join()) this.firstMove ??= register;
  }

  /**
   * Returns the changes of the position's register after the time `from`, in the order of their
   * epochs. A second register for the same epoch is a change too, but has no receiver.
   */
  changesAfter(position: Position, from: number): OwnerChange[] {
    const registers = this.during(position, from, Infinity);
    return registers.slice(1).map((register, i) => {
      const { owners, node, at, epoch, basis } = register as LoggedRegister;
      const { owners: before, epoch: earlier } = registers[i] as RangeRegister;
      const senders = before.filter((id) => !owners.includes(id));
      const receiver = owners.find((id) =>
        epoch !== earlier && ![...before, ...basis].includes(id)
      );
      return { before, owners, senders, node, at, receiver };
    });
  }

  ownersAt(position: Position, at: number): readonly NodeId[] {
    return this.ownersDuring(position, at, at).at(-1) ?? [];
  }

  /**
   * Returns each list of owners that the position had between `from` and `until`, the earliest
   * first.
   */
  ownersDuring(position: Position, from: number, until: number): (readonly NodeId[])[] {
    const { initialRing: ring } = this;
    const registers = this.during(position, from, until);
    if (registers.length > 0 || ring === null) return registers.map(({ owners }) => owners);
    return [ring.primaries(ring.rangeAt(position))];
  }

  /**
   * Returns the registers under which a request at the position could be served between `from` and
   * `until`, in the order of their epochs. These are the last register that was on a disk by
   * `from`, and all that followed by `until`. Returns none if the position's owners have not
   * changed by `until`.
   */
  during(position: Position, from: number, until: number): readonly RangeRegister[] {
    const { initialRing } = this;
    if (this.byEpoch.size === 0 || initialRing === null) return [];
    const all = this.registersAt(position).filter(({ at }) => at <= until);
    const last = all.findLastIndex(({ at }) => at <= from);
    if (all.length === 0 || last >= 0) return all.slice(last);
    return [initialRing.register(initialRing.rangeAt(position)), ...all];
  }

  /** Returns all logged registers that cover the position, in the order of their epochs. */
  private registersAt(position: Position): readonly LoggedRegister[] {
    const known = this.byPosition.get(position);
    if (known !== undefined) return known;
    const registers = [...this.byEpoch.values()]
      .flatMap((ofEpoch) => ofEpoch.filter(({ start, end }) => isWithin(position, start, end)))
      .sort((a, b) => a.epoch - b.epoch);
    this.byPosition.set(position, registers);
    return registers;
  }
}

function isSame(a: RangeRegister, b: RangeRegister): boolean {
  return a.epoch === b.epoch && a.start === b.start && a.end === b.end && hasSameOwners(a, b);
}

function hasSameOwners(a: RangeRegister, b: RangeRegister): boolean {
  return a.owners.length === b.owners.length &&
    a.owners.every((owner, i) =>
      owner === b.owners[i] && (a.slots?.[i] ?? i) === (b.slots?.[i] ?? i)
    );
}

function overlap(a: Fence, b: Fence): boolean {
  return isWithin(a.start, b.start, b.end) || isWithin(b.start, a.start, a.end);
}
