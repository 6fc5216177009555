/** Tests that the graph of versions draws a network split only where the split made a fork. */
import assert from "node:assert/strict";
import { h } from "preact";
import { render } from "preact-render-to-string";
import { Versions } from "../../islands/pictures/versions.tsx";
import cart from "../../static/lessons/cart.json" with { type: "json" };
import { figure3, played, scripted } from "./picture_runs.ts";

type Requests = Parameters<typeof scripted>[0];

/** The cart's owners are n4, n2 and n1. With R = W = 1, each side of a split serves requests. */
const CONFIG = { r: 1, w: 1, timeoutMs: 20, antiEntropyIntervalMs: 0 };
const SIDES = [["n1", "n2"], ["n3", "n4", "n5"]];
const MILK: Requests[number] = [5, 0, "put", "n1", "milk"];

const split = (atMs: number, forMs: number, groups = SIDES) => (
  { kind: "partition", atMs, forMs, groups }
);

/** Returns each drawn wall as the versions to its left and to its right, such as "2 4 | 3". */
async function wallsIn(scenario: object, atMs = 390): Promise<string[]> {
  const html = render(h(Versions, (await played(scenario))(atMs)));
  const boxes = [...html.matchAll(/picture-box[^>]*><rect x="(\S+)" y="(\S+)" width="(\S+)"/g)]
    .map(([, x, y, width], i) => ({ mark: i + 1, x: +x, y: +y, right: +x + +width }));
  return [...html.matchAll(/class="wall" d="M(\S+) (\S+)V(\S+)"/g)].map(([, x, top, bottom]) => {
    const beside = boxes.filter(({ y }) => +top <= y && y < +bottom);
    const sides = [beside.filter((box) => box.right < +x), beside.filter((box) => box.x > +x)];
    assert.equal(sides.flat().length, beside.length, "no version lies across the wall");
    return sides.map((side) => side.map(({ mark }) => mark).join(" ")).join(" | ");
  });
}

const wallsOf = (requests: Requests, faults: object[], config = {}) =>
  wallsIn(scripted([MILK, ...requests], { config: { ...CONFIG, ...config }, faults }));

const BOTH_SIDES: Requests = [[60, 0, "update", "n1", "eggs"], [90, 1, "update", "n4", "tea"]];

Deno.test("splits: the wall appears with the second sibling, and outlasts the split", async () => {
  assert.deepEqual(await wallsIn(cart.scenario, 60), []);
  assert.deepEqual(await wallsIn(cart.scenario, 100), ["2 | 3"]);
  assert.deepEqual(await wallsIn(cart.scenario, 500), ["2 | 3"]);
  for (const mode of ["vector-clock", "lww"]) {
    assert.deepEqual(await wallsOf(BOTH_SIDES, [split(50, 100)], { mode }), ["2 | 3"], mode);
  }
});

Deno.test("splits: each version stays on its side, and each split has its own wall", async () => {
  const more: Requests = [[120, 1, "update", "n4", "jam"], [130, 0, "update", "n1", "figs"]];
  assert.deepEqual(await wallsOf([...BOTH_SIDES, ...more], [split(50, 100)]), ["2 5 | 3 4"]);
  const again: Requests = [[260, 1, "update", "n4", "jam"], [290, 0, "update", "n1", "figs"]];
  assert.deepEqual(await wallsOf([...BOTH_SIDES, ...again], [split(50, 100), split(250, 100)]), [
    "2 | 3",
    "5 | 4",
  ]);
});

Deno.test("splits: a third node that changes sides between the writes leaves the wall", async () => {
  const moved = split(80, 100, [["n1", "n2", "n3"], ["n4", "n5"]]);
  assert.deepEqual(await wallsOf(BOTH_SIDES, [split(50, 30), moved]), ["2 | 3"]);
});

Deno.test("splits: a fork with another cause gets no wall", async () => {
  assert.deepEqual(await wallsIn(figure3("dvv")), []);
  const eggs: Requests[number] = [60, 0, "update", "n1", "eggs"];
  const loss = { kind: "loss", atMs: 50, forMs: 100, to: ["n4"], probability: 1 };
  const cases: Record<string, [Requests, object[]]> = {
    "a race on one side": [[eggs, [60, 1, "update", "n2", "tea"]], [split(50, 100)]],
    "a write without a read": [[eggs, [90, 1, "put", "n4", "tea"]], [split(50, 100)]],
    "a write that ignores its read": [
      [eggs, [80, 1, "get", "n4"], [110, 1, "put", "n4", "tea"]],
      [split(50, 100)],
    ],
    "a read before the other write": [
      [[52, 1, "get", "n4"], eggs, [90, 1, "put-with-context", "n4", "tea"]],
      [split(50, 100)],
    ],
    "a loss, after a split": [BOTH_SIDES, [split(20, 20), loss]],
    "a loss, and a split between the writes": [BOTH_SIDES, [split(70, 10), loss]],
    "a loss, and then a split": [BOTH_SIDES, [split(80, 100), loss]],
    "a loss, and a split of other nodes": [BOTH_SIDES, [split(50, 100, [["n3"], ["n5"]]), loss]],
  };
  for (const [name, [requests, faults]] of Object.entries(cases)) {
    assert.deepEqual(await wallsOf(requests, faults), [], name);
  }
});

Deno.test("splits: a client that carries its version across the split makes no fork", async () => {
  // With R = 2 the read through n4 fails, so the client writes on top of its earlier read.
  const after = (reader: number): Requests => [
    [30, 1, "get", "n1"],
    [60, 0, "update", "n1", "eggs"],
    [80, reader, "get", "n1"],
    [90, 1, "get", "n4"],
    [130, 1, "put-with-context", "n4", "tea"],
  ];
  assert.deepEqual(await wallsOf(after(1), [split(50, 100)], { r: 2 }), []);
  assert.deepEqual(await wallsOf(after(2), [split(50, 100)], { r: 2 }), ["2 | 3"]);
});
