/** Gives each request an id, by which a client can find the request's lines in the node's log. */
import { RPC_PATH } from "../rpc/messages.ts";
import type { NodeLog } from "../system/log.ts";

export const REQUEST_ID_HEADER = "x-request-id";
/**
 * The ids accepted from clients: UUIDs, base64 and the like, but nothing to forge a log line with.
 */
const HARMLESS = /^[\w.:/+=@-]{1,128}$/;

/** The random prefix of this process's ids. A counter follows, which is cheaper than a UUID. */
const PREFIX = crypto.getRandomValues(new Uint8Array(4)).toHex();
let count = 0;

/** Returns the client's own request id if it is safe to log, and otherwise a new one. */
export function requestIdOf({ headers }: Request): string {
  const given = headers.get(REQUEST_ID_HEADER);
  return given !== null && HARMLESS.test(given) ? given : `${PREFIX}-${++count}`;
}

/** Returns the function that logs the answer to a request that has just arrived. */
export function answerLogger(
  log: Pick<NodeLog, "debug">,
  { method, url }: Request,
  requestId: string,
): (response: Response) => Promise<void> {
  const startedAtMs = performance.now();
  const path = URL.parse(url)?.pathname ?? "";
  return async (response) => {
    const { status, headers, body } = response;
    if (path === RPC_PATH && status < 400) return;
    const tookMs = Number((performance.now() - startedAtMs).toFixed(1));
    // Check the status too, because a stored value may have a problem's content type.
    const isProblem = status >= 400 && body !== null &&
      headers.get("content-type") === "application/problem+json";
    const why = isProblem ? `: ${(await response.clone().json()).detail}` : "";
    const fields = { event: "request", requestId, method, path, status, tookMs } as const;
    log.debug(`${method} ${path} ${status} in ${tookMs} ms${why}`, fields);
  };
}
