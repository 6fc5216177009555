import { deepEqual, equal } from "node:assert/strict";
import { StorageError } from "../storage/storage.ts";
import { KvGate } from "./kv_gate.ts";

/**
 * Returns the gate of n1, whose peers are n2 and n3. `listed` is n1's data id in the initial
 * configuration.
 */
function gateOf({ stored = "undecided", isFounder = false, listed = "first" } = {}) {
  const disk = { stored, fails: false };
  const writeMeta = (_name, state) =>
    disk.fails
      ? Promise.reject(new StorageError("full", "The disk is full"))
      : Promise.resolve(void (disk.stored = state));
  const node = {
    initialConfig: { members: [{ id: "n1", dataId: listed }] },
    boot: { self: "n1", dataId: "new" },
    store: { writeMeta },
    peerIds: ["n2", "n3"],
  };
  return { gate: new KvGate(node as never, { stored, isFounder } as never), disk };
}

Deno.test("gate: what the members say decides what a new disk serves, and what it remembers", () => {
  const stories = {
    "": ["undecided", "undecided"],
    "n9:open n2:unheard-of": ["undecided", "undecided"],
    "n2:undecided": ["undecided", "undecided"],
    "n2:open": ["open", "undecided"],
    "n2:open n9:token": ["open", "undecided"],
    "n2:open n3:undecided": ["open", null],
    "n2:undecided n3:undecided": ["open", null],
    "n2:open n3:open n2:token": ["open", null],
    "n2:open n3:token": ["withheld", "withheld"],
    "n2:withheld n3:undecided": ["undecided", "undecided"],
    "n2:withheld n3:open": ["open", null],
    "n2:token n2:open n3:open": ["withheld", "withheld"],
  };
  for (const [story, expected] of Object.entries(stories)) {
    const { gate, disk } = gateOf();
    for (const [peer, access] of story.split(" ").map((each) => each.split(":"))) {
      gate.hear(peer, access);
    }
    deepEqual([gate.access, disk.stored], expected, story);
    equal(gate.whyClosed === null, gate.access === "open", story);
  }
});

Deno.test("gate: a founder serves at once, and only disks of the founding vouch for each other", () => {
  const { gate } = gateOf({ isFounder: true });
  equal(gate.access, "open");
  gate.hear("n2", "token");
  equal(gate.access, "withheld");
  deepEqual(["new", null, "first"].map((listed) => gateOf({ listed }).gate.reportedAccess), [
    "open",
    "open",
    "undecided",
  ]);
  const beside = gateOf({ listed: "new" }).gate;
  beside.hear("n2", "withheld");
  equal(beside.reportedAccess, "undecided");
  equal(gateOf({ listed: "new", stored: "withheld" }).gate.reportedAccess, "withheld");
});

Deno.test("gate: a decision that the disk has refused is stored later", async () => {
  const { gate, disk } = gateOf();
  disk.fails = true;
  gate.hear("n2", "token");
  await Promise.resolve();
  deepEqual([gate.access, disk.stored], ["withheld", "undecided"]);
  disk.fails = false;
  await gate.poll();
  equal(disk.stored, "withheld");
});
