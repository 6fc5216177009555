/**
 * A minimal keep-alive HTTP/1.1 connection with one request at a time.
 *
 * The load generator should cost little compared with the server. `fetch` takes 70 µs of CPU time
 * per request and this client takes 10 µs, so half a core is enough to load a fast server. It reads
 * only the status and the length of an answer, or the lines of its body.
 */
import { Buffer } from "node:buffer";
import { LineSplitter } from "../../nodes/rpc/line_splitter.ts";

const BUFFER_BYTES = 16_384;
const CR = 13;
const CHUNKED = /\r\ntransfer-encoding:/i;
/**
 * Matches the line with a chunk's size, and the line break that ends the previous chunk. The last
 * chunk has size 0 and is followed by an empty line.
 */
const CHUNK_HEAD = /^(?:\r\n)?(0+\r\n|0*[1-9a-f][0-9a-f]*)\r\n/i;
const encoder = new TextEncoder();
const decoder = new TextDecoder();

interface HttpResponse {
  readonly status: number;
  /** The length of the response body, in bytes. */
  readonly length: number;
}

export class HttpConnection {
  private readonly buffer = new Uint8Array(BUFFER_BYTES);
  /** The number of bytes of the latest response that are in the buffer. */
  private filled = 0;
  private bodyFrom = 0;
  private head = "";

  private constructor(private readonly connection: Deno.TcpConn, readonly host: string) {}

  static async open(hostname: string, port: number): Promise<HttpConnection> {
    const connection = await Deno.connect({ hostname, port });
    connection.setNoDelay(true);
    return new HttpConnection(connection, `${hostname}:${port}`);
  }

  /**
   * Sends a request and reads the answer. Throws when the connection ends or the answer is not
   * HTTP.
   */
  async exchange(request: Uint8Array): Promise<HttpResponse> {
    const status = await this.begin(request);
    const head = this.bodyFrom;
    const length = contentLength(this.head);
    if (head + length > this.buffer.length) await this.skip(head + length - this.filled);
    else while (this.filled < head + length) await this.fill();
    return { status, length };
  }

  /**
   * Sends a request, and calls `onLine` with each line of the response body as it arrives. Returns
   * the HTTP status.
   */
  async exchangeLines(request: Uint8Array, onLine: (line: string) => void): Promise<number> {
    const status = await this.begin(request);
    const isChunked = CHUNKED.test(this.head);
    const lines = new LineSplitter(Infinity);
    // The body is decoded as Latin-1, so that one character is one byte and chunk sizes can be
    // applied to the text.
    const bytes = Buffer.from(this.buffer.buffer);
    let text = bytes.toString("latin1", this.bodyFrom, this.filled);
    let left = isChunked ? 0 : contentLength(this.head);
    while (isChunked || left > 0) {
      const chunk = left === 0 ? CHUNK_HEAD.exec(text) : null;
      if (chunk !== null) {
        left = Number.parseInt(chunk[1] as string, 16);
        if (left === 0) break;
        text = text.slice(chunk[0].length);
      } else if (left > 0 && text !== "") {
        const piece = text.slice(0, left);
        text = text.slice(left);
        left -= piece.length;
        for (const line of lines.take(piece)) onLine(line);
      } else {
        this.filled = 0;
        await this.fill();
        text += bytes.toString("latin1", 0, this.filled);
      }
    }
    const last = lines.rest();
    if (last !== "") onLine(last);
    return status;
  }

  /**
   * Returns a header of the latest response by its lower-case name, or undefined if the header is
   * absent.
   */
  header(name: string): string | undefined {
    return new RegExp(`\\r\\n${name}: *([^\\r]*)`, "i").exec(this.head)?.[1];
  }

  /**
   * Returns the body of the latest response, or an empty string if the body did not fit into the
   * buffer.
   */
  body(): string {
    return decoder.decode(this.buffer.subarray(this.bodyFrom, this.filled));
  }

  /** Closes the connection. Calling this twice is harmless. */
  close(): void {
    this.connection[Symbol.dispose]();
  }

  /** Sends a request and reads the head of the answer. Returns the status. */
  private async begin(request: Uint8Array): Promise<number> {
    for (let sent = 0; sent < request.length;) {
      sent += await this.connection.write(sent === 0 ? request : request.subarray(sent));
    }
    this.filled = 0;
    do {
      await this.fill();
      this.bodyFrom = endOfHead(this.buffer, this.filled);
    } while (this.bodyFrom < 0);
    this.head = decoder.decode(this.buffer.subarray(0, this.bodyFrom));
    return digits(this.buffer, 9);
  }

  private async fill(): Promise<void> {
    if (this.filled === this.buffer.length) {
      throw new Error(`the answer must have at most ${BUFFER_BYTES} bytes: it is longer`);
    }
    const read = await this.connection.read(this.buffer.subarray(this.filled));
    if (read === null) throw new Error("the server closed the connection");
    this.filled += read;
  }

  private async skip(bytes: number): Promise<void> {
    for (let left = bytes; left > 0;) {
      const read = await this.connection.read(this.buffer.subarray(this.bodyFrom));
      if (read === null) throw new Error("the server closed the connection");
      left -= read;
    }
    this.filled = this.bodyFrom;
  }
}

/** Returns the bytes of an HTTP/1.1 request. */
export function httpRequest(
  method: string,
  path: string,
  host: string,
  body?: { readonly contentType: string; readonly text: string },
  headers: Readonly<Record<string, string>> = {},
): Uint8Array {
  const lines = Object.entries(headers).map(([name, value]) => `${name}: ${value}\r\n`).join("");
  const head = `${method} ${path} HTTP/1.1\r\nHost: ${host}\r\n${lines}`;
  if (body === undefined) return encoder.encode(`${head}\r\n`);
  return encoder.encode(
    `${head}Content-Type: ${body.contentType}\r\nContent-Length: ${body.text.length}\r\n\r\n${body.text}`,
  );
}

function endOfHead(bytes: Uint8Array, filled: number): number {
  for (let i = 3; i < filled; i++) {
    if (bytes[i] === 10 && bytes[i - 1] === CR && bytes[i - 2] === 10 && bytes[i - 3] === CR) {
      return i + 1;
    }
  }
  return -1;
}

function digits(bytes: Uint8Array, from: number): number {
  let value = 0;
  for (let i = from; i < from + 3; i++) value = value * 10 + ((bytes[i] as number) - 48);
  if (!(value >= 100 && value < 600)) throw new Error("the server did not answer in HTTP");
  return value;
}

/**
 * Returns the Content-Length in a response's head. Throws for a chunked response, which is
 * unexpected here: a node sends a value or an error in one piece.
 */
function contentLength(head: string): number {
  const length = /\r\ncontent-length: *(\d+)/i.exec(head)?.[1];
  if (length !== undefined) return Number(length);
  if (!CHUNKED.test(head)) return 0;
  throw new Error("the answer must have a Content-Length: it is chunked");
}
