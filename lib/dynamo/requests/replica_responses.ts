/**
 * Tracks the replicas that one request has asked, and the outcome at each. `GetCoordinator` and
 * `PutCoordinator` count their quorums with this class, and clients see its data as a trace.
 */
import type { Place } from "../ring/placement.ts";
import type { ReplicaTrace } from "../types/client_messages.ts";
import type { Guarding } from "../types/guards.ts";
import type { Micros, NodeId } from "../types/ids.ts";
import type { Caveat } from "../types/records.ts";
import { assert } from "../util/assert.ts";
import { sameSiblings, type Siblings, type Version } from "../versions/versions.ts";

interface ReplicaResponse {
  readonly node: NodeId;
  readonly primary: boolean;
  /** The replica's slot, one of a range's N places for owners; null if it is no known owner. */
  readonly slot: number | null;
  readonly sentAt: Micros;
  outcome: ReplicaTrace["outcome"];
  answeredAt: Micros | null;
  reason: string | null;
  siblings: Siblings | null;
  /**
   * True once `passOver` has found the replica late: silent for `Calls.patienceUs`. The request may
   * then look for a stand-in, but a late answer from the replica still counts.
   */
  passedOver: boolean;
  /** True once this late replica has a stand-in, or none exists. Set by `Hedges.replaceLate`. */
  isReplaced: boolean;
}

export class ReplicaResponses {
  private readonly startedAt: Micros;
  private readonly list: ReplicaResponse[] = [];
  /** The nodes that have answered, in the order of their answers. */
  readonly answerers: NodeId[] = [];
  /** The errors of the replicas that refused a read because their data may be incomplete. */
  readonly recoveries: string[] = [];
  /**
   * The number of answers that count as distinct copies. Nodes that the request knows to hold the
   * same slot, such as an owner and its successor, count once. So `answered` can be below
   * `answerers.length`.
   */
  answered = 0;
  /** How many of the answers in `answered` came from primaries. */
  answeredPrimaries = 0;
  /** The owners' answers that cannot show that the key is absent, with reasons. Null if none. */
  caveats: { readonly node: NodeId; readonly primary: boolean; readonly caveat: Caveat }[] | null =
    null;
  private failed = 0;
  /** How many of the answers in `answered` came from stand-ins that read no version of the key. */
  emptyStandIns = 0;
  pending = 0;
  pendingPrimaries = 0;
  /** The number of primaries that still owe an answer, and that `passOver` has found late. */
  passedOverPrimaries = 0;

  /** `needed` is a node that no stand-in can replace, however late it is: a write's coordinator. */
  constructor(
    startedAt: Micros,
    private readonly out: Guarding,
    private readonly needed: NodeId | null = null,
  ) {
    this.startedAt = startedAt;
  }

  /** Records that a replica was asked. A request may ask each node only once. */
  add({ node, primary, slot }: Pick<Place, "node" | "primary" | "slot">, sentAt: Micros): void {
    const isNew = this.list.every((asked) => asked.node !== node);
    assert(isNew, "a replica is asked once for each request", node);
    this.list.push({
      node,
      primary,
      slot,
      sentAt,
      outcome: "pending",
      answeredAt: null,
      reason: null,
      siblings: null,
      passedOver: false,
      isReplaced: false,
    });
    this.pending++;
    if (primary) this.pendingPrimaries++;
  }

  /** Records a replica's answer. Ignores a node that was not asked, or has answered or failed. */
  answer(node: NodeId, siblings: Siblings | null, now: Micros, caveat?: Caveat): void {
    const response = this.pendingAt(node);
    if (response === undefined) return;
    const isNewCopy = response.slot === null ||
      !this.out.guard("slot-counted", this.hasAnswered(response.slot));
    this.settle(response, "answered", now);
    response.siblings = siblings;
    assert(!this.answerers.includes(node), "a replica's answer counts once", node);
    this.answerers.push(node);
    this.requireSum();
    if (!isNewCopy) return;
    this.answered++;
    if (response.primary) this.answeredPrimaries++;
    else if (siblings?.length === 0) this.emptyStandIns++;
    // Ignore a stand-in's warning that it may be missing the key: it is not expected to have it.
    // But keep it if the stand-in is an owner after all: it has a slot among the owners, as an outdated
    // ring can make an owner a stand-in. The warning `lost` is about the range, and is always kept.
    if (caveat === "lost" || (caveat !== undefined && response.slot !== null)) {
      (this.caveats ??= []).push({ node, primary: response.primary, caveat });
    }
  }

  /**
   * Marks the replicas that have been silent for at least `patienceUs` as passed over, so that the
   * request looks for stand-ins. Skips a write's coordinator. Returns the newly marked replicas.
   */
  passOver(patienceUs: Micros, now: Micros): NodeId[] {
    const silent = this.replaceable().filter(({ sentAt }) => now - sentAt >= patienceUs);
    for (const response of silent) {
      response.passedOver = true;
      if (response.primary) this.passedOverPrimaries++;
    }
    return silent.map((p) => p.node);
  }

  /**
   * Returns the late replicas that still owe an answer and for which a stand-in is still sought.
   */
  unreplaced(): Pick<ReplicaResponse, "node" | "sentAt" | "isReplaced">[] {
    return this.list.filter((p) => p.outcome === "pending" && p.passedOver && !p.isReplaced);
  }

  /**
   * Returns when `passOver` will next find a replica late, or null if no replica can become late.
   */
  nextPassOverAt(patienceUs: Micros): Micros | null {
    const sent = this.replaceable().map(({ sentAt }) => sentAt);
    return sent.length === 0 ? null : Math.min(...sent) + patienceUs;
  }

  /** Returns the pending replicas that are not yet marked late, except a write's coordinator. */
  private replaceable(): ReplicaResponse[] {
    return this.list.filter(({ node, outcome, passedOver }) =>
      outcome === "pending" && !passedOver && node !== this.needed
    );
  }

  /** Returns when the node was asked, or undefined if it does not owe an answer. */
  sentAt(node: NodeId): Micros | undefined {
    return this.pendingAt(node)?.sentAt;
  }

  isPrimary(node: NodeId): boolean {
    return this.list.some((asked) => asked.node === node && asked.primary);
  }

  /** True if the node was asked, and has neither answered nor failed. */
  isPending(node: NodeId): boolean {
    return this.pendingAt(node) !== undefined;
  }

  fail(node: NodeId, reason: string, now: Micros, isRecovering = false): void {
    const response = this.pendingAt(node);
    if (response === undefined) return;
    this.settle(response, "failed", now);
    this.failed++;
    this.requireSum();
    response.reason = reason;
    if (isRecovering) this.recoveries.push(reason);
  }

  /** Returns the nodes that were asked, and have neither answered nor failed. */
  silent(): NodeId[] {
    return this.list.filter((p) => p.outcome === "pending").map((p) => p.node);
  }

  /** Returns the nodes that were asked, and have failed or have not answered yet. */
  missing(): NodeId[] {
    return this.list.filter((p) => p.outcome !== "answered").map((p) => p.node);
  }

  /** Returns the primaries that answered a read with other siblings than `siblings`. */
  primariesWithout(siblings: Siblings): NodeId[] {
    const differing: NodeId[] = [];
    for (const { node, primary, siblings: held } of this.list) {
      if (primary && held !== null && !sameSiblings(held, siblings)) differing.push(node);
    }
    return differing;
  }

  traces(): ReplicaTrace[] {
    const { startedAt } = this;
    return this.list.map(({ node, primary, sentAt, outcome, answeredAt, siblings, reason }) => {
      const trace: Mutable<ReplicaTrace> = { node, primary, outcome, sentUs: sentAt - startedAt };
      if (answeredAt !== null) trace.answeredUs = answeredAt - startedAt;
      if (siblings !== null) trace.dots = siblings.map(dotOf);
      if (reason !== null) trace.reason = reason;
      return trace;
    });
  }

  /** True if any node that holds or held this one of the N places for owners has answered. */
  private hasAnswered(slot: number): boolean {
    return this.list.some((p) => p.slot === slot && p.outcome === "answered");
  }

  private settle(response: ReplicaResponse, outcome: "answered" | "failed", now: Micros): void {
    response.outcome = outcome;
    response.answeredAt = now;
    this.pending--;
    if (response.primary) {
      this.pendingPrimaries--;
      if (response.passedOver) this.passedOverPrimaries--;
    }
  }

  /** Asserts that each node that was asked counts exactly once: as pending, answered or failed. */
  private requireSum(): void {
    const { answerers: { length: answered }, failed, pending, list: { length: asked } } = this;
    assert(pending >= 0, "replicas waited for are never negative", pending);
    assert(
      answered + failed + pending === asked,
      "answered, failed and pending replicas are those asked",
      answered,
      failed,
      pending,
      asked,
    );
  }

  private pendingAt(node: NodeId): ReplicaResponse | undefined {
    return this.list.find((p) => p.node === node && p.outcome === "pending");
  }
}

type Mutable<T> = { -readonly [Name in keyof T]: T[Name] };

function dotOf({ dot }: Version): Version["dot"] {
  return dot;
}
