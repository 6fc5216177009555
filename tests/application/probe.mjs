// A *probe* is a test that runs once on real sockets, files and timers, and then in simulated runs.
// It must observe the same in all of them.
import "dynamo-simulator/globals";
import assert from "node:assert/strict";
import { test } from "node:test";
import { simulate } from "dynamo-simulator/simulation";

/**
 * Runs `observe` with a timeout. In a simulated run, the timeout fires before any work that virtual
 * time does not wait for, and so exposes such work.
 */
async function withTimeout(observe) {
  let timer;
  const late = new Promise((_, fail) => timer = setTimeout(fail, 60_000, new Error("overtaken")));
  try {
    return await Promise.race([observe(), late]);
  } finally {
    clearTimeout(timer);
  }
}

/** Declares a probe. `observe` does the work, and returns the observations to compare. */
export function probe(name, observe) {
  test(name, async () => {
    const real = await withTimeout(observe);
    assert.notEqual(real, undefined, "the probe returns nothing to compare");
    const inFunction = () => withTimeout(observe);
    const inProcess = (cluster) => cluster.process("probe", () => {}).run(inFunction);
    for (const run of [inFunction, inProcess]) {
      const { value, warnings } = await simulate({ nodes: 1 }, run);
      assert.deepEqual({ value, warnings }, { value: real, warnings: [] }, run.name);
    }
  });
}
