/** Tests how a node's process stops: what happens to its open connections and to new ones. */
import { doesNotMatch, equal, match, rejects } from "node:assert/strict";
import { once } from "node:events";
import net from "node:net";
import tls from "node:tls";
import { Http2Client } from "../../tests/support/http2_client.ts";
import { statusOf } from "../../tests/support/live_cluster.ts";
import { until } from "../../tests/support/until.ts";
import { askNode } from "../rpc/one_shot_call.ts";
import { CERT, KEY } from "../rpc/testing/certificates.ts";
import { filesIn, inDirectory, start } from "./node_under_test.ts";

const REFUSED = /^HTTP\/1.1 503 .*connection: close.*the node is stopping.*"definite":true/is;

const putOf = (key, length = 1) =>
  `PUT /kv/${key} HTTP/1.1\r\nhost: localhost\r\ncontent-length: ${length}\r\n\r\na`;

/** Opens a connection that stays open until the test closes it. */
async function connectTo(url) {
  const { protocol, port } = new URL(url);
  const isSecure = protocol === "https:";
  const socket = (isSecure ? tls : net).connect({ host: "127.0.0.1", port: +port, ca: CERT });
  await once(socket, isSecure ? "secureConnect" : "connect");
  let received = "";
  socket.on("data", (bytes) => received += bytes).on("error", () => {});
  const send = async (bytes) => {
    received = "";
    socket.write(bytes);
    await until("an answer has come", () => /\}\s*$/.test(received) || socket.readableEnded);
    return received;
  };
  return { socket, send, [Symbol.dispose]: () => socket.destroy() };
}

async function untilNotListening(url) {
  const port = +new URL(url).port;
  await until("connections are refused", () =>
    Deno.connect({ hostname: "127.0.0.1", port }).then(
      (connection) => void connection.close(),
      (error) => error instanceof Deno.errors.ConnectionRefused,
    ));
}

const WITHOUT_INTERNAL = "data:text/javascript;base64," +
  btoa("delete Deno[Deno.internal].serveHttpOnConnection");

/** Starts a node in each of the ways in which it can serve its port. */
const STARTS = {
  http: (directory) => start(directory, ["--port", "0"]),
  https: (directory) =>
    start(directory, ["--port", "0", ...filesIn(directory, { cert: CERT, key: KEY })]),
  "a Deno that serves no single connection": (directory) =>
    start(directory, ["--port", "0"], [`--preload=${WITHOUT_INTERNAL}`]),
};

for (const [name, startIn] of Object.entries(STARTS)) {
  inDirectory.test(`${name}: a stopping node closes its listener, and refuses on open connections`, async (directory) => {
    const node = await startIn(directory);
    const { url } = node.ready;
    try {
      {
        using unused = await connectTo(url);
        using idle = await connectTo(url);
        using ofBatches = await connectTo(url);
        match(await idle.send(putOf("kept")), /^HTTP\/1.1 200 /);
        node.child.kill("SIGTERM");
        await untilNotListening(url);
        // A clean close of the store removes its write-ahead log.
        await until(
          "the store is closed",
          () => Deno.stat(`${directory}/node.sqlite3-wal`).then(() => false, () => true),
        );
        const batch = "POST /kv HTTP/1.1\r\nhost: localhost\r\n" +
          "content-type: application/x-ndjson\r\ncontent-length: 2\r\n\r\n{}";
        const answers = [unused.send(putOf("a")), idle.send(putOf("b")), ofBatches.send(batch)];
        for (const answer of await Promise.all(answers)) match(answer, REFUSED);
      }
      equal((await node.child.status).code, 0);
    } finally {
      await node.end("SIGKILL");
    }
  });
}

for (const scheme of ["http", "https"]) {
  inDirectory.test(`${scheme}: no client keeps a node from ending, and an unfinished upload is refused`, async (directory) => {
    const node = await STARTS[scheme](directory);
    try {
      using idle = await connectTo(node.ready.url);
      using small = await connectTo(node.ready.url);
      using large = await connectTo(node.ready.url);
      const stalled = [small.send(putOf("small", 2)), large.send(putOf("large", 1_000_000))];
      await idle.send(putOf("k"));
      equal(await node.end("SIGTERM"), 0);
      for (const answer of await Promise.all(stalled)) match(answer, REFUSED);
    } finally {
      await node.end("SIGKILL");
    }
  });
}

inDirectory.test("after SIGTERM a node is not ready, serves on, and finishes its requests", async (directory) => {
  const node = await start(directory, ["--port", "0", "--drain-ms", "600000"]);
  const { url } = node.ready;
  try {
    equal(await statusOf(`${url}/ready`), 200);
    node.child.kill("SIGTERM");
    await until("/ready is off", async () => await statusOf(`${url}/ready`) === 503);
    // Peers use HTTP/2, which forbids the header that closes connections.
    await rejects(askNode(url, "identify", { secret: null }), /HTTP 401/);

    using upload = await connectTo(url);
    upload.socket.write(putOf("slow", 2));
    using http2 = new Http2Client(url);
    const endUpload = http2.beginPut("slow-over-http2");
    equal(await http2.put("quick"), 200);
    using later = await connectTo(url);
    const served = await later.send(putOf("later"));
    match(served, /^HTTP\/1.1 200 .*connection: close/is);
    match(served, /x-dynamo-stopping: true/i);
    // Ctrl-C does not wait for load balancers.
    node.child.kill("SIGINT");
    await untilNotListening(url);
    match(await upload.send("b"), /^HTTP\/1.1 200 .*connection: close/is);
    equal(await endUpload(), 200);
    equal((await node.child.status).code, 0);
  } finally {
    await node.end("SIGKILL");
  }
});

inDirectory.test("without --drain-ms, SIGTERM waits only where /ready is polled", async (directory) => {
  const unpolled = await start(directory, ["--port", "0"]);
  equal(await unpolled.end("SIGTERM"), 0);
  doesNotMatch(unpolled.logged(), /is off/);
  const polled = await start(directory, ["--port", "0"]);
  try {
    await statusOf(`${polled.ready.url}/ready`);
    polled.child.kill("SIGTERM");
    await until("it waits", () => polled.logged().includes("the node stops in 5000 ms"));
  } finally {
    await polled.end("SIGKILL");
  }
});
