/**
 * Decides which web pages may send requests to a node or to the dashboard.
 *
 * DNS rebinding lets another site's page reach a server on loopback under that site's own host
 * name. So for such a server, the Host header must name loopback, or the host of the node's own
 * URL, which a proxy in front of the node passes on. Pages of other origins can read a node's
 * responses only if `--allow-origin` lists their origin (CORS). Otherwise, browsers hide the
 * responses from the page and do not send its puts.
 */
import { problem } from "./problems.ts";

const LOOPBACK = /^(localhost|127\.\d{1,3}\.\d{1,3}\.\d{1,3}|\[::1\])$/;

export function isLoopback(host: string): boolean {
  return LOOPBACK.test(host) || host === "::1";
}

/** Checks a request's Host header (`host[:port]`), to protect against DNS rebinding. */
export class HostCheck {
  /** The loopback host that the server listens on. Null for other hosts, where any name passes. */
  private readonly listenHost: string | null;
  /** A cache of the Host values that have passed. Most requests use the same few. */
  private readonly passed = new Set<string>();

  /** `ownUrl` returns the server's public URL, whose host name is also accepted. */
  constructor(listenHost: string, private readonly ownUrl?: () => string) {
    this.listenHost = isLoopback(listenHost) ? listenHost : null;
  }

  passes(authority: string): boolean {
    if (this.listenHost === null || this.passed.has(authority)) return true;
    const host = /^(.*?)(:\d{1,5})?$/.exec(authority)?.[1]?.toLowerCase() ?? "";
    if (!LOOPBACK.test(host) && host !== this.listenHost && host !== this.ownHost) return false;
    if (this.passed.size < 100) this.passed.add(authority);
    return true;
  }

  private get ownHost(): string | undefined {
    return this.ownUrl && URL.parse(this.ownUrl())?.hostname;
  }

  /** Returns a 403 response if the request's Host is not allowed, and otherwise null. */
  refuse(authority: string): Response | null {
    if (this.passes(authority)) return null;
    return problem(
      "forbidden-host",
      "Host must be localhost, a loopback address or the host of the node's URL, as this node " +
        `listens on loopback: it is '${authority.slice(0, 100)}'`,
    );
  }
}

/**
 * Tracks endless responses with the credential that opened each, so that they can be ended when
 * that credential is revoked.
 */
export class OpenStreams {
  private readonly authorizations = new Map<() => void, string | null>();

  /** Registers a stream that `end` can stop. Returns a function that unregisters it. */
  add(authorization: string | null, end: () => void): () => void {
    this.authorizations.set(end, authorization);
    return () => this.authorizations.delete(end);
  }

  endUnless(passes: (authorization: string | null) => boolean): void {
    for (const [end, authorization] of this.authorizations) {
      if (passes(authorization)) continue;
      this.authorizations.delete(end);
      end();
    }
  }
}

const METHODS = "GET, HEAD, PUT, POST, DELETE, OPTIONS";
const REQUEST_HEADERS =
  "content-type, x-dynamo-context, accept, if-none-match, authorization, x-request-id";
const EXPOSED_HEADERS =
  "x-dynamo-context, x-dynamo-siblings, x-dynamo-mode, etag, retry-after, x-request-id";
const PREFLIGHT_SECONDS = "600";

/** Cross-origin access for the origins that were listed when the node was started. */
export class Cors {
  private readonly allowed: ReadonlySet<string>;

  /** `origins` lists the allowed origins, such as `http://localhost:8000`. */
  constructor(origins: readonly string[]) {
    this.allowed = new Set(origins);
  }

  get isOff(): boolean {
    return this.allowed.size === 0;
  }

  /** Answers a CORS preflight from an allowed origin. Returns null for any other request. */
  preflight(request: Request): Response | null {
    const origin = this.originOf(request);
    if (origin === null || request.method !== "OPTIONS") return null;
    return new Response(null, {
      status: 204,
      headers: {
        "access-control-allow-origin": origin,
        "access-control-allow-methods": METHODS,
        "access-control-allow-headers": REQUEST_HEADERS,
        "access-control-max-age": PREFLIGHT_SECONDS,
        "vary": "origin",
      },
    });
  }

  /** Adds the headers that let an allowed origin read the response. */
  mark(request: Request, response: Response): Response {
    const origin = this.originOf(request);
    if (origin === null) return response;
    response.headers.set("access-control-allow-origin", origin);
    response.headers.set("access-control-expose-headers", EXPOSED_HEADERS);
    response.headers.append("vary", "origin");
    return response;
  }

  private originOf(request: Request): string | null {
    const origin = request.headers.get("origin");
    return origin !== null && this.allowed.has(origin) ? origin : null;
  }
}
