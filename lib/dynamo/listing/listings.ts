/**
 * Lists keys, which the paper's Dynamo cannot do. There is no index: a listing walks the ring from zero to
 * the top, and reads every record on its way.
 *
 * A *page* is what one request of a client gets. It covers a span of the ring, and the next page starts
 * where it ends. So no key comes twice, whatever happens to the members, and no node remembers a listing.
 * The node that is asked reads the page in *slices*, one after the other. A slice lies within one range, and
 * is read from R replicas. Each of them may stop early, so the slice ends where the shortest answer does.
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
   * The nodes that were lately among the first to answer. A scan costs far more than a get, so a slice asks
   * only R owners if it knows so many quick ones. They are forgotten after each timeout, and found again
   * by asking all.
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

  /** Asks the first N healthy nodes, as a get does. */
  private askAll(slice: Slice): void {
    const places = slice.coordinator.placement.first(this.node.liveness.health);
    for (const { node } of places) this.ask(slice, node);
  }

  private ask(slice: Slice, to: NodeId): void {
    const { calls, out, self } = this.node;
    const { id, asked, failures, page, request } = slice.coordinator;
    if (asked.includes(to)) return;
    asked.push(to);
    if (to !== self) return void calls.send(slice, to, request, page.leftMs(out.now));
    const error = this.scans.start({ conversation: id }, request);
    if (error === null) return;
    failures.set(self, error);
    this.replace(slice, self);
  }

  /** The node has failed, is late or is full: all others are asked, and a stand-in for it. */
  private replace(slice: Slice, node: NodeId): void {
    this.quick.delete(node);
    this.askAll(slice);
    const standIn = slice.coordinator.placement.replacementOf(node, this.node.liveness.health);
    if (standIn !== undefined) this.ask(slice, standIn.node);
  }

  /** A peer asks for this node's part of a slice. */
  onAsked(id: number, request: SliceRequest): void {
    const error = this.scans.start({ request: id }, request);
    if (error !== null) this.node.out.refuse(id, error);
  }

  /** This node has read its part of a slice. */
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

  onPatienceOver(slice: Slice): void {
    const { silent, late } = slice.coordinator;
    for (const node of silent.filter((each) => !late.has(each))) {
      late.add(node);
      this.replace(slice, node);
    }
    this.onProgress(slice);
  }

  private onProgress(slice: Slice): void {
    const { conversations, ownership } = this.node;
    const { id, verdict, isHopeless, register, request } = slice.coordinator;
    // After two eras, an early answer may have a value whose tombstone a late one has forgotten.
    if (conversations.hasOutdated(id)) this.readNextSlice(slice);
    else if (verdict !== null) this.onEnough(slice, verdict === "in-doubt");
    // The slice begins anew under the new owners, so an owner and its successor never both count.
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
   * Answers with the slices that were read. If a later one has failed, the page ends before it. The next
   * page begins with that slice, and is an error if it fails again.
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
