import { ONE_MACHINE_NOTE } from "../../../../lib/autoscale/live_settings.ts";
import { jsonAnswer } from "../../../../nodes/http/json_answer.ts";
import { startAutoscaler, stopAutoscaler } from "../../../../server/actions/autoscale_actions.ts";
import { jsonBody, parse } from "../../../../server/api/input.ts";
import {
  jsonRequest,
  type OperationsOf,
  problemResponses,
  response,
} from "../../../../server/api/operation.ts";
import { ClusterParams } from "../../../../server/api/schemas.ts";
import { Autoscale, AutoscaleBody } from "../../../../server/api/schemas_autoscale.ts";
import { clusterOf, define } from "../../../../server/define.ts";

export const handler = define.handlers({
  GET(ctx) {
    return jsonAnswer(clusterOf(ctx).live.autoscaling.view);
  },

  async PUT(ctx) {
    const { live } = clusterOf(ctx);
    await startAutoscaler(ctx.state.clusters, live, parse(AutoscaleBody, await jsonBody(ctx.req)));
    return jsonAnswer(live.autoscaling.view);
  },

  async DELETE(ctx) {
    await stopAutoscaler(clusterOf(ctx).live);
    return new Response(null, { status: 204 });
  },
});

const REFUSALS = problemResponses({ 409: "The cluster is not running, or is attached" });

export const openapi: OperationsOf<typeof handler> = {
  GET: {
    summary: "Get the autoscaler's settings, and its decisions with their reasons",
    request: { params: ClusterParams },
    responses: response(200, "The autoscaler", Autoscale),
  },
  PUT: {
    summary: "Switch the autoscaler on, or start it again with other settings",
    description: ONE_MACHINE_NOTE,
    request: {
      params: ClusterParams,
      ...jsonRequest(AutoscaleBody, { nodesMin: 4, nodesMax: 8, dryRun: true }),
    },
    responses: { ...response(200, "The autoscaler runs", Autoscale), ...REFUSALS },
  },
  DELETE: {
    summary: "Switch the autoscaler off. A change that was committed is completed",
    request: { params: ClusterParams },
    responses: { ...response(204, "The autoscaler is off"), ...REFUSALS },
  },
};
