/**
 * Makes the `Request` and the `info` that a handler of `Deno.serve` gets.
 *
 * Deno's `Request` is a view of a native request. It fetches each part when that part is first
 * used, and the native request is *closed* once the response is sent. After that, only the parts
 * that the view has kept can be read, and all others throw "Request closed". To follow those rules
 * exactly, an `IncomingRequest` takes the place of the native request behind Deno's own view.
 */
import type { IncomingMessage } from "node:http";
import { nextTick } from "node:process";
import { type InnerBody, innerOf, slotOf, streamLengths } from "./deno_slots.ts";
import { headersOf } from "./server_fetch.ts";

/** Deno's first read from a connection takes this many bytes. A longer request is streamed. */
const FIRST_READ_BYTES = 512;
/** Once a request is closed, Deno lets a read that has begun take about this many more bytes. */
const LATE_BYTES_MAX = 262_144;
const NO_URL = "http://localhost";

export const requestsInMemory = new WeakSet<Request>();

/** Deno's `Request` reads `url`, `method`, `headerList`, `header`, `body` and `onCancel`. */
export class IncomingRequest {
  readonly request: Request = new Request(NO_URL);
  readonly info: Deno.ServeHandlerInfo;
  readonly #message: IncomingMessage;
  /** Created on first use. As in Deno, it never resolves if that use comes after the close. */
  #completed: PromiseWithResolvers<void> | undefined;
  #url: string | undefined;
  #method: string | undefined;
  #body: InnerBody | null | undefined;
  #onCancel: (() => void) | undefined;
  #state: "open" | "cancelled" | "closed" = "open";
  /** How many more bytes of the body can be read. Negative once the body is lost. */
  #bytesLeft = Infinity;

  constructor(message: IncomingMessage, addr: Deno.Addr) {
    this.#message = message;
    const { remoteAddress: hostname = "", remotePort: port = 0 } = message.socket;
    const remoteAddr: Deno.Addr = "path" in addr ? addr : { transport: "tcp", hostname, port };
    // As in Deno, the members of `info` are inherited, so a spread of `info` copies nothing.
    this.info = Object.create(
      Object.defineProperties(
        {},
        {
          remoteAddr: { get: () => this.#whileOpen(remoteAddr) },
          completed: { get: () => (this.#completed ??= Promise.withResolvers()).promise },
        },
      ),
    );
    this.#setSlot("request", this);
    this.#setSlot("headers cache", undefined);
    this.#setSlot("headers guard", "immutable");
    requestsInMemory.add(this.request);
  }

  url(): string {
    this.#method ??= this.method;
    return this.#url ??= this.#whileOpen(urlOf(this.#message));
  }

  get method(): string {
    return this.#method ??= this.#whileOpen(this.#message.method ?? "GET");
  }

  get headerList(): [string, string][] {
    const { cookie } = this.#whileOpen(this.#message.headers);
    const others = headersOf(this.#message).filter(([name]) => name.toLowerCase() !== "cookie");
    return cookie === undefined ? others : [...others, ["cookie", cookie]];
  }

  header(name: string): string | null {
    const wanted = name.toLowerCase();
    const found = this.headerList.filter(([each]) => each.toLowerCase() === wanted);
    return found.length === 0 ? null : found.map(([, value]) => value).join(", ");
  }

  get body(): InnerBody | null {
    const message = this.#whileOpen(this.#message);
    if (this.#body !== undefined) return this.#body;
    if (this.method === "GET" || this.method === "HEAD") return this.#body = null;
    const body = isShort(message)
      ? message.read() ?? new Uint8Array()
      : streamOf(message, (bytes) => (this.#bytesLeft -= bytes) >= 0);
    return this.#body = innerOf(new Request(NO_URL, { method: "POST", body }))?.body ?? null;
  }

  /** Deno calls this method when the request's signal is first used. `abort` aborts that signal. */
  onCancel(abort: () => void): void {
    this.#onCancel = abort;
    if (this.#state === "closed") abort();
    // A signal that is first used after the client has gone is not yet aborted at that moment.
    if (this.#state === "cancelled") nextTick(abort);
  }

  /** True if the handler has used `request.headers`. */
  get areHeadersUsed(): boolean {
    return Reflect.get(this.request, slotOf(this.request, "headers cache")) !== undefined;
  }

  /** Notes that the client has gone. The request stays readable until it is closed. */
  cancel(): void {
    if (this.#state !== "open") return;
    this.#state = "cancelled";
    this.#onCancel?.();
  }

  /** Deno aborts the signal even after a success, and resolves `completed` even after a failure. */
  close(): void {
    this.#state = "closed";
    const hasReader = this.#body?.unusable();
    this.#bytesLeft = hasReader ? LATE_BYTES_MAX : -1;
    // `node:http` discards the rest of a body unless a read has begun before the response ends.
    if (hasReader) this.#message.read(0);
    this.#completed?.resolve();
    this.#onCancel?.();
  }

  #whileOpen<T>(part: T): T {
    if (this.#state === "closed") throw new TypeError("Request closed");
    return part;
  }

  #setSlot(description: string, value: unknown): void {
    Reflect.set(this.request, slotOf(this.request, description), value);
  }
}

/** Returns the URL as it was sent, even if it is not valid. */
function urlOf({ url: target = "/", headers: { host }, socket }: IncomingMessage): string {
  if (URL.canParse(target)) return target;
  return socket.localPort === undefined
    ? `http+unix://${host ?? "localhost"}${target}`
    : `http://${host ?? `localhost:${socket.localPort}`}${target}`;
}

/** True if Deno would have read the whole body together with the headers. */
function isShort({ complete, url, rawHeaders, readableLength }: IncomingMessage): boolean {
  const headBytes = [`PUT ${url} HTTP/1.1`, ...rawHeaders, "\r\n"].join("\r\n").length;
  return complete && headBytes + readableLength <= FIRST_READ_BYTES;
}

/**
 * Returns the request's body as a stream that reads on demand, so an ignored body is discarded.
 * `take` is told of the bytes that were read, and returns false if the body is lost.
 */
function streamOf(
  message: IncomingMessage,
  take: (bytes: number) => boolean,
): ReadableStream<Uint8Array> {
  let chunks: AsyncIterator<Uint8Array> | undefined;
  const fail = (): never => {
    throw new Deno.errors.BadResource(
      "Cannot read request body as underlying resource unavailable",
    );
  };
  const body = new ReadableStream({
    type: "bytes",
    async pull(stream) {
      if (!take(0)) fail();
      chunks ??= message.iterator({ destroyOnReturn: false });
      const { done, value } = await chunks.next().catch(fail);
      if (!take(value?.length ?? 0)) fail();
      if (!done) return stream.enqueue(new Uint8Array(value));
      stream.close();
      stream.byobRequest?.respond(0);
    },
    cancel() {
      chunks?.return?.().then(() => message.resume());
    },
  });
  const length = message.headers["content-length"];
  if (length !== undefined) streamLengths.set(body, length);
  return body;
}
