import assert from "node:assert/strict";
import type { EndedOperation } from "../experiments/workload/wall_clock_load.ts";
import { runLoadTest } from "./load_run.ts";
import type { SendOperation } from "./sender.ts";
import type { LoadSettings } from "./settings.ts";
import { parseThreshold } from "./thresholds.ts";

const ABSENT: EndedOperation = { outcome: "ok", code: "absent" };
const SETTINGS: LoadSettings = {
  workload: "C",
  ratePerSecond: null,
  clients: 10,
  seconds: null,
  operations: 400,
  rampUpSeconds: 0,
  pattern: "uniform",
  keys: 4,
  valueBytes: 10,
  fill: true,
  seed: "1",
};

function run(settings: Partial<LoadSettings>, send: SendOperation, ...thresholds: string[]) {
  return runLoadTest({
    settings: { ...SETTINGS, ...settings },
    send,
    thresholds: thresholds.map(parseThreshold),
  });
}

Deno.test("load test: a read misses only a key whose write was acknowledged", async () => {
  const gets = new Map<string, number>();
  // The store loses key-0 and refuses key-1.
  const send: SendOperation = (operation, key) => {
    if (operation !== "get") return Promise.resolve(key === "key-1" ? "failed" : "ok");
    gets.set(key, (gets.get(key) ?? 0) + 1);
    return Promise.resolve(key === "key-0" || key === "key-1" ? ABSENT : "ok");
  };
  const { missed, absent, thresholds } = await run({}, send, "errors<1", "missed<1%");
  const [lost = 0, refused = 0] = [gets.get("key-0"), gets.get("key-1")];
  assert.equal(missed, lost - 1, "all but the get that reads the fill back");
  assert.equal(absent, missed + refused);
  assert.deepEqual(thresholds.map(({ passed }) => passed), [true, false]);
  assert.equal(thresholds[1]?.measured, 100 * missed / (400 - refused));
});

Deno.test("load test: it fails if the fill cannot be read back", async () => {
  const cases: [EndedOperation, RegExp][] = [
    [ABSENT, /none could be read back: the get of key-3 found no value/],
    [{ outcome: "ok", values: [new TextEncoder().encode("a page")] }, /found something else/],
    [{ outcome: "ok", values: [new Uint8Array(0)] }, /found something else/],
    [{ outcome: "failed", message: "HTTP 403" }, /failed: HTTP 403/],
  ];
  await Promise.all(
    cases.map(([read, message]) =>
      assert.rejects(
        run({}, (operation) => Promise.resolve(operation === "get" ? read : "ok")),
        message,
      )
    ),
  );
});

Deno.test("load test: operations that were never sent are errors, and have waited", async () => {
  const { all, unsent, errors, thresholds } = await run(
    { ratePerSecond: 1_000_000, clients: 1, seconds: 0.2, operations: null, fill: false },
    () => new Promise((resolve) => setTimeout(() => resolve("ok"), 300)),
    "errors<99%",
  );
  assert.ok(unsent > 199_000, `${unsent}`);
  assert.equal(all.failed, unsent);
  assert.deepEqual(errors.map(({ code, count }) => [code, count]), [["unsent", unsent]]);
  assert.equal(thresholds[0]?.passed, false);
});

Deno.test("load test: workload D reads only inserts that were acknowledged", async () => {
  const stored = new Set<string>();
  let inserts = 0;
  let newKeysRead = 0;
  const { absent } = await run(
    { workload: "D", pattern: "latest", operations: 2_000 },
    async (operation, key) => {
      if (operation === "get") {
        if (Number(key.slice(4)) >= SETTINGS.keys) newKeysRead++;
        return stored.has(key) ? "ok" : ABSENT;
      }
      // Delay the answer by some microtasks, so that other clients go on meanwhile.
      for (let turn = 0; turn < 20; turn++) await Promise.resolve();
      if (operation === "insert" && ++inserts % 3 === 0) return "indeterminate";
      stored.add(key);
      return "ok";
    },
  );
  assert.equal(absent, 0);
  assert.ok(newKeysRead > 1_000, `${newKeysRead}`);
});
