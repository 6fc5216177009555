/**
 * The sending half of an HTTP/2 connection with one stream. It splits the request's body into
 * frames, obeys the peer's flow control (RFC 9113, section 5.2), and writes all frames that may be
 * sent with one system call.
 */
import {
  Flag,
  type Frame,
  FrameType,
  HEADER_BYTES,
  Http2Error,
  PAYLOAD_BYTES_MAX,
  writeFrame,
} from "./frames.ts";
import type { Socket } from "./socket.ts";

/** The id of a client's first HTTP/2 stream, which is the only stream used here. */
export const STREAM = 1;
/** The size in bytes of each flow-control window, until the receiver changes it. */
export const INITIAL_WINDOW_BYTES = 65_535;

const PREFACE = new TextEncoder().encode("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
const WRITE_BYTES = 16 * (HEADER_BYTES + PAYLOAD_BYTES_MAX);
/**
 * The most queued control frames, so that a peer which pings but never reads cannot fill memory.
 */
const CONTROL_FRAMES_MAX = 1_000;
/** The most write buffers kept for reuse. Writes rarely block, so all connections share a few. */
const SPARE_BUFFERS_MAX = 4;
const spareBuffers: Uint8Array[] = [];

export class FrameWriter {
  /** The bytes of the body that are queued, waiting for flow control or for the current write. */
  waitingBytes = 0;
  private readonly body: Uint8Array[] = [];
  /** The queued frames other than DATA. They have no flow control, and are sent before the body. */
  private readonly control: Frame[] = [];
  private bodyState: "open" | "ending" | "ended" = "open";
  private hasSentPreface = false;
  private isWriting = false;
  /** How many more bytes of the body the peer's flow control allows on the connection. */
  private connectionWindow = INITIAL_WINDOW_BYTES;
  private streamWindow = INITIAL_WINDOW_BYTES;
  private initialStreamWindow = INITIAL_WINDOW_BYTES;

  /** `onWritten` is called after each write that included a part of the body. */
  constructor(private readonly socket: Socket, private readonly onWritten: () => void) {}

  /** Queues a frame other than DATA. Throws {@link Http2Error} if too many are queued. */
  send(frame: Frame): void {
    this.control.push(frame);
    if (this.control.length > CONTROL_FRAMES_MAX) {
      throw new Http2Error("the peer does not read what it asks for");
    }
    this.flush();
  }

  /**
   * Appends chunks to the request's body. They are not copied, so they must not change afterwards.
   */
  sendBody(pieces: readonly Uint8Array[]): void {
    for (const piece of pieces) {
      this.body.push(piece);
      this.waitingBytes += piece.length;
    }
    this.flush();
  }

  /** Ends the request's body once all queued bytes have been sent. */
  endBody(): void {
    if (this.bodyState === "open") this.bodyState = "ending";
    this.flush();
  }

  /** Handles WINDOW_UPDATE: widens the stream's window, or the connection's if `stream` is 0. */
  onWindowUpdate(stream: number, bytes: number): void {
    if (stream === STREAM) this.streamWindow += bytes;
    else if (stream === 0) this.connectionWindow += bytes;
    this.flush();
  }

  /** Applies a new initial window size to the open stream, even below zero (RFC 9113, 6.9.2). */
  onInitialWindow(bytes: number): void {
    this.streamWindow += bytes - this.initialStreamWindow;
    this.initialStreamWindow = bytes;
  }

  private flush(): void {
    if (this.isWriting) return;
    this.isWriting = true;
    this.writeAll();
  }

  private async writeAll(): Promise<void> {
    const buffer = spareBuffers.pop() ?? new Uint8Array(WRITE_BYTES);
    for (;;) {
      const before = this.waitingBytes;
      const end = this.fill(buffer);
      if (end === 0) break;
      const hasBody = this.waitingBytes < before;
      try {
        for (let at = 0; at < end;) at += await this.socket.write(buffer.subarray(at, end));
      } catch {
        // Stop writing for good. The reader reports the failure after it has read what arrived.
        return;
      }
      if (hasBody) this.onWritten();
    }
    if (spareBuffers.length < SPARE_BUFFERS_MAX) spareBuffers.push(buffer);
    this.isWriting = false;
  }

  /** Moves the frames that may be sent into the buffer. Returns the number of bytes filled. */
  private fill(buffer: Uint8Array): number {
    let at = 0;
    if (!this.hasSentPreface) {
      buffer.set(PREFACE);
      at = PREFACE.length;
      this.hasSentPreface = true;
    }
    while (at + HEADER_BYTES + PAYLOAD_BYTES_MAX <= buffer.length) {
      const frame = this.control.shift() ?? this.nextOfBody();
      if (frame === null) break;
      at = writeFrame(buffer, at, frame);
    }
    return at;
  }

  /**
   * Returns the body's next DATA frame, or null if there is nothing to send or a flow-control
   * window is used up.
   */
  private nextOfBody(): Frame | null {
    const [piece] = this.body;
    if (piece === undefined) {
      if (this.bodyState !== "ending") return null;
      this.bodyState = "ended";
      return dataFrame(Flag.endStream, new Uint8Array(0));
    }
    const room = Math.min(this.connectionWindow, this.streamWindow, PAYLOAD_BYTES_MAX);
    if (room <= 0) return null;
    const payload = piece.length <= room ? piece : piece.subarray(0, room);
    if (payload === piece) this.body.shift();
    else this.body[0] = piece.subarray(room);
    this.connectionWindow -= payload.length;
    this.streamWindow -= payload.length;
    this.waitingBytes -= payload.length;
    return dataFrame(0, payload);
  }
}

function dataFrame(flags: number, payload: Uint8Array): Frame {
  return { type: FrameType.data, flags, stream: STREAM, payload };
}
