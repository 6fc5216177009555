// Small handlers for `Deno.serve`, by subject. `deno_serve.test.mjs` runs each as a probe.
import zlib from "node:zlib";

const bytes = (text) => new TextEncoder().encode(text);
const streamOf = (...pieces) => ReadableStream.from(pieces.map(bytes));
const hello = (init) => new Response("hello", init);
const stating = (length) => ({ headers: { "content-length": length } });

/** Returns a handler that gives the same response to each request. */
function reusing(create) {
  let response;
  return () => response ??= create();
}

/** Each entry returns a handler, which is asked with GET, HEAD and PUT. */
export const ANSWERS = {
  "text": () => () => hello(),
  "empty": () => () => new Response(),
  "none": () => () => new Response(null, { status: 204 }),
  "204 with a length": () => () => new Response(null, { status: 204, ...stating("5") }),
  "205": () => () => new Response(null, { status: 205 }),
  "304 with a length": () => () => new Response(null, { status: 304, ...stating("5") }),
  "204 with a body": () => () => hello({ status: 204 }),
  "own status text": () => () => hello({ status: 404, statusText: "No such order" }),
  "unknown status": () => () => hello({ status: 599 }),
  "cookies": () => () =>
    Response.json(1, { headers: [["set-cookie", "a=1"], ["set-cookie", "b=2"]] }),
  "repeated header": () => () => hello({ headers: [["a", "1"], ["a", "é"], ["b", ""]] }),
  "connection: close": () => () => hello({ headers: { connection: "close" } }),
  "text with a short length": () => () => hello(stating("2")),
  "text with a long length": () => () => hello(stating("9")),
  "text with no number as length": () => () => hello(stating("x")),
  "no body with a length": () => () => new Response(null, stating("9")),
  "blob": () => () => new Response(new Blob(["a", "b"], { type: "a/b" })),
  "rewrapped text": () => () => new Response(hello().body, { status: 201 }),
  "long JSON": () => () => Response.json("x".repeat(5000)),
  "stream": () => () => new Response(streamOf("a", "b")),
  "stream with a header in Latin-1": () => () =>
    new Response(streamOf("a"), { headers: { a: "é" } }),
  "stream of one piece": () => () => new Response(streamOf("a")),
  "stream of nothing": () => () => new Response(streamOf()),
  "stream with an empty piece": () => () => new Response(streamOf("a", "", "b")),
  "stream with its length": () => () => new Response(streamOf("ab", "cd"), stating("4")),
  "stream with a short length": () => () => new Response(streamOf("ab", "cd"), stating("3")),
  "stream with a long length": () => () => new Response(streamOf("ab", "cd"), stating("9")),
  "one piece with a short length": () => () => new Response(streamOf("abcd"), stating("3")),
  "one piece with a long length": () => () => new Response(streamOf("abcd"), stating("9")),
  "stream of strings": () => () => new Response(ReadableStream.from(["a", "b"])),
  "stream of buffers": () => () => new Response(ReadableStream.from([bytes("a").buffer])),
  "stream of words": () => () => new Response(ReadableStream.from([new Uint16Array([0x6161])])),
  "stream of views": () => () =>
    new Response(ReadableStream.from([new DataView(bytes("ab").buffer)])),
  "stream that fails at once": () => () =>
    new Response(new ReadableStream({ start: (stream) => stream.error(new RangeError()) })),
  "locked body": () => () => {
    const response = new Response(streamOf("a"));
    response.body.getReader();
    return response;
  },
  "used body": () => async () => {
    const response = hello();
    await response.text();
    return response;
  },
  "reused text": () => reusing(hello),
  "reused stream": () => reusing(() => new Response(streamOf("a", "b"))),
  "reused empty response": () => reusing(() => new Response()),
  "cloned response": () => {
    const response = hello();
    return () => response.clone();
  },
  "Response.error": () => () => Response.error(),
  "Response.redirect": () => () => Response.redirect("http://localhost/b"),
  "rejection": () => () => Promise.reject(new RangeError()),
  "no parameter": () => (...args) => Response.json(args.length),
  "no response": () => () => "no response",
  "imitation of a response": () => () =>
    Object.create(Response.prototype, {
      status: { value: 200 },
      type: { value: "default" },
      body: { value: null },
      bodyUsed: { value: false },
      headers: { value: new Headers() },
      bytes: { value: () => bytes("hello") },
    }),
  "length of the request": () => async (request) =>
    new Response(`${(await request.bytes()).length}`),
  "request read twice": () => async (request) =>
    new Response(await request.text() + await request.text()),
  "request's body": () => (request) => new Response(request.body),
  "request's clone": () => async (request) =>
    new Response(await request.clone().text() + await request.text()),
  "request's JSON": () => async (request) => Response.json(await request.json()),
  "request's settings": () => ({ redirect, mode, cache, bodyUsed, keepalive }) =>
    Response.json([redirect, mode, cache, bodyUsed, keepalive]),
  "peer": () => (_, { remoteAddr }) => Response.json({ ...remoteAddr, port: remoteAddr.port > 0 }),
  "spread info": () => (request, info) =>
    Response.json([Object.keys({ ...info }), Object.keys({ ...request })]),
  "changed request": () => (request) => request.headers.set("a", "b") ?? hello(),
  "changed clone": () => (request) => request.clone().headers.set("a", "b") ?? hello(),
  "changed copy": () => (request) => new Request(request).headers.set("a", "b") ?? hello(),
};

/** What a handler can do with its request and its `info`. */
export const TOUCHES = {
  "url": (request) => new URL(request.url).pathname,
  "method": (request) => request.method,
  "headers": (request) => typeof request.headers,
  "headers.get": (request) => request.headers.get("x-user"),
  "headers.has": (request) => request.headers.has("x-user"),
  "all headers": (request) => Object.fromEntries(request.headers)["x-user"],
  "body": (request) => typeof request.body,
  "bodyUsed": (request) => request.bodyUsed,
  "text": (request) => request.text(),
  "json": (request) => request.json(),
  "signal": (request) => request.signal.aborted,
  "clone": (request) => request.clone().headers.get("x-user"),
  "copy": (request) => new Request(request).method,
  "remoteAddr": (_, info) => info.remoteAddr.hostname,
};

/** The ways in which a handler can hold on to a body. Each returns a function that reads it. */
export const HOLDS = {
  "the stream": ({ body }) => () => new Response(body).text(),
  "a reader": ({ body }) => {
    const reader = body.getReader();
    return async () => (await reader.read()).done;
  },
  "a clone": (request) => {
    const clone = request.clone();
    return () => clone.text();
  },
  "a read": (request) => {
    const text = request.text();
    return () => text;
  },
};

export const ENCODERS = {
  "gzip": zlib.gzipSync,
  "GZIP": zlib.gzipSync,
  "x-gzip": zlib.gzipSync,
  "br": zlib.brotliCompressSync,
  "deflate": zlib.deflateSync,
  "zstd": zlib.zstdCompressSync,
  "identity": bytes,
};

/** Gateways, which answer `request` with the help of the server at `url`. */
export const GATEWAYS = {
  "returns the response": (url, { method }) => fetch(url, { method }),
  "returns a clone": async (url) => (await fetch(url)).clone(),
  "passes the request on": (url, request) => fetch(url, request),
  "passes a copy on": (url, request) => fetch(new Request(url, request)),
  "passes the parts on": (url, { method, headers, body }) => fetch(url, { method, headers, body }),
  "asks for no encoding": (url) => fetch(url, { headers: { "accept-encoding": "identity" } }),
  "asks for a range": (url) => fetch(url, { headers: { range: "bytes=0-" } }),
  "compresses the request": (url, { method, headers, body }) =>
    fetch(url, { method, headers, body: body?.pipeThrough(new CompressionStream("gzip")) }),
  "passes the body alone on": (url, { method, body }) => fetch(url, { method, body }),
  "rewraps the response": async (url) => {
    const response = await fetch(url);
    return new Response(response.body, response);
  },
  "rewraps the text": async (url) => {
    const response = await fetch(url);
    return new Response(await response.bytes(), response);
  },
  "rewraps the body alone": async (url) => new Response((await fetch(url)).body),
  "changes a header": async (url) => {
    const response = await fetch(url);
    response.headers.set("via", "gateway");
    return response;
  },
};
