/**
 * Tests that SIGHUP switches running nodes to new secrets, tokens and certificates without
 * downtime.
 */
import { deepEqual, doesNotMatch, equal, match, rejects, throws } from "node:assert/strict";
import { once } from "node:events";
import { get } from "node:https";
import { statusOf } from "../../tests/support/live_cluster.ts";
import { until } from "../../tests/support/until.ts";
import { directFetch } from "../client/direct_fetch.ts";
import { plainMessage } from "../rpc/attachments.ts";
import { askNode } from "../rpc/one_shot_call.ts";
import { RpcSession } from "../rpc/session.ts";
import { CERT, KEY, NEW_CERT, NEW_KEY } from "../rpc/testing/certificates.ts";
import { logReading, readCredentials } from "./credentials.ts";
import { readFlags } from "../config/flags.ts";
import { filesIn, inDirectory, reload, start, type Started } from "./node_under_test.ts";
import { freePorts } from "../system/ports.ts";

const [OLD, NEW] = ["the-old-secret", "the-new-secret"];
const CONTEXT = "x-dynamo-context";

function bearer(secret: string) {
  return { headers: { authorization: `Bearer ${secret}` } };
}

/** Puts a value, and resolves with the context of the write. */
async function put({ ready }: Started, key: string, value: string, context?: string) {
  const headers = context === undefined ? {} : { [CONTEXT]: context };
  const response = await fetch(`${ready.url}/kv/${key}`, { method: "PUT", body: value, headers });
  const text = await response.text();
  equal(response.status, 200, text);
  return response.headers.get(CONTEXT) as string;
}

inDirectory.test("files that cannot be used are refused, and the error names the file", (directory) => {
  const read = (texts: Record<string, string>) =>
    readCredentials(readFlags(filesIn(directory, texts)));
  const { secret, secondSecret } = read({ "secret-file": `${NEW}\r\n\r\n${OLD}\r\n` });
  deepEqual([secret, secondSecret], [NEW, OLD]);
  throws(() => read({ "secret-file": `${OLD}\n${NEW}\n${NEW}` }), /secret-file .* it has 3\./);
  throws(() => read({ "kv-token-file": `${OLD}\nshort` }), /kv-token-file .* it has 5\./);
  throws(() => read({ cert: NEW_CERT, key: KEY }), /--key .* is not the key of --cert/);
  equal(read({ cert: CERT + KEY, key: CERT + KEY }).tls?.key, KEY);
  throws(() => read({ cert: CERT, key: CERT }), /--key .* must be a private key/);
  throws(() => read({ cert: "", key: KEY }), /--cert .* it has none/);
  throws(() => read({ ca: CERT + NEW_CERT.slice(0, 200) }), /--ca .* cut or damaged/);
  return Promise.resolve();
});

inDirectory.test("SIGHUP brings a new certificate, token and secret, and ends the old one's streams", async (parent) => {
  // The path is too long for a Unix socket, so the node uses none. It has no permission for one
  // here.
  const directory = `${parent}/${"d".repeat(100)}`;
  const files = { "secret-file": OLD, "kv-token-file": "the-old-token", cert: CERT, key: KEY };
  const node = await start(directory, ["--port", "0", ...filesIn(directory, files)]);
  try {
    const { url } = node.ready;
    const send = directFetch(CERT + NEW_CERT);
    const statusWith = async (token: string) => {
      const response = await send(`${url}/kv/k`, bearer(token));
      await response.text();
      return response.status;
    };
    const ended: string[] = [];
    const openStreams = async (secret: string) => {
      const [events] = await once(
        get(`${url}/events`, { ...bearer(secret), ca: CERT }),
        "response",
      );
      events.on("error", () => {}).on("end", () => ended.push(`events ${secret}`)).resume();
      const [opened, answered] = [Promise.withResolvers<void>(), Promise.withResolvers()];
      const session = new RpcSession(
        { url, secret, ca: CERT },
        {
          onWritable: opened.resolve,
          onMessage: answered.resolve,
          onClosing: () => {},
          onEnd: () => ended.push(`rpc ${secret}`),
        },
      );
      await opened.promise;
      session.write([plainMessage('{"jsonrpc":"2.0","id":1,"method":"ping"}')]);
      await answered.promise;
    };
    await openStreams(OLD);
    filesIn(directory, { "secret-file": `${OLD}\n${NEW}\n` });
    match(await reload(node), /changed: secret$/);
    await openStreams(NEW);

    filesIn(directory, { "secret-file": NEW, "kv-token-file": "the-new-token", cert: NEW_CERT });
    match(await reload(node), /stay as they were: --key .* is not the key of/);
    await askNode(url, "identify", { secret: OLD, ca: CERT });
    deepEqual([await statusWith("the-old-token"), await statusWith("the-new-token")], [404, 401]);
    equal(ended.length, 0);

    filesIn(directory, { key: NEW_KEY });
    match(await reload(node), /changed: secret, token, certificate$/);
    await until("the streams end", () => ended.length >= 2);
    await askNode(url, "identify", { secret: NEW, ca: NEW_CERT });
    await rejects(askNode(url, "identify", { secret: OLD, ca: NEW_CERT }), /HTTP 401/);
    await rejects(askNode(url, "identify", { secret: NEW, ca: CERT }), /certificate/);
    deepEqual([await statusWith("the-old-token"), await statusWith("the-new-token")], [401, 404]);
    deepEqual(ended.toSorted(), [`events ${OLD}`, `rpc ${OLD}`]);
    doesNotMatch(node.logged(), /the-(old|new)-/);
  } finally {
    await node.end("SIGKILL");
  }
});

inDirectory.test("a new secret under load fails no write, and contexts outlast the old one", async (directory) => {
  const nodes: Started[] = [];
  const ports = freePorts("127.0.0.1", 3);
  const startNode = async (index: number, secret: string) => {
    const home = `${directory}/${index}`;
    nodes[index] = await start(home, [
      ...["--id", `n${index}`, "--port", `${ports[index]}`],
      ...filesIn(home, { "secret-file": secret }),
      ...index === 0
        ? ["--n", "2", "--partitions", "8", "--timeout-ms", "20000"]
        : ["--join", `http://127.0.0.1:${ports[0]}`],
    ]);
    return nodes[index];
  };
  try {
    const first = await startNode(0, OLD);
    const second = await startNode(1, OLD);
    const isReady = ({ ready }: Started) => statusOf(`${ready.url}/ready?quorum`);
    await until("both serve", async () => await isReady(first) + await isReady(second) === 400);
    const early = await put(first, "early", "1");

    // Each write needs both nodes, and carries a context that the other node has sealed.
    let [written, isDone] = [0, false];
    const load = Promise.all(["a", "b", "c"].map(async (key) => {
      let [context, count] = [await put(first, key, "0"), 0];
      for (; !isDone; written++) {
        context = await put(++count % 2 ? second : first, key, `${count}`, context);
      }
      equal(await (await fetch(`${second.ready.url}/kv/${key}`)).text(), `${count}`);
    }));
    const change = async () => {
      for (const text of [`${OLD}\n${NEW}`, `${NEW}\n${OLD}`, NEW]) {
        for (const [index, node] of nodes.entries()) {
          filesIn(`${directory}/${index}`, { "secret-file": text });
          match(await reload(node), /changed: secret$/);
          const enough = written + 20;
          await until("more is written", () => written >= enough);
        }
      }
      isDone = true;
    };
    await Promise.all([load, change()]);

    await Promise.all(nodes.map((node) => node.end("SIGKILL")));
    await Promise.all([startNode(0, NEW), startNode(1, NEW)]);
    // This node has never known the old secret.
    await startNode(2, NEW);
    for (const node of nodes) {
      await until("it serves", async () => await isReady(node) === 200);
      await put(node, "early", "2", early);
    }
  } finally {
    await Promise.all(nodes.map((node) => node.end("SIGKILL")));
  }
});

Deno.test("a token that is also the secret is warned of", () => {
  const logged = (kvToken: string) => {
    const lines: string[] = [];
    const both = { secret: "the-secret", secondSecret: null, kvToken, secondKvToken: null };
    logReading(both as never, { warn: (line: string) => lines.push(line) } as never);
    return lines;
  };
  deepEqual(logged("the-token"), []);
  match(logged("the-secret").join(), /^the token is also the secret/);
});
