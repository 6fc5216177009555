// Compares `fetch` in a simulated run with the runtime's own, on Node.js and on Deno.
import { probe } from "./probe.mjs";
import assert from "node:assert/strict";
import { once } from "node:events";
import http from "node:http";
import { test } from "node:test";
import zlib from "node:zlib";
import { simulate } from "dynamo-simulator/simulation";

const IS_DENO = "Deno" in globalThis;
const ENCODERS = { gzip: zlib.gzipSync, br: zlib.brotliCompressSync, deflate: zlib.deflateSync };
const SHOWN = /^(accept-encoding|user-agent|authorization|name|content-.*|transfer-encoding)$/;
const failureOf = ({ name, message }) => `${name}: ${message}`;
const textAt = (url, init) => fetch(url, init).then((response) => response.text());

function streaming(piece, headers) {
  const body = new ReadableStream({ start: (stream) => (stream.enqueue(piece), stream.close()) });
  return { method: "POST", duplex: "half", body, headers };
}

/** Acts as the path says. At `/`, it answers with the request's headers. */
function respond({ url, headers }, reply) {
  const [, route, detail] = url.split("/");
  reply.setHeader("connection", "close");
  if (route === "reset") reply.destroy();
  else if (route === "half") reply.write("half", () => reply.socket.end());
  else if (route === "redirect") reply.writeHead(Number(detail), { location: "/" }).end();
  else if (route === "nowhere") reply.writeHead(302).end();
  else if (route === "loop") reply.writeHead(302, { location: url }).end();
  else if (route === "encoded") {
    reply.writeHead(200, { "content-encoding": detail }).end(ENCODERS[detail.toLowerCase()]("hi"));
  } else {
    const shown = Object.entries(headers).filter(([name]) => SHOWN.test(name));
    reply.writeHead(200, "Fine").end(JSON.stringify(shown.sort()));
  }
}

async function traitsOf(response) {
  const { type, url, redirected, statusText, headers } = response;
  const changing = Promise.resolve().then(() => headers.set("a", "b")).catch(failureOf);
  await response.text();
  return [type, new URL(url).pathname, redirected, statusText, await changing];
}

async function readAfterAbort(url) {
  const ending = new AbortController();
  const response = await fetch(url, { signal: ending.signal });
  ending.abort();
  return response.text().catch(({ name }) => name);
}

const CALLS = {
  "the default headers": (url) => textAt(url),
  "a range": async (url) =>
    (await textAt(url, { headers: { range: "bytes=0-" } })).includes("identity"),
  "a length without a body": (url) => textAt(url, { headers: { "content-length": "0" } }),
  "a stream with a length": (url) =>
    textAt(url, streaming(new Uint8Array(3), { "content-length": "3" })),
  "a stream with a header in Latin-1": (url) =>
    textAt(url, streaming(new Uint8Array(3), { name: "café" })),
  "a data: URL": () => textAt("data:,tea"),
  "a blob: URL": () => textAt(URL.createObjectURL(new Blob(["tea"]))),
  "a file: URL": () => textAt(import.meta.url),
  "a stream of strings": (url) => textAt(url, streaming("abc")),
  "a user in the URL": (url) => textAt(url.replace("//", "//a:b%20c@")).catch(({ name }) => name),
  "gzip": (url) => textAt(`${url}/encoded/GZIP`),
  "br": (url) => textAt(`${url}/encoded/br`),
  "deflate": (url) => textAt(`${url}/encoded/deflate`),
  "a response and its clone": async (url) => {
    const response = await fetch(`${url}/redirect/302`);
    return Promise.all([response.clone(), response].map(traitsOf));
  },
  "a reader with its own buffer": async (url) => {
    const reader = (await fetch(url)).body.getReader({ mode: "byob" });
    return reader.read(new Uint8Array(1)).finally(() => reader.cancel());
  },
  "an abort before the body is read": readAfterAbort,
  "a redirect that drops the body": (url) =>
    textAt(`${url}/redirect/302`, {
      method: "POST",
      body: "a",
      headers: { "content-language": "en" },
    }),
  "a stream and a 303": (url) => textAt(`${url}/redirect/303`, streaming(new Uint8Array(3))),
  "a stream and a 307": (url) => textAt(`${url}/redirect/307`, streaming(new Uint8Array(3))),
  "a forbidden redirect": (url) => textAt(`${url}/nowhere`, { redirect: "error" }),
  "endless redirects": (url) => textAt(`${url}/loop`),
  "a reset": (url) => textAt(`${url}/reset`),
  "a body that breaks off": (url) => textAt(`${url}/half`),
  "a refusal": async (url, server) => {
    await once(server.close(), "close");
    return fetch(url).catch(({ cause }) => [cause.code, /Connection refused/.test(cause.message)]);
  },
};

for (const [name, call] of Object.entries(CALLS)) {
  probe(`fetch: ${name}`, async () => {
    const server = http.createServer((request, reply) =>
      request.resume().on("end", () => respond(request, reply))
    );
    await once(server.listen(0, "127.0.0.1"), "listening");
    try {
      return await call(`http://127.0.0.1:${server.address().port}`, server).catch(failureOf);
    } finally {
      server.close().closeAllConnections();
    }
  });
}

test("fetch: a node's response is immutable, and ends with its signal", async () => {
  const { value } = await simulate({ nodes: 1 }, async ({ urls: [url] }) => [
    (await traitsOf(await fetch(`${url}/health`))).at(-1),
    await readAfterAbort(`${url}/health`),
  ]);
  const message = IS_DENO ? "Cannot change headers: headers are immutable" : "immutable";
  assert.deepEqual(value, [`TypeError: ${message}`, "AbortError"]);
});
