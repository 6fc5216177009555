/** The dots and clocks of siblings as short texts, with node ids in place of the long names of actors. */
import type { Actor } from "../../../lib/dynamo/versions/clock.ts";
import type { SiblingCard } from "./siblings.ts";

export interface ClockText {
  /** The version's dot: `n2:3`. */
  readonly write: string;
  /** The writes that its clock covers: `n1:1–3, n2:1`. */
  readonly clock: string;
}

type Clocked = Pick<SiblingCard, "dot" | "seen">;

/** The short name of each actor in these clocks, in order. */
export function actorNames(cards: readonly Clocked[]): Map<Actor, string> {
  const entries = cards.flatMap(({ dot, seen }) => [dot, ...seen.clock, ...seen.dots ?? []]);
  const actors = [...new Set(entries.map(([actor]) => actor))].toSorted();
  // A node that has restarted is a new actor with a new counter. Primes tell the two apart.
  return new Map(actors.map((actor) => {
    const same = actors.filter((other) => nodeOf(other) === nodeOf(actor));
    return [actor, nodeOf(actor) + "′".repeat(same.indexOf(actor))];
  }));
}

export function clockTexts(cards: readonly Clocked[]): ClockText[] {
  const names = actorNames(cards);
  const nameOf = (actor: Actor) => names.get(actor);
  return cards.map(({ dot, seen }) => ({
    write: `${nameOf(dot[0])}:${dot[1]}`,
    clock: [
      ...seen.clock.map(([actor, upTo]) => `${nameOf(actor)}:${upTo > 1 ? "1–" : ""}${upTo}`),
      ...(seen.dots ?? []).map(([actor, counter]) => `${nameOf(actor)}:${counter}`),
    ].join(", ") || "empty",
  }));
}

function nodeOf(actor: Actor): string {
  return actor.split("/")[0] ?? actor;
}
