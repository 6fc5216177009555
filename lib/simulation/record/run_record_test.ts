import assert from "node:assert/strict";
import type { Version } from "../../dynamo/versions/versions.ts";
import { RunRecord } from "./run_record.ts";
import { History } from "../workload/history.ts";

const OPTIONS = { r: 1, w: 1, pr: 0, pw: 0, sloppy: false, timeoutMs: 1_000 };

/** Feeds a run's record with one key's writes and with changes to the nodes' disks. */
class Disks {
  private readonly history = new History(8);
  private readonly record = new RunRecord(this.history, ["n1", "n2", "n3", "n4"]);
  private versions = 0;

  /** Begins a put by a client that had read these writes. */
  put(parents: readonly number[]): { readonly id: number; readonly version: Version } {
    const { id, value } = this.history.begin({
      client: 0,
      act: "put",
      kind: "put",
      key: "k",
      node: "n1",
      options: OPTIONS,
      startedAt: 0,
      parents,
      contextFrom: 0,
      blind: false,
      healing: false,
    });
    return { id, version: this.version(value) };
  }

  tombstone(): Version {
    return this.version(null);
  }

  commit(node: number, ...siblings: readonly Version[]): void {
    this.record.committed(node, "k", { key: "k", siblings }, 0);
  }

  /** Reports that the node coordinates a write, and begins to store it. */
  store(node: number, ...siblings: readonly Version[]): void {
    this.record.storing(node, { key: "k", siblings, actor: "a" });
  }

  /** Reports that the node's copy is damaged. Returns the writes that have vanished by then. */
  damage(node: number): number[] {
    this.record.destroyed(node, "k", "damaged", 0);
    return [...this.record.copies.vanished].sort((a, b) => a - b);
  }

  private version(value: string | null): Version {
    const counter = ++this.versions;
    return { value, contentType: "", dot: ["a", counter], clock: [], stampUs: counter };
  }
}

Deno.test("a write that was deleted and written over is lost with the last copy of its successor", () => {
  const disks = new Disks();
  const first = disks.put([]);
  const second = disks.put([first.id]);
  // This put has no parents, because its client read the key after it was deleted.
  const third = disks.put([]);
  disks.commit(1, first.version);
  disks.commit(0, first.version);
  disks.commit(0, second.version);
  disks.commit(0, disks.tombstone());
  disks.commit(0, third.version);
  assert.deepEqual(disks.damage(0), [second.id, third.id], "node 1 still has the first write");
});

Deno.test("a deleted write is not lost while a node has its tombstone, or a later version", () => {
  const disks = new Disks();
  const first = disks.put([]);
  const tombstone = disks.tombstone();
  const second = disks.put([]);
  disks.commit(0, first.version);
  disks.commit(0, tombstone);
  disks.commit(1, tombstone);
  assert.deepEqual(disks.damage(0), [], "node 1 never had the write, but has its tombstone");
  disks.commit(1, second.version);
  disks.commit(2, second.version);
  assert.deepEqual(disks.damage(1), [], "node 2 has what replaced the tombstone");
  assert.deepEqual(disks.damage(2), [first.id, second.id]);
});

Deno.test("what a replica had besides a write, and its coordinator never had, is lost with that replica", () => {
  const disks = new Disks();
  const only = disks.put([]);
  const tombstone = disks.tombstone();
  disks.commit(1, only.version);
  disks.store(0, tombstone);
  disks.commit(1, only.version, tombstone);
  disks.commit(0, tombstone);
  assert.deepEqual(disks.damage(1), [only.id]);
});
