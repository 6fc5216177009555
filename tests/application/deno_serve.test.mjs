// Compares `Deno.serve` in a simulated run with the real one. This file runs only on Deno.
import { probe } from "./probe.mjs";
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import net from "node:net";
import { tmpdir } from "node:os";
import { test } from "node:test";
import { fuzz, simulate } from "dynamo-simulator/simulation";

const ONE = { nodes: 1, realSockets: "fail" };
const FREE = { hostname: "127.0.0.1", port: 0, onListen() {} };
const hello = () => new Response("hello");
const bytes = (text) => new TextEncoder().encode(text);
const urlOf = ({ addr }) => `http://127.0.0.1:${addr.port}`;
const textAt = (url, init) =>
  fetch(url, init).then((each) => each.text()).catch(({ name }) => name);

const ANSWERS = {
  text: hello,
  empty: () => new Response(),
  none: () => new Response(null, { status: 204 }),
  cookies: () => Response.json(1, { headers: [["set-cookie", "a=1"], ["set-cookie", "b=2"]] }),
  stream: () => new Response(ReadableStream.from(["a", "b"].map(bytes))),
  length: async (request) => new Response(`${(await request.bytes()).length}`),
  peer: (_, { remoteAddr }) => Response.json({ ...remoteAddr, port: remoteAddr.port > 0 }),
  change: (request) => request.headers.set("a", "b") ?? hello(),
  wrong: () => "no response",
  error: () => Promise.reject("an expected error"),
};

for (const [name, handler] of Object.entries(ANSWERS)) {
  probe(`the answer "${name}"`, async () => {
    const onError = name === "error" ? undefined : (error) => new Response(error.name);
    await using server = Deno.serve({ ...FREE, handler, onError });
    const body = "x".repeat(name === "length" ? 3_000_000 : 3);
    const seen = [];
    for (const init of [{}, { method: "HEAD" }, { method: "PUT", body }]) {
      const response = await fetch(urlOf(server), init);
      const headers = [...response.headers].filter(([name]) => name !== "date");
      seen.push(response.status, headers, await response.text());
    }
    return seen;
  });
}

probe("addr, onListen, and an address in use", async () => {
  let told;
  await using server = Deno.serve({ ...FREE, onListen: (addr) => told = addr }, hello);
  assert.deepEqual(told, server.addr);
  assert.throws(() => Deno.serve(told, hello), Deno.errors.AddrInUse);
  assert.throws(() => Deno.serve({ ...FREE, port: 70_000 }, hello), RangeError);
  assert.throws(() => Deno.serve(FREE), TypeError);
  return [{ ...told, port: told.port > 0 }, server.unref(), server.ref()];
});

const path = `${tmpdir()}/${crypto.randomUUID().slice(0, 8)}.sock`;
probe("a Unix socket, and a request as it was sent", async () => {
  let seen;
  await using server = Deno.serve({ path, onListen() {} }, ({ url, method, headers }, info) => {
    seen = [url, method, headers.get("cookie"), { ...info.remoteAddr }];
    return hello();
  });
  const client = net.connect(path);
  client.write("TRACE //a/../b HTTP/1.1\r\nhost: x\r\ncookie: a\r\ncookie: b\r\n\r\n");
  await once(client, "data");
  return [seen, { ...server.addr }];
});

probe("bodies stream both ways at once, and then the request is completed", async () => {
  let ended;
  await using server = Deno.serve(FREE, ({ body, signal }, { completed }) => {
    ended = completed.then(() => signal.aborted);
    return new Response(body);
  });
  const { readable: body, writable } = new TextEncoderStream();
  const writer = writable.getWriter();
  const seen = [];
  writer.write("ping");
  for await (const piece of (await fetch(urlOf(server), { method: "PUT", body })).body) {
    await (seen.push(piece) < 3 ? writer.write("again") : writer.close());
  }
  return [seen, await ended];
});

probe("a client that leaves aborts the signal and cancels an endless body", async () => {
  const { promise: cancelled, resolve: cancel } = Promise.withResolvers();
  let aborted;
  await using server = Deno.serve(FREE, ({ signal }) => {
    aborted = once(signal, "abort").then(() => signal.reason.name);
    const pull = (stream) => stream.enqueue(new Uint8Array(50_000));
    return new Response(new ReadableStream({ pull, cancel }));
  });
  await (await fetch(urlOf(server))).body.cancel();
  return [await aborted, await cancelled];
});

probe("a body that fails breaks the connection", async () => {
  const { promise: told, resolve: onError } = Promise.withResolvers();
  await using server = Deno.serve(
    { ...FREE, onError: (error) => onError(error) ?? hello() },
    () => new Response(ReadableStream.from(["not bytes"])),
  );
  return [await textAt(urlOf(server)), (await told).name];
});

for (const how of ["shutdown", "signal"]) {
  probe(`${how} amid a request, beside an idle connection`, async () => {
    const ending = new AbortController();
    const server = Deno.serve({ ...FREE, signal: ending.signal }, async () => {
      if (how === "signal") ending.abort();
      else server.shutdown();
      await (how === "signal" ? answer : idle);
      return hello();
    });
    const connect = () => net.connect(server.addr.port, FREE.hostname);
    const silent = connect();
    const idle = silent.toArray();
    await once(silent, "connect");
    const client = connect();
    const answer = client.toArray();
    client.write("GET / HTTP/1.1\r\nhost: x\r\n\r\n");
    await server.finished;
    return [await idle, (await answer).join("").slice(-5)];
  });
}

test("a server has the default port in each seed, and dies with its process in silence", async () => {
  const seen = [];
  const { warnings } = await fuzz({ ...ONE, seeds: 3, kinds: [] }, async (cluster) => {
    cluster.process("web", () => {
      Deno.serve(async ({ method, signal }) => {
        if (method === "PUT") signal.onabort = () => seen.push("aborted");
        await cluster.sleep(100);
        return hello();
      }).finished.finally(() => seen.push("finished"));
    });
    const broken = textAt("http://localhost:8000", { method: "PUT" });
    await cluster.sleep(50);
    cluster.crash("web");
    assert.equal(await broken, "TypeError");
    await cluster.restart("web");
    assert.equal(await textAt("http://localhost:8000"), "hello");
  });
  assert.deepEqual([seen, warnings], [[], []]);
});

test("a fetch to a server outside the run is named, also while a process is starting", async () => {
  await using server = Deno.serve(FREE, hello);
  const { warnings } = await simulate(ONE, (cluster) => {
    cluster.process("worker", () => new Promise(() => {}));
    return textAt(urlOf(server));
  });
  assert.match(warnings.join(), new RegExp(`cannot reach ${urlOf(server)}`));
});

test("what cannot work in memory is named, and no real port outlives its process", async () => {
  const request = "req -x509 -newkey rsa:2048 -nodes -subj /CN=localhost -keyout -";
  const pem = execFileSync("openssl", request.split(" "), { encoding: "utf8", stdio: "pipe" });
  const secure = { ...FREE, cert: pem, key: pem };
  const open = () => [Deno.serve(secure, hello), Deno.listen(FREE), Deno.listenTls(secure)];
  const { promise: ended, resolve: end } = Promise.withResolvers();
  let late;
  const { warnings } = await simulate(ONE, async (cluster) => {
    late = ended.then(() => [...open(), Deno.serve(FREE, hello)]);
    const options = { ...FREE, reusePort: true, automaticCompression: true, onError: hello };
    await textAt(urlOf(Deno.serve(options, (request) => Deno.upgradeWebSocket(request).response)));
    const real = await cluster.process("web", open).run((servers) => servers);
    cluster.crash("web");
    await cluster.sleep(1);
    for (const { addr } of real) Deno.listen(addr).close();
  });
  assert.match(
    warnings.join(),
    /reusePort.*automaticCompression.*upgradeWebSocket.*with TLS.*Deno.listen .*Deno.listenTls/,
  );
  end();
  assert.deepEqual((await late).map(({ addr }) => addr.port), [0, 0, 0, 0]);
});

test("a restart finds its real port free", async () => {
  let [port, starts] = [0, 0];
  await simulate(ONE, async (cluster) => {
    cluster.process("raw", () => {
      const listener = Deno.listen({ ...FREE, port });
      listener.accept().catch(() => {});
      port = listener.addr.port;
      starts++;
    });
    await cluster.sleep(1);
    await cluster.restart("raw");
  });
  assert.equal(starts, 2);
});
