/**
 * One HTTP/2 session to a peer, with one stream that sends and receives messages (see `rpc/stream.ts`).
 * A session in an unclear state is dropped completely.
 */
import { Buffer } from "node:buffer";
import { isPassingStatus } from "../../lib/client/results.ts";
import { PROBLEM_TYPE_PREFIX } from "../../lib/node_api/problem_kinds.ts";
import { type Message, MessageReader, piecesOf } from "./attachments.ts";
import type { HeaderMap } from "./http2/hpack.ts";
import { Http2Request, isWrongServer } from "./http2/request.ts";
import type { Steps } from "./http2/steps.ts";
import { ENVELOPE_HEADER, JSON_LINES, RPC_BYTES_MAX, RPC_PATH, RpcCode } from "./messages.ts";

export interface SessionOptions {
  /** `http://host:port`, or `https://…` for TLS with HTTP/2 negotiated by ALPN. */
  readonly url: string;
  readonly secret: string | null;
  /** Certificates to trust in addition to the system's, PEM. */
  readonly ca?: string | undefined;
  /** Our envelope, as JSON. */
  readonly envelope?: string;
  /** Checks the peer's envelope; null if it is valid. Called before any message is delivered. */
  readonly validateEnvelope?: (envelope: string | undefined) => string | null;
}

interface SessionListener {
  /** The session has opened, or its buffers have room again: it can be written to. */
  onWritable(): void;
  onMessage(message: Message): void;
  /** It can no longer be written to. Messages can still arrive until {@link SessionListener.onEnd}. */
  onClosing(): void;
  /** The session has ended. `undelivered`: the peer certainly processed nothing of what was written. */
  onEnd(reason: string, undelivered: boolean): void;
}

const HTTP_OK = 200;
/** With so many bytes waiting, further calls stay with the caller: it knows that they were not sent. */
const WAITING_BYTES_MAX = 65_536;
/** How much of the body of a refusal is kept, in bytes. */
const REFUSAL_BYTES_MAX = 65_536;

export class RpcSession {
  state: "connecting" | "open" | "closing" | "ended" = "connecting";
  /** When data last arrived from the peer, ms of `performance.now()`. */
  heardAt = -Infinity;
  readonly startedAt = performance.now();
  /** The link's round trip is at most this: the time to open, or that of the fastest answer since. */
  roundTripMs = Infinity;
  /** The session has ended for a reason that lasts, such as a wrong secret or certificate. */
  wasRefused = false;
  private readonly request: Http2Request;
  private readonly messages = new MessageReader(RPC_BYTES_MAX, (message) => {
    if (this.state !== "ended") this.listener.onMessage(message);
  });
  private isFull = false;
  private status = 0;
  private refusal = Buffer.alloc(0);
  private closingReason: string | null = null;

  constructor(
    private readonly options: SessionOptions,
    private readonly listener: SessionListener,
  ) {
    const { url, ca, secret, envelope } = options;
    const headers = new Map([["content-type", JSON_LINES]]);
    if (secret !== null) headers.set("authorization", `Bearer ${secret}`);
    if (envelope !== undefined) headers.set(ENVELOPE_HEADER, envelope);
    this.request = new Http2Request({ url: new URL(RPC_PATH, url), ca, headers }, {
      onOpen: () => this.onOpen(),
      onWritten: () => this.onWritten(),
      onResponse: (status, headers) => this.onResponse(status, headers),
      onData: (data) => this.onData(data),
      onGoAway: () => this.close("the peer is shutting down"),
      onEnd: (error, isRefused) => {
        this.wasRefused = isLasting(this.status, error);
        this.end(reasonOf(error), isRefused);
      },
    });
  }

  get steps(): Steps {
    return this.request.steps;
  }

  get isWritable(): boolean {
    return this.state === "open" && !this.isFull;
  }

  /** Sends messages. Allowed only while {@link isWritable}. */
  write(messages: readonly Message[]): void {
    this.request.write(piecesOf(messages));
    this.isFull = this.request.waitingBytes >= WAITING_BYTES_MAX;
  }

  /** Ends the session and everything in progress on it. */
  drop(reason: string): void {
    this.end(reason, this.state === "connecting");
  }

  /** Stops writing. Answers to earlier calls can still arrive. */
  retire(reason = "the connection was replaced"): void {
    this.close(reason);
  }

  private onOpen(): void {
    this.heardAt = performance.now();
    this.roundTripMs = this.heardAt - this.startedAt;
    this.state = "open";
    this.listener.onWritable();
  }

  private onWritten(): void {
    if (!this.isFull || this.request.waitingBytes >= WAITING_BYTES_MAX) return;
    this.isFull = false;
    if (this.state === "open") this.listener.onWritable();
  }

  private onResponse(status: number, headers: HeaderMap): void {
    this.status = status;
    if (status !== HTTP_OK) return;
    const invalid = this.options.validateEnvelope?.(headers.get(ENVELOPE_HEADER)) ?? null;
    if (invalid !== null) this.drop(invalid);
  }

  private onData(data: Uint8Array): void {
    this.heardAt = performance.now();
    if (this.status === HTTP_OK) this.messages.take(data);
    else if (this.refusal.length < REFUSAL_BYTES_MAX) {
      this.refusal = Buffer.concat([this.refusal, data]);
    }
  }

  private close(reason: string): void {
    if (this.state === "connecting") {
      this.drop(reason);
    } else if (this.state === "open") {
      this.closingReason = reason;
      this.state = "closing";
      this.request.endBody();
      this.listener.onClosing();
    }
  }

  private end(reason: string, undelivered: boolean): void {
    if (this.state === "ended") return;
    this.state = "ended";
    this.request.close();
    if (this.status !== 0 && this.status !== HTTP_OK) {
      const { message, isDefinite } = refusalIn(this.refusal);
      this.listener.onEnd(`HTTP ${this.status} ${message}`.trim(), isDefinite);
    } else this.listener.onEnd(this.closingReason ?? reason, undelivered);
  }
}

/**
 * Reads the body of a refusal. Only a node's own problem document or JSON-RPC error shows that no call was
 * processed. The status does not: a proxy may answer with any, after it has passed the calls on.
 */
function refusalIn(body: Buffer): { message: string; isDefinite: boolean } {
  try {
    const { type, detail, definite, jsonrpc, error } = JSON.parse(body.toString());
    const isDefinite = jsonrpc === "2.0"
      ? typeof error?.code === "number" && error.code !== RpcCode.internal
      : String(type).startsWith(PROBLEM_TYPE_PREFIX) && definite === true;
    return { message: String(detail ?? error?.message ?? ""), isDefinite };
  } catch {
    return { message: "", isDefinite: false };
  }
}

/** `status` is 0 without a response. */
function isLasting(status: number, error: unknown): boolean {
  if (status === 0) return isWrongServer(error);
  return status !== HTTP_OK && !isPassingStatus(status);
}

/** `error` is null if the peer has ended its response. */
function reasonOf(error: unknown): string {
  if (error === null) return "the peer has closed the connection";
  const { code, message } = error as { code?: string; message?: string };
  if (code === "ECONNREFUSED") return "connection refused";
  if (code === "ECONNRESET") return "the connection was lost";
  return message ?? String(error);
}
