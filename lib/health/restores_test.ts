import { deepEqual, doesNotMatch, equal, match } from "node:assert/strict";
import type { RestoredDisk } from "../dynamo/membership/membership_state.ts";
import { apartWarnings, describeRestore, reportOf, type RestoreReport } from "./restores.ts";

const HOUR_MS = 3_600_000;
const AT_MS = Date.parse("2027-03-04T09:00:00Z");
const PAST = { era: 7, names: ["first", "night"], absent: [] };

/**
 * Builds a restore from one argument for each of n1, n2, …: how long before the restore that node's
 * disk was last in use, or why the disk has no time.
 */
function restoreOf(...ages: (number | "unknown" | "empty")[]): RestoreReport {
  const disks = ages.map((age, i): RestoredDisk => ({
    id: `n${i + 1}`,
    ...age === "empty" ? { isEmpty: true } : age !== "unknown" && { ranAtMs: AT_MS - age },
  }));
  return reportOf({ ...PAST, atMs: AT_MS, disks });
}

function warns(restore: RestoreReport, tombstoneGraceMs = 24 * HOUR_MS, nowMs = AT_MS): boolean {
  return apartWarnings(restore, { tombstoneGraceMs }, nowMs).length > 0;
}

Deno.test("restores: disks may be an hour apart, or the grace time if that is shorter", () => {
  deepEqual([HOUR_MS, HOUR_MS + 1].map((ms) => warns(restoreOf(0, ms, 5))), [false, true]);
  deepEqual([5_000, 5_001].map((ms) => warns(restoreOf(0, ms), 5_000)), [false, true]);
  equal(warns(restoreOf(0, 60_000), 0), false, "a cluster that reaps nothing has the hour");
  equal(warns(restoreOf(90 * HOUR_MS, 90 * HOUR_MS)), false, "an old backup is still one");
});

Deno.test("restores: the warning names both ends and both causes, and lasts for a day", () => {
  const restore = restoreOf(HOUR_MS, 3 * HOUR_MS, 0);
  const text = apartWarnings(restore, { tombstoneGraceMs: HOUR_MS }, AT_MS)[0]?.text ?? "";
  match(text, /'night' .* 3 h .*n2 at 2027-03-04T06:00:00Z to n3 at 2027-03-04T09:00:00Z/);
  match(text, /deleted since may be back.* undid nothing.* ends a day after the restore$/);
  const after = (hours: number): boolean => warns(restore, HOUR_MS, AT_MS + hours * HOUR_MS);
  deepEqual([23.9, 24, -1, -24].map(after), [true, false, true, false]);
});

Deno.test("restores: an unknown time leaves the check open, and an empty disk does not", () => {
  const account = (restore: RestoreReport): string => describeRestore(restore).join(" ");
  match(account(restoreOf(0, "empty")), /n1 2027-03-04T09:00:00Z, n2 none \(it was empty\)\.$/);
  doesNotMatch(account(restoreOf(0, "empty")), /could not be made/);
  match(account(restoreOf(0, "unknown")), /n2 unknown\. The check .* could not be made/);
  match(account(reportOf(PAST)), /as 'night'\. .*: unknown\. The check .* could not be made/);
  equal(warns(restoreOf(0, "empty")), false);
  equal(warns(restoreOf("unknown", "unknown", "empty")), false);
  equal(warns(restoreOf(0, "unknown", "empty")), true, "only some are from before an upgrade");
  equal(warns(restoreOf(0, "unknown", 2 * HOUR_MS)), true);
});
