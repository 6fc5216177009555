/**
 * Reads a whole cluster while it serves, one window of the ring at a time.
 *
 * All members are asked for the same window, but answer at different moments. A copy could move from a
 * member that answers late to one that has answered. So each answer carries a mark, and the next request
 * asks whether the member has removed a record in its window since that mark. All marks are older than
 * all reads of the round. If nobody has removed anything, every copy that existed between the two rounds
 * was read. Otherwise the round is thrown away whole, because a value in it may have lost its tombstone,
 * and a smaller window is read. The same holds when a member comes, goes or fails.
 */
import { setTimeout as delay } from "node:timers/promises";
import { ClusterError } from "../../../cluster/client/cluster_error.ts";
import { type Interval, isWithin } from "../../../lib/dynamo/ring/ownership.ts";
import { type Position, toPosition } from "../../../lib/dynamo/ring/position.ts";
import type { NodeId } from "../../../lib/dynamo/types/ids.ts";
import { compareText } from "../../../lib/dynamo/util/compare.ts";
import type { Versioning } from "../../../lib/dynamo/versions/versions.ts";
import type { KeyVersions, KnownMember, RecordPage } from "../../../nodes/backup/messages.ts";
import { type Asker, askMember } from "./requests.ts";

const RING = 1n << 128n;
/** The export fails if no window can be read for so long. */
const STALL_MS = 120_000;
const PAUSE_MS = 250;
export const PARTIAL_ADVICE = "--partial saves the rest";

/** A member at the start. `failure` is set if it did not answer. */
type FirstMember = Pick<KnownMember, "id" | "url"> & { readonly failure?: ClusterError };

interface Failure {
  readonly reason: string;
  readonly count: number;
  readonly retryAtMs: number;
}

export class RingReader {
  /** The members that could not be read completely in some window, and why. */
  readonly missed = new Map<NodeId, string>();
  /** In a partial read: the parts of the ring for which no complete owner was read. */
  readonly gaps: Interval[] = [];
  /** In a partial read: the damaged records for which no owner could stand in. */
  readonly damaged: RecordPage["damaged"][number][] = [];
  private readonly members = new Map<NodeId, KnownMember>();
  private readonly marks = new Map<NodeId, string>();
  private readonly failures = new Map<NodeId, Failure>();

  constructor(
    private readonly access: Asker,
    private readonly first: readonly FirstMember[],
    private readonly versioning: Versioning,
    private readonly isPartial = false,
  ) {
    for (const { id, url, failure } of first) {
      this.members.set(id, { id, url, memberStatus: "member", version: 0 });
      if (failure === undefined) continue;
      const retryAtMs = performance.now() + access.timeoutMs;
      this.failures.set(id, { reason: failure.message, count: 1, retryAtMs });
    }
  }

  /** The keys in ring order, with the share of the ring that is done. */
  async *windows(): AsyncGenerator<{ records: KeyVersions[]; done: number }> {
    let width = RING;
    let progressAtMs = performance.now();
    let gapSinceMs: number | null = null;
    for (let from = 0n; from < RING;) {
      if (performance.now() - progressAtMs > STALL_MS) {
        throw new ClusterError("failed", "members or keys move too often to be read: try again");
      }
      const to = min(from + width, RING);
      const hadMarks = this.marks.size > 0;
      const pages = await this.round(from, to, gapSinceMs !== null);
      if (pages === null) continue;
      const end = pages.map(({ end }) => end === null ? RING : pointOf(end)).reduce(min, to);
      const gaps = gapsIn(pages, from, end);
      const [gap] = gaps;
      // A partial read waits only at its first gap, or a large cluster would take hours.
      if (gap !== undefined && (this.gaps.length === 0 || pages.length === 0)) {
        // A range has no complete owner for a moment while it moves or a member restarts.
        gapSinceMs ??= performance.now();
        if (performance.now() - gapSinceMs <= this.access.timeoutMs) {
          await delay(PAUSE_MS);
          continue;
        }
        if (!this.isPartial || pages.length === 0) throw this.noOwner(gap.start, pages);
      } else gapSinceMs = null;
      if (pages.some(({ moved }) => moved)) {
        if (hadMarks) width = (end - from) / 2n + 1n;
        continue;
      }
      gapSinceMs = null;
      this.gaps.push(...gaps);
      yield { records: this.merged(pages, end), done: Number(end) / Number(RING) };
      progressAtMs = performance.now();
      // What one member sends beyond the end of another's page is wasted, so pages are kept just short of full.
      width = end < to ? (end - from) * 3n / 4n + 1n : width * 9n / 8n + 1n;
      from = end;
    }
  }

  private get active(): KnownMember[] {
    return [...this.members.values()]
      .filter(({ memberStatus }) => memberStatus === "member" || memberStatus === "leaving");
  }

  /** The pages of the members that answer; null if the members have changed, or one has just failed. */
  private async round(from: bigint, to: bigint, asksAll: boolean): Promise<RecordPage[] | null> {
    const before = this.active;
    const marked = [...this.marks.keys()];
    const now = performance.now();
    const due = before.filter(({ id }) =>
      asksAll || this.marks.has(id) || (this.failures.get(id)?.retryAtMs ?? 0) <= now
    );
    const answers = await Promise.all(due.map((member) => this.page(member, from, to)));
    const pages = answers.filter((page) => page !== null);
    for (const { members } of pages) members.forEach((member) => this.learn(member));
    this.marks.clear();
    for (const { node, mark } of pages) this.marks.set(node, mark);
    const idsOf = (members: readonly KnownMember[]) => members.map(({ id }) => id).join();
    const isSteady = idsOf(before) === idsOf(this.active) &&
      before.every(({ id }) => this.marks.has(id) || !marked.includes(id));
    return isSteady ? pages : null;
  }

  private async page(member: KnownMember, from: bigint, to: bigint): Promise<RecordPage | null> {
    const since = this.marks.get(member.id);
    const query = {
      from: toPosition(from),
      ...to < RING && { to: toPosition(to) },
      ...since !== undefined && { since },
    };
    // The address at which the member first answered may be the only one that works from here.
    const known = this.failures.has(member.id)
      ? undefined
      : this.first.find(({ id }) => id === member.id);
    const startedAtMs = performance.now();
    const answer = await askMember(this.access, known ?? member, "GET /backup/records", { query });
    if (!(answer instanceof ClusterError)) return answer;
    // A silent member must not take most of the time, and one that fails again and again must not end every round.
    const count = this.failures.get(member.id)?.count ?? 0;
    const now = performance.now();
    const retryAtMs = now + count * Math.max(PAUSE_MS, 10 * (now - startedAtMs));
    this.failures.set(member.id, { reason: answer.message, count: count + 1, retryAtMs });
    return null;
  }

  /** A removed node is not read, as its disk may hold keys that were deleted since. */
  private learn(member: KnownMember): void {
    const known = this.members.get(member.id);
    const isNewer = known === undefined || member.version > known.version ||
      (member.version === known.version && member.memberStatus === "removed");
    if (isNewer) this.members.set(member.id, member);
  }

  /** Merges the pages up to `end`, and notes whose data may be missing from them. */
  private merged(pages: readonly RecordPage[], end: bigint): KeyVersions[] {
    const isInside = (position: Position) => end === RING || position < last;
    const last = toPosition(end);
    for (const [id, why] of this.absences(pages)) this.missed.set(id, why);
    const byKey = new Map<string, RecordPage["records"][number]>();
    for (const { node, records, damaged } of pages) {
      for (const { position, key } of damaged.filter(({ position }) => isInside(position))) {
        const what = `a damaged record ${key === null ? `at ${position}` : `of '${key}'`}`;
        this.missed.set(node, `it has ${what}`);
        if (hasOtherCopy(pages, position, key)) continue;
        const message = `${node} has ${what}, and no other owner has a copy that can be read`;
        if (!this.isPartial) throw new ClusterError("failed", `${message}. ${PARTIAL_ADVICE}`);
        if (this.damaged.every((each) => each.position !== position)) {
          this.damaged.push({ position, key });
        }
      }
      for (const record of records) {
        if (!isInside(record.position)) break;
        const held = byKey.get(record.key)?.siblings ?? [];
        const siblings = this.versioning.merge(held, record.siblings);
        if (siblings.length > 0) byKey.set(record.key, { ...record, siblings });
      }
    }
    return [...byKey.values()]
      .sort((a, b) => compareText(a.position, b.position) || compareText(a.key, b.key));
  }

  private absences(pages: readonly RecordPage[]): [NodeId, string][] {
    return this.active.flatMap(({ id }): [NodeId, string][] => {
      const page = pages.find(({ node }) => node === id);
      if (page === undefined) return [[id, (this.failures.get(id) as Failure).reason]];
      return page.recovering ? [[id, "its disk is not known to be complete yet"]] : [];
    });
  }

  private noOwner(position: Position, pages: readonly RecordPage[]): ClusterError {
    const causes = this.absences(pages).map(([id, why]) => `${id}: ${why}`).join("; ");
    return new ClusterError(
      "failed",
      `the range at ${position} has no reachable owner with complete data ` +
        `(${causes || "it is being moved, or is lost: see `status`"}). ${
          pages.length > 0 ? PARTIAL_ADVICE : "--store FILE exports the file of a stopped node"
        }`,
    );
  }
}

const pointOf = (position: Position) => BigInt(`0x${position}`);
const min = (a: bigint, b: bigint) => a < b ? a : b;

/** The parts of the window that no member owns completely. */
function gapsIn(pages: readonly RecordPage[], from: bigint, end: bigint): Interval[] {
  const ranges = pages.flatMap(({ complete }) => complete);
  const gaps: Interval[] = [];
  for (let point = from; point < end;) {
    const position = toPosition(point);
    const range = ranges.find(({ start, end }) => isWithin(position, start, end));
    if (range === undefined) {
      point = ranges.map(({ start }) => start > position ? pointOf(start) : RING).reduce(min, end);
      gaps.push({ start: position, end: toPosition(point % RING) });
    } else point = range.end > position ? pointOf(range.end) : RING;
  }
  return gaps;
}

/** Whether a member has the record, and a complete owner can tell whether that copy is stale. */
function hasOtherCopy(pages: readonly RecordPage[], at: Position, key: string | null): boolean {
  const sound = pages.filter(({ damaged }) => damaged.every(({ position }) => position !== at));
  return sound.some(({ complete }) =>
    complete.some(({ start, end }) => isWithin(at, start, end))
  ) &&
    sound.some(({ records }) =>
      records.some((record) => record.position === at && (key === null || record.key === key))
    );
}
