/**
 * A minimal gRPC connection over cleartext HTTP/2 (RFC 9113), with many unary calls at a time.
 *
 * The load generator shares the CPU with the server that it measures, so it must cost little. With
 * 64 calls at a time, `node:http2` takes five times the CPU time for a call (Deno 2.9.11). This
 * client keeps only the status of each answer, and as many of its bytes as the caller asks for.
 */
import { Buffer } from "node:buffer";
import {
  contentOf,
  Flag,
  type Frame,
  FrameReader,
  FrameType,
  HEADER_BYTES,
  PAYLOAD_BYTES_MAX,
  readUint31,
  writeFrame,
  writeUint32,
} from "./http2/frames.ts";
import { decodeHeaders, encodeHeaders } from "./http2/hpack.ts";

interface GrpcResponse {
  /** The gRPC error as text, or null if the status is OK. */
  readonly failure: string | null;
  /** The response message, or as much of its beginning as the caller has asked for. */
  readonly message: Uint8Array;
}

interface Call extends Omit<PromiseWithResolvers<GrpcResponse>, "promise"> {
  readonly stream: number;
  unsent: Uint8Array;
  /**
   * The stream's flow-control window minus the initial window. It is kept as a difference because
   * the server may change the initial window at any time.
   */
  credit: number;
  /** The first `keptBytes` bytes of the response. `receivedBytes` counts all its bytes. */
  readonly kept: Uint8Array[];
  readonly keptBytes: number;
  receivedBytes: number;
}

const PREFACE = Buffer.from("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
const INITIAL_WINDOW_SETTING = 4;
/**
 * The payload of our SETTINGS frame. It turns off the dynamic header table, which `decodeHeaders`
 * does not support, and makes stream windows so large that no answer fills them.
 */
const SETTINGS = Uint8Array.of(0, 1, 0, 0, 0, 0, 0, INITIAL_WINDOW_SETTING, 64, 0, 0, 0);
/** The size in bytes of each flow-control window, until the receiver changes it. */
const INITIAL_WINDOW_BYTES = 65_535;
const WINDOW_BYTES = 16 * 1_048_576;
/**
 * The size of the prefix of each gRPC message: one byte for the compression flag, and four for the
 * length.
 */
const PREFIX_BYTES = 5;
const NOTHING = new Uint8Array(0);

export class GrpcConnection {
  private readonly calls = new Map<number, Call>();
  /** The calls whose request body waits for room in a flow-control window. */
  private readonly blocked = new Set<Call>();
  private readonly outbox: Frame[] = [];
  /** The encoded request headers, by path. */
  private readonly heads = new Map<string, Uint8Array>();
  private nextStream = 1;
  private sendWindow = INITIAL_WINDOW_BYTES;
  private receiveWindow = INITIAL_WINDOW_BYTES;
  private initialWindow = INITIAL_WINDOW_BYTES;
  private written: Promise<void> = Promise.resolve();
  private error: unknown = null;

  private constructor(private readonly socket: Deno.TcpConn, private readonly authority: string) {
    this.send(FrameType.settings, 0, 0, SETTINGS);
    this.read().catch((error) => this.end(error));
  }

  static async open(hostname: string, port: number): Promise<GrpcConnection> {
    const socket = await Deno.connect({ hostname, port });
    socket.setNoDelay(true);
    await socket.write(PREFACE);
    return new GrpcConnection(socket, `${hostname}:${port}`);
  }

  /**
   * Calls `path`, which has the form `/package.Service/Method`, with a request message that is
   * `pieces` joined together. Keeps at most `keptBytes` of the response message. Rejects if the
   * connection ends first.
   */
  call(path: string, pieces: readonly Uint8Array[], keptBytes: number): Promise<GrpcResponse> {
    if (this.error !== null) return Promise.reject(this.error);
    const unsent = Buffer.concat([new Uint8Array(PREFIX_BYTES), ...pieces]);
    writeUint32(unsent, 1, unsent.length - PREFIX_BYTES);
    const { promise, resolve, reject } = Promise.withResolvers<GrpcResponse>();
    const stream = this.nextStream;
    const call = {
      resolve,
      reject,
      stream,
      unsent,
      credit: 0,
      kept: [],
      keptBytes: PREFIX_BYTES + keptBytes,
      receivedBytes: 0,
    };
    this.nextStream += 2;
    this.calls.set(stream, call);
    this.send(FrameType.headers, Flag.endHeaders, stream, this.headFor(path));
    if (!this.sendBody(call)) this.blocked.add(call);
    return promise;
  }

  close(): void {
    this.socket.close();
  }

  private headFor(path: string): Uint8Array {
    return this.heads.getOrInsertComputed(path, () => {
      const headers = Object.entries({
        ":method": "POST",
        ":scheme": "http",
        ":authority": this.authority,
        ":path": path,
        "content-type": "application/grpc",
        te: "trailers",
      });
      return encodeHeaders(new Map(headers));
    });
  }

  private async read(): Promise<never> {
    const frames = new FrameReader((frame) => this.onFrame(frame));
    const buffer = new Uint8Array(16 * PAYLOAD_BYTES_MAX);
    for (;;) {
      const length = await this.socket.read(buffer);
      if (length === null) throw new Error("the server closed the connection");
      frames.take(buffer.subarray(0, length));
      for (const call of this.blocked) if (this.sendBody(call)) this.blocked.delete(call);
    }
  }

  private onFrame(frame: Frame): void {
    const { type, flags, stream, payload } = frame;
    const call = this.calls.get(stream);
    switch (type) {
      case FrameType.data:
        return this.onData(frame, call);
      case FrameType.headers:
        if (flags & Flag.endStream) this.finish(call, failureOf(contentOf(frame)));
        return;
      case FrameType.resetStream:
        return this.finish(call, `the call was reset with error ${readUint31(payload, 0)}`);
      case FrameType.windowUpdate:
        if (stream === 0) this.sendWindow += readUint31(payload, 0);
        else if (call !== undefined) call.credit += readUint31(payload, 0);
        return;
      case FrameType.settings:
        for (let at = 0; at < payload.length; at += 6) {
          if (payload[at] !== 0 || payload[at + 1] !== INITIAL_WINDOW_SETTING) continue;
          this.initialWindow = readUint31(payload, at + 2);
        }
        if (!(flags & Flag.ack)) this.send(type, Flag.ack, 0, NOTHING);
        return;
      case FrameType.ping:
        if (!(flags & Flag.ack)) this.send(type, Flag.ack, 0, new Uint8Array(payload));
        return;
      case FrameType.goAway:
        throw new Error(`the server sent GOAWAY with error ${readUint31(payload, 4)}`);
    }
  }

  private onData(frame: Frame, call: Call | undefined): void {
    this.receiveWindow -= frame.payload.length;
    if (this.receiveWindow < WINDOW_BYTES / 2) {
      const more = writeUint32(new Uint8Array(4), 0, WINDOW_BYTES - this.receiveWindow);
      this.send(FrameType.windowUpdate, 0, 0, more);
      this.receiveWindow = WINDOW_BYTES;
    }
    if (call === undefined) return;
    const content = contentOf(frame);
    const room = call.keptBytes - call.receivedBytes;
    // The content is copied, because the next read from the socket overwrites it.
    if (room > 0) call.kept.push(Buffer.from(content.subarray(0, room)));
    call.receivedBytes += content.length;
    if (frame.flags & Flag.endStream) this.finish(call, "the answer has no grpc-status");
  }

  private finish(call: Call | undefined, failure: string | null): void {
    if (call === undefined) return;
    this.calls.delete(call.stream);
    this.blocked.delete(call);
    const received = Buffer.concat(call.kept);
    call.resolve({
      failure: failure ?? lengthFailureOf(received, call.receivedBytes),
      message: received.subarray(PREFIX_BYTES),
    });
  }

  private end(error: unknown): void {
    this.error ??= error;
    for (const call of this.calls.values()) call.reject(this.error);
  }

  /**
   * Sends as much of the request body as the connection's and the stream's windows allow. Returns
   * true if nothing is left to send.
   */
  private sendBody(call: Call): boolean {
    while (call.unsent.length > 0) {
      const room = Math.min(this.sendWindow, this.initialWindow + call.credit, PAYLOAD_BYTES_MAX);
      if (room <= 0) return false;
      const isLast = call.unsent.length <= room;
      const payload = isLast ? call.unsent : call.unsent.subarray(0, room);
      call.unsent = isLast ? NOTHING : call.unsent.subarray(room);
      call.credit -= payload.length;
      this.sendWindow -= payload.length;
      this.send(FrameType.data, isLast ? Flag.endStream : 0, call.stream, payload);
    }
    return true;
  }

  /**
   * Queues a frame. The write to the socket is deferred, so that the calls of many clients share
   * one system call.
   */
  private send(type: number, flags: number, stream: number, payload: Uint8Array): void {
    this.outbox.push({ type, flags, stream, payload });
    const isWriteScheduled = this.outbox.length > 1;
    if (isWriteScheduled) return;
    this.written = this.written.then(() => this.write()).catch((error) => this.end(error));
  }

  private async write(): Promise<void> {
    const frames = this.outbox.splice(0);
    const size = frames.reduce((sum, { payload }) => sum + HEADER_BYTES + payload.length, 0);
    const bytes = Buffer.allocUnsafe(size);
    let offset = 0;
    for (const frame of frames) offset = writeFrame(bytes, offset, frame);
    for (let at = 0; at < size;) at += await this.socket.write(bytes.subarray(at));
  }
}

/** Returns the error in a call's trailers as text, or null if their status is OK. */
function failureOf(trailers: Uint8Array): string | null {
  const headers = decodeHeaders(trailers);
  const status = headers.get("grpc-status") ?? "missing";
  return status === "0" ? null : `grpc-status ${status}: ${headers.get("grpc-message") ?? ""}`;
}

/** Returns an error's text unless the response has the length that its prefix announces. */
function lengthFailureOf(received: Uint8Array, receivedBytes: number): string | null {
  const bytes = PREFIX_BYTES + (receivedBytes < PREFIX_BYTES ? 0 : readUint31(received, 1));
  if (receivedBytes === bytes) return null;
  return `the answer must have ${bytes} bytes: it has ${receivedBytes}`;
}
