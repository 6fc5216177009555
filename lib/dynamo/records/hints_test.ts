import assert from "node:assert/strict";
import type { StoredRecord } from "../types/records.ts";
import { HintBook, hintChange, hintOf, hintsBeyond, withHint, withoutHint } from "./hints.ts";

Deno.test("hints: the index matches the record, and a delivered hint is always removed from it", () => {
  const bare: StoredRecord = { key: "k", siblings: [] };
  const hinted = withHint(withHint(bare, "a", 1), "b", 2);
  assert.deepEqual(hintChange(bare, hinted, []), { add: ["a", "b"], remove: [] });
  assert.deepEqual(hintChange(hinted, withoutHint(hinted, "a"), ["a"]), {
    add: [],
    remove: ["a"],
  });
  assert.deepEqual(hintChange(bare, bare, ["c"]), { add: [], remove: ["c"] });
  const handedOn = withHint(withoutHint(withoutHint(hinted, "a"), "b"), "c", 1);
  assert.deepEqual(hintChange(withoutHint(hinted, "a"), handedOn, []), {
    add: ["c"],
    remove: ["b"],
  });
  assert.equal(hintChange(hinted, withHint(hinted, "a", 9), []), null);
  assert.equal("hintFor" in withoutHint(withHint(bare, "a", 1), "a"), false);
});

Deno.test("hints: the limit includes hints being stored, and an empty scan resets the count", () => {
  const book = new HintBook([["a", 1]], 2);
  book.expect({ add: ["b"] });
  assert.ok(!book.hasRoom());
  book.settleChange({ add: ["b"] }, true);
  assert.deepEqual(book.targets(), ["a", "b"]);
  book.settleChange({ remove: ["a"] }, true);
  assert.ok(book.hasRoom());
  book.settle("b");
  assert.deepEqual([book.total, book.targets()], [0, []]);
});

Deno.test("hints: as many as the disk held at the start are kept, and no more is taken until there is room", () => {
  const book = new HintBook([["b", 2], ["a", 1]], 2);
  assert.deepEqual([book.total, book.targets(), book.countFor("b")], [3, ["a", "b"], 2]);
  assert.equal(book.hasRoom(), false);
  for (let i = 0; i < 2; i++) book.settleChange({ remove: ["b"] }, true);
  assert.deepEqual([book.total, book.countFor("b"), book.countFor("c")], [1, 0, 0]);
  assert.deepEqual([book.hasRoom(), book.hasRoom(1)], [true, false], "one is promised already");
});

Deno.test("hints: a store that failed may have added its hints, and has removed none for certain", () => {
  const book = new HintBook([["a", 1]], 5);
  book.expect({ add: ["b"], remove: ["a"] });
  book.settleChange({ add: ["b"], remove: ["a"] }, false);
  assert.deepEqual([book.total, book.targets(), book.added], [2, ["a", "b"], 1]);
});

Deno.test("hints: a record has one for each target, and those beyond another record's are counted", () => {
  const bare: StoredRecord = { key: "k", siblings: [] };
  const one = withHint(bare, "a", 1);
  assert.equal(withHint(one, "a", 9), one);
  assert.deepEqual(hintOf(one, "a"), { node: "a", since: 1 });
  const two = withHint(one, "b", 2);
  assert.deepEqual(withoutHint(two, "a").hintFor, [{ node: "b", since: 2 }]);
  const beyond = [[null, bare], [null, two], [one, two], [two, two], [bare, one]] as const;
  assert.deepEqual(beyond.map(([stored, record]) => hintsBeyond(stored, record)), [0, 2, 1, 0, 1]);
});

Deno.test("hints: a scan that has seen a removal before its answer does not count it off twice", () => {
  const book = new HintBook([["a", 1]], 5);
  book.expect({ remove: ["a"] });
  book.settle("a");
  book.expect({ add: ["a"] });
  book.settleChange({ add: ["a"] }, true);
  book.settleChange({ remove: ["a"] }, true);
  assert.equal(book.countFor("a"), 1);
});
