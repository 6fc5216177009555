/**
 * Sends large values between nodes as *attachments*: raw bytes next to a message's JSON. As base64
 * inside the JSON, they would be a third longer, and both ends would scan every character several
 * times.
 *
 * A message in a stream is a line of JSON, and its attachments come before that line. Each consists
 * of a record separator (0x1E, which JSON never contains), the number of bytes, a line break, and
 * the bytes. In the JSON, each `"value":true` refers to the next attachment.
 */
import { Buffer } from "node:buffer";
import { base64Bytes } from "../../lib/dynamo/versions/value_bytes.ts";
import { decodedValue, encodedValue, isLargeValue } from "../codec/decoded_values.ts";
import type { EncodedSiblings } from "../codec/encoded_siblings.ts";
import { LineSplitter } from "./line_splitter.ts";

/** An RPC message: its JSON text, and the large values that were taken out of it, in base64. */
export interface Message {
  readonly text: string;
  readonly values: readonly string[];
  /** A cache of the values' decoded bytes, if other messages carry the same values. */
  readonly encoded?: EncodedSiblings | undefined;
}

const NONE: readonly string[] = [];
const MARK = 0x1e;
const LINE_BREAK = 0x0a;
/** The most digits accepted for an attachment's length. No valid length comes close. */
const HEADER_BYTES_MAX = 16;

export function plainMessage(text: string): Message {
  return { text, values: NONE };
}

/** Returns the JSON of `given` with `true` in place of each large value, which goes to `values`. */
export function withoutLargeValues(given: unknown, values: string[]): string {
  return JSON.stringify(given, (name, value) => {
    if (name !== "value" || typeof value !== "string" || !isLargeValue(value)) return value;
    values.push(value);
    return true;
  });
}

/** Parses a message, and puts its attachments back in. Throws a `SyntaxError` for invalid JSON. */
export function parseMessage({ text, values }: Message): unknown {
  if (values.length === 0) return JSON.parse(text);
  let next = 0;
  return JSON.parse(
    text,
    (name, value) => name === "value" && value === true ? values[next++] : value,
  );
}

/** Returns the characters of a message's text and values together, as a measure of its memory. */
export function charactersOf({ text, values }: Message): number {
  return values.reduce((sum, value) => sum + value.length, text.length);
}

/** Returns the size of a message's text and attachments in bytes, without their framing. */
export function bytesOf({ text, values }: Message): number {
  return values.reduce((sum, value) => sum + base64Bytes(value), Buffer.byteLength(text));
}

/**
 * Encodes messages as the chunks to write to a stream. The chunks may be shared: do not change
 * them.
 */
export function piecesOf(messages: Iterable<Message>): Uint8Array[] {
  const pieces: Uint8Array[] = [];
  let text = "";
  for (const message of messages) {
    for (const value of message.values) {
      const bytes = message.encoded?.bytesOf(value) ?? decodedValue(value);
      pieces.push(Buffer.from(`${text}\x1e${bytes.length}\n`), bytes);
      text = "";
    }
    text += `${message.text}\n`;
  }
  pieces.push(Buffer.from(text));
  return pieces;
}

/** Parses the messages of a stream whose bytes arrive in chunks of any size. */
export class MessageReader {
  private readonly lines: LineSplitter;
  /** Without `ignoreBOM`, Deno would drop a U+FEFF at the start of a chunk, even inside a key. */
  private readonly decoder = new TextDecoder("utf-8", { ignoreBOM: true });
  /** The attachments received so far for the next message, in base64. */
  private values: string[] = [];
  private valuesBytes = 0;
  /** The digits read so far of an attachment's length. Null while no length is being read. */
  private header: string | null = null;
  private attachment: Uint8Array<ArrayBuffer> | null = null;
  private filled = 0;

  /** `bytesMax` limits a message's text, and separately the total of its attachments. */
  constructor(
    private readonly bytesMax: number,
    private readonly onMessage: (message: Message) => void,
  ) {
    this.lines = new LineSplitter(bytesMax);
  }

  /**
   * Reads a chunk, and delivers the messages that it completes. Throws if one is too long or
   * malformed.
   */
  take(data: Uint8Array): void {
    let at = 0;
    while (at < data.length) {
      if (this.attachment !== null) at += this.fill(this.attachment, data.subarray(at));
      else if (this.header !== null) this.onHeader(data[at++] as number, this.header);
      else {
        // Use the native `indexOf`, because in Deno that of a `Buffer` is a slow JavaScript loop.
        const mark = Uint8Array.prototype.indexOf.call(data, MARK, at);
        const end = mark === -1 ? data.length : mark;
        const text = this.decoder.decode(data.subarray(at, end), { stream: true });
        for (const line of this.lines.take(text)) this.deliver(line);
        if (mark !== -1) this.header = "";
        at = end + 1;
      }
    }
  }

  /** Ends the stream. Any text after the last line break is delivered as a final message. */
  end(): void {
    const last = this.lines.rest();
    if (last !== "") this.deliver(last);
  }

  private deliver(text: string): void {
    const { values } = this;
    if (values.length === 0) return this.onMessage(plainMessage(text));
    this.values = [];
    this.valuesBytes = 0;
    this.onMessage({ text, values });
  }

  private onHeader(byte: number, header: string): void {
    if (byte !== LINE_BREAK) {
      if (header.length === HEADER_BYTES_MAX) throw new Error("an attachment needs a length");
      this.header = header + String.fromCharCode(byte);
      return;
    }
    const length = Number(header);
    if (!/^[1-9]\d*$/.test(header)) throw new Error("an attachment needs a length");
    this.valuesBytes += length;
    if (this.valuesBytes > this.bytesMax) {
      throw new Error(`attachments must have at most ${this.bytesMax} bytes: they have more`);
    }
    this.header = null;
    this.attachment = new Uint8Array(length);
    this.filled = 0;
  }

  /**
   * Copies the start of `data` into the unfinished attachment. Returns the number of bytes used.
   */
  private fill(attachment: Uint8Array<ArrayBuffer>, data: Uint8Array): number {
    const part = data.subarray(0, attachment.length - this.filled);
    attachment.set(part, this.filled);
    this.filled += part.length;
    if (this.filled === attachment.length) {
      this.values.push(encodedValue(attachment));
      this.attachment = null;
    }
    return part.length;
  }
}
