/** Tests set and counter writers on keys that are deleted, too large or full of siblings. */
import { deepEqual, equal, match, ok } from "node:assert/strict";
import { VALUE_BYTES_MAX } from "../dynamo/types/config.ts";
import { refused } from "./results.ts";
import { CounterWriter, SetWriter, type Store } from "./writers.ts";

/** A fake store with one key. Its contexts list the writes that a put replaces. */
class Key implements Store {
  readonly siblings = new Map<number, string>();
  /**
   * A queue of stale reads: each of the next gets finds no value, and returns one of these
   * contexts.
   */
  staleReads: (string | null)[] = [];
  /** A queue of outcomes for the next puts. Only a put with "ok" stores anything. */
  outcomes: ("ok" | "failed" | "indeterminate")[] = [];
  private writes = 0;
  private tombstone: string | null = null;

  get(): ReturnType<Store["get"]> {
    const read = { outcome: "ok", node: "a" } as const;
    if (this.staleReads.length > 0 || this.siblings.size === 0) {
      const [context = this.tombstone] = this.staleReads.splice(0, 1);
      return Promise.resolve({ ...read, found: false, context });
    }
    const siblings = [...this.siblings.values()]
      .map((text) => ({ value: new TextEncoder().encode(text), contentType: "" }));
    const context = JSON.stringify([...this.siblings.keys()]);
    return Promise.resolve({ ...read, found: "siblings", siblings, context });
  }

  put(...[, value, options]: Parameters<Store["put"]>): ReturnType<Store["put"]> {
    const outcome = this.outcomes.shift() ?? "ok";
    const error = { ...refused("quorum-not-met", "", false).error, tried: [] };
    if (outcome !== "ok") return Promise.resolve({ outcome, error });
    ok(value.length <= VALUE_BYTES_MAX);
    for (const write of JSON.parse(options?.context ?? "[]")) this.siblings.delete(write);
    this.siblings.set(this.writes++, value);
    const written = { context: "[]", coordinator: "a", acks: [], hints: [], node: "a" };
    return Promise.resolve({ outcome, ...written });
  }

  delete(): string {
    this.siblings.clear();
    return this.tombstone = `[${this.writes++}]`;
  }
}

async function valueOf<T>(reader: { read(): Promise<{ outcome: string; value?: T }> }): Promise<T> {
  return (await reader.read()).value as T;
}

Deno.test("a writer that finds its key deleted starts anew, under a new id", async () => {
  const key = new Key();
  const writer = new CounterWriter(key, "k");
  await writer.add(5);
  const [old = ""] = key.siblings.values();
  key.delete();
  await writer.add(1);
  equal(await valueOf(new CounterWriter(key, "k")), 1);
  // A writer that never saw the delete brings the old state back. It must not hide the addition.
  key.siblings.set(-1, old);
  equal(await valueOf(new CounterWriter(key, "k")), 6);
});

Deno.test("a stale read of a delete, or of nothing, loses no change that waits for a retry", async () => {
  const key = new Key();
  key.delete();
  const writer = new CounterWriter(key, "k");
  for (const stale of ["[-1]", "[-1]", null]) {
    key.outcomes = ["indeterminate"];
    equal((await writer.add(1)).outcome, "indeterminate");
    key.staleReads = [stale];
    equal((await writer.retry()).outcome, "ok");
  }
  equal(await valueOf(new CounterWriter(key, "k")), 3);
});

const large = (name: string) => name.padEnd(100_000, ".");

/** Returns a key whose siblings hold 13 set elements in all, although only 10 fit into a value. */
async function oversizedSet(): Promise<Key> {
  const key = new Key();
  await new SetWriter(key, "k").add([..."012345678"].map(large));
  await Promise.all([..."abcd"].map((name) => new SetWriter(key, "k").add(large(name))));
  equal((await valueOf(new SetWriter(key, "k"))).length, 13);
  return key;
}

Deno.test("a set that is too large refuses additions, and shrinks by any element", async () => {
  const key = await oversizedSet();
  const added = await new SetWriter(key, "k").add("x");
  equal(added.outcome === "failed" && added.error.code, "too-large");
  for (const name of "4c0a") {
    equal((await new SetWriter(key, "k").remove(large(name))).outcome, "ok");
  }
  deepEqual(await valueOf(new SetWriter(key, "k")), [..."1235678bd"].map(large));
  equal(key.siblings.size, 1);
});

Deno.test("a removal in parts that stops halfway loses nothing, and its outcome is true", async () => {
  for (const name of "0ad") {
    for (const stored of [0, 1, 2]) {
      const key = await oversizedSet();
      key.outcomes = [...Array(stored).fill("ok"), "failed"];
      const { outcome } = await new SetWriter(key, "k").remove(large(name));
      const left = (await valueOf(new SetWriter(key, "k"))).map(([first]) => first).join("");
      const all = "012345678abcd";
      equal(left, outcome === "failed" ? all : all.replace(name, ""), `${name} ${stored}`);
    }
  }
});

Deno.test("a key that fills with writers warns, then refuses, and names the way out", async () => {
  const addAfter = (writers: number) => {
    const key = new Key();
    const up = Array.from({ length: writers }, (_, i) => [`${i}`.padStart(16, "w"), 1]);
    key.siblings.set(-1, JSON.stringify({ type: "counter", up, down: [] }));
    return new CounterWriter(key, "k").add(1);
  };
  equal((await addAfter(30_000)).warning, undefined);
  match((await addAfter(40_000)).warning ?? "", /ids of 40001 writers.* to a new key/);
  const full = await addAfter(45_589);
  ok(full.outcome === "failed" && full.error.code === "too-large");
  match(full.error.message, /ids of 45590 writers.* to a new key/);
});

Deno.test("a retry is not ok if a delete has made the writer drop the change", async () => {
  const key = new Key();
  const writer = new CounterWriter(key, "k");
  await writer.add(1);
  key.outcomes = ["indeterminate"];
  await writer.add(2);
  key.staleReads = ["[-1]"];
  const { outcome, error } = await writer.retry();
  deepEqual([outcome, error?.code], ["indeterminate", "deleted"]);
  // The next retry succeeds, so a caller's loop of retries comes to an end.
  equal((await writer.retry()).outcome, "ok");
});
