/**
 * Tests that a node's process keeps running when it is out of file descriptors, and when its output
 * fails.
 */
import { equal } from "node:assert/strict";
import http from "node:http";
import https from "node:https";
import { text } from "node:stream/consumers";
import { fileURLToPath } from "node:url";
import { CERT, KEY } from "../rpc/testing/certificates.ts";
import { withDirectory } from "../../tests/support/live_cluster.ts";
import { until } from "../../tests/support/until.ts";

const PROGRAM = fileURLToPath(new URL("../../cli/node.ts", import.meta.url));
const SECRET = "a-secret-of-tests";
const DESCRIPTORS = 100;
const PATIENCE_MS = 60_000;

/** Starts a node with few descriptors, and with a standard error to which nothing can be written. */
async function withNode(scheme: string, use: (url: URL) => Promise<void>): Promise<void> {
  await withDirectory(async (directory) => {
    await Deno.writeTextFile(`${directory}/cert`, CERT);
    await Deno.writeTextFile(`${directory}/key`, KEY);
    const tls = ["--cert", `${directory}/cert`, "--key", `${directory}/key`];
    const child = new Deno.Command("sh", {
      args: [
        ...["-c", `ulimit -n ${DESCRIPTORS} && exec "$@"`, "sh", Deno.execPath(), "run", "-A"],
        ...[PROGRAM, "--port", "0", "--kv", `${directory}/db`, ...(scheme === "https" ? tls : [])],
      ],
      env: { DYNAMO_SECRET: SECRET },
      stdout: "piped",
      stderr: "piped",
    }).spawn();
    const stdout = child.stdout.getReader();
    try {
      const { value } = await stdout.read();
      await child.stderr.cancel();
      await use(new URL(JSON.parse(new TextDecoder().decode(value)).url));
    } finally {
      child.kill("SIGKILL");
      await Promise.all([child.status, stdout.cancel()]);
    }
  });
}

/**
 * Returns an HTTP client with one connection. `fetch` would refuse a certificate that is its own
 * CA.
 */
function clientOf(url: URL) {
  const { Agent, request } = url.protocol === "https:" ? https : http;
  const agent = new Agent({ keepAlive: true, ca: CERT });
  const ask = async (method: string, path: string) => {
    const headers = { authorization: `Bearer ${SECRET}` };
    const options = { agent, method, headers, signal: AbortSignal.timeout(PATIENCE_MS) };
    const response = await new Promise<http.IncomingMessage>((resolve, reject) => {
      request(new URL(path, url), options, resolve).on("error", reject).end();
    });
    return { status: response.statusCode, body: await text(response) };
  };
  return { ask, [Symbol.dispose]: () => agent.destroy() };
}

async function outlastShortage(url: URL): Promise<void> {
  using early = clientOf(url);
  equal((await early.ask("PUT", "/kv/before")).status, 200);
  const idle: Deno.Conn[] = [];
  const connect = () =>
    Deno.connect({ hostname: url.hostname, port: Number(url.port) })
      .then((connection) => idle.push(connection), () => {});
  for (let i = 0; i < DESCRIPTORS; i++) await connect();
  await until("the node is out of descriptors", async () => {
    // A memory size of 0 shows that the descriptors have run out, because the node then cannot read
    // /proc.
    if (JSON.parse((await early.ask("GET", "/status")).body).memory.rssBytes === 0) return true;
    // Connect only after that check: one connection too many closes the listener, which frees a
    // descriptor for a moment.
    await connect();
    return false;
  });
  equal((await early.ask("GET", "/metrics")).status, 503);
  // An operator's request loads no code, so it also works after an upgrade has replaced the files.
  equal((await early.ask("POST", "/anti-entropy")).status, 200);
  equal((await early.ask("PUT", "/kv/during")).status, 200);
  for (const connection of idle) connection.close();
  using late = clientOf(url);
  await until(
    "a new connection gets metrics",
    () => late.ask("GET", "/metrics").then(({ status }) => status === 200, () => false),
  );
  equal((await late.ask("PUT", "/kv/after")).status, 200);
}

for (const scheme of ["http", "https"]) {
  Deno.test({
    name: `a node serves ${scheme} during and after a shortage of file descriptors`,
    ignore: Deno.build.os !== "linux",
    fn: () => withNode(scheme, outlastShortage),
  });
}
