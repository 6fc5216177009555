/**
 * The frames of HTTP/2 (RFC 9113, sections 4 and 6). A frame is a header of nine bytes and a payload:
 *
 *     0  length of the payload, 24 bits
 *     3  type
 *     4  flags
 *     5  stream, 31 bits; 0 is the connection itself
 */
import { Buffer } from "node:buffer";
import { Http2Error } from "../../../nodes/rpc/http2/request.ts";

export const FrameType = {
  data: 0,
  headers: 1,
  resetStream: 3,
  settings: 4,
  ping: 6,
  goAway: 7,
  windowUpdate: 8,
  continuation: 9,
} as const;

export const Flag = { endStream: 1, ack: 1, endHeaders: 4, padded: 8, priority: 32 } as const;

export const HEADER_BYTES = 9;
/** The largest frame payload that every HTTP/2 peer must accept. */
export const PAYLOAD_BYTES_MAX = 16_384;
const PRIORITY_BYTES = 5;

export interface Frame {
  readonly type: number;
  readonly flags: number;
  readonly stream: number;
  readonly payload: Uint8Array;
}

/** Writes the frame into `bytes` at offset `at`. Returns the offset after the frame. */
export function writeFrame(bytes: Uint8Array, at: number, frame: Frame): number {
  const { type, flags, stream, payload } = frame;
  writeUint32(bytes, at, payload.length << 8 | type);
  bytes[at + 4] = flags;
  writeUint32(bytes, at + 5, stream);
  bytes.set(payload, at + HEADER_BYTES);
  return at + HEADER_BYTES + payload.length;
}

/** Writes a big-endian 32-bit integer at offset `at`, and returns `bytes` for chaining. */
export function writeUint32(bytes: Uint8Array, at: number, value: number): Uint8Array {
  for (let i = 0; i < 4; i++) bytes[at + i] = value >>> 24 - 8 * i;
  return bytes;
}

/** Reads a 32-bit integer without its reserved top bit. Throws {@link Http2Error} if cut short. */
export function readUint31(bytes: Uint8Array, at: number): number {
  if (at + 4 > bytes.length) throw new Http2Error("a frame is too short");
  let value = 0;
  for (let i = 0; i < 4; i++) value = value << 8 | (bytes[at + i] as number);
  return value & 0x7fffffff;
}

/**
 * Returns a DATA or HEADERS payload without its padding and priority. Throws if it is too short.
 */
export function contentOf({ type, flags, payload }: Frame): Uint8Array {
  const isPadded = (flags & Flag.padded) !== 0;
  const hasPriority = type === FrameType.headers && (flags & Flag.priority) !== 0;
  if (!isPadded && !hasPriority) return payload;
  const start = (isPadded ? 1 : 0) + (hasPriority ? PRIORITY_BYTES : 0);
  const end = payload.length - (isPadded ? payload[0] ?? 0 : 0);
  if (start > end) throw new Http2Error("a frame is shorter than its padding");
  return payload.subarray(start, end);
}

/** Splits a stream of bytes, which arrives in chunks of any size, into HTTP/2 frames. */
export class FrameReader {
  /** The bytes received so far of an incomplete frame, or null if there is none. */
  private begun: Uint8Array | null = null;

  /** `onFrame` must copy a payload that it keeps, because the buffer is reused after it returns. */
  constructor(private readonly onFrame: (frame: Frame) => void) {}

  /** Reads a chunk, and delivers the frames that it completes. Throws if a frame is too large. */
  take(data: Uint8Array): void {
    let at = 0;
    while (this.begun !== null && at < data.length) {
      const rest = data.subarray(at, at + sizeAt(this.begun, 0) - this.begun.length);
      at += rest.length;
      const bytes: Uint8Array = Buffer.concat([this.begun, rest]);
      this.begun = this.deliver(bytes, 0) === bytes.length ? null : bytes;
    }
    at = this.deliver(data, at);
    if (at < data.length) this.begun = new Uint8Array(data.subarray(at));
  }

  /** Delivers the complete frames from offset `start` on. Returns the offset after the last one. */
  private deliver(bytes: Uint8Array, start: number): number {
    for (let at = start;;) {
      const end = at + sizeAt(bytes, at);
      if (end > bytes.length) return at;
      this.onFrame({
        type: bytes[at + 3] as number,
        flags: bytes[at + 4] as number,
        stream: readUint31(bytes, at + 5),
        payload: bytes.subarray(at + HEADER_BYTES, end),
      });
      at = end;
    }
  }
}

/** Returns the size of the frame at `at`, or just a header's size if its header is incomplete. */
function sizeAt(bytes: Uint8Array, at: number): number {
  if (at + HEADER_BYTES > bytes.length) return HEADER_BYTES;
  const length = (bytes[at] as number) << 16 | (bytes[at + 1] as number) << 8 |
    (bytes[at + 2] as number);
  if (length > PAYLOAD_BYTES_MAX) {
    throw new Http2Error(`a frame must have at most ${PAYLOAD_BYTES_MAX} bytes: it has ${length}`);
  }
  return HEADER_BYTES + length;
}
