/**
 * Summarises the checks of a run, so that reports, pages and the terminal all use the same words.
 */
import { plural } from "../../text/format.ts";
import type { Cell, Check, NotChecked } from "../experiment.ts";

export interface Checked {
  readonly checks: readonly Check[];
  /** The checks that did not apply to the run. A stored run may lack this field. */
  readonly notChecked?: readonly NotChecked[] | undefined;
  readonly warnings?: readonly string[] | undefined;
}

/**
 * Returns the verdict on a run. It is `bad` if a check failed, `good` if the run has checks and all
 * were made and passed, and `open` otherwise.
 */
export function verdictOf(
  { checks, notChecked = [] }: Checked,
): { readonly kind: "good" | "bad" | "open"; readonly text: string } {
  const failed = checks.filter(({ passed }) => !passed).length;
  const all = plural(checks.length, "check");
  const rest = notChecked.length === 0 ? "" : `, ${notChecked.length} not checked`;
  if (failed > 0) return { kind: "bad", text: `✗ ${failed} of ${all} failed${rest}` };
  if (checks.length === 0) return { kind: "open", text: "○ nothing was checked" };
  if (rest !== "") return { kind: "open", text: `○ ${all} passed${rest}` };
  return { kind: "good", text: `✓ ${all} passed` };
}

/**
 * Returns the notices that a report always shows, outside its collapsed sections: the failed checks
 * and every warning.
 */
export function noticesOf({ checks, warnings = [] }: Checked): string[] {
  const failed = checks.filter(({ passed }) => !passed).map(({ name, measured, accepted }) =>
    `✗ Failed check: ${name}: ${measured ?? "no value"} (accepted: ${accepted})`
  );
  // More than two failed checks are shortened to one line, because a long list would push the plot
  // off the first screen.
  const shown = failed.length > 2
    ? [`${failed[0]}, and ${failed.length - 1} more under “Checks”`]
    : failed;
  return [...shown, ...warnings];
}

export const CHECK_HEADS = ["outcome", "check", "measured", "accepted, or why not checked"];

/** Returns one table row for each check, with the columns of {@link CHECK_HEADS}. */
export function checkRows({ checks, notChecked = [] }: Checked): [string, string, Cell, string][] {
  return [...checks, ...notChecked].map((each) =>
    "reason" in each
      ? ["○ not checked", each.name, null, each.reason]
      : [each.passed ? "✓ passed" : "✗ failed", each.name, each.measured, each.accepted]
  );
}

/** Returns one line for each warning and each check, to print in a terminal. */
export function checkLines({ checks, notChecked = [], warnings = [] }: Checked): string[] {
  return [
    ...warnings.map((text) => `warning: ${text}`),
    ...checks.map(({ name, passed, measured, accepted }) =>
      `${passed ? "✓" : "✗"} ${name}: ${measured} (${accepted})`
    ),
    ...notChecked.map(({ name, reason }) => `○ ${name}: not checked (${reason})`),
  ];
}
