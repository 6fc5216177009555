/** Tests the probes, retries and time limits of the client and its writers, in virtual time. */
import { deepEqual, equal, notEqual, ok } from "node:assert/strict";
import { SeededRandom } from "../random/seeded.ts";
import { clientOn, type ClientOptions, clientWithoutRetries } from "./client.ts";
import type { ClientHost } from "./host.ts";
import type { NodeRequest } from "./http.ts";
import { type Refusal, refused, type Reply } from "./results.ts";
import { CounterWriter } from "./writers.ts";

function reply(status: number, body: object, headers: Record<string, string> = {}): Reply {
  const bytes = new TextEncoder().encode(JSON.stringify(body));
  return { status, headers: new Headers(headers), bytes };
}
const PROBLEM_HEADERS = { "content-type": "application/problem+json", "retry-after": "1" };
const problem = (status: number, code: string, more: object = {}) =>
  reply(status, { type: `urn:problem:${code}`, definite: true, ...more }, PROBLEM_HEADERS);
const served = ({ method }: NodeRequest) =>
  method === "GET" ? problem(404, "absent") : reply(200, { context: "c" });

/** A fake host whose nodes answer after `latencyMs`. `answer` returns null for a frozen node. */
class VirtualHost implements ClientHost {
  readonly sent: (NodeRequest & { atMs: number })[] = [];
  mayResend = false;
  private atMs = 0;
  private ids = 0;
  private readonly timers = new Set<{ atMs: number; act: () => void }>();

  constructor(public answer: (request: NodeRequest) => Reply | null, private latencyMs = 0) {}

  nowMs = () => this.atMs;
  newWriterId = () => `w${this.ids++}`;

  after(ms: number, act: () => void): () => void {
    const timer = { atMs: this.atMs + ms, act };
    this.timers.add(timer);
    return () => this.timers.delete(timer);
  }

  send(request: NodeRequest): Promise<{ reply: Reply } | Refusal> {
    if (request.signal?.aborted) return Promise.resolve(refused("aborted", "", true));
    this.sent.push({ ...request, atMs: this.atMs });
    const reply = this.answer(request);
    const isLate = reply === null || this.latencyMs > request.timeoutMs;
    return new Promise((resolve) => {
      if (isLate) this.after(request.timeoutMs, () => resolve(refused("timed-out", "", false)));
      else this.after(this.latencyMs, () => resolve({ reply }));
    });
  }

  client(options: Partial<ClientOptions> = {}) {
    return clientOn(this, { nodes: ["a"], random: SeededRandom.from(this.ids++), ...options });
  }

  signalAt(ms: number): AbortSignal {
    const stop = new AbortController();
    this.after(ms, () => stop.abort());
    return stop.signal;
  }

  /** Fires all timers, and returns the call's outcome, error code and duration as one text. */
  async run(call: Promise<{ outcome: string; error?: { code: string } }>): Promise<string> {
    const startedMs = this.atMs;
    let shown = "waits for ever";
    void call.then(({ outcome, error }) => {
      shown = `${outcome} ${error?.code ?? "-"} ${Math.round(this.atMs - startedMs)}`;
    });
    for (;;) {
      for (let turn = 0; turn < 200; turn++) await null;
      const [next] = [...this.timers].sort((a, b) => a.atMs - b.atMs);
      if (next === undefined) return shown;
      this.timers.delete(next);
      this.atMs = next.atMs;
      next.act();
    }
  }
}

Deno.test("a frozen node gets probes and no writes, until it answers a probe", async () => {
  const host = new VirtualHost((request) => request.url.startsWith("c/") ? null : served(request));
  const client = host.client({ nodes: ["a", "b", "c"] });
  const urlsOfC = async () => {
    host.sent.length = 0;
    for (let i = 0; i < 60; i++) {
      host.after(1_000, () => {});
      await host.run(client.put("k", "v"));
    }
    return host.sent.map(({ url }) => url).filter((url) => url.startsWith("c/"));
  };
  const [first, ...later] = await urlsOfC();
  deepEqual([first, new Set(later)], ["c/kv/k", new Set(["c/health"])]);
  host.answer = served;
  ok((await urlsOfC()).filter((url) => url === "c/kv/k").length > 10);
});

Deno.test("a busy node is asked again twice, after Retry-After and some jitter", async () => {
  for (const code of ["overloaded", "not-ready"]) {
    const host = new VirtualHost(() => problem(503, code));
    ok((await host.run(host.client().put("k", "v"))).startsWith(`failed ${code}`));
    const [, second = 0, third = 0, ...more] = host.sent.map(({ atMs }) => atMs);
    deepEqual(more, []);
    for (const pauseMs of [second, third - second]) ok(pauseMs > 1_000 && pauseMs < 1_500);
    notEqual(second, third - second);

    equal(await host.run(host.client({ timeoutMs: 900 }).get("k")), `failed ${code} 0`);
    const signal = host.signalAt(300);
    equal(await host.run(host.client().put("k", "v", { signal })), "failed aborted 300");
    host.sent.length = 0;
    await host.run(host.client({ nodes: [..."abcde"] }).put("k", "v"));
    equal(new Set(host.sent.map(({ url }) => url)).size, 3);
  }
});

Deno.test("a write is not retried if it may have arrived, or sent on to a frozen node", async () => {
  const host = new VirtualHost(() => problem(503, "overloaded", { definite: false }));
  equal(await host.run(host.client().put("k", "v")), "indeterminate overloaded 0");
  host.answer = ({ url }) => url.startsWith("a/") ? problem(503, "overloaded") : null;
  const client = host.client({ nodes: ["a", "b"] });
  await host.run(client.get("k"));
  ok((await host.run(client.put("k", "v"))).startsWith("failed overloaded"));
});

Deno.test("a client for measurements asks a busy node once", async () => {
  let asked = 0;
  const body = JSON.stringify({ type: "urn:problem:overloaded", definite: true });
  const init = { status: 503, headers: PROBLEM_HEADERS };
  const fetch = () => (asked++, Promise.resolve(new Response(body, init)));
  const put = await clientWithoutRetries({ nodes: ["http://a:1"], fetch }).put("k", "v");
  deepEqual([put.outcome, asked], ["failed", 1]);
});

Deno.test("a call waits for the first ring only while its signal and time allow", async () => {
  const host = new VirtualHost((request) => request.url === "a/ring" ? null : served(request));
  const client = () => host.client({ routing: "partition-aware", timeoutMs: 60_000 });
  equal(await host.run(client().put("k", "v", { timeoutMs: 100 })), "ok - 300");
  equal(await host.run(client().get("k", { signal: host.signalAt(20) })), "failed aborted 20");
});

Deno.test("an update has one time limit for its requests, its resolver and its change", async () => {
  const host = new VirtualHost(served, 600);
  const client = host.client({ timeoutMs: 1_000 });
  const never = () => new Promise<string>(() => {});
  equal(await host.run(client.update("k", () => "v")), "indeterminate timed-out 1000");
  equal(await host.run(client.update("k", never)), "failed timed-out 1000");
  const signal = host.signalAt(700);
  equal(await host.run(client.update("k", never, { signal })), "failed aborted 700");
  host.answer = () => reply(300, { context: "c", siblings: [{ value: "a" }, { value: "b" }] });
  equal(await host.run(client.get("k", { resolve: never })), "failed timed-out 1000");
});

Deno.test("a writer's call obeys its signal and time, also behind other calls", async () => {
  const host = new VirtualHost(served, 400);
  const counter = new CounterWriter(host.client({ timeoutMs: 1_000 }), "k");
  const behindTen = (options: object) => {
    for (let i = 0; i < 10; i++) void counter.add(1);
    return host.run(counter.add(100, options));
  };
  equal(await host.run(counter.add(0, { timeoutMs: 100 })), "indeterminate timed-out 600");
  equal(await behindTen({ timeoutMs: 2_000 }), "failed timed-out 2500");
  equal(await behindTen({ signal: host.signalAt(50) }), "failed aborted 50");
  equal(await behindTen({}), "ok - 8800", "a queue that moves is no failure");
  const total = counter.read();
  await host.run(total);
  deepEqual(await total, { outcome: "ok", value: 130 });
  host.answer = () => null;
  equal(await behindTen({}), "failed timed-out 1000");
});

Deno.test("a remembered context and a ring are dropped when a node refuses them", async () => {
  const host = new VirtualHost(served);
  const client = host.client({ rememberContexts: 1, routing: "partition-aware" });
  const afterRefusal = async (refusal: Reply) => {
    await host.run(client.put("k", "v"));
    host.answer = () => refusal;
    await host.run(client.put("k", "v"));
    host.answer = served;
    host.sent.length = 0;
    await host.run(client.put("k", "v"));
    return host.sent.map(({ url, headers }) => headers?.["x-dynamo-context"] ?? url);
  };
  const detail = "the context was changed, or comes from another cluster";
  deepEqual(await afterRefusal(problem(400, "invalid", { detail })), ["a/kv/k"]);
  deepEqual(await afterRefusal(problem(400, "invalid", { detail: "w must be 1 to 3" })), ["c"]);
  deepEqual(await afterRefusal(problem(421, "wrong-owner")), ["a/ring", "c"]);
  deepEqual(await afterRefusal(problem(503, "removed")), ["a/ring", "c"]);
});

Deno.test("where requests may be sent twice, only a refusal of both is a failure", async () => {
  const outcomes = [];
  for (const status of [400, 413, 409, 503, 507]) {
    const host = new VirtualHost(() => problem(status, "any"));
    host.mayResend = true;
    outcomes.push((await host.run(host.client().put("k", "v"))).split(" ")[0]);
  }
  deepEqual(outcomes, ["failed", "failed", ...Array(3).fill("indeterminate")]);
});

Deno.test("a counter counts once if its put is stored, sent again and refused", async () => {
  let stored: Uint8Array | undefined;
  const host = new VirtualHost((request) => {
    if (request.method === "GET") {
      if (stored === undefined) return served(request);
      return { status: 200, headers: new Headers({ "x-dynamo-context": "c" }), bytes: stored };
    }
    const isFirst = stored === undefined;
    stored = request.body;
    return isFirst ? problem(409, "too-many-siblings") : served(request);
  });
  host.mayResend = true;
  equal(await host.run(new CounterWriter(host.client(), "k").add(5)), "ok - 0");
  deepEqual(JSON.parse(new TextDecoder().decode(stored)).up, [["w1", 5]]);
});

Deno.test("a call ends in time even if the application's fetch ignores its signal", async () => {
  const fetch = () => new Promise<Response>(() => {});
  const read = await clientWithoutRetries({ nodes: ["http://a:1"], fetch, timeoutMs: 5 }).get("k");
  equal(read.outcome === "failed" && read.error.code, "timed-out");
});

const STOPPING = { "x-dynamo-stopping": "true" };

Deno.test("a node that says it is stopping is asked last, until its stop is over", async () => {
  const host = new VirtualHost(({ url }) =>
    reply(200, { context: "c" }, url.startsWith("a/") ? STOPPING : {})
  );
  const client = host.client({ nodes: ["a", "b"] });
  for (let second = 0; second < 15; second++) {
    host.after(1_000, () => {});
    await host.run(client.put("k", "v"));
  }
  const [first, second, ...more] = host.sent.filter(({ url }) => url.startsWith("a/"));
  ok(second.atMs - first.atMs >= 10_000);
  deepEqual(more, []);
});

Deno.test("a write that a stopping node refuses also tries a node that was silent", async () => {
  const host = new VirtualHost((request) => request.url.startsWith("b/") ? null : served(request));
  const client = host.client({ nodes: ["a", "b"] });
  for (let i = 0; i < 2; i++) await host.run(client.put("k", "v"));
  const body = { type: "urn:problem:not-ready", definite: true };
  host.answer = (request) => {
    if (request.url === "b/health") return null;
    if (request.url.startsWith("b/")) return served(request);
    return reply(503, body, { ...PROBLEM_HEADERS, ...STOPPING });
  };
  equal(await host.run(client.put("k", "v")), "ok - 0");
});
