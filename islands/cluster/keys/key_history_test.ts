import assert from "node:assert/strict";
import type { Dot } from "../../../lib/dynamo/versions/clock.ts";
import { drawnVersions } from "./drawn_versions.ts";
import { KeyHistory } from "./key_history.ts";

const A = "n1/d/1.1";
const B = "n2/d/1.1";
const version = (dot: Dot, clock: readonly Dot[], text: string) => ({ dot, seen: { clock }, text });

Deno.test("history of a key: own writes, siblings, their merge and a delete, in causal order", () => {
  const history = new KeyHistory();
  // Two puts without a context are siblings. The second comes from another client.
  history.noteWritten("k", "milk", null, { clock: [[A, 1]] });
  history.noteRead("k", [version([A, 1], [], "milk"), version([B, 1], [], "eggs")]);
  const both = { clock: [[A, 1], [B, 1]] } as const;
  history.noteWritten("k", "milk, eggs", both, { clock: [[A, 2], [B, 1]] });
  history.noteAbsent("k", { clock: [[A, 3], [B, 1]] });
  // A version that is already known is not recorded again.
  history.noteAbsent("k", { clock: [[A, 3], [B, 1]] });
  const known = history.of("k");
  assert.deepEqual(known.map(({ id, text, isOwn }) => [id, text, isOwn]), [
    [1, "milk", true],
    [2, "eggs", false],
    [3, "milk, eggs", true],
    [4, null, false],
  ]);
  const drawn = drawnVersions("dvv", known);
  assert.deepEqual(drawn.map(({ chip, clock, fate }) => [chip.mark, chip.parents, clock, fate]), [
    [1, [], "[n1:1]", "replaced"],
    [2, [], "[n2:1]", "replaced"],
    [3, [1, 2], "[n1:2, n2:1]", "replaced"],
    [0, [3], "[n1:3, n2:1]", "latest seen"],
  ]);
  assert.equal(history.find("k", [B, 1])?.id, 2);
  assert.equal(history.find("other", [B, 1]), null);
});

Deno.test("history of a key: a stale read shows an old version before the one that replaced it", () => {
  const history = new KeyHistory();
  history.noteRead("k", [version([A, 2], [[A, 1]], "new")]);
  history.noteRead("k", [version([A, 1], [], "old")]);
  assert.deepEqual(
    drawnVersions("dvv", history.of("k")).map(({ write, parents }) => [write, parents]),
    [
      [2, []],
      [1, [0]],
    ],
  );
});

Deno.test("history of a key: siblings that share a plain vector clock do not replace each other", () => {
  const history = new KeyHistory();
  history.noteRead("k", [version([A, 1], [[A, 1]], "milk")]);
  history.noteRead("k", [version([A, 1], [[A, 2]], "milk"), version([A, 2], [[A, 2]], "eggs")]);
  assert.deepEqual(
    drawnVersions("vector-clock", history.of("k")).map(({ clock, fate }) => `${clock} ${fate}`),
    ["[n1:2] latest seen", "[n1:2] latest seen"],
  );
});

Deno.test("history of a key: it is bounded, and a delete among unknown siblings is not guessed", () => {
  const history = new KeyHistory();
  history.noteAbsent("k", { clock: [[A, 3], [B, 1]] });
  assert.deepEqual(history.of("k"), []);
  for (let i = 1; i <= 60; i++) history.noteWritten(`k${i}`, "", null, { clock: [[A, i]] });
  assert.equal(history.of("k10").length, 0);
  assert.equal(history.of("k11").length, 1);
});
