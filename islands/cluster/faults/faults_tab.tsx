/**
 * The tab that lists the active faults and stopped nodes, each with a button to undo it, and
 * injects new faults.
 */
import { SecondaryButton } from "../../../components/buttons.tsx";
import { ActForm } from "../../../components/act_form.tsx";
import { ProblemNote } from "../../../components/problem_note.tsx";
import type { ActiveFault, NodeAct, NodeView } from "../../../contract/api.ts";
import { formatShare } from "../../../lib/text/format.ts";
import type { ModelProps } from "../cluster_model.ts";
import { describeFault } from "../../../contract/cluster/fault_words.ts";
import { isSplit } from "../../../contract/cluster/splits.ts";
import { FaultForm } from "./fault_form.tsx";

export function FaultsTab({ model }: ModelProps) {
  const { id, nodes, faults, latency, loss } = model.cluster.value;
  const out = nodes.filter(({ state }) => state in DOWN);
  return (
    <>
      <div class="spread active-head">
        <h3>Active now</h3>
        {faults.length + out.length > 1 && (
          <ActForm
            action={`/clusters/${id}/faults/end`}
            onAct={() => void model.endAllFaults()}
          >
            <button type="submit" class="secondary" aria-busy={model.faults.isBusy.value}>
              End all faults
            </button>
          </ActForm>
        )}
      </div>
      {faults.length + out.length === 0
        ? <p class="small">Nothing: all nodes are running and reach each other.</p>
        : (
          <ul class="plain active-faults">
            {faults.map((fault) => <FaultItem key={fault.id} model={model} fault={fault} />)}
            {out.map((node) => <NodeItem key={node.id} model={model} node={node} />)}
          </ul>
        )}
      {(latency !== null || loss > 0) && (
        <p class="small">
          Since the cluster started: {latency !== null && (
            <>
              messages take <code>{latency}</code> ms.
            </>
          )} {loss > 0 && <>{formatShare(loss)} of the messages are lost.</>}
        </p>
      )}
      <h3>Inject a fault</h3>
      <p class="js-only">
        <SecondaryButton
          disabled={nodes.length < 2}
          aria-busy={model.faults.isBusy.value}
          onClick={() => void model.faults.toggleSplit(faults)}
        >
          {faults.some(isSplit) ? "Heal the network" : "Split the network"}
        </SecondaryButton>
      </p>
      <FaultForm model={model} />
      <ProblemNote problem={model.faults.problem.value} />
    </>
  );
}

function FaultItem({ model, fault }: ModelProps & { readonly fault: ActiveFault }) {
  const text = describeFault(fault);
  return (
    <li class="spread">
      <span>{text}</span>
      <ActForm
        action={`/clusters/${model.cluster.value.id}/faults/end`}
        fields={{ fault: fault.id }}
        onAct={() => void model.faults.end(fault.id)}
      >
        <button type="submit" class="secondary" aria-label={`End: ${text}`}>End</button>
      </ActForm>
    </li>
  );
}

const DOWN: { readonly [state in NodeView["state"]]?: string } = {
  paused: "is paused",
  stopped: "is stopped",
  killed: "is down",
  crashed: "is down: it ended by itself",
};

/** Lists a node that is paused or has no process, with a button to resume or restart it. */
function NodeItem({ model, node }: ModelProps & { readonly node: NodeView }) {
  const act: NodeAct = node.state === "paused" ? "resume" : "restart";
  return (
    <li class="spread">
      <span>{node.id} {DOWN[node.state]}</span>
      <ActForm
        action={`/clusters/${model.cluster.value.id}/nodes/${node.id}/${act}`}
        onAct={() => void model.act(node.id, act)}
      >
        <button
          type="submit"
          class="secondary"
          disabled={model.busy.value !== null}
          aria-label={`${act === "resume" ? "Resume" : "Restart"} ${node.id} now`}
        >
          {act === "resume" ? "Resume" : "Restart"}
        </button>
      </ActForm>
    </li>
  );
}
