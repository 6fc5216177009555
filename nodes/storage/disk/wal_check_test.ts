/** Damages and tears logs that SQLite has written, and sees which of them are called damaged. */
import { deepEqual, equal, match, ok } from "node:assert/strict";
import { Buffer } from "node:buffer";
import { DatabaseSync } from "node:sqlite";
import { onFile } from "../testing/kv_files_under_test.ts";
import { damageInWal } from "./wal_check.ts";

const PAGE_BYTES = 512;
const FRAME_BYTES = 24 + PAGE_BYTES;

/** A database in WAL mode with three tables of one page each, so that a commit has three frames. */
class Logged implements Disposable {
  readonly database: DatabaseSync;
  #value = 0;

  constructor(readonly path: string) {
    this.database = new DatabaseSync(path);
    this.database.exec(`PRAGMA page_size = ${PAGE_BYTES}; PRAGMA synchronous = OFF`);
    for (const table of "abc") {
      this.database.exec(`CREATE TABLE ${table} (v); INSERT INTO ${table} VALUES (0)`);
    }
    this.database.exec("PRAGMA journal_mode = WAL");
  }

  /** Commits `count` transactions that each change these tables, and returns the log. */
  commit(count: number, tables = "abc"): Buffer {
    for (let done = 0; done < count; done++) {
      const updates = [...tables].map((table) => `UPDATE ${table} SET v = ${++this.#value};`);
      this.database.exec(`BEGIN; ${updates.join("")} COMMIT`);
    }
    return Buffer.from(Deno.readFileSync(`${this.path}-wal`));
  }

  damageIn(log: Uint8Array): string | null {
    Deno.writeFileSync(`${this.path}.copy-wal`, log);
    const damage = damageInWal(`${this.path}.copy`);
    // Overwriting the file is much slower, because ext4 then flushes it.
    Deno.removeSync(`${this.path}.copy-wal`);
    return damage;
  }

  [Symbol.dispose](): void {
    this.database.close();
  }
}

function test(name: string, use: (logged: Logged) => void): void {
  onFile.test(`WAL: ${name}`, (path) => {
    using logged = new Logged(path);
    return Promise.resolve(use(logged));
  });
}

const frameAt = (number: number) => 32 + number * FRAME_BYTES;
const flip = (log: Uint8Array, at: number, bit: number) => log.with(at, log[at] ^ 1 << bit);

test("a flipped bit before the last transaction is damage, wherever it is", (logged) => {
  const log = logged.commit(2);
  // The size is a power of two, so one flipped bit makes the commit look like any other frame.
  equal(log.readUInt32BE(frameAt(2) + 4), 4);
  for (let at = 0; at < frameAt(3); at++) {
    const start = at < 32 ? 0 : at - (at - 32) % FRAME_BYTES;
    for (const bit of at - start < 32 ? [0, 1, 2, 3, 4, 5, 6, 7] : [at % 8]) {
      match(logged.damageIn(flip(log, at, bit)) ?? `${at}.${bit}`, new RegExp(`byte ${start},`));
    }
  }
  ok(logged.damageIn(log.fill(0, 0, frameAt(1))), "the header and a frame are wiped out");
});

test("a flipped bit in a page of the last transaction looks like a tear", (logged) => {
  const log = logged.commit(2);
  for (let at = frameAt(3) + 24; at < frameAt(4); at++) {
    equal(logged.damageIn(flip(log, at, 7)), null, `byte ${at}`);
  }
});

test("a log that is cut off anywhere, or is missing, is sound", (logged) => {
  equal(damageInWal(`${logged.path}.missing`), null);
  const log = logged.commit(3);
  for (let end = 0; end <= log.length; end += 8) {
    equal(logged.damageIn(log.subarray(0, end)), null, `cut at ${end}`);
    equal(logged.damageIn(Buffer.from(log).fill(0, end)), null, `zeros from ${end}`);
  }
});

test("after a reset, old frames and a torn last transaction are no damage", (logged) => {
  // Every old frame is a commit.
  logged.commit(80, "a");
  logged.database.exec("PRAGMA wal_checkpoint(RESTART)");
  let before = logged.commit(1);
  for (let count = 2; count < 25; count++) {
    const log = logged.commit(1);
    equal(logged.damageIn(log), null);
    for (let at = frameAt(3 * count - 3) & -512; at < frameAt(3 * count); at += 512) {
      const torn = Buffer.from(log);
      before.copy(torn, at, at, at + 512);
      equal(logged.damageIn(torn), null, `the sector at ${at} is old`);
    }
    ok(logged.damageIn(flip(log, frameAt(3 * count - 4) + 100, 0)));
    before = log;
  }
});

test("the frames of a transaction that was rolled back are no damage", (logged) => {
  logged.commit(2);
  logged.database.exec(`PRAGMA cache_size = 2; BEGIN;
    INSERT INTO a VALUES (randomblob(20000)); INSERT INTO b VALUES (randomblob(20000)); ROLLBACK`);
  const log = logged.commit(2);
  ok(log.length > frameAt(20), "the transaction has spilled into the log");
  equal(logged.damageIn(log), null);
});

test("commits that failed, and were overwritten by shorter ones, are no damage", (logged) => {
  logged.commit(2);
  // Each attempt begins at the same place of the log, as it does after a failed fsync.
  const attempts = ["abc", "bc", "c"].map((tables) => {
    const copy = `${logged.path}.${tables}`;
    for (const suffix of ["", "-wal"]) Deno.copyFileSync(logged.path + suffix, copy + suffix);
    using database = new DatabaseSync(copy);
    database.exec(`BEGIN; ${[...tables].map((name) => `UPDATE ${name} SET v = -1;`).join("")} END`);
    return Deno.readFileSync(`${copy}-wal`);
  });
  const log = Buffer.alloc(frameAt(9));
  for (const attempt of attempts) log.set(attempt);
  deepEqual([6, 7, 8].map((number) => log.readUInt32BE(frameAt(number) + 4)), [4, 4, 4]);
  equal(logged.damageIn(log), null);
});
