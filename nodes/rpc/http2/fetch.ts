/**
 * Makes a request with a JSON answer, over the same kind of connection as the calls between nodes.
 * Unlike `fetch`, it trusts the same certificates as those calls, and never sends the secret
 * through a proxy.
 */
import { Buffer } from "node:buffer";
import { Http2Error, Http2Request } from "./request.ts";

/**
 * The limit on an answer. The largest one, a plan that lists every moving range, is far smaller.
 */
const ANSWER_BYTES_MAX = 64 * 1_048_576;

/**
 * Makes a request as `fetch` would. `ca` has PEM certificates to trust in addition to the system's.
 */
export async function fetchFromNode(
  url: string,
  { method = "GET", headers, body, signal }: RequestInit,
  ca: string | undefined,
): Promise<Response> {
  const bytes = await new Response(body).bytes();
  signal?.throwIfAborted();
  const { promise: ended, resolve, reject } = Promise.withResolvers<void>();
  const pieces: Uint8Array[] = [];
  let answerBytes = 0;
  let status = 0;
  let type = "";
  const options = { url: new URL(url), method, ca, headers: new Map(new Headers(headers)) };
  const request: Http2Request = new Http2Request(options, {
    onOpen: () => {
      if (bytes.length > 0) request.write([bytes]);
      request.endBody();
    },
    onDrain: () => {},
    onResponse: (given, headers) => {
      status = given;
      type = headers.get("content-type") ?? "";
    },
    onData: (data) => {
      answerBytes += data.length;
      if (answerBytes > ANSWER_BYTES_MAX) {
        throw new Http2Error(`it has more than ${ANSWER_BYTES_MAX} bytes`);
      }
      pieces.push(data);
    },
    onGoAway: () => {},
    onEnd: (error) => error === null ? resolve() : reject(error),
  });
  const abort = () => reject(signal?.reason);
  signal?.addEventListener("abort", abort);
  try {
    await ended;
  } finally {
    signal?.removeEventListener("abort", abort);
    request.close();
  }
  const answer = answerBytes === 0 ? null : Buffer.concat(pieces);
  return new Response(answer, { status, headers: { "content-type": type } });
}
