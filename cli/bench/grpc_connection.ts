/**
 * A minimal gRPC connection over cleartext HTTP/2 (RFC 9113), with many unary calls at a time.
 *
 * The load generator should cost little compared with the server, and `node:http2` takes several
 * times the CPU time for a call. This client reads only the status and the first bytes of each
 * answer.
 */
import { Buffer } from "node:buffer";
import { INITIAL_WINDOW_BYTES } from "../../nodes/rpc/http2/frame_writer.ts";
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
} from "../../nodes/rpc/http2/frames.ts";
import { decodeHeaders, encodeHeaders } from "../../nodes/rpc/http2/hpack.ts";

interface GrpcResponse {
  /** The gRPC error as text, or null if the status is OK. */
  readonly failure: string | null;
  /** The first {@link KEPT_BYTES} bytes of the response message. */
  readonly beginning: Uint8Array;
}

interface Call extends Omit<PromiseWithResolvers<GrpcResponse>, "promise"> {
  readonly stream: number;
  unsent: Uint8Array;
  /**
   * The stream's flow-control window minus the initial window. It is kept as a difference because
   * the server may change the initial window at any time.
   */
  credit: number;
  /** The first bytes of the response. `receivedBytes` counts all its bytes. */
  received: Uint8Array;
  receivedBytes: number;
}

const PREFACE = Buffer.from("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
const INITIAL_WINDOW_SETTING = 4;
/**
 * The payload of our SETTINGS frame. It turns off the dynamic header table, which `decodeHeaders`
 * does not support, and makes stream windows so large that no answer fills them.
 */
const SETTINGS = Uint8Array.of(0, 1, 0, 0, 0, 0, 0, INITIAL_WINDOW_SETTING, 64, 0, 0, 0);
const WINDOW_BYTES = 16 * 1_048_576;
/**
 * The size of the prefix of each gRPC message: one byte for the compression flag, and four for the
 * length.
 */
const PREFIX_BYTES = 5;
const KEPT_BYTES = 59;
const NOTHING = new Uint8Array(0);

export class GrpcConnection {
  private readonly calls = new Map<number, Call>();
  /** The calls whose request body waits for room in a flow-control window. */
  private readonly blocked = new Set<Call>();
  private readonly outbox: Frame[] = [];
  private nextStream = 1;
  private sendWindow = INITIAL_WINDOW_BYTES;
  private receiveWindow = INITIAL_WINDOW_BYTES;
  private initialWindow = INITIAL_WINDOW_BYTES;
  private written: Promise<void> = Promise.resolve();
  private error: unknown = null;

  private constructor(private readonly socket: Deno.TcpConn, private readonly head: Uint8Array) {
    this.send(FrameType.settings, 0, 0, SETTINGS);
    this.read().catch((error) => this.end(error));
  }

  /**
   * Opens a connection on which every call goes to `path`, which has the form
   * `/package.Service/Method`.
   */
  static async open(hostname: string, port: number, path: string): Promise<GrpcConnection> {
    const socket = await Deno.connect({ hostname, port });
    socket.setNoDelay(true);
    await socket.write(PREFACE);
    const headers = Object.entries({
      ":method": "POST",
      ":scheme": "http",
      ":authority": `${hostname}:${port}`,
      ":path": path,
      "content-type": "application/grpc",
      te: "trailers",
    });
    return new GrpcConnection(socket, encodeHeaders(new Map(headers)));
  }

  /**
   * Makes a call whose request message is `pieces` joined together. Rejects if the connection ends
   * first.
   */
  call(pieces: readonly Uint8Array[]): Promise<GrpcResponse> {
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
      received: NOTHING,
      receivedBytes: 0,
    };
    this.nextStream += 2;
    this.calls.set(stream, call);
    this.send(FrameType.headers, Flag.endHeaders, stream, this.head);
    if (!this.sendBody(call)) this.blocked.add(call);
    return promise;
  }

  close(): void {
    this.socket.close();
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
        if (call && flags & Flag.endStream) this.finish(call, failureOf(call, contentOf(frame)));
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
    const room = PREFIX_BYTES + KEPT_BYTES - call.received.length;
    if (room > 0) call.received = Buffer.concat([call.received, content.subarray(0, room)]);
    call.receivedBytes += content.length;
    if (frame.flags & Flag.endStream) this.finish(call, "the answer has no grpc-status");
  }

  private finish(call: Call | undefined, failure: string | null): void {
    if (call === undefined) return;
    this.calls.delete(call.stream);
    this.blocked.delete(call);
    call.resolve({ failure, beginning: call.received.subarray(PREFIX_BYTES) });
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

/**
 * Returns why a finished call has failed, from its trailers and the length of its response; null if
 * it has succeeded.
 */
function failureOf({ received, receivedBytes }: Call, trailers: Uint8Array): string | null {
  const headers = decodeHeaders(trailers);
  const status = headers.get("grpc-status") ?? "missing";
  if (status !== "0") return `grpc-status ${status}: ${headers.get("grpc-message") ?? ""}`;
  const bytes = PREFIX_BYTES + (receivedBytes < PREFIX_BYTES ? 0 : readUint31(received, 1));
  if (receivedBytes === bytes) return null;
  return `the answer must have ${bytes} bytes: it has ${receivedBytes}`;
}
