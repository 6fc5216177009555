/**
 * Counts and merges the replicas' answers for one slice of a listing, which is a span within one
 * range. A slice implies that every key it leaves out is absent. So a slice usually needs the same
 * answers that a get needs to call a key absent (`requests/get_coordinator.ts`).
 *
 * `SliceCoordinator` only decides, and `Listings` sends the requests.
 */
import type { Placement } from "../ring/placement.ts";
import { md5Of, positionAfter } from "../ring/position.ts";
import { earlierEnd, isBelow, type Span } from "../ring/span.ts";
import { type DynamoError, type ErrorCode, refusal } from "../types/errors.ts";
import type { Micros, NodeId } from "../types/ids.ts";
import type { SliceReply, SliceRequest } from "../types/listing.ts";
import type { KeyPlace } from "../types/records.ts";
import { compareText } from "../util/compare.ts";
import { merged } from "../versions/sound.ts";
import { type Siblings, valuesOf, type Versioning } from "../versions/versions.ts";
import type { Page } from "./page.ts";

export class SliceCoordinator {
  readonly kind = "slice";
  /** The nodes that were asked, each with the time from which its answer is late. */
  readonly asked = new Map<NodeId, Micros>();
  /**
   * The asked nodes that were still silent `patienceMs` after they were asked. This slice of the
   * listing can succeed without a late node, but that node's answer still counts if it arrives.
   */
  readonly late = new Set<NodeId>();
  readonly replies = new Map<NodeId, SliceReply>();
  readonly failures = new Map<NodeId, DynamoError>();

  constructor(
    readonly id: number,
    readonly page: Page,
    readonly request: SliceRequest,
    /** The range's owners and epoch when the slice began, as text, to reveal later changes. */
    readonly register: string,
    readonly placement: Placement,
  ) {}

  get silent(): NodeId[] {
    return [...this.asked.keys()].filter((node) =>
      !this.replies.has(node) && !this.failures.has(node)
    );
  }

  /**
   * The nodes that have answered, except those that some answer reports as removed.
   *
   * A removed node goes on acting as an owner until it hears of its removal. The other owners hear
   * of the removal before the range moves, and then ignore that node in the gets that they
   * coordinate (`reply_dispatch.ts`). But any node can coordinate a listing, and may not know of
   * the removal. So the replicas report removed owners in their answers.
   */
  get answerers(): NodeId[] {
    const removed = [...this.replies.values()].flatMap((reply) => reply.removed);
    return [...this.replies.keys()].filter((node) => !removed.includes(node));
  }

  /**
   * Says whether the answers so far are enough for the slice: "sure" if they are, and null if not.
   *
   * The verdict is "in-doubt" if the answers are enough only when owners with a full disk count
   * too. A full owner may have refused keys, so a get could not call a key absent. But an operator
   * needs a listing just then, to find keys to delete. So the slice is returned, and is marked as
   * in doubt.
   */
  get verdict(): "sure" | "in-doubt" | null {
    if (this.hasFailed("range-lost")) return null;
    const { answerers, request, page: { options: { r, pr } } } = this;
    const owners = answerers.filter((node) => request.owners.includes(node));
    const sure = owners.filter((node) => !this.replies.get(node)?.isFull);
    // Unless a node is late, wait for the stand-ins that were asked. A stand-in may hold writes
    // that the owners lack, and that a get might find.
    const awaitsStandIn = this.late.size === 0 &&
      this.silent.some((node) => !request.owners.includes(node));
    if (sure.length >= Math.max(r, pr)) return awaitsStandIn ? null : "sure";
    // A stand-in has few of the range's keys, so it counts only once every asked node has answered,
    // has failed or is late. No stand-in counts if an owner has refused because it is overloaded:
    // that owner might still answer a get.
    if (this.silent.some((node) => !this.late.has(node))) return null;
    const standIns = this.hasFailed("overloaded") ? 0 : answerers.length - owners.length;
    const ownersNeeded = Math.max(1, pr, r - standIns);
    if (sure.length >= ownersNeeded) return "sure";
    return owners.length >= ownersNeeded ? "in-doubt" : null;
  }

  /** True if waiting cannot help: every asked node has answered or failed, or the range is lost. */
  get isHopeless(): boolean {
    return this.silent.length === 0 || this.hasFailed("range-lost");
  }

  private hasFailed(code: ErrorCode): boolean {
    return this.request.owners.some((owner) => this.failures.get(owner)?.code === code);
  }

  /**
   * Merges the answers, except those of nodes reported as removed. Returns the end of the span that
   * all merged answers cover, and the keys before that end that have a value, in ring order.
   */
  merge(rules: Versioning): { readonly end: Span["end"]; readonly found: KeyPlace[] } {
    const versions = new Map<string, Siblings>();
    let { end } = this.request;
    for (const node of this.answerers) {
      const reply = this.replies.get(node) as SliceReply;
      end = earlierEnd(end, reply.end);
      for (const [key, siblings] of reply.entries) {
        const known = versions.get(key);
        versions.set(key, known === undefined ? siblings : merged(rules, known, siblings));
      }
    }
    const found = [...versions].filter(([, siblings]) => valuesOf(siblings).length > 0)
      .map(([key]) => ({ key, position: md5Of(key) }))
      .filter(({ position }) => isBelow(position, end))
      .sort((a, b) => compareText(a.position, b.position) || compareText(a.key, b.key));
    return { end, found };
  }

  private whyUncounted(owner: NodeId): string {
    if (this.replies.has(owner)) return "it was removed";
    if (!this.asked.has(owner)) return "it was not asked, as it seemed down or slow";
    return this.failures.get(owner)?.message ?? "no answer in time";
  }

  /** Returns the error that says why the slice cannot be read. `range` is its range's number. */
  failure(range: number): DynamoError {
    const { answerers, request: { start, end, owners }, page: { options: { r, pr } } } = this;
    const what = `Cannot list range ${range}, from ${start} to ${end ?? "the end of the ring"}`;
    if (this.hasFailed("range-lost")) {
      const why = "it is lost, as no owner has a disk that was ever complete";
      const message = `${what}: ${why}. \`admin status\` says what to do`;
      return { ...refusal("range-lost", message), range: { start, end } };
    }
    const unreachable = owners.filter((owner) => !answerers.includes(owner));
    const whys = unreachable.map((owner) => this.whyUncounted(owner));
    const reasons = [...new Set(whys)].map((why) =>
      `${unreachable.filter((_, i) => whys[i] === why).join(", ")}: ${why}`
    );
    if (this.hasFailed("record-damaged")) {
      const message = [`Cannot list the record at ${start} in range ${range}`, ...reasons].join(
        ". ",
      );
      return { ...refusal("record-damaged", message), range: { start, end: positionAfter(start) } };
    }
    const [needed, got] = [Math.max(r, pr), owners.length - unreachable.length];
    const count = `${got} of its owners answered, and ${pr > r ? "PR" : "R"} is ${needed}`;
    const message = [`${what}: ${count}`, ...reasons].join(". ");
    return {
      ...refusal("quorum-not-met", message),
      needed,
      got,
      unreachable,
      range: { start, end },
    };
  }
}
