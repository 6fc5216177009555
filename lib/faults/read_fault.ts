/** Reads a fault from the fields that a scenario or a request gives. */
import { Fields, ScenarioError } from "../config/fields.ts";
import { PEER_METHODS } from "../dynamo/peer_methods.ts";
import { NAME_PATTERN, NAME_RULE } from "../dynamo/types/config.ts";
import { MESSAGE_LEGS } from "../random/latency.ts";
import { FAULT_KINDS } from "./fault_table.ts";
import {
  BYTES_PER_SECOND_MAX,
  CLIENTS,
  CLOCK_OFFSET_MS_MAX,
  CUT_MODES,
  type CutMode,
  DISK_ACCESSES,
  DURATION_MS_MAX,
  type Fault,
  type FaultKind,
  type Held,
  type Links,
  PRIORITY_CHANGES_MAX,
} from "./faults.ts";

/** The ways in which a fault of a scenario may differ from one that is injected at once. */
interface Leeway {
  readonly defaultAtMs?: number;
  /** Reads the fields that say which node the fault hits. */
  readonly target?: () => { readonly node: string };
}

/** Reads one fault. Throws `ScenarioError` that names the field, its value and what is allowed. */
export function readFault(
  fields: Fields,
  nodes: readonly string[],
  { defaultAtMs, target = () => ({ node: fields.oneOf("node", nodes) }) }: Leeway = {},
): Fault {
  const kind = fields.oneOf("kind", FAULT_KINDS);
  const atMs = fields.number("atMs", 0, DURATION_MS_MAX, defaultAtMs);
  const fault = readBody(kind, atMs, fields, nodes, target);
  fields.refuseOthers();
  return fault;
}

function readBody(
  kind: FaultKind,
  atMs: number,
  fields: Fields,
  nodes: readonly string[],
  node: () => { readonly node: string },
): Fault {
  const lasts = () => ({ atMs, forMs: fields.number("forMs", 0, DURATION_MS_MAX) });
  const down = () => ({ downMs: fields.number("downMs", 0, DURATION_MS_MAX) });
  const ends = [...nodes, CLIENTS];
  const flag = <Name extends string>(name: Name): Partial<Record<Name, true>> =>
    fields.boolean(name, false) ? { [name]: true } as Record<Name, true> : {};
  switch (kind) {
    case "loss":
      return {
        kind,
        ...lasts(),
        ...links(fields, ends),
        probability: fields.probability("probability"),
      };
    case "duplicate": {
      const probability = fields.probability("probability");
      const withinMs = fields.number("withinMs", 0, DURATION_MS_MAX);
      return { kind, ...lasts(), ...links(fields, ends), probability, withinMs };
    }
    case "reorder": {
      const probability = fields.probability("probability");
      const byMs = fields.number("byMs", 0, DURATION_MS_MAX);
      return { kind, ...lasts(), ...links(fields, ends), probability, byMs };
    }
    case "delay":
      return { kind, ...lasts(), ...links(fields, ends), latency: fields.latency("latency") };
    case "priorities": {
      const stepMs = fields.number("stepMs", 0, 1_000);
      return { kind, ...lasts(), ...links(fields, ends), stepMs, changes: readChanges(fields) };
    }
    case "bandwidth": {
      const bytesPerSecond = fields.integer("bytesPerSecond", 1, BYTES_PER_SECOND_MAX);
      return { kind, ...lasts(), ...links(fields, ends), bytesPerSecond };
    }
    case "clog":
      return { kind, ...lasts(), ...links(fields, ends) };
    case "partition":
      return { kind, ...lasts(), groups: readGroups(fields, ends), how: readCut(fields) };
    case "partition-oneway": {
      const from = fields.listOf("from", ends, 1);
      const to = fields.listOf("to", ends, 1);
      return { kind, ...lasts(), from, to, how: readCut(fields) };
    }
    case "flapping": {
      const periodMs = fields.number("periodMs", 1, DURATION_MS_MAX);
      const downMs = fields.number("downMs", 0, periodMs);
      return { kind, ...lasts(), ...links(fields, ends), periodMs, downMs, how: readCut(fields) };
    }
    case "crash":
    case "wipe":
      return { kind, atMs, ...node(), ...down() };
    case "restore": {
      const name = fields.has("name") && { name: fields.text("name", NAME_PATTERN, NAME_RULE) };
      return { kind, atMs, ...node(), agoMs: fields.number("agoMs", 0, atMs), ...down(), ...name };
    }
    case "revert":
      return { kind, atMs, ...node(), agoMs: fields.number("agoMs", 0, atMs) };
    case "kill":
      return { kind, atMs, ...node(), ...down(), torn: fields.probability("torn", 0) };
    case "hold":
      return { kind, ...lasts(), ...node(), ...readHeld(fields, nodes), ...flag("answer") };
    case "restart":
    case "repair":
      return { kind, atMs, ...node() };
    case "pause":
    case "disk-full":
    case "unmount":
    case "key-limit":
      return { kind, ...lasts(), ...node() };
    case "slow-node":
      return { kind, ...lasts(), ...node(), stepMs: fields.number("stepMs", 0, 60_000) };
    case "disk-slow":
      return { kind, ...lasts(), ...node(), factor: fields.number("factor", 1, 100_000) };
    case "disk-failing": {
      const operations = fields.oneOf("operations", ["loads", "stores", "both"], "both");
      return {
        kind,
        ...lasts(),
        ...node(),
        probability: fields.probability("probability"),
        operations,
      };
    }
    case "disk-corrupt": {
      const records = fields.integer("records", 1, 1_000_000);
      return { kind, atMs, ...node(), records, ...flag("cached") };
    }
    case "clock-skew":
      return { kind, ...lasts(), ...node(), byMs: readOffset(fields) };
    case "clock-jump":
      return { kind, atMs, ...node(), byMs: readOffset(fields) };
    case "leave":
      return { kind, atMs, ...node(), ...flag("ends") };
    case "remove":
      return { kind, atMs, ...node(), ...flag("alive"), ...flag("force") };
    case "return":
      return { kind, atMs, ...node(), ...flag("rebuilt") };
    case "accept-loss":
      return { kind, atMs };
    case "join":
      return { kind, atMs, ...node() };
    case "replace":
      return { kind, atMs, ...node(), by: fields.oneOf("by", nodes) };
  }
}

const HOLDABLE = [...Object.keys(PEER_METHODS), ...DISK_ACCESSES] as Held["what"][];
const WITH_KEY: readonly Held["what"][] = [
  "replica.get",
  "replica.put",
  "forward",
  "load",
  "store",
  "remove",
];

function readHeld(fields: Fields, nodes: readonly string[]): Omit<Held, "node" | "answer"> {
  const what = fields.oneOf("what", HOLDABLE);
  if (fields.has("peer") && !(what in PEER_METHODS)) {
    fields.fail("peer", `left out, as '${what}' is an access to the node's own disk`);
  }
  if (fields.has("key") && !WITH_KEY.includes(what)) {
    fields.fail("key", `left out, as '${what}' is not about one key`);
  }
  return {
    what,
    ...fields.has("peer") && { peer: fields.oneOf("peer", nodes) },
    ...fields.has("key") && { key: fields.text("key", /./s, "a key") },
  };
}

function readOffset(fields: Fields): number {
  return fields.number("byMs", -CLOCK_OFFSET_MS_MAX, CLOCK_OFFSET_MS_MAX);
}

function readChanges(fields: Fields): number {
  return fields.integer("changes", 0, PRIORITY_CHANGES_MAX);
}

function readCut(fields: Fields): CutMode {
  return fields.oneOf("how", CUT_MODES, "drop");
}

function links(fields: Fields, ends: readonly string[]): Links {
  return {
    ...(fields.has("from") ? { from: fields.listOf("from", ends, 1) } : {}),
    ...(fields.has("to") ? { to: fields.listOf("to", ends, 1) } : {}),
    ...(fields.has("legs") ? { legs: fields.listOf("legs", MESSAGE_LEGS, 1) } : {}),
  };
}

function readGroups(fields: Fields, ends: readonly string[]): string[][] {
  const given = fields.raw("groups");
  if (!Array.isArray(given) || given.length < 2) {
    return fields.fail("groups", "a list of at least 2 lists of nodes");
  }
  const groups = given.map((group: unknown, i) =>
    new Fields(fields.path, { [`groups[${i}]`]: group }).listOf(`groups[${i}]`, ends, 1)
  );
  const all = groups.flat();
  if (new Set(all).size !== all.length) {
    throw new ScenarioError(fields.at("groups"), "groups that have no node in common", given);
  }
  return groups;
}
