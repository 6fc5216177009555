/** The TLS proxy in front of a server on a unix socket, with a peer's session as client. */
import { equal, match } from "node:assert/strict";
import { once } from "node:events";
import { connect } from "node:tls";
import { plainMessage } from "../rpc/attachments.ts";
import { RpcSession } from "../rpc/session.ts";
import { respondWithMessages } from "../rpc/stream.ts";
import { CERT, KEY } from "../rpc/testing/certificates.ts";
import { openTlsFront, socketPathIn } from "./tls_front.ts";
import { listen } from "./listen.ts";

/** Sends one line over a session to `url`. Returns the answer, or why there is none. */
async function exchange(url: string, ca: string | undefined, text: string): Promise<string> {
  const { promise, resolve } = Promise.withResolvers<string>();
  let written = false;
  const session: RpcSession = new RpcSession(
    { url, secret: null, ca },
    {
      onWritable: () => {
        if (!written) session.write([plainMessage(text)]);
        written = true;
      },
      onMessage: (message) => resolve(message.text),
      onClosing: () => {},
      onEnd: (reason) => resolve(`ended: ${reason}`),
    },
  );
  const answer = await promise;
  session.drop("done");
  return answer;
}

Deno.test("peers use HTTP/2 through the proxy, and accept only a certificate that they trust", async () => {
  const directory = await Deno.makeTempDir({ prefix: "dynamo-tls-" });
  const path = socketPathIn(directory) as string;
  const server = Deno.serve(
    { path, onListen: () => {} },
    ({ url, body }) =>
      respondWithMessages(
        body,
        ({ text: { length } }, send) => send(plainMessage(JSON.stringify({ length, url }))),
      ),
  );
  const front = openTlsFront({
    tls: { cert: CERT, key: KEY },
    hostname: "127.0.0.1",
    port: 0,
    inner: () => ({ path }),
  });
  const url = `https://localhost:${front.port.number}`;
  try {
    // The message is larger than a socket's buffers.
    const answer = JSON.parse(await exchange(url, CERT, "x".repeat(3_000_000)));
    equal(answer.length, 3_000_000);
    match(answer.url, new RegExp(`//localhost:${front.port.number}/rpc$`));
    match(await exchange(url, undefined, "x"), /ended: .*(certificate|issuer|self)/i);
  } finally {
    await front.port.close();
    await server.shutdown();
    await Deno.remove(directory, { recursive: true });
  }
});

Deno.test("a taken port is reported", () => {
  const listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const { port } = listener.addr as Deno.NetAddr;
  let code = "";
  try {
    openTlsFront({
      tls: { cert: CERT, key: KEY },
      hostname: "127.0.0.1",
      port,
      inner: () => ({ path: "unused" }),
    });
  } catch (error) {
    code = (error as { code: string }).code;
  }
  listener.close();
  equal(code, "EADDRINUSE");
});

Deno.test("a node's port outlasts the directory of its unix socket", async () => {
  const directory = await Deno.makeTempDir({ prefix: "dynamo-tls-" });
  const options = {
    host: "127.0.0.1",
    tls: { cert: CERT, key: KEY },
    kv: `${directory}/db`,
    log: { warn() {} },
  };
  const echo = ({ body }: Request) =>
    Promise.resolve(respondWithMessages(body, ({ text }, send) => send(plainMessage(text))));
  const listening = await listen(options, 0, echo, () => {});
  try {
    const url = `https://localhost:${listening.port.number}`;
    equal(await exchange(url, CERT, "1"), "1");
    await Deno.remove(directory, { recursive: true });
    equal(await exchange(url, CERT, "2"), "2");
  } finally {
    await listening.close();
  }
});

Deno.test("a refusal reaches a client that is still sending", async () => {
  const directory = await Deno.makeTempDir({ prefix: "dynamo-tls-" });
  const path = socketPathIn(directory);
  const server = Deno.serve({ path, onListen: () => {} }, () => new Response());
  const front = openTlsFront({
    tls: { cert: CERT, key: KEY },
    hostname: "127.0.0.1",
    port: 0,
    inner: () => ({ path }),
  });
  // The server refuses after 64 KiB and closes. The rest is more than the sockets' buffers hold.
  const request = new TextEncoder().encode(`GET / HTTP/1.1\r\nX: ${"A".repeat(12_000_000)}`);
  try {
    const client = connect({
      host: "127.0.0.1",
      port: front.port.number,
      ca: CERT,
      allowHalfOpen: true,
    });
    let answer = "";
    client.on("data", (bytes) => answer += bytes).end(request);
    await once(client, "close");
    match(answer, /^HTTP\/1.1 400 /);
  } finally {
    await front.port.close();
    await server.shutdown();
    await Deno.remove(directory, { recursive: true });
  }
});

Deno.test("without a certificate the proxy passes HTTP/2 on, for a Deno that serves no single connection", async () => {
  const server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen: () => {} },
    ({ body }) => respondWithMessages(body, (message, send) => send(message)),
  );
  const inner = () => ({ host: "127.0.0.1", port: server.addr.port });
  const { port } = openTlsFront({ tls: undefined, hostname: "127.0.0.1", port: 0, inner });
  try {
    equal(await exchange(`http://127.0.0.1:${port.number}`, undefined, "echo"), "echo");
  } finally {
    await port.close();
    await server.shutdown();
  }
});
