/** A *trial* is one run of the user's function. This file runs it, and collects what happened. */
import { routerOf } from "../client/ambient.ts";
import type { Fault } from "../faults/faults.ts";
import type { RunResult } from "../simulation/run.ts";
import type { Scenario } from "../simulation/scenario/scenario.ts";
import type { Operation } from "../simulation/workload/history.ts";
import { type Cluster, clusterOf } from "./cluster.ts";
import { type AnchoredFault, type Draw, DrawnFaults } from "./drawn_faults.ts";
import type { ExchangeLog } from "./exchanges/exchange_log.ts";
import { Processes } from "./processes/processes.ts";
import type { Setting } from "./setting.ts";
import { SharedClientState } from "./shared_client_state.ts";
import { Sandbox, type ServerUse } from "./sandbox.ts";
import {
  finishPendingWork,
  finishRealWork,
  fireResetTimers,
  requireWithin,
  takeTurn,
  takeTurns,
} from "./turns.ts";
import { type AfterFaults, TracedRun } from "./verdict/traced_run.ts";

export type Program<T, Fixture = never> = (cluster: Cluster, fixture: Fixture) => T | Promise<T>;

export interface Trial<T> {
  readonly ending: { readonly value: T } | { readonly error: unknown };
  /** The virtual time until the function returned or threw. It is 0 if the run hit a limit. */
  readonly tookMs: number;
  readonly result: RunResult;
  readonly operations: readonly Operation[];
  /** The ids of the operations that their callers aborted. */
  readonly aborted: ReadonlySet<number>;
  /** The name of the process that sent each operation, by operation id. */
  readonly senders: ReadonlyMap<number, string>;
  /** The number of requests that `setup` made. They are the first entries of `operations`. */
  readonly setupRequests: number;
  /** The scenario that replays this run without the user's program. */
  readonly scenario: Scenario;
  readonly processes: readonly { readonly name: string; readonly hasMessages: boolean }[];
  /** The names of the processes that were in a loop of exits and restarts when the run ended. */
  readonly looping: readonly string[];
  /** The faults of processes that began during the run, whether drawn or caused by the user. */
  readonly processFaults: readonly Fault[];
  /** What the function did after it ended the drawn faults, or null if it never ended them. */
  readonly afterFaults: AfterFaults | null;
  /** What each server of a process has done, by the server's name. */
  readonly servers: ReadonlyMap<string, ReadonlySet<ServerUse>>;
  readonly http: ExchangeLog;
  /** For each label of `cluster.sometimes`, true if its condition has been true. */
  readonly conditions: ReadonlyMap<string, boolean>;
  /** True if the program has read the date, which in a run lies in 2025. */
  readonly hasReadDate: boolean;
  /** Holds the first race with real work. `race` may be set after the run, when that work ends. */
  readonly realWork: { readonly race: string | null };
  /** The drawn faults that began during the run, each mapped to its anchored form. */
  readonly drawn: ReadonlyMap<Fault, AnchoredFault>;
  /**
   * Maps each fault that the program ended early to a copy with the duration that it really had.
   */
  readonly shortened: ReadonlyMap<Fault, Fault>;
}

export async function runTrial<T>(
  setting: Setting,
  program: Program<T>,
  draw: Draw = () => [],
): Promise<Trial<T>> {
  const { scenario, setup, limit, warnings } = setting;
  const live = new TracedRun(scenario, warnings);
  const shared = new SharedClientState();
  const sandbox = new Sandbox(live, shared);
  sandbox.allowsRealSockets = setting.realSockets === "warn";
  const processes = new Processes(sandbox);
  for (const fault of setting.processFaults) processes.schedule(fault);
  const drawn = new DrawnFaults(live, processes, draw);
  const cluster = clusterOf(sandbox, processes, {
    begins(call) {
      drawn.stop();
      live.onRepair(call, drawn.isStopped);
    },
    returns: () => live.onRepaired(),
  });
  let setupRequests = 0;
  let tookMs = 0;
  let returned: { readonly value: T } | undefined;
  const main = async (): Promise<void> => {
    const fixture = await setup?.(cluster);
    setupRequests = live.run.driver.history.size;
    sandbox.requestsOfSetup = sandbox.requests;
    live.beforeRequest = (request) => drawn.onRequest(request);
    processes.onEvent = (name, event, atUs) => drawn.onProcessEvent(name, event, atUs);
    for (const { name } of processes.declared) {
      drawn.onProcessEvent(name, "running", live.world.now);
    }
    returned = { value: await program(cluster, fixture as never) };
  };
  // The function is chained to a promise inside the sandbox, and begins when the first turn
  // resolves that promise.
  let begin!: () => void;
  const start = () =>
    new Promise<void>((resolve) => begin = resolve).then(main).catch((error) =>
      sandbox.fail(error)
    );
  const router = routerOf<Sandbox>();
  if (router === undefined) start();
  else router.enter(sandbox, start);
  try {
    await takeTurn(sandbox, setting, begin);
    await takeTurns(
      live,
      sandbox,
      setting,
      () => returned !== undefined,
      () => requireWithin(limit, live, processes),
    );
    tookMs = cluster.nowMs;
    if (live.openWaits > 0) await finishPendingWork(live, sandbox, setting);
    await fireResetTimers(sandbox, setting);
  } catch (error) {
    sandbox.fail(error);
  }
  drawn.stop();
  const looping = processes.declared.filter(({ isLooping }) => isLooping).map(({ name }) => name);
  const result = await finish(sandbox, processes, setting);
  for (const { name, isDeclared } of processes.all) {
    if (isDeclared || sandbox.failure !== null) continue;
    warnings.add(
      "undeclared-process",
      `\`faults\` names process ${name}, which was never declared`,
      name,
    );
  }
  return {
    ending: sandbox.failure ?? returned as { readonly value: T },
    tookMs,
    result,
    operations: live.run.driver.history.operations.filter(({ healing }) => !healing),
    aborted: shared.aborted,
    senders: shared.senders,
    setupRequests,
    scenario: live.scenario,
    processes: processes.declared,
    looping,
    processFaults: processes.declared.flatMap(({ faults }) => faults.begun),
    afterFaults: live.afterFaults,
    servers: sandbox.servers,
    http: sandbox.http,
    conditions: sandbox.conditions,
    hasReadDate: sandbox.hasReadDate,
    realWork: sandbox.realWork,
    drawn: drawn.scheduled,
    shortened: live.shortened,
  };
}

/** Runs the program's clean-up callbacks, checks the store, and ends the main sandbox. */
async function finish(
  main: Sandbox,
  { cleanUps }: Processes,
  setting: Setting,
): Promise<RunResult> {
  main.isEnding = true;
  if (!cleanUps.isEmpty) await takeTurn(main, setting, () => cleanUps.runAll());
  await finishRealWork(main, setting);
  setting.platform.watch(null);
  const result = main.live.finish();
  // End the sandbox inside a turn, so that libraries can drop closed connections from their pools.
  await takeTurn(main, setting, () => {
    main.realWork.onTimePassed();
    main.end();
  });
  await finishRealWork(main, setting);
  setting.platform.watch(null);
  return result;
}
