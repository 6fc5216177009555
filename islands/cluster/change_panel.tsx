/**
 * The panel for membership changes: a form that adds a node, the plan of the requested change with
 * buttons to commit or cancel it, and the progress of the transfers. Without scripts, the same
 * forms post to the server.
 */
import { useEffect, useRef } from "preact/hooks";
import { ActForm } from "../../components/act_form.tsx";
import { Swatch } from "../../components/owner.tsx";
import { ProblemNote } from "../../components/problem_note.tsx";
import { numberColumn, Table } from "../../components/table.tsx";
import type { ChangePlan } from "../../contract/api.ts";
import { commandLine } from "../../lib/text/command.ts";
import { formatBytes, formatCount, plural, wordFor } from "../../lib/text/format.ts";
import {
  type BalanceRow,
  balanceRows,
  describeChange,
  describeSource,
  progressOf,
  rangesTouched,
} from "./change_model.ts";
import type { ModelProps } from "./cluster_model.ts";
import { TextWithCode } from "./findings.tsx";

export function ChangePanel({ model }: ModelProps) {
  const { planned, problem, busy, requested } = model.change;
  if (model.cluster.value.isAttached) {
    return (
      <div class="change" id="change">
        <Progress model={model} />
        <p class="small">
          This cluster is attached. Change its members with{" "}
          <code>{commandLine("admin")}</code>, and follow the transfers here.
        </p>
      </div>
    );
  }
  return (
    <div class="change" id="change">
      <Progress model={model} />
      {busy.value === "plan" && (
        <p class="small" role="status">
          <span aria-busy="true">
            {requested.value?.kind === "remove"
              ? "Planning the change: asking a node which data would move"
              : "Starting a process and planning the change"}
          </span>
        </p>
      )}
      {planned.value !== null && <Plan model={model} plan={planned.value.plan} />}
      <ProblemNote problem={problem.value} />
      {planned.value === null && <AddForm model={model} />}
    </div>
  );
}

function AddForm({ model }: ModelProps) {
  const { change } = model;
  const plan = (form: FormData) => {
    const zone = String(form.get("zone") ?? "").trim() || undefined;
    void change.plan({ kind: "add", weight: Number(form.get("weight")), zone });
  };
  const action = `/clusters/${model.cluster.value.id}/plan#membership`;
  return (
    <ActForm class="add-node" action={action} fields={{ kind: "add" }} onAct={plan}>
      <p class="row">
        <button type="submit" disabled={change.busy.value !== null}>Add a node</button>
        <span class="small">
          Starts a node and shows which data would move to it. Nothing moves until you commit.
        </span>
      </p>
      <details>
        <summary>Weight and zone of the new node</summary>
        <div class="fields">
          <label>
            Weight
            <input
              type="number"
              name="weight"
              required
              min={0.1}
              max={100}
              step="any"
              value={1}
            />
            <small>relative capacity: a node of weight 2 gets twice as many partitions</small>
          </label>
          <label>
            Zone
            <input type="text" name="zone" maxLength={64} autocomplete="off" />
            <small>
              optional; for example a rack. The copies of a key are placed in different zones
            </small>
          </label>
        </div>
      </details>
    </ActForm>
  );
}

/** Shows the effects of the planned change, with buttons to commit or cancel it. */
function Plan({ model, plan }: ModelProps & { readonly plan: ChangePlan }) {
  const { planId } = plan;
  const { change } = model;
  const title = useRef<HTMLHeadingElement>(null);
  // Moves the focus to the new plan, for people who use a keyboard or a screen reader.
  useEffect(() => title.current?.focus(), [planId]);
  const base = `/clusters/${model.cluster.value.id}`;
  const committing = change.busy.value === "commit";
  const description = describeChange(plan);
  const isForced = plan.lost !== undefined || plan.atRisk !== undefined;
  return (
    <section class="plan" aria-labelledby="plan-title">
      <h3 id="plan-title" ref={title} tabIndex={-1}>If {description}</h3>
      <p>
        {plan.moves.length === 0 ? "No data moves." : (
          <>
            <strong>{plural(rangesTouched(plan), "partition")}</strong>{" "}
            {wordFor(rangesTouched(plan), "changes an owner", "change owners")}{" "}
            ({plural(plan.moves.length, "copy", "copies")} to move, add or drop), about{" "}
            <strong>{formatBytes(plan.bytes)}</strong> of data. {describeSource(plan)}
          </>
        )}
      </p>
      {plan.warnings?.map((text) => (
        <p class="problem" key={text}>
          <strong>Warning:</strong> <TextWithCode text={text} />.
        </p>
      ))}
      <div class="plan-ways">
        <ActForm action={`${base}/commit`} fields={{ planId }} onAct={() => void change.commit()}>
          <button
            type="submit"
            class={isForced ? "act-hard" : undefined}
            disabled={committing}
            aria-busy={committing}
          >
            Commit: {description}
            {isForced && " by force"}
          </button>
        </ActForm>
        <ActForm action={`${base}/discard`} fields={{ planId }} onAct={() => void change.cancel()}>
          <button type="submit" class="secondary" disabled={committing}>Cancel</button>
        </ActForm>
      </div>
      <BalanceTable model={model} rows={balanceRows(plan)} />
    </section>
  );
}

const BALANCE_CAPTION = "Each node's tokens and partitions, before and after. “Tokens”: its " +
  "places on the ring. “Owner”: the partitions of which it stores one of the N copies.";

function BalanceTable({ model, rows }: ModelProps & { readonly rows: readonly BalanceRow[] }) {
  const marks = new Map(model.cluster.value.nodes.map((node) => [node.id, node.mark]));
  const columns = ["Node", numberColumn("Tokens"), numberColumn("Owner")];
  return (
    <Table
      label="Partitions of each node"
      class="balance"
      caption={BALANCE_CAPTION}
      columns={columns}
    >
      {rows.map(({ id, tokens, replicas }) => (
        <tr key={id}>
          <th scope="row">
            {marks.has(id) && <Swatch index={marks.get(id) ?? -1} />} {id}
          </th>
          <td class="number">
            <Change of={tokens} />
          </td>
          <td class="number">
            <Change of={replicas} />
          </td>
        </tr>
      ))}
    </Table>
  );
}

function Change({ of: [before, after] }: { readonly of: readonly [number, number] }) {
  if (before === after) return <>{formatCount(after)}</>;
  return (
    <>
      {formatCount(before)} <span aria-hidden="true">→</span>
      <span class="unseen">becomes</span> <strong>{formatCount(after)}</strong>
    </>
  );
}

/**
 * Shows the progress of committed membership changes, whether they were made on this page or
 * elsewhere.
 */
function Progress({ model }: ModelProps) {
  const { transfers } = model.cluster.value;
  const committed = model.change.committed.value;
  const done = progressOf(transfers);
  if (done === null) {
    if (committed === null) return null;
    return (
      <p class="small" role="status">
        Done: {describeChange(committed)}. Every partition has its new owners.
      </p>
    );
  }
  const { left, leaving } = transfers;
  const remaining = left > 0
    ? `${plural(left, "owner change")} left`
    : `${leaving.join(", ")} is transferring its last data`;
  return (
    <div class="moves-progress">
      <progress max={1} value={done} aria-label="Partitions that have moved" />
      <p class="small" role="status">
        {committed !== null && <>{describeChange(committed)}.{" "}</>}
        {remaining}
      </p>
    </div>
  );
}
