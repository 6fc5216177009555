/** Tests how a session and a one-shot call handle a refusal, from a node or from a proxy. */
import { deepEqual, equal, match, ok } from "node:assert/strict";
import { problem } from "../http/problems.ts";
import { freePorts } from "../system/ports.ts";
import { plainMessage } from "./attachments.ts";
import { RpcCode } from "./messages.ts";
import { askNode, OneShotCallError } from "./one_shot_call.ts";
import { RpcSession } from "./session.ts";
import { CERT, KEY, OTHER_CERT } from "./testing/certificates.ts";

const LOCAL = { hostname: "127.0.0.1", port: 0, onListen: () => {} };

function endOf(url: string): Promise<[reason: string, undelivered: boolean]> {
  const { promise, resolve } = Promise.withResolvers<[string, boolean]>();
  const onWritable = () => session.write([plainMessage("{}")]);
  const session: RpcSession = new RpcSession(
    { url, secret: null },
    { onWritable, onMessage: () => {}, onClosing: () => {}, onEnd: (...end) => resolve(end) },
  );
  return promise;
}

async function errorOf(url: string, ca?: string): Promise<OneShotCallError> {
  const error = await askNode(url, "identify", { secret: null, ca }).catch((error) => error);
  ok(error instanceof OneShotCallError);
  return error;
}

const rpcError = (code: number, status: number) =>
  Response.json({ jsonrpc: "2.0", id: null, error: { code, message: "no" } }, { status });

Deno.test("only a node's own refusal shows that no call was processed", async () => {
  let next = new Response();
  await using server = Deno.serve(LOCAL, () => next);
  const check = async (answer: Response, reason: string, undelivered: boolean) => {
    next = answer;
    deepEqual(await endOf(`http://127.0.0.1:${server.addr.port}`), [reason, undelivered]);
  };
  await check(problem("not-ready", "no"), "HTTP 503 no", true);
  await check(problem("unauthorized", "no"), "HTTP 401 no", true);
  await check(rpcError(RpcCode.otherCluster, 409), "HTTP 409 no", true);
  await check(problem("internal", "no", { definite: false }), "HTTP 500 no", false);
  await check(rpcError(RpcCode.internal, 500), "HTTP 500 no", false);
  for (const status of [400, 404, 413, 502, 503]) {
    await check(new Response("no upstream", { status }), `HTTP ${status}`, false);
    const foreign = Response.json({ type: "about:blank", detail: "no" }, { status });
    await check(foreign, `HTTP ${status} no`, false);
  }
});

Deno.test("a single call tells a refusal from a node that is not there yet", async () => {
  let next = new Response();
  await using server = Deno.serve({ ...LOCAL, cert: CERT, key: KEY }, () => next);
  const url = `https://127.0.0.1:${server.addr.port}`;
  const answers = [
    [problem("unauthorized", "no"), true],
    [problem("not-ready", "no"), false],
    [new Response("no upstream", { status: 502 }), false],
  ] as const;
  for (const [answer, isRefusal] of answers) {
    next = answer;
    equal((await errorOf(url, CERT)).isRefusal, isRefusal, `${answer.status}`);
  }
  const untrusted = await errorOf(url, OTHER_CERT);
  match(untrusted.message, /certificate/);
  ok(untrusted.isRefusal);
  for (const scheme of ["http", "https"]) {
    const silent = await errorOf(`${scheme}://127.0.0.1:${freePorts("127.0.0.1", 1)[0]}`);
    deepEqual([silent.message, silent.isRefusal], ["connection refused", false]);
  }
});

Deno.test("a given certificate adds to those that are trusted anyway", async () => {
  await using server = Deno.serve(
    { ...LOCAL, cert: CERT, key: KEY },
    () => new Response('{"jsonrpc":"2.0","id":1,"result":{"id":"n1"}}\n'),
  );
  const roots = await Deno.makeTempFile({ prefix: "dynamo-roots-" });
  try {
    await Deno.writeTextFile(roots, CERT);
    const program = `
      import { askNode } from "${import.meta.resolve("./one_shot_call.ts")}";
      const options = ${JSON.stringify({ secret: null, ca: OTHER_CERT })};
      console.log((await askNode("https://127.0.0.1:${server.addr.port}", "identify", options)).id);`;
    const { stdout, stderr } = await new Deno.Command(Deno.execPath(), {
      args: ["eval", program],
      env: { NODE_EXTRA_CA_CERTS: roots },
    }).output();
    equal(new TextDecoder().decode(stdout), "n1\n", new TextDecoder().decode(stderr));
  } finally {
    await Deno.remove(roots);
  }
});
