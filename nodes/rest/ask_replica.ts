/** Passes an operator's request to this node's replica, and resolves with the reply. */
import type { AdminReply, AdminRequest } from "../../lib/dynamo/types/admin.ts";
import type { NodeService } from "../host/node_service.ts";

/** For each method of an operator's request, the `status` of a successful reply. */
interface Success {
  "anti-entropy": "anti-entropy";
  "loss.accept": "accepted";
  "membership.plan": "plan";
  "membership.commit": "committed";
  "membership.transfers": "transfers";
}

export function askReplica<Request extends AdminRequest>(
  { host }: NodeService,
  request: Request,
): Promise<Extract<AdminReply, { status: Success[Request["method"]] | "error" }>> {
  return new Promise((resolve) => host.admin(request, resolve as (reply: AdminReply) => void));
}
