/**
 * Encodes a request for a key as one line of a batch (`POST /kv`), and decodes each line of the
 * batch's answer into the reply to one request.
 */
import { joinedBytes } from "../text/bytes.ts";
import type { NodeRequest } from "./http.ts";
import type { Reply } from "./results.ts";

/**
 * The size of the largest call that goes into a batch. Larger calls gain nothing from batching, and
 * a full batch of this size stays below the 1 MiB that proxies usually allow.
 */
export const CALL_BYTES_MAX = 16_384;
const NEWLINE = 10;
const NO_BYTES = new Uint8Array();
const FIELDS_OF_HEADERS: Readonly<Record<string, string>> = {
  "x-dynamo-context": "context",
  "x-dynamo-mode": "mode",
  "retry-after": "retryAfter",
};

export function fitsBatch({ url, headers, body }: NodeRequest): boolean {
  const context = headers?.["x-dynamo-context"] ?? "";
  return url.length + context.length + (body?.length ?? 0) <= CALL_BYTES_MAX;
}

export function lineOf(
  id: number,
  key: string,
  { method, url, headers, body }: NodeRequest,
): string {
  const fields: Record<string, unknown> = {
    id,
    method: method.toLowerCase(),
    key,
    valueBase64: body?.toBase64(),
    contentType: headers?.["content-type"]?.toString(),
    context: headers?.["x-dynamo-context"],
  };
  const mark = url.indexOf("?");
  for (const [name, text] of mark === -1 ? [] : new URLSearchParams(url.slice(mark))) {
    // Numbers and booleans become JSON. Other text stays, for the node to refuse as in a URL.
    fields[name] = /^(0|[1-9]\d*|true|false)$/.test(text) ? JSON.parse(text) : text;
  }
  return `${JSON.stringify(fields)}\n`;
}

/**
 * Returns a function that takes a batch's answer in chunks of any size, and calls `onReply` for
 * each complete line. Lines without an id and a status are skipped.
 */
export function replyReader(
  onReply: (id: number, reply: Reply) => void,
): (piece: Uint8Array) => void {
  const decoder = new TextDecoder();
  let unfinished: Uint8Array[] = [];
  return (piece) => {
    const end = piece.lastIndexOf(NEWLINE);
    if (end === -1) {
      unfinished.push(piece);
      return;
    }
    const text = decoder.decode(joinedBytes([...unfinished, piece.subarray(0, end)]));
    unfinished = [piece.subarray(end + 1)];
    for (const line of text.split("\n")) {
      const fields = fieldsIn(line);
      const { id, status } = fields;
      if (typeof id === "number" && typeof status === "number") {
        onReply(id, replyOf(status, fields));
      }
    }
  };
}

function fieldsIn(line: string): Record<string, unknown> {
  try {
    return Object(JSON.parse(line));
  } catch {
    return {};
  }
}

function replyOf(status: number, line: Record<string, unknown>): Reply {
  const get = (name: string): string | null => {
    if (name === "content-type") {
      return status < 400 ? "application/json" : "application/problem+json";
    }
    return line[FIELDS_OF_HEADERS[name] ?? name]?.toString() ?? null;
  };
  return { status, headers: { get }, bytes: NO_BYTES, line };
}
