/**
 * The dashboard can start processes on this machine, so it must refuse requests from other sites.
 *
 * - DNS rebinding: if evil.example suddenly resolves to 127.0.0.1, its pages still send that name
 *   in `Host`. So `Host` must be a loopback name.
 * - Cross-site requests: browsers send `Origin` with each request that changes something. It must
 *   be this server, and `Sec-Fetch-Site` must not be `cross-site`. curl sends neither and is
 *   allowed.
 */
import { HostCheck } from "../nodes/http/access.ts";
import { indented, isPretty } from "../lib/node_api/http/pretty.ts";
import { ProblemError } from "../nodes/http/problems.ts";
import { define, type RouteContext } from "../server/define.ts";
import { SECURITY_HEADERS } from "../server/security_headers.ts";

/** The dashboard listens only on the loopback interface. */
const LISTENS_AT = "127.0.0.1";

const hosts = new HostCheck(LISTENS_AT);

function checkHostAndOrigin({ req, url, next }: RouteContext): Promise<Response> {
  const host = req.headers.get("Host") ?? url.host;
  if (!hosts.passes(host)) {
    throw new ProblemError(
      "forbidden",
      `Host must be localhost or a loopback address, with or without a port: it is '${host}'`,
    );
  }
  const changes = !["GET", "HEAD", "OPTIONS"].includes(req.method);
  const origin = req.headers.get("Origin");
  if (changes && origin !== null && origin !== `http://${host}`) {
    throw new ProblemError(
      "forbidden",
      `Origin must be http://${host} or left out: it is '${origin}'`,
    );
  }
  if (changes && req.headers.get("Sec-Fetch-Site") === "cross-site") {
    throw new ProblemError(
      "forbidden",
      "Sec-Fetch-Site must not be cross-site in a request that changes something",
    );
  }
  return next();
}

/**
 * Adds the security headers that the route has not set itself. Stored values set their own content
 * security policy, and assets their own caching.
 */
async function setSecurityHeaders({ next }: RouteContext): Promise<Response> {
  const response = await next();
  for (const [name, value] of Object.entries(SECURITY_HEADERS)) {
    if (!response.headers.has(name)) response.headers.set(name, value);
  }
  return response;
}

/** Indents the API's JSON if the URL has `?pretty`. */
async function indentJson({ url, next }: RouteContext): Promise<Response> {
  const response = await next();
  return isPretty(url.href) ? await indented(response) : response;
}

export const handler = define.middleware([indentJson, setSecurityHeaders, checkHostAndOrigin]);
