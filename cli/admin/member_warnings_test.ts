import { deepEqual, match, ok } from "node:assert/strict";
import { shareOf } from "../../lib/health/health.ts";
import { SeededRandom } from "../../lib/random/seeded.ts";
import { viewAt } from "../../lib/simulation/cluster_view.ts";
import { each, play, scenarioOf } from "../../tests/simulator/scripted_run.ts";
import { lagWarnings } from "./member_warnings.ts";

const lagging = (all) =>
  all.filter((each) => lagWarnings(each, all).length > 0).map(({ id }) => id);
const holders = (share, ...keys) =>
  keys.map((keys, i) => ({ id: `n${i + 1}`, share, keys, hints: {} }));

Deno.test("a member lags if it lacks much of its share, or if many hints wait for it", () => {
  deepEqual(lagging(holders(1, 1_000, 1_000, 950)), []);
  deepEqual(lagging(holders(1, 1_000, 1_000, 850)), ["n3"]);
  deepEqual(lagging(holders(0.6, 600, 610, 590, 300, 605)), ["n4"]);
  const all = holders(0.75, 750, 750, 750, 950);
  all[3].hints = { n1: 200 };
  deepEqual(lagging(all), ["n1"]);
  match(lagWarnings(all[0], all)[0].text, /others keep 200 hints for it/);
});

Deno.test("keys that are on the move make no member lag, and hide none that does", () => {
  const during = (keys, shares, still = []) =>
    lagging(keys.map((keys, i) => (
      { id: `n${i + 1}`, keys, share: shares[i], hints: {}, movesKeys: !still.includes(i) }
    )));
  const lateInLeave = [1, 1, 0.75, 0.25];
  deepEqual(during([16_000, 16_000, 12_000, 12_000], lateInLeave), []);
  deepEqual(during([16_000, 11_000, 12_000, 12_000], lateInLeave), ["n2"]);
  const even = [0.75, 0.75, 0.75, 0.75];
  deepEqual(during([16_000, 16_000, 12_000, 12_000], even), []);
  deepEqual(during([16_000, 16_000, 9_000, 12_000], even), ["n3"]);
  deepEqual(during([16_000, 16_000, 16_000, 12_000], even, [3]), []);
  deepEqual(during([16_000, 16_000, 16_000, 9_000], even, [3]), ["n4"]);
});

Deno.test("no member lags at any moment of a join or a leave, by what /status alone tells", () => {
  const keys = Array.from({ length: 2_000 }, (_, i) => `k${i}`);
  const puts = each("put", 100, {}, keys);
  const faults = [
    { kind: "join", atMs: 11_000, node: "s1" },
    { kind: "leave", atMs: 17_000, node: "n2" },
  ];
  const story = play({
    ...scenarioOf(3, { partitions: 32 }, faults, puts, each("get", 23_000)),
    spares: [{ id: "s1" }],
  });
  let holders = [];
  let misled = 0;
  for (let ms = 11_000; ms < 23_000; ms += 5) {
    const world = story.until(ms);
    const view = viewAt(world, world.machine(0).replica);
    holders = world.machines.filter(({ id }) => view.members.get(id)).map((
      { id, disk, replica },
    ) => ({
      id,
      keys: [...disk.keys()].length,
      hints: {},
      share: shareOf(view.ranges.filter(({ primaries }) => primaries.includes(id))),
      movesKeys: replica.movesKeys,
    }));
    deepEqual(lagging(holders), [], `${ms}`);
    misled += lagging(holders.map((each) => ({ ...each, movesKeys: false }))).length;
  }
  deepEqual(holders.map(({ movesKeys }) => movesKeys), [false, false, false]);
  ok(misled > 0, "the shares that members own would have raised a warning");
});

Deno.test("no member lags because of how keys happen to fall", () => {
  const random = SeededRandom.from("lag");
  for (const [nodes, n] of [[2, 1], [4, 3], [5, 3], [12, 1]]) {
    for (let trial = 0; trial < 300; trial++) {
      const all = holders(n / nodes, ...Array(nodes).fill(0));
      for (let key = 0; key < 5 * trial; key++) {
        const first = Math.floor(random.float() * nodes);
        for (let copy = 0; copy < n; copy++) all[(first + copy) % nodes].keys++;
      }
      deepEqual(lagging(all), [], JSON.stringify(all));
    }
  }
});
