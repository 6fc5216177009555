/**
 * Tests the rules against hints, tombstones and doubts that end too soon. Each scenario passes with
 * correct nodes, and fails with one planted bug.
 */
import assert from "node:assert/strict";
import { each, scenarioOf } from "../../../tests/simulator/scripted_run.ts";
import { runScenario } from "../run.ts";
import { parseScenario } from "../scenario/scenario.ts";
import { stateless } from "../world/fault_hook.ts";

const REAPING = { timeoutMs: 200, reapIntervalMs: 100, tombstoneGraceMs: 200 };
const lags = (node, forMs) => ({
  kind: "loss",
  atMs: 0,
  forMs,
  to: [node],
  legs: ["W"],
  probability: 1,
});
const unmounted = ["n1", "n2"].map((node) => ({
  kind: "unmount",
  node,
  atMs: 1_000,
  forMs: 2_000,
}));

const without = (guard) => ({
  replica: ({ node: { out } }) => out.guard = (name, refuses) => refuses && name !== guard,
});

function assertFound(bug, message, nodes, config, faults, ...operations) {
  const given = scenarioOf(
    nodes,
    { antiEntropyIntervalMs: 60_000, ...config },
    faults,
    ...operations,
  );
  const scenario = parseScenario({ ...given, durationMs: 8_000, endWhenIdle: false });
  assert.deepEqual(runScenario(scenario).violations, []);
  const { violations } = runScenario(scenario, { hook: stateless(bug) });
  assert.match(violations.map(({ message }) => message).join("\n"), message);
}

Deno.test("a hint does not end before its target has the write", () => {
  const full = { kind: "disk-full", node: "n2", atMs: 400, forMs: 3_000 };
  const config = { sloppy: true, hintedHandoff: true, handoffIntervalMs: 200 };
  const message = /ended its hint .* although n2 lacked put/;
  assertFound(without("hint-unacknowledged"), message, 4, config, [full], each("put", 500));
});

Deno.test("a tombstone does not go while a late copy would be accepted", () => {
  const acts = [0, 4_000].flatMap((ms) => [each("put", ms + 100), each("delete", ms + 300)]);
  assertFound(
    without("reap-too-early"),
    /still have accepted a late copy/,
    3,
    REAPING,
    [],
    ...acts,
  );
});

Deno.test("a tombstone is not reaped while a stand-in has its value", () => {
  const config = { ...REAPING, sloppy: true, hintedHandoff: true, handoffIntervalMs: 20_000 };
  const acts = [each("put", 100, {}, ["k1"]), each("delete", 1_000, {}, ["k1"])];
  // The stand-in loses its disk before the handoff, so the value never comes back.
  const faults = [lags("n2", 800), { kind: "wipe", node: "n3", atMs: 5_000, downMs: 0 }];
  const message = /although n3 still had that put/;
  assertFound(without("reap-other-copy"), message, 4, config, faults, ...acts);
});

Deno.test("eras from before the loss of all disks make no reaping early", () => {
  const faults = [
    ...["n1", "n2", "n3"].map((node) => ({ kind: "wipe", node, atMs: 4_000, downMs: 0 })),
    { kind: "accept-loss", atMs: 5_000 },
  ];
  const acts = [100, 300, 3_000, 3_200, 6_000].map((atMs) => each("put-with-context", atMs));
  const given = scenarioOf(3, REAPING, faults, ...acts);
  const lasts = { knobs: { pastMax: 1 }, durationMs: 8_000, endWhenIdle: false };
  assert.deepEqual(runScenario(parseScenario({ ...given, ...lasts })).violations, []);
});

Deno.test("an era is not confirmed before it is on the disk", () => {
  const acts = [each("put", 100), each("delete", 300)];
  assertFound(
    without("era-unsaved"),
    /sent era 1 .* before it was on its disk/,
    3,
    REAPING,
    [],
    ...acts,
  );
});

Deno.test("a doubt does not end before every owner has the writes of the returned disk", () => {
  const message = /a doubt ended .* although n3 still lacked put/;
  assertFound(
    without("not-handed-back"),
    message,
    3,
    {},
    [lags("n3", 900), ...unmounted],
    each("put", 500),
  );
});

Deno.test("a node that knows of a doubt takes no delete without a context", () => {
  const acts = [each("put", 500), each("delete-blind", 2_500)];
  assertFound(
    without("delete-in-doubt"),
    /knew that its range was in doubt/,
    3,
    {},
    unmounted,
    ...acts,
  );
});

Deno.test("a repair is not called complete while one of the two nodes lacks a write", () => {
  const seesNoDifference = {
    event: (_world, _machine, event) =>
      event.reply?.status === "roots"
        ? { ...event, reply: { ...event.reply, differing: [] } }
        : event,
  };
  const faults = [lags("n3", 900), { kind: "repair", node: "n1", atMs: 2_000 }];
  const acts = [each("put", 500), each("get", 3_000)];
  assertFound(seesNoDifference, /n1 reported a complete repair with n3/, 3, {}, faults, ...acts);
});

Deno.test("a delete does not end before its tombstones are stored", () => {
  const ignoresTombstones = {
    replica: ({ node }) => node.tombstones.isReaped = (_key, [{ value }]) => value === null,
  };
  const message = /delete .* was not durable there/;
  assertFound(ignoresTombstones, message, 3, {}, [], each("delete-blind", 500));
});

Deno.test("a get does not end with the empty answers of stand-ins alone", () => {
  const needsNoOwner = {
    replica: ({ node: { conversations } }) => {
      const add = conversations.add.bind(conversations);
      conversations.add = (get, origin) =>
        add(Object.defineProperty(get, "primariesNeeded", { value: 0 }), origin);
    },
  };
  const faults = [{ kind: "crash", node: "n2", atMs: 1_000, downMs: 3_000 }];
  const config = { n: 1, r: 1, w: 1, sloppy: true };
  const acts = [each("put", 500), each("get", 3_000)];
  assertFound(needsNoOwner, /none of them an owner/, 2, config, faults, ...acts);
});

Deno.test("the mark of a lost record does not end when its range moves", () => {
  const leavesMarks = {
    event: (_world, _machine, event) =>
      event.reply?.doubt ? { ...event, reply: { status: "record", siblings: [] } } : event,
  };
  const faults = [
    { kind: "disk-corrupt", node: "n2", atMs: 1_000, records: 20 },
    { kind: "leave", node: "n2", atMs: 2_000 },
  ];
  const acts = [each("put", 500), each("get", 1_500), each("get", 5_000)];
  assertFound(leavesMarks, /absent at R=1 by n1/, 2, { n: 1, r: 1, w: 1 }, faults, ...acts);
});
