/**
 * The ways in which Deno's `fetch` and that of Node.js differ, and on which a program may act.
 */
import { type IncomingMessage, STATUS_CODES } from "node:http";
import type { Transform } from "node:stream";
import zlib from "node:zlib";
import { IS_DENO } from "./deno_slots.ts";

interface Dialect {
  /** The headers that are sent unless the request has its own. */
  readonly headers: Readonly<Record<string, string>>;
  /** The message of the error for a change of a response's headers. */
  readonly immutableHeaders: string;
  /** Returns how a response with this encoding is decompressed, if it is. */
  decoderOf(encoding: string, sent: Headers): (() => Transform) | undefined;
  statusTextOf(message: IncomingMessage): string;
  /** Returns the error for a request that got no response. */
  failure(cause: NodeJS.ErrnoException, url: string): TypeError;
  brokenBody(cause: Error): TypeError;
  badRedirect(why: "forbidden" | "endless" | "streamed"): TypeError;
}

const NODE: Dialect = {
  headers: { "accept-encoding": "gzip, deflate", "user-agent": "node" },
  immutableHeaders: "immutable",
  decoderOf(encoding) {
    if (encoding === "br") return zlib.createBrotliDecompress;
    return ["gzip", "x-gzip", "deflate"].includes(encoding) ? zlib.createUnzip : undefined;
  },
  statusTextOf: ({ statusMessage = "" }) => statusMessage,
  failure: (cause) => new TypeError("fetch failed", { cause }),
  brokenBody: (cause) => new TypeError("terminated", { cause }),
  badRedirect(why) {
    const texts = {
      forbidden: "unexpected redirect",
      endless: "redirect count exceeded",
      streamed: "",
    };
    return new TypeError("fetch failed", { cause: new Error(texts[why]) });
  },
};

const DENO: Dialect = {
  headers: {
    "accept-encoding": "gzip,br",
    "accept-language": "*",
    "user-agent": `Deno/${globalThis.Deno?.version.deno}`,
  },
  immutableHeaders: "Cannot change headers: headers are immutable",
  decoderOf(encoding, sent) {
    if (sent.has("range") || sent.get("accept-encoding") === "identity") return undefined;
    if (encoding === "br") return zlib.createBrotliDecompress;
    return encoding === "gzip" ? zlib.createGunzip : undefined;
  },
  statusTextOf: ({ statusCode = 0 }) => STATUS_CODES[statusCode] ?? "",
  /** Deno's errors have no `code`, so a program can tell them apart only by their words. */
  failure({ code = "", message }, url) {
    const texts: Record<string, string> = {
      ECONNREFUSED: "client error (Connect): tcp connect error: Connection refused (os error 111)",
      ECONNRESET: "client error (SendRequest): connection closed before message completed",
    };
    const text = code in texts ? `error sending request for url (${url}): ${texts[code]}` : message;
    return new TypeError("fetch failed", { cause: new Error(text) });
  },
  brokenBody: (cause) => new TypeError("error reading a body from connection", { cause }),
  badRedirect(why) {
    const texts = {
      forbidden: "Encountered redirect while redirect mode is set to 'error'",
      endless: "Maximum number of redirects (20) reached",
      streamed: "Can not redeliver a streaming request body after a redirect",
    };
    return new TypeError(`Fetch failed: ${texts[why]}`);
  },
};

export const DIALECT: Dialect = IS_DENO ? DENO : NODE;
