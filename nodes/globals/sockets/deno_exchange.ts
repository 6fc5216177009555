/**
 * Passes one `node:http` request to a `Deno.serve` handler, and sends its `Response` as Deno would.
 * Errors have the same messages as in Deno 2.9, because a handler may compare them.
 */
import type { IncomingMessage, ServerResponse } from "node:http";
import { nextTick } from "node:process";
import { wallClockMs } from "../clocks.ts";
import { noteError } from "../logged_errors.ts";
import { sandboxContext } from "../sandbox_context.ts";
import { IncomingRequest } from "./deno_request.ts";
import { innerOf } from "./deno_slots.ts";
import { sendHead, WITHOUT_BODY } from "./server_fetch.ts";

interface Service {
  readonly addr: Deno.Addr;
  readonly handler: Deno.ServeHandler;
  readonly onError: Deno.ServeOptions["onError"];
}

/** The headers of a fetched response that describe its body before `fetch` decompressed it. */
const OF_ENCODED_BODY = ["content-encoding", "content-length", "transfer-encoding"];

export async function answer(
  { addr, handler, onError }: Service,
  message: IncomingMessage,
  reply: ServerResponse,
): Promise<void> {
  const incoming = new IncomingRequest(message, addr);
  const recover = async (error: unknown): Promise<Response> => {
    noteError(error);
    try {
      return checked(await (onError ?? serverError)(error));
    } catch (error) {
      return serverError(error);
    }
  };
  reply.on("close", () => incoming.cancel());
  // Let the parser take the part of the body that has arrived with the headers.
  await null;
  let response: Response;
  try {
    // Deno passes nothing to a handler that declares no parameter, such as `(...args) => …`.
    const args = handler.length === 0 ? [] : [incoming.request, incoming.info];
    const result = Reflect.apply(handler, undefined, args);
    // Wait only where Deno does. One more tick would let background work read an open request.
    const mustWait = typeof result?.then === "function" || incoming.areHeadersUsed;
    response = checked(mustWait ? await result : result);
  } catch (error) {
    response = await recover(error);
  }
  // Deno copies the headers if the handler has used them, so they outlive the request.
  if (incoming.areHeadersUsed) incoming.request.headers.has("host");
  const stream = streamIn(response);
  if (stream === null) incoming.close();
  try {
    setHead(response, reply);
    await (stream === null ? sendWhole(response, reply) : sendStream(stream, reply));
  } catch (error) {
    // Sending failed, and it is too late for another response. `onError` is still called.
    recover(error);
    nextTick(() => reply.destroy());
  }
  if (stream !== null) incoming.close();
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

function checked(response: unknown): Response {
  if (!(response instanceof Response)) {
    throw new TypeError(
      "Return value from serve handler must be a response or a promise resolving to a response",
    );
  }
  if (innerOf(response) === undefined) {
    throw new TypeError(
      "Return value from serve handler must be a Response constructed via the Response constructor in this realm",
    );
  }
  if (response.type === "error") {
    throw new TypeError(
      "Return value from serve handler must not be an error response (like Response.error())",
    );
  }
  if (response.bodyUsed) {
    throw new TypeError(
      "The body of the Response returned from the serve handler has already been consumed",
    );
  }
  if (response.body?.locked) throw new TypeError("ReadableStream is locked");
  return response;
}

/** Returns the response's body, or null if there is none or it was given as a string or bytes. */
function streamIn(response: Response): ReadableStream<unknown> | null {
  const { body } = response;
  const source = innerOf(response)?.body?.source;
  return typeof source === "string" || source instanceof Uint8Array ? null : body;
}

function setHead(response: Response, reply: ServerResponse): void {
  const { status, headers } = response;
  reply.statusCode = status;
  // Keep `node:http` from adding its own `connection` header, and a `date` from the real clock.
  reply.removeHeader("connection");
  const sandbox = sandboxContext.getStore();
  if (sandbox !== undefined && !headers.has("date")) {
    reply.setHeader("date", new Date(wallClockMs(sandbox)).toUTCString());
  }
  const dropped = innerOf(response)?.bodyDecoded ? OF_ENCODED_BODY : [];
  for (const [name, value] of headers) {
    const isBadLength = name === "content-length" && !/^\d+$/.test(value);
    if (!isBadLength && !dropped.includes(name)) reply.appendHeader(name, value);
  }
}

async function sendWhole(response: Response, reply: ServerResponse): Promise<void> {
  const bytes = await response.bytes();
  reply.removeHeader("transfer-encoding");
  if (WITHOUT_BODY.includes(response.status)) {
    reply.removeHeader("content-length");
  } else if (reply.req.method !== "HEAD" || !reply.hasHeader("content-length")) {
    reply.setHeader("content-length", bytes.length);
  }
  reply.end(bytes);
}

/** Sends a stream. A stated length cuts a longer stream off, and a shorter stream is an error. */
async function sendStream(body: ReadableStream<unknown>, reply: ServerResponse): Promise<void> {
  const reader = body.getReader();
  const cancel = (): void => {
    reader.cancel("resource closed").catch(() => {});
  };
  if (reply.destroyed) return cancel();
  let resume = (): void => {};
  reply.on("close", cancel).on("close", () => resume()).on("drain", () => resume());
  let bytesLeft = reply.req.method === "HEAD"
    ? 0
    : Number(reply.getHeader("content-length") ?? Infinity);
  sendHead(reply);
  while (bytesLeft > 0) {
    const { done, value } = await reader.read();
    if (done || reply.destroyed) break;
    if (!(value instanceof Uint8Array)) throw new TypeError("expected typed ArrayBufferView");
    const piece = value.subarray(0, bytesLeft);
    bytesLeft -= piece.length;
    if (!reply.write(piece)) await new Promise<void>((resolve) => resume = resolve);
  }
  if (bytesLeft === 0 || bytesLeft === Infinity) reply.end();
  else nextTick(() => reply.destroy());
}
