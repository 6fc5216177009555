import assert from "node:assert/strict";
import { inspect } from "node:util";
import { SeededRandom } from "../../random/seeded.ts";
import type { ClientRequest } from "../types/client_messages.ts";
import { ForwardCore, KnownForwards, rankCoordinators } from "./forward_core.ts";
import { Outbox } from "../outbox.ts";
import { KNOBS } from "../types/knobs.ts";

/** Offers a forwarded write, and returns the kind of the decision or the code of the refusal. */
function admitted(known: KnownForwards, requestId: string, peerRequest = 1): string {
  const decision = known.admit(requestId, peerRequest);
  if (decision.kind !== "answered") return decision.kind;
  return decision.reply.status === "error" ? decision.reply.error.code : decision.reply.status;
}

Deno.test("known forwards: forgotten request ids are refused, also those of an older incarnation", () => {
  const known = new KnownForwards(KNOBS.forwardsMax, new Outbox());
  assert.equal(admitted(known, "n1/2/5", 1), "new");
  assert.equal(admitted(known, "n1/2/3", 2), "new");
  assert.equal(admitted(known, "n1/2/5", 3), "waiting");
  known.forget("n1/2/5");
  assert.equal(admitted(known, "n1/2/5", 4), "too-late");
  assert.equal(admitted(known, "n1/2/4", 5), "too-late", "it could be a duplicate");
  assert.equal(admitted(known, "n1/2/3", 6), "waiting", "a remembered id is not refused");
  assert.equal(admitted(known, "n1/1/9", 7), "too-late");
  assert.equal(admitted(known, "n1/3/1", 8), "new");
  assert.equal(admitted(known, "n2/1/1", 9), "new", "each sender has its own lowest accepted id");
  for (const garbled of ["garbled", "n3/1/0", "n3/1/-1", "n3/1/x", "n3/x/1", "/1/1", "a/b/1/1"]) {
    assert.equal(admitted(known, garbled, 10), "too-late", garbled);
  }
  known.forget("n1/3/1");
  known.forget("n1/2/3");
  assert.equal(known.size, 1);
  assert.equal(admitted(known, "n1/2/3", 11), "too-late");
  assert.equal(admitted(known, "n1/3/2", 12), "new");
});

Deno.test("coordinator choice: each strategy ranks every primary once", () => {
  const primaries = ["a", "b", "c"];
  const loads = new Map([["a", 5], ["b", 0], ["c", 2]]);
  const peers = {
    load: (node: string) => loads.get(node) ?? 0,
    lastReadUs: (node: string) => ({ a: 300, b: 200, c: 100 })[node],
  };
  const random = SeededRandom.from(3);
  for (const choice of ["first", "random", "fastest", "least-loaded"] as const) {
    const ranked = rankCoordinators(primaries, choice, undefined, peers, random);
    assert.deepEqual(ranked.toSorted(), primaries);
  }
  const fastest = (hinted: string) => rankCoordinators(primaries, "fastest", hinted, peers, random);
  assert.deepEqual([fastest("b"), fastest("gone")], [["b", "c", "a"], ["c", "b", "a"]]);
  const heads = Array.from(
    { length: 300 },
    () => rankCoordinators(primaries, "least-loaded", undefined, peers, random)[0],
  );
  const times = (node: string) => heads.filter((head) => head === node).length;
  // Two of the three nodes are drawn, with repetition. The least loaded node comes first if either
  // draw picks it (5/9), and the most loaded node only if both draws do (1/9).
  assert.ok(times("b") > times("c") && times("c") > times("a"), `${heads}`);
});

Deno.test("coordinator choice: the fastest is the one that answered fastest or was never asked", () => {
  const lastReadUs = (node: string) => ({ a: 300, b: undefined, c: 0 })[node];
  const peers = { load: () => 0, lastReadUs };
  const ranked = (primaries: readonly string[]) =>
    rankCoordinators(primaries, "fastest", undefined, peers, SeededRandom.from(1));
  assert.deepEqual(ranked(["a", "b", "c"]), ["b", "c", "a"]);
  assert.deepEqual(ranked(["c", "a", "b"]), ["c", "b", "a"]);
});

Deno.test("coordinator choice: of two that are equally loaded the first that was drawn leads", () => {
  const draws = [0, 1];
  const random = { uint32: () => draws.shift() ?? 0, clone: () => random };
  const peers = { load: () => 2, lastReadUs: () => undefined };
  const rank = (primaries: readonly string[]) =>
    rankCoordinators(primaries, "least-loaded", undefined, peers, random);
  assert.deepEqual(rank(["a", "b"]), ["a", "b"]);
  assert.deepEqual(rank([]), []);
});

Deno.test("known forwards: of a node that has restarted, nothing is kept of its earlier starts", () => {
  const known = new KnownForwards(KNOBS.forwardsMax, new Outbox());
  for (const start of [0, 1, 2]) {
    assert.equal(admitted(known, `n1/${start}/1`), "new");
    assert.equal(admitted(known, `m1/${start}/1`), "new", "another node");
  }
  for (const start of [0, 2, 1]) known.forget(`n1/${start}/1`);
  const inside = inspect(known, { depth: Infinity });
  const kept = ["n1/0", "n1/1", "n1/2", "m1/0", "m1/1", "m1/2"].filter((each) =>
    inside.includes(each)
  );
  assert.deepEqual(kept, ["n1/2", "m1/0", "m1/1", "m1/2"]);
  assert.equal(admitted(known, "n1/1/2"), "too-late");
  known.forget("m1/0/1");
  assert.equal(admitted(known, "m1/0/2"), "new", "it may not have restarted");
});

Deno.test("known forwards: at the limit a write is refused for good", () => {
  const known = new KnownForwards(KNOBS.forwardsMax, new Outbox());
  for (let sequence = 1; sequence <= 65_536; sequence++) known.admit(`n1/1/${sequence}`, 1);
  assert.equal(known.size, 65_536);
  assert.equal(admitted(known, "n1/1/65537", 2), "overloaded");
  assert.equal(admitted(known, "n2/1/5", 3), "overloaded");
  known.forget("n1/1/1");
  assert.equal(admitted(known, "n1/1/65537", 4), "too-late");
  assert.equal(admitted(known, "n2/1/5", 5), "too-late");
  assert.equal(admitted(known, "n2/1/6", 6), "new");
  assert.equal(known.size, 65_536);
});

Deno.test("known forwards: all copies of a write get its answer", () => {
  const known = new KnownForwards(KNOBS.forwardsMax, new Outbox());
  const error = { code: "invalid", message: "", definite: true } as const;
  const reply = { status: "error", error } as const;
  known.admit("n1/1/1", 10);
  known.admit("n1/1/1", 11);
  assert.deepEqual(known.answer("n1/1/1", reply), [10, 11]);
  const again = { kind: "answered", reply: { status: "forwarded", reply } };
  assert.deepEqual(known.admit("n1/1/1", 12), again);
  assert.deepEqual(known.answer("n1/1/2", reply), [], "nobody waits for it");
});

Deno.test("forward: whom it tries, how long, and what its failure says", () => {
  const put = { method: "put", key: "k", value: "", contentType: "", context: null } as const;
  const forwardOf = (request: ClientRequest) =>
    new ForwardCore(1, request, ["a", "b", "x"], "n/1/1", 1_000, 5_000_000);
  const forward = forwardOf(put);
  const failure = () => {
    const { message, definite, unreachable } = forward.failure();
    return [message, definite, unreachable];
  };
  assert.deepEqual(failure(), ["No node that can coordinate 'k' can be reached", true, []]);
  assert.equal(forward.nextCandidate(), "a");
  const noAnswer = "No coordinator of 'k' answered, of a: no answer in time";
  assert.deepEqual(failure(), [noAnswer, false, ["a"]], "it may still arrive");
  forward.reasons.push("refused", "by a");
  const refused = "No coordinator of 'k' answered, of a: refused; by a";
  assert.deepEqual(failure(), [refused, false, ["a"]]);
  forward.pending--;
  assert.deepEqual(failure(), [refused, true, ["a"]]);

  forward.addCandidates(["a", "b", "c"]);
  forward.drop((node) => node === "x");
  assert.equal(forward.candidatesLeft, 2);
  assert.deepEqual([1, 2, 3].map(() => forward.nextCandidate()), ["b", "c", undefined]);
  assert.deepEqual([forward.pending, forward.tried], [2, ["a", "b", "c"]]);

  const get = forwardOf({ method: "get", key: "k" });
  get.nextCandidate();
  const { code, definite, needed, got } = get.failure();
  assert.deepEqual([code, definite, needed, got], ["quorum-not-met", true, 1, 0]);

  const leftMs = (afterMs: number) => forward.remainingMs(5_000_000 + afterMs * 1_000);
  assert.deepEqual([0, 100, 998, 999, 2_000].map(leftMs), [900, 810, 1, 1, 1]);
});

Deno.test("known forwards: a refusal is definite only if the write cannot have been made", () => {
  const known = new KnownForwards(1, new Outbox());
  const isDefinite = (requestId: string) => {
    const decision = known.admit(requestId, 1);
    assert.ok(decision.kind === "answered" && decision.reply.status === "error");
    return decision.reply.error.definite;
  };
  assert.equal(admitted(known, "n1/2/1"), "new");
  assert.equal(isDefinite("n1/2/3"), true, "there is no room");
  known.forget("n1/2/1");
  assert.equal(isDefinite("n1/2/1"), false, "the sender must not ask another owner");
  assert.equal(isDefinite("n1/2/3"), true, "it was refused before");
  assert.equal(isDefinite("n1/1/1"), true, "a sender on a backup may ask another owner");
});
