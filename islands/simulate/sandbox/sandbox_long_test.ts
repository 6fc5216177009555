import assert from "node:assert/strict";
import { runScenario } from "../../../lib/simulation/run.ts";
import { timeMachine } from "../testing/time_machine.ts";
import { linkTo, readLink } from "../timeline/link.ts";
import { figuresOf } from "./figures.ts";
import { DURATION_MS, FIRST_KNOBS, turned } from "./knobs.ts";
import { Sandbox, type Tool } from "./sandbox.ts";

async function entered(waits = false) {
  const { machine, settled } = timeMachine();
  const sandbox = new Sandbox(machine, waits);
  const at = async (ms: number, act: () => void = () => {}) => {
    machine.goTo(ms * 1_000);
    act();
    await settled();
    assert.equal(machine.refusal.value, null);
    assert.deepEqual(machine.main.value.violations, []);
  };
  const click = (ms: number, tool: Tool, node: string) =>
    at(ms, () => {
      sandbox.tool.value = tool;
      sandbox.click(node);
    });
  const counts = (ms = DURATION_MS) =>
    Object.fromEntries(
      figuresOf(machine.main.value, ms * 1_000).map(({ name, text }) => [name, parseFloat(text)]),
    );
  const frameAt = async (ms: number) => {
    machine.playing.value = false;
    await at(ms);
    machine.tick(0);
    await settled();
    return machine.frames.main.value;
  };
  const states = async (ms: number) => (await frameAt(ms)).nodes.map(({ state }) => state).join();
  await at(0, () => sandbox.enter());
  return { machine, sandbox, at, click, counts, frameAt, states };
}

Deno.test("sandbox: knobs give way to each other", () => {
  const alone = { ...FIRST_KNOBS, nodes: 1, n: 1, r: 1, w: 1 };
  assert.deepEqual(turned(FIRST_KNOBS, { nodes: 1 }), alone);
  assert.deepEqual(turned(FIRST_KNOBS, { r: 7 }), { ...FIRST_KNOBS, nodes: 7, n: 7, r: 7 });
  assert.deepEqual(turned(FIRST_KNOBS, { n: 1 }), { ...FIRST_KNOBS, n: 1, r: 1, w: 1 });
});

Deno.test("sandbox: it runs at once, or waits for Play with reduced motion", async () => {
  assert.equal((await entered()).machine.playing.value, true);
  const { machine, click, states } = await entered(true);
  await click(100, "crash", "n2");
  assert.equal(machine.playing.value, false);
  assert.equal(machine.frames.main.value.nodes[1].state, "down");
  assert.equal(await states(99), "up,up,up,up,up");
});

Deno.test("sandbox: a split makes 3/2/2 stale if it is sloppy, and refuse if it is strict", async () => {
  const { machine, sandbox, at, counts } = await entered();
  const { Served, Refused, Stale, Lost } = counts();
  assert.ok(Served > 600);
  assert.deepEqual([Refused, Stale, Lost], [0, 0, 0]);
  const past = counts(300);
  await at(300, () => sandbox.split());
  assert.deepEqual(counts(300), past);
  assert.ok(counts(1_000).Stale > 0);
  const sloppy = machine.main.value;
  await at(1_000, () => sandbox.turn({ sloppy: false }));
  assert.equal(machine.at.value, 0);
  assert.deepEqual(machine.main.value.scenario.faults, sloppy.scenario.faults);
  assert.equal(counts().Stale, 0);
  assert.ok(counts().Refused > 50);
  // A setting that was only passed does not replace the figures to compare with.
  await at(0, () => sandbox.turn({ r: 1 }));
  assert.deepEqual(sandbox.previous.value, { run: sloppy, knobs: FIRST_KNOBS, at: 1_000_000 });
  await at(500, () => sandbox.startAgain());
  assert.deepEqual([machine.main.value.scenario.faults, sandbox.previous.value], [[], null]);
  assert.ok(counts(1_000).Stale > 0, "R + W = N");
});

Deno.test("sandbox: clients go round a dead node, and a click brings it back", async () => {
  const { click, counts, states } = await entered();
  await click(2_000, "crash", "n2");
  await click(500, "crash", "n2");
  await click(1_500, "crash", "n2");
  assert.equal(await states(1_400), "up,down,up,up,up");
  assert.equal(await states(2_500), "up,up,up,up,up");
  assert.ok(counts().Refused <= 2, "only what was under way");
});

Deno.test("sandbox: any two groups; a node that joins is on one side; fewer nodes keep the split", async () => {
  const { sandbox, at, click, frameAt } = await entered();
  const groups = async (ms: number) => (await frameAt(ms)).groups.join(" | ");
  await click(100, "split", "n1");
  await click(200, "split", "n5");
  await at(300, () => sandbox.addNode());
  await at(900, () => sandbox.heal());
  assert.equal(await groups(150), "n2,n3,n4,n5,s1 | n1");
  assert.equal(await groups(800), "n2,n3,n4,s1 | n1,n5");
  assert.equal(await groups(901), "");
  await at(1_000, () => sandbox.turn({ nodes: 4 }));
  assert.equal(await groups(800), "n2,n3,n4,s1 | n1");
});

Deno.test("sandbox: nodes join and go, but N of them stay", async () => {
  const { machine, sandbox, at, click, counts, states } = await entered();
  await at(100, () => sandbox.addNode());
  await click(1_000, "remove", "n1");
  await click(2_500, "crash", "n2");
  await click(3_000, "remove", "n2");
  await click(4_500, "remove", "n3");
  await click(6_000, "remove", "n4");
  assert.equal(sandbox.notice.value, "N = 3 needs n4. Lower N first.");
  await states(6_000);
  await click(6_000, "crash", "n1");
  assert.equal(sandbox.notice.value, "n1 is not a member at this instant.");
  assert.equal(await states(7_900), "gone,gone,gone,up,up,up");
  assert.ok(machine.main.value.operations.some(({ node }) => node === "s1"));
  assert.equal(counts().Lost, 0);
});

Deno.test("sandbox: each figure has an example with an explanation, and time returns after it", async () => {
  const { machine, sandbox, at, click } = await entered();
  await at(0, () => sandbox.turn({ n: 2, r: 1, w: 1 }));
  await at(100, () => sandbox.split());
  for (const node of ["n1", "n2", "n3", "n4", "n5"]) await click(3_000, "wipe", node);
  await at(4_000);
  const said: string[] = [];
  for (const figure of figuresOf(machine.main.value, 4_000_000)) {
    await at(machine.at.value / 1_000, () => sandbox.ask(figure));
    const { title, explanation } = machine.why.value;
    said.push([title, ...explanation.sentences.map(({ text }) => text)].join(" "));
    assert.equal(sandbox.now, 4_000_000);
  }
  const expected = [
    /was served in .* needed [RW] = 1, and was \w+ by n\d.* messages in a row\. The slowest, from/,
    /failed: .* The cause: .* empty disk/,
    /was acknowledged by .* was answered by/,
    /2 siblings.* returned both/,
    /had a copy, and lost it/,
    /was served in \d{3} ms.* stopped waiting for a node that was silent/,
  ];
  for (const [i, pattern] of expected.entries()) assert.match(said[i], pattern);
  sandbox.closeWhy();
  assert.deepEqual([machine.at.value, machine.why.value], [4_000_000, null]);
});

Deno.test("sandbox: its link and its file repeat the run, and it goes on from a link", async () => {
  const { machine, sandbox, at, click } = await entered();
  await at(0, () => sandbox.turn({ latencyMs: 7, w: 3 }));
  await click(250.5, "crash", "n3");
  await at(400, () => sandbox.addNode());
  const { traceHash, scenario } = machine.main.value;
  assert.equal(runScenario(scenario).traceHash, traceHash);
  const linked = await readLink(await linkTo(machine.linked));
  const other = await entered();
  await other.at(0, () => other.machine.open(linked.scenario, linked));
  assert.equal(other.machine.differs.value, false);
  await other.at(700, () => other.sandbox.enter());
  assert.deepEqual(other.sandbox.knobs.value, sandbox.knobs.value);
  assert.equal(other.machine.main.value.traceHash, traceHash);
  assert.equal(other.machine.at.value, 700_000);
});

Deno.test("sandbox: a stale read at 3/2/2 blames stand-ins and the split, also after the healing", async () => {
  const { machine, sandbox, at } = await entered();
  await at(500, () => sandbox.split());
  await at(3_000, () => sandbox.heal());
  const said = async (ms: number) => {
    await at(ms, () => sandbox.ask(figuresOf(machine.main.value, ms * 1_000)[2]));
    return machine.why.value.explanation.sentences.map(({ text }) => text).join(" ");
  };
  for (const ms of [2_000, 5_000]) assert.match(await said(ms), /stood in for .* split/);
  await at(0, () => sandbox.startAgain());
  await at(0, () => sandbox.turn({ r: 1, w: 1 }));
  assert.match(await said(5_000), /R \+ W = 2 is not above N = 3/);
});

Deno.test("sandbox: an act while an example is shown applies where time was left", async () => {
  const { machine, sandbox, at } = await entered();
  await at(100, () => sandbox.split());
  await at(4_000, () => sandbox.ask(figuresOf(machine.main.value, 4_000_000)[5]));
  assert.ok(machine.at.value < 3_000_000);
  await at(machine.at.value / 1_000, () => sandbox.heal());
  assert.equal(sandbox.faults.value[0].forMs, 3_900);
});

Deno.test("sandbox: figures are compared only between runs with the same faults", async () => {
  const { machine, sandbox, at } = await entered();
  await at(1_000, () => sandbox.turn({ latencyMs: 11 }));
  assert.notEqual(sandbox.previous.value, null);
  await at(100, () => sandbox.split());
  assert.equal(sandbox.previous.value, null);
  assert.equal(machine.key.value, "k0");
});

Deno.test("sandbox: the last instant still shows the faults; a dead last owner stays removed", async () => {
  const { sandbox, at, click, frameAt, states } = await entered();
  await at(0, () => sandbox.turn({ n: 1 }));
  await click(500, "crash", "n2");
  await click(600, "remove", "n2");
  await click(700, "crash", "n1");
  await at(5_000, () => sandbox.split());
  assert.equal(await states(DURATION_MS), "down,gone,up,up,up");
  assert.equal((await frameAt(DURATION_MS)).groups.length, 2);
});

Deno.test("sandbox: a node that cannot finish leaving can be crashed, and then removed", async () => {
  const { sandbox, at, click, states } = await entered();
  await at(100, () => sandbox.split());
  await click(500, "remove", "n4");
  await click(1_000, "remove", "n4");
  assert.match(sandbox.notice.value, /^n4 is leaving/);
  await click(1_000, "crash", "n4");
  assert.equal(await states(1_100), "up,up,up,down,up");
  await click(1_100, "remove", "n4");
  assert.equal(await states(2_000), "up,up,up,gone,up");
});

Deno.test("sandbox: more founders leave out the nodes for which there is no room", async () => {
  const { machine, sandbox, at } = await entered();
  sandbox.faults.value = [1, 2, 3, 4].map((i) => ({ kind: "join", node: `s${i}`, atMs: 7_999 }));
  await at(0, () => sandbox.turn({ nodes: 9 }));
  assert.equal(machine.main.value.processes.at(-1), "s3");
});

Deno.test("sandbox: the debugger returns to where an example was asked for; none cites a later time", async () => {
  const { machine, sandbox, at } = await entered();
  await at(0, () => sandbox.split());
  await at(DURATION_MS, () => sandbox.ask(figuresOf(machine.main.value, 8_000_000)[2]));
  assert.deepEqual(machine.why.value.explanation.sentences.filter(({ at }) => at > 8_000_000), []);
  sandbox.closeWhy();
  await at(4_000, () => sandbox.ask(figuresOf(machine.main.value, 4_000_000)[5]));
  await at(machine.at.value / 1_000, () => sandbox.enter());
  assert.equal(machine.at.value, 4_000_000);
  await at(500, () => sandbox.enter());
  assert.equal(machine.at.value, 500_000);
});
