/**
 * Keeps requests to this machine away from the proxy of `HTTP_PROXY`, `HTTPS_PROXY` or `ALL_PROXY`.
 * Deno's `fetch` and its KV Connect client make no exception for loopback. The proxy could not reach our
 * nodes, and it would receive the cluster's secret. Calls between nodes never use a proxy (`rpc/http2`).
 */

/** Deno reads only the first of these that is set. Other programs prefer the second. */
const VARIABLES = ["NO_PROXY", "no_proxy"];
/** A connection to a wildcard address also stays on this machine. */
const LOOPBACK = ["localhost", "127.0.0.0/8", "::1", "0.0.0.0", "::"];

/**
 * Adds loopback to `NO_PROXY`, for this process and those that it starts. Call it before the first
 * `fetch`, because Deno reads the variable only then. Does nothing in a process that may not use its
 * environment: a launcher's node has inherited the variable.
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
