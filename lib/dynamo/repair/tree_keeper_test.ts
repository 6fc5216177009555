/** Tests that the Merkle trees stay correct, and that only newly owned ranges are read again. */
import assert from "node:assert/strict";
import { SeededRandom } from "../../random/seeded.ts";
import { PlaceIndex } from "../../simulation/world/place_index.ts";
import { Outbox } from "../outbox.ts";
import { joinRing, makeInitialRing } from "../ring/initial_ring.ts";
import { positionOf } from "../ring/position.ts";
import { Ring } from "../ring/ring.ts";
import type { Effect } from "../types/events.ts";
import type { Observation } from "../types/observations.ts";
import type { StoredRecord } from "../types/records.ts";
import { MerkleTree, recordDigest } from "./merkle.ts";
import { TreeKeeper } from "./tree_keeper.ts";
import { KNOBS } from "../types/knobs.ts";

const PLAN = { partitioning: "equal-partitions", partitions: 16, tokensPerNode: 4, n: 2 } as const;
const MEMBERS = ["n1", "n2", "n3"].map((id) => ({ id, weight: 1 }));

const initial = makeInitialRing(MEMBERS, PLAN, SeededRandom.from(3));
const before = new Ring(initial, PLAN.n);
const joined = joinRing(initial, { id: "n4", weight: 1 }, 4, SeededRandom.from(4));
const after = new Ring(joined, PLAN.n);

function record(key: string, counter = 1): StoredRecord {
  const sibling = {
    dot: ["a", counter] as const,
    clock: [],
    stampUs: 0,
    value: "",
    contentType: "",
  };
  return { key, siblings: [sibling] };
}

/** A fake disk that holds records and answers the scans of a `TreeKeeper`. */
class Disk {
  readonly records = new Map<string, StoredRecord>();
  readonly out = new Outbox();
  readonly scanned: string[] = [];
  /** The end position of each scan that had one. */
  readonly ends: string[] = [];
  scansPastCaches = 0;
  /** The most records that the fake disk returns in one page. */
  pageMax = Infinity;
  readonly observed: Observation[] = [];
  private readonly effects: Effect[] = [];

  constructor(readonly keeper: TreeKeeper) {
    this.out.open(0, this.effects);
    for (let i = 0; i < 300; i++) this.records.set(`key-${i}`, record(`key-${i}`));
  }

  /** Writes a record and informs the tree keeper. */
  store(key: string, counter: number): void {
    const now = record(key, counter);
    this.keeper.onChange(key, this.records.get(key)?.siblings ?? [], now.siblings);
    this.records.set(key, now);
  }

  /**
   * Answers all scans. `meanwhile` runs after the disk was read, but before the keeper gets the
   * answer.
   */
  answerScans(meanwhile: () => void = () => {}): void {
    for (let effect = this.effects.shift(); effect !== undefined; effect = this.effects.shift()) {
      if (effect.kind === "emit") this.observed.push(effect.observation);
      if (effect.kind !== "scan") continue;
      const { id, from, to } = effect;
      this.scanned.push(from === undefined ? "all" : from);
      if (to !== undefined) this.ends.push(to);
      if (effect.fromDisk === true) this.scansPastCaches++;
      const all = [...this.records.keys()].map((key) => ({ key, position: positionOf(key) }));
      const limit = Math.min(effect.limit, this.pageMax);
      const { places, next } = new PlaceIndex(all).page({ ...effect, limit });
      const found = places.map(({ key }) => this.records.get(key) as StoredRecord);
      meanwhile();
      this.keeper.onScanned(id, found, next, this.out);
    }
  }

  /** Fails all pending scans. */
  failScans(): void {
    for (const effect of this.effects.splice(0)) {
      if (effect.kind === "scan") this.keeper.onScanFailed(effect.id);
    }
  }

  /** Returns the correct root of each range, or undefined for a range that `self` does not own. */
  rootsOf(ring: Ring, self: string): (string | undefined)[] {
    return Array.from({ length: ring.rangeCount }, (_, range) => {
      if (!ring.primaries(range).includes(self)) return undefined;
      const tree = new MerkleTree(ring.range(range));
      for (const { key, siblings } of this.records.values()) {
        const position = positionOf(key);
        if (ring.rangeAt(position) === range) tree.toggle(position, recordDigest(key, siblings));
      }
      return tree.root();
    });
  }

  roots(ring: Ring): (string | undefined)[] {
    return Array.from(
      { length: ring.rangeCount },
      (_, range) => this.keeper.tree(ring.grid, range)?.root(),
    );
  }
}

function built(self: string): Disk {
  const disk = new Disk(new TreeKeeper(before, self, KNOBS.pageRecords));
  disk.keeper.start(disk.out);
  disk.answerScans();
  assert.ok(disk.keeper.ready);
  assert.deepEqual(disk.roots(before), disk.rootsOf(before, self));
  disk.scanned.length = 0;
  return disk;
}

Deno.test("trees: a node that lost ranges keeps the trees of the others without reading its disk", () => {
  const disk = built("n1");
  assert.ok(disk.keeper.ranges.some((range) => !after.primaries(range).includes("n1")));
  disk.keeper.onRing(before, after);
  assert.ok(disk.keeper.ready);
  disk.keeper.resume(disk.out);
  disk.answerScans();
  assert.deepEqual(disk.scanned, []);
  assert.deepEqual(disk.roots(after), disk.rootsOf(after, "n1"));
  assert.ok(!Object.values(disk.keeper).includes(before), "the former ring leaves the memory");
});

Deno.test("trees: each newly owned range is read once, before any exchange of it", () => {
  const disk = built("n4");
  assert.deepEqual(disk.keeper.ranges, []);
  disk.keeper.onRing(before, after);
  assert.equal(disk.keeper.ready, false);
  disk.store("key-1", 2);
  const dirty = [...disk.records.keys()]
    .find((key) => after.primariesOfKey(key).includes("n4")) as string;
  disk.keeper.onUnknownChange(dirty);
  // Further calls of `resume` must not begin a second scan while the first one is running.
  for (let looks = 0; looks < 3; looks++) disk.keeper.resume(disk.out);
  disk.answerScans();
  assert.ok(disk.keeper.ready);
  const gained = disk.keeper.ranges.map((range) => after.range(range).start);
  assert.ok(gained.length > 0);
  const [leaf, ...others] = disk.scanned.splice(gained.length);
  assert.deepEqual(disk.scanned, gained);
  assert.ok(leaf !== undefined && others.length === 0, "and then the dirty leaf");
  assert.deepEqual(disk.roots(after), disk.rootsOf(after, "n4"));
});

Deno.test("trees: writes during the scan of a newly owned range are included in its tree", () => {
  const disk = built("n4");
  disk.keeper.onRing(before, after);
  let counter = 2;
  const keys = [...disk.records.keys()];
  disk.keeper.resume(disk.out);
  // Writes during the first scans make some leaves uncertain, so these are read again.
  disk.answerScans(() => {
    if (counter < 6) { for (const key of keys) disk.store(key, counter); }
    counter++;
  });
  disk.keeper.resume(disk.out);
  disk.answerScans();
  assert.ok(disk.keeper.ready);
  assert.deepEqual(disk.roots(after), disk.rootsOf(after, "n4"));
});

Deno.test("trees: a range that is lost during its scan has no tree", () => {
  const disk = built("n4");
  disk.keeper.onRing(before, after);
  disk.keeper.resume(disk.out);
  disk.keeper.onRing(after, before);
  disk.answerScans();
  assert.ok(disk.keeper.ready);
  assert.deepEqual(disk.keeper.ranges, []);
  disk.keeper.onRing(before, after);
  disk.keeper.resume(disk.out);
  disk.answerScans();
  assert.deepEqual(disk.roots(after), disk.rootsOf(after, "n4"));
});

Deno.test("trees: where the ring is cut anew, all trees are built again", () => {
  const plan = { ...PLAN, partitions: 32 };
  const finer = new Ring(makeInitialRing(MEMBERS, plan, SeededRandom.from(3)), PLAN.n);
  const half = new Disk(new TreeKeeper(before, "n1", KNOBS.pageRecords));
  half.keeper.start(half.out);
  for (const disk of [half, built("n1")]) {
    const keys = [...disk.records.keys()];
    for (const key of keys.slice(0, 100)) disk.store(key, 2);
    for (const key of keys) disk.keeper.onUnknownChange(key);
    disk.keeper.onRing(before, finer);
    assert.equal(disk.keeper.isFor(finer.grid), false, "rings change in bursts");
    disk.keeper.resume(disk.out);
    assert.deepEqual([disk.keeper.isFor(finer.grid), disk.keeper.ready], [true, false]);
    for (const key of keys.slice(50, 150)) disk.store(key, 3);
    disk.answerScans();
    assert.ok(disk.keeper.isSure);
    assert.deepEqual(disk.roots(finer), disk.rootsOf(finer, "n1"));
  }
});

Deno.test("trees: a failed scan of a newly owned range is repeated", () => {
  const disk = built("n4");
  disk.keeper.onRing(before, after);
  disk.keeper.resume(disk.out);
  disk.failScans();
  assert.equal(disk.keeper.ready, false);
  disk.keeper.resume(disk.out);
  disk.answerScans();
  assert.ok(disk.keeper.ready);
  assert.deepEqual(disk.roots(after), disk.rootsOf(after, "n4"));
});

Deno.test("trees: the scrub and dirty leaves are read past every cache", () => {
  const disk = built("n1");
  const { scanned: { length: read } } = disk;
  assert.equal(disk.scansPastCaches, 0);
  assert.ok(disk.keeper.scrub(disk.out));
  disk.answerScans();
  const own = [...disk.records.keys()]
    .find((key) => before.primariesOfKey(key).includes("n1")) as string;
  assert.equal(disk.keeper.isSure, true);
  disk.keeper.onUnknownChange(own);
  assert.equal(disk.keeper.isSure, false);
  disk.keeper.resume(disk.out);
  assert.equal(disk.keeper.isSure, false, "it is being read");
  disk.answerScans();
  assert.equal(disk.keeper.isSure, true);
  assert.deepEqual([disk.scanned.length - read, disk.scansPastCaches], [2, 2]);
});

Deno.test("trees: a dirty leaf that could not be read is read again", () => {
  const disk = built("n1");
  const own = [...disk.records.keys()]
    .find((key) => before.primariesOfKey(key).includes("n1")) as string;
  disk.records.delete(own);
  disk.keeper.onUnknownChange(own);
  disk.keeper.resume(disk.out);
  disk.failScans();
  disk.keeper.resume(disk.out);
  disk.answerScans();
  assert.deepEqual(disk.roots(before), disk.rootsOf(before, "n1"));
});

Deno.test("trees: writes before and behind the first scan are entered once, page after page", () => {
  const disk = new Disk(new TreeKeeper(before, "n1", KNOBS.pageRecords));
  const out = new Outbox();
  const effects: Effect[] = [];
  out.open(0, effects);
  disk.keeper.start(out);
  const all = () =>
    [...disk.records.values()].map((each) => ({ ...each, position: positionOf(each.key) }))
      .toSorted((a, b) => a.position < b.position ? -1 : 1);
  let after = "";
  let counter = 2;
  for (let scan = effects.shift(); scan?.kind === "scan"; scan = effects.shift()) {
    assert.equal(scan.after?.position ?? "", after);
    const page = all().filter(({ position }) => position > after).slice(0, 40);
    // Change keys before, in and after the page that is being read, and add a new key.
    for (const [i, { key }] of all().entries()) if (i % 7 === 0) disk.store(key, counter);
    disk.store(`new-${counter++}`, 1);
    const last = page.length < 40 ? null : page.at(-1) ?? null;
    after = last?.position ?? "";
    const next = last === null ? null : { key: last.key, position: last.position };
    disk.keeper.onScanned(scan.id, page, next, out);
  }
  assert.ok(counter > 6 && disk.keeper.ready);
  assert.deepEqual(disk.roots(before), disk.rootsOf(before, "n1"));
});

Deno.test("trees: the scrub reads one owned range after the other, and begins anew after the last", () => {
  const disk = built("n1");
  const starts = disk.keeper.ranges.map((range) => before.range(range).start);
  for (let i = 0; i < starts.length + 2; i++) {
    assert.equal(disk.keeper.scrub(disk.out), true);
    assert.equal(disk.keeper.scrub(disk.out), false, "one at a time");
    disk.answerScans();
  }
  assert.deepEqual(disk.scanned, [...starts, ...starts.slice(0, 2)]);
  const ends = disk.keeper.ranges.map((range) => before.range(range).end);
  assert.deepEqual(disk.ends.slice(0, ends.length), ends);
});

Deno.test("trees: the scrub says how many leaves were wrong, and nothing of a range that is right", () => {
  const disk = built("n1");
  disk.pageMax = 5;
  const scrub = () => {
    for (const _ of disk.keeper.ranges) {
      disk.keeper.scrub(disk.out);
      disk.answerScans();
    }
    return disk.observed.splice(0);
  };
  assert.deepEqual(scrub(), []);
  const lost = [...disk.records.keys()].find((key) => before.primariesOfKey(key).includes("n1"));
  disk.records.delete(lost ?? "");
  assert.deepEqual(scrub(), [{ type: "scrub", range: before.rangeOfKey(lost ?? ""), wrong: 1 }]);
  assert.deepEqual(scrub(), []);
});

Deno.test("trees: what is dirty in a range that has gone is not read any more", () => {
  const disk = built("n1");
  const lost = [...disk.records.keys()].find((key) =>
    before.primariesOfKey(key).includes("n1") && !after.primariesOfKey(key).includes("n1")
  ) as string;
  disk.keeper.onUnknownChange(lost);
  disk.keeper.onRing(before, after);
  disk.keeper.resume(disk.out);
  disk.answerScans();
  assert.deepEqual([disk.scanned, disk.keeper.isSure], [[], true]);
});

Deno.test("trees: a node that owns nothing has nothing to scrub", () => {
  assert.equal(built("n4").keeper.scrub(new Outbox()), false);
});

Deno.test("trees: a turn of the scrub that finds a leaf being reread goes before the next leaf", () => {
  const disk = built("n1");
  const { keeper } = disk;
  keeper.markDirty(keeper.ranges[1] as number, [1, 2, 3]);
  keeper.resume(disk.out);
  keeper.scrub(disk.out);
  disk.answerScans();
  assert.equal(disk.scanned.length, 4);
  assert.equal(disk.scanned[1], before.range(keeper.ranges[0] as number).start);
});

Deno.test("trees: a pass of the scrub counts only if it has read every range", () => {
  const disk = built("n1");
  const { keeper } = disk;
  const pass = (failing = -1) => {
    for (const i of keeper.ranges.keys()) {
      assert.equal(keeper.scrubbedAt, null);
      keeper.scrub(disk.out);
      if (i === failing) disk.failScans();
      else disk.answerScans();
    }
  };
  pass(1);
  assert.deepEqual([keeper.scrubbedAt, keeper.hasScrubFailed], [null, true]);
  pass();
  assert.deepEqual([keeper.scrubbedAt, keeper.hasScrubFailed], [0, false]);
});
