/** Reads and checks the options that `simulate` and `fuzz` share. */
import { routerOf } from "../client/ambient.ts";
import { clusterConfig } from "../dynamo/types/config.ts";
import { DURATION_MS_MAX, type Fault } from "../faults/faults.ts";
import { Fields } from "../config/fields.ts";
import { BACKGROUND_OFF, parseScenario, type Scenario } from "../simulation/scenario/scenario.ts";
import { OPERATIONS_MAX } from "../simulation/workload/workload_plan.ts";
import type { Cluster } from "./cluster.ts";
import type { Platform } from "./platform.ts";
import { processOf, readProcessFault } from "./processes/process_faults.ts";
import { WARNING_CODES, type WarningCode, Warnings } from "./warnings.ts";
import { refuseRecurring } from "../faults/recurrence.ts";

export interface Setting {
  readonly scenario: Scenario;
  /** The faults in the option `faults` that target processes. The others are in `scenario`. */
  readonly processFaults: readonly Fault[];
  readonly setup: ((cluster: Cluster) => unknown) | undefined;
  /** The virtual time, and the number of requests and timers, after which the program is stuck. */
  readonly limit: { readonly ms: number; readonly waits: number };
  readonly realSockets: "warn" | "fail";
  readonly strict: boolean;
  readonly platform: Platform;
  readonly warnings: Warnings;
  /** When this signal aborts, the run fails with the signal's reason. */
  readonly signal?: AbortSignal | undefined;
}

/** The default latencies. They are random, so that each seed orders its messages differently. */
const NETWORK = { latency: "all=uniform(0.2,2)", clients: "uniform(0.1,0.5)" };
const SPARES = 64;
/** The longest virtual time for a program: a scenario's maximum, less an hour for final healing. */
const LIMIT_MS = DURATION_MS_MAX - 3_600_000;
const LIMIT_WAITS = 100_000;

/**
 * Wraps the options of `simulate` or `fuzz`. Throws unless the arguments are object and function.
 */
export function fieldsOf(input: unknown, program: unknown): Fields {
  if (typeof program === "function") return new Fields("", input);
  throw new TypeError("Give options and then a function, as in ({}, async (cluster) => {})");
}

/**
 * Parses the options, and fills in the defaults of a real cluster. Throws `ScenarioError` or
 * `ConfigError` if an option is invalid. `ownFields` names further options that the caller reads.
 */
export function readSetting(
  input: unknown,
  program: unknown,
  platform: Platform,
  ownFields: readonly string[] = [],
): Setting {
  const fields = fieldsOf(input, program);
  for (const name of ["workload", "order", "endWhenIdle"]) {
    if (fields.has(name)) fields.fail(name, "left out, as your function makes the requests");
  }
  if (fields.has("stored")) fields.fail("stored", "left out, as `setup` writes the first keys");
  const { setup } = input as Pick<Setting, "setup">;
  if (setup !== undefined && typeof setup !== "function") fields.fail("setup", "a function");
  const allowed = allowedIn(fields);
  const strict = allowed !== null;
  const realSockets = fields.oneOf("realSockets", ["warn", "fail"], "warn");
  if (realSockets === "fail" && routerOf() === undefined) {
    fields.fail(
      "realSockets",
      'left out without import "dynamo-simulator/globals", which watches sockets',
    );
  }
  const real: Record<string, unknown> = { ...clusterConfig() };
  const background = Object.fromEntries(
    Object.keys(BACKGROUND_OFF).map((name) => [name, real[name]]),
  );
  const nodeCount = parseScenario({ nodes: fields.raw("nodes") }).nodes.length;
  const n = Math.min(clusterConfig().n, nodeCount);
  const faults = fields.raw("faults");
  const listed: unknown[] = Array.isArray(faults) ? faults : [];
  const given = parseScenario({
    ...input as object,
    ...listed.length > 0 && { faults: listed.filter((fault) => processOf(fault) === undefined) },
    config: withDefaults(fields.object("config"), { ...background, n }),
    network: withDefaults(fields.object("network"), NETWORK),
  }, ["setup", "realSockets", "strict", ...ownFields]);
  refuseRecurring(given, "your function or fuzz makes the faults that recur");
  const spares = fields.has("spares") ? given.spares : sparesFor(given);
  const limit = fields.has("durationMs")
    ? { ms: Math.min(given.durationMs, LIMIT_MS), waits: OPERATIONS_MAX }
    : { ms: LIMIT_MS, waits: LIMIT_WAITS };
  const scenario = { ...given, spares, durationMs: DURATION_MS_MAX };
  const ids = [...given.nodes, ...spares].map(({ id }) => id);
  const processFaults = listed.flatMap((fault, i) =>
    processOf(fault) === undefined ? [] : readProcessFault(`faults[${i}]`, fault, ids)
  );
  const warnings = new Warnings(allowed ?? []);
  return { scenario, processFaults, setup, limit, realSockets, strict, platform, warnings };
}

/** Returns the codes of the warnings that the option `strict` waives, or null if it is off. */
function allowedIn(fields: Fields): readonly WarningCode[] | null {
  const strict = fields.raw("strict") ?? false;
  if (typeof strict === "boolean") return strict ? [] : null;
  const { allow, ...others } = Object(strict);
  if (!Array.isArray(allow) || Object.keys(others).length > 0) {
    fields.fail("strict", 'true, false, or an object such as { allow: ["not-repeatable"] }');
  }
  if (!allow.every((code) => WARNING_CODES.includes(code))) {
    fields.object("strict").fail("allow", `a list of some of ${WARNING_CODES.join(", ")}`);
  }
  return allow;
}

export function withSeed(setting: Setting, seed: number): Setting {
  return { ...setting, scenario: { ...setting.scenario, seed } };
}

function withDefaults(fields: Fields, defaults: object): object {
  return {
    ...defaults,
    ...Object.fromEntries(fields.names().map((name) => [name, fields.raw(name)])),
  };
}

/**
 * Returns the default spare nodes. Their ids continue the nodes' numbers, and they take the nodes'
 * zones in turn.
 */
function sparesFor({ nodes }: Scenario): Scenario["spares"] {
  const zones = [...new Set(nodes.flatMap(({ zone }) => zone ?? []))];
  const last = Math.max(
    nodes.length,
    ...nodes.map(({ id }) => Number(/^n(\d{1,9})$/.exec(id)?.[1] ?? 0)),
  );
  return Array.from({ length: SPARES }, (_, i) => {
    const zone = zones[(nodes.length + i) % zones.length];
    return { id: `n${last + 1 + i}`, weight: 1, ...zone !== undefined && { zone } };
  });
}
