/** Tests a write whose store ends after its range has moved to other owners. */
import assert from "node:assert/strict";
import { afterLeave, KEY, ReplicaHarness } from "../../tests/core/replica_harness.ts";

const QUIET = {
  gossipIntervalMs: 600_000,
  antiEntropyIntervalMs: 0,
  reapIntervalMs: 0,
  hintedHandoff: false,
};
const [FIRST = "", SECOND = ""] = new ReplicaHarness("n1").replica.ring.primariesOfKey(KEY);
const put = { method: "put", key: KEY, value: "eA==", contentType: "", context: null } as const;

Deno.test("a write that ends after its range has moved leaves a copy that is looked for", () => {
  for (const isStored of [true, false]) {
    const node = new ReplicaHarness(FIRST, QUIET);
    node.step({ kind: "start" });
    node.step({ kind: "client", id: 1, request: put });
    node.loaded(null);
    const { id } = node.one("store");
    const state = afterLeave(node.replica, FIRST, FIRST, true).state();
    node.asked(SECOND, { method: "membership", state });
    node.saved();
    /** Lets two seconds pass, answers each scan with an empty page, and counts the scans. */
    const looks = () => {
      let scans = 0;
      for (let ms = 0; ms < 2_000; ms += 50) {
        node.pass(50);
        for (const scan of node.take("scan")) {
          scans++;
          node.step({ kind: "scanned", id: scan.id, records: [], next: null });
        }
      }
      return scans;
    };
    assert.ok(looks() > 0);
    assert.equal(looks(), 0);
    node.step(
      isStored ? { kind: "stored", id } : { kind: "storage-failed", id, reason: "cut off" },
    );
    assert.ok(looks() > 0, isStored ? "stored" : "perhaps stored");
  }
});
