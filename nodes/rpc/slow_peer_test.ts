/** Tests that peers are reached despite slow name servers or links, and soon after a partition. */
import { deepEqual, equal, match, ok, rejects } from "node:assert/strict";
import { until } from "../../tests/support/until.ts";
import { Attempts } from "./attempts.ts";
import { RpcClient } from "./client.ts";
import { onSlowConnections, type Steps } from "./http2/steps.ts";
import { askNode, lastCallMs } from "./one_shot_call.ts";
import { CERT, KEY } from "./testing/certificates.ts";
import { bootOf, initialConfigAt, SECRET, startPeer } from "./testing/rpc_peer.ts";
import { fakeNameServer, slowLink } from "./testing/slow_surroundings.ts";

const PATIENT_MS = 60_000;
const WAITING = "the peer could not be reached in time: waiting for the";

function peer() {
  const { url, shutdown } = startPeer((_, answer) => answer({ status: "stored" }));
  return { url, [Symbol.asyncDispose]: shutdown };
}

/** Starts a TLS server that answers any single call. */
function tlsPeer() {
  const options = { hostname: "127.0.0.1", port: 0, cert: CERT, key: KEY, onListen: () => {} };
  const server = Deno.serve(options, () => new Response('{"result":{"id":"n2"}}\n'));
  const url = `https://127.0.0.1:${server.addr.port}`;
  return { url, [Symbol.asyncDispose]: () => server.shutdown() };
}

function clientOf(url: string) {
  const initialConfig = initialConfigAt(url);
  const memberOf = (id: string) => initialConfig.members.find((each) => each.id === id) ?? null;
  const client = new RpcClient({ initialConfig, memberOf, boot: bootOf("n1"), secret: SECRET });
  /** Makes a call, and resolves with "reply" or with the reason why it failed. */
  const ask = (timeoutMs: number) =>
    new Promise<string>((resolve) =>
      client.call("n2", { method: "replica.get", key: "k" }, timeoutMs, (answer) => {
        resolve(answer.kind === "reply" ? "reply" : answer.reason);
      })
    );
  return { client, ask, [Symbol.dispose]: () => client.close() };
}

const named = (url: string, name: string) => url.replace("127.0.0.1", name);

Deno.test("a lookup that outlasts the calls is shared, named, and not waited for again", async () => {
  const logged: string[] = [];
  onSlowConnections((message) => logged.push(message));
  await using server = peer();
  using names = fakeNameServer();
  const url = named(server.url, "slow.test");
  using link = clientOf(url);
  const single = askNode(url, "identify", { secret: SECRET, stepMs: 2_000 });
  const reasons = [await link.ask(1_200), await link.ask(1_200)];
  const [asked, { sessions }] = [[...names.asked], link.client.counters];
  await names.answer(["127.0.0.1"]);
  deepEqual(
    [reasons, asked, sessions],
    [Array(2).fill(`${WAITING} name lookup`), ["slow.test"], 1],
  );
  equal((await single)["id"], "n2");
  equal(await link.ask(PATIENT_MS), "reply");
  equal(logged.length, 1);
  match(logged[0], /^connecting to http:\/\/slow.test:\d+ is slow: the name lookup took [\d.]+ s/);

  using second = clientOf(url);
  equal(await second.ask(PATIENT_MS), "reply");
  await names.answer(["127.0.0.1"]);
});

Deno.test("each address of a name is tried, and the certificate must have the name", async () => {
  await using server = tlsPeer();
  using names = fakeNameServer();
  const ask = (name: string) => {
    names.answer(["127.0.0.2", "127.0.0.1", "127.0.0.3"]);
    return askNode(named(server.url, name), "identify", { secret: null, ca: CERT });
  };
  equal((await ask("localhost"))["id"], "n2");
  await rejects(ask("other.test"), { isRefusal: true, message: /^TLS failed: .*other\.test/ });
});

Deno.test("a link whose round trip exceeds a second connects, and keeps its session", async () => {
  await using server = peer();
  using slow = slowLink(server.url, 1_400);
  using link = clientOf(slow.url);
  equal(await link.ask(PATIENT_MS), "reply");
  const { sessions } = link.client.counters;
  equal(await link.ask(PATIENT_MS), "reply");
  equal(link.client.counters.sessions, sessions);
});

Deno.test("after a cut, a new attempt overtakes the one that hangs", async () => {
  await using server = peer();
  using cut = slowLink(server.url, 0);
  using link = clientOf(cut.url);
  cut.isCut = true;
  equal(await link.ask(1_500), `${WAITING} first answer`);
  cut.isCut = false;
  equal(await link.ask(PATIENT_MS), "reply");
});

Deno.test("at most four attempts are under way, and some of them last long", () => {
  const running = new Set<number>();
  const lifetimes: number[] = [];
  let second = 0;
  const attempts = new Attempts(() => {
    const begunAt = second;
    running.add(begunAt);
    const drop = () => void (running.delete(begunAt), lifetimes[begunAt] = second - begunAt);
    return { steps: { current: "TCP connect", waitedMs: 1_001 } as Steps, drop };
  });
  for (; second < 100; second++) {
    attempts.tryAgain();
    ok(running.size <= 4 && running.has(0) && running.has(second));
  }
  deepEqual([49, 52, 64].map((begunAt) => lifetimes[begunAt]), [1, 4, 16]);
  attempts.end();
  equal(running.size, 0);
});

Deno.test("a single call that was given up names the step, and makes the next one wait longer", async () => {
  await using server = tlsPeer();
  using slow = slowLink(server.url, 1_000);
  const ask = () => askNode(slow.url, "identify", { secret: null, ca: CERT, stepMs: 800 });
  await rejects(ask(), {
    isRefusal: false,
    message: "waiting for the TLS handshake: no answer within 800 ms",
  });
  await until("the late answer has come", () => lastCallMs(slow.url) > 0);
  equal((await ask())["id"], "n2");
});
