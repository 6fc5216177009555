/**
 * Tests the outcomes of puts, sets and counters under drawn faults: an `ok` change is stored, and a
 * `failed` one leaves nothing behind.
 */
import assert from "node:assert/strict";
import { CounterWriter, SetWriter } from "../client/mod.ts";
import { fuzz } from "./fuzz.ts";

const [from, seeds] = (Deno.env.get("SEEDS") ?? "1,40").split(",").map(Number);
const CLIENTS = [{}, { routing: "partition-aware" }, { nodes: ["n2"], timeoutMs: 700 }];
const CHANGES = 5;

/**
 * The kinds of changes. `writer` makes change number i, and `times` counts how often each is
 * stored.
 */
const KINDS = {
  "puts": {
    writer: (client) => (i) => client.put("k", `${i}`),
    async times(client) {
      const stored = (await client.get("k")).siblings?.map((each) => each.json()) ?? [];
      return (i) => stored.filter((each) => each === i).length;
    },
  },
  "additions to a set": {
    writer(client) {
      const set = new SetWriter(client, "k");
      return (i) => set.add(`${i}`);
    },
    async times(client) {
      const { value } = await new SetWriter(client, "k").read();
      return (i) => Number(value.includes(`${i}`));
    },
  },
  "removals from a set": {
    writer(client) {
      const set = new SetWriter(client, "k");
      return async (i) => (await set.add(`${i}`)).outcome === "ok" ? set.remove(`${i}`) : {};
    },
    async times(client) {
      const { value } = await new SetWriter(client, "k").read();
      return (i) => Number(!value.includes(`${i}`));
    },
  },
  // Each addition raises a different digit of the total, so the total shows which were stored.
  "additions to a counter": {
    writer(client) {
      const counter = new CounterWriter(client, "k");
      return async (i) => {
        const added = await counter.add(4 ** i);
        return added.outcome === "indeterminate" && i % 2 === 0 ? counter.retry() : added;
      };
    },
    async times(client) {
      const { value } = await new CounterWriter(client, "k").read();
      return (i) => Math.floor(value / 4 ** i) % 4;
    },
  },
};

const ALLOWED = { ok: [1], failed: [0], indeterminate: [0, 1], undefined: [0, 1] };

const checking = ({ writer, times }, told) => async (cluster) => {
  const outcomes = new Map();
  await Promise.all(CLIENTS.map(async (options, index) => {
    const change = writer(cluster.client(options));
    for (let i = index * CHANGES; i < (index + 1) * CHANGES; i++) {
      outcomes.set(i, told((await change(i)).outcome));
      await cluster.sleep(50 * cluster.random());
    }
  }));
  await cluster.settle();
  const timesOf = await times(cluster.client());
  for (const [i, outcome] of outcomes) {
    assert.ok(ALLOWED[outcome].includes(timesOf(i)), `${outcome}, and stored ${timesOf(i)} times`);
  }
};

for (const [name, kind] of Object.entries(KINDS)) {
  Deno.test(`outcomes are true under faults: ${name}`, async () => {
    const seen = new Set();
    await fuzz({ from, seeds }, checking(kind, (outcome) => (seen.add(outcome), outcome)));
    for (const outcome of ["ok", "failed", "indeterminate"]) assert.ok(seen.has(outcome), outcome);
  });
}

Deno.test("a client that says ok or failed when it cannot know is found out", async () => {
  for (const [claim, times] of [["ok", 0], ["failed", 1]]) {
    const told = (outcome) => outcome === "indeterminate" ? claim : outcome;
    const message = new RegExp(`^${claim}, and stored ${times} times`);
    await assert.rejects(fuzz({ seeds: 200 }, checking(KINDS.puts, told)), { message });
  }
});
