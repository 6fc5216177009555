/**
 * One read, coordinated: ask the first N nodes, merge what R of them answer, reply, then go on
 * listening so that stale replicas can be repaired (SOSP 2007, sections 4.5 and 5).
 *
 * Pure bookkeeping: `Reads` sends, this decides.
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

/** Why a record is read: for a client, or ahead of a delete that came without a context. */
export type ReadPurpose = "get" | "delete";

export class GetCoordinator {
  readonly kind = "get";
  readonly responses: ReplicaResponses;
  /** The merge of all answers so far. */
  merged: Siblings = [];
  /** When the client had its answer; later replies only feed read repair. */
  repliedAt: Micros | null = null;
  /** Replicas that were believed down already when they were asked. */
  readonly suspects: NodeId[] = [];
  /** Replicas whose answers are late. Their answers still count, but the read does not rely on them. */
  readonly late: NodeId[] = [];
  /** True if this node's disk was trusted when it began to load the record. */
  wasOwnDiskTrusted = false;
  /** The places that are not asked yet; null where all N are asked at once, as in the paper. */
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
   * R replies are in, PR of them from primaries. A stand-in that holds nothing counts only when no
   * primary is left to wait for, and "absent" needs a reply of at least one primary.
   */
  get enough(): boolean {
    return this.counted - this.inconclusive.nodes.length >= this.options.r &&
      this.surePrimaries >= this.primariesNeeded;
  }

  /** The answers that cannot say what the key lacks, and so do not count. Mostly there are none. */
  get inconclusive(): InconclusiveAnswers {
    return inconclusiveAnswers(this.responses, this.merged, this.purpose);
  }

  /** Primaries whose answers count. */
  get surePrimaries(): number {
    return this.responses.answeredPrimaries - this.inconclusive.primaries;
  }

  get primariesNeeded(): number {
    return Math.max(this.options.pr, this.merged.length === 0 || this.inconclusive.isLost ? 1 : 0);
  }

  /** The replicas whose answers the read relies on: asked, and neither late nor believed down. */
  awaited(): NodeId[] {
    return this.responses.silent()
      .filter((node) => !this.late.includes(node) && !this.suspects.includes(node));
  }

  /** Too few are left to answer for {@link enough} ever to hold. */
  get hopeless(): boolean {
    const { answered, pending } = this.responses;
    // A client may write at once to a lost range, and must not wait for replicas that are late.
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

  /** Whether no replica is waited for any more. */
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

  /** Primaries whose answer differs from the merge of all answers. */
  stale(): NodeId[] {
    return this.responses.primariesWithout(this.merged);
  }
}
