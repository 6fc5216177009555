/**
 * Sends the requests to an attached cluster, and decides which of them carry the secret and which
 * the token.
 */
import { type Trust, trustingFetch } from "../../cluster/client/trust.ts";

export interface Credentials extends Trust {
  readonly secret: string;
  /** The token for `/kv`; undefined if none was given. */
  readonly token: string | undefined;
}

/**
 * The secret is sent only with a GET of these paths, so that no request that a page makes up can
 * use it.
 */
const WATCHED_PATHS = [
  "/status",
  "/events",
  "/latencies",
  "/ring",
  "/anti-entropy/trees",
  "/membership/transfers",
];

/**
 * Returns a `fetch` that adds the secret or the token, follows no redirect and uses no proxy.
 * `onRefused` is called when a node refuses the secret.
 */
export function attachedFetch(
  { secret, token, ...trust }: Credentials,
  onRefused: (origin: string) => void,
): typeof fetch {
  const send = trustingFetch(trust);
  return async (input, init = {}) => {
    const url = new URL(String(input));
    const isWatching = (init.method ?? "GET") === "GET" && WATCHED_PATHS.includes(url.pathname);
    const bearer = isWatching ? secret : token;
    const headers = new Headers(init.headers);
    if (bearer !== undefined) headers.set("authorization", `Bearer ${bearer}`);
    const response = await send(url.href, { ...init, headers });
    if (isWatching && response.status === 401) onRefused(url.origin);
    return response;
  };
}
