import assert from "node:assert/strict";
import { requestEvent } from "../../../tests/dashboard/page_examples.ts";
import type { ProtocolEvent } from "../../../contract/api.ts";
import { BURST_MAX, describe, FEED_MAX, FeedModel, SAMPLE_MAX } from "./feed_model.ts";

const from = { node: "n1", at: 1 } as const;

Deno.test("every kind of event becomes a sentence", () => {
  const replica = { node: "n2", primary: true, outcome: "answered", sentUs: 0, answeredUs: 1_500 };
  const request = { ...from, type: "request", key: "k", needed: 1, tookUs: 1_500 };
  const cases: [unknown, string, RegExp][] = [
    [
      { ...request, method: "put", outcome: "ok", replicas: [replica] },
      "request",
      /put k: ok in 1\.50 ms, W = 1, n2 answered/,
    ],
    [
      { ...request, method: "get", outcome: "absent", replicas: [replica] },
      "request",
      /no such key/,
    ],
    [
      { ...request, method: "put", outcome: "quorum-not-met", replicas: [] },
      "trouble",
      /quorum-not-met after 1\.50 ms, W = 1, 0 answered/,
    ],
    [
      { ...request, method: "put", outcome: "quorum-not-met", replicas: [replica] },
      "trouble",
      /W = 1, 1 answered, but too few of the answers counted/,
    ],
    [{ ...from, type: "forward", key: "k", to: "n3" }, "routing", /forwarded k to n3/],
    [{ ...from, type: "read-repair", key: "k", to: "n3" }, "repair", /sent n3 the newer k/],
    [{ ...from, type: "silent", key: "k", peer: "n3" }, "trouble", /skipped n3 for k: no answer/],
    [{ ...from, type: "siblings", key: "k", count: 2 }, "conflict", /k has 2 siblings/],
    [
      { ...from, type: "call-failed", to: "n3", method: "replica.get", reason: "gone" },
      "trouble",
      /replica\.get to n3 failed: gone/,
    ],
    [
      { ...from, type: "storage-failed", key: "k", reason: "full" },
      "trouble",
      /storage failed for k: full/,
    ],
    [{ ...from, type: "recovered", key: "k" }, "repair", /repaired k/],
    [{ ...from, type: "recovered", key: "k", isLost: true }, "trouble", /gave up k/],
    [{ ...from, type: "something-new" }, "node", /^something-new$/],
    [{ ...from, type: "hint-stored", key: "k", for: "n2" }, "hint", /keeps a hint: k for n2/],
    [
      { ...from, type: "hint-delivered", key: "k", for: "n2", to: "n2" },
      "hint",
      /delivered k to n2, which is back/,
    ],
    [
      { ...from, type: "hint-delivered", key: "k", for: "n2", to: "n4" },
      "hint",
      /k, kept for n2, to n4/,
    ],
    [
      {
        ...from,
        type: "anti-entropy",
        peer: "n2",
        ranges: 3,
        rangesDiffering: 1,
        keysRepaired: 2,
        tookUs: 900,
      },
      "repair",
      /compared 3 ranges with n2: 1 difference, 2 keys repaired, 900 µs/,
    ],
    [
      { ...from, type: "node-down", peer: "n2", phi: 8.21, cause: "silent" },
      "node",
      /believes n2 is down: phi 8\.2/,
    ],
    [
      { ...from, type: "node-down", peer: "n2", phi: 0.8, cause: "refused" },
      "node",
      /believes n2 is down: a call was refused$/,
    ],
    [{ ...from, type: "node-up", peer: "n2" }, "node", /believes n2 is up/],
    [{ ...from, type: "recovering", cause: "replaced" }, "node", /has a new, empty disk/],
    [{ ...from, type: "recovering", cause: "restored" }, "node", /older copy of its disk/],
    [{ ...from, type: "caught-up" }, "node", /has all that the other owners hold/],
    [{ ...from, type: "loss-accepted", ranges: 2 }, "node", /gave up .* of 2 ranges/],
    [{ ...from, type: "boot-checked", heard: [] }, "node", /no peer has answered/],
    [{ ...from, type: "boot-checked", heard: ["n2", "n3"] }, "node", /heard from n2, n3/],
  ];
  for (const [event, kind, text] of cases) {
    const described = describe(event as ProtocolEvent);
    assert.equal(described.kind, kind);
    assert.match(described.text, text);
  }
});

Deno.test("events are shown in batches, newest first, and never more than FEED_MAX", () => {
  const feed = new FeedModel();
  const event = (key: string) => ({ ...from, type: "node-up", peer: key } as const);
  feed.add(event("a"));
  feed.add(event("b"));
  assert.equal(feed.entries.value.length, 0);
  feed.flush();
  assert.deepEqual(
    feed.entries.value.map((entry) => entry.event).map((e) => "peer" in e && e.peer),
    [
      "b",
      "a",
    ],
  );
  for (let i = 0; i < 3 * FEED_MAX; i++) feed.add(event(`k${i}`));
  feed.flush();
  assert.equal(feed.entries.value.length, FEED_MAX);
  assert.equal(feed.dropped.value, 2 * FEED_MAX);
  const serials = feed.entries.value.map((entry) => entry.serial);
  assert.equal(new Set(serials).size, FEED_MAX);
});

Deno.test("under load a few events of each kind are shown, so that what is rare stays in sight", () => {
  const feed = new FeedModel();
  for (let i = 0; i < 1_000; i++) {
    feed.add(requestEvent({ key: `k${i}` }));
    if (i === 500) feed.add({ ...from, type: "node-up", peer: "n2" });
  }
  feed.flush();
  assert.equal(feed.entries.value.length, BURST_MAX + 1);
  assert.equal(feed.entries.value.filter(({ kind }) => kind === "node").length, 1);
  assert.equal(feed.dropped.value, 1_000 - BURST_MAX);
  for (let i = 0; i < 1_000; i++) feed.add(requestEvent());
  feed.flush();
  assert.equal(feed.entries.value.length, BURST_MAX + 1 + SAMPLE_MAX);
});

Deno.test("calls that fail again and again for the same reason appear once in ten seconds", () => {
  const feed = new FeedModel();
  const call = { type: "call-failed", method: "gossip", reason: "connection refused" } as const;
  for (let at = 0; at < 20_000; at += 500) {
    for (const to of ["n2", "n3"]) feed.add({ ...call, node: "n1", to, at } as ProtocolEvent);
  }
  feed.add({ ...call, node: "n1", to: "n2", reason: "no answer in time", at: 1 } as ProtocolEvent);
  feed.flush();
  assert.deepEqual(feed.entries.value.map(({ at, text }) => [at, text]), [
    [1, "gossip to n2 failed: no answer in time"],
    [10_000, "gossip to n3 failed: connection refused"],
    [10_000, "gossip to n2 failed: connection refused"],
    [0, "gossip to n3 failed: connection refused"],
    [0, "gossip to n2 failed: connection refused"],
  ]);
  assert.equal(feed.dropped.value, 76);
});

Deno.test("a paused feed does not change, continues where it stopped, and can be cleared", () => {
  const feed = new FeedModel();
  feed.add({ ...from, type: "recovered", key: "a" });
  feed.flush();
  feed.togglePause();
  feed.add({ ...from, type: "recovered", key: "b" });
  feed.addDropped(5);
  feed.flush();
  assert.equal(feed.entries.value.length, 1);
  feed.togglePause();
  assert.equal(feed.entries.value.length, 2);
  assert.equal(feed.dropped.value, 5);
  feed.toggleKind("repair");
  assert.ok(feed.hidden.value.has("repair"));
  feed.toggleKind("repair");
  assert.equal(feed.hidden.value.size, 0);
  feed.clear();
  assert.deepEqual([feed.entries.value.length, feed.dropped.value], [0, 0]);
});

Deno.test("comparisons that find nothing are counted, and repairs do not crowd out a hint", () => {
  const feed = new FeedModel();
  const idle = { ...from, type: "anti-entropy", peer: "n2", ranges: 3, keysRepaired: 0, tookUs: 9 };
  for (let i = 0; i < 50; i++) feed.add({ ...idle, rangesDiffering: 0 } as ProtocolEvent);
  feed.add({ ...idle, rangesDiffering: 1 } as ProtocolEvent);
  feed.flush();
  assert.deepEqual([feed.entries.value.length, feed.idle.value, feed.dropped.value], [1, 50, 0]);
  for (let i = 0; i < 50; i++) feed.add({ ...from, type: "recovered", key: "k" });
  feed.add({ ...from, type: "hint-stored", key: "k", for: "n2" });
  feed.flush();
  assert.match(feed.entries.value[0]?.text ?? "", /keeps a hint/);
  feed.clear();
  feed.flush();
  assert.equal(feed.idle.value, 0);
});

Deno.test("nodes that come to the same belief share a line, without the calls that caused it", () => {
  const feed = new FeedModel();
  const refuse = (node: string, at: number) => {
    feed.add({ type: "node-down", node, at, peer: "n1", phi: 1, cause: "refused" });
    const call = { type: "call-failed", to: "n1", method: "gossip", reason: "refused" } as const;
    feed.add({ ...call, node, at });
    feed.flush();
  };
  refuse("n2", 0);
  feed.add({ type: "hint-stored", node: "n3", at: 1, key: "k", for: "n1" });
  refuse("n3", 2);
  refuse("n4", 3);
  feed.add({ type: "node-up", node: "n2", at: 4, peer: "n1" });
  refuse("n5", 5);
  assert.deepEqual(feed.entries.value.map(({ node, text, others }) => [node, text, others]), [
    ["n5", "believes n1 is down: a call was refused", []],
    ["n2", "believes n1 is up", []],
    ["n3", "keeps a hint: k for n1, until n1 is back", []],
    ["n2", "believes n1 is down: a call was refused", ["n3", "n4"]],
  ]);
});
