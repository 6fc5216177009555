// Compares `Deno.serve` in a simulated run with the real one. This file runs only on Deno.
import { probe } from "./probe.mjs";
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import net from "node:net";
import { tmpdir } from "node:os";
import { test } from "node:test";
import { fuzz, simulate } from "dynamo-simulator/simulation";
import { Hono } from "hono";
import { compress } from "hono/compress";
import { ANSWERS, ENCODERS, GATEWAYS, HOLDS, TOUCHES } from "./deno_handlers.mjs";

const ONE = { nodes: 1, realSockets: "fail" };
const FREE = { hostname: "127.0.0.1", port: 0, onListen() {} };
const hello = () => new Response("hello");
const urlOf = ({ addr }) => `http://127.0.0.1:${addr.port}`;
const textAt = (url, init) =>
  fetch(url, init).then((each) => each.text()).catch(({ name }) => name);
const outcomeOf = (work) => Promise.try(work).catch(({ name, message }) => `${name}: ${message}`);
const POST = { method: "POST", body: "123", headers: { "x-user": "ann" } };

/** Returns what a client sees of the answers to GET, HEAD and PUT. */
async function answersOf(server, body = "123") {
  const seen = [];
  for (const init of [{}, { method: "HEAD" }, { method: "PUT", body }]) {
    // A connection is not used twice, because the server may close it after a broken answer.
    const asking = fetch(urlOf(server), {
      ...init,
      headers: { connection: "close" },
      redirect: "manual",
    });
    const answer = asking.then(async (response) => {
      const headers = [...response.headers].filter(([name]) => !/^(date|connection)$/.test(name));
      return [response.status, response.statusText, headers, await response.text()];
    });
    seen.push(await answer.catch(({ name }) => name));
  }
  return seen;
}

const tellError = ({ name, message }) => new Response(`${name}: ${message}`);

for (const [name, create] of Object.entries(ANSWERS)) {
  probe(`the answer "${name}"`, async () => {
    await using server = Deno.serve({ ...FREE, onError: tellError }, create());
    return await answersOf(server, name === "length of the request" ? "x".repeat(3e6) : "123");
  });
}

probe("an error without onError", async () => {
  await using server = Deno.serve(FREE, () => Promise.reject("an expected error"));
  return await answersOf(server);
});

function probeGateway(name, encoding, body) {
  probe(`a gateway that ${name}, with ${encoding} and ${body.length} bytes`, async () => {
    const received = [];
    await using origin = Deno.serve(FREE, async (request) => {
      const { method, headers } = request;
      received.push([method, headers.get("content-length"), (await request.bytes()).length > 0]);
      const content = ENCODERS[encoding]("hello ".repeat(20));
      return new Response(content, { headers: { "content-encoding": encoding } });
    });
    await using gateway = Deno.serve(
      { ...FREE, onError: tellError },
      (request) => GATEWAYS[name](urlOf(origin), request),
    );
    return [await answersOf(gateway, body), received];
  });
}

for (const encoding of Object.keys(ENCODERS)) probeGateway("returns the response", encoding, "123");
for (const name of Object.keys(GATEWAYS).slice(1)) {
  probeGateway(name, "gzip", "123");
  if (/passes|compresses/.test(name)) probeGateway(name, "identity", "x".repeat(5000));
}

/**
 * Declares a probe that touches each part of a request late. `meet` sends one request, and returns
 * the outcome of `touch` at the moment in question.
 */
function probeTouches(name, meet) {
  probe(`the parts of a request ${name}`, async () => {
    const seen = {};
    for (const [part, touch] of Object.entries(TOUCHES)) {
      seen[part] = await meet((...args) => outcomeOf(() => touch(...args)));
    }
    return seen;
  });
}

for (const [part, early] of Object.entries({ nothing() {}, ...TOUCHES })) {
  probeTouches(`after the answer, when the handler has used ${part}`, async (touch) => {
    let late;
    await using server = Deno.serve(FREE, async (request, info) => {
      await early(request, info);
      late = () => touch(request, info);
      return new Response(null, { status: 202 });
    });
    await textAt(urlOf(server), POST);
    return await late();
  });
}

for (const moment of ["during", "after", "during and after"]) {
  probeTouches(`${moment} a streamed answer`, async (touch) => {
    const { readable, writable } = new TransformStream();
    let late, completed;
    await using server = Deno.serve(FREE, (request, info) => {
      [late, completed] = [() => touch(request, info), info.completed];
      return new Response(readable);
    });
    const response = await fetch(urlOf(server), POST);
    const during = moment.includes("during") && await late();
    await Promise.all([writable.close(), response.text(), completed]);
    return [during, moment.includes("after") && await late()];
  });
}

probeTouches("after the client has gone", async (touch) => {
  const leaving = new AbortController();
  const { promise: seen, resolve } = Promise.withResolvers();
  await using server = Deno.serve(FREE, async (request, info) => {
    await Promise.all([once(request.signal, "abort"), leaving.abort()]);
    resolve(await touch(request, info));
    return hello();
  });
  await textAt(urlOf(server), { ...POST, signal: leaving.signal });
  return await seen;
});

probe("a request closes in the same tick as in Deno", async () => {
  const seen = [];
  for (const respond of [
    hello,
    () => Promise.resolve(hello()),
    (request) => request.headers && hello(),
  ]) {
    await using server = Deno.serve(FREE, (request, info) => {
      (async () => {
        for (let tick = 0; tick < 4; tick++) {
          seen.push(outcomeOf(() => info.remoteAddr.hostname));
          await null;
        }
      })();
      return respond(request);
    });
    await textAt(urlOf(server));
  }
  return await Promise.all(seen);
});

const HALF = "PUT / HTTP/1.1\r\nhost: x\r\ncontent-length: 6\r\n\r\nabc";

for (const [name, hold] of Object.entries(HOLDS)) {
  for (const [first, rest] of [[`${HALF}def`, ""], [HALF, "def"]]) {
    probe(`${name} of a body that is ${rest ? "incomplete" : "whole"} at the answer`, async () => {
      let read;
      await using server = Deno.serve(FREE, (request) => (read = hold(request), hello()));
      const client = net.connect(server.addr.port, FREE.hostname).on("error", () => {});
      client.write(first);
      await once(client, "data");
      client.write(rest);
      return await outcomeOf(read).finally(() => client.destroy());
    });
  }
}

probe("a read of a very long body fails after the answer", async () => {
  let read;
  await using server = Deno.serve(
    FREE,
    (request) => (read = outcomeOf(HOLDS["a read"](request)), hello()),
  );
  await textAt(urlOf(server), { method: "PUT", body: "x".repeat(3e6) });
  return (await read).slice(0, 100);
});

probe("a long body is lost at the answer, unless it has a reader", async () => {
  let read;
  await using server = Deno.serve(FREE, (request) => (read = HOLDS["a clone"](request), hello()));
  await textAt(urlOf(server), { method: "PUT", body: "x".repeat(2000) });
  return await outcomeOf(read);
});

probe(
  "a signal that is first used after the client has gone is aborted a moment later",
  async () => {
    const { promise: seen, resolve } = Promise.withResolvers();
    await using server = Deno.serve(FREE, async (request) => {
      client.destroy();
      const failure = await outcomeOf(() => request.text());
      const { aborted } = request.signal;
      resolve(once(request.signal, "abort").then(() => [failure, aborted]));
      return hello();
    });
    const client = net.connect(server.addr.port, FREE.hostname);
    client.write(HALF);
    return await seen;
  },
);

probe("a shutdown waits for a handler whose client has gone", async () => {
  const leaving = new AbortController();
  const seen = [];
  const server = Deno.serve(FREE, async ({ signal }) => {
    await Promise.all([once(signal, "abort"), leaving.abort()]);
    server.shutdown();
    await new Promise((wake) => setTimeout(wake, 20));
    seen.push("handled");
    return hello();
  });
  await Promise.all([textAt(urlOf(server), leaving), server.finished]);
  return [...seen, "finished"];
});

probe("Hono relays a compressed answer, and reads a form", async () => {
  const pages = new Hono().use(compress()).get("/", (c) => c.text("x".repeat(5000)));
  await using origin = Deno.serve(FREE, pages.fetch);
  const app = new Hono()
    .get("/", () => fetch(urlOf(origin)))
    .put("/", async (c) => c.json(await c.req.parseBody()));
  await using server = Deno.serve(FREE, app.fetch);
  const form = new FormData();
  form.set("a", "b");
  return await answersOf(server, form);
});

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
      Deno.serve(async ({ url, signal }) => {
        if (url.endsWith("?broken")) signal.onabort = () => seen.push("aborted");
        await cluster.sleep(100);
        return hello();
      }).finished.finally(() => seen.push("finished"));
    });
    const broken = textAt("http://localhost:8000?broken");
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
