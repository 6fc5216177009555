/**
 * Serves a node's REST API: dispatches every HTTP request to its route. Requests for keys and peers'
 * calls, which are by far the most frequent, are dispatched directly. Hono routes the others.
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
import { BatchRoom } from "../../lib/node_api/http/batch_runs.ts";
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
  /** If given, `/kv` requires it or the second one. */
  readonly kvToken?: string | null;
  readonly secondKvToken?: string | null;
}

export interface RestOptions extends Accepted, Pick<RouteOptions, "certificates"> {
  /** The address that the server listens on. */
  readonly host: string;
  readonly allowOrigins?: readonly string[];
  /** Whether clients may list keys. With the cluster's secret they always may. */
  readonly listKeys?: boolean;
  /** Called with internal errors. */
  readonly onError?: (error: unknown, requestId?: string) => void;
  /** Gets a line for each request, if the level is `debug`. */
  readonly log?: NodeLog;
}

export interface Rest {
  /** Answers any request; never throws. */
  readonly fetch: (request: Request) => Promise<Response>;
  readonly routes: readonly ApiRoute[];
  /** A batch goes on after `fetch` has returned the beginning of its answer. */
  readonly batches: Pick<BatchRoom, "open">;
  /** When a client last asked for keys, served or not, in ms of `performance.now()`. */
  readonly lastClientMs: () => number;
  /** Accepts these from now on, and ends the streams that others have opened. */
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
  const batches = new BatchRoom(() => service.replica.requestsLimit);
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
        // The refusals of a node that starts or stops are no outage: clients turn to the others.
        isCounted = isForKeys && service.whyNoExport() === null;
        response = hosts.refuse(target.authority) ?? refuseIfClosed(service) ??
          await handle(request, target);
      } catch (error) {
        response = responseOf(failureOf(error, ["GET", "HEAD"].includes(request.method), id));
      }
      // A batch that is served counts line by line.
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

/** Connections outlast the node's store, which no route could work without. */
function refuseIfClosed({ isClosed }: NodeService): Response | null {
  return isClosed ? problem("not-ready", "the node is stopping") : null;
}

function isBatch({ method }: Request, { path }: Target): boolean {
  return path === BATCH_PATH && method === "POST";
}

/** The answer to an error caused by the request or by the disk; null for an internal error. */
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
  /** Null if `/kv` is open. */
  readonly clients: BearerCheck | null;
  /** Where `/kv` needs a token, the names of keys need that token or the secret. */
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
    // The secret opens only the listing.
    if (request.method !== "GET" && request.method !== "HEAD") return batch(request, target);
    const hasSecret = peers.passes(request.headers.get("authorization"));
    return (hasSecret ? listOrBatch : listForClients)(request, target);
  };
}

/** An application may rely on nobody guessing its keys, as with session ids. So listing is off by default. */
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
    const notReady = service.whyNotReady() ?? gate.whyClosed;
    if (notReady !== null) return problem("not-ready", notReady);
    const answer = inner(request, target);
    if (!gate.isProvisional || request.method !== "GET") return answer;
    // This very read may be the first call that reaches a member with a token.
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

/** Refuses a request without the cluster's secret; null if it has it. */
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
  // Before the routes, and also for unknown paths: without the secret nobody learns which paths exist.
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
    // Answered here, so that an answer to HEAD gets its length.
    const refused = refusalOf(error);
    if (refused === null) throw error;
    return responseOf(refused);
  });
  return app;
}

/** The paths that need the secret because this route does: all with the same first segment. */
function patternOf({ path }: ApiRoute): string {
  const [, first, ...rest] = path.split("/");
  return rest.length === 0 ? `/${first}` : `/${first}/*`;
}
