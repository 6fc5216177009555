/** The form that starts a load test. The rarely changed settings are collapsed. */
import { ActForm } from "../../../components/act_form.tsx";
import {
  countOptions,
  DurationInput,
  type FieldProps,
  NumberField,
  SelectField,
} from "../../../components/fields.tsx";
import { ProblemNote } from "../../../components/problem_note.tsx";
import { WORKLOADS } from "../../../lib/load/workloads.ts";
import { YCSB } from "../../../lib/experiments/workload/mixes.ts";
import { inMs } from "../../../lib/random/duration.ts";
import { KEY_CHOICES, type KeyChoice } from "../../../contract/api.ts";
import type { ModelProps } from "../cluster_model.ts";
import type { LoadFields } from "../../../contract/forms/load_fields.ts";
import type { LoadModel } from "./load_model.ts";

const KEYS: Record<KeyChoice, readonly [label: string, why: string]> = {
  "uniform": ["uniform", "every key is equally popular"],
  "hot-set": ["hot set", "1% of the keys get 90% of the requests"],
  "zipfian": ["zipfian", "few keys are very popular, as on the web"],
  "scrambled-zipfian": [
    "scrambled zipfian",
    "YCSB's: the hottest key gets about 4% of the requests",
  ],
  "latest": ["latest", "the newest keys are the most popular"],
};

const LOOPS = {
  closed: "closed loop: a slow store is asked less often",
  open: "open loop: delays count from the intended start",
};

export function LoadForm({ model }: ModelProps) {
  const { load } = model;
  const action = `/clusters/${model.cluster.value.id}/load`;
  return (
    <ActForm class="load-form" action={action} onAct={() => void load.start()}>
      <MainFields model={model} />
      <details class="load-more">
        <summary>More settings</summary>
        <MoreFields model={model} />
      </details>
      <div class="buttons">
        <button type="submit" aria-busy={load.busy.value}>Run</button>
      </div>
      <ProblemNote problem={load.problem.value} />
    </ActForm>
  );
}

/** Returns the props of the input for one field of the load form. */
function fieldOf<Name extends keyof LoadFields>(
  load: LoadModel,
  name: Name,
  label: string,
  why: string,
) {
  const onValue = (value: string | number) => load.change({ [name]: value });
  return { name, label, why, value: load.fields.value[name], onValue };
}

function MainFields({ model: { load } }: ModelProps) {
  const { workload, loop, ends } = load.fields.value;
  const aboutWorkload = WORKLOADS.find(({ name }) => name === workload)?.about ?? "";
  return (
    <div class="fields">
      <SelectField
        {...fieldOf(load, "workload", "Workload", aboutWorkload)}
        options={WORKLOADS.map(({ name }) => [name, isYcsb(name) ? `YCSB ${name}` : name])}
      />
      <SelectField
        {...fieldOf(load, "loop", "Requests come", LOOPS[loop])}
        name=""
        options={[["closed", "after an answer"], ["open", "at a fixed rate"]]}
      />
      {loop === "closed"
        ? (
          <NumberField
            key="concurrency"
            {...fieldOf(load, "concurrency", "Clients", "each has one request in flight")}
            max={512}
          />
        )
        : (
          <NumberField
            key="ratePerSecond"
            {...fieldOf(
              load,
              "ratePerSecond",
              "Requests a second",
              "on average; they arrive at random",
            )}
            max={100_000}
          />
        )}
      <SelectField
        {...fieldOf(load, "ends", "It ends after", "or when you stop it")}
        name=""
        options={[["seconds", "a time"], ["count", "a number of requests"]]}
      />
      {ends === "seconds"
        ? (
          <SecondsField
            {...fieldOf(load, "seconds", "Time, s", "such as 30 or 2 min; without the ramp-up")}
            min={0.1}
          />
        )
        : <NumberField {...fieldOf(load, "count", "Requests", "in all")} max={1_000_000} />}
    </div>
  );
}

function isYcsb(workload: string): boolean {
  return YCSB.some(({ name }) => name === workload);
}

function MoreFields({ model }: ModelProps) {
  const { load } = model;
  const { nodes, config } = model.cluster.value;
  const { keys } = load.fields.value;
  const aboutKeys = keys === "" ? "as the workload defines it" : KEYS[keys][1];
  const quorums = [["", "the cluster's own"] as const, ...countOptions(config.n)];
  return (
    <div class="fields">
      <SecondsField
        {...fieldOf(load, "rampUpSeconds", "Ramp-up, s", "to grow to the full load; not measured")}
        min={0}
      />
      <SelectField
        {...fieldOf(load, "keys", "Keys", aboutKeys)}
        options={[
          ["", "the workload's own"],
          ...KEY_CHOICES.map((choice) => [choice, KEYS[choice][0]] as const),
        ]}
      />
      <NumberField
        {...fieldOf(load, "keyCount", "Different keys", "each is written once first")}
        max={1_000_000}
      />
      <NumberField
        {...fieldOf(load, "valueBytes", "Value size, bytes", "of each put")}
        min={0}
        max={1_048_576}
      />
      <SelectField
        {...fieldOf(load, "r", "R", "nodes that must answer a get")}
        options={quorums}
      />
      <SelectField
        {...fieldOf(load, "w", "W", "nodes that must commit a put")}
        options={quorums}
      />
      <SelectField
        {...fieldOf(load, "to", "Send to", "asking an owner of the key saves one hop")}
        options={[
          ["any", "any node"],
          ["partition-aware", "an owner of the key"],
          ...nodes.map(({ id }) => id),
        ]}
      />
      <TextField {...fieldOf(load, "name", "Name", "to find the load again")} />
      <TextField {...fieldOf(load, "thresholds", "Thresholds", "such as p99<50ms, errors<0.1%")} />
    </div>
  );
}

const DAY_MS = 86_400_000;

function SecondsField(
  { name, label, why, min, value, onValue }: FieldProps<number> & { readonly min: number },
) {
  return (
    <label>
      {label}
      <DurationInput
        name={name}
        unit="s"
        initialMs={inMs(value, "s")}
        minMs={inMs(min, "s")}
        maxMs={DAY_MS}
        onValue={(ms) => onValue(ms / 1_000)}
      />
      <small>{why}</small>
    </label>
  );
}

function TextField({ name, label, why, value, onValue }: FieldProps<string>) {
  return (
    <label>
      {label}
      <input
        type="text"
        name={name}
        maxLength={80}
        value={value}
        onInput={(event) => onValue(event.currentTarget.value)}
      />
      <small>{why}</small>
    </label>
  );
}
