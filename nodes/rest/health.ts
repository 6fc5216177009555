/** The routes that supervisors and load balancers ask. */
import type { NodeService } from "../host/node_service.ts";
import { problem } from "../http/problems.ts";
import type { JsonRoutes } from "./json_route.ts";
import { trueOrFalse } from "./request_target.ts";

export function healthRoutes(service: NodeService): JsonRoutes {
  return {
    "GET /health": {
      access: "open",
      summary: "Whether the process is alive",
      answers: { 200: "It is alive" },
      handle: () => ({ status: "alive" }),
    },
    "GET /ready": {
      access: "open",
      summary: "Whether clients should use this node",
      description:
        "The answer is 503 for faults of this node itself. With `?quorum` it is also 503 while the " +
        "default quorums cannot be met, or the node's disk is being checked or refilled. A rolling " +
        "update waits for `/ready?quorum` before it stops the next node.",
      query: { quorum: trueOrFalse("Also demand the default quorums. The name alone means true") },
      answers: {
        200: "It is ready",
        503: "The node is starting or stopping, its peers refuse it, its storage fails, it has " +
          "left or was removed, or it is alone and another cluster claims it; or there is no quorum",
      },
      handle: ({ query }) => {
        service.polledAtMs = performance.now();
        const needsQuorum = (new URLSearchParams(query).get("quorum") ?? "false") !== "false";
        const why = service.whyUnfit() ?? (needsQuorum ? service.whyNoQuorum() : null);
        return why === null ? { status: "ready" } : problem("not-ready", why);
      },
    },
  };
}
