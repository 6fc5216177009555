import assert from "node:assert/strict";
import { positionOf } from "../../dynamo/ring/position.ts";
import { SeededRandom } from "../../random/seeded.ts";
import { PlaceIndex } from "./place_index.ts";

/** Returns the place of the i-th key. Each position is shared by two keys. */
const placeOf = (i) => ({ key: `k${i}`, position: positionOf(`${i >> 1}`) });

function scanned(index, scan) {
  const all = [];
  for (let after = null;;) {
    const { places, next } = index.page({ ...scan, after });
    all.push(...places);
    assert.ok(after === null || places.length > 0, "no page is announced in vain");
    if (next === null) return all;
    assert.equal(places.length, scan.limit);
    after = next;
  }
}

Deno.test("place index: pages give a range clockwise, while places come and go", () => {
  const random = SeededRandom.from("places");
  const draw = () => placeOf(random.uint32() % 3_000);
  const end = () => random.float() < 0.2 ? undefined : draw().position;
  const [index, model] = [new PlaceIndex(), new Map()];
  for (let round = 0; round < 80; round++) {
    for (let i = 0; i < (round < 40 ? 100 : 800); i++) {
      const place = draw();
      const adds = round < 40 && random.float() < 0.9;
      index[adds ? "add" : "delete"](place);
      model[adds ? "set" : "delete"](place.position + place.key, place);
    }
    index.clone().add(draw());
    const sorted = [...model.keys()].sort().map((name) => model.get(name));
    const from = end();
    const to = round % 5 === 0 ? from : end();
    const tail = sorted.filter(({ position }) => position >= (from ?? ""));
    const until = (some) => some.filter(({ position }) => position < (to ?? "g"));
    const expected = to <= from ? [...tail, ...until(sorted)] : until(tail);
    assert.deepEqual(scanned(index, { from, to, limit: [1, 7, 700][round % 3] }), expected);
    assert.equal(index.size, model.size);
  }
});

Deno.test("place index: a page and a change look at few of the places", () => {
  let looks = 0;
  const watched = (place) => new Proxy(place, { get: (_, name) => (looks++, place[name]) });
  const index = new PlaceIndex(Array.from({ length: 5_000 }, (_, i) => watched(placeOf(i))));
  looks = 0;
  index.delete(placeOf(7));
  index.add(placeOf(7));
  assert.equal(index.page({ after: placeOf(9), limit: 10 }).places.length, 10);
  assert.ok(looks < 100, `${looks}`);
});
