/** The routes that supervisors and load balancers ask. */
import type { NodeService } from "../host/node_service.ts";
import { jsonAnswer } from "../http/json_answer.ts";
import { problem } from "../http/problems.ts";
import type { RouteTable } from "./api_route.ts";

export function healthRoutes(service: NodeService): RouteTable {
  return {
    "GET /health": {
      access: "open",
      summary: "Whether the process is alive",
      answers: { 200: { description: "It is alive", schema: "Alive" } },
      handle: () => jsonAnswer({ status: "alive" }),
    },
    "GET /ready": {
      access: "open",
      summary: "Whether the node accepts requests",
      answers: {
        200: { description: "It accepts requests", schema: "Ready" },
        503: "The node is starting or stopping",
      },
      handle: () => {
        const why = service.whyNotReady();
        return why === null ? jsonAnswer({ status: "ready" }) : problem("not-ready", why);
      },
    },
  };
}
