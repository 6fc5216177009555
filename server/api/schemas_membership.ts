/** Schemas of the API for membership changes. See `schemas.ts`. */
import { z } from "@hono/zod-openapi";
import { NAME_PATTERN } from "../../lib/dynamo/types/config.ts";
import { memberStatus } from "../../lib/node_api/fields.ts";
import { WEIGHT_MAX } from "../../lib/node_api/limits.ts";
import { Plan, Transfers as NodeTransfers } from "../../lib/node_api/membership.ts";
import { problemResponses, response } from "./operation.ts";
import { ClusterParams, mustBe } from "./schemas.ts";

const weightError = mustBe("weight", `a number above 0, at most ${WEIGHT_MAX}`);
const zoneError = mustBe("zone", "1 to 64 of A-Z a-z 0-9 . _ - and start with a letter or digit");

export const NewNode = z.strictObject({
  weight: z.number(weightError).positive(weightError)
    .max(WEIGHT_MAX, weightError).optional()
    .openapi({
      description:
        "Relative capacity: the node's share of the ring is proportional to it; 1 by default",
    }),
  zone: z.string().regex(NAME_PATTERN, zoneError).optional().openapi({
    description: "Failure domain: a key's copies are placed in different zones",
  }),
}).openapi("NewNode");

const queryFlag = (name: string, description: string) =>
  z.enum(["true", "false"], mustBe(name, "true or false")).optional().openapi({ description });

export const ChangeQuery = z.strictObject({
  plan: queryFlag("plan", "true: return the plan without making the change"),
  planId: z.string().max(200).optional().openapi({
    description:
      "Commit the plan with this id from an earlier response. Path and body are ignored then",
  }),
});

export const RemovalQuery = ChangeQuery.extend({
  force: queryFlag(
    "force",
    "true: remove or replace a dead node even if that can destroy acknowledged writes",
  ),
});

export const PlanParams = ClusterParams.extend({
  plan: z.string(),
});

export const ChangePlan = z.object({
  ...Plan.pick({ planId: true, moves: true, bytes: true, lost: true, atRisk: true, balance: true })
    .shape,
  act: Plan.shape.act.shape.kind,
  comes: z.string().nullable().openapi({ description: "The node that is added; null if none is" }),
  goes: z.string().nullable().openapi({ description: "The node that goes; null if none does" }),
  warnings: z.array(z.string()).optional().openapi({
    description: "With plan=true: what the change can destroy, and what it may wait for",
  }),
}).openapi("ChangePlan");

export const Transfers = z.looseObject({
  seenBy: z.string(),
  ...NodeTransfers.shape,
  members: z.array(z.looseObject({ id: z.string(), url: z.string(), memberStatus })),
}).openapi("Transfers");

/** The response to a request that only plans a change. */
export const PLANNED = response(
  200,
  "With plan=true: the plan; nothing has changed",
  ChangePlan,
);

export const CHANGE_REFUSALS = problemResponses({
  400: "A field is invalid",
  404: "No such cluster or node",
  409: "The cluster refuses the change, or has changed since the plan was made",
  502: "A node did not answer",
});
