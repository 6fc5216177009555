/**
 * A compact list of the nodes, with each one's state, request rate or suspicion. A click selects a
 * node.
 */
import { Swatch } from "../../../components/owner.tsx";
import type { NodeView } from "../../../contract/api.ts";
import { formatCount, plural } from "../../../lib/text/format.ts";
import type { ModelProps } from "../cluster_model.ts";
import { describeSuspicion, hintsHeld, suspicionOf } from "../../../contract/cluster/suspicion.ts";
import { StateMark } from "./node_figures.tsx";

export function NodeList({ model }: ModelProps) {
  const { nodes } = model.cluster.value;
  return (
    <ul class="plain node-list">
      {nodes.map((node) => (
        <li key={node.id}>
          <button type="button" class="node-name" onClick={() => model.select(node.id)}>
            <Swatch index={node.mark} /> {node.id}
          </button>
          <StateMark node={node} />
          <span class="small">{inShort(node, nodes)}</span>
        </li>
      ))}
    </ul>
  );
}

function inShort(node: NodeView, all: readonly NodeView[]): string {
  if (node.state === "crashed") return "ended by itself";
  const suspected = describeSuspicion(suspicionOf(all, node.id));
  if (suspected !== null) return suspected;
  if (node.state !== "running" || node.status === null) return "";
  const hints = hintsHeld(node.status.hints);
  const rate = `${formatCount(node.status.servedPerSecond)} requests/s`;
  return hints > 0 ? `${rate}, ${plural(hints, "hint")}` : rate;
}
