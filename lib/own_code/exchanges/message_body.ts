/** Reads the body of a request or an answer that the exchange log has recorded. */
import { KEPT_MAX } from "./exchange_log.ts";

/**
 * Returns the body as one line of text, or "" if it is empty or no text. It ends with "…" if only
 * its beginning was kept. Of an error page in HTML, as Express sends it, only the error is returned.
 */
export function bodyOf(message: string): string {
  const [, head = "", rest = ""] = /^([^]*?)\r\n\r\n([^]*)/.exec(message.slice(0, KEPT_MAX)) ?? [];
  const bytes = /^transfer-encoding: *chunked/im.test(head) ? joinChunks(rest) : rest;
  const body = new TextDecoder().decode(Uint8Array.from(bytes, (byte) => byte.charCodeAt(0)));
  if (/^content-encoding:/im.test(head) || /[\0\ufffd]/.test(body.slice(0, 100))) return "";
  const [, error] = /^<!DOCTYPE html>[^]*<pre>(.*?)</.exec(body) ?? [];
  const cut = message.length >= KEPT_MAX ? "…" : "";
  const text = error?.replace(/&#(\d+);/g, (_, code) => String.fromCharCode(code)) ?? body + cut;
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
