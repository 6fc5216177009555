/**
 * Reads all keys of a cluster while it serves clients, one *window* (an interval of the ring) at a
 * time. In each *round*, every member is asked for its *page* of records in the window.
 *
 * Members answer at different moments, so a copy that moves could be missed:
 *
 * 1. n1 answers, and does not have the key.
 * 2. The stand-in n4 hands its copy to n1, and removes its own.
 * 3. n4 answers, and does not have the key either.
 *
 * So each answer carries a *mark*, and the next request asks whether the member has removed a
 * record in the window since that mark. All marks are older than all reads of the round. If no
 * member has removed anything, every copy that existed between the two rounds was read. Otherwise
 * the entire round is discarded, because a value in it may have lost its tombstone, and a smaller
 * window is read. A round is also discarded when a member joins, leaves or fails.
 */
import { setTimeout as delay } from "node:timers/promises";
import { ClusterError } from "../../../cluster/client/cluster_error.ts";
import { type Interval, isWithin } from "../../../lib/dynamo/ring/ownership.ts";
import { type Position, toPosition } from "../../../lib/dynamo/ring/position.ts";
import type { NodeId } from "../../../lib/dynamo/types/ids.ts";
import { compareText } from "../../../lib/dynamo/util/compare.ts";
import type { Versioning } from "../../../lib/dynamo/versions/versions.ts";
import type { KeyVersions, KnownMember, RecordPage } from "../../../nodes/backup/messages.ts";
import { askMember, type BackupClient } from "./requests.ts";

const RING = 1n << 128n;
/** The export fails if no window can be read for this many milliseconds. */
const STALL_MS = 120_000;
const PAUSE_MS = 250;
export const PARTIAL_ADVICE = "--partial saves the rest";

/** A member as it was found when the export began. `failure` is set if it did not answer then. */
type FirstMember = Pick<KnownMember, "id" | "url"> & { readonly failure?: ClusterError };

interface Failure {
  readonly reason: string;
  readonly count: number;
  readonly retryAtMs: number;
}

export class RingReader {
  /** The members that could not be read completely in some window, each with the reason. */
  readonly missed = new Map<NodeId, string>();
  /**
   * The parts of the ring for which no owner with complete data was read. Only `--partial` allows
   * any.
   */
  readonly gaps: Interval[] = [];
  /**
   * The damaged records of which no other owner has a readable copy. Only `--partial` allows any.
   */
  readonly damaged: RecordPage["damaged"][number][] = [];
  private readonly members = new Map<NodeId, KnownMember>();
  private readonly marks = new Map<NodeId, string>();
  private readonly failures = new Map<NodeId, Failure>();

  constructor(
    private readonly access: BackupClient,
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

  /**
   * Yields the records of each window in ring order, with the share of the ring that has been read.
   */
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
      // With `--partial`, only the first gap is waited for, unless no member answers at all.
      // Waiting at each gap would take hours in a large cluster.
      if (gap !== undefined && (this.gaps.length === 0 || pages.length === 0)) {
        // A gap may close by itself: a range briefly has no complete owner while it moves or a
        // member restarts.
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
      // The window is sized so that pages stay just short of full. A full page ends the window
      // early, and wastes what other members have sent beyond that point.
      width = end < to ? (end - from) * 3n / 4n + 1n : width * 9n / 8n + 1n;
      from = end;
    }
  }

  private get active(): KnownMember[] {
    return [...this.members.values()]
      .filter(({ memberStatus }) => memberStatus === "member" || memberStatus === "leaving");
  }

  /**
   * Asks the members for their pages of one window. Returns null if the round must be repeated,
   * because the membership has changed or a member has just failed.
   */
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
    // The URL at which the member first answered is preferred, as it may be the only one that works
    // from this machine.
    const known = this.failures.has(member.id)
      ? undefined
      : this.first.find(({ id }) => id === member.id);
    const startedAtMs = performance.now();
    const answer = await askMember(this.access, known ?? member, "GET /backup/records", { query });
    if (!(answer instanceof ClusterError)) return answer;
    // The pause grows with the time that the request took, so that a silent member does not slow
    // the export much. It also grows with each failure, so that a flapping member does not spoil
    // every round.
    const count = this.failures.get(member.id)?.count ?? 0;
    const now = performance.now();
    const retryAtMs = now + count * Math.max(PAUSE_MS, 10 * (now - startedAtMs));
    this.failures.set(member.id, { reason: answer.message, count: count + 1, retryAtMs });
    return null;
  }

  /**
   * Keeps the newest entry that any page has reported for a member. "removed" wins a tie: a removed
   * node must not be read, as its disk may hold keys that were deleted since.
   */
  private learn(member: KnownMember): void {
    const known = this.members.get(member.id);
    const isNewer = known === undefined || member.version > known.version ||
      (member.version === known.version && member.memberStatus === "removed");
    if (isNewer) this.members.set(member.id, member);
  }

  /**
   * Merges the members' pages up to the position `end`, and records the members whose data may be
   * missing. Without `--partial`, throws for a damaged record that has no other copy.
   */
  private merged(pages: readonly RecordPage[], end: bigint): KeyVersions[] {
    const last = toPosition(end);
    const isInside = (position: Position) => end === RING || position < last;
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
    const why = causes || "it is being moved, or is lost: see `status`";
    const advice = pages.length > 0
      ? PARTIAL_ADVICE
      : "--store FILE exports the file of a stopped node";
    return new ClusterError(
      "failed",
      `the range at ${position} has no reachable owner with complete data (${why}). ${advice}`,
    );
  }
}

const pointOf = (position: Position) => BigInt(`0x${position}`);
const min = (a: bigint, b: bigint) => a < b ? a : b;

/**
 * Returns the parts of the window for which no member that answered is an owner with complete data.
 */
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

/**
 * True if a damaged record can be exported from other members: one of them has a readable copy, and
 * a complete owner has answered, which shows whether that copy is stale.
 */
function hasOtherCopy(pages: readonly RecordPage[], at: Position, key: string | null): boolean {
  const sound = pages.filter(({ damaged }) => damaged.every(({ position }) => position !== at));
  const hasCompleteOwner = sound.some(({ complete }) =>
    complete.some(({ start, end }) => isWithin(at, start, end))
  );
  const hasReadableCopy = sound.some(({ records }) =>
    records.some((record) => record.position === at && (key === null || record.key === key))
  );
  return hasCompleteOwner && hasReadableCopy;
}
