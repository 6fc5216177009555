import assert from "node:assert/strict";
import { Run } from "../lib/simulation/run.ts";
import { parseScenarioText } from "../lib/simulation/scenario/scenario.ts";
import { pageOf } from "../tests/support/markdown.ts";
import { runOwn } from "../tests/support/programs.ts";

const choose = (...args) => runOwn("cli/choose.ts", args);

Deno.test("choose: prints the answer that docs/choosing.md shows", async () => {
  const text = await Deno.readTextFile(new URL("../docs/choosing.md", import.meta.url));
  const [command, answer] = pageOf("", text).blocks;
  const [, flags] = /^dynamo choose (.*?) +#/.exec(command.code);
  const { code, out, err } = await choose(...flags.split(" "));
  assert.equal(code, 0, err);
  let rest = out;
  for (const part of answer.code.split("…").map((each) => each.trim())) {
    assert.ok(rest.includes(part), `the page has\n${part}\nbut the answer goes on with\n${rest}`);
    rest = rest.slice(rest.indexOf(part) + part.length);
  }
});

Deno.test("choose: exits with 1 if nothing fits, and with 2 for a bad flag", async () => {
  const { code, out } = await choose("--survive", "zone", "--zones", "2", "--json");
  const { best, candidates } = JSON.parse(out);
  assert.deepEqual([code, best], [1, null]);
  assert.ok(candidates.length > 0 && candidates.every(({ misses }) => misses.includes("survive")));
  for (
    const [flag, value] of [["--p99", "soon"], ["--zone-latency", "exp("], ["--latency", "no.csv"]]
  ) {
    const { code, err } = await choose(flag, value);
    assert.deepEqual([code, err.includes(flag)], [2, true], err);
  }
});

Deno.test("choose: --save writes the scenario, which passes in `simulate`", async () => {
  const file = await Deno.makeTempFile({ suffix: ".json" });
  try {
    const { code, err } = await choose("--puts", "0.9", "--routing", "owners", "--save", file);
    assert.equal(code, 0, err);
    const scenario = parseScenarioText(await Deno.readTextFile(file));
    assert.deepEqual([scenario.workload.acts.put, scenario.faults.length], [0.9, 1]);
    assert.ok(scenario.capacity.stepsPerSecond > 20_000);
    assert.ok(Run.start(scenario, { json: false }).finish().ok);
  } finally {
    await Deno.remove(file);
  }
});
