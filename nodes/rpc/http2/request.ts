/**
 * One HTTP/2 request on a connection of its own (RFC 9113). The request's body and the response's
 * body flow at the same time, for as long as both sides like.
 *
 * `node:http2` speaks the protocol. This class decides whether the server may have processed a
 * request that failed. For that it sends the request only after the server's settings have arrived.
 */
import { type ClientHttp2Session, type ClientHttp2Stream, connect, constants } from "node:http2";
import { openSocket, TlsError } from "./socket.ts";
import { Steps } from "./steps.ts";

export type HeaderMap = ReadonlyMap<string, string>;

interface RequestOptions {
  /** The URL to call: `http://host:port/path`, or `https://…` for TLS. */
  readonly url: URL;
  /** Certificates to trust in addition to the system's, as PEM text. */
  readonly ca: string | undefined;
  /** Default: POST. */
  readonly method?: string;
  /** The request's headers, without pseudo-headers. */
  readonly headers: HeaderMap;
}

/** The callbacks of a request. None is called after `onEnd` or {@link Http2Request.close}. */
interface RequestListener {
  /**
   * Is called when the server has sent its settings, and the body can be written. A TCP connection
   * alone proves nothing, because the kernel accepts connections for a frozen process.
   */
  onOpen(): void;
  /** Is called when {@link Http2Request.isFull} has become false. */
  onDrain(): void;
  onResponse(status: number, headers: HeaderMap): void;
  /** Receives a chunk of the response. Throwing ends the request. */
  onData(data: Uint8Array): void;
  /** Is called when the server begins to shut down. It waits for the request's body to end. */
  onGoAway(): void;
  /**
   * Is called when the request ends. `error` is null if the response is complete. `isRefused` is
   * true if the server has certainly processed nothing.
   */
  onEnd(error: unknown, isRefused: boolean): void;
}

/** The id of a client's first HTTP/2 stream, which is the only stream used here. */
const STREAM = 1;
/** The flow-control window for the response, in bytes. It has room for several large records. */
const WINDOW_BYTES = 16 * 1_048_576;
const LOST = "the connection was lost";

/** The error for a server that does not speak HTTP/2, or whose answer cannot be used. */
export class Http2Error extends Error {
  override name = "Http2Error";
  constructor(reason: string) {
    super(`the answer is not valid HTTP/2: ${reason}`);
  }
}

export class Http2Request {
  readonly steps = new Steps();
  private readonly closing = new AbortController();
  private session: ClientHttp2Session | null = null;
  /** Null until the server has sent its settings, and the request has begun. */
  private stream: ClientHttp2Stream | null = null;
  private isClosed = false;
  private hasResponse = false;

  constructor(
    private readonly options: RequestOptions,
    private readonly listener: RequestListener,
  ) {
    this.connect().catch((error) => this.end(error));
  }

  /** True if flow control holds back so much of the body that writers should wait for `onDrain`. */
  get isFull(): boolean {
    return this.stream?.writableNeedDrain ?? false;
  }

  /** Appends chunks to the body, after `onOpen`. They are not copied, so they must not change. */
  write(pieces: readonly Uint8Array[]): void {
    const { stream } = this;
    if (pieces.length > 1) stream?.cork();
    for (const piece of pieces) stream?.write(piece);
    if (pieces.length > 1) stream?.uncork();
  }

  /** Ends the request's body. The response can still continue. */
  endBody(): void {
    this.stream?.end();
  }

  /** Closes the connection at once, discarding anything in flight. */
  close(): void {
    this.isClosed = true;
    this.session?.destroy();
    this.closing.abort();
  }

  private async connect(): Promise<void> {
    const { url, ca } = this.options;
    const socket = await openSocket(url, ca, this.closing.signal, this.steps);
    if (this.isClosed) return;
    this.steps.begin("first answer");
    const session = this.session = connect(url.origin, {
      createConnection: () => socket,
      settings: { enablePush: false, initialWindowSize: WINDOW_BYTES },
    });
    session.once("remoteSettings", () => this.guarded(() => this.open(session)));
    session.on("goaway", (code, last) => this.guarded(() => this.onGoAway(last, code)));
    session.on("error", (error) => this.end(explained(error)));
    session.on("close", () => this.end(new Error(LOST)));
  }

  private open(session: ClientHttp2Session): void {
    const { url, method = "POST", headers } = this.options;
    session.setLocalWindowSize(WINDOW_BYTES);
    const head = { ":method": method, ":path": url.pathname, ...Object.fromEntries(headers) };
    const stream = this.stream = session.request(head, { endStream: false });
    stream.on("response", (given) => {
      this.hasResponse = true;
      const headers = new Map(Object.entries(given).map(([name, value]) => [name, `${value}`]));
      this.guarded(() => this.listener.onResponse(Number(given[":status"]), headers));
      // Deno would call an earlier listener with the first data before it emits "response".
      stream.on("data", (data: Uint8Array) => this.guarded(() => this.listener.onData(data)));
    });
    stream.on("drain", () => this.guarded(() => this.listener.onDrain()));
    const onEnd = (error?: Error) => {
      const code = stream.rstCode ?? 0;
      const isComplete = error === undefined && this.hasResponse && code === 0;
      const isRefused = code === constants.NGHTTP2_REFUSED_STREAM;
      this.end(isComplete ? null : explained(error ?? new Error(LOST)), isRefused);
    };
    stream.on("error", onEnd).on("end", onEnd).on("close", () => this.end(new Error(LOST)));
    this.steps.onOpen(url);
    this.listener.onOpen();
  }

  /**
   * Handles GOAWAY. The server processed no stream above `lastStream`. A `code` of 0 is no error.
   */
  private onGoAway(lastStream: number, code: number): void {
    const isRefused = lastStream < STREAM || this.stream === null;
    if (code !== 0) {
      this.end(new Error(`the peer ended the connection with HTTP/2's error ${code}`), isRefused);
    } else if (isRefused) this.end(new Error("the peer is shutting down"), true);
    else this.listener.onGoAway();
  }

  /** Handles an event, unless the request has ended. An error in `handle` ends the request. */
  private guarded(handle: () => void): void {
    if (this.isClosed) return;
    try {
      handle();
    } catch (error) {
      // After the request has ended, an error can only be a bug in the listener, so report it.
      if (this.isClosed) reportError(error);
      else this.end(error);
    }
  }

  private end(error: unknown, isRefused = this.stream === null): void {
    if (this.isClosed) return;
    this.close();
    this.listener.onEnd(error, isRefused && !this.hasResponse);
  }
}

function explained(error: Error & { code?: string }): Error {
  return error.code === "ERR_HTTP2_ERROR" ? new Http2Error(error.message) : error;
}

/** True if a request failed because the server is not trusted, or does not speak TLS or HTTP/2. */
export function isWrongServer(error: unknown): boolean {
  return error instanceof Http2Error || error instanceof TlsError;
}
