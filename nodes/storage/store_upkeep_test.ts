/** When the upkeep gives way to writes. The tests start each round, and hold commits, themselves. */
import assert from "node:assert/strict";
import { positionOf } from "../../lib/dynamo/ring/position.ts";
import { pagesOfFile } from "./disk/kv_vacuum.ts";
import type { KvStorage } from "./kv_storage.ts";
import { openStorage } from "./open_storage.ts";
import { FailingDisk } from "./testing/failing_disk.ts";
import { withFile } from "./testing/kv_files_under_test.ts";
import { put, recordFor } from "./testing/storage_under_test.ts";

const MIB = 1_048_576;
/** Deleted small values are garbage in the log, and large ones leave free pages in the file. */
const VALUE_BYTES = { compaction: 2_000, vacuum: 500_000 };
type Work = keyof typeof VALUE_BYTES;

class WastefulStore {
  readonly disk = new FailingDisk();
  isDiskFull = false;
  #store!: KvStorage;
  #keys = 0;

  constructor(readonly location: string, readonly work: Work) {}

  /** Opens a store that has `bytes` to free, and has had no write since it was opened. */
  async open(bytes: number): Promise<void> {
    const store = await this.#open();
    const value = "v".repeat(VALUE_BYTES[this.work]);
    const keys = Array.from({ length: bytes / value.length }, (_, i) => `deleted-${i}`);
    // Some records stay, so that the compaction has to copy them, and takes several commits.
    const kept = (key: string) => recordFor(`beside-${key}`, "k".repeat(200));
    await Promise.all(
      keys.flatMap((key) => [put(store, recordFor(key, value)), put(store, kept(key))]),
    );
    await Promise.all(keys.map((key) => store.delete(key, positionOf(key))));
    await store.close();
    this.#store = await this.#open();
  }

  async #open(): Promise<KvStorage> {
    const { location, disk: { openKv } } = this;
    const diskGauge = () => ({ total: 1e12, free: this.isDiskFull ? 0 : 1e12 });
    const store = await openStorage({ location, openKv, diskGauge }) as KvStorage;
    store.upkeep.stop();
    return store;
  }

  /** The bytes that are left to free, in whole MiB. */
  get wastedMib(): number {
    const bytes = this.work === "compaction"
      ? this.#store.upkeep.documents.table.records.deadBytes
      : pagesOfFile(this.location)?.freeBytes ?? NaN;
    return Math.floor(bytes / MIB);
  }

  round(): Promise<void> {
    return this.#store.upkeep.round();
  }

  /** Makes concurrent writes. They are deletes, which a full disk takes too. */
  async write(callers: number): Promise<void> {
    const keys = Array.from({ length: callers }, () => `key-${this.#keys++}`);
    await Promise.all(keys.map((key) => this.#store.delete(key, positionOf(key))));
  }

  /** Runs a round that begins while the commit of `callers` writes is still in progress. */
  async roundDuringCommit(callers: number): Promise<void> {
    const begun = Promise.withResolvers<void>();
    const released = Promise.withResolvers<void>();
    this.disk.onCommit = (commit) => {
      begun.resolve();
      return released.promise.then(commit);
    };
    const writes = this.write(callers);
    await begun.promise;
    const round = this.round();
    released.resolve();
    await Promise.all([writes, round]);
  }

  /** Runs a round, in which `callers` writes arrive whenever the upkeep has queued a step. */
  async roundWithArrivals(callers: number): Promise<void> {
    const { writer } = this.#store.upkeep.documents;
    const submit = writer.submit;
    const writes: Promise<void>[] = [];
    writer.submit = (address, ...parts) => {
      if (address === "v") writes.push(this.write(callers));
      return submit.call(writer, address, ...parts);
    };
    await this.round();
    writer.submit = submit;
    await Promise.all(writes);
  }

  close(): Promise<void> {
    return this.#store.close();
  }
}

function test(work: Work, name: string, body: (store: WastefulStore) => Promise<void>, mib = 6) {
  Deno.test(`upkeep: the ${work} ${name}`, () =>
    withFile(async (location) => {
      const store = new WastefulStore(location, work);
      await store.open((mib + 0.8) * MIB);
      try {
        assert.equal(store.wastedMib, mib);
        await body(store);
      } finally {
        await store.close();
      }
    }));
}

for (const work of ["compaction", "vacuum"] as const) {
  test(work, "waits while few commits carry many writes", async (store) => {
    for (let round = 0; round < 3; round++) {
      await store.write(64);
      await store.round();
    }
    assert.equal(store.wastedMib, 6);
    await store.round();
    assert.equal(store.wastedMib, 0);
  });

  test(work, "waits while a commit outlasts a round", async (store) => {
    for (const callers of [1, 64, 1]) await store.roundDuringCommit(callers);
    assert.equal(store.wastedMib, 6);
  });

  test(work, "ends when callers arrive, and goes on when they have left", async (store) => {
    await store.roundWithArrivals(64);
    await store.round();
    assert.ok(store.wastedMib >= 5, `${store.wastedMib} MiB are left`);
    await store.round();
    assert.equal(store.wastedMib, 0);
  });

  test(work, "goes on beside a trickle of writes", async (store) => {
    for (let round = 0; round < 100 && store.wastedMib > 0; round++) {
      await store.write(3);
      await store.roundWithArrivals(1);
    }
    assert.equal(store.wastedMib, 0);
  });

  test(work, "gives way to no write on a full disk", async (store) => {
    store.isDiskFull = true;
    await store.write(64);
    await store.roundWithArrivals(64);
    assert.equal(store.wastedMib, 0);
  });
}

test(
  "vacuum",
  "of a mostly free file waits for a queue, but not for every write",
  async (store) => {
    await store.roundDuringCommit(64);
    assert.equal(store.wastedMib, 16);
    await store.write(64);
    await store.round();
    assert.equal(store.wastedMib, 0);
  },
  16,
);
