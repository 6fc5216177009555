// A probe runs once on real sockets, files and timers, and then in runs. It must see the same in all.
import "dynamo-simulator/globals";
import assert from "node:assert/strict";
import { test } from "node:test";
import { simulate } from "dynamo-simulator/simulation";

/** In a run, the timeout overtakes all work that virtual time does not wait for. */
async function inTime(look) {
  let timer;
  const late = new Promise((_, fail) => timer = setTimeout(fail, 60_000, new Error("overtaken")));
  try {
    return await Promise.race([look(), late]);
  } finally {
    clearTimeout(timer);
  }
}

/** `look` returns what it has seen. */
export function probe(name, look) {
  test(name, async () => {
    const real = await inTime(look);
    assert.notEqual(real, undefined, "the probe returns nothing to compare");
    const inFunction = () => inTime(look);
    const inProcess = (cluster) => cluster.process("probe", () => {}).run(inFunction);
    for (const run of [inFunction, inProcess]) {
      const { value, warnings } = await simulate({ nodes: 1 }, run);
      assert.deepEqual({ value, warnings }, { value: real, warnings: [] }, run.name);
    }
  });
}
