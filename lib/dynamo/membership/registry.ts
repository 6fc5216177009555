/**
 * Handles news of the membership: merges the news, notifies the listeners, saves the new view, and
 * passes the news on to peers.
 *
 * At most one save is under way at a time, and each save writes the newest view. An action that
 * must not happen before a change is durable waits here as an {@link Afterwards}. Such actions are
 * data, not callbacks, so that a replica's state can be cloned.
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

/** A part of the replica that must be notified when the ring changes. */
interface RingListener {
  onRing(before: Ring, after: Ring): void;
}

/** An action that waits until a change of the membership is durable. */
export type Afterwards =
  | { readonly kind: "respond"; readonly request: number; readonly reply: PeerReply | AdminReply }
  | { readonly kind: "spread"; readonly state: MembershipState; readonly to: readonly NodeId[] }
  /** Begins gossip with up to `toldMax` peers, to bring them the membership entries they lack. */
  | { readonly kind: "gossip"; readonly to: readonly NodeId[] }
  /** Continues a range's transfer once the disk has recorded that the copy is finished. */
  | { readonly kind: "filled"; readonly transfer: number }
  /** Reports that this node's promise to stop serving a range (a fence) has become durable. */
  | { readonly kind: "fenced"; readonly mark: LocalMark }
  /** Lets the node save whether its disk is settled or recovering, once the membership is saved. */
  | { readonly kind: "disk-state" }
  /** Asks the host for a new boot, once a reverted node has saved that its disk was rolled back. */
  | { readonly kind: "reboot" }
  /** Sends a peer whose view of the membership differs the entries that the peer lacks. */
  | { readonly kind: "reconcile"; readonly peer: NodeId; readonly theirs: MembershipDifference };

interface RegistryOwner {
  readonly self: NodeId;
  readonly config: { readonly timeoutMs: number };
  readonly knobs: { readonly toldMax: number };
  readonly lives: PeerLives;
  readonly recovery: { readonly isApart: boolean; document(): Partial<MembershipDocument> };
  readonly clocks: { document(): Partial<MembershipDocument> };
  readonly out: Outbox;
}

/** The view of the membership that one save writes. Peers are told only of saved entries. */
interface DurableView {
  readonly state: MembershipState;
  readonly version: string;
  /** The digest of the membership without its era, the counter for reaping tombstones. */
  readonly digest: string;
  readonly ring: Ring;
  readonly revision: number;
}

/** An action, and the revision of the membership that must be durable before the action runs. */
interface Waiting {
  readonly next: Afterwards;
  readonly revision: number;
}

export class Registry {
  /** Filters membership news that would hide the age of a backup: see `recovery/disk_age.ts`. */
  screen: { learnable(news: MembershipState): MembershipState } | null = null;
  private readonly listeners: RingListener[] = [];
  private isSaving = false;
  /** The actions that wait for the save of the membership that is under way. */
  private current: Waiting[] = [];
  /** The actions that wait for the next save of the membership, which has not begun yet. */
  private next: Waiting[] = [];
  /** Counts the changes made by `mark` and `learn`. It only serves the assertion in `onSaved`. */
  private revision = 0;
  /** True if the membership must be saved again: a save failed, or was requested during another. */
  private isDirty = false;
  /** The view of the membership that is being written to the disk, while `isSaving` is true. */
  private savingView: DurableView;
  durable: DurableView;

  constructor(private readonly node: RegistryOwner, readonly membership: Membership) {
    this.durable = this.savingView = this.view(membership.state());
  }

  private view(state: MembershipState): DurableView {
    const { version, digest, ring } = this.membership;
    return { state, version, digest, ring, revision: this.revision };
  }

  /** True if no save of the membership is under way or due, so the saved membership is current. */
  get isDurable(): boolean {
    return !this.isDirty && !this.isSaving;
  }

  listen(listener: RingListener): void {
    this.listeners.push(listener);
  }

  /** True if the last save of the membership has failed and has not been retried yet. */
  get isBehind(): boolean {
    return this.isDirty && !this.isSaving;
  }

  /**
   * Merges news of the membership, and returns true if anything was new. The membership is saved if
   * it has changed or if `afterwards` has actions, which run once that save is durable.
   */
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

  /**
   * Records that this node has stopped serving a range (`fenced`) or has finished copying it
   * (`filled`). The actions in `afterwards` run once the mark is durable.
   */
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

  /**
   * Saves the newest view of the membership, at once or as soon as the save under way has ended.
   */
  save(): void {
    this.isDirty = true;
    if (this.isSaving) return;
    this.isDirty = false;
    this.current = this.next;
    this.next = [];
    const { clocks, recovery } = this.node;
    const known = { ...this.membership.document(), ...recovery.document(), ...clocks.document() };
    this.savingView = this.view(known.state);
    const peers = this.node.lives.listToSave(this.membership.peers);
    this.isSaving = true;
    this.node.out.save(peers.length === 0 ? known : { ...known, peers });
  }

  /**
   * Queues an action to run once the present membership is durable. Call this only while
   * `isDurable` is false: without a save under way or due, the action would never run.
   */
  afterwards(next: Afterwards): void {
    enqueue(this.isDirty ? this.next : this.current, { next, revision: this.revision });
  }

  /** Notes that the membership has been saved, and returns the actions that waited for that. */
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

  /**
   * Notes that a save of the membership has failed. Each queued `respond` action for a peer becomes
   * a refusal. All other actions wait for the next save, which `MembershipActs.onTick` retries.
   */
  onSaveFailed(): void {
    this.isSaving = false;
    const waiting = [...this.current, ...this.next];
    this.next = [];
    for (const each of waiting) if (!this.refuse(each.next)) enqueue(this.next, each);
    this.isDirty = true;
  }

  /**
   * If an action that waits for a save is a `respond` to a peer, refuses the peer's request and
   * returns true. Peers ask again, so keeping their requests would make the list of waiting actions
   * grow while the disk fails.
   */
  private refuse(next: Afterwards): boolean {
    const { out, self } = this.node;
    if (next.kind !== "respond" || out.askerOf(next.request) === null) return false;
    const why = `The disk of ${self} does not take the membership at present`;
    out.respond(next.request, { status: "error", error: refusal("storage-failed", why) });
    return true;
  }

  /**
   * Sends news of the membership to the first `toldMax` of the given nodes, without waiting for
   * answers. The durable era, the counter for reaping tombstones, is sent too, so that a new member
   * can recognise outdated copies of records. A node that waits for a restore from snapshots, or
   * whose disk was left out of one, sends nothing.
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

/**
 * Adds an action to those that wait for one save. A `reconcile` action replaces an earlier one for
 * the same peer. Otherwise, while the disk fails, each answer to a boot check could add an action.
 */
function enqueue(queue: Waiting[], added: Waiting): void {
  const { next } = added;
  const at = next.kind !== "reconcile"
    ? -1
    : queue.findIndex(({ next: each }) => each.kind === "reconcile" && each.peer === next.peer);
  if (at >= 0) queue[at] = added;
  else queue.push(added);
}
