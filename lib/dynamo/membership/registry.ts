/**
 * What this node does with news of the membership: merge it, notify the parts that depend on it,
 * make it durable, pass it on.
 *
 * One save is under way at a time, always of the newest view. What must not happen before a change
 * is durable waits here ({@link Afterwards}), as data, because the state can be cloned.
 */
import type { Outbox } from "../outbox.ts";
import type { PeerLives } from "../recovery/lives.ts";
import type { Ring } from "../ring/ring.ts";
import type { LocalMark } from "../ring/ring_state.ts";
import type { AdminReply } from "../types/admin.ts";
import { refusal } from "../types/errors.ts";
import type { MemberStatus, NodeId } from "../types/ids.ts";
import type { PeerReply } from "../types/peer_messages.ts";
import { assert } from "../util/assert.ts";
import type { Membership } from "./membership.ts";
import type { MembershipDifference } from "./membership_difference.ts";
import type { MembershipDocument, MembershipState } from "./membership_state.ts";

/** A part that must hear when the ring changes. */
interface RingListener {
  onRing(before: Ring, after: Ring): void;
}

/** What is to happen once a change is durable. */
export type Afterwards =
  | { readonly kind: "respond"; readonly request: number; readonly reply: PeerReply | AdminReply }
  | { readonly kind: "spread"; readonly state: MembershipState; readonly to: readonly NodeId[] }
  /** Peers are to hear of it together with all else that they do not know. */
  | { readonly kind: "gossip"; readonly to: readonly NodeId[] }
  /** A transfer's range is complete, and marked as filled. */
  | { readonly kind: "filled"; readonly transfer: number }
  | { readonly kind: "fenced"; readonly mark: LocalMark }
  /** The disk's condition may be saved. */
  | { readonly kind: "disk-state" }
  /** The peer had another view: it is sent what it does not know. */
  | { readonly kind: "reconcile"; readonly peer: NodeId; readonly theirs: MembershipDifference };

/** What it needs of the node that it is a part of. */
interface RegistryOwner {
  readonly self: NodeId;
  readonly config: { readonly timeoutMs: number };
  readonly knobs: { readonly toldMax: number };
  readonly lives: PeerLives;
  readonly recovery: { readonly isApart: boolean; document(): Partial<MembershipDocument> };
  readonly out: Outbox;
}

/** The membership as it is on the disk: nothing newer may leave the node. */
interface DurableView {
  readonly state: MembershipState;
  readonly version: string;
  /** The version without the era. */
  readonly digest: string;
  readonly ring: Ring;
  readonly revision: number;
}

/** What waits until the disk knows a revision of the membership. */
interface Waiting {
  readonly next: Afterwards;
  readonly revision: number;
}

export class Registry {
  /** Says what may be learned of news: see `disk_age.ts`. */
  screen: { learnable(news: MembershipState): MembershipState } | null = null;
  private readonly listeners: RingListener[] = [];
  private isSaving = false;
  /** Saved with the save under way. */
  private current: Waiting[] = [];
  private next: Waiting[] = [];
  /** Goes up with every change of what this node knows. */
  private revision = 0;
  private isDirty = false;
  /** What the save under way makes durable. */
  private savingView: DurableView;
  durable: DurableView;

  constructor(private readonly node: RegistryOwner, readonly membership: Membership) {
    this.durable = this.savingView = this.view(membership.state());
  }

  private view(state: MembershipState): DurableView {
    const { version, digest, ring } = this.membership;
    return { state, version, digest, ring, revision: this.revision };
  }

  /** Whether the disk has everything that this node knows. */
  get isDurable(): boolean {
    return !this.isDirty && !this.isSaving;
  }

  listen(listener: RingListener): void {
    this.listeners.push(listener);
  }

  /** A save failed and waits for its next try. */
  get isBehind(): boolean {
    return this.isDirty && !this.isSaving;
  }

  /** Merges news and saves it; true when any was new. `afterwards` happens once it is durable. */
  learn(news: MembershipState, ...afterwards: readonly Afterwards[]): boolean {
    const { membership } = this;
    const state = this.screen?.learnable(news) ?? news;
    const before = membership.ring;
    const memberStatuses = new Map(
      state.members.map(({ member: { id } }) => [id, membership.memberStatus(id)]),
    );
    const isNews = membership.merge(state);
    if (isNews) this.revision++;
    this.wait(afterwards);
    for (const [member, earlier] of memberStatuses) {
      const memberStatus = membership.memberStatus(member) as MemberStatus;
      if (memberStatus !== earlier) this.node.out.emit({ type: "member", member, memberStatus });
    }
    if (membership.ring !== before) {
      for (const listener of this.listeners) listener.onRing(before, membership.ring);
    }
    if (isNews || afterwards.length > 0) this.save();
    return isNews;
  }

  /** Marks one of this node's ranges. `afterwards` happens once the mark is durable. */
  mark(mark: LocalMark, ...afterwards: readonly Afterwards[]): void {
    this.membership.mark(mark);
    this.revision++;
    this.wait(afterwards);
    this.save();
  }

  private wait(afterwards: readonly Afterwards[]): void {
    const { revision } = this;
    this.next.push(...afterwards.map((next) => ({ next, revision })));
  }

  /** Saves the newest view, now or when the save under way has ended. */
  save(): void {
    this.isDirty = true;
    if (this.isSaving) return;
    this.isDirty = false;
    this.current = this.next;
    this.next = [];
    const known = { ...this.membership.document(), ...this.node.recovery.document() };
    this.savingView = this.view(known.state);
    const peers = this.node.lives.listToSave(this.membership.peers);
    this.isSaving = true;
    this.node.out.save(peers.length === 0 ? known : { ...known, peers });
  }

  /**
   * Adds what is to happen once everything that is known now is durable. Call it only while some of
   * it is not.
   */
  afterwards(next: Afterwards): void {
    const waiting = this.isDirty ? this.next : this.current;
    const { revision } = this;
    // The last view of each peer is enough: while the disk fails, the list must not grow.
    const at = next.kind !== "reconcile"
      ? -1
      : waiting.findIndex(({ next: each }) => each.kind === "reconcile" && each.peer === next.peer);
    if (at >= 0) waiting[at] = { next, revision };
    else waiting.push({ next, revision });
  }

  /** Returns the actions that have waited for the save. */
  onSaved(): readonly Afterwards[] {
    this.isSaving = false;
    this.durable = this.savingView;
    const done = this.current;
    const durable = this.durable.revision;
    assert(
      done.every(({ revision }) => revision <= durable),
      "what waits for the disk happens after it",
      durable,
    );
    if (this.isDirty) this.save();
    return done.map(({ next }) => next);
  }

  /** The save has failed, and `save` tries again. */
  onSaveFailed(): void {
    this.isSaving = false;
    this.next = [...this.current, ...this.next].filter(({ next }) => !this.refuse(next));
    this.isDirty = true;
  }

  /** Refuses a peer's request, true if it is one: peers ask again, and the list must not grow. */
  private refuse(next: Afterwards): boolean {
    const { out, self } = this.node;
    if (next.kind !== "respond" || out.askerOf(next.request) === null) return false;
    const why = `The disk of ${self} does not take the membership at present`;
    out.respond(next.request, { status: "error", error: refusal("storage-failed", why) });
    return true;
  }

  /**
   * Sends the news to these nodes, at most the first `toldMax`, without waiting for
   * answers. The era goes with them: a new member must not take old copies for new ones.
   */
  spread(news: MembershipState, to: readonly NodeId[]): void {
    const { node, durable: { state: { era } } } = this;
    if (node.recovery.isApart) return;
    const state = era === undefined ? news : { ...news, era };
    for (const peer of new Set(to.slice(0, this.node.knobs.toldMax))) {
      if (peer === node.self) continue;
      node.out.call(peer, { method: "membership", state }, node.config.timeoutMs);
    }
  }
}
