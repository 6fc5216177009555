/**
 * The store against a model, with failed, lost and late commits, a full disk, crashes and reopening.
 * `STORAGE_SEEDS=FIRST-LAST` runs other seeds.
 */
import assert from "node:assert/strict";
import { hintChange } from "../../lib/dynamo/records/hints.ts";
import { positionOf } from "../../lib/dynamo/ring/position.ts";
import type { StoredRecord } from "../../lib/dynamo/types/records.ts";
import { SeededRandom } from "../../lib/random/seeded.ts";
import { KvStorage } from "./kv_storage.ts";
import { openStorage } from "./open_storage.ts";
import { StorageError } from "./storage.ts";
import { withFile } from "./testing/kv_files_under_test.ts";
import { get } from "./testing/storage_under_test.ts";
import { UnreliableDatabase } from "./testing/unreliable_database.ts";

const [FIRST_SEED = 1, LAST_SEED = FIRST_SEED] = (Deno.env.get("STORAGE_SEEDS") ?? "1-6").split("-")
  .map(Number);
const ROUNDS = 60;
const MIB = 1_048_576;
const ODD_KEYS = ["\0", "\ufeffa", "é".repeat(512), "__proto__"];
/**
 * The sizes of large values: mostly the smallest that gets its own chunk, and more rarely two
 * chunks or two commits.
 */
const LARGE_SIZES = [12_288, 12_288, 12_288, 65_537, 65_537, 524_289];
const CHUNK_BYTES = 65_536;
const SIBLINGS_MAX = 4;

Deno.test("storage: it agrees with a model, whatever becomes of its commits", async (t) => {
  const faults = new Set<string>();
  // Each seed is a step, so that its name shows the seed even if a broken invariant ends the whole
  // test.
  for (let seed = FIRST_SEED; seed <= LAST_SEED; seed++) {
    await t.step(`STORAGE_SEEDS=${seed}`, () =>
      withFile(async (location) => {
        const run = new ModelRun(location, SeededRandom.from(seed));
        await run.run();
        for (const fault of run.database.faults) faults.add(fault);
      }));
  }
  if (LAST_SEED > FIRST_SEED) assert.equal(faults.size, 6, "every fault has happened");
});

class ModelRun {
  readonly database: UnreliableDatabase;
  /** For each key, the records that it may have: several after a write that failed. */
  readonly #model: Map<string, (StoredRecord | null)[]>;
  readonly #keys: readonly string[];
  /** A small disk keeps little garbage, so that its log is compacted often. */
  readonly #disk: { total: number; free: number };
  readonly #cacheBytesMax: number;
  #store!: KvStorage;
  #stamp = 0;

  constructor(readonly location: string, readonly random: SeededRandom) {
    this.database = new UnreliableDatabase(random.child("faults"));
    const plainKeys = Array.from({ length: this.#pick([0, 12]) }, (_, i) => `k${i}`);
    this.#keys = [...ODD_KEYS, ...plainKeys];
    this.#model = new Map(this.#keys.map((key) => [key, [null]]));
    this.#disk = { total: this.#pick([MIB / 16, 16 * MIB]), free: Infinity };
    this.#cacheBytesMax = this.#pick([0, 3_000, 64 * MIB]);
  }

  async run(): Promise<void> {
    await this.#open();
    try {
      for (let round = 1; round <= ROUNDS; round++) {
        this.database.rate = this.#pick([0, 0.1, 0.3]);
        this.#disk.free = this.#chance(0.1) ? 0 : Infinity;
        await this.#round();
        if (this.database.hasCrashed || this.#chance(0.05) || round === ROUNDS) {
          await this.#reopen();
        }
      }
    } finally {
      await this.#store.close();
    }
  }

  async #open(): Promise<void> {
    const store = await openStorage({
      location: this.location,
      cacheBytesMax: this.#cacheBytesMax,
      openKv: this.database.openKv,
      diskGauge: () => this.#disk,
      onDamage: (reason) => assert.fail(reason),
    });
    assert.ok(store instanceof KvStorage);
    // Stop the upkeep's timer, so that only the seed decides when the upkeep runs.
    store.upkeep.stop();
    this.#store = store;
  }

  async #reopen(): Promise<void> {
    this.database.heal();
    if (!this.database.hasCrashed) {
      this.#disk.free = Infinity;
      await this.#store.upkeep.round();
      assert.equal(this.#store.failure, null, "a failure ends by itself");
      await this.#audit();
    }
    const { writes } = this.#store;
    await this.#store.close();
    await this.#open();
    assert.ok(this.#store.opening.writes >= writes, "the number of writes does not go down");
    const chunks = await Array.fromAsync(this.database.kv.list({ prefix: ["c"] }));
    const records = await this.#audit();
    assert.equal(chunks.length, chunksOf(records), "no chunk is left over");
  }

  /**
   * Reads some keys and changes them, as a replica does. A key whose write failed is used again.
   */
  async #round(): Promise<void> {
    const drawn = Array.from({ length: this.#pick([1, 3, 8]) }, () => this.#pick(this.#keys));
    const failed = this.#keys.filter((key) => this.#model.get(key)?.length !== 1);
    const keys = [...new Set([...drawn, ...failed])];
    // All reads end before the first draw for a write, so that their timing does not change the run.
    const olds = await Promise.all(keys.map((key) => get(this.#store, key)));
    await Promise.all([
      ...keys.map((key, i) => this.#change(key, olds[i] ?? null)),
      this.#chance(0.2) && this.#store.upkeep.round(),
    ]);
    const hinted = await this.#store.scanHints("n2", { limit: 1_000 });
    for (const [key, [record, ...others]] of this.#model) {
      if (others.length > 0) continue;
      const isListed = hinted.some((place) => place.key === key);
      assert.equal(isListed, record?.hintFor !== undefined, `the hint of ${Deno.inspect(key)}`);
    }
  }

  async #change(key: string, old: StoredRecord | null): Promise<void> {
    this.#check(key, old);
    const next = this.#chance(0.2) ? null : this.#successorOf(key, old);
    const none = { key, siblings: [] };
    const hints = hintChange(old ?? none, next ?? none, []) ?? undefined;
    try {
      if (next === null) await this.#store.delete(key, positionOf(key), hints);
      else await this.#store.store(next, positionOf(key), hints);
      this.#model.set(key, [next]);
    } catch (error) {
      assert.ok(error instanceof StorageError && /^(full|io)$/.test(error.code), error as Error);
      if (error.code === "io") this.#model.get(key)?.push(next);
    }
  }

  #successorOf(key: string, old: StoredRecord | null): StoredRecord {
    const stampUs = ++this.#stamp;
    const size = this.#chance(0.2) ? this.#pick(LARGE_SIZES) : this.#pick([0, 100, 3_000]);
    const value = this.#chance(0.2) ? null : new Uint8Array(size).fill(stampUs).toBase64();
    const kept = (old?.siblings ?? []).filter(() => this.#chance(0.6)).slice(1 - SIBLINGS_MAX);
    const added = { value, contentType: "a/b", dot: ["n1", stampUs], clock: [], stampUs } as const;
    const hint = this.#chance(0.4) ? { hintFor: [{ node: "n2", since: 1 }] } : {};
    return { key, siblings: [...kept, added], actor: "n1", ...hint };
  }

  /** Compares disk, memory, hint index and model. Returns the records. */
  async #audit(): Promise<StoredRecord[]> {
    const page = await this.#store.scan({ limit: 1_000, bytesMax: Infinity, fromDisk: true });
    assert.deepEqual(page.unreadable, []);
    const records = page.records.map(({ record }) => record);
    for (const key of this.#keys) {
      const onDisk = records.find((record) => record.key === key) ?? null;
      this.#check(key, onDisk);
      this.#model.set(key, [onDisk]);
      this.#check(key, await get(this.#store, key));
    }
    const hinted = records.filter(({ hintFor }) => hintFor !== undefined).map(({ key }) => key);
    const listed = await this.#store.scanHints("n2", { limit: 1_000 });
    assert.deepEqual(listed.map(({ key }) => key), hinted);
    assert.equal(this.#store.stats().hints, hinted.length);
    return records;
  }

  #check(key: string, found: StoredRecord | null): void {
    const allowed = this.#model.get(key) ?? [];
    const match = allowed.find((record) => stampsOf(record) === stampsOf(found));
    const expected = allowed.map(stampsOf).join(" or ");
    assert.ok(
      match !== undefined,
      `${Deno.inspect(key)} has ${stampsOf(found)}, and should have ${expected}`,
    );
    assert.deepEqual(found, match);
  }

  #pick<T>(choices: readonly T[]): T {
    return choices[this.random.uint32() % choices.length] as T;
  }

  #chance(share: number): boolean {
    return this.random.float() < share;
  }
}

function stampsOf(record: StoredRecord | null): string {
  return record?.siblings.map(({ stampUs }) => stampUs).join() ?? "no record";
}

function chunksOf(records: readonly StoredRecord[]): number {
  return records.flatMap(({ siblings }) => siblings)
    .map(({ value }) => Uint8Array.fromBase64(value ?? "").length)
    .filter((size) => LARGE_SIZES.includes(size))
    .reduce((sum, size) => sum + Math.ceil(size / CHUNK_BYTES), 0);
}
