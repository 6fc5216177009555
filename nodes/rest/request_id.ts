/** The id of a request, by which a client finds the lines about it in a node's log. */
import { RPC_PATH } from "../rpc/messages.ts";
import type { NodeLog } from "../system/log.ts";

export const REQUEST_ID_HEADER = "x-request-id";
/** Enough for UUIDs, base64 and the ids of proxies. Without spaces and quotes, it cannot mislead. */
const HARMLESS = /^[\w.:/+=@-]{1,128}$/;

/** A counter is cheaper than a UUID, and keeps answers short. The prefix tells processes apart. */
const PREFIX = crypto.getRandomValues(new Uint8Array(4)).toHex();
let count = 0;

/** The client's own id if it is harmless, otherwise a new one. */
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
    // A stored value may have the type of a problem too, but not the status.
    const isProblem = status >= 400 && body !== null &&
      headers.get("content-type") === "application/problem+json";
    const why = isProblem ? `: ${(await response.clone().json()).detail}` : "";
    const fields = { event: "request", requestId, method, path, status, tookMs } as const;
    log.debug(`${method} ${path} ${status} in ${tookMs} ms${why}`, fields);
  };
}
