import assert from "node:assert/strict";
import { timingOf } from "../../components/plots/request_timing.ts";
import { describeNode, describeQuorum } from "../../components/stage/scene.ts";
import { drawnVersions } from "./keys/drawn_versions.ts";
import { liveScene } from "./live_scene.ts";

const IDS = ["n1", "n2", "n3", "n4"];
const nodes = IDS.map((id, mark) => ({ id, mark, state: id === "n1" ? "killed" : "running" }));
const preferenceList = ["n3", "n4", "n2", "n1"].map((id, i) => ({
  id,
  primary: i < 3,
}));
const versions = drawnVersions("dvv", [
  { id: 1, dot: ["a", 1], seen: { clock: [] }, text: "milk", isOwn: true },
  { id: 2, dot: ["a", 2], seen: { clock: [["a", 1]] }, text: "tea", isOwn: true },
  { id: 3, dot: ["b", 1], seen: { clock: [["a", 1]] }, text: "jam", isOwn: false },
]);

/**
 * Builds the scene of a get at n3, which the three owners answer after 1, 2 and 3 ms with these
 * dots.
 */
function afterGet(dots: unknown[], atMs = Infinity) {
  const replicas = dots.map((each, i) => ({
    node: preferenceList[i].id,
    primary: true,
    outcome: "answered",
    sentUs: 0,
    answeredUs: 1_000 * (i + 1),
    dots: each,
  }));
  const event = { method: "get", key: "k", node: "n3", needed: 2, outcome: "ok", tookUs: 2_000 };
  const request = { timing: timingOf({ ...event, replicas }), atMs, versions };
  return liveScene({ nodes, place: { key: "k", preferenceList }, hints: [], faults: [], request });
}

Deno.test("live scene: a copy is stale if another has all of it and more, not if they are concurrent", () => {
  assert.deepEqual(afterGet([[["a", 1]], [["a", 2]], [["b", 1]]]).nodes.map(describeNode), [
    "n1, down",
    "n2, up, owner, holds jam",
    "n3, up, owner, holds milk, stale",
    "n4, up, owner, holds tea",
  ]);
});

Deno.test("live scene: a replay shows only the answers that have come", () => {
  const dots = [[["a", 1]], [["c", 7]], []];
  const [early, late] = [afterGet(dots, 1.5), afterGet(dots)];
  assert.deepEqual(early.nodes.map(({ copy }) => copy !== null), [false, false, true, false]);
  assert.match(describeQuorum(early.quorums[0]), /1 of 2 answers needed, from n3\.$/);
  assert.match(describeQuorum(late.quorums[0]), /from n3 and n4\. Late: n2\.$/);
  assert.equal(late.nodes[3].copy.versions[0].mark, -1, "a version that the page has not read");
});

Deno.test("live scene: cuts from all others are walls, and a cut of one link is none", () => {
  const sides = (...faults) =>
    liveScene({ nodes, place: null, hints: [], faults, request: null }).sides;
  assert.deepEqual(sides({ kind: "cut", node: "n1", peer: "n2" }), []);
  assert.deepEqual(sides({ kind: "cut", node: "n1", side: ["n4"] }, { kind: "cut", node: "n4" }), [
    ["n2", "n3"],
    ["n1"],
    ["n4"],
  ]);
});

Deno.test("live stage: a fault is named once, at its node, however many links it has", () => {
  const faults = [{ kind: "delay", node: "n2", ms: 100 }, { kind: "slow-disk", node: "n2", ms: 5 }];
  const scene = liveScene({ nodes, place: null, hints: [], faults, request: null });
  assert.deepEqual(scene.nodes.map((node) => node.faults), [[], ["+100 ms", "slow disk"], [], []]);
  assert.equal(describeNode(scene.nodes[1]), "n2, up, +100 ms, slow disk");
});
