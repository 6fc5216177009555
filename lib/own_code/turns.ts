/** The program and virtual time take turns: it runs until it waits, and time passes until it is woken. */
import { routerOf } from "../client/ambient.ts";
import { US_PER_MS } from "../faults/link_rules.ts";
import { formatCount, formatSpan } from "../text/format.ts";
import type { LiveRun } from "./live_run.ts";
import type { Processes } from "./processes/processes.ts";
import type { Setting } from "./setting.ts";
import type { Surroundings } from "./surroundings.ts";

/** In real time: how long the program may wait for something outside the simulation. */
const OUTSIDE_MS = 1_500;
/** For how long what the function has left open goes on. Each open wait allows some more of both kinds. */
const AFTERWARDS = { ms: 60_000, requests: 1_000, timers: 10_000, forEachOpen: 20 };

/** Wakes the program until it fails or `isDone`. `check` is called before time passes. */
export async function takeTurns(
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
export async function runOn(
  live: LiveRun,
  surroundings: Surroundings,
  setting: Setting,
): Promise<void> {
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
export function requireWithin(
  { ms, waits }: Setting["limit"],
  live: LiveRun,
  processes: Processes,
): void {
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
