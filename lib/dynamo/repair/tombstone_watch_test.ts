import assert from "node:assert/strict";
import type { Siblings } from "../versions/versions.ts";
import { TombstoneWatch } from "./tombstone_watch.ts";
import { KNOBS } from "../types/knobs.ts";

const TOMBSTONE: Siblings = [
  { value: null, contentType: "", dot: ["a", 2], clock: [], stampUs: 0 },
];
const VALUE: Siblings = [{ value: "eA==", contentType: "", dot: ["b", 1], clock: [], stampUs: 0 }];

/**
 * Returns a watch of the keys a, b and c, and a log of its calls to the trees. a has a tombstone.
 */
function watching() {
  const told: unknown[] = [];
  const watch = new TombstoneWatch({
    onChange: (key, before, after) => told.push([key, before, after]),
    onUnknownChange: (key) => told.push(key),
  }, KNOBS.watchedMax);
  watch.begin("r1", ["a", "b", "c"], 100);
  watch.noteTombstone("r1", "a", TOMBSTONE);
  return { watch, told };
}

Deno.test("tombstones: a marked one leaves the tree, and stays away once it is dropped", () => {
  const { watch, told } = watching();
  const records = ["a", "b"].map((key) => ({ key, siblings: TOMBSTONE }));
  assert.deepEqual(watch.visible(records), records);
  for (const key of ["a", "a", "b", "d"]) watch.mark(key);
  assert.deepEqual(told, [["a", TOMBSTONE, []]], "once, and only a tombstone");
  assert.deepEqual(watch.visible(records).map(({ key }) => key), ["b"]);
  assert.equal(watch.isReaped("a", TOMBSTONE), false);
  watch.onCommitted("a", TOMBSTONE, []);
  assert.deepEqual([watch.isReaped("a", TOMBSTONE), watch.isReaped("a", VALUE)], [true, false]);
  watch.forget(101);
  assert.equal(told.length, 1, "the tree has lost it already");
  assert.equal(watch.isReaped("a", TOMBSTONE), false);
});

Deno.test("tombstones: any change ends the watch, and a mark ends with it", () => {
  const { watch, told } = watching();
  watch.mark("a");
  told.length = 0;
  watch.onCommitted("a", TOMBSTONE, VALUE);
  watch.onCommitted("b", VALUE, TOMBSTONE);
  watch.onCommitted("d", VALUE, []);
  watch.onUnknownChange("c");
  const changes = [["a", [], VALUE], ["b", VALUE, TOMBSTONE], ["d", VALUE, []]];
  assert.deepEqual(told, [...changes, "d", "c"], "a scan may have missed what was removed");
  assert.deepEqual(
    ["a", "b", "c"].map((key) => watch.isUnchanged("r1", key)),
    Array(3).fill(false),
  );
});

Deno.test("tombstones: one that was marked in vain belongs to the tree again", () => {
  const again = [["a", TOMBSTONE, []], ["a", [], TOMBSTONE]];
  const forgotten = watching();
  forgotten.watch.mark("a");
  forgotten.watch.forget(100);
  assert.deepEqual(forgotten.watch.keysOf("r1"), ["a", "b", "c"], "it began at that moment");
  forgotten.watch.forget(101);
  assert.equal(forgotten.watch.keysOf("r1"), undefined);
  assert.deepEqual(forgotten.told, again);

  const asked = watching();
  asked.watch.mark("a");
  asked.watch.begin("r2", ["a"], 200);
  assert.deepEqual(asked.told, again);
  assert.deepEqual(
    [asked.watch.isUnchanged("r1", "a"), asked.watch.isUnchanged("r2", "a")],
    [false, true],
  );
  asked.watch.end("r1", "a");
  asked.watch.noteTombstone("r1", "a", TOMBSTONE);
  asked.watch.mark("a");
  assert.equal(asked.told.length, 2, "the first round has no say any more");
  asked.watch.end("r2", "a");
  assert.equal(asked.watch.isUnchanged("r2", "a"), false);
});

Deno.test("tombstones: a member watches 131,072 keys at once", () => {
  const { watch } = watching();
  assert.deepEqual([watch.hasRoom(131_069), watch.hasRoom(131_070)], [true, false]);
  watch.forget(101);
  assert.equal(watch.hasRoom(131_072), true);
});

Deno.test("tombstones: keys that are asked about again and again take their room once", () => {
  const watch = new TombstoneWatch(null, 4);
  for (const round of ["r1", "r2", "r3"]) {
    watch.forget(0);
    assert.ok(watch.hasRoom(2), round);
    watch.begin(round, ["a", "b"], 100);
  }
});
