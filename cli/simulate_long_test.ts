import assert from "node:assert/strict";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { mutantNamed } from "../lib/simulation/mutants/mutants.ts";
import { drawRace } from "../lib/simulation/races/races.ts";
import { swarmScenario } from "../lib/simulation/scenario/swarm.ts";
import { stateless } from "../lib/simulation/world/fault_hook.ts";
import { VERSION } from "../nodes/system/version.ts";
import { withDirectory } from "../tests/support/live_cluster.ts";
import { runOwn } from "../tests/support/programs.ts";
import { explain } from "./fuzz/explain.ts";

const run = (command: string, ...args: string[]) => runOwn(`cli/${command}.ts`, args);

Deno.test("simulate: a run in which no write was acknowledged is not a success", async () => {
  const args = ["--ops", "30", "--timeout-ms", "5", "--latency", "20"];
  const { code, out } = await run("simulate", ...args);
  assert.match(out, /FAILED none of the \d+ writes was acknowledged/);
  assert.equal(code, 1);
});

Deno.test("simulate: a fault that is named but cannot happen gets a warning", async () => {
  const { code, err } = await run("simulate", "--ops", "50", "--faults", "join,crash");
  assert.match(err, /warning: --faults names join, which this run does not have/);
  assert.equal(code, 0);
});

Deno.test("simulate: invalid input exits with 2 and names field, value and what is allowed", async () => {
  await withDirectory(async (directory) => {
    const file = (name: string, scenario: unknown) => {
      const path = join(directory, name);
      Deno.writeTextFileSync(path, JSON.stringify(scenario));
      return path;
    };
    const cases: [string[], RegExp][] = [
      [
        ["--faults", "meteor"],
        /--faults must be none, all, or some of loss,.* 'meteor' is unknown/,
      ],
      [["--faults", "partiton"], /'partiton' is unknown\. Did you mean 'partition'\?/],
      [["--faults", "all,none"], /--faults must be .* it is 'all,none', but 'all' must be alone/],
      [["--latency=-3"], /from 0 to 86400000 ms: it is -3/],
      [["--seed", "x"], /--seed must be a whole number .* it is 'x'/],
      [["--r", "4", "--n", "3"], /--r must be a whole number from 1 to 3: current value is 4/],
      [["--ops", "0"], /whole number from 1/],
      [
        ["--nodes", "5", "--weights", "1,2"],
        /--weights must name one for each of the 5 nodes: 2 are/,
      ],
      [
        ["--weights", "1,2", "--zones", "a,b,c"],
        /--zones must name one for each of the 2 nodes: 3/,
      ],
      [["--ops", "1", "--save", join(directory, "no", "file")], /Cannot write --save/],
      [["--ops", "1", "--trace", join(directory, "no", "file")], /Cannot write --trace/],
      [["--ops", "1", "--history", join(directory, "no", "file")], /Cannot write --history/],
      [["--replay", join(directory, "none.json")], /Cannot read --replay/],
      [
        ["--replay", "any.json", "--nodes", "9", "--ops", "1000", "--json"],
        /--replay runs .* so --nodes, --ops cannot be given with it: only --save, --trace, --trace-format, --history, --direct, --json can/,
      ],
      [["--replay", file("new.json", { version: 99 })], /version must be at most 1/],
      [
        [
          "--replay",
          file("odds.json", { faults: [{ kind: "loss", atMs: 0, forMs: 1, probability: 2 }] }),
        ],
        /faults\[0\]\.probability must be a probability from 0 to 1: current value is 2/,
      ],
    ];
    const answers = await Promise.all(cases.map(([args]) => run("simulate", ...args)));
    cases.forEach(([args, message], i) => {
      assert.equal(answers[i]?.code, 2, `${args}: ${answers[i]?.err}`);
      assert.match(answers[i]?.err ?? "", message);
      assert.equal(answers[i]?.out, "");
    });
  });
});

Deno.test("simulate: an alias gives the same run as the kinds that it stands for", async () => {
  const [aliases, kinds] = await Promise.all([
    "cut,lossy,disk,full-disk",
    "partition,loss,duplicate,delay,disk-slow,disk-failing,disk-full",
  ].map(async (list) => {
    const { out, err } = await run("simulate", "--ops", "50", "--faults", list);
    return /trace hash (\w+)/.exec(out)?.[1] ?? assert.fail(err);
  }));
  assert.equal(aliases, kinds);
});

Deno.test("simulate: prints text, and writes a trace of every event and the scenario", async () => {
  await withDirectory(async (directory) => {
    const trace = join(directory, "trace.jsonl");
    const saved = join(directory, "scenario.json");
    const args = [
      "--nodes",
      "3",
      "--ops",
      "50",
      "--faults",
      "restart",
      "--trace",
      trace,
      "--save",
      saved,
    ];
    const { code, out } = await run("simulate", ...args);
    assert.equal(code, 0, out);
    const hash = /trace hash ([0-9a-f]{16})/.exec(out)?.[1];
    assert.ok(hash);
    assert.match(out, /3 nodes, N=3 R=2 W=2, dvv, seed 1\n50 operations: /);
    assert.match(out, /ok +no-lost-write/);
    const entries = Deno.readTextFileSync(trace).trimEnd().split("\n").map((line) =>
      JSON.parse(line)
    );
    const events = Number(/(\d+) events/.exec(out)?.[1]);
    assert.equal(entries.filter((entry) => entry.what === "step").length, events);
    assert.ok(entries.some((entry) => entry.what === "fault" && /restart/.test(entry.text)));
    const history = join(directory, "history.jsonl");
    const replayed = await run(
      ...["simulate", "--replay", saved, "--trace", trace, "--history", history, "--json"] as const,
    );
    const { traceHash, operations, healingReads } = JSON.parse(replayed.out);
    assert.equal(traceHash, hash);
    const lines = Deno.readTextFileSync(history).trimEnd().split("\n");
    assert.equal(lines.length, 2 * (operations.total + healingReads.total));
    assert.equal(operations.total, 50);
    assert.equal(typeof healingReads.total, "number");
    assert.equal(replayed.err, "");

    Deno.writeTextFileSync(saved, Deno.readTextFileSync(saved).replace(`"${VERSION}"`, '"0.0.1"'));
    const later = await run("simulate", "--replay", saved, "--json");
    assert.deepEqual([later.code, JSON.parse(later.out).traceHash], [0, hash]);
    assert.match(later.err, /^warning: This run was saved by release 0\.0\.1, .* may differ\.\n$/);
  });
});

Deno.test("fuzz: two workers give the same results as one", async () => {
  const figures = async (workers: string) => {
    const args = ["--seeds", "12", "--from", "7", "--workers", workers, "--json"];
    const { code, out, err } = await run("fuzz", ...args);
    assert.equal(code, 0, err);
    const { realMs: _realMs, seedsPerSecond: _rate, ...summary } = JSON.parse(out);
    return summary;
  };
  const one = await figures("1");
  assert.equal(one.seeds, 12);
  assert.deepEqual(one.failures, []);
  assert.deepEqual(await figures("2"), one);
  const refused = await run("fuzz", "--seeds", "0");
  assert.equal(refused.code, 2);
  assert.match(refused.err, /whole number from 1/);
  const nowhere = await run("fuzz", "--seeds", "1", "--out", fileURLToPath(import.meta.url));
  assert.equal(nowhere.code, 2);
  assert.match(nowhere.err, /--out must be a directory that can be created/);
});

Deno.test("fuzz: a failing seed is shrunk, drawn, and written with the command that replays it", async () => {
  await withDirectory(async (directory) => {
    const mutant = mutantNamed("ack-before-store");
    assert.ok(mutant);
    const options = { checker: mutant.caughtBy, out: directory, triesMax: 200 };
    const run = () => ({ hook: mutant.createHook() });
    const { text, files, scenario } = explain(swarmScenario(1, { mode: "dvv" }), {
      ...options,
      run,
    });
    assert.match(text, /^seed 1 fails honest-replies:/);
    assert.ok(text.includes(`deno task simulate --replay ${files.shrunk}`));
    const saved = JSON.parse(await Deno.readTextFile(files.shrunk));
    assert.deepEqual(saved, { ...scenario, release: VERSION });
    assert.match(await Deno.readTextFile(files.svg), /^<svg /);
    assert.match(await Deno.readTextFile(files.text), /honest-replies/);
    const operations = scenario.workload.kind === "script"
      ? scenario.workload.operations.length
      : 0;
    assert.ok(operations >= 1 && operations <= 5, `${operations} operations are left`);
  });
});

Deno.test("fuzz: the diagram shows a spare that joins, and the release of what was held", () =>
  withDirectory(async (out) => {
    const replica = ({ node }) =>
      node.out.guard = (name, refuses) => refuses && name !== "read-at-non-owner";
    const run = () => ({ hook: stateless({ replica }) });
    const scenario = drawRace("read-at-non-owner", 1);
    const { files } = explain(scenario, { checker: "quorum-reads", out, triesMax: 1, run });
    assert.match(await Deno.readTextFile(files.text), /n3 +s1 .*hold of n3 ends/s);
  }));

Deno.test("explore: says how far it came, and refuses an unknown scope", async () => {
  const { code, out } = await run("explore", "siblings", "--deviations", "0", "--json");
  assert.equal(code, 0);
  const { scope, toTheEnd, completed, states, violation } = JSON.parse(out);
  assert.deepEqual([scope, toTheEnd, completed, violation], ["siblings", true, 0, null]);
  assert.ok(states > 10);
  const refused = await run("explore", "sibling");
  assert.equal(refused.code, 2);
  assert.match(refused.err, /The scope must be one of quorum-under-churn, .*: it is 'sibling'/);
});
