// Tests that each option of a server or socket either works in a simulated run as on a real socket,
// or causes a warning that names it.
import { probe } from "./probe.mjs";
import "./fetch_probes.mjs";
import assert from "node:assert/strict";
import dgram from "node:dgram";
import { once } from "node:events";
import http from "node:http";
import http2 from "node:http2";
import net from "node:net";
import { test } from "node:test";
import tls from "node:tls";
import { simulate } from "dynamo-simulator/simulation";

const host = "127.0.0.1";
const GET = "GET / HTTP/1.1\r\nhost: a\r\n\r\n";
const greet = (socket) => socket.resume().end("hello");
const receivedBy = (socket) => socket.toArray().then((all) => all.join(""), ({ code }) => code);

/**
 * Declares a probe of the server that `create` returns. `observe` gets a function that connects to
 * that server.
 */
function probeServer(name, create, observe) {
  probe(name, async () => {
    const server = create();
    await once(server.listen(0, host), "listening");
    const connect = (options) => net.connect({ host, port: server.address().port, ...options });
    try {
      return await observe(connect, server);
    } finally {
      await once(server.close(), "close");
    }
  });
}

function blockList() {
  const list = new net.BlockList();
  list.addAddress(host);
  return { blockList: list };
}

probeServer("maxConnections", net.createServer, async (connect, server) => {
  const seen = [];
  server.maxConnections = 1;
  const first = connect();
  const [kept] = await once(server, "connection");
  server.on("connection", greet).on("drop", ({ remoteAddress }) => seen.push(remoteAddress));
  seen.push(await receivedBy(connect()));
  server.maxConnections = 0;
  seen.push(await receivedBy(connect()));
  greet(kept);
  return [seen, await receivedBy(first)];
});

probeServer(
  "pauseOnConnect, highWaterMark, and the options that tune TCP",
  () => net.createServer({ pauseOnConnect: true, highWaterMark: 99, noDelay: true }),
  async (connect, server) => {
    const client = connect({ keepAlive: true }).setNoDelay().unref().ref().end("early");
    const [socket] = await once(server, "connection");
    const seen = [socket.setKeepAlive(true, 1_000).isPaused(), socket.writableHighWaterMark];
    return [seen, await receivedBy(socket), await receivedBy(client)];
  },
);

probeServer(
  "blockList",
  () => net.createServer(blockList(), greet),
  async (connect) => [await receivedBy(connect()), await receivedBy(connect(blockList()))],
);

probeServer(
  "localAddress and localPort",
  () => net.createServer(greet),
  async (connect, server) => {
    const spare = net.createServer();
    await once(spare.listen(0, host), "listening");
    const localPort = spare.address().port;
    await once(spare.close(), "close");
    const client = connect({ localAddress: host, localPort });
    const [{ remoteAddress, remotePort }] = await once(server, "connection");
    return [remoteAddress, remotePort === localPort, await receivedBy(client)];
  },
);

probeServer("a socket's timeout and signal", net.createServer, async (connect, server) => {
  const ending = new AbortController();
  const client = connect({ timeout: 5, signal: ending.signal });
  await Promise.all([once(client, "timeout"), once(server, "connection")]);
  ending.abort();
  return receivedBy(client);
});

probeServer(
  "a socket connects again",
  () => net.createServer((socket) => socket.resume().end(`${socket.remotePort}`)),
  async (connect, server) => {
    const seen = [];
    const client = connect().on("data", (port) => seen.push(`${port}` === `${client.localPort}`));
    await once(client, "close");
    await once(client.connect(server.address().port, host), "close");
    return seen;
  },
);

probe("a server's signal", async () => {
  const ending = new AbortController();
  const listen = () => net.createServer().listen({ host, port: 0, signal: ending.signal });
  const server = listen();
  await once(server, "listening");
  ending.abort();
  await Promise.all([once(server, "close"), once(listen().unref(), "close")]);
  return server.listening;
});

for (
  const [settings, sent] of [
    [{ headersTimeout: 20 }, ""],
    [{ timeout: 20 }, ""],
    [{ keepAliveTimeout: 20 }, GET],
    [{ maxRequestsPerSocket: 1, keepAliveTimeout: 20 }, GET + GET],
    [{ maxHeaderSize: 4 }, GET],
  ]
) {
  const serve = (request, response) => request.resume().on("end", () => response.end());
  probeServer(
    `${Object.keys(settings).join(" and ")} of node:http`,
    () => Object.assign(http.createServer({ connectionsCheckingInterval: 10 }, serve), settings),
    async (connect) => {
      const client = connect();
      if (sent) client.write(sent);
      return (await receivedBy(client)).match(/HTTP\/1.1 \d+/g);
    },
  );
}

probeServer(
  "requestTimeout of node:http",
  () => http.createServer({ connectionsCheckingInterval: 10 }),
  (connect, server) => {
    // The timeouts are set only once the request has arrived: a server that timed out before
    // reading it would reset the connection.
    server.on("request", () => Object.assign(server, { headersTimeout: 20, requestTimeout: 20 }));
    const client = connect();
    client.write("PUT / HTTP/1.1\r\nhost: a\r\ncontent-length: 9\r\n\r\n");
    return receivedBy(client);
  },
);

probeServer("fetch sends a stream piece by piece", http.createServer, async (_, server) => {
  let stream;
  const body = new ReadableStream({ start: (controller) => stream = controller });
  stream.enqueue(new Uint8Array([65]));
  server.on("request", async (request, response) => {
    request.once("data", () => stream.close());
    response.setHeader("connection", "close").end(await receivedBy(request));
  });
  const url = `http://${host}:${server.address().port}`;
  return (await fetch(url, { method: "PUT", body, duplex: "half" })).text();
});

test("a slow handler, an idle connection and an upgraded one outlast requestTimeout", async () => {
  await simulate({ nodes: 1 }, async (cluster) => {
    const options = { requestTimeout: 50, connectionsCheckingInterval: 1 };
    const server = http.createServer(options, (_, reply) => setTimeout(() => reply.end(), 500))
      .on("upgrade", (_, socket) => setTimeout(greet, 500, socket))
      .listen(0, host);
    const client = net.connect(server.address().port, host);
    client.write(GET);
    await cluster.sleep(1_000);
    client.write("GET / HTTP/1.1\r\nhost: a\r\nconnection: upgrade\r\nupgrade: a\r\n\r\n");
    assert.match(await receivedBy(client), /^HTTP\/1.1 200 .*hello$/s);
  });
});

test("an option that cannot work in memory is named", async () => {
  const { warnings } = await simulate({ nodes: 1 }, async (cluster) => {
    const server = net.createServer(greet).listen({ port: 0, reusePort: true, ipv6Only: true });
    const socket = new net.Socket({ onread: { buffer: new Uint8Array(9), callback() {} } });
    await once(socket.connect({ port: server.address().port, lookup() {} }), "connect");
    await fetch(`${cluster.urls[0]}/health`, { dispatcher: {} });
  });
  assert.deepEqual(
    warnings.map((text) => /option (\w+)/.exec(text)?.[1]),
    ["reusePort", "ipv6Only", "lookup", "onread", "dispatcher"],
  );
});

test("code of a dead process or of a run that has ended opens no port", async () => {
  const opened = [];
  const open = () => [
    ...[net, tls, http2].map((kind) => kind.createServer().listen(0, host)),
    dgram.createSocket("udp4").bind(0, host),
  ];
  const openLate = () =>
    open().map((each) => each.unref().on("listening", () => opened.push(each)));
  const events = new EventTarget();
  await simulate({ nodes: 1 }, async (cluster) => {
    once(events, "ended").then(openLate);
    await cluster.process("late", () => {}).run(() => {
      for (const name of ["crashed", "ended"]) once(events, name).then(openLate);
    });
    cluster.crash("late");
    events.dispatchEvent(new Event("crashed"));
    await cluster.sleep(1);
  });
  events.dispatchEvent(new Event("ended"));
  await new Promise((wake) => setTimeout(wake));
  // These sockets are opened later, so once they listen, the earlier ones would have been listening
  // too.
  await Promise.all(open().map((each) => once(each, "listening").then(() => each.close())));
  assert.equal(opened.length, 0);
});

test("a UDP port is named in a warning, and ends with its process", async () => {
  const { value: socket, warnings } = await simulate(
    { nodes: 1 },
    (cluster) =>
      cluster.process("udp", () => dgram.createSocket("udp4").bind(0, host).unref())
        .run((socket) => cluster.sleep(1).then(() => socket)),
  );
  assert.match(warnings[0], /node:dgram/);
  assert.throws(() => socket.address(), { code: "ERR_SOCKET_DGRAM_NOT_RUNNING" });
});
