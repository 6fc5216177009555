import assert from "node:assert/strict";
import { effect } from "@preact/signals";
import { neighbourOf } from "../../components/time_scale.ts";
import { runScenario } from "../../lib/simulation/run.ts";
import { formatScenario } from "../../lib/simulation/scenario/scenario.ts";
import { nodeFault } from "./edits.ts";
import { EXAMPLES } from "./examples.ts";
import { LINK_CHARACTERS_MAX, LinkError, linkTo, readLink } from "./link.ts";
import { firstSentAfter, messagesWithin } from "./messages.ts";
import { AS_IT_WAS } from "./origin.ts";
import { requestLines } from "./request_lines.ts";
import { timeMachine } from "../stage/testing/time_machine.ts";

async function opened(id: string) {
  const { machine, settled } = timeMachine();
  machine.open(EXAMPLES.find((example) => example.id === id)?.scenario);
  await settled();
  const run = machine.main.value;
  assert.ok(run !== null, machine.refusal.value ?? "");
  return { machine, settled, run };
}

Deno.test("examples: each shows what it promises, and breaks no guarantee", async () => {
  const promised = {
    first: [],
    siblings: ["siblings"],
    stale: ["stale"],
    hints: ["fault", "suspicion"],
    split: ["fault", "siblings"],
  };
  assert.deepEqual(EXAMPLES.map(({ id }) => id), Object.keys(promised));
  for (const [id, kinds] of Object.entries(promised)) {
    const { run } = await opened(id);
    const found = new Set(run.marks.map(({ kind }) => kind));
    for (const kind of kinds) assert.ok([...found].some((each) => each === kind), `${id}: ${kind}`);
    assert.deepEqual(run.violations, [], id);
  }
});

Deno.test("time machine: a change by hand is the same run as its scenario from a file", async () => {
  const { machine, settled, run } = await opened("hints");
  machine.goTo(400_000);
  machine.forking.value = true;
  machine.addFault(nodeFault("crash", "n3", run.processes.slice(1), 400.001, 300));
  await settled();
  machine.addRequest("put", "mine", "n1");
  await settled();
  const changed = machine.main.value;
  assert.ok(changed !== null);
  assert.equal(machine.at.value, 400_000);
  assert.equal(changed.traceHash, runScenario(changed.scenario).traceHash);
  assert.notEqual(changed.traceHash, run.traceHash);
  // The run without the changes stays until the comparison is closed.
  assert.equal(machine.other.value?.traceHash, run.traceHash);
  assert.equal(machine.frames.other.value?.nodes[2]?.state, "up");
  machine.goTo(450_000);
  await settled();
  assert.equal(machine.frames.main.value?.nodes[2]?.state, "down");
  machine.undo();
  await settled();
  machine.undo();
  await settled();
  assert.equal(machine.main.value?.traceHash, run.traceHash);
});

Deno.test("time machine: a link opens the same run at the same instant", async () => {
  const { machine, settled, run } = await opened("split");
  machine.goTo(500_000);
  machine.addFault(nodeFault("pause", "n5", run.processes.slice(1), 500.001, 100));
  await settled();
  const { linked } = machine;
  assert.ok(linked !== null);
  const fragment = await linkTo(linked);
  assert.ok(fragment !== null && fragment.length < LINK_CHARACTERS_MAX);
  const read = await readLink(fragment);
  assert.ok(read !== null);

  const second = timeMachine();
  second.machine.open(read.scenario, read);
  await second.settled();
  assert.equal(second.machine.main.value?.traceHash, machine.main.value?.traceHash);
  assert.equal(second.machine.at.value, 500_000);
  assert.equal(second.machine.differs.value, false);
  assert.deepEqual(second.machine.linked, linked);

  assert.equal(await readLink("#other"), null);
  await assert.rejects(readLink(fragment.slice(0, -20)), LinkError);
  second.machine.open(read.scenario, { ...read, traceHash: "0" });
  await second.settled();
  assert.equal(second.machine.differs.value, true);
});

Deno.test("time machine: only a file of another release gets the note on its trace", async () => {
  const { machine, settled, run } = await opened(EXAMPLES[0].id);
  const noteOf = async (...args: Parameters<typeof machine.open>) => {
    machine.open(...args);
    await settled();
    return machine.releaseNote.value;
  };
  const old = JSON.stringify(run.scenario);
  assert.match(await noteOf(old) ?? "", /saved by an earlier release/);
  assert.equal(await noteOf(old, machine.linked), null, "a link compares the trace hashes");
  assert.equal(await noteOf(run.scenario), null, "the stage opens whole scenarios");
  assert.equal(await noteOf(formatScenario(run.scenario)), null);
});

Deno.test("time machine: a scenario that cannot be read is refused with its reason", async () => {
  const { machine, settled } = timeMachine();
  machine.open('{"nodes": 0}');
  await settled();
  assert.match(machine.refusal.value ?? "", /nodes must be .* 0/);
  machine.open("");
  await settled();
  assert.match(machine.refusal.value ?? "", /the scenario file/);
});

Deno.test("messages: a window has all that overlap it, and steps visit every instant", async () => {
  const { run: { messages } } = await opened("first");
  const count = messages.sentAt.length;
  const all = Array.from({ length: count }, (_, i) => i);
  for (const at of [0, 5_600, 7_000, 9_000, 35_000]) {
    const expected = all.filter((i) =>
      (messages.sentAt[i] as number) <= at && (messages.endedAt[i] as number) >= at
    );
    assert.deepEqual(
      messagesWithin(messages, at, at, count).map(({ index }) => index).toSorted((a, b) => a - b),
      expected,
    );
    assert.equal(
      firstSentAfter(messages, at),
      all.find((i) => (messages.sentAt[i] ?? 0) > at) ?? count,
    );
  }
});

Deno.test("time machine: steps go from event to event, and each is told", async () => {
  const { machine, settled, run } = await opened("hints");
  const STEPS = 100;
  const visited: number[] = [];
  const told: string[] = [];
  for (let i = 0; i < STEPS; i++) {
    machine.goTo(neighbourOf(run.instants, machine.at.value, 1));
    await settled();
    visited.push(machine.at.value);
    told.push(...machine.happened.value);
  }
  assert.deepEqual(visited, [...run.instants.filter((at) => at > 0).slice(0, STEPS)]);
  assert.ok(told.some((text) => /^n\d: loaded/.test(text)), told.join("\n"));
  assert.equal(neighbourOf(run.instants, machine.at.value, -1), visited.at(-2));
});

Deno.test("time machine: a run grows for what is added at its end, also through a link", async () => {
  const { machine, settled, run } = await opened("first");
  machine.goTo(run.shownUntil);
  machine.addRequest("update", "cart", "n2");
  await settled();
  const grown = machine.main.value;
  assert.ok(grown !== null);
  assert.deepEqual(
    grown.operations.filter(({ startedAt, endedAt }) =>
      startedAt > run.shownUntil && endedAt < grown.shownUntil
    ).map(({ kind, outcome }) => `${kind} ${outcome}`),
    ["get ok", "put ok"],
  );
  machine.addFault(nodeFault("crash", "n1", [], grown.shownUntil / 1_000, 200));
  await settled();
  const { linked } = machine;
  assert.ok(linked !== null);
  assert.ok((machine.main.value?.shownUntil ?? 0) > grown.shownUntil + 200_000);
  assert.deepEqual([linked.faults.length, linked.operations.length], [1, 1]);
  const second = timeMachine();
  second.machine.open(linked.scenario, linked);
  await second.settled();
  assert.equal(second.machine.main.value?.traceHash, linked.traceHash);
});

Deno.test("why: the run that confirms a cause is shown beside the one that was explained", async () => {
  for (const id of ["siblings", "stale", "hints"]) {
    const { machine, settled, run } = await opened(id);
    machine.askWhy(run.marks.find(({ kind }) => kind !== "fault"));
    await settled();
    const { remedy } = machine.why.value.explanation;
    const titled = new Set();
    const stop = effect(() => {
      const frame = machine.frames.main.value;
      if (machine.other.value !== null && frame !== null) titled.add(frame);
    });
    machine.showRemedy();
    await settled();
    stop();
    assert.equal(titled.size, 1, "the first run is never drawn under the title of the second");
    assert.deepEqual(machine.main.value.scenario, remedy.scenario, id);
    assert.deepEqual(machine.titles.value, { main: `The run ${remedy.text}`, other: AS_IT_WAS });
    assert.equal(machine.other.value, run);
  }
});

Deno.test("time machine: the titles are true, through a second comparison and undoing", async () => {
  const { machine, settled, run } = await opened("siblings");
  const after = async (act) => {
    act();
    await settled();
    return [machine.titles.value.main, machine.other.value && machine.titles.value.other];
  };
  const crash = () => machine.addFault(nodeFault("crash", "n3", [], 400.001, 300));
  await after(() => machine.askWhy(run.marks.find(({ kind }) => kind === "siblings")));
  const [remedy] = await after(() => machine.showRemedy());
  assert.deepEqual(await after(crash), ["The run with your change", AS_IT_WAS]);
  assert.deepEqual(await after(() => machine.undo()), [remedy, AS_IT_WAS]);
  machine.forking.value = true;
  assert.deepEqual(await after(crash), ["The run with your change", "The earlier run"]);
  assert.deepEqual(await after(() => machine.undo()), [remedy, null]);
  assert.deepEqual(await after(() => machine.undo()), [AS_IT_WAS, null]);
});

Deno.test("time machine: a run that meets a known hole says so", async () => {
  const { machine, settled } = timeMachine();
  const file = new URL(
    "../../tests/scenarios/restored_while_nobody_remembers.json",
    import.meta.url,
  );
  machine.open(Deno.readTextFileSync(file));
  await settled();
  assert.match(machine.main.value.holes.join(), /^backup-unnoticed: get #4/);
});

Deno.test("time machine: a refused file or change leaves the run, its link and its past", async () => {
  const { machine, settled } = await opened("hints");
  machine.forking.value = true;
  machine.addRequest("put", "mine", "n1");
  await settled();
  machine.goTo(400_000);
  const state = () => [machine.linked, machine.past.value, machine.other.value];
  const before = state();
  for (const act of [() => machine.addRequest("put", "k", "n99"), () => machine.open("{")]) {
    act();
    await settled();
    assert.ok(machine.refusal.value);
    assert.deepEqual(state(), before);
  }
  machine.addRequest("get", "mine", "n1");
  await settled();
  assert.deepEqual([machine.at.value, machine.linked.operations.length], [400_000, 2]);
});

Deno.test("time machine: a link opens the run that a remedy has made", async () => {
  const { machine, settled, run } = await opened("siblings");
  machine.askWhy(run.marks.find(({ kind }) => kind === "siblings") ?? null);
  await settled();
  machine.showRemedy();
  await settled();
  const { linked } = machine;
  assert.ok(linked !== null);
  assert.notEqual(linked.traceHash, run.traceHash);
  const second = timeMachine();
  second.machine.open(linked.scenario, linked);
  await second.settled();
  assert.equal(second.machine.main.value?.traceHash, linked.traceHash);
});

Deno.test("time machine: a get in a lost range fails, and finds nothing once the loss is accepted", async () => {
  const { machine, settled } = timeMachine();
  const get = (atMs: number) => ({
    atUs: atMs * 1_000,
    client: 0,
    act: "get",
    key: "cart",
    node: "n1",
  });
  machine.open({
    nodes: 3,
    config: { partitions: 4, gossipIntervalMs: 100 },
    workload: { kind: "script", clients: 1, operations: [get(1_500), get(2_500)] },
    faults: [
      ...["n1", "n2", "n3"].map((node) => ({ kind: "unmount", atMs: 100, forMs: 3_000, node })),
      { kind: "accept-loss", atMs: 2_000 },
      { kind: "key-limit", atMs: 2_200, forMs: 100, node: "n2" },
    ],
  });
  await settled();
  const run = machine.main.value;
  assert.ok(run !== null, machine.refusal.value ?? "");
  const [lost, absent] = requestLines(run, Infinity, 2).lines;
  assert.match(lost?.result ?? "", /^failed .* range is lost/);
  assert.match(absent?.result ?? "", /^nothing from/);
  const faults = run.marks.filter(({ kind }) => kind === "fault");
  assert.deepEqual(faults.map(({ node }) => node), ["n1", "n2", "n3", null, "n2"]);
});

Deno.test("a worker that fails ends the wait for its run, and the page says why", async () => {
  const { machine } = timeMachine({ open: () => Promise.reject(new Error("broken")) });
  machine.open({});
  await new Promise((resolve) => machine.refusal.subscribe((text) => text && resolve(text)));
  assert.equal(machine.refusal.value, "The simulator's script has failed: broken");
  assert.equal(machine.progress.value, null);
});
