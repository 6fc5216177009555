/**
 * Lives: how one start of a node is told from another, and a disk from an older copy of it.
 *
 * A disk that was restored from a backup looks complete to the node that starts on it. Only its
 * peers can tell: they remember the last life that they heard of, and a disk that is older lacks
 * what it took since. The incarnation alone is not enough. After a backup that is one start old the
 * node uses the same number again, so each boot also draws a random number; and a backup of the
 * last life is recognised by the number of changes that the disk has taken.
 */
import type { Membership } from "../membership/membership.ts";
import type { Boot } from "../types/boot.ts";
import type { NodeId } from "../types/ids.ts";
import { type Life, type LifeStatus, type PeerLife, UNKNOWN_DIRECTORY } from "../types/life.ts";

/** What a peer's memory of a life says about a disk. */
type Verdict =
  /** The disk is older than what is remembered. */
  | "older"
  /** Nothing later than the disk knows of is remembered. */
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
  if (previous === undefined) return isSameDirectory ? "older" : "unrelated";
  const isPrevious = isSameDirectory && remembered.bootNumber === previous.bootNumber;
  if (isPrevious) return "same";
  if (remembered.incarnation >= previous.incarnation) return "older";
  return isSameDirectory ? "same" : "unrelated";
}

/** Of two lives of which only the directories are known, the one that was heard of last counts as later. */
export function isLater(life: Life, known: Life): boolean {
  const order = life.incarnation - known.incarnation || life.writes - known.writes;
  return order > 0 || (known.incarnation === 0 && life.dataId !== known.dataId);
}

/** Stands for the last life of a directory of which only the id is known, or not even that. */
export function lifeOfDirectory(dataId = UNKNOWN_DIRECTORY): Life {
  return { dataId, incarnation: 0, bootNumber: 0, writes: 0 };
}

/** The disks of those of the nodes that were removed. */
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
 * Another directory may have been started more often than the peers that answer know. So its successor
 * leaves a gap, or a later word of those starts would make it look like the older disk. After still more
 * unheard starts, a volume that returns is taken for a backup, and a doubt may have to be accepted.
 */
export const STARTS_UNHEARD_MAX = 100;

const WITNESSES_MAX = 16;

/** The peers that are told of a node's life where there is no gossip: the next ones by id. */
export function witnessesOf(
  { peers, self }: { readonly peers: readonly NodeId[]; readonly self: NodeId },
): NodeId[] {
  const sorted = [self, ...peers].toSorted();
  const place = sorted.indexOf(self);
  return [...sorted.slice(place + 1), ...sorted.slice(0, place)].slice(0, WITNESSES_MAX);
}

/** The last lives of peers that this node has heard of. A small part of its durable state. */
export class PeerLives {
  private readonly lives = new Map<NodeId, Life>();
  /** The life before each of them. Gossip may bring a new one before its node could ask about the last. */
  private readonly earlier = new Map<NodeId, Life>();
  /** Something must be made durable at once: a new start, not only more changes. */
  isChanged = false;
  /** Something is not durable: more changes at least. */
  isBehind = false;

  constructor(remembered: readonly PeerLife[] = []) {
    for (const { id, ...life } of remembered) this.lives.set(id, life);
  }

  of(id: NodeId): Life | null {
    return this.lives.get(id) ?? null;
  }

  /** What to tell a node that asks in this life: the last other one, which can show a backup for one. */
  toTell(id: NodeId, { bootNumber }: Life): Life | null {
    const last = this.of(id);
    return last?.bootNumber === bootNumber ? this.earlier.get(id) ?? last : last;
  }

  /**
   * Notes a life as its node tells it. An unconfirmed life is not remembered yet: its disk may be
   * an older copy, which only the memory of the earlier life can show, or may have been refused
   * since. True when it is a new start.
   */
  note(id: NodeId, life: Life, status: LifeStatus): boolean {
    const known = this.lives.get(id);
    if (known?.dataId === life.dataId && known.bootNumber === life.bootNumber) {
      const incarnation = Math.max(known.incarnation, life.incarnation);
      const writes = Math.max(known.writes, life.writes);
      this.lives.set(id, { ...life, incarnation, writes });
      if (writes > known.writes) this.isBehind = true;
      if (incarnation > known.incarnation) this.isChanged = true;
      return false;
    }
    if (status === "unconfirmed" || life.incarnation <= (known?.incarnation ?? -1)) return false;
    if (known !== undefined) this.earlier.set(id, known);
    this.lives.set(id, life);
    return this.isChanged = true;
  }

  /** Forgets all other nodes. */
  keepOnly(nodes: ReadonlySet<NodeId>): void {
    for (const lives of [this.lives, this.earlier]) {
      for (const id of lives.keys()) if (!nodes.has(id)) lives.delete(id);
    }
  }

  /** The lives of these nodes, for a save that begins now. */
  listToSave(nodes: readonly NodeId[]): PeerLife[] {
    this.isChanged = this.isBehind = false;
    return nodes.flatMap((id) => {
      const life = this.lives.get(id);
      return life === undefined ? [] : [{ id, ...life }];
    });
  }
}
