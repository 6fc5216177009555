import { deepEqual, match } from "node:assert/strict";
import { SeededRandom } from "../../lib/random/seeded.ts";
import { holdersOf, lagWarnings } from "./member_warnings.ts";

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
  // Each range has 4,000 keys, and starts at the name of the member that does not own it.
  const during = (keys, owners, leaving, states = {}) => {
    const ranges = owners.map((each, i) => (
      { start: `n${i + 1}`, share: 0.25, primaries: [...each].map((digit) => `n${digit}`) }
    ));
    const statuses = keys.map((keys, i) => ({ id: `n${i + 1}`, keys, hints: {} }));
    return lagging(holdersOf(statuses, ranges, leaving, new Map(Object.entries(states))));
  };
  const lateInLeave = ["123", "123", "124", "123"];
  deepEqual(during([16_000, 16_000, 12_000, 12_000], lateInLeave, ["n4"]), []);
  deepEqual(during([16_000, 11_000, 12_000, 12_000], lateInLeave, ["n4"]), ["n2"]);
  const even = ["234", "134", "124", "123"];
  const receives = (to) => ({ moves: [{ to, start: to }], orphanedReplicas: false });
  const states = { n1: receives("n1"), n2: receives("n2"), n3: receives("n3") };
  for (const known of [states, {}]) {
    deepEqual(during([16_000, 16_000, 12_000, 12_000], even, ["n4"], known), []);
    deepEqual(during([16_000, 16_000, 9_000, 12_000], even, ["n4"], known), ["n3"]);
  }
  const keeps = { moves: [], orphanedReplicas: true };
  const afterJoin = { n1: keeps, n2: keeps, n3: keeps };
  deepEqual(during([16_000, 16_000, 16_000, 12_000], even, [], afterJoin), []);
  deepEqual(during([16_000, 16_000, 16_000, 9_000], even, [], afterJoin), ["n4"]);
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
