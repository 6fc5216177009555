/**
 * What faults and nodes did to the copies of each write, as only the simulator can know it. A node
 * holds a write if it has the write or a successor. `run_record.ts` works that out, and checkers
 * hold the nodes' answers and verdicts against this log.
 */
import type { NodeId } from "../../dynamo/types/ids.ts";
import type { Operation } from "../workload/history.ts";
import type { Destroyed } from "../world/disk_operations.ts";

/** What happens to one node's record of a key. */
export interface CopyChange {
  readonly node: NodeId;
  readonly key: string;
  readonly at: number;
  /** The writes that the record holds, each with its W, or the fewest owners since then. */
  readonly writes: ReadonlyMap<number, number>;
  /** The writes that each other node holds. */
  readonly others: ReadonlyMap<NodeId, ReadonlySet<number>>;
  readonly owners: readonly NodeId[];
  /** Whether every owner had the same versions as this record. */
  readonly isUniform: boolean;
}

export interface DestroyedCopy {
  readonly node: NodeId;
  readonly how: Destroyed;
  readonly at: number;
}

/** A node has dropped its copy of a write that an owner lacks. */
interface EarlyDrop {
  readonly write: number;
  readonly node: NodeId;
  readonly at: number;
  readonly left: number;
  /** Fewer than W copies are left. */
  readonly isThin: boolean;
}

interface Period {
  readonly key: string;
  readonly write: number;
  readonly from: number;
  /** Infinite while it lasts. */
  to: number;
}

/** A fault has taken a write from an owner, which has not got it back. */
export interface Gap extends Period {
  readonly node: NodeId;
  readonly how: Destroyed;
  /** When the node first stored or dropped a record of the key again. */
  touchedAt?: number;
  /** The other owners that had the write then, and until when. */
  readonly keepers: Map<NodeId, number>;
}

/** The disks of these nodes had the write, and were missing at once from `from` on. */
export interface Shortage extends Period {
  readonly nodes: readonly NodeId[];
  /** When the first of them went. */
  readonly since: number;
  /** They had its last copies. Otherwise the others had yet to copy it from the last of them. */
  readonly isLast: boolean;
}

/** A record's versions: the writes whose values it has, and a name for each tombstone. */
export interface Versions {
  readonly values: readonly number[];
  readonly tombstones: readonly string[];
}

/** A fault has destroyed a node's record, and what it held is not repaired yet. */
interface Wound extends Pick<Period, "from" | "to"> {
  readonly node: NodeId;
  readonly how: Destroyed;
  readonly writes: CopyChange["writes"];
  readonly tombstones: readonly string[];
  readonly isUniform: boolean;
}

type Repair = (wound: Wound, write: number, w: number) => boolean;

export class CopyLog {
  /** Writes whose last copy a fault has destroyed. */
  readonly vanished = new Set<number>();
  /** Those of them of which W copies were destroyed before a repair. */
  readonly excused = new Map<number, readonly DestroyedCopy[]>();
  readonly earlyDrops: EarlyDrop[] = [];
  readonly gaps = new Map<string, Gap[]>();
  /** A write was on all owners, and is on no disk. No disk can be complete, so its range is lost. */
  readonly losses: Period[] = [];
  readonly shortages: Shortage[] = [];
  /** Writes whose tombstones were reaped. */
  readonly reaped = new Set<number>();
  /** By key: an owner has dropped its tombstone, or the past of its versions. */
  readonly reapings = new Map<string, { readonly node: NodeId; readonly at: number }[]>();
  /** Reaped writes that a node has stored again, with the first such node. */
  readonly revived = new Map<number, NodeId>();
  /** By key, the writes that all owners had, and that have since gone only with whole disks. */
  private readonly everywhere = new Map<string, Set<number>>();
  private readonly wounds = new Map<string, Wound[]>();

  /**
   * When so many copies of the write had first been destroyed while one of them was not yet made up for;
   * infinite if never. By default on any nodes.
   */
  missingFrom(write: Operation, count: number, nodes?: readonly NodeId[]): number {
    const wounds = this.woundsOf(write).filter(({ node }) => nodes?.includes(node) ?? true);
    return wounds.find(({ from: at }) => {
      const since = wounds.find(({ to }) => to > at)?.from ?? at;
      const open = wounds.filter(({ from, to }) => from <= at && to > since);
      return new Set(open.map(({ node }) => node)).size >= count;
    })?.from ?? Infinity;
  }

  /**
   * The copies of the write that faults have destroyed. The log cannot tell which delete a
   * tombstone is of, so for a delete every record counts that was destroyed since it began.
   */
  woundsOf({ id, kind, key, startedAt }: Operation): readonly Wound[] {
    return (this.wounds.get(key) ?? []).filter(({ from, writes }) =>
      from >= startedAt && (kind === "delete" || writes.has(id))
    );
  }

  onDestroyed(change: CopyChange, how: Destroyed, { values, tombstones }: Versions): void {
    const { node, key, at, writes, isUniform } = change;
    const { owners, others } = change;
    const copiesOf = (write: number): number =>
      owners.filter((id) => (id === node ? writes : others.get(id))?.has(write)).length;
    // A former owner never gets its copy back, so it is enough that W owners have one.
    const isRepaired: Repair = (wound, write, w) =>
      copiesOf(write) >= (owners.includes(wound.node) ? owners.length : Math.min(w, owners.length));
    this.mend(key, null, isRepaired, isUniform ? tombstones : [], at);
    const wound = { node, how, from: at, to: Infinity, writes, tombstones, isUniform };
    // A tombstone that is replaced meanwhile never returns, and must not keep the writes missing.
    const parts = [
      { ...wound, tombstones: [] },
      ...tombstones.length === 0 ? [] : [{ ...wound, writes: new Map() }],
    ];
    this.wounds.set(key, [...this.wounds.get(key) ?? [], ...parts]);
    if (how === "wiped") this.noteUncopied(node, key, at);
    this.endKeeping(node, key, at);
    for (const [write, w] of writes) {
      if (holdersOf(write, change).length === 0) this.onVanished(write, w, change);
    }
    for (const write of values) this.noteGap(change, how, write);
    if (how !== "wiped") this.everywhere.delete(key);
  }

  /** For real disks, which nobody watches: these copies of the write were destroyed, and never repaired. */
  assumeDestroyed({ id, key, options }: Operation, copies: readonly DestroyedCopy[]): void {
    const lasting = {
      to: Infinity,
      writes: new Map([[id, options.w]]),
      tombstones: [],
      isUniform: false,
    };
    const wounds = copies.map(({ node, how, at }) => ({ ...lasting, node, how, from: at }));
    this.wounds.set(
      key,
      [...this.wounds.get(key) ?? [], ...wounds].sort((a, b) => a.from - b.from),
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

  /** The node loses its disk. Owners that have lost theirs may not have copied the key from it yet. */
  private noteUncopied(node: NodeId, key: string, at: number): void {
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

  /** The destroyed copies of the write that are not made up for: the last one of each node. */
  private missing(write: number, { key, at, others, owners }: CopyChange): DestroyedCopy[] {
    const open = (this.wounds.get(key) ?? []).filter(({ node, writes, to }) =>
      // A receiver may lose its copy while all owners have theirs, and then become one of them.
      (to > at || owners.includes(node)) && writes.has(write) &&
      others.get(node)?.has(write) !== true
    );
    return open.filter((wound) => wound === open.findLast(({ node }) => node === wound.node))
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

  /** The node has removed its record. `change` is null if all owners have the same versions. */
  onRemoved(node: NodeId, key: string, at: number, change: CopyChange | null): void {
    this.endKeeping(node, key, at);
    this.touch(node, key, new Set(), at);
    this.everywhere.delete(key);
    // An owner removes only tombstones that all members have agreed on.
    if (change === null || change.owners.includes(node)) return;
    for (const [write, w] of change.writes) {
      const holders = holdersOf(write, change);
      // An owner may lose its copy just after it has said that it has one.
      const lacking = change.owners.filter((id) => !holders.includes(id)).length;
      if (lacking > this.missing(write, change).length) {
        this.earlyDrops.push({ write, node, at, left: holders.length, isThin: holders.length < w });
      } else if (holders.length === 0) this.onVanished(write, w, change);
    }
  }

  onReaped(node: NodeId, key: string, at: number): void {
    this.reapings.set(key, [...this.reapings.get(key) ?? [], { node, at }]);
  }

  /** Whether {@link onCommitted} has to hear of the key. */
  isWatched(key: string): boolean {
    return [this.wounds, this.gaps].some((each) =>
      each.get(key)?.some(({ to }) => to === Infinity)
    );
  }

  /** The node holds these writes from now on. */
  onCommitted(
    node: NodeId,
    key: string,
    writes: ReadonlySet<number>,
    { tombstones }: Versions,
    at: number,
  ): void {
    this.mend(key, node, (_, write) => writes.has(write), tombstones, at);
    for (const write of writes) {
      this.vanished.delete(write);
      this.excused.delete(write);
    }
    this.touch(node, key, writes, at);
    const vanished = [...this.losses, ...this.shortages.filter(({ isLast }) => isLast)];
    end(vanished.filter(({ write }) => writes.has(write)), at);
  }

  /** An earlier disk of the node is back. It may be complete, and lack later writes nevertheless. */
  onDiskReturned(node: NodeId, at: number): void {
    end([...this.gaps.values()].flat().filter((gap) => gap.node === node), at);
    this.endLosses(at);
  }

  endLosses(at: number): void {
    end(this.losses, at);
    this.everywhere.clear();
  }

  /** Ends the wounds of the node, or of all, whose writes are repaired and whose tombstones are these. */
  private mend(
    key: string,
    node: NodeId | null,
    isRepaired: Repair,
    tombstones: readonly string[],
    at: number,
  ): void {
    const mended = this.wounds.get(key)?.filter((wound) =>
      (node === null || wound.node === node) && wound.to > at &&
      [...wound.writes].every(([write, w]) => isRepaired(wound, write, w)) &&
      wound.tombstones.every((each) => tombstones.includes(each))
    );
    end(mended ?? [], at);
  }

  private touch(node: NodeId, key: string, writes: ReadonlySet<number>, at: number): void {
    const gaps = this.gaps.get(key)?.filter((gap) => gap.node === node && gap.to > at) ?? [];
    for (const gap of gaps) if (at > gap.from) gap.touchedAt ??= at;
    end(gaps.filter(({ write }) => writes.has(write)), at);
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
