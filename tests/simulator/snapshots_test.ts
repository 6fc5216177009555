/**
 * Tests restores of all nodes from snapshots that were taken several eras apart, on simulated
 * machines.
 */
import { deepEqual, equal, match, ok } from "node:assert/strict";
import { SimulatedSite } from "./simulated_site.ts";

const ALL = ["n1", "n2", "n3", "n4"];
const keys = (prefix, length = 16) => Array.from({ length }, (_, i) => `${prefix}${i}`);

/** A cluster that reaped tombstones between its nodes' snapshots, and kept running after them. */
class Backup extends SimulatedSite {
  readonly snapshots = new Map();
  private readonly promised;

  constructor(ids = ALL, config = {}) {
    super(1, ids.length, { tombstoneGraceMs: 200, gossipIntervalMs: 200, ...config });
    this.write("put", [...keys("kept"), ...keys("gone")]);
    this.write("delete", keys("gone"));
    this.promised = [...this.ledger, ...keys("late").map((key) => [key, false])];
    for (const id of ids) {
      this.snapshots.set(id, this.machine(id).disk.clone());
      this.write("delete", keys(`${id}-`, 4));
      this.pass(600);
    }
    this.writeAfterSnapshots();
  }

  writeAfterSnapshots() {
    this.write("put", keys("late"));
    this.write("delete", keys("kept", 4));
  }

  /**
   * Stops all nodes and gives each its snapshot, or an empty disk if it is listed in `empty`.
   * Returns their previous disks.
   */
  putBack(empty = []) {
    return new Map(
      [...this.snapshots].map((
        [id, disk],
      ) => [id, this.swap(id, empty.includes(id) ? undefined : disk)]),
    );
  }

  startWith(name, ids = [...this.snapshots.keys()], ms = 3_000) {
    for (const id of ids) {
      this.stop(id);
      this.machine(id).restored = name;
      this.start(id);
    }
    this.pass(ms);
  }

  get codes() {
    return this.findings.map(({ code }) => code);
  }

  assertRestored(outdated = []) {
    deepEqual([...this.outdated.keys()], outdated);
    deepEqual(this.findings.filter(({ grave }) => grave), []);
    for (const [key, isThere] of this.promised) this.ledger.set(key, isThere);
    deepEqual(this.wrong(this.promised.map(([key]) => key)), []);
  }
}

Deno.test("snapshots: without a name they do not fit together", () => {
  const site = new Backup();
  site.putBack();
  site.startWith(undefined);
  ok(site.outdated.size >= 2);
});

Deno.test("snapshots: nodes wait for every member, say for whom, and end healthy", () => {
  const site = new Backup();
  site.putBack();
  site.startWith("night", ["n1", "n2", "n3"]);
  for (const name of [undefined, "nihgt"]) {
    site.startWith(name, ["n4"], 1_000);
    const [{ code, text, next }] = site.findings;
    equal(code, "restoring");
    match(text, /n1, n2 and n3: n4 has not come with --restored night\./);
    match(next, /start n4 with --restored night,/);
    equal(site.machine("n4").replica.missedRestore, "night");
    for (const at of ["n1", "n4"]) equal(site.ask("put", ["k"], at)[0].status, "error");
  }
  site.startWith("night", ["n4"]);
  site.assertRestored();
  site.pass(5_000);
  const left = ALL.flatMap((id) => [...site.machine(id).disk.keys()]);
  deepEqual(left.filter((key) => !key.startsWith("k")), [], "reaping goes on");
});

Deno.test("snapshots: a lone node, and nodes without gossip", () => {
  for (const site of [new Backup(["n1"], { n: 1 }), new Backup(ALL, { gossipIntervalMs: 0 })]) {
    site.putBack();
    site.startWith("night");
    site.assertRestored();
  }
});

Deno.test("snapshots: an empty disk that waits for the others calls no range lost", () => {
  const site = new Backup();
  site.putBack(["n1"]);
  site.startWith("night", ["n1"]);
  deepEqual(site.machine("n1").replica.lostRanges, []);
});

Deno.test("snapshots: one empty or removed disk is made up for, and two raise a doubt", () => {
  const site = new Backup();
  for (const name of ["night", undefined]) {
    site.putBack(["n1"]);
    site.startWith(name, ["n1"], 0);
    site.startWith("night", ["n2", "n3", "n4"]);
    site.assertRestored();
    for (const id of ["n1", "n2"]) site.swap(id);
    site.startWith(name, ["n1", "n2"]);
    match(
      site.findings[0].next,
      /^If you have the earlier disk/,
      "a later loss is an ordinary one",
    );
    site.putBack(["n1", "n2"]);
    site.startWith(name, ["n1", "n2"], 0);
    site.startWith("night", ["n3", "n4"]);
    match(site.findings[0].next, /Start no node on a snapshot that the restore lacked/);
    deepEqual(site.findings.map(({ code, nodes }) => [code, nodes]), [["ranges-in-doubt", [
      "n1",
      "n2",
    ]]]);
  }
  site.putBack();
  site.startWith("night", ["n1", "n2", "n3"], 1_000);
  match(site.findings[0].next, /admin remove n4/);
  deepEqual(site.findings.map(({ share }) => share), [1, 0]);
  equal(site.findings[1].next, "As for restoring.");
  site.world.inject({ kind: "remove", atMs: 0, node: "n4" });
  site.pass(5_000);
  site.assertRestored();
});

Deno.test("snapshots: a name counts once, whenever the nodes crash", () => {
  const site = new Backup();
  for (const ms of [250, 252, 253, 502, 503, 752, 753, 760]) {
    site.putBack();
    site.startWith("night", ALL, ms);
    site.startWith("night", ms % 2 === 0 ? ALL : ["n2"], 2_500);
    site.assertRestored();
  }
  site.stop("n4");
  site.startWith("night", ["n1", "n2", "n3"]);
  deepEqual(site.codes, ["down"]);
});

Deno.test("snapshots: afterwards every other disk is outdated, with the flag or without", () => {
  const site = new Backup();
  const abandoned = site.putBack();
  site.startWith("night");
  site.writeAfterSnapshots();
  const firstAttempt = site.putBack();
  site.startWith("night");
  for (const disks of [site.snapshots, abandoned, firstAttempt]) {
    for (const name of ["night", undefined]) {
      site.outdated.clear();
      site.swap("n4", disks.get("n4"));
      site.startWith(name, ["n4"], 2_000);
      site.assertRestored(["n4"]);
    }
  }
});

Deno.test("snapshots: a disk of an earlier restore is not taken for one of them", () => {
  const site = new Backup();
  site.putBack();
  site.startWith("night");
  site.swap("n4", site.putBack().get("n4"));
  site.startWith("again");
  const [{ text, next }] = site.findings;
  match(text, /n1, n2 and n3: n4 has the name too, but .* before an earlier restore/);
  match(next, /^Stop all nodes\. .* all from before that earlier restore.* name again can stay/);
  site.putBack();
  site.startWith("again");
  site.assertRestored();
});

Deno.test("snapshots: a disk from the middle of an earlier restore does not wait for ever", () => {
  const site = new Backup();
  site.putBack();
  site.startWith("night", ALL, 400);
  const midway = site.putBack().get("n4");
  equal(midway.document.unfinishedRestore, "night");
  site.startWith("again");
  site.swap("n4", midway);
  site.startWith(undefined, ["n4"]);
  site.assertRestored(["n4"]);
});

Deno.test("snapshots: the members of the abandoned run stay out", () => {
  for (const name of ["night", undefined]) {
    const site = new Backup();
    site.world.inject({ kind: "join", atMs: 0, node: "s1" });
    site.pass(2_000);
    const abandoned = site.putBack();
    if (name !== undefined) site.startWith(name, ["s1"], 0);
    site.startWith("night");
    site.swap("n2", abandoned.get("n2"));
    site.startWith(name, ["n2"]);
    deepEqual([...site.view.members.keys()], ALL);
    site.assertRestored(["s1", "n2"]);
  }
});

Deno.test("snapshots: the flag on one node stops no other, and can be taken back", () => {
  const site = new Backup();
  site.startWith("slip", ["n4"]);
  match(site.findings[0].next, /restart n4 without the flag/);
  for (const method of ["put", "get"]) {
    deepEqual(site.ask(method, keys("new"), "n1").filter(({ status }) => status === "error"), []);
  }
  site.startWith(undefined, ["n4"]);
  deepEqual(site.codes, []);
});

Deno.test("snapshots: the flag ends a doubt that a start without it has raised", () => {
  const site = new Backup(ALL, { reapIntervalMs: 0 });
  // One start of n1 and n2 is enough to outdate their snapshots, because peers save a new start at
  // once.
  site.startWith(undefined, ["n1", "n2"]);
  for (const id of ["n1", "n2"]) site.swap(id, site.snapshots.get(id));
  site.startWith(undefined);
  deepEqual(site.codes, ["ranges-in-doubt"]);
  match(site.findings[0].next, /--restored/);
  site.startWith("night");
  deepEqual(site.codes, []);
});
