/**
 * Lists the times at which anything happens in a run: messages, disk accesses, timers and faults.
 */
import { lastIndexWhere } from "../../lib/dynamo/util/search.ts";
import { stepSentence } from "../../lib/simulation/time_machine/message_words.ts";
import type { Recorder } from "../../lib/simulation/time_machine/recorder.ts";
import type { ValueNames } from "../../lib/simulation/time_machine/value_names.ts";

/** The most events that are described for one instant. */
const HAPPENED_MAX = 5;

/** Distinct times in ascending order, in virtual µs. */
export type Instants = Float64Array<ArrayBuffer>;

export function instantsOf({ steps, messages, notes }: Recorder): Instants {
  const ofMessages = messages.flatMap(({ sentAt, endedAt }) => [sentAt, endedAt]);
  const sorted = new Float64Array(ofMessages.concat([...steps, ...notes].map(({ at }) => at)))
    .sort();
  return sorted.filter((at, i) => at !== sorted[i - 1] && at !== Infinity);
}

/** Describes the faults and the events that nodes handled at exactly the time `at`. */
export function happenedAt(
  { steps, notes }: Recorder,
  at: number,
  valueNames: ValueNames,
): string[] {
  const texts: string[] = [];
  for (let i = firstFrom(notes.length, (i) => notes[i]?.at ?? 0, at); notes[i]?.at === at; i++) {
    const note = notes[i];
    if (note !== undefined && "text" in note) texts.push(note.text);
  }
  for (let i = firstFrom(steps.length, (i) => steps[i]?.at ?? 0, at); steps[i]?.at === at; i++) {
    const step = steps[i];
    if (step !== undefined) texts.push(`${step.node}: ${stepSentence(step, valueNames)}`);
  }
  const more = texts.length - HAPPENED_MAX;
  return more > 0 ? [...texts.slice(0, HAPPENED_MAX), `and ${more} more`] : texts;
}

/** Returns the first index whose time is not before `at`, in a list that is sorted by time. */
export function firstFrom(length: number, timeOf: (index: number) => number, at: number): number {
  return lastIndexWhere(length, (i) => timeOf(i) < at) + 1;
}
