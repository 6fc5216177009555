/**
 * Checker 4: with a strict quorum (R + W > N, not sloppy), a read returns every write that was
 * acknowledged before the read began, or a write that supersedes it. It returns no write that such
 * a write supersedes. Linearizability is not required.
 *
 * It is enough to look for the acknowledged writes that no other acknowledged write supersedes: a
 * read that returns these, or writes that supersede them, supersedes all others too.
 *
 * A replica whose copy was destroyed (by a new disk, an older one, or damage) answers no reads of
 * the key until it has recovered from the other replicas. So a read must return each write of which
 * fewer than W copies were destroyed before the read ended.
 */
import type { Operation } from "../workload/history.ts";
import { type Causality, endOfEffects } from "./causality.ts";
import {
  type Checker,
  type Evidence,
  type Finding,
  isExact,
  labelOf,
  ownersCount,
} from "./checker.ts";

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
 * Reads that missed an acknowledged write, whatever the quorums: the first operation of each finding
 * is the read, the last one the write.
 */
export function staleReads(
  { history, writes, causality }: Pick<Evidence, "history" | "writes" | "causality">,
): Finding[] {
  const successful = history.operations
    .filter((each) => each.kind === "get" && each.outcome === "ok" && !each.healing);
  const readsByKey = Map.groupBy(successful, (each) => each.key);
  return [...writes].flatMap(([key, { puts, deletes }]) => {
    const acknowledged = [...puts, ...deletes].filter((each) => each.outcome === "ok");
    return checkReads(readsByKey.get(key) ?? [], acknowledged, deletes, causality).map(([first]) =>
      first as Finding
    );
  });
}

/** For each read that missed acknowledged writes, a finding for each of them. All operations are of one key. */
export function checkReads(
  reads: readonly Operation[],
  acknowledged: readonly Operation[],
  deletes: readonly Operation[],
  causality: Causality,
): Finding[][] {
  const findings: Finding[][] = [];
  const byEnd = acknowledged.toSorted((a, b) => a.endedAt - b.endedAt);
  const byStart = reads.toSorted((a, b) => a.startedAt - b.startedAt);
  const frontier = new Set<Operation>();
  let next = 0;
  const oldest = oldestReturnedFrom(byStart);
  for (const [i, read] of byStart.entries()) {
    for (; next < byEnd.length; next++) {
      const write = byEnd[next] as Operation;
      // Of two that share a moment it is not known which came first.
      if (write.endedAt >= read.startedAt) break;
      for (const other of frontier) {
        // Reads return no tombstones, so nothing may ever supersede a delete, and those of a hot key would
        // pile up. One that is older than all values still to be returned supersedes none of them.
        const isSpent = other.kind === "delete" && other.id < (oldest[i] as number);
        if (isSpent || causality.covers(write.id, other.id)) frontier.delete(other);
      }
      if (![...frontier].some((other) => causality.covers(other.id, write.id))) frontier.add(write);
    }
    const misses = [...frontier].flatMap((write) => missOf(write, read, deletes, causality) ?? []);
    if (misses.length > 0) findings.push(misses);
  }
  return findings;
}

/** For each read, the oldest write that it or a later one returns. */
function oldestReturnedFrom(reads: readonly Operation[]): number[] {
  let oldest = Infinity;
  return reads.toReversed().map(({ returned }) => oldest = Math.min(oldest, ...returned)).reverse();
}

function missOf(
  write: Operation,
  read: Operation,
  deletes: readonly Operation[],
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
  if (found || mayBeDeleted(write, read, deletes, causality)) return null;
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

/** Whether a delete that began before the end of the read may have removed the write. */
function mayBeDeleted(
  write: Operation,
  read: Operation,
  deletes: readonly Operation[],
  causality: Causality,
): boolean {
  return deletes.some((each) =>
    each.outcome !== "failed" && each.startedAt < read.endedAt &&
    (each.blind ? endOfEffects(each) > write.startedAt : causality.covers(each.id, write.id))
  );
}
