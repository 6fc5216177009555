/** `/membership/accept-loss`: the operator gives up the missing data of lost ranges. */
import type { AdminReply } from "../../lib/dynamo/types/admin.ts";
import { ConfigError } from "../../lib/dynamo/types/config.ts";
import { objectOf, shownValue } from "../faults/fault_settings.ts";
import type { NodeService } from "../host/node_service.ts";
import { jsonAnswer } from "../http/json_answer.ts";
import { problem, problemOf } from "../http/problems.ts";
import { isPosition } from "../rpc/validate_membership.ts";
import type { RouteTable } from "./api_route.ts";
import { jsonOf } from "./json_body.ts";

/** Room for the starts of all ranges of the largest ring. */
const BODY_BYTES_MAX = 4 * 1_048_576;

export function acceptLossRoutes(service: NodeService): RouteTable {
  return {
    "POST /membership/accept-loss": {
      access: "secret",
      summary: "Give up the missing data of lost ranges",
      description:
        "What this node holds of the ranges counts as complete from then on, so a key that it " +
        "lacks is absent. Ranges that are complete on this node, or that it does not own, are " +
        "skipped. Send the request to each owner, and name only ranges that all their owners list " +
        "in `recovery.neverComplete` of `/status`. `admin accept-loss` does both.",
      body: { schema: "AcceptLossRequest", example: { ranges: ["0".repeat(32)] }, required: true },
      answers: {
        200: { description: "The acceptance is durable", schema: "AcceptedLoss" },
        400: "Malformed",
        503: "The node is starting or stopping",
      },
      handle: async (request) => accept(service, await jsonOf(request, BODY_BYTES_MAX)),
    },
  };
}

async function accept(service: NodeService, body: unknown): Promise<Response> {
  const notReady = service.whyNotReady();
  if (notReady !== null) return problem("not-ready", notReady);
  const { ranges } = objectOf("the request", body, ["ranges"]);
  if (!Array.isArray(ranges) || !ranges.every(isPosition)) {
    throw new ConfigError(
      `ranges must list starts of ranges, as in /ring: current value is ${shownValue(ranges)}`,
    );
  }
  const reply = await new Promise<AdminReply>((resolve) =>
    service.host.admin({ method: "loss.accept", ranges }, resolve)
  ) as Extract<AdminReply, { status: "accepted" | "error" }>;
  if (reply.status === "error") return problemOf(reply.error, null);
  return jsonAnswer({ accepted: reply.ranges });
}
