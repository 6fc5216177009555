/**
 * Checker: with strict quorums and R + W > N, a read returns every write that was acknowledged
 * before the read began, or a write that supersedes it. The read returns nothing that such a write
 * supersedes. The evidence is the clients' history. For example, with N = 3 and R = W = 2:
 *
 * 1. n1 and n2 acknowledge a put that replaces `milk` with `eggs`.
 * 2. n2 is wiped, and answers a get before it is refilled.
 * 3. The get counts n2 and n3, and returns `milk`. That is a finding.
 *
 * The budget excuses such a read if W copies were destroyed before the read ended. Linearizability
 * is not required: one read may see a write in progress, and the next may miss it. A put may also
 * be missing if a delete may have removed it.
 */
import { firstWhere } from "../../dynamo/util/search.ts";
import { type History, type Operation, precedes } from "../workload/history.ts";
import { type Causality, lastRemovableBy } from "./causality.ts";
import {
  type Checker,
  type Evidence,
  type Finding,
  isExact,
  labelOf,
  ownersCount,
} from "./checker.ts";

/**
 * Returns the operation whose start is taken as the start of the read, such as its first attempt.
 */
type StartOf = (read: Operation) => Operation;

export const quorumReads: Checker = {
  name: "quorum-reads",
  about:
    "with R + W > N and strict quorums, a read returns all writes acknowledged before it began",
  asserted: isExact,
  check(evidence) {
    const findings: Finding[] = [];
    let examined = 0;
    const successful = evidence.history.operations
      .filter((each) => each.kind === "get" && each.outcome === "ok" && !each.options.sloppy);
    const readsByKey = Map.groupBy(successful, (each) => each.key);
    for (const [key, { puts, deletes }] of evidence.writes) {
      const reads = readsByKey.get(key) ?? [];
      for (const r of new Set(reads.map((each) => each.options.r))) {
        const wMin = ownersCount(evidence) - r + 1;
        const strict = [...puts, ...deletes].filter((each) =>
          each.outcome === "ok" && !each.options.sloppy && each.options.w >= wMin
        );
        const ofR = reads.filter((each) => each.options.r === r);
        examined += ofR.length;
        findings.push(...checkReads(ofR, strict, deletes, evidence.causality).flat());
      }
    }
    return { examined, findings };
  },
};

/**
 * Finds reads that missed an acknowledged write, whatever their quorums. The first operation of
 * each finding is the read, and the last is the write. A read that has failed over is taken to
 * begin with its first attempt, as it is for latency.
 */
export function staleReads(
  { history, writes, causality }: Pick<Evidence, "history" | "writes" | "causality">,
): Finding[] {
  const successful = history.operations
    .filter((each) => each.kind === "get" && each.outcome === "ok" && !each.healing);
  const readsByKey = Map.groupBy(successful, (each) => each.key);
  const startOf: StartOf = (read) => history.firstAttemptOf(read);
  return [...writes].flatMap(([key, { puts, deletes }]) => {
    const acknowledged = [...puts, ...deletes].filter((each) => each.outcome === "ok");
    const reads = readsByKey.get(key) ?? [];
    const misses = checkReads(reads, acknowledged, deletes, causality, startOf, 1).flat();
    const stale = new Set(misses.map(({ operations }) => operations?.[0]));
    const others = reads.filter(({ id }) => !stale.has(id));
    return misses.concat(missedBlindDeletes(others, deletes, history));
  });
}

/**
 * Finds reads that returned a value although a delete without a context came between the value's
 * put and the read. Such a delete supersedes nothing in the history, so {@link checkReads} cannot
 * find these reads.
 */
function missedBlindDeletes(
  reads: readonly Operation[],
  deletes: readonly Operation[],
  history: History,
): Finding[] {
  const toCome = deletes.filter(({ blind, outcome }) => blind && outcome === "ok")
    .sort((a, b) => b.begunByEnd - a.begunByEnd);
  if (toCome.length === 0) return [];
  const startOf: StartOf = (read) => history.firstAttemptOf(read);
  const findings: Finding[] = [];
  // Only one of the deletes that precede a read needs checking: the one that began last, because it
  // follows the most puts.
  let latest: Operation | undefined;
  for (const read of reads.toSorted((a, b) => startOf(a).id - startOf(b).id)) {
    while (toCome.length > 0 && precedes(toCome.at(-1) as Operation, startOf(read))) {
      const ended = toCome.pop() as Operation;
      if (latest === undefined || ended.id > latest.id) latest = ended;
    }
    const deletion = latest;
    if (deletion === undefined) continue;
    const deleted = read.returned.map((id) => history.get(id))
      .find((put) => put.outcome === "ok" && precedes(put, deletion));
    if (deleted === undefined) continue;
    const what = `returned write #${deleted.id}, although ${labelOf(deletion)}, ` +
      "which followed it, was acknowledged before the read began";
    findings.push(findingOf(read, [deleted.id, deletion.id], what));
  }
  return findings;
}

/**
 * Returns, for each stale read, a finding for each write that it missed, up to `missesMax`. All
 * operations must be of one key, and the deletes must be in the order of their starts.
 *
 * The reads are visited in the order of their starts. The *frontier* holds the writes acknowledged
 * by then that no other such write supersedes. Checking those is enough, because a read that covers
 * them covers all the others too.
 */
export function checkReads(
  reads: readonly Operation[],
  acknowledged: readonly Operation[],
  deletes: readonly Operation[],
  causality: Causality,
  startOf: StartOf = (read) => read,
  missesMax: number = Infinity,
): Finding[][] {
  const findings: Finding[][] = [];
  const byEnd = acknowledged.toSorted((a, b) => a.begunByEnd - b.begunByEnd);
  const byStart = reads.toSorted((a, b) => startOf(a).id - startOf(b).id);
  const frontier = new Set<Operation>();
  const supersededBy = causality.firstToCover(byEnd);
  const deletions = new Deletions(deletes, causality);
  let next = 0;
  const oldest = oldestReturnedFrom(byStart);
  for (const [i, read] of byStart.entries()) {
    for (; next < byEnd.length; next++) {
      const write = byEnd[next] as Operation;
      if (!precedes(write, startOf(read))) break;
      frontier.add(write);
    }
    const misses: Finding[] = [];
    const deletedUpTo = deletions.blindReachBefore(startOf(read));
    for (const write of frontier) {
      // A delete, or a put that was deleted without a context, could stay in the frontier for ever:
      // reads return no tombstones, so no later write need supersede it. No read has to return such
      // a write. So it leaves the frontier once it is older than every value that the remaining
      // reads return, because then it supersedes none of them.
      const isSpent = (write.kind === "delete" || write.id <= deletedUpTo) &&
        write.id < (oldest[i] as number);
      const isSuperseded = (supersededBy.get(write.id) ?? Infinity) < next;
      if (isSpent || isSuperseded) {
        frontier.delete(write);
        continue;
      }
      const miss = missOf(write, read, deletions, causality);
      if (miss !== null) misses.push(miss);
      if (misses.length === missesMax) break;
    }
    if (misses.length > 0) findings.push(misses);
  }
  return findings;
}

/** Returns, for each read, the lowest id of a write that this read or a later one returned. */
function oldestReturnedFrom(reads: readonly Operation[]): number[] {
  const oldestIds: number[] = [];
  for (const { returned } of reads.toReversed()) {
    oldestIds.push(Math.min(oldestIds.at(-1) ?? Infinity, ...returned));
  }
  return oldestIds.reverse();
}

function missOf(
  write: Operation,
  read: Operation,
  deletions: Deletions,
  causality: Causality,
): Finding | null {
  const superseded = read.returned.find((id) => causality.covers(write.id, id));
  if (superseded !== undefined) {
    return findingOf(
      read,
      [superseded, write.id],
      `returned write #${superseded}, although ${labelOf(write)}, ` +
        `which supersedes it, was acknowledged before the read began`,
    );
  }
  if (write.kind === "delete") return null;
  const found = read.returned.some((id) => id === write.id || causality.covers(id, write.id));
  if (found || deletions.mayHaveRemoved(write, read)) return null;
  return findingOf(
    read,
    [write.id],
    `did not return ${labelOf(write)}, which was acknowledged before the read began`,
  );
}

function findingOf(read: Operation, others: readonly number[], what: string): Finding {
  return {
    message: `${labelOf(read)} at R=${read.options.r} ${what}`,
    key: read.key,
    operations: [read.id, ...others],
    about: [read.id, ...others.slice(-1)],
  };
}

/**
 * An index of the deletes of one key that may have taken effect. A hot key has too many deletes to
 * visit them all for each read.
 */
class Deletions {
  private readonly deletes: readonly Operation[];
  /**
   * For each delete, the id of the last write that a delete without a context may have removed by
   * then.
   */
  private readonly blindReach: readonly number[];
  private readonly coveredBy: ReadonlyMap<number, number>;

  constructor(deletes: readonly Operation[], causality: Causality) {
    this.deletes = deletes.filter(({ outcome }) => outcome !== "failed");
    this.coveredBy = causality.firstToCover(this.deletes);
    let reach = 0;
    this.blindReach = this.deletes
      .map((each) => {
        if (each.blind) reach = Math.max(reach, lastRemovableBy(each));
        return reach;
      });
  }

  blindReachBefore(operation: Operation): number {
    return this.blindReach[this.countUpTo(operation.id) - 1] ?? 0;
  }

  /** True if a delete that began before the end of the read may have removed the write. */
  mayHaveRemoved(write: Operation, read: Operation): boolean {
    const begun = this.countUpTo(read.begunByEnd);
    return write.id <= (this.blindReach[begun - 1] ?? 0) ||
      (this.coveredBy.get(write.id) ?? begun) < begun;
  }

  private countUpTo(lastId: number): number {
    return firstWhere(this.deletes, ({ id }) => id > lastId);
  }
}
