/**
 * Shows the selected node's figures and problems. Its actions are in its menu or, without scripts,
 * in a form.
 */
import { FailureText } from "../../../components/failure_text.tsx";
import { Swatch } from "../../../components/owner.tsx";
import { ProblemNote } from "../../../components/problem_note.tsx";
import { ActButtons } from "../../../components/stage/node_menu.tsx";
import type { NodeView } from "../../../contract/api.ts";
import { describeFault } from "../../../contract/cluster/fault_words.ts";
import { ownSide } from "../../../contract/cluster/splits.ts";
import {
  describeHints,
  describeSuspicion,
  suspicionOf,
} from "../../../contract/cluster/suspicion.ts";
import type { ModelProps } from "../cluster_model.ts";
import { formPathOf, liveActs } from "./live_acts.ts";
import { NODE_FIGURES, nodeRows, StateMark } from "./node_figures.tsx";

interface NodeProps extends ModelProps {
  readonly node: NodeView;
}

export function NodeDetails({ model, node }: NodeProps) {
  const row = nodeRows(model).find((each) => each.node.id === node.id);
  return (
    <>
      <ProblemNote problem={model.actProblem.value ?? model.faults.problem.value} />
      <dl class="node-facts">
        {row !== undefined && NODE_FIGURES.map(({ name, why, cell }) => (
          <div key={name} title={why}>
            <dt>{name}</dt>
            <dd>{cell(row)}</dd>
          </div>
        ))}
      </dl>
      <Condition model={model} node={node} />
    </>
  );
}

/**
 * The node's actions as a form, for pages without scripts, where no menu opens. The form cannot
 * move a node across a split, so it offers to cut the node off instead.
 */
export function NodeForm({ model, node }: NodeProps) {
  const acts = liveActs(model);
  const offered = (id: string) => acts.offered(id).map((act) => act === "move" ? "cut" : act);
  return (
    <>
      <h3>
        <Swatch index={node.mark} /> {node.id} <StateMark node={node} />
      </h3>
      <Condition model={model} node={node} />
      <form method="post" class="buttons" aria-label={`Acts on ${node.id}`}>
        <input type="hidden" name="node" value={node.id} />
        <ActButtons
          id={node.id}
          acts={{ ...acts, offered }}
          buttonOf={(act) => ({
            name: "kind",
            value: act,
            formAction: `/clusters/${model.cluster.value.id}/${formPathOf(act, node.id)}`,
          })}
        />
      </form>
    </>
  );
}

/** Shows a node's process, whether other nodes suspect it, and its faults and warnings. */
function Condition({ model, node }: NodeProps) {
  const { id, url, pid, state, status, exit } = node;
  const { nodes, faults, transfers } = model.cluster.value;
  const suspected = describeSuspicion(suspicionOf(nodes, id));
  const hints = state === "running" ? describeHints(status?.hints ?? {}) : null;
  const troubles = [
    ...faults.filter((fault) => ownSide(fault).includes(id) || fault.peer === id).map(
      describeFault,
    ),
    ...status?.warnings ?? [],
  ];
  return (
    <>
      <p class="small">
        <a href={url} rel="noreferrer">{url}</a>
        {node.isLaunched ? pid !== null && `, process ${pid}` : <StartedByHand node={node} />}
      </p>
      {state === "crashed" && exit !== null && (
        <div class="problem">
          <strong>It ended by itself, with code {exit.code}</strong>
          <FailureText text={exit.stderrTail} />
        </div>
      )}
      {suspected !== null && <p class="small suspected">Suspected: {suspected}.</p>}
      {hints !== null && <p class="small">Keeps {hints}.</p>}
      {transfers.leaving.includes(id) && (
        <p class="small">It is leaving. Its process ends when the other nodes hold all its data.</p>
      )}
      {troubles.length > 0 && (
        <ul class="warnings">{troubles.map((text) => <li key={text}>{text}</li>)}</ul>
      )}
    </>
  );
}

function StartedByHand({ node }: Pick<NodeProps, "node">) {
  const isRunning = node.state === "running";
  return (
    <>
      {" "}was not started by the dashboard, so end or restart its process where it runs. To{" "}
      {isRunning ? "let it leave" : "remove it for good"}, send{" "}
      <code>POST /membership/{isRunning ? "leave" : "remove"}</code> to another node.
    </>
  );
}
