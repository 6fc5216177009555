/**
 * Large values travel between nodes as bytes beside the JSON. In it, as base64, they would be a third
 * longer, and both ends would look at every character several times.
 *
 * A message in a stream is a line of JSON. Its attachments come before it: each is a record separator
 * (0x1E), which JSON never contains, the number of bytes, a line break, and the bytes. Where the JSON
 * has `"value":true`, the next attachment is meant.
 */
import { Buffer } from "node:buffer";
import { base64Bytes } from "../../lib/dynamo/versions/value_bytes.ts";
import { decodedValue, encodedValue, isLargeValue } from "../codec/decoded_values.ts";
import type { EncodedSiblings } from "../codec/encoded_siblings.ts";
import { LineSplitter } from "./line_splitter.ts";

/** A message, and the large values that are not in its JSON, in base64. */
export interface Message {
  readonly text: string;
  readonly values: readonly string[];
  /** Has the bytes of the values, if other messages need them too. */
  readonly encoded?: EncodedSiblings | undefined;
}

const NONE: readonly string[] = [];
const MARK = 0x1e;
const LINE_BREAK = 0x0a;
/** More digits than any length has. */
const HEADER_BYTES_MAX = 16;

export function plainMessage(text: string): Message {
  return { text, values: NONE };
}

/** JSON in which `true` stands for each large value; these are added to `values`. */
export function withoutLargeValues(given: unknown, values: string[]): string {
  return JSON.stringify(given, (name, value) => {
    if (name !== "value" || typeof value !== "string" || !isLargeValue(value)) return value;
    values.push(value);
    return true;
  });
}

/** Parses a message and puts its values back. Throws a `SyntaxError`. */
export function parseMessage({ text, values }: Message): unknown {
  if (values.length === 0) return JSON.parse(text);
  let next = 0;
  return JSON.parse(
    text,
    (name, value) => name === "value" && value === true ? values[next++] : value,
  );
}

/** The length of a message with all values in its text, which is how much memory it takes. */
export function charactersOf({ text, values }: Message): number {
  return values.reduce((sum, value) => sum + value.length, text.length);
}

/** The size of a message on the wire. */
export function bytesOf({ text, values }: Message): number {
  return values.reduce((sum, value) => sum + base64Bytes(value), Buffer.byteLength(text));
}

/** Messages as they are written to a stream: text, and attachments between it. Nobody may change them. */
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

/** Reads the messages of a stream, which arrives in arbitrary pieces. */
export class MessageReader {
  private readonly lines: LineSplitter;
  /** Without `ignoreBOM`, Deno drops a U+FEFF that begins a piece, also inside a key. */
  private readonly decoder = new TextDecoder("utf-8", { ignoreBOM: true });
  /** The attachments of the next message. */
  private values: string[] = [];
  private valuesBytes = 0;
  /** The digits of an attachment's length so far; null outside of them. */
  private header: string | null = null;
  private attachment: Uint8Array<ArrayBuffer> | null = null;
  private filled = 0;

  /** `bytesMax`: for the text of a message, and for its attachments together. */
  constructor(
    private readonly bytesMax: number,
    private readonly onMessage: (message: Message) => void,
  ) {
    this.lines = new LineSplitter(bytesMax);
  }

  /** Delivers the messages that are complete with `data`. Throws if one is too long or malformed. */
  take(data: Uint8Array): void {
    let at = 0;
    while (at < data.length) {
      if (this.attachment !== null) at += this.fill(this.attachment, data.subarray(at));
      else if (this.header !== null) this.onHeader(data[at++] as number, this.header);
      else {
        // The `indexOf` of a `Buffer` is a loop in JavaScript on Deno.
        const mark = Uint8Array.prototype.indexOf.call(data, MARK, at);
        const end = mark === -1 ? data.length : mark;
        const text = this.decoder.decode(data.subarray(at, end), { stream: true });
        for (const line of this.lines.take(text)) this.deliver(line);
        if (mark !== -1) this.header = "";
        at = end + 1;
      }
    }
  }

  /** The stream has ended: what came after the last line break is a message too. */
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

  /** Copies what belongs to the attachment, and returns how much that is. */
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
