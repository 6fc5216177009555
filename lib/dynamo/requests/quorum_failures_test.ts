/** The error of a failed request names what was missing: replies, or replies of primaries. */
import assert from "node:assert/strict";
import { Outbox } from "../outbox.ts";
import { IDS, ReplicaHarness } from "../../../tests/core/replica_harness.ts";
import { SeededRandom } from "../../random/seeded.ts";
import { makeInitialRing } from "../ring/initial_ring.ts";
import { Placement } from "../ring/placement.ts";
import { Ring } from "../ring/ring.ts";
import { clusterConfig } from "../types/config.ts";
import { EMPTY_CONTEXT, type Siblings, versioning } from "../versions/versions.ts";
import { GetCoordinator } from "./get_coordinator.ts";
import { PutCoordinator } from "./put_coordinator.ts";
import { readFailure, writeFailure } from "./quorum_failures.ts";
import { resolveOptions } from "./request_options.ts";

const config = clusterConfig({ n: 3, r: 2, w: 2 });
const members = ["n1", "n2", "n3", "n4", "n5"].map((id) => ({ id, weight: 1 }));
const ring = new Ring(makeInitialRing(members, config, SeededRandom.from(7)), 3);
const placement = new Placement(ring, 0, true, ring.primaries(0)[0] as string);

const HELD: Siblings = [{ value: "eA==", contentType: "", dot: ["w", 1], clock: [], stampUs: 0 }];

/** Returns a write's coordinator. `isCommitted` says whether its own commit has ended. */
function put(pw: number, isCommitted = true): PutCoordinator {
  const request = { method: "put", key: "k", value: "", contentType: "", context: null } as const;
  const made = new PutCoordinator(
    1,
    request,
    null,
    resolveOptions({ pw }, config),
    0,
    placement,
    new Outbox(),
  );
  if (isCommitted) made.replyContext = EMPTY_CONTEXT;
  return made;
}

function get(pr: number): GetCoordinator {
  const options = resolveOptions({ pr }, config);
  const request = { method: "get", key: "k" } as const;
  return new GetCoordinator(
    1,
    request,
    "get",
    options,
    0,
    placement,
    versioning("dvv"),
    new Outbox(),
  );
}

function failureOf(coordinator: GetCoordinator | PutCoordinator) {
  return coordinator.kind === "get" ? readFailure(coordinator) : writeFailure(coordinator);
}

/** Lets one primary answer and two primaries fail, and asks two stand-ins in their place. */
function isolate({ responses }: PutCoordinator | GetCoordinator): void {
  for (const [slot, node] of ["a", "b", "c"].entries()) {
    responses.add({ node, primary: true, slot }, 0);
  }
  responses.answer("a", [], 0);
  responses.fail("b", "gone", 0);
  responses.fail("c", "gone", 0);
  responses.add({ node: "d", primary: false, slot: null }, 0);
  responses.add({ node: "e", primary: false, slot: null }, 0);
}

Deno.test("a request that cannot reach PW or PR fails and names it, even if W or R is possible", () => {
  for (const coordinator of [put(2), get(2)]) {
    isolate(coordinator);
    assert.equal(coordinator.hopeless, true);
    const { message, needed, got } = failureOf(coordinator);
    assert.match(
      message,
      /^Only 1 of the 2 (acknowledgements|replies) from primaries needed \(P[WR]=2\) arrived/,
    );
    assert.deepEqual([needed, got], [2, 1]);
    coordinator.addFailure("d", "gone", 0);
    assert.equal(failureOf(coordinator).message, message, "two could still answer");
  }
});

Deno.test("a request that cannot reach W or R fails and names it", () => {
  for (const coordinator of [put(0), get(0)]) {
    isolate(coordinator);
    assert.equal(coordinator.hopeless, false);
    coordinator.addFailure("d", "gone", 0);
    assert.equal(coordinator.hopeless, false, "the last one may still answer");
    coordinator.addFailure("e", "gone", 0);
    assert.equal(coordinator.hopeless, true);
    assert.match(
      failureOf(coordinator).message,
      /^Only 1 of the 2 (acknowledgements|replies) needed \([WR]=2\) arrived/,
    );
  }
});

Deno.test("a read is not answered by stand-ins without the record while a primary may answer", () => {
  const read = get(0);
  const { responses } = read;
  responses.add({ node: "a", primary: true, slot: 0 }, 0);
  responses.add({ node: "b", primary: true, slot: 1 }, 0);
  responses.add({ node: "d", primary: false, slot: null }, 0);
  read.addReply("a", [], 1);
  read.addReply("d", [], 1);
  assert.deepEqual([read.enough, read.hopeless, read.settled], [false, false, false]);
  responses.passOver(5, 5);
  assert.equal(read.enough, true, "the other primary is silent");
  assert.deepEqual(read.reply("n"), {
    status: "read",
    key: "k",
    siblings: [],
    context: null,
    coordinator: "n",
    answerers: ["a", "d"],
    replicas: responses.traces(),
  });
  read.addFailure("b", "gone", 6);
  assert.deepEqual([read.enough, read.hopeless, read.settled], [true, false, true]);
});

Deno.test("a read without an answer of a primary cannot say that the key is absent", () => {
  const read = get(0);
  for (const [i, node] of ["a", "d", "e"].entries()) {
    read.responses.add({ node, primary: i === 0, slot: i === 0 ? 0 : null }, 0);
  }
  read.addReply("d", [], 1);
  read.addReply("e", [], 1);
  read.addFailure("a", "x".repeat(300), 1, true);
  assert.deepEqual([read.enough, read.hopeless], [false, true]);
  const { message, needed, got, unreachable, definite } = failureOf(read);
  const absent = "No primary of 'k' replied, and only a primary can say that it is absent";
  assert.equal(message, `${absent}. ${"x".repeat(300)}`);
  assert.deepEqual([needed, got, unreachable, definite], [1, 0, ["a"], true]);
});

Deno.test("an error names three recovering replicas, each with at most 300 characters", () => {
  const read = get(0);
  for (const [slot, node] of ["a", "b", "c", "d"].entries()) {
    read.responses.add({ node, primary: true, slot }, 0);
    read.addFailure(node, node.repeat(slot === 0 ? 301 : 2), 1, true);
  }
  assert.equal(
    failureOf(read).message,
    `Only 0 of the 2 replies needed (R=2) arrived for 'k'. ${"a".repeat(300)}…. bb. cc`,
  );
});

Deno.test("at the timeout, the error names what was still missing", () => {
  for (const coordinator of [put(2), get(2)]) {
    const { responses } = coordinator;
    if (coordinator instanceof PutCoordinator) coordinator.replyContext = EMPTY_CONTEXT;
    for (const [slot, node] of ["a", "b"].entries()) {
      responses.add({ node, primary: true, slot }, 0);
    }
    responses.add({ node: "d", primary: false, slot: null }, 0);
    responses.answer("a", HELD, 1);
    assert.deepEqual([coordinator.enough, coordinator.hopeless], [false, false]);
    assert.match(failureOf(coordinator).message, /^Only 1 of the 2 \w+ needed \([RW]=2\)/);
    responses.answer("d", HELD, 1);
    assert.deepEqual([coordinator.enough, coordinator.hopeless], [false, false]);
    assert.match(failureOf(coordinator).message, /^Only 1 of the 2 \w+ from primaries needed/);
    responses.answer("b", HELD, 1);
    assert.equal(coordinator.enough, true);
  }
});

Deno.test("a write that lacks only its coordinator's own commit says so", () => {
  const write = put(0, false);
  for (const [slot, node] of ["a", "b"].entries()) {
    write.responses.add({ node, primary: true, slot }, 0);
    write.addAck(node, 1);
  }
  const { message, needed, got, definite } = writeFailure(write);
  assert.match(message, /^The coordinator's own commit did not end in time/);
  assert.deepEqual([needed, got, definite], [3, 2, false]);
});

Deno.test("stand-ins that have the record answer a read without any primary", () => {
  const read = get(0);
  for (const [i, node] of ["a", "d", "e"].entries()) {
    read.responses.add({ node, primary: i === 0, slot: i === 0 ? 0 : null }, 0);
  }
  read.addReply("d", HELD, 1);
  assert.equal(read.enough, false);
  read.addReply("e", HELD, 1);
  assert.equal(read.enough, true);
});

Deno.test("a write is acknowledged only once its coordinator has committed it", () => {
  const write = put(1, false);
  for (const [slot, node] of ["a", "b", "c"].entries()) {
    write.responses.add({ node, primary: slot > 0, slot }, 0);
  }
  write.addAck("a", 1);
  write.addAck("b", 1);
  assert.equal(write.enough, false);
  write.replyContext = EMPTY_CONTEXT;
  assert.deepEqual([write.enough, write.settled], [true, false]);
  assert.deepEqual(write.reply("a").acks, ["a", "b"]);
  write.addFailure("c", "gone", 2);
  assert.deepEqual([write.settled, failureOf(write).unreachable], [true, ["c"]]);
});

Deno.test("a failed read says what recovering replicas wait for, and nothing of other failures", () => {
  const bench = new ReplicaHarness(IDS[0] as string, { gossipIntervalMs: 0 });
  const { ring, self } = bench.replica;
  const key = Array.from({ length: 100 }, (_, i) => `key-${i}`)
    .find((each) => ring.primariesOfKey(each).includes(self)) as string;
  bench.step({ kind: "client", id: 1, request: { method: "get", key, r: 3, sloppy: false } });
  const calls = bench.take("call");
  const failed = [["storage-failed", "no disk"], ["recovering", "copying"]] as const;
  for (const [i, [code, message]] of failed.entries()) {
    const reply = { status: "error", error: { code, message, definite: true } } as const;
    bench.step({ kind: "reply", id: calls[i]?.id ?? 0, reply });
  }
  const first = bench.response();
  assert.ok(first.status === "error" && !first.error.message.includes("no disk"));
});
