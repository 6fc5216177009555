/**
 * Detects that a node has started on an older copy of its disk.
 *
 * A backup looks complete to the node that starts on it, so the evidence must come from peers. Each
 * peer normally stores the last *life* that it has heard of: the node's directory id, incarnation,
 * boot number and count of changes. After a start, the node compares those lives with its disk.
 *
 * Suppose that n1 is backed up in incarnation 4, after 100 changes. Later n1 starts on that backup,
 * in incarnation 5. What exposes the backup depends on what n1 did in between:
 *
 * - If n1 only went on writing, n2 remembers incarnation 4 with more changes, such as 130.
 * - If n1 restarted twice, n2 remembers incarnation 6, which the disk has never had.
 * - If n1 restarted once, n2 remembers incarnation 5, which could be the present start. The random
 *   boot number shows that it was another start.
 *
 * A backup goes undetected if no peer has heard of anything that happened after it was taken.
 */
import type { Membership } from "../membership/membership.ts";
import type { Boot } from "../types/boot.ts";
import type { Guarding } from "../types/guards.ts";
import type { NodeId } from "../types/ids.ts";
import { type Life, type LifeStatus, type PeerLife, UNKNOWN_DIRECTORY } from "../types/life.ts";

/** What a peer's memory of one run of a node says about the disk that the node has started on. */
type Verdict =
  /** The peer remembers a later start or change of the node, on this data directory or another. */
  | "older"
  /** The peer remembers the node on this data directory, and nothing that the disk lacks. */
  | "same"
  /** The peer remembers the node's present run, which cannot show whether the disk is a backup. */
  | "current"
  /** The peer remembers another data directory of the node, which is not known to be later. */
  | "unrelated";

/** Compares what a peer remembers of this node with the disk that the node started on. */
export function verdictOf(remembered: Life, boot: Boot): Verdict {
  const { dataId, bootNumber, writes, previous } = boot;
  const isSameDirectory = remembered.dataId === dataId;
  if (isSameDirectory && remembered.bootNumber === bootNumber) return "current";
  if (isSameDirectory && remembered.writes > writes) return "older";
  // If the disk records no earlier start, but the peer remembers one on this directory, the disk
  // must be a copy from before that start.
  if (previous === undefined) return isSameDirectory ? "older" : "unrelated";
  const isPrevious = isSameDirectory && remembered.bootNumber === previous.bootNumber;
  if (isPrevious) return "same";
  // The start that the peer remembers is neither the present one nor the disk's previous one.
  // Unless it came before the previous one, the node has run without this disk, on a copy or
  // another directory.
  if (remembered.incarnation >= previous.incarnation) return "older";
  return isSameDirectory ? "same" : "unrelated";
}

/**
 * True if `life` describes a later state of a node's disk than `known`, by incarnation and then by
 * count of changes. If `known` has incarnation 0, it is a placeholder that cannot be ordered
 * (`lifeOfDirectory`), and a life of any other directory counts as later.
 */
export function isLater(life: Life, known: Life): boolean {
  const order = life.incarnation - known.incarnation || life.writes - known.writes;
  return order > 0 || (known.incarnation === 0 && life.dataId !== known.dataId);
}

/** Returns a placeholder for the state of a data directory of which at most the id is known. */
export function lifeOfDirectory(dataId = UNKNOWN_DIRECTORY): Life {
  return { dataId, incarnation: 0, bootNumber: 0, writes: 0 };
}

/** Returns the last known data directory of each removed node in `nodes`, with all counters 0. */
export function removedDisks(membership: Membership, nodes: readonly NodeId[]): PeerLife[] {
  return nodes.filter((id) => membership.isGone(id))
    .map((id) => ({ id, ...lifeOfDirectory(membership.entry(id)?.removedData?.at(-1)) }));
}

/**
 * The highest incarnation that a report of a node's disk may carry. The limit is far above any real
 * number of starts, and low enough that an incarnation and a boot number fit into one safe integer.
 */
export const INCARNATION_MAX = 33_554_432;

/**
 * The gap that a node leaves when it must raise its incarnation above one that a peer remembers of
 * another directory. The peers that answer may not know of that directory's last starts. Without
 * the gap:
 *
 * 1. n1 reaches incarnation 7 on directory A. n3 knows that, but n2 has only heard of 5.
 * 2. n1 starts on directory B while n3 is down. n1 hears of 5 from n2, and takes incarnation 6.
 * 3. n1 restarts, and n3 reports incarnation 7. B looks older than A, although B is newer.
 *
 * If more starts went unheard than the gap covers, a returning volume can be taken for a backup. An
 * operator may then have to end a doubt with `admin accept-loss`.
 */
export const STARTS_UNHEARD_MAX = 100;

const WITNESSES_MAX = 16;

/**
 * Returns the peers to which a node reports the state of its disk if gossip is off: up to
 * {@link WITNESSES_MAX} peers that follow the node in the order of ids, wrapping around.
 */
export function witnessesOf(
  { peers, self }: { readonly peers: readonly NodeId[]; readonly self: NodeId },
): NodeId[] {
  const sorted = [self, ...peers].toSorted();
  const place = sorted.indexOf(self);
  return [...sorted.slice(place + 1), ...sorted.slice(0, place)].slice(0, WITNESSES_MAX);
}

/** A peer's disk state, which `PeerLives` updates in place. `PeerLives.of` returns a copy. */
type KeptLife = { -readonly [Name in keyof Life]: Life[Name] };

/** Remembers each peer's last known start and count of changes. Saved with the membership. */
export class PeerLives {
  private readonly lives = new Map<NodeId, KeptLife>();
  /** What was known of each peer before its last start, for {@link toTell}. Only in memory. */
  private readonly earlier = new Map<NodeId, Life>();
  /** True if a peer's new start or higher incarnation is in no save yet. A save is due at once. */
  isChanged = false;
  /** True if a peer's higher count of disk changes is in no save yet. That save is not urgent. */
  isBehind = false;

  constructor(private readonly out: Guarding, remembered: readonly PeerLife[] = []) {
    for (const life of remembered) this.lives.set(life.id, copyOf(life));
  }

  of(id: NodeId): Life | null {
    const life = this.lives.get(id);
    return life === undefined ? null : copyOf(life);
  }

  /**
   * Returns what to tell the restarted node `id`, which asks what is remembered of its disk. Gossip
   * may have brought news of that node's present run before the question arrived. Such news cannot
   * expose a backup, so the run before it is reported instead, if known.
   */
  toTell(id: NodeId, { bootNumber }: Life): Life | null {
    const last = this.of(id);
    return last?.bootNumber === bootNumber ? this.earlier.get(id) ?? last : last;
  }

  /**
   * Records a peer's report of its start and its disk (a life), and returns true if it is recorded
   * as a new start.
   *
   * A new start is ignored unless its incarnation is higher than the known one. It is also ignored
   * while the peer reports its disk as `unconfirmed`, for two reasons:
   *
   * - The disk may be a backup, and the report would overwrite the only evidence of that.
   * - The report may be a delayed one from a data directory that the cluster has rejected
   *   meanwhile. It would then replace what is known of the peer's real disk.
   */
  note(id: NodeId, life: Life, status: LifeStatus): boolean {
    const known = this.lives.get(id);
    if (known?.dataId === life.dataId && known.bootNumber === life.bootNumber) {
      if (life.writes > known.writes) {
        known.writes = life.writes;
        this.isBehind = true;
      }
      if (life.incarnation > known.incarnation) {
        known.incarnation = life.incarnation;
        this.isChanged = true;
      }
      return false;
    }
    if (life.incarnation <= (known?.incarnation ?? -1)) return false;
    if (this.out.guard("life-unconfirmed", status === "unconfirmed")) return false;
    if (known !== undefined) this.earlier.set(id, known);
    this.lives.set(id, copyOf(life));
    return this.isChanged = true;
  }

  keepOnly(nodes: ReadonlySet<NodeId>): void {
    for (const lives of [this.lives, this.earlier]) {
      for (const id of lives.keys()) if (!nodes.has(id)) lives.delete(id);
    }
  }

  /** Returns what is known of the disks of `nodes`, to be saved, and clears both dirty flags. */
  listToSave(nodes: readonly NodeId[]): PeerLife[] {
    this.isChanged = this.isBehind = false;
    return nodes.filter((id) => this.lives.has(id)).map((id) => {
      const { dataId, incarnation, bootNumber, writes } = this.lives.get(id) as Life;
      return { id, dataId, incarnation, bootNumber, writes };
    });
  }
}

function copyOf({ dataId, incarnation, bootNumber, writes }: Life): KeptLife {
  return { dataId, incarnation, bootNumber, writes };
}
