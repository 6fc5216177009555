/**
 * Lists all checkers, runs them, and sorts their findings into violations and those that the fault
 * budget excuses. `checker.ts` has the terms. For each checker, a mutant (a deliberate bug) shows
 * that it can fail: see `mutants.ts`.
 */
import { Budget, type Cause } from "../budget/budget.ts";
import type { Scenario } from "../scenario/scenario.ts";
import { alwaysWriteable } from "./always_writeable.ts";
import { answersInTime } from "./answers_in_time.ts";
import { blindDeletes } from "./blind_deletes.ts";
import { bounds } from "./bounds.ts";
import { calmSuspicions } from "./calm_suspicions.ts";
import type { Checker, Evidence, Finding, Violation } from "./checker.ts";
import { convergence } from "./convergence.ts";
import { deletedStaysDeleted } from "./deleted_stays_deleted.ts";
import { distinctCopies } from "./distinct_copies.ts";
import { durableBeforeTold } from "./durable_before_told.ts";
import { exactSiblings } from "./exact_siblings.ts";
import { fencesHold } from "./fences_hold.ts";
import { honestAbsence } from "./honest_absence.ts";
import { honestHealth } from "./honest_health.ts";
import { honestReplies } from "./honest_replies.ts";
import { keptCopies } from "./kept_copies.ts";
import { listedKeys } from "./listed_keys.ts";
import { noLostWrite } from "./no_lost_write.ts";
import { oneOwnerList } from "./one_owner_list.ts";
import { overloadEnds } from "./overload_ends.ts";
import { ownership } from "./ownership.ts";
import { quorumReads } from "./quorum_reads.ts";
import { reapedWhenDue } from "./reaped_when_due.ts";
import { removedStayOut } from "./removed_stay_out.ts";
import { snapshotsHold } from "./snapshots_hold.ts";
import { tombstonesGo } from "./tombstones_go.ts";
import { trueTrees } from "./true_trees.ts";
import { UNDER_LOAD } from "./under_load.ts";
import { uniqueDots } from "./unique_dots.ts";

export type { Checker, Evidence, Violation } from "./checker.ts";

export const CHECKERS: readonly Checker[] = [
  noLostWrite,
  exactSiblings,
  convergence,
  quorumReads,
  ownership,
  deletedStaysDeleted,
  tombstonesGo,
  reapedWhenDue,
  bounds,
  uniqueDots,
  honestReplies,
  answersInTime,
  alwaysWriteable,
  durableBeforeTold,
  removedStayOut,
  oneOwnerList,
  fencesHold,
  distinctCopies,
  blindDeletes,
  calmSuspicions,
  trueTrees,
  keptCopies,
  honestAbsence,
  honestHealth,
  overloadEnds,
  snapshotsHold,
  listedKeys,
  ...UNDER_LOAD,
];

/** A broken rule that one of the known holes in docs/guarantees.md explains. */
export interface HoleMet {
  readonly hole: Exclude<Cause, "copies-lost" | "all-restored">;
  readonly checker: string;
  readonly message: string;
}

/** The result of one checker for one run. */
export interface CheckResult {
  readonly name: string;
  readonly about: string;
  /** True if findings count as violations in this scenario. Otherwise they are only reported. */
  readonly asserted: boolean;
  /** The number of items, such as reads or keys, that the checker has examined. */
  readonly examined: number;
  /** The number of findings that nothing excuses. {@link violations} has the first few. */
  readonly found: number;
  readonly violations: readonly Violation[];
  /**
   * The number of lost writes that the guarantee allows. {@link excuses} has the first few, each
   * with its reason.
   */
  readonly excused: number;
  readonly excuses: readonly Violation[];
  /**
   * How many of the excused losses are of keys that the scenario stored at the start. Absent if
   * none are.
   */
  readonly storedLost?: number;
  /** The ids of the reads and writes that broke the rule, but that the fault budget excuses. */
  readonly excusedOperations?: readonly number[];
  /**
   * For each known hole that the run met, its first finding. These findings are not counted in
   * `found`.
   */
  readonly holes?: readonly HoleMet[];
  /** A sentence for the user that says what was measured, or why nothing was examined. */
  readonly note?: string;
}

const VIOLATIONS_SHOWN_MAX = 10;

/** Runs all checkers, or the given ones. */
export function runCheckers(
  scenario: Scenario,
  evidence: Evidence,
  checkers: readonly Checker[] = CHECKERS,
  budget = new Budget(evidence),
): CheckResult[] {
  return checkers.map((checker) => {
    const { examined, findings, storedLosses = [], note } = checker.check(evidence);
    const { name, about } = checker;
    const byCause = Map.groupBy(findings, (finding) => budget.excusesOf(name, finding)[0]?.cause);
    const unexcused = byCause.get(undefined) ?? [];
    // `noLostWrite` and `exactSiblings` count each wrong replica. The other checkers count each
    // operation once.
    const found = [noLostWrite, exactSiblings].includes(checker) ? unexcused : onceEach(unexcused);
    byCause.delete(undefined);
    const ids = [...byCause.values()].flat()
      .flatMap((each) => each.about?.[0] ?? each.operations?.[0] ?? []);
    const lostPuts = checker === noLostWrite ? onceEach(byCause.get("copies-lost") ?? []) : [];
    const lost = lostPuts.concat(storedLosses);
    byCause.delete("copies-lost");
    byCause.delete("all-restored");
    const holes = [...byCause]
      .map(([hole, [first]]) => ({ hole, checker: name, message: first?.message } as HoleMet));
    const shown = (some: readonly Finding[]): Violation[] =>
      some.slice(0, VIOLATIONS_SHOWN_MAX).map(({ message, key, operations }) => ({
        checker: name,
        message,
        ...key !== undefined && { key },
        ...operations && { operations },
      }));
    return {
      name,
      about,
      asserted: checker.asserted(scenario),
      examined,
      found: found.length,
      violations: shown(found),
      excused: lost.length,
      excuses: shown(lost),
      ...(storedLosses.length === 0 ? {} : { storedLost: storedLosses.length }),
      ...(ids.length === 0 ? {} : { excusedOperations: [...new Set(ids)] }),
      ...(holes.length === 0 ? {} : { holes }),
      ...(note === undefined ? {} : { note }),
    };
  });
}

/**
 * Keeps only the first finding of each operation. One read may miss several writes, and several
 * owners may lack the same lost write.
 */
function onceEach(findings: readonly Finding[]): Finding[] {
  const groups = Map.groupBy(findings, (each) => each.operations?.[0] ?? each);
  return [...groups.values()].map(([first]) => first as Finding);
}
