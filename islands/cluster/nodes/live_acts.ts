/**
 * The actions of a node's menu on a real cluster. A removal or a replacement first shows its plan.
 */
import type { NodeAct, NodeActs } from "../../../components/stage/node_acts.ts";
import { allowedActs } from "../../../contract/cluster/allowed_acts.ts";
import { lossByWipe } from "../../../contract/cluster/losses.ts";
import { isSplit } from "../../../contract/cluster/splits.ts";
import { formatRanges } from "../../../lib/text/format.ts";
import type { ClusterModel } from "../cluster_model.ts";

export function liveActs(model: ClusterModel): NodeActs {
  const { nodes, faults, transfers } = model.cluster.value;
  const launched = nodes.filter(({ isLaunched }) => isLaunched);
  const ring = model.ring.value;
  return {
    offered(id) {
      const state = launched.find((node) => node.id === id)?.state;
      if (state === undefined || !model.canAct.value) return [];
      const isDead = ["stopped", "killed", "crashed"].includes(state);
      const mayLeave = state === "running" && !transfers.leaving.includes(id);
      return [
        ...allowedActs(state).map((act) => act === "kill" ? "crash" : act),
        ...launched.length < 2 ? [] : [faults.some(isSplit) ? "move" : "cut"] as const,
        ...isDead || mayLeave ? ["remove"] as const : [],
        ...isDead ? ["replace"] as const : [],
      ];
    },
    apply(act, id) {
      if (act === "cut" || act === "move") void model.faults.move(id, faults);
      else if (act === "remove" || act === "replace") model.plan({ kind: act, node: id });
      else if (act !== "clock") void model.act(id, act === "crash" ? "kill" : act);
    },
    lossBy(act, id) {
      const loss = act === "wipe" && ring !== null ? lossByWipe(ring, nodes, id) : null;
      return loss && `This loses ${formatRanges(loss)}. Only ${id} has their complete data.`;
    },
    isBusy: model.busy.value !== null || model.faults.isBusy.value ||
      model.change.busy.value !== null,
  };
}

/**
 * Returns the path, relative to the cluster's URL, to which a form without scripts posts the action
 * as `kind`.
 */
export function formPathOf(act: NodeAct, id: string): string {
  if (act === "cut") return "faults";
  if (act === "remove" || act === "replace") return "plan#membership";
  return `nodes/${id}/${act}`;
}
