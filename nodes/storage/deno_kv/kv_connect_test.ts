/** A store behind a KV Connect URL, whose service falls silent or has versionstamps of its own. */
import assert from "node:assert/strict";
import { crc32 } from "node:zlib";
import { until } from "../../../tests/support/until.ts";
import { MARK_KEY, readMark, writeMark } from "../log/commit_mark.ts";
import { openStorage } from "../open_storage.ts";
import { inDatabase, onFile } from "../testing/kv_files_under_test.ts";
import { get, put, recordFor, withCode } from "../testing/storage_under_test.ts";

const location = "http://127.0.0.1:1";

/**
 * A fake KV Connect service, backed by a file. As with Deno's client, a call waits for as long as
 * the service is down.
 */
class Service {
  #up = Promise.withResolvers<void>();
  #isDown = false;

  /** `prefix` replaces the first digits of each versionstamp. */
  constructor(readonly path: string, readonly prefix = "00") {}

  goDown(): void {
    this.#isDown = true;
  }

  comeBack(): void {
    this.#isDown = false;
    this.#up.resolve();
  }

  readonly openKv = async (): Promise<Deno.Kv> => {
    const kv = await Deno.openKv(this.path);
    const get = (key: Deno.KvKey) => this.#call(() => kv.get(key));
    const atomic = () => {
      const operation = kv.atomic();
      const [check, commit] = [operation.check.bind(operation), operation.commit.bind(operation)];
      return Object.assign(operation, {
        check: ({ key, versionstamp }: Deno.AtomicCheck) =>
          check({ key, versionstamp: versionstamp && `00${versionstamp.slice(2)}` }),
        commit: () => this.#call(commit),
      });
    };
    return new Proxy(kv, {
      get: (_, name) =>
        name === "get" ? get : name === "atomic" ? atomic : Reflect.get(kv, name)?.bind(kv),
    });
  };

  async #call<T extends object>(call: () => Promise<T>): Promise<T> {
    if (this.#isDown) await this.#up.promise;
    const answer = await call();
    return "versionstamp" in answer && typeof answer.versionstamp === "string"
      ? { ...answer, versionstamp: this.prefix + answer.versionstamp.slice(2) }
      : answer;
  }
}

onFile.test("KV Connect: a silent service shows as a failure, and writes go on when it is back", async (path) => {
  const service = new Service(path);
  const store = await openStorage({ location, openKv: service.openKv, answerMs: 1_000 });
  service.goDown();
  const late = assert.rejects(put(store, recordFor("late", "v")), withCode("io"));
  await until("the store fails", () => store.failure !== null);
  assert.match(store.failure ?? "", /127\.0\.0\.1:1 has not answered/);
  await late;
  service.comeBack();
  await until("the store works", () => store.failure === null);
  await put(store, recordFor("next", "v"));
  assert.deepEqual(await get(store, "late"), recordFor("late", "v"));
  await store.close();
});

onFile.test("KV Connect: with a silent service a store closes, and an opening says why it fails", async (path) => {
  const service = new Service(path);
  const store = await openStorage({ location, openKv: service.openKv, answerMs: 1_000 });
  service.goDown();
  const waiting = assert.rejects(put(store, recordFor("k", "v")), withCode("io"));
  await store.close();
  await waiting;
  for (const openKv of [service.openKv, () => new Promise<Deno.Kv>(() => {})]) {
    await assert.rejects(
      openStorage({ location, openKv, answerMs: 200 }),
      (error: Error) => withCode("cannot-open")(error) && /has not answered/.test(error.message),
    );
  }
  await assert.rejects(openStorage({ location, setAside: "too old" }), /only a file can be/);
});

onFile.test("KV Connect: writes are counted in safe integers, also with versionstamps beyond 2^53", async (path) => {
  const { openKv } = new Service(path, "01");
  let writes = 0;
  for (let opening = 0; opening < 2; opening++) {
    const store = await openStorage({ location, openKv });
    assert.equal(store.opening.writes, writes);
    const before = store.writes;
    await put(store, recordFor("k", "v"));
    writes = store.writes;
    await store.close();
    assert.ok(Number.isSafeInteger(writes) && writes > before, `${before}, then ${writes}`);
  }
});

onFile.test("KV Connect: with a mark that has no count, writes go on from its versionstamp", async (path) => {
  const store = await openStorage({ location: path });
  await put(store, recordFor("k", "v"));
  await store.close();
  let stamped = 0;
  await inDatabase(path, async (kv) => {
    const mark = readMark((await kv.get(MARK_KEY)).value);
    assert.ok(mark !== null);
    const bytes = writeMark(mark).slice(0, -8);
    new DataView(bytes.buffer).setUint32(0, crc32(bytes.subarray(4)));
    stamped = Number.parseInt((await kv.set(MARK_KEY, bytes)).versionstamp.slice(0, 16), 16);
  });
  const again = await openStorage({ location, openKv: new Service(path).openKv });
  assert.equal(again.opening.writes, stamped);
  assert.deepEqual(await get(again, "k"), recordFor("k", "v"));
  await again.close();
});
