import { deepEqual, match } from "node:assert/strict";
import { SeededRandom } from "../../lib/random/seeded.ts";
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
