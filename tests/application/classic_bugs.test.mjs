// Tests that `fuzz` finds three classic bugs, each of which needs a fault in the application's own
// processes. `SEEDS` sets how many seeds the correct versions run.
import "dynamo-simulator/globals";
import assert from "node:assert/strict";
import process from "node:process";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { fuzz, simulate } from "dynamo-simulator/simulation";

/** Strict quorums overlap, so faults of the nodes alone break none of the programs. */
const STORE = { nodes: 3, config: { sloppy: false } };

async function surely(call) {
  for (;; await sleep(500)) {
    const result = await call();
    if (result.outcome === "ok") return result;
  }
}

const survives = (work) => work.then(() => true, (error) => assert.equal(error.code, "crashed"));

const outbox = (isRight) => async (cluster) => {
  const shop = cluster.process("shop", () => cluster.client());
  await survives(shop.run(async (client) => {
    for (const key of isRight ? ["outbox", "order"] : ["order", "outbox"]) {
      await surely(() => client.put(key, "7"));
    }
  }));
  await cluster.settle();
  const has = async (key) => (await cluster.client().get(key)).found;
  assert.ok(!await has("order") || await has("outbox"), "no outbox entry");
};

/**
 * A program in which the newest write wins. The buggy version orders writes by its clock, and the
 * correct one by a counter that it increments from the value it read.
 */
const newestWins = (isRight) => async (cluster) => {
  const resolve = (all) => all.toSorted((a, b) => b.json().at - a.json().at)[0];
  for (const name of ["old", "new"]) {
    const server = cluster.process(name, () => cluster.client({ resolve }));
    const isSaved = await survives(server.run(async (client) => {
      const read = await surely(() => client.get("profile"));
      const at = isRight ? (read.found ? read.json().at : 0) + 1 : Date.now();
      await surely(() => client.put("profile", { json: { name, at } }));
    }));
    if (!isSaved) return;
    await sleep(200);
  }
  await cluster.settle();
  const read = await cluster.client({ resolve }).get("profile");
  assert.equal(read.json().name, "new", "the older write has won");
};

/**
 * A program that holds a lease from a lock service. The holder checks its lease, but can be paused
 * after the check.
 */
const lease = (isRight) => async (cluster) => {
  let expiresMs = -1;
  const acquire = () => cluster.nowMs > expiresMs ? expiresMs = cluster.nowMs + 10_000 : 0;
  const work = (name) => async (client) => {
    for (;; await sleep(2_000)) {
      const untilMs = acquire();
      if (untilMs === 0) continue;
      const read = await client.get("payout");
      if (read.found) return;
      if (read.outcome !== "ok" || cluster.nowMs > untilMs - 5_000) continue;
      const paid = await client.put("payout", isRight ? "for job 7" : `by ${name}`);
      if (paid.outcome === "ok") return;
    }
  };
  const workers = ["a", "b"].map((name) =>
    cluster.process(name, () => cluster.client()).run(work(name))
  );
  await Promise.all(workers.map(survives));
  await cluster.settle();
  const { siblings = [] } = await cluster.client().get("payout");
  assert.ok(new Set(siblings.map((each) => each.text())).size <= 1, "paid twice");
};

for (
  const [program, message, from = 1] of [
    [
      outbox,
      /^no outbox entry\n[^]* 1 drawn fault:\n.*process shop (crashes|restarts)[^]*\[shop\] n\d put order/,
    ],
    [
      newestWins,
      /^the older write has won\n[^]* 1 drawn fault:\n.*clock of process (old is .* ahead|new is .* behind)/,
    ],
    // The search starts at seed 16, because seed 15 pays twice for another reason: a network
    // partition hides an indeterminate put from the next holder of the lease.
    [lease, /^paid twice\n[^]* 1 drawn fault:\n.*process a is paused/, 16],
  ]
) {
  test(`${program.name}: the bug is found, and simulate repeats it with the error's faults`, async () => {
    const error = await fuzz({ ...STORE, from }, program(false)).then(
      assert.fail,
      (error) => error,
    );
    assert.match(error.message, message);
    const { seed, faults } = error;
    const again = await simulate(
      { ...STORE, seed, faults },
      (cluster) => program(false)(cluster).catch(({ name }) => name),
    );
    assert.deepEqual([again.value, again.history], ["AssertionError", error.history]);
  });

  test(`${program.name}: the right version passes`, async () => {
    const seeds = Number(process.env.SEEDS ?? 100);
    assert.deepEqual((await fuzz({ ...STORE, seeds }, program(true))).warnings, []);
  });
}

for (const [program, percent] of [[outbox, 13], [newestWins, 9], [lease, 7]]) {
  test(`${program.name}: the bug shows in ${percent}% of the seeds or more`, async () => {
    const seeds = 400;
    // Failures are collected in a set, because `fuzz` runs some seeds more than once.
    const found = new Set();
    await fuzz({ ...STORE, seeds }, (cluster) =>
      program(false)(cluster).catch((error) => {
        assert.equal(error.name, "AssertionError");
        found.add(cluster.random());
      }));
    assert.ok(100 * found.size >= percent * seeds, `${found.size} of ${seeds}`);
  });
}
