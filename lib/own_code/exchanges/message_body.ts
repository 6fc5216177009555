/** Reads the body of a request or an answer that the exchange log has recorded. */
import { KEPT_MAX } from "./exchange_log.ts";

/** The entities that Express writes in an error page. */
const ENTITIES: Record<string, string> = { amp: "&", lt: "<", gt: ">", quot: '"', "#39": "'" };

/**
 * Returns the body as one line of text, or "" if it is empty or no text. It ends with "…" if only
 * its beginning was kept. Of an error page in HTML, as Express sends it, only the error is returned.
 */
export function bodyOf(message: string): string {
  const [, head = "", rest = ""] = /^([^]*?)\r\n\r\n([^]*)/.exec(message.slice(0, KEPT_MAX)) ?? [];
  const content = /^transfer-encoding: *chunked/im.test(head) ? joinChunks(rest) : rest;
  const bytes = Uint8Array.from(content, (byte) => byte.charCodeAt(0));
  // As a stream, the decoder leaves out a character that has been cut in two.
  const body = new TextDecoder("utf-8", { ignoreBOM: true }).decode(bytes, { stream: true });
  if (/^content-encoding:/im.test(head) || /[\0\ufffd]/.test(body.slice(0, 100))) return "";
  const [, error] = /^<!DOCTYPE html>[^]*<pre>(.*?)</.exec(body) ?? [];
  const cut = message.length >= KEPT_MAX ? "…" : "";
  const text = error?.replace(/&(#?\w+);/g, (entity, name) => ENTITIES[name] ?? entity) ??
    body + cut;
  return text.replace(/\s+/g, " ").trim();
}

/** Each chunk is a line with its size in hexadecimal digits, then its bytes, and a line end. */
function joinChunks(chunks: string): string {
  const [line, digits = "0"] = /^([\da-f]+).*\r\n/i.exec(chunks) ?? [""];
  const end = line.length + parseInt(digits, 16);
  return end === line.length
    ? ""
    : chunks.slice(line.length, end) + joinChunks(chunks.slice(end + 2));
}
