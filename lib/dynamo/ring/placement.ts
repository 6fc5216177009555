/**
 * Chooses the nodes that take part in a request: usually the first N *healthy* nodes of the key's
 * preference list. A primary that is down, refuses or stays silent gets a stand-in from further
 * along the ring (the sloppy quorum, SOSP 2007, section 4.6). A strict quorum has no stand-ins.
 */
import type { NodeId } from "../types/ids.ts";
import type { Ring } from "./ring.ts";
import { seriesOf } from "./slots.ts";

/** A node that was chosen for a request, and the role in which the node is asked. */
export interface Place {
  readonly node: NodeId;
  readonly primary: boolean;
  /** The primary for which `node` stands in; null if `node` is asked as a primary. */
  readonly standsInFor: NodeId | null;
  /**
   * Which of the range's N slots for owners `node` fills; null if the request does not know it as
   * an owner. A quorum counts each slot once, and each copy without a slot separately.
   */
  readonly slot: number | null;
}

export type Health = (node: NodeId) => boolean;

export class Placement {
  /** The nodes chosen for the request, in order. They are few, so a linear search is quick. */
  private readonly places: Place[] = [];
  private primaries: readonly NodeId[];
  /**
   * The key's owners at the request's start, and any new owners that it has chosen in their place.
   * `holders[i]` fills `slots[i]`, one of the range's N slots, each of which a quorum counts once.
   */
  private holders: readonly NodeId[];
  private slots: readonly number[];
  /** The numbering scheme of the range's owner slots when the request began: see `slots.ts`. */
  private readonly series: number;

  constructor(
    private ring: Ring,
    private range: number,
    private readonly sloppy: boolean,
    readonly self: NodeId,
    /** True if this node has stopped serving the range, and so must not be chosen as a primary. */
    isFenced = false,
  ) {
    const owners = ring.primaries(range);
    this.holders = owners;
    this.slots = ring.slots(range);
    this.series = seriesOf(this.slots);
    this.primaries = isFenced ? owners.filter((owner) => owner !== self) : owners;
  }

  /**
   * Chooses the primaries, and returns all nodes chosen so far. A sloppy quorum replaces a primary
   * that is believed down with a stand-in, if one is left. With `isFenced` (it has stopped serving
   * the range), this node is no primary and gets no stand-in, so fewer than N nodes may be chosen.
   */
  first(isUp: Health): readonly Place[] {
    for (const primary of this.primaries) {
      if (this.placeOf(primary) !== undefined) continue;
      if (!this.sloppy || isUp(primary)) this.take(primary, null);
    }
    for (const primary of this.primaries) {
      if (this.placeOf(primary) !== undefined || this.isStoodInFor(primary)) continue;
      if (this.standIn(primary, isUp) === undefined) this.take(primary, null);
    }
    return this.places;
  }

  /**
   * Describes this node as a primary of the request, for a coordinator that owns the key. The node
   * is not added to the chosen nodes here, because {@link first} adds it later.
   */
  coordinatorInside(): Place {
    const slot = this.slotOf(this.self) ?? null;
    return { node: this.self, primary: true, standsInFor: null, slot };
  }

  /**
   * Chooses the role of a coordinator that is no primary but keeps a copy of the write. It stands
   * in for the first primary that is believed down, or else for the first primary. It may thus
   * stand in for itself, for example as an owner that has just restarted.
   */
  coordinatorOutside(isUp: Health): Place {
    const down = this.primaries.find((primary) => !isUp(primary));
    return this.take(this.self, down ?? this.primaries[0] ?? this.self);
  }

  /** Chooses a stand-in for `node`. Returns undefined if the quorum is strict or none is left. */
  replacementOf(node: NodeId, isUp: Health): Place | undefined {
    const place = this.placeOf(node);
    if (!this.sloppy || place === undefined) return undefined;
    return this.standIn(place.standsInFor ?? node, isUp);
  }

  /** Returns the stand-ins among `nodes`, each with the primary for which it holds a hint. */
  hintsAt(nodes: readonly NodeId[]): { readonly holder: NodeId; readonly for: NodeId }[] {
    const hints: { holder: NodeId; for: NodeId }[] = [];
    for (const holder of nodes) {
      const target = this.placeOf(holder)?.standsInFor ?? null;
      if (target !== null) hints.push({ holder, for: target });
    }
    return hints;
  }

  private placeOf(node: NodeId): Place | undefined {
    for (const place of this.places) {
      if (place.node === node) return place;
    }
    return undefined;
  }

  private standIn(primary: NodeId, isUp: Health): Place | undefined {
    const next = this.ring.preferenceList(this.range)
      .find((node) =>
        this.placeOf(node) === undefined && !this.primaries.includes(node) &&
        !this.isRenumbered(node) && (node === this.self || isUp(node))
      );
    return next === undefined ? undefined : this.take(next, primary);
  }

  private isStoodInFor(primary: NodeId): boolean {
    return this.places.some((place) => place.standsInFor === primary);
  }

  private take(node: NodeId, standsInFor: NodeId | null): Place {
    // If the request has learned of a newer ring (`successorOf`), a stand-in may be an owner there.
    // Its copy and that of any owner it replaced then share a slot, and count once in the quorum.
    const slot = this.slotOf(node) ?? this.ring.slotOf(this.range, node) ?? null;
    // An owner that is unsure of its disk may coordinate as a stand-in, and is then no primary.
    const primary = standsInFor === null && this.primaries.includes(node);
    const place = { node, primary, standsInFor, slot };
    this.places.push(place);
    return place;
  }

  // Owners that change while the request is under way: see `membership` ---------------------------

  /**
   * Chooses the successor of `node`, a primary that has given the range up since the request began.
   * The successor is the owner that has inherited `node`'s slot among the owners in the newer
   * `ring`, however many moves lie between. Returns undefined if `node` was no primary or is still
   * an owner, if no owner has the slot, or if its owner is already a primary or stand-in of the
   * request.
   */
  successorOf(node: NodeId, ring: Ring, range: number): Place | undefined {
    const owners = ring.primaries(range);
    if (!this.primaries.includes(node) || owners.includes(node)) return undefined;
    const slot = this.slotOf(node) as number;
    const heir = owners[ring.slots(range).indexOf(slot)];
    const isNew = heir !== undefined && !this.primaries.includes(heir) &&
      this.placeOf(heir) === undefined;
    const successor = isNew ? heir : undefined;
    if (successor !== undefined) {
      this.holders = [successor, ...this.holders];
      this.slots = [slot, ...this.slots];
    }
    this.ring = ring;
    this.range = range;
    this.primaries = this.primaries.flatMap((primary) =>
      primary !== node ? [primary] : successor === undefined ? [] : [successor]
    );
    return successor === undefined ? undefined : this.take(successor, null);
  }

  /**
   * True if the request has learned that the node has become an owner since the request began, and
   * that the owners' slots (places in a quorum) have been renumbered. The request cannot tell whose
   * copy the node inherited, and might count it twice.
   */
  private isRenumbered(node: NodeId): boolean {
    const slot = this.ring.slotOf(this.range, node);
    return slot !== undefined && !this.holders.includes(node) && seriesOf([slot]) !== this.series;
  }

  private slotOf(node: NodeId): number | undefined {
    return this.slots[this.holders.indexOf(node)];
  }
}
