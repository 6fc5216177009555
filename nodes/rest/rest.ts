/**
 * Serves a node's REST API: dispatches every HTTP request to its route. Requests for keys and
 * peers' calls, which are by far the most frequent, are dispatched directly. Hono routes the
 * others.
 */
import { Hono } from "hono";
import { ConfigError } from "../../lib/dynamo/types/config.ts";
import type { NodeService } from "../host/node_service.ts";
import { Cors, HostCheck } from "../http/access.ts";
import { allowOf, wrongMethod } from "../../lib/node_api/http/allow.ts";
import { BATCH_PATH } from "../../lib/node_api/batch_limits.ts";
import {
  CACHE_CONTROL,
  documentAnswer,
  type HttpAnswer,
  problemAnswer,
  responseOf,
} from "../../lib/node_api/http/answers.ts";
import { BatchLimiter } from "../../lib/node_api/http/batch_runs.ts";
import { headOf, measureHead, serveApp } from "../http/head.ts";
import { indented, isPretty } from "../../lib/node_api/http/pretty.ts";
import { problem, ProblemError } from "../http/problems.ts";
import { isLogged, type NodeLog } from "../system/log.ts";
import { BearerCheck } from "../system/secret.ts";
import { RPC_PATH } from "../rpc/messages.ts";
import { StorageError } from "../storage/storage.ts";
import type { ApiRoute, Handler } from "./api_route.ts";
import { apiRoutes, type RouteOptions } from "./api_routes.ts";
import { TokenError } from "../codec/context_token.ts";
import { keyOf, KV_PREFIX } from "../../lib/node_api/http/key_requests.ts";
import { LIST_PATH } from "../../lib/node_api/http/listing.ts";
import { answerLogger, REQUEST_ID_HEADER, requestIdOf } from "./request_id.ts";
import { type Target, TargetError, targetOf } from "../../lib/node_api/http/request_target.ts";

interface Accepted {
  readonly secret: string | null;
  readonly secondSecret?: string | null;
  /** The clients' token. If it is set, `/kv` requires this token or `secondKvToken`. */
  readonly kvToken?: string | null;
  readonly secondKvToken?: string | null;
}

export interface RestOptions extends Accepted, Pick<RouteOptions, "certificates"> {
  /** The address that the server listens on. */
  readonly host: string;
  readonly allowOrigins?: readonly string[];
  /** True if clients may list keys. A caller with the cluster's secret always may. */
  readonly listKeys?: boolean;
  /** Is called with each unexpected error that a request causes. */
  readonly onError?: (error: unknown, requestId?: string) => void;
  /** The log that gets one line per request, if the log level is `debug`. */
  readonly log?: NodeLog;
}

export interface Rest {
  /** Answers any HTTP request. Errors become error responses, so this never rejects. */
  readonly fetch: (request: Request) => Promise<Response>;
  readonly routes: readonly ApiRoute[];
  /** Counts the open batches, which keep running after `fetch` has returned their response. */
  readonly batches: Pick<BatchLimiter, "open">;
  /**
   * Returns the `performance.now()` of the last request to `/kv/{key}` or batch, even a refused
   * one. Listings do not count.
   */
  readonly lastClientMs: () => number;
  /** Replaces the accepted credentials, and ends the streams that revoked ones have opened. */
  readonly accept: (accepted: Accepted) => void;
}

export function createRest(service: NodeService, options: RestOptions): Rest {
  const credentials = credentialsOf(options, service);
  const { accept, maySeeKeys } = credentials;
  const failureOf = (error: unknown, isRead: boolean, requestId?: string): HttpAnswer => {
    const refused = refusalOf(error);
    if (refused !== null) return refused;
    options.onError?.(error, requestId);
    const detail = "the node had an internal error; see its log";
    return problemAnswer("internal", detail, { definite: isRead });
  };
  const batches = new BatchLimiter(() => service.replica.requestsLimit);
  const routes = apiRoutes(service, { ...options, maySeeKeys, batches, failureOf });
  const hosts = new HostCheck(options.host, () => service.self.url);
  const cors = new Cors(options.allowOrigins ?? []);
  const handle = dispatcher(routes, service, credentials, options.listKeys === true);
  const log = isLogged("debug") ? options.log : undefined;
  let lastClientMs = -Infinity;
  const fetch = async (request: Request) => {
    const id = requestIdOf(request);
    const logAnswer = log && answerLogger(log, request, id);
    let response = cors.isOff ? null : cors.preflight(request);
    if (response === null) {
      let isCounted = false;
      let hasLines = false;
      try {
        const target = targetOf(request.url);
        hasLines = isBatch(request, target);
        const isForKeys = hasLines || target.path.startsWith(KV_PREFIX);
        if (isForKeys) lastClientMs = performance.now();
        // Metrics skip refusals during a start or stop. Clients fail over, so they are no outage.
        isCounted = isForKeys && service.readiness.whyRefused("exports") === null;
        response = hosts.refuse(target.authority) ?? refuseIfClosed(service) ??
          await handle(request, target);
      } catch (error) {
        response = responseOf(failureOf(error, ["GET", "HEAD"].includes(request.method), id));
      }
      // The metrics count an accepted batch line by line, not as one request.
      if (hasLines && response.ok) isCounted = false;
      if (isCounted) service.meter.responded(request.method, response.status);
      if (isPretty(request.url)) response = await indented(response);
      if (!cors.isOff) cors.mark(request, response);
    }
    response.headers.append("cache-control", CACHE_CONTROL);
    response.headers.append(REQUEST_ID_HEADER, id);
    if (logAnswer) await logAnswer(response);
    return response;
  };
  return { routes, accept, fetch, batches, lastClientMs: () => lastClientMs };
}

/** Refuses a request once the node has begun to close its store. Connections may still be open. */
function refuseIfClosed({ isClosed }: NodeService): Response | null {
  return isClosed ? problem("not-ready", "the node is stopping") : null;
}

function isBatch({ method }: Request, { path }: Target): boolean {
  return path === BATCH_PATH && method === "POST";
}

/**
 * Returns the answer for an error caused by the request or the disk, or null for an internal one.
 */
function refusalOf(error: unknown): HttpAnswer | null {
  if (
    error instanceof TargetError || error instanceof TokenError || error instanceof ConfigError
  ) {
    return problemAnswer("invalid", error.message);
  }
  if (error instanceof ProblemError) return documentAnswer(error.problem, {});
  return error instanceof StorageError ? problemAnswer("storage-failed", error.message) : null;
}

interface Credentials {
  readonly peers: BearerCheck;
  /** Checks the clients' token. Null if `/kv` needs no token. */
  readonly clients: BearerCheck | null;
  /** True if a request may see key names. If `/kv` has a token, it needs that or the secret. */
  readonly maySeeKeys: (request: Request) => boolean;
  readonly accept: Rest["accept"];
}

function credentialsOf(first: Accepted, { rpc, events, gate }: NodeService): Credentials {
  const peers = new BearerCheck();
  const clients = first.kvToken ? new BearerCheck() : null;
  const opensKeys = (authorization: string | null) =>
    (clients?.passes(authorization) ?? gate.whyClosed === null) || peers.passes(authorization);
  gate.onWithheld = () => events.streams.endUnless(opensKeys);
  const accept = ({ secret, secondSecret, kvToken, secondKvToken }: Accepted) => {
    peers.accept(secret, secondSecret);
    clients?.accept(kvToken, secondKvToken);
    rpc.streams.endUnless((authorization) => peers.passes(authorization));
    events.streams.endUnless(opensKeys);
  };
  accept(first);
  const maySeeKeys = ({ headers }: Request) => opensKeys(headers.get("authorization"));
  return { peers, clients, maySeeKeys, accept };
}

function dispatcher(
  routes: readonly ApiRoute[],
  service: NodeService,
  { peers, clients, maySeeKeys }: Credentials,
  listsKeys: boolean,
): Handler {
  const ofKeys = routes.filter(({ path }) => path.startsWith(KV_PREFIX));
  const ofPeers = routes.filter(({ path }) => path === RPC_PATH);
  const ofManyKeys = routes.filter(({ path }) => path === LIST_PATH);
  const others = routes.filter((route) => ![...ofKeys, ...ofPeers, ...ofManyKeys].includes(route));
  const listOrBatch = byMethod(ofManyKeys);
  const batch = forClients(listOrBatch, service, clients);
  const listForClients = forClients(listsKeys ? listOrBatch : refuseListing, service, clients);
  const kv = forClients(byMethod(ofKeys, keyOf), service, clients);
  const rpc = byMethod(ofPeers.map((route) => forPeers(route, peers)));
  const app = createApp(others.map((route) => forReadersOfKeys(route, maySeeKeys)), peers);
  return (request, target) => {
    if (target.path.startsWith(KV_PREFIX)) return kv(request, target);
    if (target.path === RPC_PATH) return rpc(request, target);
    if (target.path !== LIST_PATH) return serveApp(app, request);
    // On `/kv`, the cluster's secret allows only listing. A batch needs the clients' token, if the
    // node has one.
    if (request.method !== "GET" && request.method !== "HEAD") return batch(request, target);
    const hasSecret = peers.passes(request.headers.get("authorization"));
    return (hasSecret ? listOrBatch : listForClients)(request, target);
  };
}

/** Refuses a listing. That is the default, because keys such as session ids may be secrets. */
function refuseListing(): Response {
  return problem(
    "listing-not-allowed",
    "this node lists keys only if it is started with --list-keys, or for 'Authorization: Bearer' " +
      "with the cluster's secret",
  );
}

/**
 * Dispatches the requests of one path by method. `read` throws if the path is malformed, which is
 * reported before a wrong method.
 */
function byMethod(routes: readonly ApiRoute[], read?: (target: Target) => string): Handler {
  const handlers = new Map<string, Handler>();
  for (const { method, handle } of routes) {
    handlers.set(method, handle);
    if (method !== "GET") continue;
    handlers.set("HEAD", async (request, target) => await headOf(await handle(request, target)));
  }
  return (request, target) => {
    const { method } = request;
    const handle = handlers.get(method);
    if (handle !== undefined) return handle(request, target);
    read?.(target);
    return methodNotAllowed(method, routes);
  };
}

function methodNotAllowed(method: string, routes: readonly Pick<ApiRoute, "method">[]): Response {
  const allow = allowOf(routes.map((route) => route.method));
  return problem("method-not-allowed", wrongMethod(method, allow), {}, { allow });
}

function forClients(inner: Handler, service: NodeService, clients: BearerCheck | null): Handler {
  return (request, target) => {
    if (clients !== null && !clients.passes(request.headers.get("authorization"))) {
      return unauthorized("/kv needs 'Authorization: Bearer' with the clients' token");
    }
    const { gate } = service;
    const notReady = service.readiness.whyRefused("keys");
    if (notReady !== null) return problem("not-ready", notReady);
    const answer = inner(request, target);
    if (!gate.isProvisional || request.method !== "GET") return answer;
    // Check the gate again after the read. The read itself may be the first call to reach a member
    // that requires a token, and its result must then be withheld.
    return Promise.resolve(answer)
      .then((found) => gate.whyClosed === null ? found : problem("not-ready", gate.whyClosed));
  };
}

function forReadersOfKeys(route: ApiRoute, maySeeKeys: Credentials["maySeeKeys"]): ApiRoute {
  if (route.access !== "clients") return route;
  const detail =
    `${route.path} names keys, so it needs 'Authorization: Bearer' with the clients' token or the ` +
    "cluster's secret";
  const handle: Handler = (request, target) =>
    maySeeKeys(request) ? route.handle(request, target) : unauthorized(detail);
  return { ...route, handle };
}

function forPeers(route: ApiRoute, peers: BearerCheck): ApiRoute {
  const handle: Handler = (request, target) =>
    refuseOthers(request, peers, route.path) ?? route.handle(request, target);
  return { ...route, handle };
}

/** Returns a 401 response unless the request has the cluster's secret, in which case null. */
function refuseOthers(request: Request, peers: BearerCheck, path: string): Response | null {
  return peers.passes(request.headers.get("authorization"))
    ? null
    : unauthorized(`${path} needs 'Authorization: Bearer' with the cluster's secret`);
}

function unauthorized(detail: string): Response {
  return problem("unauthorized", detail, {}, { "www-authenticate": 'Bearer realm="dynamo"' });
}

function createApp(routes: readonly ApiRoute[], peers: BearerCheck): Hono {
  const app = new Hono();
  app.use(measureHead);
  app.get("/", (c) => c.redirect("/docs"));
  // Check the secret before routing, so that below a prefix such as `/debug`, a caller without the
  // secret gets 401 even for an unknown path or a wrong method.
  for (
    const pattern of new Set(routes.filter(({ access }) => access === "secret").map(patternOf))
  ) {
    const path = pattern.replace("/*", "");
    app.use(pattern, async (c, next) => refuseOthers(c.req.raw, peers, path) ?? await next());
  }
  for (const { method, path, handle } of routes) {
    app.on(method, path.replace("{key}", "*"), (c) => handle(c.req.raw, targetOf(c.req.url)));
  }
  for (const [path, ofPath] of Map.groupBy(routes, ({ path }) => path)) {
    app.all(path.replace("{key}", "*"), (c) => methodNotAllowed(c.req.method, ofPath));
  }
  app.all("/", (c) => methodNotAllowed(c.req.method, [{ method: "GET" }]));
  app.notFound((c) => problem("not-found", `there is nothing at ${c.req.method} ${c.req.path}`));
  app.onError((error) => {
    // Answer inside Hono, so that `measureHead` still sets the length of an answer to HEAD.
    const refused = refusalOf(error);
    if (refused === null) throw error;
    return responseOf(refused);
  });
  return app;
}

/** Returns the pattern of the paths that a secret route protects: all with its first segment. */
function patternOf({ path }: ApiRoute): string {
  const [, first, ...rest] = path.split("/");
  return rest.length === 0 ? `/${first}` : `/${first}/*`;
}
