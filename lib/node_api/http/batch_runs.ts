/**
 * Decides when the lines of batches start, in real and in simulated nodes. A batch asks for more work
 * than a node should take at once, and for more bytes than it could hold. So a line starts only when
 * earlier ones have ended, and when the caller has read enough of their answers.
 */
import { RUNNING_LINES_MAX } from "../batch_limits.ts";
import { type HttpAnswer, problemAnswer } from "./answers.ts";
import { answerLine, type Line, type LineReading, type RawLine, readLine } from "./batch_lines.ts";

/**
 * A batch starts no line while its running lines and its unread answers have so many bytes. And no
 * batch starts a large line while the running lines of all batches have so many.
 */
const WINDOW_BYTES = 2 * 1_048_576;
const LARGE_LINE_BYTES_MIN = 4_096;
/** While the bodies and unread answers of all batches have so many bytes, each runs line by line. */
const HELD_BYTES_MAX = 64 * 1_048_576;
/** A body of this size takes no more memory than its connection, so it is never refused for that. */
const SMALL_BYTES_MAX = 65_536;
/** With a longer queue, callers would time out where they could have asked another node. */
const WAITING_BATCHES_MAX = 32;
/** A long batch begins with so many lines, as it may not know the size of their answers. Each answer adds one. */
const FIRST_LINES = 8;
/** A get is expected to be as large as recent ones. Each smaller answer lowers that by this factor. */
const DECAY = 0.75;
/** Answers are handed over in pieces of about this size, so the rest still counts as unread. */
const PIECE_BYTES = 262_144;

/** What the batches of one node share. */
export class BatchRoom {
  open = 0;
  runningLines = 0;
  runningBytes = 0;
  heldBytes = 0;
  /** The batches that wait for a line of any batch to end, oldest first. */
  readonly waiting = new Set<BatchRun>();

  /** `requestsLimit` tells how many requests the node admits at present. */
  constructor(private readonly requestsLimit: () => number) {}

  /** The other half is for single requests. */
  get isFull(): boolean {
    return this.runningLines >= Math.max(1, Math.floor(this.requestsLimit() / 2));
  }

  /** The refusal of a further batch; null if there is room. */
  refusalOf(lines: readonly RawLine[]): HttpAnswer | null {
    const bytes = bodyBytesOf(lines);
    const mayWait = this.isFull || lines.some((line) => line.bytes.length >= LARGE_LINE_BYTES_MIN);
    const refusal = (what: string): HttpAnswer =>
      problemAnswer("overloaded", `This node has ${what}: try again or ask another`);
    if (mayWait && this.waiting.size >= WAITING_BATCHES_MAX) {
      return refusal(`${this.waiting.size} batches that wait for their turn`);
    }
    if (bytes <= SMALL_BYTES_MAX || this.heldBytes + bytes <= HELD_BYTES_MAX) return null;
    return refusal(`${this.heldBytes} bytes of batches and their unread answers`);
  }

  wake(): void {
    for (const batch of this.waiting) {
      if (!batch.hasRoom) continue;
      this.waiting.delete(batch);
      batch.advance();
    }
  }
}

export interface LineServer extends LineReading {
  /** The node's setting: it refuses requests while values of so many bytes are under way. */
  readonly requestBytesMax: number;
  /** About the size of the node's own copy of a key; 0 if it has none. */
  readonly storedBytesOf?: (key: string) => number;
  /** Calls `end` once, and not before it has returned. Null: the line gets no answer. */
  readonly serve: (line: Line, end: (answer: HttpAnswer | null) => void) => void;
}

/** One batch. It begins with {@link advance}, and holds its part of the room until {@link close}. */
export class BatchRun {
  /** Called when there is a further answer to take. */
  onAnswer: () => void = () => {};
  private readonly windowBytes: number;
  private readonly bodyBytes: number;
  private started = 0;
  private running = 0;
  private runningBytes = 0;
  private runningMax: number;
  private expectedGetBytes = 0;
  private unread: string[] = [];
  private unreadBytes = 0;
  private isClosed = false;

  constructor(
    private readonly room: BatchRoom,
    private lines: readonly RawLine[],
    private readonly server: LineServer,
  ) {
    // A value is under way as base64, and once for each replica.
    this.windowBytes = Math.min(WINDOW_BYTES, server.requestBytesMax / 16);
    // A short batch starts whole, as so many single requests would.
    this.runningMax = lines.length > RUNNING_LINES_MAX ? FIRST_LINES : RUNNING_LINES_MAX;
    this.bodyBytes = bodyBytesOf(lines);
    room.heldBytes += this.bodyBytes;
    room.open++;
  }

  get hasAnswers(): boolean {
    return this.unread.length > 0;
  }

  /** Every line is answered, and every answer taken. */
  get isDone(): boolean {
    return this.started === this.lines.length && this.running === 0 && !this.hasAnswers;
  }

  /** Whether the other batches leave room for its next line. */
  get hasRoom(): boolean {
    const { isFull, runningBytes } = this.room;
    const bytes = (this.lines[this.started]?.bytes.length ?? 0) + this.expectedGetBytes;
    // A few slow lines with the largest values must not shut all others out.
    const bytesMax = bytes <= SMALL_BYTES_MAX ? 2 * this.windowBytes : this.windowBytes;
    return !isFull && (bytes < LARGE_LINE_BYTES_MIN || runningBytes < bytesMax);
  }

  /** Starts as many lines as it may. */
  advance(): void {
    while (this.started < this.lines.length && this.hasWindow) {
      if (!this.hasRoom) return void this.room.waiting.add(this);
      this.start(this.lines[this.started++] as RawLine);
    }
  }

  /** Hands over the next answers, as lines. */
  take(): string {
    let piece = "";
    while (this.hasAnswers && piece.length < PIECE_BYTES) piece += this.unread.shift();
    this.hold(-piece.length);
    this.advance();
    return piece;
  }

  dropUnstarted(): void {
    this.lines = [];
    this.started = 0;
  }

  /** Drops the lines that have not started, and all answers. */
  close(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.dropUnstarted();
    this.unread = [];
    this.room.heldBytes -= this.bodyBytes + this.unreadBytes;
    this.room.waiting.delete(this);
    this.room.open--;
  }

  private get hasWindow(): boolean {
    const bytes = this.runningBytes + this.unreadBytes;
    if (this.room.heldBytes > HELD_BYTES_MAX) return bytes === 0;
    return this.running < this.runningMax && bytes < this.windowBytes;
  }

  private start(raw: RawLine): void {
    const line = readLine(raw, this.server);
    const { id, method, call } = line;
    if (method === "get" && "key" in call) {
      const storedBytes = this.server.storedBytesOf?.(call.key) ?? 0;
      this.expectedGetBytes = Math.max(this.expectedGetBytes, storedBytes);
    }
    const bytes = raw.bytes.length + (method === "get" ? this.expectedGetBytes : 0);
    this.count(1, bytes);
    this.server.serve(line, (answer) => {
      this.count(-1, -bytes);
      // Batches that wait come first, or a long one would keep its places until its end.
      this.room.wake();
      if (answer === null || this.isClosed) return;
      const text = answerLine(id, answer);
      if (method === "get") {
        this.expectedGetBytes = Math.max(text.length, Math.floor(this.expectedGetBytes * DECAY));
      }
      if (this.runningMax < RUNNING_LINES_MAX) this.runningMax++;
      this.unread.push(text);
      this.hold(text.length);
      this.advance();
      this.onAnswer();
    });
  }

  private count(lines: number, bytes: number): void {
    this.running += lines;
    this.room.runningLines += lines;
    this.runningBytes += bytes;
    this.room.runningBytes += bytes;
  }

  private hold(bytes: number): void {
    this.unreadBytes += bytes;
    this.room.heldBytes += bytes;
  }
}

/** The lines are views of one body, and keep all of it in memory. */
function bodyBytesOf([first]: readonly RawLine[]): number {
  return first?.bytes.buffer.byteLength ?? 0;
}
