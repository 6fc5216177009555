/**
 * Reads the bodies of requests, with limits on each body's size and duration, and on the total
 * memory of all incomplete bodies. An upload counts with the bytes that have arrived, not with its
 * Content-Length, so a slow upload takes little from others. When memory is short, slow uploads are
 * aborted.
 *
 * A refused body is not stored, but up to a limit it is still read and discarded. If a request is
 * answered and reset while the client is still sending, the client may report a connection error
 * instead of the response.
 */
import { joinedBytes } from "../../lib/text/bytes.ts";

type Body = { readonly kind: "read"; readonly bytes: Uint8Array<ArrayBuffer> } | UnreadBody;

export type UnreadBody =
  | { readonly kind: "too-large" }
  /** `broken`: the client disconnected or violated the protocol. The rest are problem codes. */
  | { readonly kind: "broken" | "too-slow" | "overloaded" | "not-ready"; readonly detail: string };

interface BodyLimits {
  /** The time in which a whole body must arrive. */
  readonly deadlineMs: number;
  /** The limit on the total bytes of all incomplete bodies. A single body alone may exceed it. */
  readonly incompleteBytesMax: number;
  /** An upload that has taken this long is aborted if other uploads need its memory. */
  readonly slowMs: number;
}

/** The default limits. The deadline allows a value of 1 MiB to arrive at 280 kbit/s. */
export const BODY_LIMITS: BodyLimits = {
  deadlineMs: 30_000,
  incompleteBytesMax: 64 * 1_048_576,
  slowMs: 1_000,
};

/**
 * A body whose Content-Length is at most this is not counted, because its connection takes as much
 * memory. Any other upload asks for room only once it has more bytes than this.
 */
const UNCOUNTED_BYTES_MAX = 65_536;
/** The most bytes of a refused body that are read and discarded, and the longest time for that. */
const DRAIN_BYTES_MAX = 64 * 1_048_576;
const DRAIN_MS_MAX = 2_000;

const TOO_LARGE = { kind: "too-large" } as const;
const BROKEN = { kind: "broken", detail: "the request's body ended too early" } as const;

type Reader = ReadableStreamDefaultReader<Uint8Array>;

interface Upload {
  readonly startedAt: number;
  readonly resolve: (body: Body) => void;
  /** The reader of the body's stream. Null if the body is read in one piece. */
  reader: Reader | null;
  chunks: Uint8Array[];
  bytes: number;
}

export class BodyReader {
  /** The uploads in progress, oldest first. */
  private readonly uploads = new Set<Upload>();
  private incompleteBytes = 0;
  /** One timer for the deadlines of all uploads. A timer for each would cost every put 2 µs. */
  private timer: AbortSignal | null = null;

  constructor(private readonly limits: BodyLimits) {}

  read(request: Request, bytesMax: number): Promise<Body> {
    return new Promise((resolve) => {
      const upload = { startedAt: performance.now(), resolve, reader: null, chunks: [], bytes: 0 };
      this.uploads.add(upload);
      if (this.timer === null) this.setTimer(this.limits.deadlineMs);
      const onBroken = () => this.end(upload, BROKEN);
      const announced = Number(request.headers.get("content-length") ?? NaN);
      if (announced <= Math.min(bytesMax, UNCOUNTED_BYTES_MAX)) {
        // The server enforces Content-Length, so a small body can be read in one piece. Accessing
        // `request.body` would turn it into a slower stream.
        request.bytes().then(
          (bytes) =>
            this.end(upload, bytes.length > bytesMax ? TOO_LARGE : { kind: "read", bytes }),
          onBroken,
        );
      } else this.receive(upload, request, announced, bytesMax).catch(onBroken);
    });
  }

  abortAll(why: UnreadBody): void {
    for (const upload of this.uploads) this.abort(upload, why);
  }

  /** Reads a body as a stream. `announced` is its Content-Length, or NaN if it has none. */
  private async receive(
    upload: Upload,
    request: Request,
    announced: number,
    bytesMax: number,
  ): Promise<void> {
    const reader = request.body?.getReader() ?? null;
    upload.reader = reader;
    if (announced > bytesMax) return await this.refuse(upload, TOO_LARGE);
    while (reader !== null) {
      const { done, value } = await reader.read();
      if (done || !this.uploads.has(upload)) break;
      upload.chunks.push(value);
      upload.bytes += value.length;
      this.incompleteBytes += value.length;
      if (upload.bytes > bytesMax) return await this.refuse(upload, TOO_LARGE);
      if (upload.bytes > UNCOUNTED_BYTES_MAX && !this.makeRoomFor(upload)) {
        return await this.refuse(upload, this.overloaded());
      }
    }
    this.end(upload, { kind: "read", bytes: joinedBytes(upload.chunks) });
  }

  /**
   * Aborts other uploads that are slow, oldest first, until all incomplete bodies fit. Returns true
   * if they do, so that `upload` may continue.
   */
  private makeRoomFor(upload: Upload): boolean {
    const fits = () =>
      this.incompleteBytes <= Math.max(this.limits.incompleteBytesMax, upload.bytes);
    for (const other of this.uploads) {
      if (fits() || performance.now() - other.startedAt < this.limits.slowMs) break;
      if (other === upload || other.bytes === 0) continue;
      this.abort(other, this.overloaded());
    }
    return fits();
  }

  private overloaded(): UnreadBody {
    const { incompleteBytesMax } = this.limits;
    return {
      kind: "overloaded",
      detail: `the server receives at most ${incompleteBytesMax} bytes of bodies at once`,
    };
  }

  /** Starts the deadline timer. Unlike `setTimeout`, it does not keep a process or test alive. */
  private setTimer(ms: number): void {
    this.timer = AbortSignal.timeout(ms);
    this.timer.addEventListener("abort", () => this.abortLate());
  }

  private abortLate(): void {
    const { deadlineMs } = this.limits;
    this.timer = null;
    for (const upload of this.uploads) {
      const leftMs = upload.startedAt + deadlineMs - performance.now();
      if (leftMs > 0) return this.setTimer(Math.ceil(leftMs));
      const detail = `the body must arrive within ${deadlineMs} ms: it is still incomplete`;
      this.abort(upload, { kind: "too-slow", detail });
    }
  }

  private async refuse(upload: Upload, why: UnreadBody): Promise<void> {
    this.release(upload);
    if (upload.reader !== null) await drain(upload.reader);
    upload.resolve(why);
  }

  private abort(upload: Upload, why: UnreadBody): void {
    this.end(upload, why);
    upload.reader?.cancel().catch(() => {});
  }

  /** Finishes an upload with its result. A second call for the same upload has no effect. */
  private end(upload: Upload, body: Body): void {
    this.release(upload);
    upload.resolve(body);
  }

  private release(upload: Upload): void {
    this.uploads.delete(upload);
    if (upload.bytes === 0) return;
    this.incompleteBytes -= upload.bytes;
    upload.bytes = 0;
    upload.chunks = [];
  }
}

/** The one reader that all routes share, because its memory limit applies to the whole process. */
const BODIES = new BodyReader(BODY_LIMITS);

export function readBody(request: Request, bytesMax: number): Promise<Body> {
  return BODIES.read(request, bytesMax);
}

/** Refuses all uploads in progress with `not-ready`, which makes their clients try another node. */
export function refuseUploads(detail: string): void {
  BODIES.abortAll({ kind: "not-ready", detail });
}

async function drain(reader: Reader): Promise<void> {
  const late = setTimeout(() => reader.cancel().catch(() => {}), DRAIN_MS_MAX);
  try {
    let left = DRAIN_BYTES_MAX;
    while (left > 0) {
      const { done, value } = await reader.read();
      if (done) return;
      left -= value.length;
    }
    await reader.cancel();
  } catch {
    // The client disconnected: nothing is left to drain.
  } finally {
    clearTimeout(late);
  }
}
