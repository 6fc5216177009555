import { deepEqual, equal } from "node:assert/strict";
import { lastRestoreOf, restoreLines } from "./last_restore.ts";

const AT = "2027-03-04T09:00:00.000Z";
const SERVES = { status: "settled", cause: null, ranges: 0, waitingFor: [] } as const;
const BARE = { name: "night", era: 9 };
const FULL = { ...BARE, at: AT, disks: [{ id: "n1", lastRanAt: AT, empty: false }] };

Deno.test("last restore: the fullest report of the latest restore counts", () => {
  const reports = [{ ...FULL, era: 8 }, BARE, FULL];
  const members = reports.map((restore) => ({ recovery: SERVES, restore }));
  equal(lastRestoreOf([{ recovery: SERVES }, ...members]), FULL);
  equal(lastRestoreOf([{ recovery: { ...SERVES, restoring: "next" }, restore: FULL }]), undefined);
});

Deno.test("last restore: the disks' times are printed for a day, and the name for good", () => {
  const printed = (hours: number): boolean[] => {
    const text = restoreLines(FULL, Date.parse(AT) + hours * 3_600_000).join(" ");
    return [text.includes("'night'"), text.includes("n1")];
  };
  deepEqual([printed(23), printed(25)], [[true, true], [true, false]]);
});
