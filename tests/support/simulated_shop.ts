/** A small server and its caller, for tests of what `fuzz` says about an application. */
import assert from "node:assert/strict";
import http from "node:http";

export const CALM = { seeds: 4, nodes: 1, kinds: [] };
export const SHOP = "http://localhost:3000";
export const errorOf = (call) => call.then(() => assert.fail("passed"), (error) => error);
export const statusOf = (path, init) =>
  fetch(SHOP + path, init).then(({ status }) => status, () => 0);

/** Serves the handler's status and body. It logs an error and answers 500, as frameworks do. */
export const serve = (handler) =>
  http.createServer(async (request, response) => {
    try {
      const [status, body] = [await handler(request)].flat();
      response.writeHead(status).end(body);
    } catch (error) {
      console.error(error);
      response.writeHead(500).end();
    }
  }).listen(3000);

export function quietly(name, test) {
  Deno.test(name, async () => {
    const { error, warn } = console;
    const stub = () => {};
    Object.assign(console, { error: stub, warn: stub });
    try {
      await test();
      assert.equal(console.error, stub, "console.error is watched only during a run");
    } finally {
      Object.assign(console, { error, warn });
    }
  });
}

export const throws = () => ({}).baned.push("ann");

/** Serves an answer that begins at once, and that `end` ends a millisecond later. */
export const streaming = (end, type = "text/csv") => async (cluster) => {
  cluster.process("shop", () =>
    http.createServer(async (_, reply) => {
      reply.writeHead(200, { "content-type": type }).write("id");
      await cluster.sleep(1);
      end(reply, cluster);
    }).listen(3000));
  await statusOf("/export");
  await cluster.sleep(5);
};
