/**
 * The net under the lists of real work, which are never complete. A run wakes its code only in its turns,
 * so a wrapped call outside a turn shows that something real has woken it.
 *
 * That is harmless if the code began to wait in the present moment of virtual time, as when the function
 * awaits a child process and nothing else is open. So hooks mark each promise and callback that a turn
 * creates with its moment. If one of the present moment runs outside a turn, no time has passed for it.
 */
import { executionAsyncResource } from "node:async_hooks";
import type { RealWork } from "../../../lib/own_code/real_work.ts";
import type { Surroundings } from "../../../lib/own_code/surroundings.ts";
import { framesBelow } from "../frames.ts";
import { Hooks } from "../hooks.ts";
import { runs } from "../runs.ts";

/** What is known of one moment of a run. */
interface Moment {
  readonly number: number;
  readonly created: WeakSet<object>;
  immediates: number;
  isExcused: boolean;
}

/** A library that has the real `setImmediate` may call it for ever. */
const IMMEDIATES_MAX = 1_000;
const FRAMES = 30;

const moments = new WeakMap<RealWork, Moment>();
const hooks = new Hooks({ init: onCreated, before: onWoken });

function momentOf(work: RealWork): Moment {
  const last = moments.get(work);
  if (last?.number === work.moment) return last;
  const moment = { number: work.moment, created: new WeakSet(), immediates: 0, isExcused: false };
  moments.set(work, moment);
  return moment;
}

function onCreated(resource: object, type?: unknown): void {
  const run = runs.getStore();
  if (run === undefined) return;
  const work = run.realWork;
  if (work.isInTurn) momentOf(work).created.add(resource);
  // The runtime has its own immediates, as for the stream of a `Blob`. One more turn lets them run.
  if (type === "Immediate" && !run.isOver && momentOf(work).immediates++ < IMMEDIATES_MAX) {
    work.holdForTurn(run);
  }
}

function onWoken(resource?: object): void {
  for (const { realWork: work } of hooks.runs) {
    if (work.isInTurn) continue;
    const moment = momentOf(work);
    moment.isExcused ||= moment.created.has(resource ?? executionAsyncResource());
  }
}

export function watchForRaces(main: Surroundings): void {
  hooks.enableFor(main);
}

/** Code of the run is about to go on outside a turn, though it has not waited for unknown work. */
export function excuse(run: Surroundings | undefined): void {
  if (run !== undefined) momentOf(run.realWork).isExcused = true;
}

/** The surroundings of the code that makes a wrapped call, even if its run is over. */
export function callingRun(): Surroundings | undefined {
  const run = runs.getStore();
  if (run === undefined) return undefined;
  const work = run.realWork;
  if (!work.isInTurn && work.race === null && !momentOf(work).isExcused) {
    // A test runner's `console` may read the clock.
    runs.run(undefined, (place) => work.noteRace(place), placeOfCaller());
  }
  return run;
}

/** The application's own line, or else that of a library. */
function placeOfCaller(): string | undefined {
  const places = framesBelow(placeOfCaller, FRAMES)
    .map((frame) => `${frame.getFileName() ?? ""}:${frame.getLineNumber()}`);
  const ownFolder = places[0]?.replace(/[^/\\]*$/, "") ?? "";
  const others = places.filter((each) =>
    !/^(node|ext|):/.test(each) && !each.startsWith(ownFolder)
  );
  return others.find((each) => !each.includes("node_modules")) ?? others[0];
}
