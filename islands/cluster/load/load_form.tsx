/** The form that starts a load. What is rarely changed is folded. */
import { ActForm } from "../../../components/act_form.tsx";
import {
  countOptions,
  DurationInput,
  NumberField,
  SelectField,
} from "../../../components/fields.tsx";
import { ProblemNote } from "../../../components/problem_note.tsx";
import { WORKLOADS } from "../../../lib/experiments/load/workloads.ts";
import { YCSB } from "../../../lib/experiments/workload/mixes.ts";
import { inMs } from "../../../lib/random/duration.ts";
import { KEY_CHOICES, type KeyChoice } from "../../../contract/api.ts";
import type { ClusterModel } from "../cluster_model.ts";
import type { LoadFields } from "../../../contract/forms/load_fields.ts";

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

export function LoadForm({ model }: { readonly model: ClusterModel }) {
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

function MainFields({ model: { load } }: { readonly model: ClusterModel }) {
  const fields = load.fields.value;
  const { workload, loop, ends } = fields;
  const set = (name: keyof LoadFields) => (value: string | number) =>
    load.change({ [name]: value });
  return (
    <div class="fields">
      <SelectField
        name="workload"
        label="Workload"
        why={WORKLOADS.find(({ name }) => name === workload)?.about ?? ""}
        value={workload}
        options={WORKLOADS.map(({ name }) => [name, isYcsb(name) ? `YCSB ${name}` : name])}
        onValue={set("workload")}
      />
      <SelectField
        name=""
        label="Requests come"
        why={loop === "closed"
          ? "closed loop: a slow store is asked less often"
          : "open loop: delays count from the intended start"}
        value={loop}
        options={[["closed", "after an answer"], ["open", "at a fixed rate"]]}
        onValue={set("loop")}
      />
      {loop === "closed"
        ? (
          <NumberField
            key="concurrency"
            name="concurrency"
            label="Clients"
            why="each has one request in flight"
            max={512}
            value={fields.concurrency}
            onValue={set("concurrency")}
          />
        )
        : (
          <NumberField
            key="ratePerSecond"
            name="ratePerSecond"
            label="Requests a second"
            why="on average; they arrive at random"
            max={100_000}
            value={fields.ratePerSecond}
            onValue={set("ratePerSecond")}
          />
        )}
      <SelectField
        name=""
        label="It ends after"
        why="or when you stop it"
        value={ends}
        options={[["seconds", "a time"], ["count", "a number of requests"]]}
        onValue={set("ends")}
      />
      {ends === "seconds"
        ? (
          <SecondsField
            name="seconds"
            label="Time, s"
            why="such as 30 or 2 min; without the ramp-up"
            min={0.1}
            value={fields.seconds}
            onValue={set("seconds")}
          />
        )
        : (
          <NumberField
            key="count"
            name="count"
            label="Requests"
            why="in all"
            max={1_000_000}
            value={fields.count}
            onValue={set("count")}
          />
        )}
    </div>
  );
}

function isYcsb(workload: string): boolean {
  return YCSB.some(({ name }) => name === workload);
}

function MoreFields({ model }: { readonly model: ClusterModel }) {
  const { load } = model;
  const { nodes, config } = model.cluster.value;
  const fields = load.fields.value;
  const { keys } = fields;
  const set = (name: keyof LoadFields) => (value: string | number) =>
    load.change({ [name]: value });
  const own: readonly [string, string] = ["", "the cluster's own"];
  return (
    <div class="fields">
      <SecondsField
        name="rampUpSeconds"
        label="Ramp-up, s"
        why="to grow to the full load; not measured"
        min={0}
        value={fields.rampUpSeconds}
        onValue={set("rampUpSeconds")}
      />
      <SelectField
        name="keys"
        label="Keys"
        why={keys === "" ? "as the workload defines it" : KEYS[keys][1]}
        value={keys}
        options={[
          ["", "the workload's own"],
          ...KEY_CHOICES.map((choice) => [choice, KEYS[choice][0]] as const),
        ]}
        onValue={set("keys")}
      />
      <NumberField
        name="keyCount"
        label="Different keys"
        why="each is written once first"
        max={1_000_000}
        value={fields.keyCount}
        onValue={set("keyCount")}
      />
      <NumberField
        name="valueBytes"
        label="Value size, bytes"
        why="of each put"
        min={0}
        max={1_048_576}
        value={fields.valueBytes}
        onValue={set("valueBytes")}
      />
      <SelectField
        name="r"
        label="R"
        why="replicas that must answer a get"
        value={fields.r}
        options={[own, ...countOptions(config.n)]}
        onValue={set("r")}
      />
      <SelectField
        name="w"
        label="W"
        why="replicas that must commit a put"
        value={fields.w}
        options={[own, ...countOptions(config.n)]}
        onValue={set("w")}
      />
      <SelectField
        name="to"
        label="Send to"
        why="asking a replica of the key saves one hop"
        value={fields.to}
        options={[
          ["any", "any node"],
          ["partition-aware", "a replica of the key"],
          ...nodes.map(({ id }) => [id, id] as const),
        ]}
        onValue={set("to")}
      />
      <TextField
        name="name"
        label="Name"
        why="to find the load again"
        value={fields.name}
        onValue={set("name")}
      />
      <TextField
        name="thresholds"
        label="Thresholds"
        why="such as p99<50ms, errors<0.1%"
        value={fields.thresholds}
        onValue={set("thresholds")}
      />
    </div>
  );
}

interface SecondsFieldProps {
  readonly name: string;
  readonly label: string;
  readonly why: string;
  readonly min: number;
  readonly value: number;
  readonly onValue: (seconds: number) => void;
}

const DAY_MS = 86_400_000;

function SecondsField({ name, label, why, min, value, onValue }: SecondsFieldProps) {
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

interface TextFieldProps {
  readonly name: string;
  readonly label: string;
  readonly why: string;
  readonly value: string;
  readonly onValue: (value: string) => void;
}

function TextField({ name, label, why, value, onValue }: TextFieldProps) {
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
