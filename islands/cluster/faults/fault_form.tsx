/** The form that injects a fault. It describes the fault's effect before the user submits it. */
import { ActForm } from "../../../components/act_form.tsx";
import { DurationInput, type Option, SelectField } from "../../../components/fields.tsx";
import type { ModelProps } from "../cluster_model.ts";
import { describeFault } from "../../../contract/cluster/fault_words.ts";
import { FAULT_KINDS, type FaultDraft, fieldsOf } from "./faults_model.ts";

export function FaultForm({ model }: ModelProps) {
  const { faults } = model;
  const draft = faults.draft.value;
  const { id, nodes } = model.cluster.value;
  const ids = nodes.filter((node) => node.isLaunched).map((node) => node.id);
  // Without scripts, the form cannot adapt to the chosen kind of fault, so it shows all fields.
  const isStatic = model.connection.value === "static";
  const has = (field: keyof FaultDraft) => isStatic || fieldsOf(draft.kind).includes(field);
  const choice = (
    name: "kind" | "node" | "peer" | "direction",
    label: string,
    options: readonly Option<string>[],
  ) => (
    <SelectField
      name={name}
      label={label}
      value={draft[name]}
      options={options}
      onValue={(value) => faults.change({ [name]: value })}
    />
  );
  return (
    <ActForm
      class="fault-form"
      action={`/clusters/${id}/faults`}
      onAct={() => void faults.begin()}
    >
      {choice("kind", "Fault", FAULT_KINDS.map(({ kind, label }) => [kind, label]))}
      <div class="fields">
        {choice("node", "Node", ids)}
        {has("direction") && choice("direction", "Direction", [
          ["both", "⇄ both"],
          ["out", "→ out"],
          ["in", "← in"],
        ])}
        {has("peer") && choice("peer", "Other node", [
          ["", "all"],
          ...ids.filter((each) => each !== draft.node),
        ])}
        {has("ms") && (
          <label>
            By, ms
            <DurationInput
              name="ms"
              initialMs={draft.ms}
              maxMs={60_000}
              onValue={(ms) => faults.change({ ms })}
            />
          </label>
        )}
        {has("probability") && (
          <label>
            Share, 0 to 1
            <input
              type="number"
              name="probability"
              min={0}
              max={1}
              step="any"
              required
              value={draft.probability}
              onInput={(event) => faults.change({ probability: event.currentTarget.valueAsNumber })}
            />
          </label>
        )}
      </div>
      <p class="small js-only">Effect: {describeFault(faults.order.value)}.</p>
      <button type="submit" aria-busy={faults.isBusy.value}>Inject</button>
    </ActForm>
  );
}
