/** Shows the controls that a task allows: a row for each action, with a button for each node. */
import { useSignal } from "@preact/signals";
import { SecondaryButton } from "../../components/buttons.tsx";
import { countOptions, SelectField } from "../../components/fields.tsx";
import { MENU_ACTS } from "../../components/stage/node_acts.ts";
import { FaultDuration, TimeField } from "../time_machine/views/change_panel.tsx";
import { timedActs } from "../time_machine/views/node_acts.ts";
import { FAULT_MS, TIMED_ACTS } from "../time_machine/edits.ts";
import type { RunProps } from "../time_machine/time_machine.ts";
import { ACTS } from "../../lib/simulation/workload/workload_plan.ts";
import { type Control, keyOf } from "./controls.ts";

export function TaskPanel({ allows, ...props }: RunProps & { allows: readonly Control[] }) {
  return (
    <div class="change-run">
      <div class="change-fields">
        <TimeField {...props} />
      </div>
      {allows.map((control, i) => <ControlRow key={i} control={control} {...props} />)}
    </div>
  );
}

function ControlRow({ control, machine, run }: RunProps & { readonly control: Control }) {
  const { act, nodes, item, sets } = control;
  const { config } = run.scenario;
  const value = useSignal(sets === "r" || sets === "w" ? config[sets] : FAULT_MS);
  const fault = TIMED_ACTS.find((each) => each === act);
  const request = ACTS.find((each) => each === act);
  const title = fault !== undefined
    ? MENU_ACTS[fault].title
    : `Send ${act}${item === null ? "" : ` “${item}”`} to`;
  const apply = (node: string) => {
    if (fault !== undefined) {
      timedActs(machine, run, () => true, value.value).apply(fault, node);
    } else if (request !== undefined) {
      const options = sets === null ? {} : { [sets]: value.value };
      machine.addRequest(request, keyOf(run.scenario), node, item ?? "", options);
    }
  };
  return (
    <fieldset>
      <legend>{title}{fault !== undefined && sets === null && `, for ${FAULT_MS} ms`}</legend>
      <div class="change-fields">
        {sets === "forMs" && <FaultDuration onValue={(ms) => value.value = ms} />}
        {(sets === "r" || sets === "w") && (
          <SelectField
            label={sets.toUpperCase()}
            value={`${value.value}`}
            options={countOptions(config.n)}
            onValue={(count) => value.value = Number(count)}
          />
        )}
      </div>
      <div class="buttons">
        {nodes.map((node) => (
          <SecondaryButton
            key={node}
            aria-label={`${title} ${node}`}
            onClick={({ currentTarget }) => {
              const field = currentTarget.closest("fieldset")?.querySelector("input");
              if (field?.reportValidity() !== false) apply(node);
            }}
          >
            {node}
          </SecondaryButton>
        ))}
      </div>
    </fieldset>
  );
}
