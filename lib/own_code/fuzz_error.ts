/**
 * Builds the error for a failed seed: shrinks the faults, and lists them with the run's requests.
 */
import { routerOf } from "../client/ambient.ts";
import type { Violation } from "../simulation/checkers/checker.ts";
import { formatScenario } from "../simulation/scenario/scenario.ts";
import { formatSpan, plural, shorten } from "../text/format.ts";
import { type AnchoredFault, type Draw, replayDraw } from "./drawn_faults.ts";
import {
  CLEAN_UP_ADVICE,
  failureSignatureOf,
  messageOf,
  repeatLines,
  violationLine,
  whyNotPassedAgain,
  withTextAppended,
  withTextPrepended,
} from "./failure.ts";
import { processOf, sentenceOf } from "./processes/process_faults.ts";
import { requestLines } from "./request_lines.ts";
import { type Setting, withSeed } from "./setting.ts";
import { entriesOf } from "./simulate.ts";
import { type Program, runTrial, type Trial } from "./trial.ts";
import { LATE_MS, waitForRace } from "./verdict/late_races.ts";

const NAME_LENGTH_MAX = 100;
/**
 * When shrinking moves a process's fault to a neighbouring message, it tries this many messages in
 * each direction for each other fault that the move could make unnecessary.
 */
const MOVES_PER_FAULT = 10;
const OVERTAKEN =
  "If it passes outside a run: here a timeout overtakes real work such as child processes and import().";
const OTHER_YEAR =
  "Your code or a library has read the date. Here the year is 2025, but files have real dates.";
const STARTED_AGAIN =
  "If a process works only when it first starts, look for state in a module, which survives a crash and a run.";
const RERUN_ALL =
  "If that seed alone passes, it depends on earlier runs, as through a library's random ids or the " +
  "latest time that it has seen. Then run the whole test again, unchanged, in a new process.";
const NOT_SHRUNK = "The search for fewer faults was stopped, so not all of them may be needed.";

/** The progress of `fuzz` through its seeds at the time of the failure. */
interface Search {
  readonly from: number;
  /** The number of seeds that passed before the failure. */
  readonly passed: number;
  readonly drawOf: (seed: number) => Draw;
  readonly isStopped: () => boolean;
}

export async function errorOf(
  first: Trial<unknown>,
  setting: Setting,
  run: Program<unknown>,
  search: Search,
): Promise<Error> {
  const { realWork } = first;
  await waitForRace(setting, LATE_MS.failedSearch, () => realWork.race !== null);
  // After a race with real work, or in a test that is known not to repeat, a second run can fail even
  // if no state has leaked. So the seeds that passed are not used to test for leaked state.
  const shouldRepeat = realWork.race === null && !setting.warnings.allows("not-repeatable");
  const known = shouldRepeat ? search : { ...search, passed: 0 };
  const error = await explainFailure(first, setting, run, known);
  return realWork.race === null ? error : withTextPrepended(error, realWork.race);
}

async function explainFailure(
  first: Trial<unknown>,
  setting: Setting,
  run: Program<unknown>,
  search: Search,
): Promise<Error> {
  const { seed } = first.scenario;
  const { from, passed, drawOf, isStopped } = search;
  // State that leaked from earlier runs fails under any faults, so this error skips shrinking.
  const leakedStateError = (finding: string): Error =>
    errorWith(first, setting, (faults, requests) => [
      finding,
      ...whyNotPassedAgain(),
      ...first.drawn.size > 0 ? [`Seed ${seed} had ${faults}`] : [],
      ...requests,
      rerunLine(from, Math.max(passed, seed - from + 1)),
    ]);
  if (seed < from + passed) {
    return leakedStateError(`Seed ${seed} passed, and then failed in a second run.`);
  }
  if (passed > 0) {
    const control = await runTrial(withSeed(setting, from), run, drawOf(from));
    // Only the same error points to leaked state. A different error may just mean that the real
    // failure skipped the function's own clean-up.
    if (failureSignatureOf(control) === failureSignatureOf(first)) {
      return leakedStateError(
        `Seed ${seed} fails. Seed ${from} passed earlier, but fails in the same way in a second run.`,
      );
    }
  }

  const runWith = (faults: readonly AnchoredFault[]) => runTrial(setting, run, replayDraw(faults));
  const again = await runWith(anchoredFaultsOf(first));
  const differences = repeatLines(first, again);
  const repeats = differences.length === 0;
  // A second run with other random ids sends other requests. If it fails all the same, the faults
  // can still be shrunk, because each smaller set is kept only after it has failed.
  const failsAgain = failureSignatureOf(again) === failureSignatureOf(first);
  const trial = failsAgain ? await shrink(first, runWith, isStopped) : first;
  const isUnfinished = isStopped() && trial.drawn.size > 0;
  // The last runs of shrinking pass. Run the failing case once more, so that the application's
  // latest logs are those of the failure.
  if (failsAgain && first.drawn.size > 0) await runWith(anchoredFaultsOf(trial));
  // The first seed fails without faults. No passing seed can rule out that a restart or an earlier
  // test left state behind, so the error mentions that cause.
  const mayBeState = repeats && seed === from && trial.drawn.size === 0 &&
    trial.processes.length > 0 && first.realWork.race === null;
  const isKnownToDiffer = setting.warnings.allows("not-repeatable");
  const mayNeedEarlierRuns = seed > from && (isKnownToDiffer || trial.drawn.size === 0);
  return errorWith(trial, setting, (faults, requests) => [
    `Seed ${seed} fails with ${faults}`,
    ...isUnfinished ? [NOT_SHRUNK] : [],
    ...requests,
    ...trial.drawn.size === 0 && routerOf() !== undefined ? [OVERTAKEN] : [],
    ...trial.drawn.size === 0 && trial.hasReadDate ? [OTHER_YEAR] : [],
    ...mayBeState ? [STARTED_AGAIN, CLEAN_UP_ADVICE] : [],
    // A user who has waived the warning knows why the runs differ.
    ...isKnownToDiffer ? differences.slice(0, 1) : differences,
    rerunLine(seed, 1),
    ...!repeats || mayNeedEarlierRuns ? [RERUN_ALL] : [],
    // A race has its own line at the top of the error.
    ...first.realWork.race === null ? setting.warnings.linesToExplain() : [],
  ]);
}

function rerunLine(from: number, seeds: number): string {
  return `To run it again: fuzz({ from: ${from}, seeds: ${seeds} }, …)`;
}

/**
 * Returns the trial's error with the fields of a `FuzzError` and a longer message. `linesOf` builds
 * the added lines from the descriptions of the trial's faults and requests.
 */
function errorWith(
  trial: Trial<unknown>,
  setting: Setting,
  linesOf: (faults: string, requests: readonly string[]) => string[],
): Error {
  const { ending, result, drawn, shortened, scenario, operations } = trial;
  const [violation] = result.violations;
  const error = "error" in ending ? ending.error : new Error(violationLine(violation as Violation));
  const { seed } = scenario;
  const name = shorten(
    `Your test fails at its end: ${messageOf(error).split("\n")[0]}`,
    NAME_LENGTH_MAX,
  );
  const text = formatScenario({ ...scenario, name });
  const file = setting.platform.save(text, seed);
  const faults = [...drawn.keys()].sort((a, b) => a.atMs - b.atMs);
  const faultLines = [
    faults.length === 0 ? "no drawn fault." : `${plural(faults.length, "drawn fault")}:`,
    ...faults.map((fault) =>
      `  ${formatSpan(fault.atMs)}: ${sentenceOf(shortened.get(fault) ?? fault)}`
    ),
  ];
  const lines = [
    ...linesOf(faultLines.join("\n"), requestLines(trial, messageOf(error))),
    `To watch it, open this file in the time machine: ${file ?? "(save error.scenario as one)"}`,
  ];
  const history = operations.flatMap(entriesOf);
  return withTextAppended(error, lines.join("\n"), { seed, faults, history, scenario: text, file });
}

/** Returns a trial's faults in drawing order: by anchor, and repeated partitions first at each. */
function anchoredFaultsOf({ drawn }: Trial<unknown>): AnchoredFault[] {
  const rankOf = ({ endsAtRequest }: AnchoredFault): number => endsAtRequest === undefined ? 1 : 0;
  return [...drawn.values()].sort((a, b) => a.anchorIndex - b.anchorIndex || rankOf(a) - rankOf(b));
}

/**
 * Shrinks the faults of a failed trial, and returns the smallest trial that fails the same way.
 *
 * 1. Remove smaller and smaller groups of faults, until each remaining fault is needed.
 * 2. Try each original fault alone, since a removed one may cause the failure by itself.
 * 3. Try the latest faults of processes alone, moved to nearby messages.
 */
async function shrink(
  first: Trial<unknown>,
  runWith: (faults: readonly AnchoredFault[]) => Promise<Trial<unknown>>,
  isStopped: () => boolean,
): Promise<Trial<unknown>> {
  let best = first;
  const stillFails = async (faults: readonly AnchoredFault[]): Promise<boolean> => {
    if (isStopped()) return false;
    const trial = await runWith(faults);
    if (failureSignatureOf(trial) === failureSignatureOf(first)) best = trial;
    return best === trial;
  };
  for (let size = first.drawn.size; size > 0;) {
    const before = best;
    for (let from = 0; from < best.drawn.size;) {
      if (!await stillFails(anchoredFaultsOf(best).toSpliced(from, size))) from += size;
    }
    // Single faults are tried again until a whole pass has removed none.
    if (size > 1 || best === before) size = Math.floor(size / 2);
  }
  for (const anchored of first.drawn.values()) {
    if (best.drawn.size > 1) await stillFails([anchored]);
  }
  // The other faults may matter only because they add retries or end work early, which changes the
  // index of a process's decisive message. So try each process's latest fault of each kind alone,
  // first at its own message and then further and further away from it.
  const latest = anchoredFaultsOf(best).filter(({ fault }) => processOf(fault) !== undefined)
    .reverse();
  const kindOf = ({ fault }: AnchoredFault): string => `${fault.kind} ${processOf(fault)}`;
  const candidates = latest.filter((anchored) =>
    anchored.fault.kind !== "clock-skew" &&
    anchored === latest.find((each) => kindOf(each) === kindOf(anchored))
  );
  for (let by = 0; by <= MOVES_PER_FAULT * (best.drawn.size - 1); by++) {
    for (const { fault, anchorIndex } of candidates) {
      for (const moved of new Set([anchorIndex - by, anchorIndex + by])) {
        if (moved > 0 && best.drawn.size > 1) {
          await stillFails([{ fault: { ...fault, atMs: 0 }, anchorIndex: moved }]);
        }
      }
    }
  }
  return best;
}
