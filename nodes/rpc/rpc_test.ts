/** Tests the RPC client and the RPC server together, over real sockets. */
import { deepEqual, equal, match, notEqual } from "node:assert/strict";
import type { PeerRequest } from "../../lib/dynamo/types/peer_messages.ts";
import { RpcClient } from "./client.ts";
import type { CallAnswer } from "./peer_caller.ts";
import {
  bootOf,
  type Handler,
  initialConfigAt,
  type PeerOptions,
  SECRET,
  startPeer,
} from "./testing/rpc_peer.ts";
import { stoppedClock } from "../../tests/support/stopped_clock.ts";
import { PATIENCE_MS } from "../../tests/support/until.ts";

interface Pair {
  readonly client: RpcClient;
  /** The `performance.now()` at which each HTTP request arrived. */
  readonly requests: readonly number[];
  ask(request: PeerRequest, timeoutMs?: number): Promise<CallAnswer>;
}

interface PairOptions extends PeerOptions {
  readonly clientSecret?: string;
}

/** Returns an RPC client for node n1, which finds n2 at the URL. */
function clientOf(url: string, secret = SECRET): RpcClient {
  const initialConfig = initialConfigAt(url);
  return new RpcClient({
    initialConfig,
    memberOf: (id) => initialConfig.members.find((member) => member.id === id) ?? null,
    boot: bootOf("n1"),
    secret,
  });
}

/** Runs `use` with a client n1 and a server n2 whose replica is `handler`. */
async function withPair(
  handler: Handler,
  use: (pair: Pair) => Promise<void>,
  options: PairOptions = {},
): Promise<void> {
  const { url, requests, shutdown } = startPeer(handler, options);
  const client = clientOf(url, options.clientSecret);
  try {
    await use({
      client,
      requests,
      ask: (request, timeoutMs = 2_000) =>
        new Promise((resolve) => client.call("n2", request, timeoutMs, resolve)),
    });
  } finally {
    client.close();
    await shutdown();
  }
}

const get = (key: string): PeerRequest => ({ method: "replica.get", key });
const stored: Handler = (_request, answer) => answer({ status: "stored" });
const SIBLINGS = [{
  value: "aGk=",
  contentType: "text/plain",
  dot: ["n1/a/1.1", 2],
  clock: [["n1/a/1.1", 1], ["n2/b/1.1", 4]],
  stampUs: 17,
}] as const;

Deno.test("the counters do not fall when a peer gets a new address", async () => {
  const { url, shutdown } = startPeer(stored, {});
  const initialConfig = initialConfigAt(url);
  let peer = initialConfig.members.find(({ id }) => id === "n2");
  const client = new RpcClient({
    initialConfig,
    memberOf: () => peer,
    boot: bootOf("n1"),
    secret: SECRET,
  });
  try {
    await new Promise((resolve) => client.call("n2", get("k"), 2_000, resolve));
    const before = client.counters;
    equal(before.calls, 1);
    peer = { ...peer, url: `${url}/moved` };
    client.onMembership();
    deepEqual(client.counters, before);
  } finally {
    client.close();
    await shutdown();
  }
});

Deno.test("a call arrives unchanged, and so does its answer", async () => {
  const seen: PeerRequest[] = [];
  const put: PeerRequest = {
    method: "replica.put",
    key: 'schlüssel "1"',
    siblings: SIBLINGS,
    purpose: "replicate",
  };
  const answers: Handler = (request, answer) => {
    seen.push(request);
    answer(
      request.method === "replica.get"
        ? { status: "record", siblings: SIBLINGS }
        : { status: "stored" },
    );
  };
  await withPair(answers, async ({ ask }) => {
    const first = await ask(put);
    equal(first.kind === "reply" && first.reply.status, "stored");
    const second = await ask(get("k"));
    deepEqual(
      second.kind === "reply" && second.reply.status === "record" && second.reply.siblings,
      SIBLINGS,
    );
  });
  deepEqual(seen, [put, get("k")]);
});

Deno.test("a get arrives unchanged, whatever its key is", async () => {
  const gets = ["k", "0", 'a "b"', "\\\\n", "ключ", "}}", "{}", "a key that is longer"].map(get);
  const seen: PeerRequest[] = [];
  const answers: Handler = (request, answer) => {
    seen.push(request);
    answer({ status: "stored" });
  };
  await withPair(answers, async ({ ask }) => void await Promise.all(gets.map((each) => ask(each))));
  deepEqual(seen, gets);
});

Deno.test("calls of one turn of the event loop are sent in one piece, on one stream", async () => {
  await withPair(stored, async ({ ask, client, requests }) => {
    await ask(get("to open the session"));
    const askMany = () => Promise.all(Array.from({ length: 50 }, (_, i) => ask(get(`k${i}`))));
    await askMany();
    const before = client.counters.pieces;
    equal((await askMany()).every((answer) => answer.kind === "reply"), true);
    deepEqual(client.counters, { calls: 101, pieces: before + 1, sessions: 1 });
    equal(requests.length, 1);
  });
});

Deno.test("while calls come one by one, none waits for the end of the turn", async () => {
  await withPair(stored, async ({ ask, client }) => {
    await ask(get("to open the session"));
    const first = ask(get("a"));
    equal(client.counters.calls, 2);
    const others = [ask(get("b")), ask(get("c"))];
    equal(client.counters.calls, 2);
    await Promise.all([first, ...others]);
    deepEqual(client.counters, { calls: 4, pieces: 3, sessions: 1 });
  });
});

Deno.test("calls that come in pairs after a single one share their pieces again", async () => {
  await withPair(stored, async ({ ask, client }) => {
    await ask(get("to open the session"));
    for (let pair = 0; pair < 10; pair++) await Promise.all([ask(get("a")), ask(get("b"))]);
    deepEqual(client.counters, { calls: 21, pieces: 12, sessions: 1 });
  });
});

Deno.test("large records are sent in both directions at the same time", async () => {
  const value = "QUJD".repeat(1_000_000);
  const large = [{ ...SIBLINGS[0], value }];
  const answers: Handler = (request, answer) =>
    answer(
      request.method === "replica.get"
        ? { status: "record", siblings: large }
        : { status: "stored" },
    );
  await withPair(answers, async ({ ask }) => {
    const all = await Promise.all(Array.from({ length: 8 }, (_, i) =>
      ask(
        i % 2 === 0
          ? get(`k${i}`)
          : { method: "replica.put", key: `k${i}`, siblings: large, purpose: "replicate" },
        20_000,
      )));
    for (const answer of all) {
      equal(answer.kind, "reply");
      const { reply } = answer as CallAnswer & { kind: "reply" };
      if (reply.status === "record") equal(reply.siblings[0]?.value?.length, value.length);
    }
  });
});

Deno.test("a slow call does not delay others that were sent with it", async () => {
  let release: () => void = () => {};
  const slow: Handler = (request, answer) => {
    if (request.method === "replica.get" && request.key === "slow") {
      release = () => answer({ status: "stored" });
    } else answer({ status: "stored" });
  };
  await withPair(slow, async ({ ask }) => {
    await ask(get("to open the session"));
    const ended: string[] = [];
    const track = (key: string) => ask(get(key)).then(() => ended.push(key));
    const first = track("a");
    const late = track("slow");
    await Promise.all([first, track("b"), track("c")]);
    equal(ended.includes("slow"), false);
    release();
    await late;
    deepEqual(ended.toSorted(), ["a", "b", "c", "slow"]);
  });
});

Deno.test("an error of the core arrives with all its fields", async () => {
  const error = {
    code: "hints-full",
    message: "full",
    definite: true,
    needed: 2,
    got: 1,
  } as const;
  await withPair((_request, answer) => answer({ status: "error", error }), async ({ ask }) => {
    deepEqual(await ask(get("k")), { kind: "reply", reply: { status: "error", error } });
  });
});

Deno.test("a call is undelivered if the connection is refused", async () => {
  const listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const { port } = listener.addr as Deno.NetAddr;
  listener.close();
  const client = clientOf(`http://127.0.0.1:${port}`);
  const answer = await new Promise<CallAnswer>((resolve) => {
    client.call("n2", get("k"), 1_000, resolve);
  });
  deepEqual(answer, { kind: "failed", reason: "connection refused", undelivered: true });
  // A call right after a failure waits before it connects, but still gets a new attempt.
  const next = new Promise((resolve) => client.call("n2", get("k"), 1_000, resolve));
  equal(client.counters.sessions, 1);
  deepEqual(await next, answer);
  equal(client.counters.sessions, 2);
  client.close();
});

Deno.test("a call to a host that does not exist is undelivered, and names the host", async () => {
  // This name is too long for DNS, so the lookup fails without waiting for a name server.
  const host = `${"x".repeat(64)}.invalid`;
  const client = clientOf(`http://${host}:9101`);
  const answer = await new Promise<CallAnswer>((resolve) => {
    client.call("n2", get("k"), 30_000, resolve);
  });
  const reason = `the host ${host} was not found`;
  deepEqual(answer, { kind: "failed", reason, undelivered: true });
  client.close();
});

/** Runs `use` with a client whose peer accepts connections and never answers. */
async function withSilentPeer(use: (client: RpcClient) => Promise<void>): Promise<void> {
  const listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const silent: Deno.Conn[] = [];
  const accepting = (async () => {
    for await (const conn of listener) silent.push(conn);
  })();
  const { port } = listener.addr as Deno.NetAddr;
  const client = clientOf(`http://127.0.0.1:${port}`);
  await use(client);
  client.close();
  listener.close();
  for (const conn of silent) conn.close();
  await accepting;
}

Deno.test("an answer that comes in time counts, although this process was paused until later", async () => {
  const peer = new Worker(new URL("testing/peer_worker.ts", import.meta.url), { type: "module" });
  const nextMessage = () => new Promise((resolve) => peer.onmessage = ({ data }) => resolve(data));
  const { url, allowed, answered } = await nextMessage();
  // The clock advances only in the pauses, so a slow machine cannot make a call late.
  using clock = stoppedClock();
  const pause = (ms: number) => {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
    clock.nowMs += ms;
  };
  const client = clientOf(url);
  const beginSweep = () => {
    const { link } = client["peers"].get("n2");
    clearTimeout(link.sweeper);
    link.sweepSoon();
  };
  for (
    const [i, sweepBegins] of ["by itself", "before the pause", "between two pauses"].entries()
  ) {
    const answer = new Promise<CallAnswer>((resolve) => client.call("n2", get("k"), 100, resolve));
    await nextMessage();
    if (sweepBegins === "before the pause") beginSweep();
    Atomics.add(allowed, 0, 1);
    Atomics.notify(allowed, 0);
    notEqual(Atomics.wait(answered, 0, i, PATIENCE_MS), "timed-out");
    pause(300);
    if (sweepBegins === "between two pauses") {
      beginSweep();
      pause(50);
    }
    deepEqual(await answer, { kind: "reply", reply: { status: "stored" } }, sweepBegins);
  }
  client.close();
  peer.terminate();
});

Deno.test("a call is undelivered if the peer accepts connections but never answers", async () => {
  await withSilentPeer(async (client) => {
    const answer = await new Promise<CallAnswer>((resolve) => {
      client.call("n2", get("k"), 150, resolve);
    });
    equal(answer.kind === "failed" && answer.undelivered, true);
  });
});

Deno.test("calls that wait for a silent peer are bounded in bytes; further ones are undelivered", async () => {
  await withSilentPeer(async (client) => {
    const value = "A".repeat(50 * 1_048_576);
    const siblings = [{ ...SIBLINGS[0], value }];
    const put = { method: "replica.put", key: "k", siblings, purpose: "replicate" } as const;
    const reasons = await Promise.all(
      [1, 2, 3].map((number) =>
        new Promise<string>((resolve) =>
          client.call("n2", put, 300, (answer) => {
            const known = answer.kind === "failed" && answer.undelivered;
            resolve(`${number} ${known ? answer.reason : "unknown"}`);
          })
        )
      ),
    );
    for (const n of [1, 2]) {
      match(
        reasons[n - 1] ?? "",
        new RegExp(`^${n} the peer could not be reached in time: waiting`),
      );
    }
    match(
      reasons[2] ?? "",
      /^3 calls with 1048\d+ characters wait for the peer, and 134217728 may$/,
    );
  });
});

Deno.test("the outcome of a call that arrived but is never answered is unknown", async () => {
  const never: Handler = () => {};
  await withPair(never, async ({ ask }) => {
    const answer = await ask(get("k"), 150);
    equal(answer.kind === "failed" && !answer.undelivered, true);
  });
});

Deno.test("an answer of another node at the peer's address is refused", async () => {
  await withPair(stored, async ({ ask }) => {
    const answer = await ask(get("k"));
    match(answer.kind === "failed" ? answer.reason : "", /this is node 'n9': .* for 'n2'/);
    equal(answer.kind === "failed" && answer.undelivered, true);
  }, { serverId: "n9" });
});

Deno.test("a node of another cluster at the peer's address refuses the call and does nothing", async () => {
  let asked = 0;
  await withPair(() => asked++, async ({ ask }) => {
    const answer = await ask(get("k"));
    match(answer.kind === "failed" ? answer.reason : "", /cluster must be 'others': it is 'tests'/);
    equal(answer.kind === "failed" && answer.undelivered, true);
  }, { serverCluster: "others" });
  equal(asked, 0);
});

Deno.test("a wrong secret is refused before any call is processed", async () => {
  await withPair(stored, async ({ ask }) => {
    deepEqual(await ask(get("k")), {
      kind: "failed",
      reason: "HTTP 401 no secret",
      undelivered: true,
    });
  }, { clientSecret: "another-secret" });
});

Deno.test("a peer that stops gets no further call on its stream, and still answers the running one", async () => {
  const running = Promise.withResolvers();
  const { url, requests, stopAccepting, shutdown } = startPeer((_, answer) =>
    running.resolve(answer)
  );
  const client = clientOf(url);
  const ask = (key) => new Promise((resolve) => client.call("n2", get(key), PATIENCE_MS, resolve));
  try {
    const first = ask("running");
    const answer = await running.promise;
    stopAccepting();
    equal((await ask("on its way")).undelivered, true);
    equal((await ask("later")).undelivered, true);
    equal(requests.length, 2);
    answer({ status: "stored" });
    deepEqual(await first, { kind: "reply", reply: { status: "stored" } });
  } finally {
    client.close();
    await shutdown();
  }
});
