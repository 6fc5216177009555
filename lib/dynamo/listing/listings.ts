/**
 * Lists keys, which the paper's Dynamo cannot do. There is no index of keys by name: a listing
 * walks the ring from position zero to the top, and reads every record on its way.
 *
 * A *page* is the answer to one request of a client. A page covers a span of the ring, and the next
 * page starts where that span ends. So no key is listed twice, however the members change, and no
 * node has to remember a listing.
 *
 * The node that the client asks reads the page in *slices*, one after the other. A slice lies
 * within one range, and needs the answers of R replicas. Each replica may stop early, so the slice
 * ends where the shortest answer ends.
 */
import type { Conversation } from "../conversations.ts";
import type { NodeContext } from "../node_context.ts";
import { reasonOf } from "../requests/quorum_failures.ts";
import { resolveOptions } from "../requests/request_options.ts";
import { Placement } from "../ring/placement.ts";
import type { Position } from "../ring/position.ts";
import { isBelow, restOfRange } from "../ring/span.ts";
import type { ErrorReply } from "../types/client_messages.ts";
import { refusal } from "../types/errors.ts";
import { type Micros, MICROS_PER_MS, type NodeId } from "../types/ids.ts";
import type { ListRequest, SliceReply, SliceRequest } from "../types/listing.ts";
import type { PeerReply } from "../types/peer_messages.ts";
import { Page } from "./page.ts";
import { SliceCoordinator } from "./slice_coordinator.ts";
import { type Asker, SliceScans } from "./slice_scans.ts";

type Slice = Conversation<SliceCoordinator>;

export class Listings {
  readonly scans: SliceScans;
  /**
   * The nodes whose answers have recently arrived in time for a slice of a key listing. A scan
   * costs far more than a get, so a slice at first asks only max(R, PR) owners if that many are up
   * and in this set, and no stand-in is needed. A node leaves the set when it fails, is late or is
   * full. The set is cleared when the ring changes, and at a page's start if `timeoutMs` has passed
   * since `quickSince`. The next slice then asks N nodes, and finds the quick ones again.
   */
  private readonly quick = new Set<NodeId>();
  private quickSince: Micros = 0;

  constructor(private readonly node: NodeContext) {
    this.scans = new SliceScans(node, this);
  }

  onRing(): void {
    this.quick.clear();
  }

  start(id: number, request: ListRequest): void {
    const { config, out: { now } } = this.node;
    if (Math.abs(now - this.quickSince) > config.timeoutMs * MICROS_PER_MS) {
      this.quick.clear();
      this.quickSince = now;
    }
    this.readSlice(new Page(id, request, resolveOptions(request, config), now));
  }

  private readSlice(page: Page): void {
    const { ring, self, out, ownership, liveness, calls, conversations } = this.node;
    const { request: { prefix }, options: { r, pr, sloppy }, keysLeft: limit } = page;
    const span = restOfRange(ring, page.next as Position);
    const range = ring.rangeAt(span.start);
    const owners = ring.primaries(range);
    const coordinator = new SliceCoordinator(
      out.nextId(),
      page,
      { method: "replica.list", ...span, prefix, limit, owners },
      ownership.registerNameAt(span.start),
      new Placement(ring, range, sloppy, self),
    );
    calls.watch(coordinator.id, out.now, page.leftMs(out.now));
    const slice = conversations.add(coordinator, { kind: "client", request: page.id });
    const quick = owners.filter((owner) => this.quick.has(owner) && liveness.isUp(owner))
      .sort((a, b) => Number(b === self) - Number(a === self));
    const needed = Math.max(r, pr);
    const hasStandIn = sloppy && !owners.every(liveness.health);
    if (hasStandIn || quick.length < needed) this.askAll(slice);
    else for (const owner of quick.slice(0, needed)) this.ask(slice, owner);
    this.onProgress(slice);
  }

  /**
   * Asks the first N healthy nodes to list their keys in the slice. An owner that is believed down
   * is asked too, unless it gets a stand-in. No node is asked twice.
   */
  private askAll(slice: Slice): void {
    const places = slice.coordinator.placement.first(this.node.liveness.health);
    for (const { node } of places) this.ask(slice, node);
  }

  private ask(slice: Slice, to: NodeId): void {
    const { calls, out, self } = this.node;
    const { id, asked, failures, page, request } = slice.coordinator;
    if (asked.has(to)) return;
    const timeoutMs = page.leftMs(out.now);
    asked.set(to, out.now + calls.patienceUs({ timeoutMs }));
    if (to !== self) return void calls.send(slice, to, request, timeoutMs);
    const error = this.scans.start({ conversation: id }, request);
    if (error === null) return;
    failures.set(self, error);
    this.replace(slice, self);
  }

  /**
   * Makes up for a node that has failed, is late or has a full disk. Asks the rest of the slice's
   * N nodes to list their keys, and under a sloppy quorum also a stand-in, if one is left.
   */
  private replace(slice: Slice, node: NodeId): void {
    this.quick.delete(node);
    this.askAll(slice);
    const standIn = slice.coordinator.placement.replacementOf(node, this.node.liveness.health);
    if (standIn !== undefined) this.ask(slice, standIn.node);
  }

  /** Handles a peer's request to list the keys that this node holds in a part of one range. */
  onAsked(id: number, request: SliceRequest): void {
    const error = this.scans.start({ request: id }, request);
    if (error !== null) this.node.out.refuse(id, error);
  }

  /** Passes the result of a local scan to the peer that asked, or to this node's own listing. */
  answer(asker: Asker, reply: SliceReply | ErrorReply): void {
    if ("request" in asker) return this.node.out.respond(asker.request, reply);
    const slice = this.node.conversations.find(asker.conversation, SliceCoordinator);
    if (slice !== undefined) this.onReply(slice, this.node.self, reply);
  }

  onReply(slice: Slice, from: NodeId, reply: PeerReply): void {
    const { replies, failures, request } = slice.coordinator;
    if (reply.status === "slice" && isBelow(request.start, reply.end)) {
      replies.set(from, reply);
      if (reply.removed.length > 0) this.askAll(slice);
      if (reply.isFull) this.replace(slice, from);
      else if (this.node.membership.isActive(from)) this.quick.add(from);
    } else {
      failures.set(
        from,
        reply.status === "error" ? reply.error : refusal("invalid", reasonOf(reply)),
      );
      this.replace(slice, from);
    }
    this.onProgress(slice);
  }

  onCallFailed(slice: Slice, to: NodeId, reason: string): void {
    this.onReply(slice, to, { status: "error", error: refusal("quorum-not-met", reason) });
  }

  /** Makes up for the nodes that have become late, and returns when to check again. */
  onPatienceOver(slice: Slice): Micros {
    const { calls, config, out: { now } } = this.node;
    const { asked, silent, late } = slice.coordinator;
    let nextAt = now + calls.patienceUs(config);
    for (const [node, lateAt] of [...asked]) {
      if (!silent.includes(node) || late.has(node)) continue;
      if (now < lateAt) nextAt = Math.min(nextAt, lateAt);
      else {
        late.add(node);
        this.replace(slice, node);
      }
    }
    this.onProgress(slice);
    return nextAt;
  }

  private onProgress(slice: Slice): void {
    const { conversations, ownership } = this.node;
    const { id, verdict, isHopeless, register, request } = slice.coordinator;
    // This slice of the listing begins again if the era, the counter for reaping tombstones, has
    // risen by two or more meanwhile. An early answer may hold a deleted value whose tombstone was
    // reaped before a later answer, so the merge would list a deleted key.
    if (conversations.hasOutdated(id)) this.readNextSlice(slice);
    else if (verdict !== null) this.onEnough(slice, verdict === "in-doubt");
    // If the answers are not enough and the range's owners, their version or its bounds have
    // changed, the slice begins again with the present owners. The answers so far are dropped, so
    // that an owner and its successor are not both counted.
    else if (register !== ownership.registerNameAt(request.start)) this.readNextSlice(slice);
    else if (isHopeless) this.finish(slice);
  }

  private onEnough(slice: Slice, lacksRoom: boolean): void {
    const { out, recovery, versioning } = this.node;
    const { page, answerers, request: { start } } = slice.coordinator;
    const { end, found } = slice.coordinator.merge(versioning);
    const replies = [...slice.coordinator.replies.values()];
    const isInDoubt = lacksRoom || recovery.doubts.overlaps({ start, end }) ||
      replies.some((reply) => reply.isInDoubt);
    const examined = Math.max(...replies.map((reply) => reply.examined));
    page.add({ start, end, answerers, isInDoubt }, found, examined);
    if (page.isDone(out.now)) this.finish(slice);
    else this.readNextSlice(slice);
  }

  private readNextSlice({ coordinator: { id, page } }: Slice): void {
    this.node.conversations.end(id);
    this.readSlice(page);
  }

  /**
   * Answers a client's listing with the slices of the ring that were read. If a slice has failed,
   * the page ends before that slice, and the client's next page begins with it. The answer is an
   * error only if the page's first slice has failed, or if this node refuses all requests.
   */
  finish(slice: Slice): void {
    const { conversations, removal, requests, ring } = this.node;
    const { id, page, request } = slice.coordinator;
    const error = removal.whyRefused(null) ??
      (page.hasAdvanced ? null : slice.coordinator.failure(ring.rangeAt(request.start)));
    requests.answerClient(page.id, error === null ? page.reply() : { status: "error", error });
    conversations.end(id);
  }
}
