/** The table of all routes of a node's REST API. */
import type { CertificateEnd } from "../host/metrics.ts";
import type { NodeService } from "../host/node_service.ts";
import { nodeStatus } from "../host/node_status.ts";
import { jsonAnswer } from "../http/json_answer.ts";
import { onDemand, SHORTAGE } from "../http/on_demand.ts";
import { problem } from "../http/problems.ts";
import { METHOD_NAMES } from "../rpc/message_guards.ts";
import { acceptLossRoutes } from "./accept_loss.ts";
import { antiEntropyRoutes } from "./anti_entropy.ts";
import { type ApiRoute, routesIn, type RouteTable } from "./api_route.ts";
import { backupRoutes } from "./backup.ts";
import { debugRoutes } from "./debug.ts";
import { faultRoutes, ifFaultsAllowed } from "./faults.ts";
import { healthRoutes } from "./health.ts";
import { type JsonRoutes, jsonServer } from "./json_route.ts";
import { type BatchOptions, batchRoutes } from "./batch.ts";
import { KvHandlers, kvRoutes } from "./kv.ts";
import { listingRoutes } from "./listing.ts";
import { membershipRoutes } from "./membership.ts";
import { ringRoutes } from "./ring.ts";

export interface RouteOptions extends BatchOptions {
  /** The address that the server listens on. */
  readonly host: string;
  /** Returns true if the request's credentials allow its answer to contain the names of keys. */
  readonly maySeeKeys: (request: Request) => boolean;
  /** Returns the TLS certificates in use, whose expiry dates `/metrics` reports. */
  readonly certificates?: () => readonly CertificateEnd[];
}

export function apiRoutes(service: NodeService, options: RouteOptions): readonly ApiRoute[] {
  const json = jsonServer(service, options.host);
  const kv = new KvHandlers(service);
  const routes: readonly ApiRoute[] = routesIn({
    ...kvRoutes(service, kv),
    ...listingRoutes(service),
    ...batchRoutes(service, kv, options),
    ...json(ringRoutes(service)),
    ...json(stateRoutes(service, options)),
    ...eventRoutes(service),
    ...json(healthRoutes(service)),
    ...descriptionRoutes(service, options, () => routes),
    ...json(debugRoutes(service)),
    ...json(antiEntropyRoutes(service)),
    ...json(membershipRoutes(service)),
    ...json(acceptLossRoutes(service)),
    ...json(backupRoutes(service)),
    ...ifFaultsAllowed(service, json(faultRoutes(service))),
    ...rpcRoutes(service),
  });
  return routes;
}

function stateRoutes(service: NodeService, { maySeeKeys }: RouteOptions): JsonRoutes {
  return {
    "GET /status": {
      access: "open",
      summary: "The node's state",
      description:
        "If the node has a token for `/kv`, the warnings name keys only for a request with that token " +
        "or the cluster's secret.",
      answers: { 200: "The node's current state" },
      handle: ({ request }) => nodeStatus(service, maySeeKeys(request)),
    },
    "GET /latencies": {
      access: "open",
      summary: "How long clients waited for this node's answers since its process started",
      description:
        "Counts in fixed buckets. The difference of two answers covers the time between them, and sums " +
        "over nodes give the percentiles of a cluster.",
      answers: { 200: "The latencies" },
      handle: () => service.meter.latencies,
    },
  };
}

function eventRoutes(service: NodeService): RouteTable {
  return {
    "GET /events": {
      access: "clients",
      summary: "Protocol events, as server-sent events",
      description:
        "`event` is the type of the event. `data` is its JSON: `node` observed it, `at` is the time (ms " +
        "since 1970), and `peer`, if present, is another node involved. A slow reader loses events; " +
        "then an event `dropped` says how many. Events name keys: if the node has a token for `/kv`, " +
        "they need that token or the cluster's secret. The event `loss-accepted` has `ranges`: how " +
        "many ranges, lost or in doubt, an operator has given up at this node.",
      answers: {
        200: {
          description: "A stream without an end",
          type: "text/event-stream",
          schema: "Text",
        },
        503: "Too many streams are open",
      },
      handle: ({ headers }) =>
        service.events.open(headers.get("authorization")) ??
          problem("overloaded", "too many streams of /events are open; try again later"),
    },
  };
}

/**
 * Returns `/metrics`, `/openapi.json` and `/docs`. They are rarely used, so they load on demand.
 */
function descriptionRoutes(
  service: NodeService,
  { host, certificates }: RouteOptions,
  routes: () => readonly ApiRoute[],
): RouteTable {
  const metrics = onDemand(host, () => import("../host/metrics.ts"));
  const openApi = onDemand(host, () => import("./openapi.ts"));
  const docsPage = onDemand(host, () => import("./docs_page.ts"));
  const describe = async () => {
    const { describeApi } = await openApi();
    return describeApi(routes(), service.self.url);
  };
  return {
    "GET /metrics": {
      access: "open",
      summary: "Metrics for Prometheus",
      answers: {
        200: { description: "Prometheus' text format", type: "text/plain", schema: "Text" },
        503: SHORTAGE,
      },
      handle: async () => {
        const { renderMetrics } = await metrics();
        const { contentType, text } = await renderMetrics(service, certificates?.() ?? []);
        return new Response(text, { headers: { "content-type": contentType } });
      },
    },
    "GET /openapi.json": {
      access: "open",
      summary: "The description of this API",
      answers: { 200: "OpenAPI 3.1", 503: SHORTAGE },
      handle: async () => jsonAnswer(await describe()),
    },
    "GET /docs": {
      access: "open",
      summary: "The description of this API as a page",
      answers: { 200: "HTML", 503: SHORTAGE },
      handle: async () => {
        const { DOCS_HEADERS, renderDocs } = await docsPage();
        const page = renderDocs(await describe(), "/openapi.json");
        const headers = { "content-type": "text/html; charset=UTF-8", ...DOCS_HEADERS };
        return new Response(page, { headers });
      },
    },
  };
}

function rpcRoutes(service: NodeService): RouteTable {
  const refusal = (description: string) => ({ description, schema: "RpcRefusal" }) as const;
  const peerMethods = METHOD_NAMES.join(", ");
  return {
    "POST /rpc": {
      access: "secret",
      summary: "JSON-RPC 2.0 between nodes",
      description:
        `Methods: ping, initial-config, identify, call-back, ${peerMethods}. All but the first four ` +
        "need an envelope. A body is one call or a batch; peers send one call on each line, as " +
        'application/jsonl. Try `{"jsonrpc":"2.0","id":1,"method":"ping","params":{}}`.',
      body: {
        schema: "Anything",
        example: { jsonrpc: "2.0", id: 1, method: "ping", params: {} },
      },
      answers: {
        200: { description: "A result, an error, or a list of them", schema: "Anything" },
        204: "All calls were notifications, which have no answer",
        400: refusal("The body ended too early or did not arrive in time"),
        409: refusal("The envelope names another node or cluster"),
        413: refusal("The body is too large"),
        503: "The node is stopping",
      },
      handle: (request) => {
        // Peers are served before the node is ready, because nodes that start together must be able
        // to check their disks with each other.
        const notServing = service.readiness.whyRefused("peers");
        return notServing === null ? service.rpc.handle(request) : problem("not-ready", notServing);
      },
    },
  };
}
