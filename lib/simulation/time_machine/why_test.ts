import assert from "node:assert/strict";
import { FAULT_KINDS } from "../../faults/fault_table.ts";
import { parseScenario } from "../scenario/scenario.ts";
import { faultsFor, swarmScenario } from "../scenario/swarm.ts";
import { faultSentence } from "./fault_sentence.ts";
import type { MarkKind } from "./marks.ts";
import { Timeline } from "./timeline.ts";
import { Why } from "./why.ts";

const crash = (node: string, atMs = 10) => ({ kind: "crash", node, atMs, downMs: 200 });
const SKEW = { kind: "clock-skew", node: "n1", atMs: 20, forMs: 200, byMs: 5 };

/** Runs three nodes with these faults, a put at 1 ms, and a get through n1 at 50 ms. */
function played(faults: readonly object[], config: object = {}): Timeline {
  const request = (atUs: number, act: string) => ({ atUs, client: 0, act, key: "k", node: "n1" });
  const timeline = Timeline.start(parseScenario({
    nodes: 3,
    config,
    network: { latency: "1", clients: "0.5" },
    durationMs: 2_000,
    endWhenIdle: false,
    workload: {
      kind: "script",
      clients: 1,
      operations: [request(1_000, "put"), request(50_000, "get")],
    },
    faults,
  }));
  timeline.advance(Infinity);
  return timeline;
}

function why(timeline: Timeline, kind: MarkKind = "refused") {
  const mark = timeline.marks.find((each) => each.kind === kind);
  assert.ok(mark !== undefined, `no mark '${kind}'`);
  const { cause, sentences = [], remedy = null } = new Why(timeline).explain(mark) ?? {};
  return { cause, texts: sentences.map(({ text }) => text), remedy };
}

Deno.test("why: a get sent to a dead node blames that crash, and neither R nor other faults", () => {
  const { texts, remedy } = why(played([crash("n1"), crash("n2", 15), SKEW]));
  assert.deepEqual(texts, [
    "get #2 of k never reached n1: the connection was refused.",
    "A cause: n1 crashes and is down for 200 ms.",
  ]);
  assert.equal(remedy?.text, "without this fault");
  assert.deepEqual(remedy.scenario.faults, [crash("n2", 15), SKEW]);
});

Deno.test("why: a request that needs two nodes back blames two crashes", () => {
  const { texts, remedy } = why(played([crash("n1"), crash("n2"), crash("n3")]));
  assert.equal(texts[1], "One of the causes: n1 crashes and is down for 200 ms.");
  assert.equal(remedy?.text, "without these 2 faults");
});

Deno.test("why: a missed quorum blames all faults that it takes, and its remedy undoes few", () => {
  const faults = [crash("n2"), SKEW, crash("n3")];
  const one = why(played(faults));
  assert.equal(one.cause, "get #2 of k failed because n2 and n3 had crashed.");
  assert.equal(
    one.texts[0],
    "get #2 of k needed R = 2, and failed at n1: n1 had “milk”; n2 and n3 could not serve it.",
  );
  assert.equal(
    one.remedy?.text,
    "without one of these 2 faults (n2 crashes and is down for 200 ms)",
  );
  assert.ok(one.remedy.scenario.faults.some(({ kind }) => kind === "clock-skew"));
  assert.deepEqual(why(played(faults, { r: 3 })).remedy?.scenario.faults, [SKEW]);
});

Deno.test("why: a suspicion blames the fault of the suspected node, not the latest one", () => {
  const pause = { kind: "pause", node: "n3", atMs: 10, forMs: 1_900 };
  const { texts, remedy } = why(played([pause, SKEW], { gossipIntervalMs: 50 }), "suspicion");
  assert.equal(texts[0], "A cause: for 1.9 s, n3 is paused.");
  assert.deepEqual(remedy?.scenario.faults, [SKEW]);
});

Deno.test("faults read as sentences, in marks and notes", () => {
  const delay = { kind: "delay", atMs: 0.5, forMs: 5, legs: ["W"], to: ["n2"], latency: "30" };
  const timeline = played([delay]);
  const sentence = "For 5 ms, writes to n2 are delayed by 30 ms";
  assert.deepEqual(timeline.marks.map(({ text }) => text), [sentence]);
  const faults = [1, 2, 3].flatMap((seed) => faultsFor(swarmScenario(seed), FAULT_KINDS));
  assert.ok(faults.length > 0);
  for (const fault of faults) assert.doesNotMatch(faultSentence(fault), /Ms\b|["[]|undefined|NaN/);
});

Deno.test("marks: a write is lost once, at the wipe of its last copy, also where W allows it", () => {
  const wipe = (node: string, atMs: number) => ({ kind: "wipe", node, atMs, downMs: 100 });
  const timeline = played([wipe("n1", 10), wipe("n2", 20), wipe("n3", 30)]);
  assert.deepEqual(timeline.marks.filter(({ kind }) => kind === "lost").map(({ at }) => at), [
    30e3,
  ]);
  assert.match(
    why(timeline, "lost").texts[1],
    /^It was stored by n1, n2 and n3, and is gone/,
  );
  assert.ok(!played([wipe("n1", 10), wipe("n2", 20)]).marks.some(({ kind }) => kind === "lost"));
});

Deno.test("why: a request that fails without a fault names its timeout", () => {
  const { cause, texts } = why(played([], { timeoutMs: 2 }));
  assert.match(cause, /failed because its timeout of 2 ms was too short\. The write is not rolled/);
  assert.match(texts.join(" "), /did not answer\. Its timeout of 2 ms ran out\.$/);
});

Deno.test("why: the answer is one sentence, also for a served request", () => {
  const timeline = played([crash("n2"), crash("n3")], { r: 3, w: 1 });
  assert.equal(why(timeline).cause, "get #2 of k failed because n2 and n3 had crashed.");
  assert.match(
    new Why(timeline).served(1).cause,
    /because n1 stored it, which is enough for W = 1/,
  );
});

Deno.test("why: it admits that no change has helped", () => {
  const { scenario } = played([], { timeoutMs: 2 });
  const slow = Timeline.start({ ...scenario, network: { ...scenario.network, latency: "100" } });
  slow.advance(Infinity);
  const { cause, remedy } = why(slow);
  assert.match(cause, /^No cause was found/);
  assert.equal(remedy, null);
});

Deno.test("why: a read says that it returned a write in progress, or one with an unknown outcome", () => {
  const slow = { kind: "delay", atMs: 0, forMs: 100, legs: ["A"], latency: "80" };
  assert.match(new Why(played([slow])).served(2).cause, /“milk”\), which was still in progress/);
  const restart = { kind: "restart", node: "n1", atMs: 2.5 };
  assert.match(new Why(played([restart])).served(2).cause, /“milk”\), which got no answer/);
  assert.match(new Why(played([])).served(2).cause, /enough for R = 2\.$/);
});

Deno.test("why: a read says that a failed delete has taken effect", () => {
  const { scenario } = played([], { w: 3 });
  const [put, get] = scenario.workload.operations;
  const operations = [put, { ...put, atUs: 20_000, act: "delete" }, get];
  const served = (faults: readonly object[]) => {
    const workload = { ...scenario.workload, operations };
    const timeline = Timeline.start(parseScenario({ ...scenario, workload, faults }));
    timeline.advance(Infinity);
    return new Why(timeline).served(3).cause;
  };
  assert.match(served([crash("n3")]), /a failed delete is not rolled back\.$/);
  assert.match(served([]), /enough for R = 2\.$/);
});

Deno.test("records: a request keeps its record if its coordinator crashes, also in an edited run", () => {
  const timeline = played([crash("n1", 2)]);
  const { coordinator, answeredAt, replicas } = timeline.requests.of(1);
  assert.deepEqual([coordinator, answeredAt], ["n1", Infinity]);
  assert.deepEqual(replicas.map(({ outcome }) => outcome), ["answered", "silent", "silent"]);
  const edited = timeline.edited({ ...timeline.scenario, faults: [] });
  edited.advance(Infinity);
  assert.deepEqual(edited.requests.of(1), played([]).requests.of(1));
  assert.deepEqual(edited.requests.of(2).replicas.map(({ writes }) => writes), [[1], [1], [1]]);
});
