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
import type { Causality } from "./causality.ts";
import {
  type Checker,
  type Evidence,
  type Finding,
  isExact,
  labelOf,
  ownersCount,
} from "./checker.ts";
import { hasLostItsCopies } from "./copies.ts";

export const quorumReads: Checker = {
  name: "quorum-reads",
  about:
    "with R + W > N and strict quorums, a read returns all writes acknowledged before it began",
  asserted: isExact,
  check(evidence) {
    const findings: Finding[] = [];
    let examined = 0;
    const successful = evidence.history.operations
      .filter((each) => each.kind === "get" && each.outcome === "ok" && !each.options.sloppy)
      .filter((each) => !isFromRemovedNode(each, evidence));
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
        const isExcused = (write: Operation, read: Operation): boolean =>
          hasLostItsCopies(write, read.endedAt, evidence);
        findings.push(...checkReads(ofR, strict, deletes, evidence.causality, isExcused));
      }
    }
    return { examined, findings };
  },
};

/**
 * Reads that missed an acknowledged write, whatever the quorums: the first operation of each finding
 * is the read, the last one the write.
 */
export function staleReads({ history, writes, causality }: Evidence): Finding[] {
  const successful = history.operations
    .filter((each) => each.kind === "get" && each.outcome === "ok" && !each.healing);
  const readsByKey = Map.groupBy(successful, (each) => each.key);
  return [...writes].flatMap(([key, { puts, deletes }]) => {
    const acknowledged = [...puts, ...deletes].filter((each) => each.outcome === "ok");
    return checkReads(readsByKey.get(key) ?? [], acknowledged, deletes, causality);
  });
}

/**
 * Whether a node that was removed has answered alone. Cut off from the others it cannot know of its
 * removal, so with R = 1 it answers from its own disk.
 */
function isFromRemovedNode({ acks, endedAt }: Operation, { record, scenario }: Evidence): boolean {
  const [only, ...others] = acks;
  if (only === undefined || others.length > 0) return false;
  return record.removals.has(only) &&
    scenario.faults.some((fault) =>
      fault.kind === "remove" && fault.node === only && fault.atMs * 1_000 <= endedAt
    );
}

/** Reads that missed an acknowledged write. All operations are of one key. */
export function checkReads(
  reads: readonly Operation[],
  acknowledged: readonly Operation[],
  deletes: readonly Operation[],
  causality: Causality,
  isExcused: (write: Operation, read: Operation) => boolean = () => false,
): Finding[] {
  const findings: Finding[] = [];
  const byEnd = acknowledged.toSorted((a, b) => a.endedAt - b.endedAt);
  const byStart = reads.toSorted((a, b) => a.startedAt - b.startedAt);
  const frontier = new Set<Operation>();
  let next = 0;
  for (const read of byStart) {
    for (; next < byEnd.length; next++) {
      const write = byEnd[next] as Operation;
      // Of two that share a moment it is not known which came first.
      if (write.endedAt >= read.startedAt) break;
      for (const other of frontier) {
        if (causality.covers(write.id, other.id)) frontier.delete(other);
      }
      if (![...frontier].some((other) => causality.covers(other.id, write.id))) frontier.add(write);
    }
    const finding = checkRead(read, frontier, deletes, causality, isExcused);
    if (finding !== null) findings.push(finding);
  }
  return findings;
}

function checkRead(
  read: Operation,
  frontier: ReadonlySet<Operation>,
  deletes: readonly Operation[],
  causality: Causality,
  isExcused: (write: Operation, read: Operation) => boolean,
): Finding | null {
  for (const write of frontier) {
    for (const id of read.returned) {
      if (causality.covers(write.id, id) && !isExcused(write, read)) {
        return findingOf(
          read,
          [id, write.id],
          `returned write #${id}, although ${labelOf(write)}, ` +
            `which supersedes it, was acknowledged before the read began`,
        );
      }
    }
    if (write.kind === "delete") continue;
    const found = read.returned.some((id) => id === write.id || causality.covers(id, write.id));
    if (!found && !mayBeDeleted(write, read, deletes, causality) && !isExcused(write, read)) {
      return findingOf(
        read,
        [write.id],
        `did not return ${labelOf(write)}, which was acknowledged before the read began`,
      );
    }
  }
  return null;
}

function findingOf(read: Operation, others: readonly number[], what: string): Finding {
  return {
    message: `${labelOf(read)} at R=${read.options.r} ${what}`,
    key: read.key,
    operations: [read.id, ...others],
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

/** When the operation can no longer take effect: never, if it was not answered. */
function endOfEffects(operation: Operation): number {
  return operation.outcome === "ok" ? operation.endedAt : Infinity;
}
