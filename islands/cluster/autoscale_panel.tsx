/**
 * The autoscaler's panel: its switch, its settings, and its decisions with their reasons, newest
 * first.
 */
import { useSignal } from "@preact/signals";
import { SelectField } from "../../components/fields.tsx";
import { ProblemNote } from "../../components/problem_note.tsx";
import type { Problem } from "../../contract/api.ts";
import {
  AUTOSCALE_DEFAULTS,
  AUTOSCALE_NUMBER_NAMES,
  AUTOSCALE_NUMBERS,
  type AutoscaleSettings,
  type LiveDecision,
  ONE_MACHINE_NOTE,
  POLICY_KINDS,
} from "../../lib/autoscale/live_settings.ts";
import { formatClock } from "../../lib/text/format.ts";
import type { ModelProps } from "./cluster_model.ts";

export function AutoscalePanel({ model }: ModelProps) {
  const { autoscale: { settings, decisions }, nodes, isAttached } = model.cluster.value;
  const draft = useSignal<AutoscaleSettings>(
    settings ?? { ...AUTOSCALE_DEFAULTS, nodesMin: nodes.length, nodesMax: nodes.length + 3 },
  );
  const problem = useSignal<Problem | null>(null);
  if (isAttached) return null;
  const flip = async (event: { preventDefault(): void }) => {
    // The click does not flip the switch. The switch flips when the server reports the new state.
    event.preventDefault();
    if (settings !== null) draft.value = settings;
    const answer = await model.autoscale(settings === null ? draft.value : null);
    problem.value = answer.ok ? null : answer.problem;
  };
  return (
    <section class="autoscale js-only" aria-label="Autoscaler">
      <label class="check">
        <input type="checkbox" role="switch" checked={settings !== null} onClick={flip} />
        <span>
          Autoscale <small>{ONE_MACHINE_NOTE}</small>
        </span>
      </label>
      <ProblemNote problem={problem.value} />
      <details>
        <summary>Bounds and policy{settings !== null && " (switch off to change them)"}</summary>
        <fieldset key={JSON.stringify(settings)} disabled={settings !== null}>
          <Settings
            shown={settings ?? draft.value}
            change={(change) => draft.value = { ...draft.value, ...change }}
          />
        </fieldset>
      </details>
      {decisions.length > 0 && <Decisions decisions={decisions} />}
    </section>
  );
}

interface SettingsProps {
  readonly shown: AutoscaleSettings;
  readonly change: (change: Partial<AutoscaleSettings>) => void;
}

function Settings({ shown, change }: SettingsProps) {
  const number = (name: Exclude<keyof AutoscaleSettings, "kind" | "dryRun">, label: string) => (
    <label key={name}>
      {label}
      <input
        type="number"
        name={name}
        step="any"
        defaultValue={shown[name]}
        onInput={(event) => change({ [name]: event.currentTarget.valueAsNumber })}
      />
      {name !== "nodesMin" && name !== "nodesMax" && <small>{AUTOSCALE_NUMBERS[name].about}</small>}
    </label>
  );
  const isUsed = (name: string) => shown.kind === "predictive" || !/^(period|lead)/.test(name);
  return (
    <div class="fields">
      {number("nodesMin", "Fewest nodes")}
      {number("nodesMax", "Most nodes")}
      <SelectField
        name="policy"
        label="Policy"
        value={shown.kind}
        options={POLICY_KINDS}
        onValue={(kind) => change({ kind })}
      />
      <label class="check">
        <input
          type="checkbox"
          name="dryRun"
          checked={shown.dryRun}
          onChange={(event) => change({ dryRun: event.currentTarget.checked })}
        />
        <span>
          Dry run <small>decides, and changes nothing</small>
        </span>
      </label>
      {AUTOSCALE_NUMBER_NAMES.filter(isUsed)
        .map((name) => number(name, AUTOSCALE_NUMBERS[name].label))}
    </div>
  );
}

function Decisions({ decisions }: { readonly decisions: readonly LiveDecision[] }) {
  return (
    <ol class="plain decisions" tabIndex={0} aria-label="Decisions, newest first">
      {decisions.toReversed().map(({ at, nodes, wish, reason, dryRun }) => (
        <li key={`${at} ${reason}`}>
          <time>{formatClock(at).slice(0, 8)}</time>
          <span>
            {wish !== nodes && <strong>{nodes} → {wish}{dryRun && " (dry run)"}</strong>} {reason}
          </span>
        </li>
      ))}
    </ol>
  );
}
