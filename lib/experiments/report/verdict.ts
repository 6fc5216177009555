/** What the checks of a run amount to, in the same words wherever a run is shown. */
import { plural } from "../../text/format.ts";
import type { Cell, Check, NotChecked } from "../experiment.ts";

export interface Checked {
  readonly checks: readonly Check[];
  /** Stored runs may lack it. */
  readonly notChecked?: readonly NotChecked[] | undefined;
  readonly warnings?: readonly string[] | undefined;
}

/** A run is good only if it has checks, and all of them were made and passed. */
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

/** What a report never folds away: failed checks, and each warning. */
export function noticesOf({ checks, warnings = [] }: Checked): string[] {
  const failed = checks.filter(({ passed }) => !passed).map(({ name, measured, accepted }) =>
    `✗ Failed check: ${name}: ${measured ?? "no value"} (accepted: ${accepted})`
  );
  // A long list would push the plot off the first screen.
  const shown = failed.length > 2
    ? [`${failed[0]}, and ${failed.length - 1} more under “Checks”`]
    : failed;
  return [...shown, ...warnings];
}

export const CHECK_HEADS = ["outcome", "check", "measured", "accepted, or why not checked"];

/** One row for each check, under {@link CHECK_HEADS}. */
export function checkRows({ checks, notChecked = [] }: Checked): [string, string, Cell, string][] {
  return [...checks, ...notChecked].map((each) =>
    "reason" in each
      ? ["○ not checked", each.name, null, each.reason]
      : [each.passed ? "✓ passed" : "✗ failed", each.name, each.measured, each.accepted]
  );
}

/** One line for each warning and each check, for a terminal. */
export function checkLines({ checks, notChecked = [], warnings = [] }: Checked): string[] {
  return [
    ...warnings.map((text) => `warning: ${text}`),
    ...checks.map(({ name, passed, measured, accepted }) =>
      `${passed ? "✓" : "✗"} ${name}: ${measured} (${accepted})`
    ),
    ...notChecked.map(({ name, reason }) => `○ ${name}: not checked (${reason})`),
  ];
}
