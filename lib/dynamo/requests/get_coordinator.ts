/**
 * Merges the replies to one read, and decides when the read has succeeded or failed (SOSP 2007,
 * sections 4.5 and 5). `Reads` does the sending.
 *
 * Normally the coordinator asks the first N healthy nodes, and answers the client with the merge of
 * the first R replies. It then waits for the other replies, to find stale replicas for read repair.
 */
import type { Place, Placement } from "../ring/placement.ts";
import type { ClientRequest, ReadReply } from "../types/client_messages.ts";
import type { Guarding } from "../types/guards.ts";
import type { Micros, NodeId } from "../types/ids.ts";
import type { Caveat } from "../types/records.ts";
import { assert } from "../util/assert.ts";
import { merged } from "../versions/sound.ts";
import { contextOf, type Siblings, valuesOf, type Versioning } from "../versions/versions.ts";
import { type InconclusiveAnswers, inconclusiveAnswers } from "./inconclusive_answers.ts";
import { ReplicaResponses } from "./replica_responses.ts";
import type { ResolvedOptions } from "./request_options.ts";

/** A read serves either a client's get, or a delete that came without a context. */
export type ReadPurpose = "get" | "delete";

export class GetCoordinator {
  readonly kind = "get";
  readonly responses: ReplicaResponses;
  /** The merge of the siblings in all replies so far, tombstones included. */
  merged: Siblings = [];
  /** When the read succeeded or failed; null until then. Later replies only serve read repair. */
  repliedAt: Micros | null = null;
  /** The replicas that were already believed down when this read asked them. */
  readonly suspects: NodeId[] = [];
  /** The replicas whose replies are late. A late reply still counts, but is not relied on. */
  readonly late: NodeId[] = [];
  /** True if this node's disk could count towards R when the node began to load the record. */
  wasOwnDiskTrusted = false;
  /**
   * Under `readFanout: quorum`, `places` holds the replicas that the read has not asked yet, and
   * `lateAt` is when it stops relying on those that it has asked: see `read_fanout.ts`. Null if the
   * read asks all N replicas at once, as in the paper.
   */
  reserve: { readonly places: Place[]; lateAt: Micros | null } | null = null;

  constructor(
    readonly id: number,
    readonly request: ClientRequest,
    readonly purpose: ReadPurpose,
    readonly options: ResolvedOptions,
    readonly startedAt: Micros,
    readonly placement: Placement,
    private readonly versioning: Versioning,
    out: Guarding,
  ) {
    this.responses = new ReplicaResponses(startedAt, out);
  }

  get key(): string {
    return this.request.key;
  }

  addReply(node: NodeId, siblings: Siblings, now: Micros, caveat?: Caveat): void {
    this.responses.answer(node, siblings, now, caveat);
    this.merged = merged(this.versioning, this.merged, siblings);
  }

  addFailure(node: NodeId, reason: string, now: Micros, isRecovering = false): void {
    this.responses.fail(node, reason, now, isRecovering);
  }

  /**
   * True if at least R replies count, with at least `primariesNeeded` of them from primaries.
   * Inconclusive replies do not count. An empty reply from a stand-in counts only when each primary
   * has replied, has failed or is late, because a stand-in normally lacks even a key that exists.
   */
  get enough(): boolean {
    return this.counted - this.inconclusive.nodes.length >= this.options.r &&
      this.surePrimaries >= this.primariesNeeded;
  }

  /** The replies that do not count towards R because their senders warn that they may lack data. */
  get inconclusive(): InconclusiveAnswers {
    return inconclusiveAnswers(this.responses, this.merged, this.purpose);
  }

  /** The number of primaries that have replied, not counting inconclusive replies. */
  get surePrimaries(): number {
    return this.responses.answeredPrimaries - this.inconclusive.primaries;
  }

  /**
   * How many primaries must reply: PR, but at least one if the read has found no version, or if a
   * reply does not count because the range's data may be lost. Stand-ins alone cannot show that a
   * key is absent.
   */
  get primariesNeeded(): number {
    return Math.max(this.options.pr, this.merged.length === 0 || this.inconclusive.isLost ? 1 : 0);
  }

  /** Returns the replicas that still owe a reply, except those in `late` or `suspects`. */
  awaited(): NodeId[] {
    return this.responses.silent()
      .filter((node) => !this.late.includes(node) && !this.suspects.includes(node));
  }

  /** True if the read should fail now, usually because too few replicas can still reply. */
  get hopeless(): boolean {
    const { answered, pending } = this.responses;
    // If a reply does not count because the range's data may be lost, do not wait for late or
    // suspected replicas. The client can then go on to write the key at once.
    return pending === 0 || (this.inconclusive.isLost && this.awaited().length === 0)
      ? !this.enough
      : answered + pending < this.options.r || this.lacksPrimaries;
  }

  get lacksPrimaries(): boolean {
    const { answeredPrimaries, pendingPrimaries } = this.responses;
    return answeredPrimaries + pendingPrimaries < this.options.pr;
  }

  private get counted(): number {
    const { answered, emptyStandIns, pendingPrimaries, passedOverPrimaries } = this.responses;
    if (emptyStandIns === 0) return answered;
    const isPrimaryLeft = pendingPrimaries > passedOverPrimaries ||
      this.reserve?.places.some((place) => place.primary);
    return isPrimaryLeft ? answered - emptyStandIns : answered;
  }

  /** True if every replica that was asked has replied or failed. */
  get settled(): boolean {
    return this.responses.pending === 0;
  }

  reply(coordinator: NodeId): ReadReply {
    const { answerers } = this.responses;
    const { r } = this.options;
    assert(answerers.length >= r, "a read is answered by R nodes", r, answerers);
    return {
      status: "read",
      key: this.key,
      siblings: valuesOf(this.merged),
      context: this.merged.length === 0 ? null : contextOf(this.merged),
      coordinator,
      answerers: [...answerers],
      replicas: this.options.traced ? this.responses.traces() : [],
    };
  }

  /** Returns the primaries to repair: those whose reply differs from the merge of all replies. */
  stale(): NodeId[] {
    return this.responses.primariesWithout(this.merged);
  }
}
