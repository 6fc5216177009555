/** `/membership/accept-loss`: the operator accepts that the missing data of some ranges is lost. */
import type { NodeService } from "../host/node_service.ts";
import { problemOf } from "../http/problems.ts";
import { askReplica } from "./ask_replica.ts";
import type { JsonRoutes } from "./json_route.ts";

/** The limit on the request's body. It can list the starts of all ranges of the largest ring. */
const BODY_BYTES_MAX = 4 * 1_048_576;

export function acceptLossRoutes(service: NodeService): JsonRoutes {
  return {
    "POST /membership/accept-loss": {
      access: "secret",
      summary: "Give up the missing data of ranges that are lost or in doubt",
      description:
        "What this node holds of the named ranges in its `recovery.neverComplete` of `/status` " +
        "counts as complete from then on, so a key that it lacks is absent. Send the request to " +
        "each owner, and name only ranges that all their owners list there. A doubt ends, for " +
        "the whole cluster, if all its ranges are named: name all of `recovery.doubtful`, at a " +
        "member that has copied them. An empty list gives up the sloppy writes of the disks in " +
        "`recovery.missing`. `admin accept-loss` does all that.",
      body: { example: { ranges: ["0".repeat(32)] }, required: true, bytesMax: BODY_BYTES_MAX },
      answers: {
        200: "The acceptance is durable",
        400: "Malformed",
        503: "The node is starting or stopping",
      },
      needsReady: true,
      handle: async ({ body: { ranges } }) => {
        const reply = await askReplica(service, { method: "loss.accept", ranges });
        return reply.status === "error" ? problemOf(reply.error) : { accepted: reply.ranges };
      },
    },
  };
}
