/** The instants at which anything happens: messages, disk accesses, timers, faults. */
import { lastIndexWhere } from "../../lib/dynamo/util/search.ts";
import { stepSentence } from "../../lib/simulation/time_machine/message_words.ts";
import type { Recorder } from "../../lib/simulation/time_machine/recorder.ts";
import type { Things } from "../../lib/simulation/time_machine/things.ts";

/** What one instant is told to have in it, at most. */
const HAPPENED_MAX = 5;

/** How far one step through a run goes. */
export type Step = "message" | "event";

/** Virtual µs, each once and in order. */
export type Instants = Float64Array<ArrayBuffer>;

/** When a message is sent or arrives, and when anything happens at all. */
export function instantsOf({ steps, messages, notes }: Recorder): Record<Step, Instants> {
  const ofMessages = messages.flatMap(({ sentAt, endedAt }) => [sentAt, endedAt]);
  const others = [...steps, ...notes].map(({ at }) => at);
  return { message: inOrder(ofMessages), event: inOrder(ofMessages.concat(others)) };
}

function inOrder(instants: readonly number[]): Instants {
  const sorted = new Float64Array(instants).sort();
  return sorted.filter((at, i) => at !== sorted[i - 1] && at !== Infinity);
}

/** The next instant after `at`, or the last one before it; null if there is none. */
export function neighbourOf(instants: Instants, at: number, direction: 1 | -1): number | null {
  const first = firstFrom(instants.length, (i) => instants[i] as number, at);
  if (direction === -1) return instants[first - 1] ?? null;
  return instants[instants[first] === at ? first + 1 : first] ?? null;
}

/** What the nodes had to react to at this instant, and faults, in words. */
export function happenedAt({ steps, notes }: Recorder, at: number, things: Things): string[] {
  const texts: string[] = [];
  for (let i = firstFrom(notes.length, (i) => notes[i]?.at ?? 0, at); notes[i]?.at === at; i++) {
    const note = notes[i];
    if (note !== undefined && "text" in note) texts.push(note.text);
  }
  for (let i = firstFrom(steps.length, (i) => steps[i]?.at ?? 0, at); steps[i]?.at === at; i++) {
    const step = steps[i];
    if (step !== undefined) texts.push(`${step.node}: ${stepSentence(step, things)}`);
  }
  const more = texts.length - HAPPENED_MAX;
  return more > 0 ? [...texts.slice(0, HAPPENED_MAX), `and ${more} more`] : texts;
}

/** The first index whose time is not before `at`, in a list that is ordered by time. */
export function firstFrom(length: number, timeOf: (index: number) => number, at: number): number {
  return lastIndexWhere(length, (i) => timeOf(i) < at) + 1;
}
