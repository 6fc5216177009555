/** Runs a user's function once: it gets its turn, then virtual time passes until it is woken. */
import { clusterConfig } from "../dynamo/types/config.ts";
import { DURATION_MS_MAX, type Fault } from "../simulation/faults/faults.ts";
import { US_PER_MS } from "../simulation/faults/link_rules.ts";
import type { RunResult } from "../simulation/run.ts";
import { Fields } from "../simulation/scenario/fields.ts";
import { BACKGROUND_OFF, parseScenario, type Scenario } from "../simulation/scenario/scenario.ts";
import type { Operation } from "../simulation/workload/history.ts";
import { OPERATIONS_MAX } from "../simulation/workload/workload_plan.ts";
import { formatCount, formatSpan } from "../text/format.ts";
import { type Cluster, clusterOf, membersOf } from "./cluster.ts";
import { type Draw, DrawnFaults, type Hung } from "./drawn_faults.ts";
import { LiveRun } from "./live_run.ts";

export type Program<T> = (cluster: Cluster) => T | Promise<T>;

export interface Setting {
  readonly scenario: Scenario;
  /** Beyond these the program is taken to run for ever. */
  readonly limit: { readonly ms: number; readonly waits: number };
}

export interface Trial<T> {
  readonly ending: { readonly value: T } | { readonly error: unknown };
  readonly result: RunResult;
  readonly operations: readonly Operation[];
  /** Repeats the run without the program. */
  readonly scenario: Scenario;
  /** The drawn faults that have begun. */
  readonly drawn: ReadonlyMap<Fault, Hung>;
  /** For those that were ended early, how long they lasted. */
  readonly shortened: ReadonlyMap<Fault, Fault>;
}

/** They differ from message to message, so that each seed has its own order of events. */
const NETWORK = { latency: "all=uniform(0.2,2)", clients: "uniform(0.1,0.5)" };
const SPARES = 64;
/** Leaves an hour of the longest scenario to the healing. */
const LIMIT_MS = DURATION_MS_MAX - 3_600_000;
const LIMIT_WAITS = 100_000;
/** In real time: how long the program may wait for something outside the simulation. */
const OUTSIDE_MS = 1_500;
const OUTSIDE_LOOK_MS = 10;

/** The first argument of `simulate` or `fuzz`. Throws unless it is an object and a function follows. */
export function fieldsOf(input: unknown, program: unknown): Fields {
  if (typeof program === "function") return new Fields("", input);
  throw new TypeError("Give options and then a function, as in ({}, async (cluster) => {})");
}

/** Throws `ScenarioError` or `ConfigError`. The defaults are those of a real cluster. */
export function readSetting(input: unknown, program: unknown): Setting {
  const fields = fieldsOf(input, program);
  for (const name of ["workload", "order", "endWhenIdle"]) {
    if (fields.has(name)) fields.fail(name, "left out, as your function makes the requests");
  }
  const real: Record<string, unknown> = { ...clusterConfig() };
  const background = Object.fromEntries(
    Object.keys(BACKGROUND_OFF).map((name) => [name, real[name]]),
  );
  const { length } = parseScenario({ nodes: fields.raw("nodes") }).nodes;
  const n = Math.min(clusterConfig().n, length);
  const given = parseScenario({
    ...input as object,
    config: withDefaults(fields.object("config"), { ...background, n }),
    network: withDefaults(fields.object("network"), NETWORK),
  });
  const spares = fields.has("spares") ? given.spares : sparesFor(given);
  const limit = fields.has("durationMs")
    ? { ms: Math.min(given.durationMs, LIMIT_MS), waits: OPERATIONS_MAX }
    : { ms: LIMIT_MS, waits: LIMIT_WAITS };
  return { scenario: { ...given, spares, durationMs: DURATION_MS_MAX }, limit };
}

function withDefaults(fields: Fields, defaults: object): object {
  return {
    ...defaults,
    ...Object.fromEntries(fields.names().map((name) => [name, fields.raw(name)])),
  };
}

/** They continue the names of the nodes, and fill their zones in turn. */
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

export async function runTrial<T>(
  { scenario, limit }: Setting,
  program: Program<T>,
  draw: Draw = () => [],
): Promise<Trial<T>> {
  const live = new LiveRun(scenario);
  const drawn = new DrawnFaults(live, draw, () => membersOf(live));
  const cluster = clusterOf(live, () => drawn.stop());
  let ending: Trial<T>["ending"] | undefined;
  Promise.resolve(cluster).then(program)
    .then((value) => ending ??= { value }, (error) => ending ??= { error });
  try {
    for (await nextTurn(); ending === undefined; await nextTurn()) {
      if (live.isIdle && await returns(() => ending !== undefined || !live.isIdle)) continue;
      do requireWithin(limit, live); while (!live.wakeNext());
    }
  } catch (error) {
    ending = { error };
  }
  drawn.stop();
  const result = live.finish();
  const operations = live.run.driver.history.operations.filter(({ healing }) => !healing);
  const { shortened } = live;
  return { ending, result, operations, scenario: live.scenario, drawn: drawn.timed, shortened };
}

/** Throws if the program seems to wait for ever. */
function requireWithin({ ms, waits }: Setting["limit"], live: LiveRun): void {
  if (live.isIdle && !live.hasLimits) {
    throw new Error(
      `Your function waits for ever: at ${
        formatSpan(live.world.now / US_PER_MS)
      } it has not ended, ` +
        "but no request and no cluster.sleep is open. Look for a promise that nothing resolves, or " +
        "for a real timer",
    );
  }
  const past = live.waits > waits
    ? `${formatCount(waits)} requests and timers`
    : live.nextWakeUs > ms * US_PER_MS
    ? `${formatSpan(ms)} of virtual time`
    : null;
  if (past === null) return;
  throw new Error(
    `Your function seems to wait for ever: it has not ended within ${past}. If it needs that ` +
      "long, set `durationMs` to the virtual time that it may take",
  );
}

// Taken at the start, because test runners replace the timers with fake ones later.
const { setTimeout, setImmediate, MessageChannel } = globalThis as typeof globalThis & {
  setImmediate?: (act: () => void) => unknown;
};

/** Resolves when the program has done all that it can do without waiting: after all microtasks. */
function nextTurn(): Promise<void> {
  return new Promise((resolve) => {
    if (setImmediate !== undefined) return void setImmediate(resolve);
    // A browser delays nested timeouts by 4 ms.
    const { port1, port2 } = new MessageChannel();
    port1.onmessage = () => resolve(port1.close());
    port2.postMessage(null);
  });
}

/** Whether the program returns from a wait outside the simulation. Virtual time stands still. */
async function returns(hasReturned: () => boolean): Promise<boolean> {
  for (let waitedMs = 0; waitedMs < OUTSIDE_MS && !hasReturned(); waitedMs += OUTSIDE_LOOK_MS) {
    await new Promise((resolve) => setTimeout(resolve, OUTSIDE_LOOK_MS));
  }
  return hasReturned();
}
