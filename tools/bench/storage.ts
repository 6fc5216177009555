/**
 * Measures one node's storage, without network or protocol. It stores 100-byte values, first under
 * new keys and then under random ones with several levels of concurrency, and then measures loads
 * and memory. With `--sizes`, it measures stores and loads for each of these value sizes instead.
 *
 *     deno run -A tools/bench/storage.ts [--keys 100000] [--seconds 3] [--dir DIR] [--sizes 100,13000]
 *
 * Concurrency matters because of group commit: stores that are in flight together can share a
 * commit.
 */
import process from "node:process";
import { parseArgs } from "node:util";
import { positionOf } from "../../lib/dynamo/ring/position.ts";
import type { StoredRecord } from "../../lib/dynamo/types/records.ts";
import { formatBytes } from "../../lib/text/format.ts";
import { openStorage } from "../../nodes/storage/open_storage.ts";
import type { RecordStore } from "../../nodes/storage/storage.ts";

const VALUE = new Uint8Array(100).fill(120).toBase64();

function recordFor(key: string, counter: number, value = VALUE): StoredRecord {
  return {
    key,
    siblings: [{
      value,
      contentType: "application/octet-stream",
      dot: ["n1.k3j9x0ab.1", counter],
      clock: counter === 1 ? [] : [["n1.k3j9x0ab.1", counter - 1]],
      stampUs: 1_700_000_000_000_000 + counter,
    }],
    actor: "n1.k3j9x0ab.1",
  };
}

/** Keeps `inFlight` calls in flight until `more` returns false. Returns calls per second. */
async function rate(inFlight: number, more: () => boolean, call: () => Promise<unknown>) {
  let calls = 0;
  const startedAt = performance.now();
  await Promise.all(Array.from({ length: inFlight }, async () => {
    while (more()) {
      await call();
      calls++;
    }
  }));
  return Math.round(calls / (performance.now() - startedAt) * 1_000);
}

async function benchStores(store: RecordStore, keys: number, seconds: number): Promise<void> {
  let next = 0;
  const filled = await rate(64, () => next < keys, () => {
    const key = `key-${next++}`;
    return store.store(recordFor(key, 1), positionOf(key));
  });
  console.log(`new keys, up to ${keys}: ${filled} stores/s, 64 in flight`);
  for (const inFlight of [1, 10, 64, 256]) {
    const before = store.stats();
    const cpu = process.cpuUsage();
    const until = performance.now() + seconds * 1_000;
    const stores = await rate(inFlight, () => performance.now() < until, () => {
      const key = `key-${Math.floor(Math.random() * keys)}`;
      return store.store(recordFor(key, 2), positionOf(key));
    });
    const { commits, writes } = store.stats();
    const written = writes - before.writes;
    const batch = written / (commits - before.commits);
    const { user, system } = process.cpuUsage(cpu);
    const cpuEach = (user + system) / written;
    console.log(
      `${inFlight} in flight: ${stores} stores/s, ${batch.toFixed(1)} a commit, ` +
        `${cpuEach.toFixed(0)} µs of CPU time each`,
    );
  }
}

async function benchLoads(store: RecordStore, keys: number, seconds: number): Promise<void> {
  const loads = async (what: string, keyOf: () => string) => {
    const until = performance.now() + seconds * 1_000;
    const loads = await rate(64, () => performance.now() < until, () => {
      const key = keyOf();
      return store.load(key, positionOf(key));
    });
    console.log(`${what}: ${loads} loads/s`);
  };
  await loads("absent keys", () => `absent-${Math.floor(Math.random() * keys)}`);
  await loads("hot keys", () => `key-${Math.floor(Math.random() * 100)}`);
  await loads("any key", () => `key-${Math.floor(Math.random() * keys)}`);
  const startedAt = performance.now();
  for (let after = null, done = false; !done;) {
    const page = await store.scan(after === null ? { limit: 500 } : { limit: 500, after });
    after = page.next;
    done = after === null;
  }
  const scanned = keys / (performance.now() - startedAt) * 1_000;
  console.log(`scan: ${Math.round(scanned)} records/s`);
}

/**
 * Measures overwrites of values of one size, on about 16 MB of data, and then loads from a store
 * without a cache.
 */
async function benchSize(location: string, bytes: number, seconds: number): Promise<void> {
  const value = new Uint8Array(bytes).fill(120).toBase64();
  const keys = Math.max(64, Math.min(10_000, Math.floor(16e6 / bytes)));
  let next = 0;
  const timed = (inFlight: number, call: (key: string) => Promise<unknown>) => {
    const until = performance.now() + seconds * 1_000;
    return rate(inFlight, () => performance.now() < until, () => call(`key-${next++ % keys}`));
  };
  let store = await openStorage({ location });
  const put = (key: string) => store.store(recordFor(key, 1, value), positionOf(key));
  await rate(64, () => next < keys, () => put(`key-${next++}`));
  const stores = [await timed(1, put), await timed(64, put)];
  await store.close();
  store = await openStorage({ location, cacheBytesMax: 0 });
  const loads = await timed(64, (key) => store.load(key, positionOf(key)));
  await store.close();
  console.log(
    `${bytes} bytes: ${stores.join(" and ")} stores/s with 1 and 64 in flight, ` +
      `${loads} loads/s from the disk`,
  );
}

function memory(): string {
  const { rss, heapUsed } = Deno.memoryUsage();
  return `${formatBytes(rss)} resident, ${formatBytes(heapUsed)} of heap`;
}

async function benchSmallValues(location: string, keys: number, seconds: number): Promise<void> {
  let store = await openStorage({ location, report: console.error });
  await benchStores(store, keys, seconds);
  console.log(`with ${keys} keys: ${memory()}`);
  const closingAt = performance.now();
  await store.close();
  const openingAt = performance.now();
  store = await openStorage({ location, report: console.error });
  const closeMs = Math.round(openingAt - closingAt);
  const openMs = Math.round(performance.now() - openingAt);
  console.log(
    `closed in ${closeMs} ms, opened in ${openMs} ms, ${store.count()} keys, ` +
      `${formatBytes(store.stats().bytesOnDisk ?? 0)} on disk`,
  );
  await benchLoads(store, keys, seconds);
  console.log(`at the end: ${memory()}`);
  await store.close();
}

if (import.meta.main) {
  const { values } = parseArgs({
    options: {
      keys: { type: "string", default: "100000" },
      seconds: { type: "string", default: "3" },
      dir: { type: "string" },
      sizes: { type: "string" },
    },
  });
  const seconds = Number(values.seconds);
  const directory = await Deno.makeTempDir(values.dir === undefined ? {} : { dir: values.dir });
  if (values.sizes === undefined) {
    await benchSmallValues(`${directory}/node.sqlite3`, Number(values.keys), seconds);
  }
  for (const [i, bytes] of (values.sizes?.split(",") ?? []).entries()) {
    await benchSize(`${directory}/${i}.sqlite3`, Number(bytes), seconds);
  }
  await Deno.remove(directory, { recursive: true });
}
