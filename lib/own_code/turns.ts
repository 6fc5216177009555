/**
 * The user's program and virtual time take turns. In a *turn*, the program runs until it can only
 * wait. Then virtual time advances to the next timer or answer, which starts the next turn.
 */
import { routerOf } from "../client/ambient.ts";
import { US_PER_MS } from "../faults/link_rules.ts";
import { formatCount, formatSpan } from "../text/format.ts";
import type { LiveRun } from "./live_run.ts";
import type { Processes } from "./processes/processes.ts";
import type { Setting } from "./setting.ts";
import type { Sandbox } from "./sandbox.ts";

/** How long, in real time, the program may wait for something outside the simulation. */
const OUTSIDE_MS = 1_500;
/**
 * The limits on work that is still pending when the user's function returns: the virtual time,
 * requests and timers that it may still use. Each pending wait raises the limits on requests and
 * timers by `forEachOpen`.
 */
const PENDING_WORK_LIMITS = { ms: 60_000, requests: 1_000, timers: 10_000, forEachOpen: 20 };

/**
 * Runs one turn: calls `wake`, and resolves when the program's microtasks have finished. The event
 * loop callbacks that open and close the turn are queued together, so no real event can come
 * between them.
 */
export async function takeTurn(
  { live, realWork }: Sandbox,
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

/** Advances to the next timer or answer, and wakes the program. False if that was cancelled. */
function wakeNext({ live, realWork }: Sandbox, { platform }: Setting): boolean {
  platform.watch(null);
  if (live.passTime()) realWork.onTimePassed();
  platform.watch(live.scenario.seed);
  return live.wakeNext();
}

/**
 * Delivers the results of all queued real work. A failed run does this too. Otherwise a logger in a
 * module would wait for its write for ever, and block later runs.
 */
export async function finishRealWork(sandbox: Sandbox, setting: Setting): Promise<void> {
  const { realWork } = sandbox;
  while (realWork.isHolding) await takeTurn(sandbox, setting, await realWork.next());
}

/** Runs turns until the program fails or `isDone` is true. Calls `check` before time advances. */
export async function takeTurns(
  live: LiveRun,
  sandbox: Sandbox,
  setting: Setting,
  isDone: () => boolean,
  check: () => void = () => {},
): Promise<void> {
  const { platform, signal } = setting;
  const { realWork } = sandbox;
  const isOver = (): boolean => sandbox.failure !== null || isDone();
  const hasReturned = (): boolean =>
    isOver() || !live.isIdle || realWork.isHolding || signal?.aborted === true;
  for (;;) {
    if (realWork.isHolding) await finishRealWork(sandbox, setting);
    if (isOver()) return;
    if (signal?.aborted) throw signal.reason;
    // If the program waits only for something outside the run, wait in real time, not virtual.
    const { isIdle } = live;
    if (isIdle) {
      await platform.pause(OUTSIDE_MS, hasReturned);
      if (hasReturned()) continue;
    }
    await takeTurn(sandbox, setting, () => {
      // A real event may have woken the program just before this turn, so check its state again.
      if (isOver() || realWork.isHolding || live.isIdle !== isIdle) return;
      // Cancelled timers wake nobody, so keep going until the program has been woken.
      for (;;) {
        check();
        if (isOver() || wakeNext(sandbox, setting)) return;
      }
    });
  }
}

/**
 * Fires the timers that are due by `resetTimersDueUs`, even after a failure, so that libraries can
 * reset their state.
 */
export async function fireResetTimers(sandbox: Sandbox, setting: Setting): Promise<void> {
  const { live, resetTimersDueUs } = sandbox;
  while (live.nextTimerUs <= resetTimersDueUs) {
    await takeTurn(sandbox, setting, () => wakeNext(sandbox, setting));
  }
}

/**
 * Continues the run after the user's function has returned, until its pending requests and timers
 * are done or reach the limits. So an assertion behind a forgotten `await` can still fail the test.
 */
export async function finishPendingWork(
  live: LiveRun,
  sandbox: Sandbox,
  setting: Setting,
): Promise<void> {
  const { ms, requests, timers, forEachOpen } = PENDING_WORK_LIMITS;
  const { history } = live.run.driver;
  const more = forEachOpen * live.openWaits;
  const endUs = live.world.now + ms * US_PER_MS;
  const requestsMax = history.size + requests + more;
  const waitsMax = live.waits + requests + timers + more;
  const isCutOff = (): boolean => history.size > requestsMax || live.waits > waitsMax;
  await takeTurns(
    live,
    sandbox,
    setting,
    () => live.openWaits === 0 || live.nextWakeUs > endUs || isCutOff(),
  );
  if (!isCutOff()) return;
  setting.warnings.add(
    "open-work",
    `Seed ${live.scenario.seed} was ended amid work that your function has left open. Await it, or stop it`,
  );
}

/** Throws if the program seems stuck: nothing can wake it, or it has exceeded the run's limits. */
export function requireWithin(
  { ms, waits }: Setting["limit"],
  live: LiveRun,
  processes: Processes,
): void {
  const errorOf = (text: string): Error => {
    const error = new Error([text, ...processes.stallReasons].join(".\n"));
    // Drop the stack's frames. Failures are compared by them, and these would differ in a repeat.
    return Object.assign(error, { stack: String(error) });
  };
  if (live.isIdle && !live.hasDeadlines) {
    const time = formatSpan(live.world.now / US_PER_MS);
    const at = `Your function waits for ever: at ${time} it has not ended, `;
    throw errorOf(
      routerOf() === undefined
        ? `${at}but no request and no cluster.sleep is open. Look for a promise that nothing resolves. ` +
          'Or import "dynamo-simulator/globals" first, if it waits for a real timer'
        : `${at}but no request and no timer is open. Look for a promise that nothing resolves, for a ` +
          "real or fake timer that a library took before dynamo-simulator/globals could route it, or for a " +
          "module's queue or lock that an earlier run still holds",
    );
  }
  let exceeded: string;
  if (live.waits > waits) exceeded = `${formatCount(waits)} requests and timers`;
  else if (live.nextWakeUs > ms * US_PER_MS) exceeded = `${formatSpan(ms)} of virtual time`;
  else return;
  throw errorOf(
    `Your function seems to wait for ever: it has not ended within ${exceeded}. If it needs that ` +
      "long, set `durationMs` to the virtual time that it may take",
  );
}
