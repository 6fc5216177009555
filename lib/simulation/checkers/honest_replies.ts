/**
 * Checker: answers are true. A successful write is durable on W distinct nodes, PW of them
 * primaries. A successful read has answers of R distinct nodes. A write that definitely failed is
 * on no disk. Every operation ends.
 *
 * The checker compares each answer in the history with the times of the disks' commits. For
 * example, n2 acknowledges a put before its commit, and the client hears of success while n2's disk
 * still lacks the put. That is a finding even if n2 never crashes. An indeterminate outcome always
 * passes, because it promises nothing.
 */
import { positionOf } from "../../dynamo/ring/position.ts";
import { isWrite, type Operation } from "../workload/history.ts";
import {
  type Checker,
  type Evidence,
  type Finding,
  isExact,
  labelOf,
  ownersCount,
} from "./checker.ts";
import { hasCommitted } from "./copies.ts";

const NOT_DURABLE = "but was not durable there at that time";

export const honestReplies: Checker = {
  name: "honest-replies",
  about:
    "a successful write is on W nodes, a definitely failed one on none, and every operation ends",
  asserted: () => true,
  check(evidence) {
    const findings: Finding[] = [];
    for (const operation of evidence.history.operations) {
      const finding = problemWith(operation, evidence);
      if (finding === null) continue;
      const message = `${labelOf(operation)} ${finding}`;
      const rule = finding.endsWith(NOT_DURABLE) ? { rule: "unstored" } as const : {};
      findings.push({ message, key: operation.key, operations: [operation.id], ...rule });
    }
    return {
      examined: evidence.history.size,
      findings: findings.concat(unstoredDeletes(evidence)),
    };
  },
};

/**
 * Finds deletes that a node acknowledged without storing a tombstone. The log cannot tell which
 * delete a tombstone belongs to. But each delete has a new dot, so a node that acknowledges it must
 * have stored some tombstone during the delete, unless a later put has overtaken it.
 */
function unstoredDeletes({ record, scenario, writes }: Evidence): Finding[] {
  if (!isExact(scenario) || record.tombstoneCommits === null) return [];
  const commits = Map.groupBy(record.tombstoneCommits, ({ key }) => key);
  return [...writes].flatMap(([key, { puts, deletes }]) => {
    const stored = commits.get(key) ?? [];
    // Deletes and commits are both ordered by time, so the search for each delete's commits
    // continues where the last one began.
    let first = 0;
    return deletes.flatMap((deletion) => {
      const { id, acks, outcome, startedAt, endedAt } = deletion;
      if (outcome !== "ok") return [];
      while ((stored[first]?.at ?? Infinity) < startedAt) first++;
      const lacking = new Set<string | undefined>(acks);
      for (let i = first; (stored[i]?.at ?? Infinity) <= endedAt; i++) {
        lacking.delete(stored[i]?.node);
      }
      if (lacking.size === 0 || puts.some((put) => put.id > id && put.startedAt <= endedAt)) {
        return [];
      }
      const message = `${labelOf(deletion)} was acknowledged by ${[...lacking].join(", ")}, ` +
        NOT_DURABLE;
      return [{ message, key, operations: [id], rule: "unstored" as const }];
    });
  });
}

function problemWith(operation: Operation, evidence: Evidence): string | null {
  switch (operation.outcome) {
    case "pending":
      return "never ended";
    case "indeterminate":
      return null;
    case "failed":
      return validateFailure(operation, evidence);
    case "ok":
      return isWrite(operation) ? validateWrite(operation, evidence) : validateRead(operation);
  }
}

function validateFailure(operation: Operation, { record }: Evidence): string | null {
  return operation.kind === "put" && record.wasEverDurable(operation.id)
    ? `failed definitely (${operation.reason}), but was stored`
    : null;
}

function distinctOf(nodes: readonly string[]): string[] {
  return nodes.filter((node, i) => nodes.indexOf(node) === i);
}

function validateRead({ acks, listed, options: { r } }: Operation): string | null {
  const quorums = listed?.slices.map(({ answerers }) => answerers) ?? [acks];
  const distinct = Math.min(...quorums.map((nodes) => distinctOf(nodes).length));
  return distinct < r ? `succeeded with answers of ${distinct} nodes, but R is ${r}` : null;
}

function validateWrite(operation: Operation, evidence: Evidence): string | null {
  const { acks, hints, options: { w, pw, sloppy } } = operation;
  const distinct = distinctOf(acks);
  if (distinct.length < w) {
    return `succeeded with acknowledgements of ${distinct.length} nodes, but W is ${w}`;
  }
  if (!sloppy && hints.length > 0) {
    const fallbacks = hints.map(({ holder, for: target }) => `${holder} for ${target}`).join(", ");
    return `succeeded under a strict quorum with a copy on a stand-in: ${fallbacks}`;
  }
  const { registers } = evidence.record;
  const { key, startedAt, endedAt } = operation;
  const ring = registers.initialRing ?? evidence.rings[0];
  const owners = ring?.primariesOfKey(key) ?? [];
  const primaries = distinct.filter((node) =>
    owners.includes(node) && !hints.some(({ holder }) => holder === node)
  );
  // PW is checked here only for the initial owners. `distinct_copies.ts` checks it once the owners
  // have changed.
  const isInitial = registers.during(positionOf(key), startedAt, endedAt).length === 0;
  if (isInitial && primaries.length < pw) {
    return `succeeded with acknowledgements of ${primaries.length} owners, but PW is ${pw}`;
  }
  if (ownersCount(evidence) < w) return `succeeded with W = ${w}, but the key has fewer owners`;
  // Durability is checked only in `dvv` with commits. The other modes drop even acknowledged writes
  // by design.
  if (operation.kind !== "put" || !isExact(evidence.scenario)) return null;
  const without = distinct.filter((node) => !hasCommitted(operation, node, endedAt, evidence));
  return without.length === 0 ? null : `was acknowledged by ${without.join(", ")}, ${NOT_DURABLE}`;
}
