/**
 * Tests the writes of a node that other members turn away, on three nodes with ports in this
 * process. The nodes do not gossip, so they learn of a secret only from what the tests cause.
 */
import { deepEqual, equal, match } from "node:assert/strict";
import { DynamoClient } from "../../lib/client/client.ts";
import { makeInitialRing } from "../../lib/dynamo/ring/initial_ring.ts";
import { clusterConfig } from "../../lib/dynamo/types/config.ts";
import { BATCH_TYPE } from "../../lib/node_api/batch_limits.ts";
import { SeededRandom } from "../../lib/random/seeded.ts";
import { withDirectory } from "../../tests/support/live_cluster.ts";
import { until } from "../../tests/support/until.ts";
import { ContextTokens } from "../codec/context_token.ts";
import { createRest } from "../rest/rest.ts";
import { openStorage } from "../storage/open_storage.ts";
import { freePorts } from "../system/ports.ts";
import { NodeService } from "./node_service.ts";
import { Refusals } from "./refusals.ts";

const [RIGHT, WRONG] = ["the-right-secret", "the-wrong-secret"];
const HOST = "127.0.0.1";

function serve(initialConfig, store, { id, url }) {
  const service = new NodeService({
    initialConfig,
    self: id,
    store,
    secret: RIGHT,
    tokens: new ContextTokens(RIGHT),
    seed: id,
    onDefect: reportError,
  });
  const rest = createRest(service, { host: HOST, secret: RIGHT, onError: reportError });
  const abort = new AbortController();
  const port = Number(new URL(url).port);
  let delay = null;
  const server = Deno.serve(
    { hostname: HOST, port, signal: abort.signal, onListen() {} },
    async (request, info) => {
      const answer = rest.fetch(request, info);
      await delay?.();
      return answer;
    },
  );
  const send = (path, init) => rest.fetch(new Request(url + path, init));
  return {
    url,
    service,
    send,
    /** Resolves with the status of a put, and the fields of its answer. */
    async put(path) {
      const response = await send(`/kv/${path}`, { method: "PUT", body: "v" });
      return { ...await response.json(), status: response.status };
    },
    /** Holds back the answer to the next request. Resolves at its arrival with a way to send it. */
    holdNextAnswer: () =>
      new Promise((onArrival) => {
        delay = () => {
          delay = null;
          return new Promise((release) => onArrival(release));
        };
      }),
    useSecrets(secret, secondSecret = null) {
      rest.accept({ secret, secondSecret });
      service.useCredentials(secret, undefined);
    },
    untilRefusing: (w) =>
      until("it refuses", () => service.readiness.whyRefused("writes", { w }) !== null),
    untilTaking: (w) =>
      until("it takes writes", () => service.readiness.whyRefused("writes", { w }) === null),
    async close() {
      if (service.isClosed) return;
      await service.close();
      abort.abort();
      await server.finished;
    },
  };
}

function withNodes(settings, use) {
  return withDirectory(async (directory) => {
    const ports = freePorts(HOST, 3);
    const stores = await Promise.all(
      ports.map((port) => openStorage({ location: `${directory}/${port}.sqlite3` })),
    );
    const members = ports.map((port, i) => (
      { id: `n${i + 1}`, url: `http://${HOST}:${port}`, weight: 1, dataId: stores[i].dataId }
    ));
    const quiet = { gossipIntervalMs: 0, antiEntropyIntervalMs: 0 };
    const config = clusterConfig({ partitions: 8, timeoutMs: 20_000, ...quiet, ...settings });
    const ring = makeInitialRing(members, config, SeededRandom.from(1));
    const nodes = members.map((member, i) => serve({ config, members, ring }, stores[i], member));
    try {
      await Promise.all(nodes.map(({ service }) => service.start()));
      await until("all are ready", () => nodes.every(({ service }) => !service.readiness.quorum));
      await use(nodes);
    } finally {
      await Promise.all(nodes.map((node) => node.close()));
    }
  });
}

function isRefused({ status, type, definite }) {
  deepEqual([status, type?.split(":").at(-1), definite], [503, "not-ready", true]);
}

/** Returns a key whose owners are these nodes, in this order. */
function keyOf({ service }, ...owners) {
  return Array.from({ length: 200 }, (_, i) => `k${i}`)
    .find((key) => service.membership.ring.primariesOfKey(key).join() === owners.join());
}

Deno.test("a node with the wrong secret stores no write, and the client takes it elsewhere", () =>
  withNodes({}, async ([n1, n2, n3]) => {
    await n3.put("read?w=3");
    n3.useSecrets(WRONG);
    await n3.untilRefusing();
    const refused = await n3.put("k");
    isRefused(refused);
    match(refused.detail, /need 2 .* only 1 member: .* n1, n2 .* another secret/);
    isRefused(await n3.put("k?w=1&pw=2"));
    isRefused(await (await n3.send("/kv/read", { method: "DELETE" })).json());
    const body = [
      { method: "put", key: "k", value: "v" },
      { method: "delete", key: "read" },
      { method: "get", key: "read", r: 1 },
    ].map((call, id) => JSON.stringify({ id, ...call })).join("\n");
    const batch = await n3.send("/kv", {
      method: "POST",
      headers: { "content-type": BATCH_TYPE },
      body,
    });
    const [put, deleted, read] = (await batch.text()).trim().split("\n")
      .map((line) => JSON.parse(line)).toSorted((a, b) => a.id - b.id);
    isRefused(put);
    isRefused(deleted);
    deepEqual([read.status, n3.service.store.count()], [200, 1]);
    equal((await n3.put("alone?w=1")).status, 200);

    // The well nodes are turned away by one member, which matters only to a write that needs all.
    await until("n3 has refused a copy", async () => {
      equal((await n1.put("copied")).status, 200);
      return n1.service.contacts.refusals.of("n3") !== undefined;
    });
    isRefused(await n1.put("k?w=3"));
    equal(n1.service.readiness.plain, null);

    const nodes = [n1, n2, n3];
    const asked = [];
    const client = new DynamoClient({
      nodes: nodes.map(({ url }) => url),
      fetch: (url, init) => {
        const { origin, pathname, search } = new URL(url);
        asked.push(origin);
        return nodes.find((node) => node.url === origin).send(pathname + search, init);
      },
    });
    for (let i = 0; i < 3; i++) equal((await client.put(`k${i}`, "v")).outcome, "ok");
    deepEqual([asked.length, asked.includes(n3.url)], [4, true]);

    n3.useSecrets(RIGHT);
    await n1.untilTaking(3);
    deepEqual([(await n3.put("k")).status, (await n1.put("k?w=3")).status], [200, 200]);
  }));

Deno.test("a refusal of the old secret does not count if it arrives after the new one is in use", () =>
  withNodes({}, async ([n1, , n3]) => {
    const held = n1.holdNextAnswer();
    n3.useSecrets(WRONG);
    const probe = { method: "gossip.states", states: [] };
    const call = () =>
      new Promise((resolve) => n3.service.peers.call("n1", probe, 20_000, resolve));
    const withOld = call();
    const release = await held;
    n3.useSecrets(RIGHT);
    equal((await call()).kind, "reply");
    release();
    equal((await withOld).kind, "failed");
    equal(n3.service.contacts.refusals.of("n1"), undefined);
  }));

Deno.test("a node that is turned away refuses as a non-owner, and passes a forwarded write back", () =>
  withNodes({ n: 2, coordinator: "first" }, async ([n1, n2, n3]) => {
    const forward = (key, sequence) =>
      new Promise((resolve) =>
        n1.service.peers.call(
          "n3",
          {
            method: "forward",
            requestId: `test/1/${sequence}`,
            request: { method: "delete", key, context: null },
            ringVersion: n1.service.membership.ring.version,
          },
          20_000,
          ({ reply }) => resolve(reply.error?.code ?? reply.reply.status),
        )
      );
    const key = keyOf(n3, "n3", "n2");
    equal(await forward(key, 1), "written");

    // n3 sends a new secret before its peers accept it, and still accepts their calls.
    n3.useSecrets(WRONG, RIGHT);
    await n3.untilRefusing();
    isRefused(await n3.put(keyOf(n3, "n1", "n2") ?? keyOf(n3, "n2", "n1")));
    const { status, coordinator } = await n1.put(key);
    deepEqual([status, coordinator], [200, "n2"]);

    // A duplicate gets the verdict of its original, whatever has changed since.
    deepEqual([await forward(key, 1), await forward(key, 2)], ["written", "recovering"]);
    for (const node of [n1, n2]) node.useSecrets(RIGHT, WRONG);
    await n3.untilTaking();
    equal(await forward(key, 2), "recovering");
  }));

Deno.test("a refusal no longer counts once its member has stopped", () =>
  withNodes({}, async ([n1, , n3]) => {
    n3.useSecrets(WRONG);
    await n3.untilRefusing();
    await n1.close();
    await until("n3 has asked again", () => n3.service.contacts.refusals.of("n1") === undefined);
    equal((await n3.put("k")).type.split(":").at(-1), "quorum-not-met");
  }));

Deno.test("only fresh refusals stop a write, and a non-member does not count itself", () => {
  const node = { uptimeMs: 0, peerIds: ["n1", "n2"], isMember: true };
  const refusals = new Refusals(node);
  const refused = () => [1, 2, 3, 4].filter((w) => refusals.whyTooFew(w) !== null);
  refusals.onFailure("n1", "the peer did not answer in time");
  deepEqual(refused(), []);
  refusals.onFailure("n2", "HTTP 409 this is node 'n7': the stream is for 'n2'");
  deepEqual(refused(), [3, 4]);
  node.uptimeMs = 2_000;
  refusals.onFailure("n1", "TLS failed: the certificate has expired");
  deepEqual(refused(), [2, 3, 4]);
  node.isMember = false;
  deepEqual(refused(), [1, 2, 3, 4]);
  node.uptimeMs = 3_000;
  deepEqual(refused(), [2, 3, 4]);
});

Deno.test("a node keeps asking the members that refuse it, until they answer or are removed", () => {
  const asked = [];
  let answer = { kind: "failed", reason: "HTTP 401" };
  const call = (to, _request, _timeoutMs, done) => {
    asked.push(to);
    done(answer);
  };
  const node = { uptimeMs: 0, peerIds: ["n1", "n2", "n3"], isMember: true, caller: { call } };
  const refusals = new Refusals(node);
  const pollAfter = (ms) => {
    node.uptimeMs += ms;
    refusals.poll();
    return [asked.splice(0).join(), refusals.whyTooFew(3) !== null];
  };
  for (const peer of ["n1", "n2"]) refusals.onFailure(peer, "HTTP 401");
  deepEqual([pollAfter(10_000), pollAfter(250)], [["n1,n2", true], ["", true]]);
  node.peerIds = ["n2", "n3"];
  deepEqual(pollAfter(250), ["n2", true]);
  answer = { kind: "reply" };
  deepEqual([pollAfter(500), pollAfter(500)], [["n2", false], ["", false]]);
});
