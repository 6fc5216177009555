/** `GET /kv`: lists the cluster's keys, page by page. */
import { responseOf } from "../../lib/node_api/http/answers.ts";
import { listAnswer, listQuery, readListRequest } from "../../lib/node_api/http/listing.ts";
import type { NodeService } from "../host/node_service.ts";
import { problem } from "../http/problems.ts";
import type { RouteTable } from "./api_route.ts";

export function listingRoutes(service: NodeService): RouteTable {
  return {
    "GET /kv": {
      access: "clients",
      summary: "List keys",
      description:
        "Reads each range from R replicas. There is no index, so a listing reads every record of the " +
        "cluster, whatever its prefix. Go on until `after` is null, at any node. Keys may be secrets: " +
        "a node lists them only if it was started with `--list-keys`, or for the cluster's secret.",
      query: listQuery(service.config),
      answers: {
        200: { description: "A page of keys", schema: "Listing" },
        400: "An unknown or malformed parameter",
        403: "The node was started without --list-keys",
        503: "The node is not ready or is overloaded, or the `range` is lost or cannot be read",
      },
      handle: (_request, { query }) => {
        const asked = readListRequest(query, service.config);
        const notReady = service.readiness.whyRefused("operations");
        if (notReady !== null) return problem("not-ready", notReady);
        return new Promise((resolve) =>
          service.host.list(asked, (reply) => resolve(responseOf(listAnswer(asked.prefix, reply))))
        );
      },
    },
  };
}
