import assert from "node:assert/strict";
import { NEVER_BEGAN } from "../figures/fault_warnings.ts";
import { readYcsb } from "../../readers/ycsb.ts";
import { parseScenario } from "../../simulation/scenario/scenario.ts";
import { withRemedy } from "./warnings.ts";

Deno.test("a longer load raises each limit that a YCSB file sets", () => {
  const changesFor = (text: string) => {
    const first = parseScenario({ workload: readYcsb(`recordcount=9\n${text}`).fields });
    return withRemedy(NEVER_BEGAN, { first, scenarios: [first] }).remedy.set;
  };
  assert.deepEqual(changesFor("maxexecutiontime=2"), { "workload.forMs": [8_000] });
  assert.deepEqual(changesFor("maxexecutiontime=2\noperationcount=5"), {
    "workload.operations": [20],
    "workload.forMs": [8_000],
  });
});
