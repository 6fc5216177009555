/**
 * Passes one `node:http` request to a `Deno.serve` handler, and sends its `Response` as Deno would.
 * Errors have the same messages as in Deno 2.9, because a handler may compare them.
 */
import type { IncomingMessage, ServerResponse } from "node:http";
import { nextTick } from "node:process";
import { wallClockMs } from "../clocks.ts";
import { sandboxContext } from "../sandbox_context.ts";
import { headersOf } from "./server_fetch.ts";

interface Service {
  readonly addr: Deno.Addr;
  readonly handler: Deno.ServeHandler;
  readonly onError: Deno.ServeOptions["onError"];
}

export const requestsInMemory = new WeakSet<Request>();

export async function answer(
  { addr, handler, onError }: Service,
  message: IncomingMessage,
  reply: ServerResponse,
): Promise<void> {
  const { remoteAddress: hostname = "", remotePort: port = 0 } = message.socket;
  const remoteAddr: Deno.Addr = "path" in addr ? addr : { transport: "tcp", hostname, port };
  const { promise: completed, resolve: complete } = Promise.withResolvers<void>();
  const ending = new AbortController();
  const abort = (): void =>
    ending.abort(new DOMException("The request has been cancelled.", "AbortError"));
  const recover = (error: unknown): Promise<Response> =>
    checked(() => (onError ?? serverError)(error)).catch(serverError);
  reply.on("close", abort);
  const response = await checked(() =>
    handler(requestOf(message, reply, ending.signal), { remoteAddr, completed })
  ).catch(recover);
  await send(response, reply).catch((error) => {
    // Sending failed, and it is too late for another response. `onError` is still called.
    recover(error);
    nextTick(() => reply.destroy());
  });
  // Deno aborts the signal even after a success, and resolves `completed` even after a failure.
  abort();
  complete();
}

function serverError(error: unknown): Response {
  const sandbox = sandboxContext.getStore();
  // After a simulated exit, print nothing: a real process would already be gone.
  if (!sandbox?.hasExited) console.error(error);
  // A correct handler may throw when the store fails. But a failed assertion or an undefined
  // variable is a bug that the status 500 would hide, so warn of it.
  if (
    sandbox?.hasEnded === false && ["AssertionError", "ReferenceError"].includes(Object(error).name)
  ) {
    sandbox.live.warnings.add(
      "handler-error",
      `Seed ${sandbox.live.scenario.seed} has an error that Deno.serve has only answered with 500: ${error}`,
    );
  }
  return new Response(new TextEncoder().encode("Internal Server Error"), { status: 500 });
}

async function checked(respond: () => unknown): Promise<Response> {
  const response = await respond();
  if (!(response instanceof Response) || response.type === "error") {
    throw new TypeError(
      "Return value from serve handler must be a response or a promise resolving to a response",
    );
  }
  if (!response.bodyUsed) return response;
  throw new TypeError(
    "The body of the Response returned from the serve handler has already been consumed",
  );
}

function requestOf(message: IncomingMessage, reply: ServerResponse, signal: AbortSignal): Request {
  const { method = "GET", url: target = "/", headers: { host, cookie }, socket } = message;
  const origin = socket.localPort === undefined
    ? `http+unix://${host ?? "localhost"}`
    : `http://${host ?? `localhost:${socket.localPort}`}`;
  const url = URL.canParse(target) ? target : origin + target;
  const request = new Request(URL.canParse(url) ? url : "http://localhost", {
    method: method === "TRACE" ? "POST" : method,
    headers: headersOf(message),
    body: method === "GET" || method === "HEAD" ? null : bodyOf(message, reply),
    signal,
  });
  if (cookie !== undefined) request.headers.set("cookie", cookie);
  for (const name of ["append", "delete", "set"]) {
    Object.defineProperty(request.headers, name, { value: refuseChange });
  }
  requestsInMemory.add(request);
  // The handler sees the URL and method as sent, even if the `Request` constructor refuses them.
  return Object.defineProperties(request, { url: { value: url }, method: { value: method } });
}

function refuseChange(): never {
  throw new TypeError("Cannot change headers: headers are immutable");
}

/** Returns the request's body as a stream that reads on demand, so an ignored body is discarded. */
function bodyOf(message: IncomingMessage, reply: ServerResponse): ReadableStream<Uint8Array> {
  let chunks: AsyncIterator<Uint8Array> | undefined;
  return new ReadableStream({
    type: "bytes",
    async pull(stream) {
      if (chunks === undefined && reply.writableEnded) throw new TypeError("Request closed");
      chunks ??= message.iterator({ destroyOnReturn: false });
      const { done, value } = await chunks.next().catch(() => {
        throw new Deno.errors.BadResource("Cannot read body as underlying resource unavailable");
      });
      if (!done) return stream.enqueue(new Uint8Array(value));
      stream.close();
      stream.byobRequest?.respond(0);
    },
    cancel() {
      chunks?.return?.().then(() => message.resume());
    },
  });
}

async function send({ status, headers, body }: Response, reply: ServerResponse): Promise<void> {
  const isHead = reply.req.method === "HEAD";
  reply.statusCode = status;
  // Keep `node:http` from adding its own `connection` header, and a `date` from the real clock.
  reply.removeHeader("connection");
  const sandbox = sandboxContext.getStore();
  if (sandbox !== undefined && !headers.has("date")) {
    reply.setHeader("date", new Date(wallClockMs(sandbox)).toUTCString());
  }
  for (const [name, value] of headers) reply.appendHeader(name, value);
  if (body === null) return sendWhole(new Uint8Array(), reply);

  const reader = body.getReader();
  const cancel = (): void => {
    reader.cancel("resource closed").catch(() => {});
  };
  // A `Response` does not expose its length. A string or buffer body can be recognised all the
  // same: it arrives as a single chunk that is ready at once.
  const reads = [reader.read(), reader.read()];
  const [first, second] = await Promise.race([
    Promise.all(reads).catch(() => []),
    new Promise<[]>((resolve) => nextTick(resolve, [])),
  ]);
  if (reply.destroyed) return cancel();
  if (second?.done && (first?.done || first?.value instanceof Uint8Array)) {
    return sendWhole(first.value ?? new Uint8Array(), reply);
  }
  let resume = (): void => {};
  reply.on("close", cancel).on("close", () => resume()).on("drain", () => resume());
  reply.flushHeaders();
  while (!isHead) {
    const { done, value } = await (reads.shift() ?? reader.read());
    if (done || reply.destroyed) break;
    if (!ArrayBuffer.isView(value)) throw new TypeError("expected typed ArrayBufferView");
    if (!reply.write(value)) await new Promise<void>((resolve) => resume = resolve);
  }
  reply.end();
}

function sendWhole(bytes: Uint8Array, reply: ServerResponse): void {
  const isStated = reply.req.method === "HEAD" && reply.hasHeader("content-length");
  if (!isStated && reply.statusCode !== 204 && reply.statusCode !== 304) {
    reply.removeHeader("transfer-encoding");
    reply.setHeader("content-length", bytes.length);
  }
  reply.end(bytes);
}
