/** Runs a user's function once: it gets its turn, then virtual time passes until it is woken. */
import { routerOf } from "../client/ambient.ts";
import type { Fault } from "../faults/faults.ts";
import { US_PER_MS } from "../faults/link_rules.ts";
import type { RunResult } from "../simulation/run.ts";
import type { Scenario } from "../simulation/scenario/scenario.ts";
import type { Operation } from "../simulation/workload/history.ts";
import { formatCount, formatSpan } from "../text/format.ts";
import { type Cluster, clusterOf } from "./cluster.ts";
import { type Draw, DrawnFaults, type Hung } from "./drawn_faults.ts";
import { LiveRun } from "./live_run.ts";
import { Processes } from "./processes/processes.ts";
import type { Setting } from "./setting.ts";
import { Exchanged } from "./simulated_host.ts";
import { Surroundings } from "./surroundings.ts";

export type Program<T, Fixture = never> = (cluster: Cluster, fixture: Fixture) => T | Promise<T>;

export interface Trial<T> {
  readonly ending: { readonly value: T } | { readonly error: unknown };
  /** The virtual time until the function returned or threw. */
  readonly tookMs: number;
  readonly result: RunResult;
  readonly operations: readonly Operation[];
  /** The ids of those that their callers have aborted. */
  readonly aborted: ReadonlySet<number>;
  /** By id, the process that has sent it. */
  readonly senders: ReadonlyMap<number, string>;
  /** How many of them `setup` has made. */
  readonly setupRequests: number;
  /** Repeats the run without the program. */
  readonly scenario: Scenario;
  readonly processes: readonly { readonly name: string; readonly hasMessages: boolean }[];
  readonly hasProcessFaults: boolean;
  /** The drawn faults that have begun. */
  readonly drawn: ReadonlyMap<Fault, Hung>;
  /** For those that the program has ended, how long they lasted. */
  readonly shortened: ReadonlyMap<Fault, Fault>;
}

/** In real time: how long the program may wait for something outside the simulation. */
const OUTSIDE_MS = 1_500;
/** For how long what the function has left open goes on. Each open wait allows some more of both kinds. */
const AFTERWARDS = { ms: 60_000, requests: 1_000, timers: 10_000, forEachOpen: 20 };

export async function runTrial<T>(
  setting: Setting,
  program: Program<T>,
  draw: Draw = () => [],
): Promise<Trial<T>> {
  const { scenario, setup, limit, warnings } = setting;
  const live = new LiveRun(scenario, warnings);
  const exchanged = new Exchanged();
  const surroundings = new Surroundings(live, exchanged);
  surroundings.allowsRealSockets = setting.realSockets === "warn";
  const processes = new Processes(surroundings);
  for (const fault of setting.processFaults) processes.schedule(fault);
  const drawn = new DrawnFaults(live, processes, draw);
  const cluster = clusterOf(surroundings, processes, () => drawn.stop());
  let [setupRequests, tookMs] = [0, 0];
  let returned: { readonly value: T } | undefined;
  const main = async (): Promise<void> => {
    const fixture = await setup?.(cluster);
    setupRequests = live.run.driver.history.size;
    live.beforeRequest = (request) => drawn.onRequest(request);
    processes.onOccasion = (name, occasion, atUs) => drawn.onOccasion(name, occasion, atUs);
    for (const { name } of processes.declared) drawn.onOccasion(name, "running", live.world.now);
    returned = { value: await program(cluster, fixture as never) };
  };
  // Not at once: the stack of an error would show who called, and differ from that of the next run.
  const start = () => Promise.resolve().then(main).catch((error) => surroundings.fail(error));
  const router = routerOf<Surroundings>();
  router?.refresh();
  void (router === undefined ? start() : router.enter(surroundings, start));
  try {
    await takeTurns(
      live,
      surroundings,
      setting,
      () => returned !== undefined,
      () => requireWithin(limit, live, processes),
    );
    tookMs = cluster.nowMs;
    if (live.openWaits > 0) await runOn(live, surroundings, setting);
    const { tidiedAtUs } = surroundings;
    while (live.nextTimerUs <= tidiedAtUs) if (live.wakeNext()) await setting.platform.nextTurn();
  } catch (error) {
    surroundings.fail(error);
  }
  drawn.stop();
  const result = live.finish();
  // Libraries need a turn to take closed connections out of their pools.
  if (surroundings.end()) await setting.platform.nextTurn();
  for (const { name, isDeclared } of processes.all) {
    if (isDeclared || surroundings.failure !== null) continue;
    warnings.add(
      `undeclared ${name}`,
      `\`faults\` names process ${name}, which was never declared`,
    );
  }
  return {
    ending: surroundings.failure ?? returned as { readonly value: T },
    tookMs,
    result,
    operations: live.run.driver.history.operations.filter(({ healing }) => !healing),
    aborted: exchanged.aborted,
    senders: exchanged.senders,
    setupRequests,
    scenario: live.scenario,
    processes: processes.declared,
    hasProcessFaults: processes.declared.some(({ faults }) => faults.begun.length > 0),
    drawn: drawn.timed,
    shortened: live.shortened,
  };
}

/** Wakes the program until it fails or `isDone`. `check` is called before time passes. */
async function takeTurns(
  live: LiveRun,
  surroundings: Surroundings,
  { platform, signal }: Setting,
  isDone: () => boolean,
  check: () => void = () => {},
): Promise<void> {
  const isOver = (): boolean => surroundings.failure !== null || isDone();
  const hasReturned = (): boolean =>
    isOver() || !live.isIdle || surroundings.held !== null || signal?.aborted === true;
  for (await platform.nextTurn();; await platform.nextTurn()) {
    routerOf()?.refresh();
    if (surroundings.failure === null && surroundings.held !== null) await surroundings.held;
    else if (isOver()) return;
    else {
      if (signal?.aborted) throw signal.reason;
      // Virtual time stands still while the program waits only for something outside.
      if (live.isIdle && (await platform.pause(OUTSIDE_MS, hasReturned), hasReturned())) continue;
      do check(); while (!isOver() && !live.wakeNext());
    }
  }
}

/** A run owns what it starts: an assertion behind a forgotten `await` is reached too. */
async function runOn(live: LiveRun, surroundings: Surroundings, setting: Setting): Promise<void> {
  const { ms, requests, timers, forEachOpen } = AFTERWARDS;
  const { history } = live.run.driver;
  const more = forEachOpen * live.openWaits;
  const endUs = live.world.now + ms * US_PER_MS;
  const [requestsMax, waitsMax] = [
    history.size + requests + more,
    live.waits + requests + timers + more,
  ];
  const isCutOff = (): boolean => history.size > requestsMax || live.waits > waitsMax;
  await takeTurns(
    live,
    surroundings,
    setting,
    () => live.openWaits === 0 || live.nextWakeUs > endUs || isCutOff(),
  );
  if (!isCutOff()) return;
  setting.warnings.add(
    "cut off",
    `Seed ${live.scenario.seed} was ended amid work that your function has left open. Await it, or stop it`,
  );
}

/** Throws if the program seems to wait for ever. */
function requireWithin({ ms, waits }: Setting["limit"], live: LiveRun, processes: Processes): void {
  const errorOf = (text: string): Error => new Error([text, ...processes.hindrances].join(".\n"));
  if (live.isIdle && !live.hasLimits) {
    const at = `Your function waits for ever: at ${
      formatSpan(live.world.now / US_PER_MS)
    } it has not ended, `;
    throw errorOf(
      routerOf() === undefined
        ? `${at}but no request and no cluster.sleep is open. Look for a promise that nothing resolves. ` +
          'Or import "dynamo-simulator/globals" first, if it waits for a real timer'
        : `${at}but no request and no timer is open. Look for a promise that nothing resolves, for a ` +
          "real or fake timer that a library took before dynamo-simulator/globals could route it, or for a " +
          "module's queue or lock that an earlier run still holds",
    );
  }
  const past = live.waits > waits
    ? `${formatCount(waits)} requests and timers`
    : live.nextWakeUs > ms * US_PER_MS
    ? `${formatSpan(ms)} of virtual time`
    : null;
  if (past === null) return;
  throw errorOf(
    `Your function seems to wait for ever: it has not ended within ${past}. If it needs that ` +
      "long, set `durationMs` to the virtual time that it may take",
  );
}
