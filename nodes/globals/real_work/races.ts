/**
 * Detects races with real work that is not wrapped, since no list of such work is complete. A run
 * wakes the user's code only in turns. So a wrapped call outside a turn shows that a real event has
 * woken the code.
 *
 * Such a wake-up is harmless if no virtual time has passed since the code began to wait. An example
 * is a function that awaits a child process while nothing else is pending. So async hooks record
 * which promises and callbacks were created in the current *moment* (instant of virtual time). If
 * one of those runs outside a turn, the wake-up is expected, and no race is reported.
 */
import { executionAsyncResource } from "node:async_hooks";
import type { RealWork } from "../../../lib/own_code/real_work.ts";
import type { Sandbox } from "../../../lib/own_code/sandbox.ts";
import { framesBelow } from "../frames.ts";
import { Hooks } from "../hooks.ts";
import { sandboxContext } from "../sandbox_context.ts";

/** What the race detector has recorded during one instant of a run's virtual time. */
interface Moment {
  readonly number: number;
  readonly created: WeakSet<object>;
  immediates: number;
  isWakeUpExpected: boolean;
}

/**
 * The most extra turns for real immediates in one moment. A library that holds the real
 * `setImmediate` may call it in an endless loop.
 */
const IMMEDIATES_MAX = 1_000;
const FRAMES = 30;

const moments = new WeakMap<RealWork, Moment>();
const hooks = new Hooks({ init: onCreated, before: onWoken });

function momentOf(work: RealWork): Moment {
  const last = moments.get(work);
  if (last?.number === work.moment) return last;
  const moment = {
    number: work.moment,
    created: new WeakSet(),
    immediates: 0,
    isWakeUpExpected: false,
  };
  moments.set(work, moment);
  return moment;
}

function onCreated(resource: object, type?: unknown): void {
  const sandbox = sandboxContext.getStore();
  if (sandbox === undefined) return;
  const work = sandbox.realWork;
  if (work.isInTurn) momentOf(work).created.add(resource);
  // The runtime uses real immediates, as in a `Blob`'s stream. An extra turn lets them run.
  if (type === "Immediate" && !sandbox.isOver && momentOf(work).immediates++ < IMMEDIATES_MAX) {
    work.holdForTurn(sandbox);
  }
}

function onWoken(resource?: object): void {
  for (const { realWork: work } of hooks.mainSandboxes) {
    if (work.isInTurn) continue;
    const moment = momentOf(work);
    moment.isWakeUpExpected ||= moment.created.has(resource ?? executionAsyncResource());
  }
}

export function watchForRaces(main: Sandbox): void {
  hooks.enableFor(main);
}

/** Declares that the run's code is about to run outside a turn, and that this is not a race. */
export function expectWakeUp(sandbox: Sandbox | undefined): void {
  if (sandbox !== undefined) momentOf(sandbox.realWork).isWakeUpExpected = true;
}

/**
 * Returns the sandbox of the calling code, even if its run is over, or undefined outside any run.
 * Reports a race if that code is running outside a turn unexpectedly.
 */
export function callingSandbox(): Sandbox | undefined {
  const sandbox = sandboxContext.getStore();
  if (sandbox === undefined) return undefined;
  const work = sandbox.realWork;
  if (!work.isInTurn && work.race === null && !momentOf(work).isWakeUpExpected) {
    // Warn outside the run, because a test runner's `console` may read the clock.
    sandboxContext.run(undefined, (place) => work.noteRace(place), placeOfCaller());
  }
  return sandbox;
}

/** Returns the file and line of the nearest caller in the application, or else in a library. */
function placeOfCaller(): string | undefined {
  const places = framesBelow(placeOfCaller, FRAMES)
    .map((frame) => `${frame.getFileName() ?? ""}:${frame.getLineNumber()}`);
  const ownFolder = places[0]?.replace(/[^/\\]*$/, "") ?? "";
  const others = places.filter((each) =>
    !/^(node|ext|):/.test(each) && !each.startsWith(ownFolder)
  );
  return others.find((each) => !each.includes("node_modules")) ?? others[0];
}
