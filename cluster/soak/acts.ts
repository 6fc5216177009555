/**
 * The *acts* of a soak, which are the things that `--acts` can make happen to its nodes: faults,
 * membership changes and operators' procedures. Most kinds of scenario fault can be named as acts
 * too.
 */
import { FAULT_NAMES, type FaultName } from "../../lib/faults/fault_aliases.ts";
import { FAULTS, type FaultWith, kindsWith } from "../../lib/faults/fault_table.ts";
import type { FaultKind } from "../../lib/faults/faults.ts";

/** The acts that are injected into a launcher's cluster, each with its help text. */
const ABOUT_FAULTS = {
  kill: "kill -9 of one or two nodes",
  pause: "a node stops answering for a while",
  cut: "two groups of nodes cannot reach each other",
  lossy: "a node's messages are lost, duplicated and delayed",
  disk: "a node's disk is slow and fails",
  wipe: "a node comes back with an empty disk",
  restore: "a node comes back with an older copy of its disk",
  "stop-all": "all nodes end, and start in any order",
  join: "a node joins",
  leave: "a node that has joined leaves",
} as const;

/** The acts that imitate an operator of nodes started by hand, each with its help text. */
const ABOUT_OPERATOR_ACTS = {
  "no-flags": "a node restarts without --join, --n and its other settings",
  move: "a node restarts at another address",
  stranger:
    "a node of another cluster, with the same id, name and secret, takes the founder's port",
  "old-backup": "a node comes back with a copy of its disk that is older than the last reaping",
  "full-disk": "a node's disk is full for a while",
} as const;

/** The acts that need nodes started by hand with `--peers`, each with its help text. */
const ABOUT_LISTED_ACTS = {
  refound: "all nodes of --peers start on empty directories and get `init`, while members run",
  lone: "a node starts without --peers on an empty directory, and takes writes before members call",
  unmounted: "several or all owners of a range start without their volumes, which come back later",
} as const;

/** Returns why a soak cannot inject the kind of scenario fault of this name; otherwise null. */
export function whyRefused(name: string): string | null {
  if (name === "accept-loss") {
    return "a soak destroys no range, and after each round it accepts the loss of any that is lost or in doubt";
  }
  return FAULTS[name as FaultKind]?.simulatorOnly ?? null;
}

/** The acts that `--acts all` selects, each with its help text. */
export const ABOUT_ACTS = { ...ABOUT_FAULTS, ...ABOUT_OPERATOR_ACTS, ...ABOUT_LISTED_ACTS };
export type OperatorAct = keyof typeof ABOUT_OPERATOR_ACTS | keyof typeof ABOUT_LISTED_ACTS;
export type FaultAct =
  | keyof typeof ABOUT_FAULTS
  | Exclude<FaultName, FaultWith<{ simulatorOnly: string }>["kind"] | "accept-loss" | OperatorAct>;
export type Act = FaultAct | OperatorAct;
export const ACTS = Object.keys(ABOUT_ACTS) as readonly (keyof typeof ABOUT_ACTS)[];
/** The kinds of scenario fault that `--acts` accepts by name, but that `all` does not include. */
export const FURTHER_ACTS = FAULT_NAMES
  .filter((name) => !(name in ABOUT_ACTS) && whyRefused(name) === null) as readonly Act[];
export const ACT_NAMES: readonly Act[] = [...ACTS, ...FURTHER_ACTS];
export const ACTS_DEFAULT: readonly Act[] = ["kill", "pause", "cut"];

/** The acts that destroy data on a node's disk. */
export const DESTROYING: readonly (Act | FaultKind)[] = [
  ...kindsWith(({ destroys }) => destroys),
  "old-backup",
  "refound",
  "unmounted",
];

/** The acts that change the members, and so move data. */
export const MOVING: readonly (Act | FaultKind)[] = kindsWith(({ group }) =>
  group === "membership"
);

export function isOperatorAct(act: Act): act is OperatorAct {
  return act in ABOUT_OPERATOR_ACTS || needsPeers(act);
}

export function needsPeers(act: Act): boolean {
  return act in ABOUT_LISTED_ACTS;
}
