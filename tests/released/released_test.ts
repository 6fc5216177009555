import assert from "node:assert/strict";
import { OLDEST_RELEASE } from "../../lib/health/releases.ts";
import { FIXTURES, LATEST, RELEASES, shareOf } from "./released.ts";
import { storesOf } from "./released_data.ts";
import { readJson } from "./released_fixtures.ts";

Deno.test("releases: every recorded release is listed, and every listed one is recorded", () => {
  const recorded = [...Deno.readDirSync(FIXTURES)].map(({ name }) => name);
  assert.deepEqual(recorded.toSorted(), RELEASES.toSorted());
});

Deno.test("releases: test:long takes the oldest and the newest, and test:release the rest", () => {
  for (let count = 0; count <= RELEASES.length; count++) {
    const some = RELEASES.slice(0, count);
    assert.deepEqual(shareOf("long", some), count <= 2 ? some : [some[0], some.at(-1)]);
    assert.deepEqual(shareOf("release", some), some.slice(1, -1));
  }
  assert.ok(storesOf("long").includes(LATEST));
  assert.deepEqual([...storesOf("long"), ...storesOf("release")].toSorted(), RELEASES.toSorted());
});

Deno.test("releases: the oldest release that nodes accept is the last one", () => {
  assert.equal(OLDEST_RELEASE, readJson(FIXTURES, LATEST, "scenario.json").release);
});
