/** The workbench's controls. Each shows one field of the question's file. */
import { CONFIG_SETTINGS } from "../../lib/config/cluster_settings.ts";
import type { Value } from "../../lib/experiments/questions/varied.ts";
import { KEY_PATTERNS } from "../../lib/random/keys.ts";
import { ROUTINGS } from "../../lib/simulation/workload/workload_plan.ts";
import { listOf, type Question, variedOf } from "./question.ts";

export interface Control {
  readonly path: string;
  readonly label: string;
  readonly about?: string;
  /** Without it, a number. A `spec` is a latency, and a `sentence` has commas of its own. */
  readonly kind?: "spec" | "text" | "sentence";
  readonly options?: readonly Value[];
  /** What it means to leave it empty, if that is no value. */
  readonly none?: string;
  /** What the button "vary" fills in. Without it, values around the present one. */
  readonly tries?: readonly Value[];
  /** It belongs to the experiment and not to its scenario, so it cannot be varied. */
  readonly isFixed?: true;
  /** The object that the field is in, for a question that lacks it. With `none`, emptying removes it. */
  readonly within?: Question;
}

export type Groups = Readonly<Record<string, readonly Control[]>>;

const FLAG = [false, true];
const CAPACITY = { stepsPerSecond: 2_000, queueMax: 100 };

export const QUORUMS: Control = {
  path: "quorums",
  label: "or as N/R/W",
  about: "whole settings to compare, such as 3/1/1, 3/2/2",
  kind: "text",
  tries: ["3/1/1", "3/2/2", "3/3/1"],
};

const SPEED: Control = {
  path: "capacity.stepsPerSecond",
  label: "Steps a second",
  about: "the capacity of a simulated node. With N=3, a get takes 8 steps in the cluster",
  none: "unlimited",
  tries: [500, 1_000, 2_000],
  within: CAPACITY,
};

export const LATENCY: Control = {
  path: "network.latency",
  label: "Delay, ms",
  about: "of a message between nodes, such as all=10 or all=uniform(0,20)",
  kind: "spec",
  tries: ["all=10", "all=20", "all=30"],
};

const CLUSTER: readonly Control[] = [
  { path: "nodes", label: "Nodes", tries: [4, 8, 16] },
  { path: "config.n", label: "N, copies", tries: [3, 4, 5] },
  { path: "config.r", label: "R, for a get", tries: [1, 2] },
  { path: "config.w", label: "W, for a put", tries: [1, 2] },
  QUORUMS,
  {
    path: "config.sloppy",
    label: "Sloppy quorum",
    about: "yes also turns hinted handoff on, and no means strict",
    options: FLAG,
  },
  SPEED,
];

const LOAD: readonly Control[] = [
  { path: "workload.operations", label: "Requests", about: "in each run" },
  {
    path: "workload.rate",
    label: "Requests a second",
    none: "one after another",
    tries: [100, 300, 600, 900],
  },
  { path: "workload.clients", label: "Clients" },
  { path: "workload.keys", label: "Keys", tries: [10, 100, 1_000] },
];

const RUNS: readonly Control[] = [
  {
    path: "runs",
    label: "Runs of each point",
    about: "several give error bars",
    none: "1",
    isFixed: true,
  },
];

const ACTS = {
  "get": "Gets",
  "put-with-context": "Puts",
  "put": "Blind puts",
  "update": "Get, then put",
  "delete": "Deletes",
  "delete-blind": "Blind deletes",
};

const DRAWER: Groups = {
  "Experiment": [
    { path: "question", label: "Question", kind: "sentence", isFixed: true },
    { path: "seed", label: "Seed", kind: "sentence", none: "1", isFixed: true },
  ],
  "Mix of requests, in parts": Object.entries(ACTS).map(([act, label]) => ({
    path: `workload.acts.${act}`,
    label,
  })),
  "Clients and keys": [
    { path: "workload.pattern", label: "Key pattern", options: KEY_PATTERNS },
    { path: "workload.skew", label: "Skew, Zipf", tries: [0, 1, 1.5, 2] },
    { path: "workload.valueBytes", label: "Bytes of a value" },
    { path: "workload.preload", label: "Write all keys first", options: FLAG },
    { path: "workload.warmUpMs", label: "Warm-up, ms" },
    { path: "workload.think", label: "Think time, ms", kind: "spec" },
    {
      path: "workload.routing",
      label: "Node to ask",
      options: ROUTINGS,
      tries: ["any", "primaries"],
    },
    { path: "workload.failover", label: "Try another node", options: FLAG },
    { path: "network.clients", label: "Delay to clients, ms", kind: "spec" },
  ],
  "Disks and queues": [
    { path: "disk.load", label: "Disk read, ms", kind: "spec" },
    { path: "disk.store", label: "Disk write, ms", kind: "spec" },
    { path: "capacity.queueMax", label: "Longest queue", within: CAPACITY },
  ],
  ...Object.groupBy(
    CONFIG_SETTINGS.map(({ name, label, unit, about, input, group }) => ({
      path: `config.${name}`,
      label: unit === undefined ? label : `${label}, ${unit}`,
      about,
      group,
      ...["pr", "pw"].includes(name) && { tries: [0, 1] },
      ...unit === "ms" && name.includes("Interval") && { tries: [500, 1_000, 5_000] },
      ...input.kind === "flag" && { options: FLAG },
      ...input.kind === "choice" && { options: input.options },
    })).filter(({ path }) => !CLUSTER.some((each) => each.path === path)),
    ({ group }): string => group,
  ) as Groups,
};

/** `zones` are those of the question's matrix. What it varies is always among the plain controls. */
export function controlsOf(
  question: Question,
  zones: readonly string[],
): { plain: Groups; drawer: Groups } {
  const zone: Control = {
    path: "workload.zone",
    label: "Clients are in",
    options: zones,
    none: "every region",
  };
  const plain: Groups = {
    Cluster: CLUSTER,
    Network: zones.length > 0 ? [LATENCY, zone] : [LATENCY],
    Load: [...LOAD, ...RUNS],
    Faults: faultControls(question),
  };
  const find = (groups: Groups, path: string): Control | undefined =>
    Object.values(groups).flat().find((each) => each.path === path);
  const others = variedOf(question).filter(([path]) => !find(plain, path)).map((
    [path, values],
  ): Control =>
    find(DRAWER, path) ??
      { path, label: path, ...typeof [values].flat()[0] === "string" && { kind: "text" } }
  );
  return { plain: { ...plain, "Also varied": others }, drawer: DRAWER };
}

/** Recurring crashes and lost messages, and the numbers of any other fault that the file has. */
function faultControls(question: Question): Control[] {
  const faults = listOf(question.faults);
  const crashes = { kind: "crash", everyMs: 1_000, downMs: 1_000 };
  const losses = { kind: "loss", atMs: 0, forMs: 3_600_000 };
  const known = [
    faults.findIndex(({ kind, everyMs }) => kind === "crash" && everyMs !== undefined),
    faults.findIndex(({ kind, forMs }) => kind === "loss" && forMs === losses.forMs),
  ];
  const [crash, loss] = known.map((i) => `faults[${i < 0 ? faults.length : i}]`);
  const others = faults.flatMap((fault, i) =>
    Object.keys(known.includes(i) ? {} : fault).filter((name) => typeof fault[name] === "number")
      .map((name) => ({ path: `faults[${i}].${name}`, label: `${i + 1}. ${fault.kind}, ${name}` }))
  );
  return [
    {
      path: `${crash}.everyMs`,
      label: "A crash every, ms",
      about: "on average, of a random node",
      none: "never",
      tries: [250, 500, 1_000, 2_000],
      within: crashes,
    },
    { path: `${crash}.downMs`, label: "Down for, ms", tries: [500, 1_000, 2_000], within: crashes },
    {
      path: `${loss}.probability`,
      label: "Messages lost, 0–1",
      none: "none",
      tries: [0, 0.02, 0.05, 0.1],
      within: losses,
    },
    ...others,
  ];
}
