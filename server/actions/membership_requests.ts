/**
 * The API's requests that change a cluster's membership. `?plan=true` only plans the change, and
 * `?planId=` commits exactly that plan.
 */
import type { z } from "@hono/zod-openapi";
import type { ChangeRequest } from "../../cluster/launcher/launcher.ts";
import { jsonAnswer } from "../../nodes/http/json_answer.ts";
import { parseQuery } from "../api/input.ts";
import { ChangeQuery } from "../api/schemas_membership.ts";
import { clusterOf, type RouteContext } from "../define.ts";
import { commitChange, planChange } from "./membership_actions.ts";

/**
 * Plans a change, commits a plan, or does both. `committedStatus` is the HTTP status to answer with
 * after a commit.
 */
export async function answerChange(
  ctx: RouteContext,
  request: ChangeRequest,
  committedStatus: number,
  { plan, planId }: z.infer<typeof ChangeQuery> = parseQuery(ChangeQuery, ctx.url),
): Promise<Response> {
  const registered = clusterOf(ctx);
  if (planId !== undefined) {
    return jsonAnswer(await commitChange(registered, planId), committedStatus);
  }
  const planned = await planChange(ctx.state.clusters, registered, request);
  if (plan === "true") return jsonAnswer(planned);
  return jsonAnswer(await commitChange(registered, planned.planId), committedStatus);
}
