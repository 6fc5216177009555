/** When a finding is no violation: the promise allows it, or a known hole has caused it. */
import { type Position, positionOf } from "../../dynamo/ring/position.ts";
import type { NodeId } from "../../dynamo/types/ids.ts";
import { usOf } from "../faults/link_rules.ts";
import type { Operation } from "../workload/history.ts";
import {
  type Checker,
  type Evidence,
  type Finding,
  type Hole,
  HOLES,
  ownersCount,
} from "./checker.ts";
import { steadyOwners } from "./copies.ts";

/** Why a read may miss a write: by the promise itself, or by a known hole. */
export type Excuse = "copies-lost" | Hole;

/** For a write and a later read with strict quorums that overlap; null if it must not miss it. */
export function whyMayMiss(write: Operation, read: Operation, evidence: Evidence): Excuse | null {
  const lost = whyMayBeLost(write, read.endedAt, evidence);
  if (lost !== null) return lost;
  if (read.kind === "get" && isFromRemovedNode(read, evidence)) return "removed-unaware";
  if (isBehindLostFence(write, evidence)) return "fence-lost";
  const isRevived = read.returned.some((id) =>
    evidence.causality.covers(write.id, id) && wasLentByBackup(id, evidence)
  );
  return isRevived || isHiddenByBackups(write, read, evidence) ? "backup-unnoticed" : null;
}

/** Why no owner may have the write by then. One that leaves unreplaced hands its copy over later. */
export function whyMayBeLost(write: Operation, until: number, { record }: Evidence): Excuse | null {
  const { key, acks, startedAt, options: { w } } = write;
  const destroyed = record.copies.mostMissing(write, until);
  const shrinks = record.registers.changesAfter(positionOf(key), startedAt)
    .filter(({ before, owners, at }) => at <= until && owners.length < before.length);
  const hasLostAll = shrinks
    .some(({ owners }) => record.copies.mostMissing(write, until, owners) >= owners.length);
  if (destroyed >= w || hasLostAll) return "copies-lost";
  const wounds = record.copies.woundsOf(write, until);
  // The copy of a node that was removed counts as destroyed already.
  const unreplaced = shrinks
    .flatMap(({ before, owners }) =>
      before.filter((id) => acks.includes(id) && !owners.includes(id))
    )
    .filter((id) => !wounds.some(({ node, to }) => node === id && to > until));
  const wasThin = wounds.some(({ isUniform, to }) =>
    !isUniform && shrinks.some(({ at }) => to > at)
  );
  return wasThin && destroyed + unreplaced.length >= w ? "left-unreplaced" : null;
}

/** Whether a former owner has counted for the write, as it had lost the disk that said it was none. */
export function isBehindLostFence(write: Operation, { record }: Evidence): boolean {
  const { key, acks, hints, startedAt, endedAt } = write;
  const position = positionOf(key);
  const owners = record.registers.ownersDuring(position, startedAt, endedAt).flat();
  return record.acknowledgedBehindFence.some((each) =>
    each.isUnaware && each.key === key && each.at >= startedAt && each.at <= endedAt
  ) || acks.some((id) =>
    !owners.includes(id) && !hints.some(({ holder }) => holder === id) &&
    record.amnesia.hadLapsed(id, position, startedAt, endedAt)
  );
}

/** The nodes that were removed as the last owners of the point, by force and by that time. */
export function lastOwnersRemoved(
  position: Position,
  at: number,
  { record, scenario }: Evidence,
): NodeId[] {
  if (!scenario.faults.some((fault) => fault.kind === "remove" && fault.force)) return [];
  return record.registers.ownersDuring(position, -1, at).filter((owners) =>
    owners.every((id) => record.removals.has(id))
  ).flat();
}

/** The finding with its excuses: none if the promise allows it, and otherwise in a hole or not. */
export function judged(finding: Finding, ...excuses: (Excuse | null)[]): Finding[] {
  if (excuses.includes("copies-lost")) return [];
  return [{ ...finding, hole: HOLES.find((hole) => excuses.includes(hole)) }];
}

/** The first finding, unless it is in a hole and another one is not. */
export function gravest(findings: readonly Finding[]): Finding[] {
  const violation = findings.find(({ hole }) => hole === undefined);
  return violation === undefined ? findings.slice(0, 1) : [violation];
}

/**
 * Whether a node that was removed has answered alone. Cut off from the others it cannot know of its
 * removal, so with R = 1 it answers from its own disk.
 */
function isFromRemovedNode(read: Operation, evidence: Evidence): boolean {
  const [only, ...others] = read.acks;
  return only !== undefined && others.length === 0 && wasOut(only, read, evidence);
}

/** Whether an owner of the key during the write had been removed, and may not have known it. */
export function hadOwnerOut(write: Operation, evidence: Evidence): boolean {
  const { key, startedAt, endedAt } = write;
  return evidence.record.registers.ownersDuring(positionOf(key), startedAt, endedAt).flat()
    .some((id) => wasOut(id, write, evidence));
}

/** Whether the node's removal had begun by the period's end, and it had not joined again since. */
export function wasOut(
  id: NodeId,
  { startedAt, endedAt }: Pick<Operation, "startedAt" | "endedAt">,
  { record, scenario, nodes, notRemoved }: Evidence,
): boolean {
  const joinedAt = record.joins.findLast(({ node, at }) => node === id && at < startedAt)?.at ?? 0;
  return (record.removals.has(id) || !notRemoved.includes(nodes.indexOf(id))) &&
    scenario.faults.some((fault) =>
      (fault.kind === "remove" || fault.kind === "replace") && fault.node === id &&
      usOf(fault.atMs) >= joinedAt && usOf(fault.atMs) <= endedAt
    );
}

/**
 * Whether the quorums of a write and of a later read need not meet, because copies went with restores that
 * their nodes could not know of. Such a node has answered the read, or may have handed the range on.
 */
function isHiddenByBackups(write: Operation, read: Operation, evidence: Evidence): boolean {
  const { record: { boots, copies }, nodes, scenario } = evidence;
  const { kind, key, acks, startedAt, endedAt, options: { r } } = read;
  const n = ownersCount(evidence);
  // Where writes wait for all owners, a node answers no strict read without a peer's word.
  const answered = boots.unnoticed(
    startedAt,
    endedAt,
    r === 1 && (n === 1 || scenario.config.w < n),
  )
    // The history does not say whom a delete has read from.
    .filter(({ node }) => kind === "delete" || acks.includes(nodes[node] as NodeId));
  if (kind === "get" && isFormerOwnerAmong(answered, read, evidence)) return true;
  if (isTakenByBackup(write, evidence)) return true;
  const replaced = boots.unnoticed(0, endedAt, false).filter(({ node, at }) =>
    !steadyOwners(key, at, endedAt, evidence).includes(nodes[node] as NodeId)
  );
  const wounds = copies.woundsOf(write, endedAt);
  const hidden = [...answered, ...replaced].filter(({ node, at }) =>
    wounds.some((each) => each.node === nodes[node] && each.from <= at && each.to > at)
  );
  return write.options.w - new Set(hidden.map(({ node }) => node)).size + r <= n;
}

/** Whether a former owner has counted for the write, on an earlier disk that nobody could tell it of. */
export function isTakenByBackup(write: Operation, evidence: Evidence): boolean {
  const { acks, hints, startedAt, endedAt, options: { w } } = write;
  const owners = acks.filter((id) => !hints.some(({ holder }) => holder === id));
  const restored = evidence.record.boots.unnoticed(startedAt, endedAt, w === 1)
    .filter(({ node }) => owners.includes(evidence.nodes[node] as NodeId));
  return isFormerOwnerAmong(restored, write, evidence);
}

/** Whether a backup has brought the reaped value back, and its age could not be noticed. */
export function wasLentByBackup(
  write: number,
  { record: { boots, copies } }: Evidence,
): boolean {
  return boots.isUndated(copies.broughtBack.get(write) ?? [], copies.revived.get(write)?.at ?? 0);
}

/** An earlier disk also says that its node owns the ranges which it has given up since. */
function isFormerOwnerAmong(
  restored: readonly { readonly node: number }[],
  { key, startedAt, endedAt }: Operation,
  { record, nodes }: Evidence,
): boolean {
  const owners = record.registers.ownersDuring(positionOf(key), startedAt, endedAt).flat();
  return restored.some(({ node }) => !owners.includes(nodes[node] as NodeId));
}

/**
 * For a checker whose rule presumes that the cluster remembers who owns a key, and which deletes it has
 * reaped. A finding about a key is in a hole from the time at which that was forgotten, and one about
 * the whole cluster if it still is at the end.
 */
export function unlessForgotten(checker: Checker): Checker {
  const check: Checker["check"] = (evidence) => {
    const examination = checker.check(evidence);
    const findings = examination.findings
      .map((finding) => ({
        ...finding,
        hole: finding.hole ?? whatWasForgotten(finding, evidence),
      }));
    return { ...examination, findings };
  };
  return { ...checker, check };
}

function whatWasForgotten(
  { key, operations = [], at }: Finding,
  { history, rings, record: { amnesia } }: Evidence,
): Hole | undefined {
  // No range moves from an owner whose join is lost, until that is requested again.
  const isStuck = [...amnesia.strangers].some((id) => (rings[0]?.rangesOf(id).length ?? 0) > 0);
  if (isStuck && operations.length === 0 && at === undefined) return "owners-forgotten";
  if (key === undefined) {
    return amnesia.wasForgotten(null, Infinity, Infinity) ? "owners-forgotten" : undefined;
  }
  const concerned = operations.map((id) => history.get(id));
  const since = concerned.length === 0 ? 0 : Math.min(...concerned.map((each) => each.startedAt));
  // What a read has returned depends on nothing later.
  const until = concerned.find(({ kind }) => kind === "get")?.endedAt ?? at ?? Number.MAX_VALUE;
  if (amnesia.wasForgotten(positionOf(key), since, until)) return "owners-forgotten";
  return amnesia.wasReapingForgotten(key, since, until) ? "reaping-forgotten" : undefined;
}
