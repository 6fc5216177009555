/** The selected node: its figures, and the acts on it. Without scripts the acts of every node are shown. */
import { FailureText } from "../../../components/failure_text.tsx";
import { Swatch } from "../../../components/owner.tsx";
import { ProblemNote } from "../../../components/problem_note.tsx";
import type { NodeView } from "../../../contract/api.ts";
import { allowedActs } from "../../../contract/cluster/allowed_acts.ts";
import { lossByWipe } from "../../../contract/cluster/losses.ts";
import { formatRanges } from "../../../lib/text/format.ts";
import { ACTS, CHANGES, type ClusterModel } from "../cluster_model.ts";
import {
  describeHints,
  describeSuspicion,
  suspicionOf,
} from "../../../contract/cluster/suspicion.ts";
import { Acting } from "../acting.tsx";
import { NodeFaults } from "../faults/node_faults.tsx";
import { NODE_FIGURES, nodeRows, StateMark } from "./node_figures.tsx";

export function NodeDetails(
  { model, node }: { readonly model: ClusterModel; readonly node: NodeView },
) {
  return (
    <>
      <ProblemNote problem={model.actProblem.value} />
      <NodeFacts model={model} node={node} />
      {!node.isLaunched && <PeerFacts node={node} nodes={model.cluster.value.nodes} />}
      <Acting model={model}>
        {node.isLaunched ? <Acts model={model} node={node} /> : <StartedByHand node={node} />}
      </Acting>
    </>
  );
}

/** For pages without scripts, where no node can be selected. */
export function NodeActs(
  { model, node }: { readonly model: ClusterModel; readonly node: NodeView },
) {
  return (
    <>
      <h3>
        <Swatch index={node.mark} /> {node.id} <StateMark node={node} />
      </h3>
      {node.isLaunched ? <Acts model={model} node={node} /> : <StartedByHand node={node} />}
    </>
  );
}

function StartedByHand({ node }: { readonly node: NodeView }) {
  return (
    <>
      <p class="small">
        <a href={node.url} rel="noreferrer">{node.url}</a>{" "}
        was not started by the dashboard, so end or restart its process where it runs. To{" "}
        {node.state === "running" ? "let it leave" : "remove it for good"}, send{" "}
        <code>POST /membership/{node.state === "running" ? "leave" : "remove"}</code>{" "}
        to another node.
      </p>
      <Warnings node={node} />
    </>
  );
}

function NodeFacts(
  { model, node }: { readonly model: ClusterModel; readonly node: NodeView },
) {
  const row = nodeRows(model).find((each) => each.node.id === node.id);
  if (row === undefined) return null;
  return (
    <dl class="node-facts">
      {NODE_FIGURES.map(({ name, why, cell }) => (
        <div key={name} title={why}>
          <dt>{name}</dt>
          <dd>{cell(row)}</dd>
        </div>
      ))}
    </dl>
  );
}

/** What the other nodes believe about this node, and the hints that it keeps for them. */
function PeerFacts(
  { node, nodes }: { readonly node: NodeView; readonly nodes: readonly NodeView[] },
) {
  const suspected = describeSuspicion(suspicionOf(nodes, node.id));
  const hints = node.state === "running" ? describeHints(node.status?.hints ?? {}) : null;
  return (
    <>
      {suspected !== null && <p class="small suspected">Suspected: {suspected}.</p>}
      {hints !== null && <p class="small">Keeps {hints}.</p>}
    </>
  );
}

function Acts(
  { model, node }: { readonly model: ClusterModel; readonly node: NodeView },
) {
  return (
    <>
      <p class="small">
        <a href={node.url} rel="noreferrer">{node.url}</a>
        {node.pid !== null && <>, process {node.pid}</>}
      </p>
      {node.state === "crashed" && node.exit !== null && (
        <div class="problem">
          <strong>It ended by itself, with code {node.exit.code}</strong>
          <FailureText text={node.exit.stderrTail} />
        </div>
      )}
      <PeerFacts node={node} nodes={model.cluster.value.nodes} />
      <div class="acts">
        {ACTS.map((meaning) => <Act key={meaning.act} model={model} node={node} {...meaning} />)}
      </div>
      <NodeFaults model={model} node={node} />
      <MembershipActs model={model} node={node} />
      <Warnings node={node} />
    </>
  );
}

/** A wipe that would lose ranges says so, and has to be confirmed. */
function Act(
  { model, node, act, label, why }: typeof ACTS[number] & {
    readonly model: ClusterModel;
    readonly node: NodeView;
  },
) {
  const { id, nodes } = model.cluster.value;
  const [busy, ring] = [model.busy.value, model.ring.value];
  const loss = act === "wipe" && ring !== null ? lossByWipe(ring, nodes, node.id) : null;
  const form = (
    <form
      method="post"
      action={`/clusters/${id}/nodes/${node.id}/${act}`}
      onSubmit={(event) => {
        event.preventDefault();
        void model.act(node.id, act);
      }}
    >
      <button
        type="submit"
        class={act === "kill" || act === "wipe" ? "act act-hard" : "act"}
        disabled={!allowedActs(node.state).includes(act) || busy !== null}
        aria-busy={busy === `${node.id}:${act}`}
        aria-label={`${label} ${node.id}`}
      >
        {label}
      </button>
      <span>{why}</span>
    </form>
  );
  if (loss === null) return form;
  return (
    <details class="confirm" key={node.id}>
      <summary>Wipe …</summary>
      <p class="problem">
        <strong>This loses {formatRanges(loss)}.</strong> Only {node.id} has their complete data.
      </p>
      {form}
    </details>
  );
}

function Warnings({ node: { status } }: { readonly node: NodeView }) {
  if (status === null || status.warnings.length === 0) return null;
  return (
    <ul class="warnings">
      {status.warnings.map((warning) => <li key={warning}>{warning}</li>)}
    </ul>
  );
}

/** Changes of the membership. Unlike actions on the process they move data, so each shows a plan first. */
function MembershipActs(
  { model, node }: { readonly model: ClusterModel; readonly node: NodeView },
) {
  const { change } = model;
  const { id } = model.cluster.value;
  const isLeaving = model.cluster.value.transfers.leaving.includes(node.id);
  return (
    <>
      <p class="small acts-title">
        {isLeaving
          ? "It is leaving. Its process ends when the other nodes hold all its data."
          : "Change its membership. Each button first shows which data would move:"}
      </p>
      <div class="acts">
        {CHANGES.map(({ kind, label, why, states }) => (
          <form
            key={label}
            method="post"
            action={`/clusters/${id}/plan`}
            onSubmit={(event) => {
              event.preventDefault();
              model.plan({ kind, node: node.id });
            }}
          >
            <input type="hidden" name="kind" value={kind} />
            <input type="hidden" name="node" value={node.id} />
            <button
              type="submit"
              class={label === "Remove" ? "act act-hard" : "act"}
              disabled={!states.includes(node.state) || change.busy.value !== null ||
                (isLeaving && label === "Leave")}
              aria-label={`${label} ${node.id}`}
            >
              {label}
            </button>
            <span>{why}</span>
          </form>
        ))}
      </div>
    </>
  );
}
