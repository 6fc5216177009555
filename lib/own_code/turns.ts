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

/**
 * Calls `wake`, and resolves when the program has come to rest. Both turns of the event loop are asked for
 * at once, so that no real event comes between them.
 */
export async function takeTurn(
  { live, realWork }: Surroundings,
  { platform }: Setting,
  wake: () => void,
): Promise<void> {
  const router = routerOf();
  const opens = router && platform.nextTurn();
  const closes = platform.nextTurn();
  if (opens !== undefined) await opens;
  router?.refresh();
  platform.watch(live.scenario.seed);
  realWork.isInTurn = true;
  try {
    wake();
  } finally {
    await closes;
    realWork.isInTurn = false;
  }
}

/** Lets time pass until something is due, and wakes the program with it. False if it was cancelled. */
function wakeNext({ live, realWork }: Surroundings, { platform }: Setting): boolean {
  platform.watch(null);
  if (live.passTime()) realWork.onTimePassed();
  platform.watch(live.scenario.seed);
  return live.wakeNext();
}

/** Also a run that has failed does this, as a module's log would otherwise wait for ever. */
export async function finishRealWork(surroundings: Surroundings, setting: Setting): Promise<void> {
  const { realWork } = surroundings;
  while (realWork.isHolding) await takeTurn(surroundings, setting, await realWork.next());
}

/** Wakes the program until it fails or `isDone`. `check` is called before time passes. */
export async function takeTurns(
  live: LiveRun,
  surroundings: Surroundings,
  setting: Setting,
  isDone: () => boolean,
  check: () => void = () => {},
): Promise<void> {
  const { platform, signal } = setting;
  const { realWork } = surroundings;
  const isOver = (): boolean => surroundings.failure !== null || isDone();
  const hasReturned = (): boolean =>
    isOver() || !live.isIdle || realWork.isHolding || signal?.aborted === true;
  for (;;) {
    if (realWork.isHolding) await finishRealWork(surroundings, setting);
    if (isOver()) return;
    if (signal?.aborted) throw signal.reason;
    // Virtual time stands still while the program waits only for something outside.
    const { isIdle } = live;
    if (isIdle && (await platform.pause(OUTSIDE_MS, hasReturned), hasReturned())) continue;
    await takeTurn(surroundings, setting, () => {
      // Something real may have woken the program before the turn began.
      if (isOver() || realWork.isHolding || live.isIdle !== isIdle) return;
      do check(); while (!isOver() && !wakeNext(surroundings, setting));
    });
  }
}

/** Lets the brief timers fire with which libraries reset their state. */
export async function tidy(surroundings: Surroundings, setting: Setting): Promise<void> {
  const { live, tidiedAtUs } = surroundings;
  while (live.nextTimerUs <= tidiedAtUs) {
    await takeTurn(surroundings, setting, () => wakeNext(surroundings, setting));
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
  const errorOf = (text: string): Error => {
    const error = new Error([text, ...processes.hindrances].join(".\n"));
    // Failures are compared by their stacks, and this one would differ between a run and its repeat.
    return Object.assign(error, { stack: String(error) });
  };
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
