/** The requests to an attached cluster, and which of them carry the secret or the token. */
import { type Trust, trustingFetch } from "../../cluster/client/trust.ts";

export interface Credentials extends Trust {
  readonly secret: string;
  /** The token of `/kv`. */
  readonly token: string | undefined;
}

/** Only these reads get the secret, so that no request which a page makes up can borrow it. */
const WATCHED_PATHS = [
  "/status",
  "/events",
  "/latencies",
  "/ring",
  "/anti-entropy/trees",
  "/membership/transfers",
];

/** It follows no redirect and uses no proxy. `onRefused` is called when a node refuses the secret. */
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
