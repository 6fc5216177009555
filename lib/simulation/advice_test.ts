/**
 * Tests the advice of the health findings. An operator who only reads the findings, and does what
 * they say, must end with a healthy cluster and with every acknowledged write that has survived.
 * The findings' claims about failing requests are tested too.
 */
import assert from "node:assert/strict";
import { SimulatedSite } from "../../tests/simulator/simulated_site.ts";
import { TEST_SEED } from "../../tests/support/seed.ts";
import { positionOf } from "../dynamo/ring/position.ts";
import { below } from "../dynamo/types/random.ts";
import { disksAtRisk } from "../health/removals.ts";
import { risksOf } from "../health/risks.ts";
import { SeededRandom } from "../random/seeded.ts";

const keysOf = (prefix: string) => Array.from({ length: 48 }, (_, i) => `${prefix}/${i}`);
const idsIn = (text: string) => text.match(/\b[ns]\d\b/g) ?? [];

/** The accidents that can happen to a node. */
const ACCIDENTS = {
  crash: (site, id) => site.stop(id),
  /** The node stays down, and can only start again on an empty disk. */
  burn: (site, id) => {
    site.swap(id);
  },
  vanish(site, id) {
    site.stop(id);
    site.dead.add(id);
    site.bereft.add(id);
  },
  wipe(site, id) {
    site.swap(id);
    site.start(id);
  },
  unmount(site, id) {
    site.shelf.set(id, site.swap(id));
    site.start(id);
  },
  cut(site, id) {
    const others = site.running.filter((other) => other !== id);
    site.fault({ kind: "partition", groups: [[id], others], how: "refuse" });
  },
  fill: (site, id) => site.fault({ kind: "key-limit", node: id }),
};

class Operator {
  readonly met = new Set<string>();
  /**
   * True once the operator has taken a step whose advice warned that deleted keys can come back.
   */
  mayRevive = false;
  hasAccepted = false;

  constructor(private readonly site: SimulatedSite) {}

  repair(): void {
    const { site } = this;
    for (let looks = 0; looks < 60; looks++, site.pass(700)) {
      const { findings } = site;
      let [finding] = findings;
      if (finding === undefined) return;
      for (const { code } of findings) this.met.add(code);
      const first = idsIn(/^First fix ([^:]*)/.exec(finding.next)?.[1] ?? "");
      if (first.length > 0) {
        finding = findings.find(({ nodes, next }) =>
          !/^(First fix|As for)/.test(next) && first.some((id) => nodes.includes(id))
        );
        assert.ok(finding, `no finding says how to repair ${first}: ${JSON.stringify(findings)}`);
      }
      this.follow(finding);
    }
    assert.fail(`the advice does not end: ${JSON.stringify(site.findings)}`);
  }

  private follow({ next, nodes }): void {
    const { site } = this;
    if (/^Wait\b/.test(next)) return;
    if (/^Start .* again/.test(next)) this.start(idsIn(next.split(" again")[0]), next);
    else if (/^Fix the network/.test(next)) site.end("partition");
    else if (/^Restart .* higher --keys-max/.test(next)) site.end("key-limit", idsIn(next));
    else if (/^Start more nodes/.test(next)) site.fault({ kind: "join", node: "s1" });
    else if (/accept-loss/.test(next)) this.bringBack(next);
    else if (/^Move the file elsewhere/m.test(next)) {
      const isMissing = site.wrong([...site.ledger.keys()]).some((key) => site.ledger.get(key));
      for (const id of nodes) {
        if (isMissing) this.mergeOld(site.outdated.get(id), next);
        site.outdated.delete(id);
      }
    } else assert.fail(`the operator does not understand: ${next}`);
  }

  private start(ids: string[], next: string): void {
    const { site } = this;
    const [gone] = ids.filter((id) => site.dead.has(id));
    for (const id of ids) if (!site.dead.has(id)) site.start(id);
    if (gone === undefined || ids.some((id) => !site.dead.has(id))) return;
    if (/admin remove/.test(next)) {
      assert.equal(disksAtRisk(site.view, gone), undefined, "the advised removal needs no force");
      return this.remove(gone);
    }
    assert.match(next, /start its node on an empty one/);
    site.swap(gone);
    site.dead.delete(gone);
    site.start(gone);
  }

  /** Removes the node, and returns the text of the removal's plan. */
  remove(id: string, force = false): string {
    const { site } = this;
    const change = { act: "remove", goes: id, atRisk: disksAtRisk(site.view, id) } as const;
    const plan = risksOf(site.view, site.world.initialConfig, change).join();
    if (!site.dead.has(id) && /first save .* export --store/.test(plan)) {
      site.shelf.set(id, site.machine(id).disk.clone());
    }
    site.fault({ kind: "remove", node: id, force });
    site.dead.add(id);
    site.pass(1_000);
    return plan;
  }

  private bringBack(next: string): void {
    const { site } = this;
    const awaited = idsIn(/earlier disk of (.*), and its node/.exec(next)?.[1] ?? "");
    assert.deepEqual(awaited.filter((id) => !site.bereft.has(id)), [], "these never lost a disk");
    assert.deepEqual(awaited.filter((id) => site.outdated.has(id)), [], "these refuse their disk");
    const id = awaited.find((each) => site.shelf.has(each));
    if (id !== undefined) {
      const moved = site.swap(id, site.shelf.get(id));
      site.shelf.delete(id);
      site.start(id);
      site.pass(1_000);
      if (/Merge the directory that you moved/.test(next)) site.merge(moved);
      return;
    }
    for (const disk of site.shelf.values()) site.merge(disk);
    for (const [id, disk] of site.outdated) {
      if (next.includes(`--only-lost --in ${id}`)) this.mergeOld(disk, next, true);
    }
    assert.match(next, /accept-loss` gives up for good/);
    this.hasAccepted = site.acceptLoss() || this.hasAccepted;
  }

  private mergeOld(disk, next: string, onlyLost = false): void {
    this.mayRevive ||= /brings? back (the )?keys that were deleted/.test(next);
    this.site.merge(disk, onlyLost);
  }
}

function siteWithKeys(seed: number, nodes = 5, config = {}): SimulatedSite {
  const site = new SimulatedSite(seed, nodes, config);
  const w = Math.min(nodes, site.world.initialConfig.config.n);
  site.write("put", [...keysOf("old"), ...keysOf("gone")], { w });
  return site;
}

/**
 * Lets the operator follow the advice, and then checks the cluster's data. Returns the operator.
 */
function repaired(site: SimulatedSite, operator = new Operator(site)): Operator {
  site.pass(2_000);
  const survivors = site.survivors();
  operator.repair();
  // Waits until hints are delivered and due tombstones are reaped.
  site.pass(8_000);
  const wrong = site.wrong(survivors);
  assert.deepEqual(wrong.filter((key) => site.ledger.get(key) || !operator.mayRevive), []);
  assert.deepEqual(site.findings, []);
  return operator;
}

/** Makes n1 and n2 miss some writes, so that only the other nodes have them. */
function writeWithoutTwoNodes(site: SimulatedSite): void {
  for (const id of ["n1", "n2"]) site.stop(id);
  site.pass(1_500);
  site.write("put", keysOf("late"), { sloppy: false });
  site.write("delete", keysOf("gone"), { sloppy: false });
}

const LOSERS = ["n3", "n4", "n5"];

Deno.test("advice: volumes that were missing come back one by one, and nothing is given up", () => {
  const site = siteWithKeys(1);
  writeWithoutTwoNodes(site);
  for (const id of LOSERS) ACCIDENTS.unmount(site, id);
  for (const id of ["n1", "n2"]) site.start(id);
  site.pass(2_000);
  site.write("put", keysOf("interim"), { w: 1 });
  const { met, hasAccepted, mayRevive } = repaired(site);
  assert.deepEqual([met.has("ranges-lost"), met.has("ranges-in-doubt")], [true, true]);
  assert.deepEqual([hasAccepted, mayRevive], [false, false]);
});

Deno.test("advice: volumes that return at once do not make it circle", () => {
  const site = siteWithKeys(1);
  for (const id of LOSERS) ACCIDENTS.unmount(site, id);
  site.pass(2_000);
  site.write("put", keysOf("interim"));
  for (const id of LOSERS) site.shelf.set(id, site.swap(id, site.shelf.get(id)));
  for (const id of LOSERS) site.start(id);
  assert.ok(repaired(site).met.has("ranges-in-doubt"));
});

Deno.test("advice: with one copy, the directory that is moved aside is merged", () => {
  const site = siteWithKeys(1, 3, { n: 1, r: 1, w: 1 });
  ACCIDENTS.unmount(site, "n2");
  site.pass(2_000);
  site.write("put", keysOf("interim"));
  assert.equal(repaired(site).hasAccepted, false);
});

Deno.test("advice: removals say what they destroy, and no survivor is asked for a disk", () => {
  const site = siteWithKeys(1);
  writeWithoutTwoNodes(site);
  for (const id of LOSERS) site.stop(id);
  for (const id of ["n1", "n2"]) site.start(id);
  site.pass(2_000);
  const operator = new Operator(site);
  for (const id of LOSERS) assert.match(operator.remove(id, true), /can destroy acknowledged/);
  const kept = site.survivors();
  assert.deepEqual(kept, [...site.ledger.keys()], "the plans have had every disk saved");
  site.pass(2_000);
  assert.deepEqual(site.findings[0].nodes, LOSERS);
  assert.ok(repaired(site, operator).met.has("too-few-members"));
});

Deno.test("advice: the removal of one node of a healthy cluster risks nothing", () => {
  const site = siteWithKeys(1);
  ACCIDENTS.vanish(site, "n3");
  site.pass(2_000);
  const operator = new Operator(site);
  assert.equal(operator.remove("n3"), "");
  repaired(site, operator);
});

Deno.test("advice: a removal waits for another member that is down, and says so", () => {
  const site = siteWithKeys(1);
  site.stop("n2");
  ACCIDENTS.vanish(site, "n3");
  site.pass(2_000);
  const operator = new Operator(site);
  assert.match(operator.remove("n3"), /only on n2 and n3.*n2 is down, and transfers may wait/);
  assert.ok(repaired(site, operator).met.has("copying"));
});

Deno.test("advice: backups from both sides of a reaping are merged, not started on again", () => {
  const site = siteWithKeys(1);
  const backups = LOSERS.map((id) => site.machine(id).disk.clone());
  site.write("delete", keysOf("gone"), { w: 3 });
  site.pass(15_000);
  for (const [i, id] of LOSERS.entries()) site.swap(id, backups[i]);
  for (const id of LOSERS) site.start(id);
  const { met, mayRevive } = repaired(site);
  assert.deepEqual(
    [met.has("ranges-lost"), met.has("outdated-store"), mayRevive],
    [true, true, true],
  );
});

Deno.test("advice: outdated backups are not merged for a doubt, so no deleted key returns", () => {
  const site = siteWithKeys(1, 3);
  const backups = ["n2", "n3"].map((id) => [id, site.machine(id).disk.clone()]);
  site.write("delete", keysOf("gone"), { w: 3 });
  site.pass(15_000);
  for (const [id, backup] of backups) site.swap(id, backup);
  for (const [id] of backups) site.start(id);
  const { met, mayRevive } = repaired(site);
  assert.deepEqual([met.has("ranges-in-doubt"), mayRevive], [true, false]);
});

Deno.test("advice: an old backup waits for the owners that are down, and revives nothing", () => {
  const site = siteWithKeys(1);
  const backup = site.machine("n3").disk.clone();
  site.write("delete", keysOf("gone"), { w: 3 });
  site.pass(15_000);
  for (const id of ["n4", "n5"]) site.stop(id);
  site.swap("n3", backup);
  site.start("n3");
  const { met, mayRevive } = repaired(site);
  assert.deepEqual([met.has("not-ready"), mayRevive], [true, false]);
});

/** Draws two accidents, each of up to three nodes, with writes before and between them. */
function badDay(seed: number) {
  const random = SeededRandom.from(seed);
  const pick = (items) => items[below(random, items.length)];
  const config = pick([
    {},
    {},
    { sloppy: false },
    { r: 1, w: 3 },
    { n: 2, r: 1 },
    { pw: 2, pr: 2 },
  ]);
  const site = siteWithKeys(seed, 5, config);
  // No accident hits n1, because only a running member can report findings.
  const left = ["n2", "n3", "n4", "n5"];
  const story = [0, 1].map((turn) => {
    const kind = pick(Object.keys(ACCIDENTS));
    const ids = left.splice(0, 1 + below(random, Math.min(3, left.length)));
    for (const id of ids) ACCIDENTS[kind](site, id);
    site.pass(pick([0, 2_000]));
    if (turn === 0) site.write("delete", keysOf("gone"));
    site.write("put", keysOf(`late${turn}`));
    return `${kind} ${ids}`;
  });
  return { site, story: `seed ${seed}, ${JSON.stringify(config)}: ${story.join(", then ")}` };
}

const DAYS = Array.from({ length: 30 }, (_, i) => 1_000 * TEST_SEED + i);

Deno.test("advice: bad days of two faults end healthy, with all that has survived", () => {
  const met = new Set();
  for (const seed of DAYS) {
    const { site, story } = badDay(seed);
    try {
      for (const code of repaired(site).met) met.add(code);
    } catch (cause) {
      throw new Error(story, { cause });
    }
  }
  const codes = ["down", "cut-off", "copies-refused", "recovering", "ranges-in-doubt"];
  assert.deepEqual(codes.filter((code) => !met.has(code)), []);
});

Deno.test("advice: the share that the findings name is the share in which requests fail", () => {
  const outage = { site: siteWithKeys(1), story: "three of five are down" };
  for (const id of LOSERS) outage.site.stop(id);
  let costly = 0;
  for (const { site, story } of [outage, ...DAYS.map(badDay)]) {
    site.pass(3_000);
    const { findings, world: { ring } } = site;
    // These two findings are skipped, because which requests fail then depends on the key, or on
    // the member that is asked.
    if (findings.some(({ code }) => ["cut-off", "ranges-lost"].includes(code))) continue;
    const keyIn = (prefix: string) => {
      const all = Array.from({ length: 400 }, (_, i) => `${prefix}/${i}`);
      return [...Map.groupBy(all, (key) => ring.rangeAt(positionOf(key)))]
        .toSorted(([a], [b]) => a - b).map(([, [key]]) => key);
    };
    const gets = site.ask("get", keyIn("old"), "n1");
    const puts = site.ask("put", keyIn("probe"), "n1");
    const failing = gets.filter((get, i) => [get, puts[i]].some((it) => it.status === "error"));
    const told = findings.filter(({ code }) => code !== "ranges-in-doubt")
      .reduce((sum, { share }) => sum + share, 0);
    assert.equal(told, failing.length / gets.length, `${story}: ${JSON.stringify(findings)}`);
    if (told > 0) costly++;
  }
  assert.ok(costly > 0);
});
