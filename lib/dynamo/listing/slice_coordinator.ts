/**
 * One slice of a listing, coordinated. A slice says "absent" of every key that it leaves out, so it needs
 * the answers that a get needs for that (`get_coordinator.ts`).
 *
 * Pure bookkeeping: `Listings` sends, this decides.
 */
import type { Placement } from "../ring/placement.ts";
import { md5Of, positionAfter } from "../ring/position.ts";
import { earlierEnd, isBelow, type Span } from "../ring/span.ts";
import { type DynamoError, type ErrorCode, refusal } from "../types/errors.ts";
import type { NodeId } from "../types/ids.ts";
import type { SliceReply, SliceRequest } from "../types/listing.ts";
import type { KeyPlace } from "../types/records.ts";
import { compareText } from "../util/compare.ts";
import { merged } from "../versions/sound.ts";
import { type Siblings, valuesOf, type Versioning } from "../versions/versions.ts";
import type { Page } from "./page.ts";

export class SliceCoordinator {
  readonly kind = "slice";
  readonly asked: NodeId[] = [];
  /** Nodes that were silent for too long. They are not waited for, but their answers still count. */
  readonly late = new Set<NodeId>();
  readonly replies = new Map<NodeId, SliceReply>();
  readonly failures = new Map<NodeId, DynamoError>();

  constructor(
    readonly id: number,
    readonly page: Page,
    readonly request: SliceRequest,
    /** The range's register when the slice began. */
    readonly register: string,
    readonly placement: Placement,
  ) {}

  get silent(): NodeId[] {
    return this.asked.filter((node) => !this.replies.has(node) && !this.failures.has(node));
  }

  /**
   * The nodes whose answers count. A removed node that has not heard of it goes on as an owner. A get is
   * safe from it because owners coordinate, and either refuse it or ignore it (`removal.ts`). Any node
   * coordinates a listing, so the replicas tell it of removals.
   */
  get answerers(): NodeId[] {
    const removed = [...this.replies.values()].flatMap((reply) => reply.removed);
    return [...this.replies.keys()].filter((node) => !removed.includes(node));
  }

  /**
   * What the answers so far are good for; null if for nothing yet.
   *
   * If too many owners are full, a get cannot say "absent". But an operator needs a listing just then, to
   * find what to delete. So the slice is given, and is marked as in doubt.
   */
  get verdict(): "sure" | "in-doubt" | null {
    if (this.hasFailed("range-lost")) return null;
    const { answerers, request, page: { options: { r, pr } } } = this;
    const owners = answerers.filter((node) => request.owners.includes(node));
    const sure = owners.filter((node) => !this.replies.get(node)?.isFull);
    // A stand-in may keep writes that these owners lack, and a get might find them.
    const awaitsStandIn = this.late.size === 0 &&
      this.silent.some((node) => !request.owners.includes(node));
    if (sure.length >= Math.max(r, pr)) return awaitsStandIn ? null : "sure";
    // A stand-in has few of the range's keys, so it counts only when nothing better is to be expected. It
    // never counts for an owner that would answer a get, and merely does not list.
    if (this.silent.some((node) => !this.late.has(node))) return null;
    const isAvoidable = this.hasFailed("unknown-method") || this.hasFailed("overloaded");
    const standIns = isAvoidable ? 0 : answerers.length - owners.length;
    const ownersNeeded = Math.max(1, pr, r - standIns);
    if (sure.length >= ownersNeeded) return "sure";
    return owners.length >= ownersNeeded ? "in-doubt" : null;
  }

  get isHopeless(): boolean {
    return this.silent.length === 0 || this.hasFailed("range-lost");
  }

  private hasFailed(code: ErrorCode): boolean {
    return this.request.owners.some((owner) => this.failures.get(owner)?.code === code);
  }

  /** How far all the answers reach, and the keys up to there that have a value once they are merged. */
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
    if (!this.asked.includes(owner)) return "it was not asked, as it seemed down or slow";
    return this.failures.get(owner)?.message ?? "no answer in time";
  }

  /** Why the slice cannot be read. `range` is the number of its range in the ring. */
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
