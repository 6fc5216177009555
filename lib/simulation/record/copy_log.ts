/**
 * Logs what faults and nodes did to the copies of each write, which only the simulator can know.
 * Checkers compare the nodes' answers and verdicts with this log. `checkers/copies.ts` defines its
 * four kinds of periods: destructions, gaps, shortages and losses.
 *
 * A node *holds* a write if it has that write or one that supersedes it. `run_record.ts` works that
 * out. Writes are identified by the ids of their operations.
 */
import type { NodeId } from "../../dynamo/types/ids.ts";
import type { Operation } from "../workload/history.ts";
import type { Destroyed } from "../world/disk_operations.ts";

/** The state of a key's copies at the moment when one node's record is destroyed or removed. */
export interface CopyChange {
  readonly node: NodeId;
  readonly key: string;
  readonly at: number;
  /**
   * Maps each write that the record holds to its W. If the range has had fewer than W owners since
   * the write, that number is used instead.
   */
  readonly writes: ReadonlyMap<number, number>;
  /** For each other node, the writes of this key that it holds. */
  readonly others: ReadonlyMap<NodeId, ReadonlySet<number>>;
  readonly owners: readonly NodeId[];
  /** True if every owner had the same versions as this record. */
  readonly isUniform: boolean;
}

export interface DestroyedCopy {
  readonly node: NodeId;
  readonly how: Destroyed;
  readonly at: number;
}

/** Records that a node dropped its copy of a write while an owner still lacked the write. */
interface EarlyDrop {
  readonly write: number;
  readonly node: NodeId;
  readonly at: number;
  readonly left: number;
  /** True if the drop left fewer than W copies. */
  readonly isBelowW: boolean;
}

interface Period {
  readonly key: string;
  readonly write: number;
  readonly from: number;
  /** The end of the period; infinite if the period has not ended. */
  to: number;
}

/** A period in which an owner lacks a write that a fault took from it. */
export interface Gap extends Period {
  readonly node: NodeId;
  readonly how: Destroyed;
  /** The first time after the fault at which the node stored or dropped a record of the key. */
  touchedAt?: number;
  /**
   * The other owners that had the write when the gap began, each with the time until which it kept
   * the write.
   */
  readonly keepers: Map<NodeId, number>;
}

/**
 * A period in which the disks of `nodes`, which all had the write, are missing at the same time.
 */
export interface Shortage extends Period {
  readonly nodes: readonly NodeId[];
  /** The time at which the first of these disks went missing. */
  readonly since: number;
  /**
   * True if the missing disks had the write's last copies. False if the last of them was wiped
   * before the others had copied the write back from it.
   */
  readonly isLast: boolean;
}

/**
 * A record's versions: the ids of the puts whose values it has, and the dot of each tombstone as
 * text.
 */
export interface Versions {
  readonly values: readonly number[];
  readonly tombstones: readonly string[];
}

/**
 * The period from a fault's destruction of a node's record until the writes in that record are
 * repaired.
 */
interface Destruction extends Pick<Period, "from" | "to"> {
  readonly node: NodeId;
  readonly how: Destroyed;
  readonly writes: CopyChange["writes"];
  readonly tombstones: readonly string[];
  readonly isUniform: boolean;
}

type Repair = (destruction: Destruction, write: number, w: number) => boolean;

export class CopyLog {
  /** The writes whose last copy a fault has destroyed. */
  readonly vanished = new Set<number>();
  /**
   * The vanished writes whose loss is excused because W copies were destroyed before a repair, each
   * with those copies.
   */
  readonly excused = new Map<number, readonly DestroyedCopy[]>();
  readonly earlyDrops: EarlyDrop[] = [];
  readonly gaps = new Map<string, Gap[]>();
  /**
   * The periods in which a write that all owners had is on no disk. No disk can be complete then,
   * so the write's range is lost.
   */
  readonly losses: Period[] = [];
  readonly shortages: Shortage[] = [];
  /** The writes that were deleted, and whose tombstones have been reaped. */
  readonly reaped = new Set<number>();
  /**
   * For each key, the times at which an owner reaped its tombstone or shortened the clocks of its
   * versions.
   */
  readonly reapings = new Map<string, { readonly node: NodeId; readonly at: number }[]>();
  /** Maps each reaped write that came back to the first node that stored it again. */
  readonly revived = new Map<number, NodeId>();
  /**
   * For each key, the writes that all owners once had, and whose copies have since been lost only
   * to wiped disks.
   */
  private readonly everywhere = new Map<string, Set<number>>();
  private readonly destructions = new Map<string, Destruction[]>();

  /**
   * Returns the first time at which `count` nodes had lost their copy of the write with no full
   * repair in between, or infinity if that never happened. If `nodes` is given, only their copies
   * are counted.
   */
  copiesLostAt(write: Operation, count: number, nodes?: readonly NodeId[]): number {
    const destructions = this.destructionsOf(write).filter(({ node }) =>
      nodes?.includes(node) ?? true
    );
    return destructions.find(({ from: at }) => {
      const since = destructions.find(({ to }) => to > at)?.from ?? at;
      const open = destructions.filter(({ from, to }) => from <= at && to > since);
      return new Set(open.map(({ node }) => node)).size >= count;
    })?.from ?? Infinity;
  }

  /**
   * Returns the destructions of records that held the write. The log cannot tell which delete a
   * tombstone belongs to, so for a delete it returns every destruction of the key since the delete
   * began.
   */
  destructionsOf({ id, kind, key, startedAt }: Operation): readonly Destruction[] {
    return (this.destructions.get(key) ?? []).filter(({ from, writes }) =>
      from >= startedAt && (kind === "delete" || writes.has(id))
    );
  }

  onDestroyed(change: CopyChange, how: Destroyed, { values, tombstones }: Versions): void {
    const { node, key, at, writes, isUniform, owners, others } = change;
    const copiesOf = (write: number): number =>
      owners.filter((id) => (id === node ? writes : others.get(id))?.has(write)).length;
    // A former owner never gets its copy back, so its destroyed copy is repaired once W owners have
    // the write.
    const isRepaired: Repair = (destruction, write, w) =>
      copiesOf(write) >=
      (owners.includes(destruction.node) ? owners.length : Math.min(w, owners.length));
    this.endRepaired(key, null, isRepaired, isUniform ? tombstones : [], at);
    const destruction = { node, how, from: at, to: Infinity, writes, tombstones, isUniform };
    // Writes and tombstones are logged as separate destructions. A tombstone that is superseded
    // meanwhile never returns, and must not keep the writes marked as missing.
    const parts: Destruction[] = [{ ...destruction, tombstones: [] }];
    if (tombstones.length > 0) parts.push({ ...destruction, writes: new Map() });
    this.destructions.set(key, [...this.destructions.get(key) ?? [], ...parts]);
    if (how === "wiped") this.noteShortage(node, key, at);
    this.endKeeping(node, key, at);
    for (const [write, w] of writes) {
      if (holdersOf(write, change).length === 0) this.onVanished(write, w, change);
    }
    for (const write of values) this.noteGap(change, how, write);
    if (how !== "wiped") this.everywhere.delete(key);
  }

  /**
   * Records that these copies of the write were destroyed and never repaired. Runs on real
   * processes use this, because their disks cannot be observed.
   */
  assumeDestroyed({ id, key, options }: Operation, copies: readonly DestroyedCopy[]): void {
    const lasting = {
      to: Infinity,
      writes: new Map([[id, options.w]]),
      tombstones: [],
      isUniform: false,
    };
    const destructions = copies.map(({ node, how, at }) => ({ ...lasting, node, how, from: at }));
    this.destructions.set(
      key,
      [...this.destructions.get(key) ?? [], ...destructions].sort((a, b) => a.from - b.from),
    );
  }

  private onVanished(write: number, w: number, change: CopyChange): void {
    const destroyed = this.missing(write, change);
    this.vanished.add(write);
    if (destroyed.length >= w) this.excused.set(write, destroyed);
    const disks = destroyed.filter(({ how }) => how !== "damaged");
    const since = Math.min(...disks.map(({ at }) => at));
    const period = { key: change.key, write, from: change.at, to: Infinity };
    this.shortages.push({ ...period, nodes: disks.map(({ node }) => node), since, isLast: true });
  }

  /**
   * Logs a shortage if the node loses its disk before other wiped owners have copied the key from
   * it.
   */
  private noteShortage(node: NodeId, key: string, at: number): void {
    const open = (this.gaps.get(key) ?? [])
      .filter(({ how, to, touchedAt = to, keepers }) =>
        how === "wiped" && touchedAt > at && keepers.get(node) === Infinity
      );
    const [first] = open;
    if (first === undefined) return;
    const nodes = [...new Set([...open.map((gap) => gap.node), node])];
    const period = { key, write: first.write, from: at, to: Infinity };
    this.shortages.push({ ...period, nodes, since: first.from, isLast: false });
  }

  /**
   * Returns the destroyed copies of the write that are not repaired, at most one (the latest) for
   * each node.
   */
  private missing(write: number, { key, at, others, owners }: CopyChange): DestroyedCopy[] {
    const open = (this.destructions.get(key) ?? []).filter(({ node, writes, to }) =>
      // An owner's destruction counts even if it has ended: the receiver of a range may lose its
      // copy while all owners have theirs, and then become an owner.
      (to > at || owners.includes(node)) && writes.has(write) &&
      others.get(node)?.has(write) !== true
    );
    return open.filter((destruction) =>
      destruction === open.findLast(({ node }) => node === destruction.node)
    )
      .map(({ node, how, from }) => ({ node, how, at: from }));
  }

  private noteGap(change: CopyChange, how: Destroyed, write: number): void {
    const { node, key, at, owners } = change;
    const holders = holdersOf(write, change);
    const period = { key, write, from: at, to: Infinity };
    if (owners.every((id) => id === node || holders.includes(id))) {
      this.everywhere.set(key, (this.everywhere.get(key) ?? new Set<number>()).add(write));
    }
    const isLast = how === "wiped" && change.others.size === 0;
    if (isLast && this.everywhere.get(key)?.has(write)) this.losses.push(period);
    const keepers = new Map(
      holders.filter((id) => owners.includes(id)).map((id) => [id, Infinity]),
    );
    if (how === "disowned" || !owners.includes(node) || keepers.size === 0) return;
    this.gaps.set(key, [...this.gaps.get(key) ?? [], { ...period, node, how, keepers }]);
  }

  /**
   * Logs that the node itself has removed its record. `change` is null if the node is an owner, or
   * if enough other nodes have the same values.
   */
  onRemoved(node: NodeId, key: string, at: number, change: CopyChange | null): void {
    this.endKeeping(node, key, at);
    this.touch(node, key, () => false, at);
    this.everywhere.delete(key);
    if (change === null) return;
    for (const [write, w] of change.writes) {
      const holders = holdersOf(write, change);
      // An owner may lose its copy just after confirming it. So the drop is early only if more
      // owners lack the write than faults can explain.
      const lacking = change.owners.filter((id) => !holders.includes(id)).length;
      if (lacking > this.missing(write, change).length) {
        this.earlyDrops.push({
          write,
          node,
          at,
          left: holders.length,
          isBelowW: holders.length < w,
        });
      } else if (holders.length === 0) this.onVanished(write, w, change);
    }
  }

  onReaped(node: NodeId, key: string, at: number): void {
    this.reapings.set(key, [...this.reapings.get(key) ?? [], { node, at }]);
  }

  /**
   * True if the key has an open destruction or gap, so that its commits must be reported to {@link
   * onCommitted}.
   */
  isWatched(key: string): boolean {
    return [this.destructions, this.gaps].some((each) =>
      each.get(key)?.some(({ to }) => to === Infinity)
    );
  }

  /**
   * Logs that the node has stored a record, which may repair earlier losses. `holds` tells whether
   * the record holds a write. It reads the key's whole history, so it is asked only where needed.
   */
  onCommitted(
    node: NodeId,
    key: string,
    holds: (write: number) => boolean,
    { tombstones }: Versions,
    at: number,
  ): void {
    this.endRepaired(key, node, (_, write) => holds(write), tombstones, at);
    this.touch(node, key, holds, at);
    const isBack = (period: Period): boolean =>
      period.key === key && period.to > at && holds(period.write);
    const returned = this.shortages.filter((each) => each.isLast && isBack(each));
    for (const { write } of returned) {
      this.vanished.delete(write);
      this.excused.delete(write);
    }
    end([...returned, ...this.losses.filter(isBack)], at);
  }

  /**
   * Logs that the node has got an older copy of its disk back. That ends its gaps, because the disk
   * may be complete and still lack later writes.
   */
  onDiskReturned(node: NodeId, at: number): void {
    end([...this.gaps.values()].flat().filter((gap) => gap.node === node), at);
    this.endLosses(at);
  }

  endLosses(at: number): void {
    end(this.losses, at);
    this.everywhere.clear();
  }

  /**
   * Ends the key's destructions that are repaired, on one node or, if `node` is null, on all. A
   * destruction is repaired if `isRepaired` accepts each of its writes, and all its tombstones are
   * among `tombstones`.
   */
  private endRepaired(
    key: string,
    node: NodeId | null,
    isRepaired: Repair,
    tombstones: readonly string[],
    at: number,
  ): void {
    const repaired = this.destructions.get(key)?.filter((destruction) =>
      (node === null || destruction.node === node) && destruction.to > at &&
      [...destruction.writes].every(([write, w]) => isRepaired(destruction, write, w)) &&
      destruction.tombstones.every((each) => tombstones.includes(each))
    );
    end(repaired ?? [], at);
  }

  private touch(node: NodeId, key: string, holds: (write: number) => boolean, at: number): void {
    const gaps = this.gaps.get(key)?.filter((gap) => gap.node === node && gap.to > at) ?? [];
    for (const gap of gaps) if (at > gap.from) gap.touchedAt ??= at;
    end(gaps.filter(({ write }) => holds(write)), at);
  }

  private endKeeping(node: NodeId, key: string, at: number): void {
    for (const { keepers } of this.gaps.get(key) ?? []) {
      if (keepers.get(node) === Infinity) keepers.set(node, at);
    }
  }
}

function holdersOf(write: number, { others }: CopyChange): NodeId[] {
  return [...others].filter(([, writes]) => writes.has(write)).map(([id]) => id);
}

function end(periods: readonly Pick<Period, "to">[], at: number): void {
  for (const period of periods) period.to = Math.min(period.to, at);
}
