/** A *trial* is one run of the user's function. This file runs it, and collects what happened. */
import { routerOf } from "../client/ambient.ts";
import type { Fault } from "../faults/faults.ts";
import type { RunResult } from "../simulation/run.ts";
import type { Scenario } from "../simulation/scenario/scenario.ts";
import type { Operation } from "../simulation/workload/history.ts";
import { type Cluster, clusterOf } from "./cluster.ts";
import { type Draw, DrawnFaults, type Hung } from "./drawn_faults.ts";
import { Processes } from "./processes/processes.ts";
import type { Setting } from "./setting.ts";
import { Exchanged } from "./simulated_host.ts";
import { type ServerUse, Surroundings } from "./surroundings.ts";
import { finishRealWork, requireWithin, runOn, takeTurn, takeTurns, tidy } from "./turns.ts";
import { type Sequel, TracedRun } from "./verdict/traced_run.ts";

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
  readonly sequel: Sequel | null;
  /** What each server of a process has done, by the server's name. */
  readonly servers: ReadonlyMap<string, ReadonlySet<ServerUse>>;
  /** Holds the first race with real work. `race` may be set after the run, when that work ends. */
  readonly realWork: { readonly race: string | null };
  /** The drawn faults that began during the run, each mapped to its anchored form. */
  readonly drawn: ReadonlyMap<Fault, Hung>;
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
  const exchanged = new Exchanged();
  const surroundings = new Surroundings(live, exchanged);
  surroundings.allowsRealSockets = setting.realSockets === "warn";
  const processes = new Processes(surroundings);
  for (const fault of setting.processFaults) processes.schedule(fault);
  const drawn = new DrawnFaults(live, processes, draw);
  const cluster = clusterOf(surroundings, processes, {
    begins(call) {
      drawn.stop();
      live.onRepair(call, drawn.isStopped);
    },
    returns: () => live.onRepaired(),
  });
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
  let begin!: () => void;
  const start = () =>
    new Promise<void>((resolve) => begin = resolve).then(main).catch((error) =>
      surroundings.fail(error)
    );
  const router = routerOf<Surroundings>();
  void (router === undefined ? start() : router.enter(surroundings, start));
  try {
    await takeTurn(surroundings, setting, begin);
    await takeTurns(
      live,
      surroundings,
      setting,
      () => returned !== undefined,
      () => requireWithin(limit, live, processes),
    );
    tookMs = cluster.nowMs;
    if (live.openWaits > 0) await runOn(live, surroundings, setting);
    await tidy(surroundings, setting);
  } catch (error) {
    surroundings.fail(error);
  }
  drawn.stop();
  const looping = processes.declared.filter(({ isLooping }) => isLooping).map(({ name }) => name);
  const result = await finish(surroundings, processes, setting);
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
    looping,
    processFaults: processes.declared.flatMap(({ faults }) => faults.begun),
    sequel: live.sequel,
    servers: surroundings.servers,
    realWork: surroundings.realWork,
    drawn: drawn.timed,
    shortened: live.shortened,
  };
}

/** Runs the program's clean-up callbacks, checks the store, and ends the main sandbox. */
async function finish(
  main: Surroundings,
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
