/**
 * The replicas that were asked for one request, and how far each has come. Both coordinators count
 * with it, and a client sees it as the timing of its request.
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
  /** The slot that it owns; null for a stand-in, whose copy is one of its own. */
  readonly slot: number | null;
  readonly sentAt: Micros;
  outcome: ReplicaTrace["outcome"];
  answeredAt: Micros | null;
  reason: string | null;
  siblings: Siblings | null;
  /** Silent for too long: no longer waited for, though a late answer still counts. */
  passedOver: boolean;
  /** Passed over, and no stand-in is sought for it any more. */
  isReplaced: boolean;
}

export class ReplicaResponses {
  private readonly startedAt: Micros;
  private readonly list: ReplicaResponse[] = [];
  /** Nodes that answered, the first to answer first. */
  readonly answerers: NodeId[] = [];
  /** What replicas said that failed because their data may be incomplete, for error messages. */
  readonly recoveries: string[] = [];
  /**
   * Distinct copies among the answers: an owner and its successor have one slot, and count once
   * through any number of changes of owners.
   */
  answered = 0;
  /** How many of the answers in `answered` came from primaries. */
  answeredPrimaries = 0;
  /**
   * The answers that cannot show that the key is absent, each with its reason. Null while there is
   * none.
   */
  caveats: { readonly node: NodeId; readonly primary: boolean; readonly caveat: Caveat }[] | null =
    null;
  private failed = 0;
  /** Answers of stand-ins that hold nothing: they say little about the primaries. */
  emptyStandIns = 0;
  pending = 0;
  pendingPrimaries = 0;
  /** Pending primaries that were passed over. */
  passedOverPrimaries = 0;

  /** `needed`: a node without which there is no success, however many others answer. */
  constructor(
    startedAt: Micros,
    private readonly out: Guarding,
    private readonly needed: NodeId | null = null,
  ) {
    this.startedAt = startedAt;
  }

  /** Another node is asked. */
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

  /** Records an answer; that of a node which is not waited for is ignored. */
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
    // A stand-in's disk is not expected to have the key, so being full takes nothing from its answer.
    // But only an owner says "lost", also if a coordinator with an old ring has asked it as a stand-in.
    if (caveat === "lost" || (caveat !== undefined && response.slot !== null)) {
      (this.caveats ??= []).push({ node, primary: response.primary, caveat });
    }
  }

  /** Stops waiting for nodes that were asked so long ago (µs) and are silent; returns those. */
  passOver(patienceUs: Micros, now: Micros): NodeId[] {
    const silent = this.replaceable().filter(({ sentAt }) => now - sentAt >= patienceUs);
    for (const response of silent) {
      response.passedOver = true;
      if (response.primary) this.passedOverPrimaries++;
    }
    return silent.map((p) => p.node);
  }

  /** Returns the replicas that were passed over, are still silent, and have no stand-in yet. */
  unreplaced(): Pick<ReplicaResponse, "node" | "sentAt" | "isReplaced">[] {
    return this.list.filter((p) => p.outcome === "pending" && p.passedOver && !p.isReplaced);
  }

  /** When the next of those that are waited for will have been silent for so long; null for none. */
  nextPassOverAt(patienceUs: Micros): Micros | null {
    const sent = this.replaceable().map(({ sentAt }) => sentAt);
    return sent.length === 0 ? null : Math.min(...sent) + patienceUs;
  }

  /** Returns the replicas that the request waits for, and for which another node can stand in. */
  private replaceable(): ReplicaResponse[] {
    return this.list.filter(({ node, outcome, passedOver }) =>
      outcome === "pending" && !passedOver && node !== this.needed
    );
  }

  /** When a node that may still answer was asked. */
  sentAt(node: NodeId): Micros | undefined {
    return this.pendingAt(node)?.sentAt;
  }

  /** Whether the node was asked as a primary. */
  isPrimary(node: NodeId): boolean {
    return this.list.some((asked) => asked.node === node && asked.primary);
  }

  /** Whether it may still answer. */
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

  /** Nodes that have neither answered nor failed. */
  silent(): NodeId[] {
    return this.list.filter((p) => p.outcome === "pending").map((p) => p.node);
  }

  /** Nodes that failed or are silent. */
  missing(): NodeId[] {
    return this.list.filter((p) => p.outcome !== "answered").map((p) => p.node);
  }

  /** Primaries whose answer differs from these siblings. */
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

  /** Whether the owner of the slot, or its successor, has answered. */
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

  /** Every node that was asked counts once: as waited for, as an answer, or as a failure. */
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
