import { deepEqual } from "node:assert/strict";
import { clusterConfig } from "../../lib/dynamo/types/config.ts";
import { upkeepLines } from "./upkeep_table.ts";

function row(counts: object, upkeep: object, tuned = {}): string[] {
  const none = { comparedAgoMs: {}, scrubbedAgoMs: null, tombstonePastGraceMs: null };
  const status = {
    id: "n1",
    config: clusterConfig(tuned),
    ...counts,
    upkeep: { ...none, ...upkeep },
  };
  return upkeepLines([status]).at(-1).split(/ {2,}/).slice(1);
}

Deno.test("status: the second table tells an unknown, an absent and a switched-off thing apart", () => {
  const counts = { liveKeys: 0, deletedKeys: 1_000 };
  const comparedAgoMs = { n2: 3_000, n3: 70_000 };
  deepEqual(row(counts, { comparedAgoMs, scrubbedAgoMs: 0, tombstonePastGraceMs: 5_000 }), [
    "0",
    "1,000",
    "5 s past grace",
    "1 min ago with n3",
    "0 s ago",
  ]);
  deepEqual(
    row(counts, { comparedAgoMs: { ...comparedAgoMs, n4: null }, tombstonePastGraceMs: -5_900 }),
    [
      "0",
      "1,000",
      "5 s of grace left",
      "not yet with n4",
      "not yet",
    ],
  );
  deepEqual(row({ liveKeys: null, deletedKeys: null }, {}), [
    "counting",
    "counting",
    "counting",
    "-",
    "not yet",
  ]);
  deepEqual(
    row(counts, { tombstonePastGraceMs: 1 }, { antiEntropyIntervalMs: 0, reapIntervalMs: 0 }),
    [
      "0",
      "1,000",
      "reaping is off",
      "off",
      "off",
    ],
  );
});
