/** The list of the workbench's controls, in their groups. Each edits one field of the question. */
import { CONFIG_SETTINGS } from "../../lib/config/cluster_settings.ts";
import { KEY_PATTERNS } from "../../lib/random/keys.ts";
import type { Scenario } from "../../lib/simulation/scenario/scenario.ts";
import { ROUTINGS } from "../../lib/simulation/workload/workload_plan.ts";
import type { Control, Groups } from "./control.ts";
import { DELAY_PATH, DELAY_SHAPE, MEAN_DELAY } from "./delay.ts";
import { type FaultGroup, faultGroups } from "./fault_controls.ts";
import { type Question, valuesAt, variedOf } from "./question.ts";

interface Controls {
  readonly plain: Groups;
  readonly faults: readonly FaultGroup[];
  readonly drawer: Groups;
}

const FLAG = [false, true];
const CAPACITY = { stepsPerSecond: 2_000, queueMax: 100 };

export const QUORUMS: Control = {
  path: "quorums",
  label: "or as N/R/W",
  about: "whole settings to compare, such as 3/1/1, 3/2/2",
  kind: "text",
  suggestions: ["3/1/1", "3/2/2", "3/3/1"],
};

const SPEED: Control = {
  path: "capacity.stepsPerSecond",
  label: "Steps a second",
  about: "the capacity of a simulated node. Each message and disk access is a step",
  emptyLabel: "unlimited",
  suggestions: [500, 1_000, 2_000],
  parentDefaults: CAPACITY,
};

const QUEUE: Control = { path: "capacity.queueMax", label: "Longest queue", emptyValue: null };

const BANDWIDTH: Control = {
  path: "network.bytesPerSecond",
  label: "Bandwidth, bytes/s",
  about: "of each link between two nodes",
  emptyLabel: "unlimited",
  suggestions: [100_000, 1_000_000, 10_000_000],
};

const VALUE_BYTES: Control = {
  path: "workload.valueBytes",
  label: "Bytes of a value",
  suggestions: [100, 3_000, 10_000],
};

const ROUTING: Control = {
  path: "workload.routing",
  label: "Clients ask",
  options: ROUTINGS,
  words: {
    any: "any node",
    sticky: "one node each",
    primaries: "a key's owner",
    balancer: "any running node",
    nearest: "the nearest nodes",
  },
  suggestions: ["any", "primaries"],
};

const CLUSTER: readonly Control[] = [
  { path: "nodes", label: "Nodes", suggestions: [4, 8, 16] },
  { path: "config.n", label: "N, copies", suggestions: [3, 4, 5] },
  { path: "config.r", label: "R, for a get", suggestions: [1, 2] },
  { path: "config.w", label: "W, for a put", suggestions: [1, 2] },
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
    emptyLabel: "one after another",
    suggestions: [100, 300, 600, 900],
  },
  { path: "workload.clients", label: "Clients" },
  { path: "workload.keys", label: "Keys", suggestions: [10, 100, 1_000] },
];

const RUNS: readonly Control[] = [
  {
    path: "runs",
    label: "Runs of each point",
    about: "several give error bars",
    emptyLabel: "1",
    isFixed: true,
  },
];

export const OPERATION_LABELS: Readonly<Record<string, string>> = {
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
    { path: "seed", label: "Seed", kind: "sentence", emptyLabel: "1", isFixed: true },
    { path: "durationMs", label: "Load ends by, ms" },
    { path: "endWhenIdle", label: "Faults end with the load", options: FLAG },
    { path: "convergeWithinMs", label: "Longest repair, ms" },
  ],
  "Mix of requests, in parts": Object.entries(OPERATION_LABELS).map(([act, label]) => ({
    path: `workload.acts.${act}`,
    label,
  })),
  "Clients and keys": [
    { path: "workload.pattern", label: "Key pattern", options: KEY_PATTERNS },
    { path: "workload.skew", label: "Skew, Zipf", suggestions: [0, 1, 1.5, 2] },
    VALUE_BYTES,
    { path: "workload.preload", label: "Write all keys first", options: FLAG },
    { path: "workload.startMs", label: "Load begins at, ms" },
    { path: "workload.warmUpMs", label: "Warm-up, ms" },
    { path: "workload.forMs", label: "Load lasts at most, ms" },
    { path: "workload.think", label: "Think time, ms", kind: "spec" },
    ROUTING,
    { path: "workload.sharedContexts", label: "Clients share what they read", options: FLAG },
    { path: "workload.failover", label: "Try another node", options: FLAG },
  ],
  "Latency specs": [
    {
      path: DELAY_PATH,
      label: "Between nodes, ms",
      about: "such as all=uniform(0,20) or all=LNKD-DISK",
      kind: "spec",
      suggestions: ["all=LNKD-SSD", "all=LNKD-DISK"],
    },
    { path: "network.clients", label: "Delay to clients, ms", kind: "spec" },
    { path: "disk.load", label: "Disk read, ms", kind: "spec" },
    { path: "disk.store", label: "Disk write, ms", kind: "spec" },
  ],
  ...Object.groupBy(
    CONFIG_SETTINGS.map(({ name, label, unit, about, input, group }) => ({
      path: `config.${name}`,
      label: unit === undefined || label.endsWith(unit) ? label : `${label}, ${unit}`,
      about,
      group,
      ...["pr", "pw"].includes(name) && { suggestions: [0, 1] },
      ...unit === "ms" && name.includes("Interval") && { suggestions: [500, 1_000, 5_000] },
      ...input.kind === "flag" && { options: FLAG },
      ...input.kind === "choice" && { options: input.options },
    })).filter(({ path }) => !CLUSTER.some((each) => each.path === path)),
    ({ group }): string => group,
  ) as Groups,
};

/**
 * The labels of fields that have no control, or whose control's label is unclear out of context.
 */
export const LABELS = new Map(Object.entries({
  "quorums": "N/R/W",
  "config.n": "N",
  "config.r": "R",
  "config.w": "W",
  "spares": "Spare nodes",
  "order": "Order of events",
  "network.latency": "Delay",
  "network.zones": "Regions",
  "workload.acts": "Mix",
  "workload.ycsb": "YCSB file",
  "workload.trace": "Trace",
  "workload.zone": "Clients are in",
  "workload.openLoop": "Clients do not wait for answers",
  "workload.readBack": "Share of puts that are read back at once",
  "workload.inserts": "Share of puts with a new key",
  "workload.hotKeys": "Hot keys",
  "workload.hotShare": "Share of requests for hot keys",
  "workload.graceMs": "Clients wait beyond the timeout, ms",
  "workload.curve": "Load curve",
  "workload.curveMs": "Length of the load curve, ms",
  "workload.options": "Options of requests",
  "workload.coreWorkload": "Keys are drawn as in YCSB",
  "workload.insertRoom": "Keys kept free for each insert",
  "workload.kind": "Kind of load",
}));

/**
 * The controls whose definition does not depend on the question, unlike those of faults and
 * regions.
 */
export const FIXED_CONTROLS: readonly Control[] = [
  ...CLUSTER,
  QUEUE,
  BANDWIDTH,
  ...LOAD,
  ...RUNS,
  ...Object.values(DRAWER).flat(),
];

/**
 * Returns the controls to show for a question. `scenario` is its first scenario, with all defaults.
 * Every varied field gets a control in the sidebar, even if it has one in the drawer.
 */
export function controlsOf(question: Question, scenario?: Scenario): Controls {
  const zones = Object.keys(scenario?.network.zones ?? {});
  const zone: Control = {
    path: "workload.zone",
    label: "Clients are in",
    options: zones,
    emptyLabel: "every region",
  };
  const faults = faultGroups(question, [...scenario?.nodes ?? [], ...scenario?.spares ?? []]);
  // With a bandwidth limit, even the default value size can decide the result. With regions or
  // faults, the default routing can. So the sidebar shows these controls then.
  const deciding = [
    ...valuesAt(question, BANDWIDTH.path).length > 0 ? [VALUE_BYTES] : [],
    ...zones.length + faults.length > 0 ? [ROUTING] : [],
  ];
  const plain: Groups = {
    Cluster: [...CLUSTER, ...question.capacity === undefined ? [] : [QUEUE]],
    Network: [DELAY_SHAPE, MEAN_DELAY, BANDWIDTH, ...zones.length > 0 ? [zone] : []],
    Load: [...LOAD, ...deciding, ...RUNS],
  };
  const shown = sideControlsOf({ plain, faults }).map(({ path }) => path);
  const others = variedOf(question)
    .filter(([path]) => !shown.includes(path))
    .map(([path, values]) => controlOfVaried(path, values));
  return { plain: { ...plain, "Also varied": others }, faults, drawer: DRAWER };
}

/** Returns the drawer's control for a varied field, or else a generic one. */
function controlOfVaried(path: string, values: unknown): Control {
  const known = FIXED_CONTROLS.find((each) => each.path === path);
  if (known !== undefined) return known;
  const [first] = [values].flat();
  const label = LABELS.get(path) ?? path;
  return typeof first === "string" ? { path, label, kind: "text" } : { path, label };
}

export function sideControlsOf({ plain, faults }: Omit<Controls, "drawer">): Control[] {
  return [...Object.values(plain).flat(), ...faults.flatMap(({ controls }) => controls)];
}
