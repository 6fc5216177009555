/**
 * The server's end of a stream of messages over one HTTP request. Each message in the request's
 * body can be answered at any later time, and the response ends after the last answer.
 *
 * Streams are used because they are cheap. On Deno 2.9.6, a call with its own HTTP request costs
 * both ends 270 µs of CPU time, and a call on a stream 84 µs. With 10 calls in progress a call
 * costs 10 µs, because answers that are ready together are written together.
 */
import { Buffer } from "node:buffer";
import { type Message, MessageReader, piecesOf } from "./attachments.ts";
import { JSON_LINES, RPC_BYTES_MAX } from "./messages.ts";

/** The size of the buffer into which the request's body is read. */
const READ_BYTES = 65_536;
/** While the caller has more bytes of answers unread than this, no further calls are read. */
const UNREAD_BYTES_SLOW = 4 * 1_048_576;
/** If the caller leaves more bytes of answers unread than this, the stream is aborted. */
const UNREAD_BYTES_MAX = 256 * 1_048_576;
/** Chunks up to this total size are joined, as copying them is faster than separate writes. */
const JOINED_BYTES_MAX = 262_144;

/** Handles one message, and calls `send` once: with its answer, or with null if none is due. */
type OnMessage = (message: Message, send: (answer: Message | null) => void) => void;

export interface OpenStream {
  /** Sends a message that is not the answer to any call, such as the notice of a stop. */
  send(message: Message): void;
  end(): void;
}

/** Is called when a stream opens. Returns a function to be called when that stream has ended. */
type OnOpen = (stream: OpenStream) => () => void;

/** Reads messages from a request's body, and returns the response that streams their answers. */
export function respondWithMessages(
  body: ReadableStream<Uint8Array> | null,
  onMessage: OnMessage,
  onOpen?: OnOpen,
): Response {
  const messages = new MessageStream(onMessage);
  const stream = new ReadableStream<Uint8Array>(
    messages,
    new ByteLengthQueuingStrategy({ highWaterMark: UNREAD_BYTES_SLOW }),
  );
  const onEnd = onOpen?.(messages);
  messages.listen(body).then(onEnd);
  return new Response(stream, { headers: { "content-type": JSON_LINES } });
}

class MessageStream implements UnderlyingDefaultSource<Uint8Array>, OpenStream {
  private controller: ReadableStreamDefaultController<Uint8Array> | null = null;
  /** The number of messages that have been read but not yet answered. */
  private open = 0;
  private listening = true;
  private answers: Message[] = [];
  private flushing = false;
  private resume: (() => void) | null = null;

  constructor(private readonly onMessage: OnMessage) {}

  start(controller: ReadableStreamDefaultController<Uint8Array>): void {
    this.controller = controller;
  }

  pull(): void {
    this.resume?.();
    this.resume = null;
  }

  cancel(): void {
    // The caller has disconnected; later answers are discarded.
    this.controller = null;
    this.pull();
  }

  async listen(body: ReadableStream<Uint8Array> | null): Promise<void> {
    const messages = new MessageReader(RPC_BYTES_MAX, (message) => this.take(message));
    try {
      const reader = body?.getReader({ mode: "byob" });
      // Reuse one buffer for all reads. Otherwise each read would allocate a new one.
      let memory = new ArrayBuffer(READ_BYTES);
      while (reader !== undefined && this.controller !== null) {
        const { done, value } = await reader.read(new Uint8Array(memory));
        if (done) break;
        if (this.controller === null) return;
        memory = value.buffer;
        messages.take(value);
        if (this.isBacklogged) await this.untilRead();
      }
      messages.end();
      this.listening = false;
      this.endIfDone();
    } catch {
      // The caller disconnected or sent an oversized message. Close the stream without an error, or
      // the server would log one for every peer that is killed.
      this.end();
    }
  }

  /**
   * Ends the stream: sends the answers that are ready, reads no more, and discards later answers.
   */
  end(): void {
    this.flush();
    this.controller?.close();
    this.cancel();
  }

  private take(message: Message): void {
    this.open++;
    this.onMessage(message, this.answered);
  }

  /**
   * Receives each message's answer. All messages share this callback, to save a closure for each.
   */
  private readonly answered = (answer: Message | null): void => {
    this.open--;
    if (answer !== null) this.send(answer);
    this.endIfDone();
  };

  send(answer: Message): void {
    this.answers.push(answer);
    if (this.flushing) return;
    this.flushing = true;
    // Flush at the end of this turn of the event loop, so that its answers are sent together.
    setImmediate(() => {
      this.flushing = false;
      this.flush();
      this.endIfDone();
    });
  }

  private flush(): void {
    const { controller } = this;
    if (this.answers.length === 0) return;
    const { answers } = this;
    this.answers = [];
    if (controller === null) return;
    for (const piece of joinedIfShort(piecesOf(answers))) controller.enqueue(piece);
    if ((controller.desiredSize ?? 0) < UNREAD_BYTES_SLOW - UNREAD_BYTES_MAX) {
      controller.error(new Error("the caller does not read its answers"));
      this.controller = null;
    }
  }

  private endIfDone(): void {
    if (this.listening || this.open > 0 || this.answers.length > 0) return;
    this.controller?.close();
    this.controller = null;
  }

  private get isBacklogged(): boolean {
    return this.controller !== null && (this.controller.desiredSize ?? 0) <= 0;
  }

  /** Backpressure: reads no further calls until the caller has read its answers. */
  private async untilRead(): Promise<void> {
    while (this.isBacklogged) {
      await new Promise<void>((resolve) => this.resume = resolve);
    }
  }
}

function joinedIfShort(pieces: readonly Uint8Array[]): readonly Uint8Array[] {
  if (pieces.length === 1) return pieces;
  const bytes = pieces.reduce((sum, piece) => sum + piece.length, 0);
  return bytes > JOINED_BYTES_MAX ? pieces : [Buffer.concat(pieces)];
}
