/**
 * One read, coordinated: ask the first N nodes, merge what R of them answer, reply, then go on
 * listening so that stale replicas can be repaired (SOSP 2007, sections 4.5 and 5). Under
 * `readFanout: quorum` some of the N are held in reserve: see `read_fanout.ts`.
 *
 * Pure bookkeeping: `Reads` sends, this decides.
 */
import type { Place, Placement } from "../ring/placement.ts";
import type { ClientRequest, ReadReply } from "../types/client_messages.ts";
import type { DynamoError } from "../types/errors.ts";
import type { Micros, NodeId } from "../types/ids.ts";
import type { Doubt } from "../types/records.ts";
import { assert } from "../util/assert.ts";
import { merged } from "../versions/sound.ts";
import { contextOf, type Siblings, valuesOf, type Versioning } from "../versions/versions.ts";
import { ReplicaResponses, tooFew } from "./replica_responses.ts";
import type { ResolvedOptions } from "./request_options.ts";

/** Why a record is read: for a client, or ahead of a delete that came without a context. */
export type ReadPurpose = "get" | "delete";

/** An error message names this many recovering replicas, with this many characters for each. */
const RECOVERIES_TOLD = 3;
const REASON_MAX = 300;
const NO_DOUBTS: never[] = [];

export class GetCoordinator {
  readonly kind = "get";
  readonly responses: ReplicaResponses;
  /** The merge of all answers so far. */
  merged: Siblings = [];
  /** When the client had its answer; later replies only feed read repair. */
  repliedAt: Micros | null = null;
  /** Replicas that were believed down already when they were asked. */
  readonly suspects: NodeId[] = [];
  /** Whether replicas are asked only when they are needed. */
  holdsBack = false;
  /** The places that are held back, the next to be asked first. */
  readonly reserve: Place[] = [];
  /** Replicas whose answers are late. Their answers still count, but the read does not rely on them. */
  readonly late: NodeId[] = [];
  /** When the answers that the read relies on will be late; null while no deadline is set. */
  lateAt: Micros | null = null;
  private readonly versioning: Versioning;

  constructor(
    readonly id: number,
    readonly request: ClientRequest,
    readonly purpose: ReadPurpose,
    readonly options: ResolvedOptions,
    readonly startedAt: Micros,
    readonly placement: Placement,
    versioning: Versioning,
  ) {
    this.responses = new ReplicaResponses(startedAt);
    this.versioning = versioning;
  }

  get key(): string {
    return this.request.key;
  }

  addReply(node: NodeId, siblings: Siblings, now: Micros, doubt?: Doubt): void {
    this.responses.answer(node, siblings, now, doubt);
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
    const { doubtful } = this;
    return this.counted - doubtful.length >= this.options.r &&
      this.surePrimaries >= this.primariesNeeded;
  }

  /**
   * The answers that do not count, as they cannot say what the key lacks. A get may return the values that
   * it finds. A delete must find all of them, and in a lost range some may be on a missing disk.
   */
  private get doubtful(): NonNullable<ReplicaResponses["doubts"]> {
    const { doubts } = this.responses;
    if (doubts === null || valuesOf(this.merged).length === 0) return doubts ?? NO_DOUBTS;
    return this.purpose === "delete" ? doubts.filter(({ doubt }) => doubt === "lost") : NO_DOUBTS;
  }

  private get surePrimaries(): number {
    const { doubtful, responses: { answeredPrimaries } } = this;
    if (doubtful.length === 0) return answeredPrimaries;
    return answeredPrimaries - doubtful.filter(({ primary }) => primary).length;
  }

  /** True if the read cannot end because an owner says that the key's range is lost. */
  get isLost(): boolean {
    return this.doubtful.some(({ doubt }) => doubt === "lost");
  }

  private get primariesNeeded(): number {
    return Math.max(this.options.pr, this.merged.length === 0 || this.isLost ? 1 : 0);
  }

  /** The replicas whose answers the read relies on: asked, and neither late nor believed down. */
  awaited(): NodeId[] {
    return this.responses.silent()
      .filter((node) => !this.late.includes(node) && !this.suspects.includes(node));
  }

  /** Takes the next place from the reserve, unless the awaited answers would be {@link enough}. */
  takeNeeded(): Place | undefined {
    if (this.reserve.length === 0) return undefined;
    const { responses } = this;
    const awaited = this.awaited();
    const copies = responses.answered - responses.emptyStandIns - this.doubtful.length +
      awaited.length;
    const primaries = this.surePrimaries +
      awaited.filter((node) => responses.isPrimary(node)).length;
    const isCovered = copies >= this.options.r && primaries >= this.primariesNeeded;
    return isCovered ? undefined : this.reserve.shift();
  }

  /** Too few are left to answer for {@link enough} ever to hold. Call {@link takeNeeded} first. */
  get hopeless(): boolean {
    const { answered, pending } = this.responses;
    // A client may write at once to a lost range, and must not wait for replicas that are late.
    return pending === 0 || (this.isLost && this.awaited().length === 0)
      ? !this.enough
      : answered + pending < this.options.r || this.lacksPrimaries;
  }

  private get lacksPrimaries(): boolean {
    const { answeredPrimaries, pendingPrimaries } = this.responses;
    return answeredPrimaries + pendingPrimaries < this.options.pr;
  }

  private get counted(): number {
    const { answered, emptyStandIns, pendingPrimaries, passedOverPrimaries } = this.responses;
    if (emptyStandIns === 0) return answered;
    const isPrimaryLeft = pendingPrimaries > passedOverPrimaries ||
      this.reserve.some((place) => place.primary);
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

  failure(): DynamoError {
    if (this.isLost) {
      const what = valuesOf(this.merged).length === 0
        ? `No value of '${this.key}' was found, but`
        : `Only a delete with a context can remove values of '${this.key}', because`;
      const message = `${what} its range is lost: none of its owners has a disk that was ever ` +
        "complete. Start one of them on its earlier disk, or accept the loss with " +
        "`admin accept-loss`";
      return { code: "range-lost", message, definite: true };
    }
    const answered = this.responses.answered - this.doubtful.length;
    const answeredPrimaries = this.surePrimaries;
    const { r, pr } = this.options;
    // Where primaries are lacking it is given up before R is in, though R could still be had.
    const lacksR = answered < r && !this.lacksPrimaries;
    const needed = lacksR ? r : Math.max(1, pr);
    const got = lacksR ? answered : answeredPrimaries;
    const message = lacksR
      ? `${tooFew(got, needed, "reply", `R=${r}`)} for '${this.key}'`
      : pr === 0
      ? `No primary of '${this.key}' replied, and only a primary can say that it is absent`
      : `${tooFew(got, needed, "reply", `PR=${pr}`, "from primaries")} for '${this.key}'`;
    return {
      code: "quorum-not-met",
      message: [message, ...this.recoveries()].join(". "),
      definite: true,
      needed,
      got,
      unreachable: this.responses.missing(),
    };
  }

  /** Why recovering and full replicas did not count, for the error message. */
  private recoveries(): string[] {
    const full = this.doubtful.map(({ node }) =>
      `${node} has no room for new keys, so it cannot say that the key is absent`
    );
    return [...this.responses.recoveries, ...full].slice(0, RECOVERIES_TOLD)
      .map((reason) => reason.length > REASON_MAX ? `${reason.slice(0, REASON_MAX)}…` : reason);
  }

  /** Primaries whose answer differs from the merge of all answers. */
  stale(): NodeId[] {
    return this.responses.primariesWithout(this.merged);
  }
}
