/**
 * One HTTP/2 connection to a peer, with one stream that sends calls and receives their answers.
 * `rpc/stream.ts` is the other end. A session in an unclear state is dropped completely.
 */
import { Buffer } from "node:buffer";
import { isTransientStatus } from "../../lib/client/results.ts";
import { PROBLEM_TYPE_PREFIX } from "../../lib/node_api/problem_kinds.ts";
import { type Message, MessageReader, piecesOf } from "./attachments.ts";
import { type HeaderMap, Http2Request, isWrongServer } from "./http2/request.ts";
import type { Steps } from "./http2/steps.ts";
import { ENVELOPE_HEADER, JSON_LINES, RPC_BYTES_MAX, RPC_PATH, RpcCode } from "./messages.ts";

export interface SessionOptions {
  /** The peer's URL: `http://host:port`, or `https://…` for TLS with HTTP/2 negotiated by ALPN. */
  readonly url: string;
  readonly secret: string | null;
  /** Certificates to trust in addition to the system's, as PEM text. */
  readonly ca?: string | undefined;
  /** This node's envelope as JSON, to be sent in the request's header. */
  readonly envelope?: string;
  /**
   * Returns why the peer's envelope is invalid, or null. It runs before any message is delivered.
   */
  readonly validateEnvelope?: (envelope: string | undefined) => string | null;
}

interface SessionListener {
  /**
   * Is called when the session can be written to: it has opened, or its buffers have room again.
   */
  onWritable(): void;
  onMessage(message: Message): void;
  /** Is called when the session takes no more calls. Answers can still arrive until `onEnd`. */
  onClosing(): void;
  /**
   * Is called when the session has ended. If `undelivered`, the peer certainly processed no call.
   */
  onEnd(reason: string, undelivered: boolean): void;
}

const HTTP_OK = 200;
/** The most bytes of an HTTP error's body that are kept, to read its reason from. */
const REFUSAL_BYTES_MAX = 65_536;

export class RpcSession {
  state: "connecting" | "open" | "closing" | "ended" = "connecting";
  /** The `performance.now()` at which data last arrived from the peer. */
  heardAt = -Infinity;
  readonly startedAt = performance.now();
  /**
   * An upper bound on the round trip: the shortest of the time to connect and each call's duration.
   */
  roundTripMs = Infinity;
  /** True if the session ended for a permanent reason, such as a wrong secret or certificate. */
  wasRefused = false;
  private readonly request: Http2Request;
  private readonly messages = new MessageReader(RPC_BYTES_MAX, (message) => {
    if (this.state !== "ended") this.listener.onMessage(message);
  });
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
    this.request = new Http2Request(
      { url: new URL(RPC_PATH, url), ca, headers },
      {
        onOpen: () => this.onOpen(),
        onDrain: () => this.onDrain(),
        onResponse: (status, headers) => this.onResponse(status, headers),
        onData: (data) => this.onData(data),
        onGoAway: () => this.close("the peer is shutting down"),
        onEnd: (error, isRefused) => {
          this.wasRefused = isLasting(this.status, error);
          this.end(reasonOf(error), isRefused);
        },
      },
    );
  }

  get steps(): Steps {
    return this.request.steps;
  }

  /** While this is false, further calls stay queued in the link, where they count as unsent. */
  get isWritable(): boolean {
    return this.state === "open" && !this.request.isFull;
  }

  /** Sends messages. It may be called only while {@link isWritable} is true. */
  write(messages: readonly Message[]): void {
    this.request.write(piecesOf(messages));
  }

  /** Ends the session at once, and fails all calls in progress on it. */
  drop(reason: string): void {
    this.end(reason, this.state === "connecting");
  }

  /** Stops sending on this session. Answers to earlier calls can still arrive. */
  retire(reason = "the connection was replaced"): void {
    this.close(reason);
  }

  private onOpen(): void {
    this.heardAt = performance.now();
    this.roundTripMs = this.heardAt - this.startedAt;
    this.state = "open";
    this.listener.onWritable();
  }

  private onDrain(): void {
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
 * Parses the body of an HTTP error. Only a node's own problem document or JSON-RPC error proves
 * that no call was processed. The status does not, as a proxy may send any status after it has
 * forwarded the calls.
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

/** True if a session's failure is permanent. `status` is 0 if no response arrived. */
function isLasting(status: number, error: unknown): boolean {
  if (status === 0) return isWrongServer(error);
  return status !== HTTP_OK && !isTransientStatus(status);
}

/**
 * Returns why a session ended, in words. `error` is null if the peer ended its response normally.
 */
function reasonOf(error: unknown): string {
  if (error === null) return "the peer has closed the connection";
  const { code, message } = error as { code?: string; message?: string };
  if (code === "ECONNREFUSED") return "connection refused";
  if (code === "ECONNRESET") return "the connection was lost";
  return message ?? String(error);
}
