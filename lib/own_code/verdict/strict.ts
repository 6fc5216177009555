/**
 * The option `strict`. It throws only after all runs, so the application cannot catch the error.
 */
import type { Violation } from "../../simulation/checkers/checker.ts";
import { plural } from "../../text/format.ts";
import { violationLine } from "../failure.ts";
import type { Setting } from "../setting.ts";
import { LATE_MS, waitForRace } from "./late_races.ts";

/**
 * Returns the warnings of a `simulate` or `fuzz` call whose function passed. With `strict`, throws
 * if there are any. The caller then gets no result, so the error begins with the `violation` that
 * the result would have shown.
 */
export async function verdictOf(
  setting: Setting,
  violation?: Violation,
): Promise<readonly string[]> {
  const { strict, warnings } = setting;
  const { texts } = warnings;
  if (strict) await waitForRace(setting, LATE_MS.usual, () => texts.length > 0);
  if (!strict || texts.length === 0) return texts;
  const lines = [
    ...violation === undefined ? [] : [violationLine(violation)],
    `With strict: true, this test fails for ${plural(texts.length, "warning")}:`,
    ...warnings.linesToWaive(),
  ];
  // `warnings` is not enumerable, or test runners would print the texts a second time.
  throw Object.defineProperty(new Error(lines.join("\n")), "warnings", { value: texts });
}
