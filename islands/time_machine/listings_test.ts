/** The time machine must treat a listing neither as a write nor as a request for one key. */
import assert from "node:assert/strict";
import { h } from "preact";
import { render } from "preact-render-to-string";
import { keyOf } from "../lesson/controls.ts";
import { Picture } from "../lesson/picture.tsx";
import { timeMachine } from "../stage/testing/time_machine.ts";
import { CART_SCENARIO } from "./client_names.ts";
import { messageAt } from "./messages.ts";
import { requestLines } from "./request_lines.ts";
import { keysToShow, Scenes } from "./scene.ts";
import { storyOf } from "./story.ts";

function request(atMs: number, act: string, key: string, page?: object) {
  return { atUs: atMs * 1_000, client: 0, act, key, node: "n1", ...page && { page } };
}

const OPERATIONS = [
  request(10, "list", ""),
  request(100, "put", "cart"),
  request(150, "put", "cart2"),
  request(200, "list", "cart"),
  request(300, "list", "c", { limit: 1 }),
  request(500, "list", "ca"),
];

async function opened(operations = OPERATIONS) {
  const { machine, settled } = timeMachine();
  machine.open({
    name: CART_SCENARIO,
    nodes: 3,
    config: { r: 3, partitions: 4 },
    network: { latency: "1" },
    workload: { kind: "script", operations },
    faults: [{ kind: "crash", node: "n2", atMs: 400, downMs: 500 }],
  });
  await settled();
  const run = machine.main.value;
  assert.ok(run !== null, machine.refusal.value ?? "");
  return { machine, settled, run };
}

Deno.test("listings: the clients' log has each page and its keys", async () => {
  const { run } = await opened();
  const lines = requestLines(run, Infinity, 10).lines.filter(({ key }) => key === undefined);
  assert.deepEqual(lines.map(({ request, result }) => `${request} ${result}`), [
    "#1 Ann lists keys via n1: the last page, with no keys",
    "#4 Ann lists keys that begin with “cart” via n1: the last page, with cart, cart2",
    "#5 Ann lists keys that begin with “c” via n1: a page with cart",
    "#6 Ann lists keys that begin with “ca” via n1: failed (quorum-not-met)",
  ]);
});

Deno.test("listings: a prefix is not offered as a key, and is no write of one", async () => {
  const { run } = await opened();
  assert.deepEqual(keysToShow(run), ["cart", "cart2"]);
  assert.equal(
    storyOf(run, "cart").filter(({ text }) => /write succeeded\b[^;]*$/.test(text)).length,
    1,
  );
});

Deno.test("listings: a lesson takes its key from another request", async () => {
  assert.equal(keyOf((await opened()).run.scenario), "cart");
  const { machine, run } = await opened(OPERATIONS.slice(0, 1));
  assert.match(
    render(h(Picture, { lesson: { picture: "versions" }, machine, run })),
    /a request for a key/,
  );
});

Deno.test("listings: the calls to replicas have words, and are drawn with their page", async () => {
  const { machine, run } = await opened();
  const index = run.messages.sentAt.findIndex((at, i) =>
    at >= 200_000 && run.messages.from[i] === 1
  );
  const { kind, sentAt } = messageAt(run.messages, index);
  assert.deepEqual([run.labels[index], run.payloads[index]?.operation], ["list cart*", 4]);
  assert.notEqual(kind, "repair");
  const frame = machine.frames.main.value;
  assert.ok(frame !== null);
  for (const options of [{ requests: [4], onlyRequests: true }, { isQuiet: true }]) {
    assert.equal(new Scenes(run, "cart").sceneOf(frame, sentAt, options).flights.length, 2);
  }
});

Deno.test("listings: a failed page is explained, and the key in view stays", async () => {
  const { machine, settled, run } = await opened();
  machine.askWhy(run.marks.find(({ kind }) => kind === "refused") ?? null);
  await settled();
  assert.match(
    machine.why.value?.explanation?.sentences.map(({ text }) => text).join(" ") ?? "",
    /^list #6 failed at n1\. It could not read a range from enough owners \(R = 3\)\. A cause: n2/,
  );
  const [served] = run.operations;
  assert.ok(served !== undefined);
  machine.askWhyServed(served);
  await settled();
  assert.equal(machine.why.value?.title, "Why did this listing succeed?");
  assert.equal(machine.key.value, null);
});
