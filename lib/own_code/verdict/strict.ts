/** The option `strict`. It acts when all runs are over, so the application cannot catch its error. */
import type { Violation } from "../../simulation/checkers/checker.ts";
import { plural } from "../../text/format.ts";
import { violationLine } from "../failure.ts";
import type { Setting } from "../setting.ts";
import { LATE_MS, waitForRace } from "./late_races.ts";

/**
 * The warnings of a call whose function has passed. With `strict` it throws if there are any. The error
 * takes the place of the result, so it begins with a `violation` that the result would have shown.
 */
export async function verdictOf(
  setting: Setting,
  violation?: Violation,
): Promise<readonly string[]> {
  const { strict, warnings: { texts } } = setting;
  if (strict) await waitForRace(setting, LATE_MS.usual, () => texts.length > 0);
  if (!strict || texts.length === 0) return texts;
  const lines = [
    ...violation === undefined ? [] : [violationLine(violation)],
    `With strict: true, this test fails for ${plural(texts.length, "warning")}:`,
    ...texts.map((text) => `- ${text.replaceAll("\n", "\n  ")}`),
  ];
  // Not enumerable, as test runners would print the texts a second time.
  throw Object.defineProperty(new Error(lines.join("\n")), "warnings", { value: texts });
}
