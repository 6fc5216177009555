import assert from "node:assert/strict";
import { EventQueue } from "../../dynamo/util/event_queue.ts";
import { IdTable } from "../../dynamo/util/id_table.ts";
import { CALL_IDS_FROM } from "../world/dice.ts";
import { CLOCK_START_US } from "../world/machine.ts";
import { printOf } from "./state_print.ts";

/**
 * Builds a node's state with two open calls. The arguments let the same work begin at another time,
 * and with other ids.
 */
function stateAt(sinceUs: number, idsFrom: number, key = "k") {
  const calls = new IdTable<{ readonly key: string; readonly conversation: number }>();
  calls.set(CALL_IDS_FROM + idsFrom + 1, { key, conversation: CALL_IDS_FROM + idsFrom });
  calls.set(CALL_IDS_FROM + idsFrom + 2, { key: "l", conversation: CALL_IDS_FROM + idsFrom });
  const deadlines = new EventQueue<{ readonly conversation: number }>();
  const at = CLOCK_START_US + sinceUs;
  deadlines.push(at + 100, { conversation: CALL_IDS_FROM + idsFrom });
  return { calls, deadlines, heard: new Set(["n2", "n3"]), at };
}

Deno.test("a fingerprint does not depend on absolute times and ids", () => {
  const early = printOf(stateAt(0, 0));
  const late = printOf(stateAt(5_000, 70));
  assert.equal(early.hash, late.hash);
  assert.deepEqual(early.times.map((at) => at + 5_000), late.times);
  assert.deepEqual([...early.ids.values()], [...late.ids.values()]);
  assert.notEqual(printOf(stateAt(0, 0, "m")).hash, early.hash);
});

Deno.test("a fingerprint ignores deadlines of what is over, and the order in which sets were filled", () => {
  const plain = stateAt(0, 0);
  const other = stateAt(0, 0);
  other.deadlines.push(CLOCK_START_US + 50, { conversation: CALL_IDS_FROM + 99 });
  const print = printOf({ ...other, heard: new Set(["n3", "n2"]) });
  assert.deepEqual(print, printOf(plain));
});
