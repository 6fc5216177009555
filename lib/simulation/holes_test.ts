/**
 * Tests that a known hole is reported under its name when its cause occurs, and that it hides no
 * real bug.
 */
import assert from "node:assert/strict";
import { each } from "../../tests/simulator/scripted_run.ts";
import { Budget } from "./budget/budget.ts";
import { alterReplica } from "./mutants/patches.ts";
import { Run, runScenario } from "./run.ts";
import { addOutcome, emptySummary, finishSeed } from "./scenario/fuzz.ts";
import { parseScenario } from "./scenario/scenario.ts";

function saved(name: string) {
  const file = new URL(`../../tests/scenarios/${name}.json`, import.meta.url);
  return JSON.parse(Deno.readTextFileSync(file));
}

/** Returns the holes that a run meets, and the checkers that it fails. */
function outcomeOf(scenario, hook?) {
  const { holes, violations } = runScenario(parseScenario(scenario), hook && { hook });
  return [
    ...holes.map(({ hole, checker }) => `${hole} in ${checker}`),
    ...new Set(violations.map(({ checker }) => `${checker} fails`)),
  ];
}

/**
 * Returns a scenario with three owners and strict quorums. A key is put at n1 after 0.5 s, and read
 * at n3 after 3 s.
 */
const putAndGet = (config, faults, putAtUs = 500_000) => ({
  nodes: 3,
  spares: [{ id: "s1" }],
  config: { partitions: 8, timeoutMs: 200, gossipIntervalMs: 100, ...config },
  network: { latency: "1" },
  workload: {
    kind: "script",
    clients: 1,
    operations: [
      { atUs: putAtUs, client: 0, act: "put", key: "k", node: "n1" },
      { atUs: 3_000_000, client: 0, act: "get", key: "k", node: "n3" },
    ],
  },
  faults,
});
const cut = (a, b, atMs, forMs) => ({
  kind: "partition",
  groups: [a, b],
  atMs,
  forMs,
  how: "refuse",
});

const UNNOTICED = ["backup-unnoticed in quorum-reads", "backup-unnoticed in honest-absence"];
const STALE = ["quorum-reads fails", "honest-absence fails"];

const MET = {
  register_before_its_leave: ["left-unreplaced in kept-copies"],
  backup_remembers_a_disk_that_has_left: ["backup-unnoticed in honest-health"],
  fence_lost_after_all_have_answered: ["fence-lost in fences-hold", "fence-lost in kept-copies"],
  backup_after_an_unconfirmed_start: ["backup-unnoticed in honest-absence"],
  backup_confirmed_by_an_older_disk: ["backup-unnoticed in honest-absence"],
  backup_heard_only_while_unconfirmed: ["backup-unnoticed in honest-absence"],
  backup_after_the_last_gossip_tick: ["backup-unnoticed in honest-absence"],
  backup_catches_up_by_a_restart: ["backup-unnoticed in honest-absence"],
  backup_of_a_node_that_nobody_remembers: UNNOTICED,
  outdated_backups_mounted_again: [
    "reaping-forgotten in exact-siblings",
    "reaping-forgotten in deleted-stays-deleted",
  ],
  removal_unsaved_on_a_slow_disk: ["backup-unnoticed in honest-health"],
  successor_leaves_unreplaced: ["left-unreplaced in kept-copies"],
  restored_while_nobody_remembers: UNNOTICED,
  delete_reads_an_unnoticed_backup: [
    "backup-unnoticed in deleted-stays-deleted",
    "backup-unnoticed in blind-deletes",
  ],
  directory_without_an_age_returns: ["reaping-forgotten in deleted-stays-deleted"],
  fence_lost_with_all_who_knew: ["fence-lost in fences-hold"],
  fence_lost_and_counted_as_owner: ["fence-lost in fences-hold", "fence-lost in distinct-copies"],
  range_taken_twice: ["range-taken-twice in one-owner-list"],
  former_owner_writes_alone: ["fence-lost in quorum-reads"],
  all_restored_from_before_a_reaping: [
    "reaping-forgotten in quorum-reads",
    "reaping-forgotten in deleted-stays-deleted",
  ],
  leave_without_a_successor: ["left-unreplaced in quorum-reads"],
  directory_back_unnoticed: ["backup-unnoticed in honest-absence"],
  epoch_used_again_after_a_restore: ["backup-unnoticed in one-owner-list"],
  fence_lost_and_told_too_late: ["fence-lost in fences-hold"],
  joined_beside_unnoticed_backups: ["reaping-forgotten in deleted-stays-deleted"],
  former_owner_returns_on_its_old_disk: ["fence-lost in quorum-reads"],
  superseded_put_on_a_disk_without_an_age: [
    "reaping-forgotten in exact-siblings",
    "reaping-forgotten in deleted-stays-deleted",
  ],
  vanished_put_on_a_disk_without_an_age: [
    "reaping-forgotten in quorum-reads",
    "reaping-forgotten in deleted-stays-deleted",
    "backup-unnoticed in honest-health",
  ],
  restored_after_a_wipe: ["backup-unnoticed in quorum-reads"],
  removal_lost_with_a_restore: ["backup-unnoticed in one-owner-list"],
  forgotten_removal_makes_a_stop_safe: ["removed-unaware in honest-health"],
  reaping_known_to_a_stranger: ["reaping-forgotten in deleted-stays-deleted"],
  readmitted_unheard_and_not_asked: ["reaping-forgotten in exact-siblings"],
  delete_left_unreplaced: ["left-unreplaced in blind-deletes"],
  move_known_to_one_lost_disk: ["owners-forgotten in honest-absence"],
  healthy_after_a_forgotten_move: [
    "owners-forgotten in honest-absence",
    "owners-forgotten in honest-health",
  ],
  forgotten_move_makes_a_stop_safe: ["owners-forgotten in honest-health"],
  refilled_by_a_removed_founder: [
    "owners-forgotten in honest-absence",
    "owners-forgotten in honest-health",
  ],
  leaving_disk_lost_without_a_doubt: ["left-unreplaced in honest-health"],
  copy_left_with_a_removed_node: ["removed-unaware in no-lost-write"],
  owners_forgotten: ["owners-forgotten in one-owner-list"],
  removal_forgotten_by_all: ["owners-forgotten in honest-health"],
  removed_node_takes_a_write: ["removed-unaware in distinct-copies"],
};

for (const [name, holes] of Object.entries(MET)) {
  Deno.test(`holes: ${name} meets ${holes.join(" and ")}`, () => {
    assert.deepEqual(outcomeOf(saved(name)), holes);
  });
}

Deno.test("holes: a removed node that is cut off answers alone, from its old disk", () => {
  const faults = [
    { kind: "join", atMs: 200, node: "s1" },
    cut(["n3"], ["n1", "n2", "s1"], 1_000, 5_000),
    { kind: "remove", atMs: 1_500, node: "n3", alive: true },
  ];
  const scenario = putAndGet({ r: 1, w: 3 }, faults, 2_500_000);
  assert.deepEqual(outcomeOf(scenario), ["removed-unaware in quorum-reads"]);
});

/** Only n1 and n3 take the write. Then n1 stops, and n3 is rolled back to before the write. */
const restored = (...more) =>
  putAndGet({}, [
    { kind: "loss", atMs: 0, forMs: 900, to: ["n2"], legs: ["W"], probability: 1 },
    { kind: "crash", atMs: 1_500, node: "n1", downMs: 3_000 },
    { kind: "restore", atMs: 1_600, node: "n3", agoMs: 1_200, downMs: 50 },
    ...more,
  ]);

Deno.test("holes: a backup is excused only if no peer has told its node of later changes", () => {
  const credulous = alterReplica(({ parts: { recoveryDriver } }) => {
    recoveryDriver["evidence"].assess = () => true;
  });
  assert.deepEqual(outcomeOf(restored()), []);
  assert.deepEqual(outcomeOf(restored(), credulous), STALE);
  const unheard = restored(cut(["n2"], ["n1", "n3"], 450, 1_160));
  assert.deepEqual(outcomeOf(unheard), UNNOTICED);
});

Deno.test("holes: a backup is not excused if its node trusts it without any answer", () => {
  const hasty = alterReplica(({ node: { recovery } }) =>
    void recovery.apply({ kind: "all-answered" })
  );
  const alone = putAndGet({ r: 1, w: 3 }, [
    { kind: "restore", atMs: 1_600, node: "n3", agoMs: 1_200, downMs: 50 },
    cut(["n3"], ["n1", "n2"], 1_500, 3_000),
  ]);
  assert.deepEqual(outcomeOf(alone), []);
  assert.ok(outcomeOf(alone, hasty).includes("quorum-reads fails"));
  const readmitted = putAndGet({ r: 1, w: 3 }, [
    { kind: "join", atMs: 10, node: "s1" },
    { kind: "remove", atMs: 300, node: "n3" },
    { kind: "return", atMs: 1_000, node: "n3", rebuilt: true },
    { kind: "leave", atMs: 1_300, node: "s1" },
    { kind: "restore", atMs: 2_800, node: "n3", agoMs: 400, downMs: 50 },
    cut(["n3"], ["n1", "n2", "s1"], 2_700, 3_000),
  ], 2_500_000);
  assert.deepEqual(outcomeOf(readmitted), []);
  assert.ok(outcomeOf(readmitted, hasty).includes("quorum-reads fails"));
});

Deno.test("holes: a lost fence is not excused if its node does not wait, or ignores the answer", () => {
  // n2 has not heard that s1 joins. After n1 is wiped, n2 is the first peer to answer it, and then
  // sends it puts.
  const putsAt = (atUs) => ({
    ...putAndGet({ timeoutMs: 400 }, [
      cut(["n2"], ["n1", "n3", "s1"], 100, 1_390),
      { kind: "join", atMs: 200, node: "s1" },
      { kind: "wipe", atMs: 1_400, node: "n1", downMs: 100 },
      cut(["n2"], ["n3", "s1"], 1_480, 1_000),
      { kind: "delay", atMs: 1_490, forMs: 500, from: ["n3", "s1"], to: ["n1"], latency: "50" },
    ]),
    workload: {
      kind: "script",
      clients: 1,
      operations: Array.from(
        { length: 16 },
        (_, i) => ({ atUs: atUs + i, client: 0, act: "put", key: `k${i}`, node: "n2" }),
      ),
    },
  });
  const impatient = alterReplica(({ node: { recovery: { rollCall } } }) => {
    rollCall.block = () => {};
  });
  const deaf = alterReplica(({ parts: { recoveryDriver } }) => {
    recoveryDriver["lostFences"]["fence"] = () => {};
  });
  for (const [hook, atUs] of [[impatient, 1_510_000], [deaf, 1_560_000]]) {
    assert.deepEqual(outcomeOf(putsAt(atUs)), []);
    assert.deepEqual(outcomeOf(putsAt(atUs), hook), ["fences-hold fails"]);
  }
});

Deno.test("holes: an epoch that is used again excuses only a node that has lost its fence", () => {
  // n2 gives its ranges up in epoch 3. Then n1, n2 and n3 lose their disks, and count epochs anew.
  const scenario = putAndGet({ gossipIntervalMs: 500 }, [
    { kind: "join", atMs: 200, node: "s1" },
    { kind: "leave", atMs: 700, node: "s1", ends: true },
    { kind: "leave", atMs: 1_500, node: "n2" },
    { kind: "remove", atMs: 2_700, node: "n3" },
    { kind: "revert", atMs: 2_790, node: "n1", agoMs: 2_600 },
    { kind: "wipe", atMs: 2_810, node: "n2", downMs: 0 },
  ]);
  scenario.workload.operations = each("put", 6_000);
  assert.deepEqual(outcomeOf(scenario), [
    "owners-forgotten in one-owner-list",
    "owners-forgotten in fences-hold",
  ]);

  const run = Run.start(parseScenario(scenario));
  run.finish();
  const evidence = run.evidence();
  const [{ served }] = evidence.record.servedBehindFence;
  const isExcused = (node, at) =>
    new Budget(evidence).excusesOf("fences-hold", { ...served, nodes: [node], at }).length > 0;
  assert.equal(isExcused("n2", 6_000_000), true);
  assert.equal(isExcused("n2", 2_800_000), false, "n2 still has its disk");
  assert.equal(isExcused("n1", 6_000_000), false, "n1 has lost no fence of this range");
});

/** Runs the scenario, and returns the simulator's record of the run together with its put. */
function recordOf(scenario) {
  const run = Run.start(parseScenario(scenario));
  run.finish();
  return { ...run.driver.record, news: run.evidence().news, put: run.driver.history.operations[0] };
}

Deno.test("holes: copies that are destroyed in turn, each after a repair, excuse no read", () => {
  const missing = (first, secondMs) => {
    const faults = [
      { ...first, atMs: 1_000 },
      { kind: "wipe", atMs: secondMs, node: "n2", downMs: 0 },
    ];
    const { copies, put } = recordOf(putAndGet({}, faults));
    return [1, 2, 3].findLast((count) => copies.copiesLostAt(put, count) < Infinity);
  };
  for (const first of [{ kind: "wipe", node: "n1", downMs: 0 }, { kind: "remove", node: "n1" }]) {
    assert.deepEqual([missing(first, 1_000), missing(first, 2_500)], [2, 1], first.kind);
  }
});

Deno.test("holes: a node that was removed once may still leave unreplaced", () => {
  const scenario = saved("leave_without_a_successor");
  const [{ node }] = scenario.faults.filter(({ kind }) => kind === "leave");
  const run = Run.start(parseScenario(scenario));
  run.driver.record.faults.entries.push(
    { kind: "removal", node, at: 0 },
    { kind: "join", node, at: 0 },
  );
  assert.deepEqual(run.finish().holes.map(({ hole }) => hole), ["left-unreplaced"]);
});

Deno.test("holes: a sound disk that its node sets aside excuses no loss", () => {
  const suspicious = alterReplica(({ node: { recovery } }) => {
    if (recovery.trust.age === "blank") recovery["current"] = { ...recovery.trust, age: "used" };
  });
  assert.ok(
    outcomeOf(saved("joined_through_a_new_disk"), suspicious).includes("kept-copies fails"),
  );
});

Deno.test("holes: a restore is noticed if the answer that ends the node's wait tells of it", () => {
  const faults = [{ kind: "restore", atMs: 1_500, node: "n3", agoMs: 1_200, downMs: 0 }];
  const { news } = recordOf(putAndGet({}, faults));
  assert.deepEqual(news.rollbacks.map((swap) => news.unnoticedPeriods(swap)), [[]]);
});

Deno.test("holes: a fuzz run counts the seeds that meet each", () => {
  const outcomes = [
    "fence_lost_and_counted_as_owner",
    "restored_and_alone",
    "former_owner_writes_alone",
  ]
    .map((name) => finishSeed(Run.start(parseScenario(saved(name)))));
  const { holes, failures } = outcomes.reduce(addOutcome, emptySummary());
  assert.deepEqual([holes, failures], [{ "fence-lost": 2 }, []]);
});
