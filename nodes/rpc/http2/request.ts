/**
 * One HTTP/2 request on a connection of its own (RFC 9113). The request's body and the response's
 * body flow at the same time, for as long as both sides like.
 *
 * A node needs no more from an HTTP/2 client, so little of the protocol is implemented: no table of
 * streams, no priorities, and no compression of headers.
 *
 * `node:http2` is not used because it is slower. With this client, a single caller gets 1.11 times
 * the gets for 0.89 of the CPU time. With 64 callers it saves only 6% of the CPU time. (Medians of
 * 62 rounds with three nodes on Deno 2.9.6.)
 */
import { Buffer } from "node:buffer";
import { FrameWriter, INITIAL_WINDOW_BYTES, STREAM } from "./frame_writer.ts";
import {
  contentOf,
  Flag,
  type Frame,
  FrameReader,
  FrameType,
  Http2Error,
  PAYLOAD_BYTES_MAX,
  readUint31,
  writeUint32,
} from "./frames.ts";
import { decodeHeaders, encodeHeaders, type HeaderMap, NO_DYNAMIC_TABLE } from "./hpack.ts";
import { openSocket, TlsError } from "./socket.ts";
import { Steps } from "./steps.ts";

interface RequestOptions {
  /** The URL to post to: `http://host:port/path`, or `https://…` for TLS. */
  readonly url: URL;
  /** Certificates to trust in addition to the system's, as PEM text. */
  readonly ca: string | undefined;
  /** The request's headers, without pseudo-headers. The method is always POST. */
  readonly headers: HeaderMap;
}

/** The callbacks of a request. None is called after `onEnd` or {@link Http2Request.close}. */
interface RequestListener {
  /**
   * Is called when the server has sent its settings, and the body can be written. A TCP connection
   * alone proves nothing, because the kernel accepts connections for a frozen process.
   */
  onOpen(): void;
  /** Is called each time a part of the request's body has been written to the socket. */
  onWritten(): void;
  onResponse(status: number, headers: HeaderMap): void;
  /** Receives a chunk of the response, valid only during the call. Throwing ends the request. */
  onData(data: Uint8Array): void;
  /** Is called when the server begins to shut down. It waits for the request's body to end. */
  onGoAway(): void;
  /**
   * Is called when the request ends. `error` is null if the response is complete. `isRefused` is
   * true if the server has certainly processed nothing.
   */
  onEnd(error: unknown, isRefused: boolean): void;
}

const Setting = { headerTableSize: 1, enablePush: 2, initialWindowSize: 4 } as const;
const SETTING_BYTES = 6;
const REFUSED_STREAM = 7;
const HEADERS_BYTES_MAX = 65_536;
/** The flow-control window for the response, in bytes. It has room for several large records. */
const WINDOW_BYTES = 16 * 1_048_576;
const WINDOW_UPDATE_BYTES = WINDOW_BYTES / 4;

export class Http2Request {
  readonly steps = new Steps();
  private readonly closing = new AbortController();
  private isClosed = false;
  private writer: FrameWriter | null = null;
  private isOpen = false;
  private hasResponse = false;
  /** The header block being received, if incomplete. `isLast` is true if it ends the response. */
  private block: { readonly bytes: Uint8Array; readonly isLast: boolean } | null = null;
  /** The bytes of the response's body that have arrived since the last WINDOW_UPDATE was sent. */
  private receivedBytes = 0;

  constructor(
    private readonly options: RequestOptions,
    private readonly listener: RequestListener,
  ) {
    this.run().then(
      () => this.end(new Error("the connection was lost")),
      (error) => this.end(error),
    );
  }

  /** The bytes of the body that are queued, waiting for flow control or for the current write. */
  get waitingBytes(): number {
    return this.writer?.waitingBytes ?? 0;
  }

  /** Appends chunks to the body, after `onOpen`. They are not copied, so they must not change. */
  write(pieces: readonly Uint8Array[]): void {
    this.writer?.sendBody(pieces);
  }

  /** Ends the request's body. The response can still continue. */
  endBody(): void {
    this.writer?.endBody();
  }

  /** Closes the connection at once, discarding anything in flight. */
  close(): void {
    this.isClosed = true;
    this.closing.abort();
  }

  private async run(): Promise<void> {
    const { url, ca } = this.options;
    const socket = await openSocket(url, ca, this.closing.signal, this.steps);
    this.steps.begin("first answer");
    const writer = this.writer = new FrameWriter(socket, () => {
      if (!this.isClosed) this.listener.onWritten();
    });
    writer.send({ type: FrameType.settings, flags: 0, stream: 0, payload: ownSettings() });
    writer.send(windowUpdate(0, WINDOW_BYTES - INITIAL_WINDOW_BYTES));
    const frames = new FrameReader((frame) => {
      if (!this.isClosed) this.onFrame(frame, writer);
    });
    await socket.read((data) => {
      try {
        frames.take(data);
      } catch (error) {
        // After the request has ended, an error can only be a bug in the listener, so report it.
        if (this.isClosed) reportError(error);
        else this.end(error);
      }
    });
  }

  private end(error: unknown, isRefused = !this.isOpen): void {
    if (this.isClosed) return;
    this.close();
    this.listener.onEnd(error, isRefused && !this.hasResponse);
  }

  private onFrame(frame: Frame, writer: FrameWriter): void {
    const { type, flags, stream, payload } = frame;
    if (!this.isOpen && type !== FrameType.settings) {
      throw new Http2Error("it does not begin with settings");
    }
    if ((this.block !== null) !== (type === FrameType.continuation)) {
      throw new Http2Error("the frames of a header block are out of order");
    }
    switch (type) {
      case FrameType.data:
        return this.onData(frame, writer);
      case FrameType.headers:
        return this.onHeaders(contentOf(frame), flags, (flags & Flag.endStream) !== 0);
      case FrameType.continuation: {
        const { bytes, isLast } = this.block as NonNullable<typeof this.block>;
        return this.onHeaders(Buffer.concat([bytes, payload]), flags, isLast);
      }
      case FrameType.settings:
        if ((flags & Flag.ack) === 0) this.onSettings(payload, writer);
        return;
      case FrameType.windowUpdate:
        return writer.onWindowUpdate(stream, readUint31(payload, 0));
      case FrameType.ping:
        if ((flags & Flag.ack) !== 0) return;
        return writer.send({ type, flags: Flag.ack, stream, payload: new Uint8Array(payload) });
      case FrameType.resetStream: {
        const code = readUint31(payload, 0);
        const error = new Error(`the peer ended the stream with HTTP/2's error ${code}`);
        return this.end(error, stream === STREAM && code === REFUSED_STREAM);
      }
      case FrameType.goAway:
        return this.onGoAway(readUint31(payload, 0), readUint31(payload, 4));
    }
  }

  /**
   * Handles GOAWAY. The server processed no stream above `lastStream`. A `code` of 0 is no error.
   */
  private onGoAway(lastStream: number, code: number): void {
    const isRefused = lastStream < STREAM;
    if (code !== 0) {
      this.end(new Error(`the peer ended the connection with HTTP/2's error ${code}`), isRefused);
    } else if (isRefused) this.end(new Error("the peer is shutting down"), true);
    else this.listener.onGoAway();
  }

  private onSettings(payload: Uint8Array, writer: FrameWriter): void {
    for (let at = 0; at < payload.length; at += SETTING_BYTES) {
      const value = readUint31(payload, at + 2);
      const id = (payload[at] as number) << 8 | (payload[at + 1] as number);
      if (id === Setting.initialWindowSize) writer.onInitialWindow(value);
    }
    writer.send({ type: FrameType.settings, flags: Flag.ack, stream: 0, payload: NOTHING });
    if (this.isOpen) return;
    writer.send(headersFrame(this.options));
    this.isOpen = true;
    this.steps.onOpen(this.options.url);
    this.listener.onOpen();
  }

  private onHeaders(bytes: Uint8Array, flags: number, isLast: boolean): void {
    if (bytes.length > HEADERS_BYTES_MAX) {
      throw new Http2Error(`headers must have at most ${HEADERS_BYTES_MAX} bytes: they have more`);
    }
    this.block = (flags & Flag.endHeaders) === 0 ? { bytes: new Uint8Array(bytes), isLast } : null;
    if (this.block !== null) return;
    // Only the first final header block counts. Later ones are trailers, and are ignored.
    if (!this.hasResponse) {
      const headers = decodeHeaders(bytes);
      const status = Number(headers.get(":status"));
      if (!(status >= 100)) throw new Http2Error("the response has no status");
      // A 1xx status is informational, and the real response still follows.
      this.hasResponse = status >= 200;
      if (this.hasResponse) this.listener.onResponse(status, headers);
    }
    if (isLast) this.end(null);
  }

  private onData(frame: Frame, writer: FrameWriter): void {
    if (!this.hasResponse) throw new Http2Error("the body comes before the headers");
    this.receivedBytes += frame.payload.length;
    if (this.receivedBytes >= WINDOW_UPDATE_BYTES) {
      for (const stream of [0, STREAM]) writer.send(windowUpdate(stream, this.receivedBytes));
      this.receivedBytes = 0;
    }
    this.listener.onData(contentOf(frame));
    if ((frame.flags & Flag.endStream) !== 0) this.end(null);
  }
}

/** True if a request failed because the server is not trusted, or does not speak TLS or HTTP/2. */
export function isWrongServer(error: unknown): boolean {
  return error instanceof Http2Error || error instanceof TlsError;
}

const NOTHING = new Uint8Array(0);

function ownSettings(): Uint8Array {
  const settings = [
    [Setting.headerTableSize, 0],
    [Setting.enablePush, 0],
    [Setting.initialWindowSize, WINDOW_BYTES],
  ] as const;
  return Buffer.concat(
    settings.map(([id, value]) => writeUint32(Uint8Array.of(0, id, 0, 0, 0, 0), 2, value)),
  );
}

function windowUpdate(stream: number, bytes: number): Frame {
  const payload = writeUint32(new Uint8Array(4), 0, bytes);
  return { type: FrameType.windowUpdate, flags: 0, stream, payload };
}

function headersFrame({ url, headers }: RequestOptions): Frame {
  const fields = encodeHeaders(
    new Map([
      [":method", "POST"],
      [":scheme", url.protocol.slice(0, -1)],
      [":authority", url.host],
      [":path", url.pathname],
      ...headers,
    ]),
  );
  const payload = Buffer.concat([NO_DYNAMIC_TABLE, fields]);
  if (payload.length > PAYLOAD_BYTES_MAX) {
    throw new RangeError(
      `headers must have at most ${PAYLOAD_BYTES_MAX} bytes: they have ${payload.length}`,
    );
  }
  return { type: FrameType.headers, flags: Flag.endHeaders, stream: STREAM, payload };
}
