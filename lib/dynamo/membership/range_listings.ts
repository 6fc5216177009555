/** Lists this node's keys in a range, when the node is the *source* of a peer's transfer. */
import type { NodeContext } from "../node_context.ts";
import { hexOf, recordDigest } from "../repair/merkle.ts";
import { type Interval, isWithin } from "../ring/ownership.ts";
import { type Position, positionOf } from "../ring/position.ts";
import type { MissingDisk } from "../types/doubt.ts";
import type { NodeId } from "../types/ids.ts";
import type { PeerReply, PeerRequest } from "../types/peer_messages.ts";
import type { KeyDigest, KeyPlace, StoredRecord } from "../types/records.ts";
import { exactRange, refuseMoved } from "./range_requests.ts";

/** A peer's request for a page of a range's keys, while this node reads that page from its disk. */
interface Listing {
  readonly request: number;
  readonly start: Position;
  readonly end: Position;
  /** The keys whose writes this node may have sent or acknowledged, but was storing when asked. */
  readonly sent: readonly string[];
  /**
   * Tells the peer if this disk never had the range's full data, and names the missing disks
   * because of which this node is itself copying the range.
   */
  readonly lacks: Pick<PeerReply & { status: "keys" }, "incomplete" | "missing">;
}

/** Leads to the part of recovery that counts the missing disks which a peer reports. */
interface Receiver {
  readonly recovery: {
    readonly copying: {
      onListed(range: Interval, peer: NodeId, missing: readonly MissingDisk[]): void;
    };
  } | null;
}

export class RangeListings {
  private readonly listings = new Map<number, Listing>();

  constructor(private readonly node: NodeContext, private readonly receiver: Receiver) {}

  /** Handles a peer's request for a page of this node's keys and digests in a range. */
  onRequest(
    request: number,
    from: NodeId,
    asked: PeerRequest & { method: "range.keys" },
  ): void {
    const { start, end, after } = asked;
    const why = this.whyNotListed(from, asked);
    if (why !== null) {
      refuseMoved(this.node, request, start, end, why);
      return;
    }
    const { records, recovery } = this.node;
    const missing = recovery.makesUpFor(start);
    const isEmpty = this.node.out.guard("source-empty", recovery.holdings.wasNeverComplete(start));
    const lacks = {
      ...(isEmpty ? { incomplete: true } as const : {}),
      ...(missing.length === 0 ? {} : { missing }),
    };
    this.receiver.recovery?.copying.onListed(asked, from, asked.missing ?? []);
    const unstored = records.keysSentWithin(start, end);
    const sent = this.node.out.guard("source-storing", unstored.length > 0) ? unstored : [];
    const listing = { request, start, end, sent, lacks };
    this.listings.set(scanRange(this.node, listing, after), listing);
  }

  /** Returns why this node must not list the range's keys for the peer, or null if it may. */
  private whyNotListed(
    from: NodeId,
    asked: PeerRequest & { method: "range.keys" },
  ): string | null {
    const { node } = this;
    const { listedBy = node.boot.bootNumber } = asked;
    if (node.out.guard("source-restarted", listedBy !== node.boot.bootNumber)) {
      return `${node.self} has started again since the last page`;
    }
    if (!node.membership.isActive(from)) return `'${from}' is not a member as far as known`;
    const range = exactRange(this.node, asked);
    const owners = range === null ? [] : node.ring.primaries(range);
    if (range === null || !owners.includes(node.self)) {
      return `${node.self} does not hold it at this epoch`;
    }
    if (node.out.guard("source-unconfirmed", !node.recovery.isReady)) {
      return `${node.self} has yet to hear whether this is its last disk`;
    }
    if (asked.purpose === "recovery") {
      // An owner that is copying its data back may copy even from a node that is doing the same.
      // Otherwise two such owners would wait for each other.
      return owners.includes(from) ? null : `'${from}' does not own it as far as known`;
    }
    // This node must know that the range moves to the peer before it lists the keys. Otherwise it
    // could go on reaping the range's tombstones, or acknowledging a removed owner's writes, during
    // the copy.
    const step = node.ring.steps.find((each) => each.range === range);
    if (node.out.guard("source-unaware", step?.receiver !== from)) {
      return `${node.self} has not heard that '${from}' takes over`;
    }
    return node.out.guard("source-untrusted", !node.ownership.isRangeTrusted(range))
      ? `the disk of ${node.self} may lack something`
      : null;
  }

  /**
   * Answers the peer's request for keys, if one waits for this scanned page.
   *
   * Two kinds of keys are added to a listing with an unknown digest, so the peer must fetch them:
   *
   * - A damaged record may have counted towards a write's quorum, so the receiver must not go on
   *   without it. Fetching that record fails until it has been repaired.
   * - A version that this node was still storing may already have been acknowledged by another
   *   replica, which may since have lost its disk.
   */
  onScanned(
    id: number,
    records: readonly StoredRecord[],
    damaged: readonly string[],
    next: KeyPlace | null,
  ): void {
    const listing = this.takeListing(id);
    if (listing === undefined) return;
    const unknown = [...damaged, ...listing.sent];
    const known = records.filter(({ key }) => !listing.sent.includes(key));
    const all = [...known, ...unknown.map((key) => ({ key, siblings: [] }))];
    const keys = digestsWithin(all, listing.start, listing.end);
    const { out, recordWindow, boot: { bootNumber } } = this.node;
    const page = { keys, next, large: recordWindow.largeOf(records) };
    out.respond(listing.request, { status: "keys", ...page, bootNumber, ...listing.lacks });
  }

  /** Refuses the peer's request for keys, if one waits for this failed or incomplete scan. */
  refuse(id: number): void {
    const listing = this.takeListing(id);
    if (listing === undefined) return;
    const { request, start, end } = listing;
    refuseMoved(this.node, request, start, end, "the keys cannot be listed");
  }

  private takeListing(id: number): Listing | undefined {
    const listing = this.listings.get(id);
    this.listings.delete(id);
    return listing;
  }
}

/** Begins to read a page of a range's records, and returns the id of the scan. */
export function scanRange(
  { out, knobs }: NodeContext,
  { start, end }: Interval,
  after: KeyPlace | null,
): number {
  // A range with equal ends is the whole ring, which a scan expresses by having no bounds.
  const bounds = start === end ? {} : { from: start, to: end };
  return out.scan("range-receiver", bounds, after, knobs.pageKeys);
}

export function digestsWithin(
  records: readonly StoredRecord[],
  start: Position,
  end: Position,
): KeyDigest[] {
  return records.filter(({ key }) => isWithin(positionOf(key), start, end))
    .map(({ key, siblings }) => [key, hexOf(recordDigest(key, siblings))]);
}
