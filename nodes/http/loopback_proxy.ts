/**
 * Keeps requests to this machine from going through `HTTP_PROXY`, `HTTPS_PROXY` or `ALL_PROXY`.
 *
 * Deno's `fetch` and its KV Connect client make no exception for loopback. The proxy could not
 * reach local nodes, and it would receive the cluster's secret. Calls between nodes (`rpc/http2`)
 * never use a proxy.
 */

/** Both spellings are set: Deno prefers `NO_PROXY`, and other programs prefer `no_proxy`. */
const VARIABLES = ["NO_PROXY", "no_proxy"];
/** The hosts that bypass the proxy. Wildcard addresses are included, as they reach this machine. */
const LOOPBACK = ["localhost", "127.0.0.0/8", "::1", "0.0.0.0", "::"];

/**
 * Adds loopback to `NO_PROXY`, for this process and its children. Call this before the first
 * `fetch`, because Deno reads the variable only then. Does nothing without permission for the
 * environment, as in a launcher's node, which has already inherited the variable.
 */
export function bypassProxyForLoopback(): void {
  const isAllowed = (variable: string) =>
    Deno.permissions.querySync({ name: "env", variable }).state === "granted";
  if (!VARIABLES.every(isAllowed)) return;
  const given = VARIABLES.flatMap((variable) => Deno.env.get(variable)?.split(",") ?? []);
  const hosts = new Set([...given.map((host) => host.trim()), ...LOOPBACK]);
  hosts.delete("");
  for (const variable of VARIABLES) Deno.env.set(variable, [...hosts].join());
}
