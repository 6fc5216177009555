/**
 * Detects that a node has started on an older copy of its disk.
 *
 * A backup looks complete to the node that starts on it, so the evidence must come from peers. Each
 * peer stores the last *life* that it has heard of: the node's directory id, incarnation, boot
 * number and count of changes. After a start, the node compares those memories with its disk.
 *
 * Suppose that n1 is backed up in incarnation 4, after 100 changes, and is later started from that
 * backup, in incarnation 5:
 *
 * 1. If n1 had only gone on writing, n2 remembers incarnation 4 with, say, 130 changes. The count
 *    exposes the backup.
 * 2. If n1 had restarted twice, n2 remembers incarnation 6. The incarnation exposes the backup.
 * 3. If n1 had restarted once, n2 remembers incarnation 5, which could be the present start. The
 *    random boot number shows that it was another one.
 *
 * A backup goes undetected if no peer has heard of anything that happened after it was taken.
 */
import type { Membership } from "../membership/membership.ts";
import type { Boot } from "../types/boot.ts";
import type { Guarding } from "../types/guards.ts";
import type { NodeId } from "../types/ids.ts";
import { type Life, type LifeStatus, type PeerLife, UNKNOWN_DIRECTORY } from "../types/life.ts";

/** What a peer's memory of a life says about a disk. */
type Verdict =
  /** The disk is older than what is remembered. */
  | "older"
  /** The peer remembers this directory, and no start or change that the disk lacks. */
  | "same"
  /** The memory is of this very boot, and says nothing about earlier ones. */
  | "current"
  /** The memory is of an earlier directory, and says nothing about this one. */
  | "unrelated";

/** What a peer's memory of this node says of the disk that it has started on. */
export function verdictOf(remembered: Life, boot: Boot): Verdict {
  const { dataId, bootNumber, writes, previous } = boot;
  const isSameDirectory = remembered.dataId === dataId;
  if (isSameDirectory && remembered.bootNumber === bootNumber) return "current";
  if (isSameDirectory && remembered.writes > writes) return "older";
  // The disk records no earlier start. If the peer knows one of this directory, the disk lost it.
  if (previous === undefined) return isSameDirectory ? "older" : "unrelated";
  const isPrevious = isSameDirectory && remembered.bootNumber === previous.bootNumber;
  if (isPrevious) return "same";
  // The remembered start is neither this one nor the disk's previous one. Unless it came before
  // both, the node has run without this disk, from a copy of it or from another directory.
  if (remembered.incarnation >= previous.incarnation) return "older";
  return isSameDirectory ? "same" : "unrelated";
}

/**
 * True if `life` is later than `known`. Incarnation 0 means that only the directory of `known` is
 * known. Such a life cannot be ordered, so a life of any other directory counts as later.
 */
export function isLater(life: Life, known: Life): boolean {
  const order = life.incarnation - known.incarnation || life.writes - known.writes;
  return order > 0 || (known.incarnation === 0 && life.dataId !== known.dataId);
}

/** A placeholder for the last life of a directory when at most the directory's id is known. */
export function lifeOfDirectory(dataId = UNKNOWN_DIRECTORY): Life {
  return { dataId, incarnation: 0, bootNumber: 0, writes: 0 };
}

/** The last disk of each removed node among `nodes`. */
export function removedDisks(membership: Membership, nodes: readonly NodeId[]): PeerLife[] {
  return nodes.filter((id) => membership.isGone(id))
    .map((id) => ({ id, ...lifeOfDirectory(membership.entry(id)?.removedData?.at(-1)) }));
}

/**
 * Far above any real number of starts, and low enough to be raised many times and to be packed with
 * a boot's number into a safe integer.
 */
export const INCARNATION_MAX = 33_554_432;

/**
 * The gap that a node leaves above the incarnation that peers remember of another directory. The
 * peers that answer may not know of that directory's last starts. Without the gap:
 *
 * 1. n1 reaches incarnation 7 on directory A. n3 knows that, but n2 has only heard of 5.
 * 2. n1 starts on directory B while n3 is down. It hears of 5 from n2, and takes 6.
 * 3. n1 restarts, and n3 reports incarnation 7. B looks older than A, although it is newer.
 *
 * If even more starts went unheard, a returning volume can be taken for a backup. An operator may
 * then have to end a doubt with `admin accept-loss`.
 */
export const STARTS_UNHEARD_MAX = 100;

const WITNESSES_MAX = 16;

/**
 * The peers that are told of a node's life where there is no gossip: the next {@link WITNESSES_MAX}
 * by id.
 */
export function witnessesOf(
  { peers, self }: { readonly peers: readonly NodeId[]; readonly self: NodeId },
): NodeId[] {
  const sorted = [self, ...peers].toSorted();
  const place = sorted.indexOf(self);
  return [...sorted.slice(place + 1), ...sorted.slice(0, place)].slice(0, WITNESSES_MAX);
}

/** A life whose counts rise in place, with every heartbeat. Only copies of it are handed out. */
type KeptLife = { -readonly [Name in keyof Life]: Life[Name] };

/** The last lives of peers that this node has heard of. A small part of its durable state. */
export class PeerLives {
  private readonly lives = new Map<NodeId, KeptLife>();
  /** The life before the one in `lives`, in memory only: see {@link toTell}. */
  private readonly earlier = new Map<NodeId, Life>();
  /** True if a peer's new start or incarnation is unsaved. That must be saved at once. */
  isChanged = false;
  /** True if a peer's higher count of changes is unsaved. That can wait for a periodic save. */
  isBehind = false;

  constructor(private readonly out: Guarding, remembered: readonly PeerLife[] = []) {
    for (const life of remembered) this.lives.set(life.id, copyOf(life));
  }

  of(id: NodeId): Life | null {
    const life = this.lives.get(id);
    return life === undefined ? null : copyOf(life);
  }

  /**
   * The life to report to a node that asks what is remembered of it. Gossip may have brought the
   * node's present life before its question arrived. That life cannot expose a backup, so the one
   * before it is reported instead, if known.
   */
  toTell(id: NodeId, { bootNumber }: Life): Life | null {
    const last = this.of(id);
    return last?.bootNumber === bootNumber ? this.earlier.get(id) ?? last : last;
  }

  /**
   * Records a life that a node has reported. Returns true if it is recorded as a new start.
   *
   * A new life is ignored while it is unconfirmed. Its disk may be a backup, and recording the life
   * would overwrite the only evidence of that. Or the cluster may since have rejected its
   * directory, and the life would hide that of the node's real disk.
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

  /** Forgets the lives of all nodes that are not in `nodes`. */
  keepOnly(nodes: ReadonlySet<NodeId>): void {
    for (const lives of [this.lives, this.earlier]) {
      for (const id of lives.keys()) if (!nodes.has(id)) lives.delete(id);
    }
  }

  /** The lives of these nodes, for a save that begins now. */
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
