/**
 * All checkers. For each of them, a mutant shows that it can fail: see `mutants.ts`.
 */
import type { Scenario } from "../scenario/scenario.ts";
import { alwaysWriteable } from "./always_writeable.ts";
import { answersInTime } from "./answers_in_time.ts";
import { blindDeletes } from "./blind_deletes.ts";
import { bounds } from "./bounds.ts";
import { calmSuspicions } from "./calm_suspicions.ts";
import { type Checker, type Evidence, type Hole, HOLES, type Violation } from "./checker.ts";
import { convergence } from "./convergence.ts";
import { deletedStaysDeleted } from "./deleted_stays_deleted.ts";
import { distinctCopies } from "./distinct_copies.ts";
import { durableBeforeTold } from "./durable_before_told.ts";
import { exactSiblings } from "./exact_siblings.ts";
import { unlessForgotten } from "./excuses.ts";
import { fencesHold } from "./fences_hold.ts";
import { honestAbsence } from "./honest_absence.ts";
import { honestHealth } from "./honest_health.ts";
import { honestReplies } from "./honest_replies.ts";
import { keptCopies } from "./kept_copies.ts";
import { noLostWrite } from "./no_lost_write.ts";
import { oneOwnerList } from "./one_owner_list.ts";
import { overloadEnds } from "./overload_ends.ts";
import { ownership } from "./ownership.ts";
import { quorumReads } from "./quorum_reads.ts";
import { removedStayOut } from "./removed_stay_out.ts";
import { tombstonesGo } from "./tombstones_go.ts";
import { trueTrees } from "./true_trees.ts";
import { uniqueDots } from "./unique_dots.ts";

export type { Checker, Evidence, Violation } from "./checker.ts";

export const CHECKERS: readonly Checker[] = [
  unlessForgotten(noLostWrite),
  unlessForgotten(exactSiblings),
  unlessForgotten(convergence),
  unlessForgotten(quorumReads),
  unlessForgotten(ownership),
  unlessForgotten(deletedStaysDeleted),
  unlessForgotten(tombstonesGo),
  unlessForgotten(bounds),
  uniqueDots,
  honestReplies,
  answersInTime,
  alwaysWriteable,
  durableBeforeTold,
  unlessForgotten(removedStayOut),
  oneOwnerList,
  fencesHold,
  unlessForgotten(distinctCopies),
  unlessForgotten(blindDeletes),
  calmSuspicions,
  trueTrees,
  unlessForgotten(keptCopies),
  unlessForgotten(honestAbsence),
  unlessForgotten(honestHealth),
  overloadEnds,
];

/** A broken rule that a known hole explains. */
export interface HoleMet {
  readonly hole: Hole;
  readonly checker: string;
  readonly message: string;
}

/** What one checker found in one run. */
export interface CheckResult {
  readonly name: string;
  readonly about: string;
  /** Whether findings count as violations in this scenario. Otherwise they are only reported. */
  readonly asserted: boolean;
  /** The number of examined items. */
  readonly examined: number;
  /** The number of all findings. {@link violations} has the first few. */
  readonly found: number;
  readonly violations: readonly Violation[];
  /** The number of losses that the guarantee allows. {@link excuses} has the first few, and why. */
  readonly excused: number;
  readonly excuses: readonly Violation[];
  /** The first finding of each known hole. These are not among those that were `found`. */
  readonly holes?: readonly HoleMet[];
  /** What was measured, or why nothing was examined. */
  readonly note?: string;
}

const VIOLATIONS_SHOWN_MAX = 10;

/** Runs all checkers, or the given ones. */
export function runCheckers(
  scenario: Scenario,
  evidence: Evidence,
  checkers: readonly Checker[] = CHECKERS,
): CheckResult[] {
  return checkers.map((checker) => {
    const { examined, findings: all, excuses = [], note } = checker.check(evidence);
    const { name, about } = checker;
    const findings = all.filter(({ hole }) => hole === undefined);
    const holes = HOLES.flatMap((hole) => {
      const message = all.find((finding) => finding.hole === hole)?.message;
      return message === undefined ? [] : [{ hole, checker: name, message }];
    });
    const shown = (some: typeof all): Violation[] =>
      some.slice(0, VIOLATIONS_SHOWN_MAX).map(({ hole: _, at: _at, ...finding }) => ({
        checker: name,
        ...finding,
      }));
    return {
      name,
      about,
      asserted: checker.asserted(scenario),
      examined,
      found: findings.length,
      violations: shown(findings),
      excused: excuses.length,
      excuses: shown(excuses),
      ...(holes.length === 0 ? {} : { holes }),
      ...(note === undefined ? {} : { note }),
    };
  });
}
