/** Tests the census against a disk whose pages race with its changes. */
import assert from "node:assert/strict";
import { SeededRandom } from "../../random/seeded.ts";
import { PlaceIndex } from "../../simulation/world/place_index.ts";
import type { Due } from "../due.ts";
import { Outbox } from "../outbox.ts";
import { positionOf } from "../ring/position.ts";
import { clusterConfig } from "../types/config.ts";
import { KNOBS } from "../types/knobs.ts";
import { below } from "../types/random.ts";
import type { KeyPlace } from "../types/records.ts";
import { Deadlines } from "../util/deadlines.ts";
import type { Siblings } from "../versions/versions.ts";
import { Census } from "./census.ts";

const KEYS = Array.from({ length: 12 }, (_, i) => `key-${i}`);

function version(value: string | null, second: number): Siblings[number] {
  return { dot: ["a", 1], clock: [], stampUs: second * 1e6, value, contentType: "" };
}

/** Each store reaches the disk at one step, and is reported at a later one. So does each page. */
function race(seed: number): void {
  const random = SeededRandom.from(seed);
  const draw = (): Siblings =>
    Array.from(
      { length: below(random, 3) },
      () => version(below(random, 3) === 0 ? "v" : null, below(random, 5)),
    );
  const disk = new Map(KEYS.map((key) => [key, draw()]));
  const storing = new Map<string, Siblings>();
  const census = new Census({
    config: clusterConfig({}),
    knobs: KNOBS,
    out: new Outbox(),
    deadlines: new Deadlines<Due>(),
    records: { beingStored: () => storing },
  });
  census.start(true);
  const read = (after: KeyPlace | null) => {
    const present = KEYS.filter((key) => disk.get(key)?.length);
    const index = new PlaceIndex(present.map((key) => ({ key, position: positionOf(key) })));
    const { places, next } = index.page({ after, limit: 3 });
    const records = places.map(({ key }) => ({ key, siblings: disk.get(key) ?? [] }));
    return { kind: "scanned", id: 1, records, next } as const;
  };
  const report = (key: string): void => {
    const before = storing.get(key) ?? [];
    storing.delete(key);
    census.onCommitted(key, before, disk.get(key) ?? []);
  };
  const changeSome = (): void => {
    for (const key of [...KEYS, ...KEYS].filter(() => below(random, 3) === 0)) {
      if (storing.has(key)) report(key);
      else {
        storing.set(key, disk.get(key) ?? []);
        disk.set(key, draw());
      }
    }
  };
  for (let after: KeyPlace | null = null;;) {
    assert.equal(census.counts, null);
    changeSome();
    const page = read(after);
    changeSome();
    census.onScanned("trees", page);
    if (page.next === null) break;
    // The scan for the trees begins anew when the ranges change.
    after = below(random, 6) === 0 ? null : page.next;
  }
  changeSome();
  for (const key of [...storing.keys()]) report(key);
  const all = [...disk.values()].filter(({ length }) => length > 0);
  const stamps = all.filter((each) => each.every(({ value }) => value === null))
    .map((each) => Math.max(...each.map(({ stampUs }) => stampUs)));
  assert.deepEqual(census.counts, {
    live: all.length - stamps.length,
    deleted: stamps.length,
    oldestDeleteAt: stamps.length === 0 ? null : Math.min(...stamps),
  }, `seed ${seed}`);
}

Deno.test("census: each key counts once, however the scan and the changes interleave", () => {
  for (let seed = 1; seed <= 500; seed++) race(seed);
});
