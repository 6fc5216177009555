import assert from "node:assert/strict";
import { FAULT_KINDS } from "../../faults/fault_table.ts";
import { parseScenario } from "../scenario/scenario.ts";
import { operationsOf } from "../scenario/script.ts";
import { faultsFor, swarmScenario } from "../scenario/swarm.ts";
import { faultEndSentence } from "./fault_sentence.ts";
import { messageLabel, messageSentence, stepSentence } from "./message_words.ts";
import { editable, Timeline } from "./timeline.ts";
import { Why } from "./why.ts";

type Request = readonly [atMs: number, act: string, item?: string];

/** Returns a scenario in which each request comes from a different client, and goes to n1. */
function scenarioOf(requests: readonly Request[], more: object = {}) {
  const operations = requests.map(([atMs, act, item], client) => (
    { atUs: atMs * 1_000, client, act, key: "cart", node: "n1", item }
  ));
  const workload = { kind: "script", operations };
  return parseScenario({ nodes: 5, durationMs: 900, endWhenIdle: false, workload, ...more });
}

function played(...scenario: Parameters<typeof scenarioOf>): Timeline {
  const timeline = Timeline.start(scenarioOf(...scenario));
  timeline.advance(Infinity);
  return timeline;
}

const writtenIn = ({ operations, valueNames }: Timeline) =>
  operations.flatMap(({ id }) => valueNames.writtenBy(id) ?? []);
const textsOf = ({ marks }: Timeline, kind: string) =>
  marks.filter((mark) => mark.kind === kind).map(({ text }) => text);

const CART: readonly Request[] = [[1, "put", "tea"], [2, "put", "$& é"], [20, "update", "jam"]];

Deno.test("value names: an update holds what it read and its own item, and the run is the same", () => {
  const timeline = played(CART);
  assert.deepEqual(writtenIn(timeline), ["tea", "$& é", "tea, $& é, jam"]);
  assert.deepEqual(timeline.frameAt(15_000).keys[0]?.copies[0]?.values, ["tea", "$& é"]);
  assert.deepEqual(timeline.result, played(CART.map(([atMs, act]) => [atMs, act])).result);
  const listed = operationsOf(editable(scenarioOf(CART, { endWhenIdle: true })));
  assert.deepEqual(listed.map(({ item }) => item), ["tea", "$& é", "jam"]);
});

Deno.test("value names: writes without an item get unused names, and long values show their end", () => {
  assert.deepEqual(writtenIn(played([[1, "put"], [20, "put", "milk"]])), ["bread", "milk"]);
  const updates = [..."abcdefg"].map((item, i): Request => [20 * i, "update", item]);
  assert.deepEqual(writtenIn(played(updates)).slice(4), ["a, b, c, d, e", "…, e, f", "…, f, g"]);
});

Deno.test("value names: an item is one short line, and only a write has one", () => {
  for (const item of ["", " ", "a\nb", "x".repeat(41)]) {
    assert.throws(() => scenarioOf([[1, "put", item]]), /item must be a text of 1 to 40/);
  }
  assert.throws(() => scenarioOf([[1, "get", "tea"]]), /item must be left out/);
});

Deno.test("value names: marks, explanations, messages and steps name no stored value", () => {
  const timeline = played(CART);
  const { marks, valueNames, recorder: { messages, steps } } = timeline;
  assert.deepEqual(textsOf(timeline, "siblings"), [
    "get #3 of cart returned 2 siblings: “tea” and “$& é”",
  ]);
  const texts = [
    ...marks.flatMap((mark) => new Why(timeline).explain(mark)?.sentences ?? []).map(({ text }) =>
      text
    ),
    ...messages.flatMap((
      each,
    ) => [messageLabel(each, valueNames), messageSentence(each, valueNames)]),
    ...steps.map((step) => stepSentence(step, valueNames)),
  ];
  assert.match(texts[0] ?? "", /returned “tea” and “\$& é”/);
  assert.doesNotMatch(texts.join("\n"), /\bw\d| over \{/);
});

Deno.test("marks: a hint and its delivery", () => {
  const timeline = played([[20, "put", "tea"]], {
    config: { sloppy: true, hintedHandoff: true, handoffIntervalMs: 100 },
    faults: [{ kind: "crash", node: "n2", atMs: 10, downMs: 50 }],
  });
  assert.match(textsOf(timeline, "hint").join(), /^n\d keeps cart \(“tea”\) as a hint for n2$/);
  assert.match(textsOf(timeline, "handoff").join(), /^n\d has delivered .* \(“tea”\) to n2$/);
});

Deno.test("labels: a Merkle exchange tells what was compared and what differed", () => {
  const timeline = played([[20, "put", "tea"]], {
    nodes: 3,
    config: { antiEntropyIntervalMs: 200, partitions: 4, hintedHandoff: false },
    faults: [{ kind: "loss", to: ["n3"], legs: ["W"], probability: 1, atMs: 10, forMs: 30 }],
  });
  const { recorder: { messages, notes }, valueNames } = timeline;
  assert.match(
    messages.map((each) => messageLabel(each, valueNames)).join("\n"),
    /compare 4 Merkle roots.*roots differ: 1 of 4.*leaf \d+ differs.*“tea”.*roots equal/s,
  );
  assert.match(textsOf(timeline, "repair")[0] ?? "", /1 of 4 ranges differed, 1 key repaired$/);
  assert.ok(notes.some((note) => "text" in note && note.text === "Writes to n3 get through again"));
});

Deno.test("every fault that lasts has a sentence for its end", () => {
  const lasting = [1, 2, 3].flatMap((seed) => faultsFor(swarmScenario(seed), FAULT_KINDS))
    .filter((fault) => "forMs" in fault);
  assert.ok(lasting.length > 0);
  for (const fault of lasting) {
    assert.match(faultEndSentence(fault), /again|no longer|continues|its own disk/);
  }
});

Deno.test("value names: the set undoes only the additions that a removal had seen, and the union none", () => {
  const run = (...updates: readonly (readonly [atMs: number, change: object])[]) => {
    const operations = [[1, { item: "tea" }] as const, ...updates].map(([atMs, change], client) => (
      { atUs: atMs * 1_000, client, act: "update", key: "cart", node: "n1", ...change }
    ));
    const timeline = played([], { workload: { kind: "script", operations } });
    const { valueNames, operations: all } = timeline;
    const last = all.filter(({ kind }) => kind === "put").slice(-2).map(({ id }) => id);
    return [
      ...writtenIn(timeline),
      valueNames.merged(last, "union"),
      valueNames.merged(last, "set"),
    ];
  };
  const removal = [50, { removes: "tea" }] as const;
  const [jam, tea] = [{ item: "jam" }, { item: "tea" }];
  assert.deepEqual(run(removal, [50, jam]), ["tea", "(empty)", "tea, jam", "tea, jam", "jam"]);
  assert.deepEqual(run(removal, [50, tea]), ["tea", "(empty)", "tea", "tea", "tea"]);
  assert.throws(() => run([50, { act: "put", removes: "tea" }]), /removes must be left out/);
  assert.throws(() => run([50, { merge: "set" }]), /merge must be left out/);
});
