/** `/health` and `/ready`, the routes that supervisors and load balancers poll. */
import type { NodeService } from "../host/node_service.ts";
import { problem } from "../http/problems.ts";
import type { JsonRoutes } from "./json_route.ts";
import { trueOrFalse } from "../../lib/node_api/http/request_target.ts";

/** The optional levels of `/ready`. If a query names both, the first, stricter one applies. */
const LEVELS = ["quorum", "started"] as const;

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
        "default quorums cannot be met, no peer reaches the node, or its disk is being checked or " +
        "refilled. A rolling update waits for `/ready?quorum` before it stops the next node. " +
        "`?started` is for a supervisor with one probe for both jobs, such as Kubernetes.",
      query: {
        quorum: trueOrFalse("Also demand the default quorums. The name alone means true"),
        started: trueOrFalse("Demand that `quorum` has held once since the node's start"),
      },
      answers: {
        200: "It is ready",
        503: "The node is starting or stopping, its peers refuse it, its storage fails, it has " +
          "left or was removed, it may lack its cluster's token, or it is alone and another " +
          "cluster claims it; or there is no quorum. The title names the cause",
      },
      handle: ({ query }) => {
        service.polledAtMs = performance.now();
        const given = new URLSearchParams(query);
        const level = LEVELS.find((name) => (given.get(name) ?? "false") !== "false") ?? "plain";
        const why = service.readiness[level];
        if (why === null) return { status: "ready" };
        return problem("not-ready", why.detail, { title: why.title });
      },
    },
  };
}
