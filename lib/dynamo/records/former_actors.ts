/**
 * The actors of records that this node has given away. A stand-in that writes a key again and again
 * would otherwise draw a new actor each time, and the key's clock would grow with every one.
 *
 * An actor may go on only in a write whose client has seen all that it wrote before: the new
 * version's dot promises that. A write without such a context draws a new actor.
 */
import type { Guarding } from "../types/guards.ts";
import { type Actor, counterOf } from "../versions/clock.ts";
import { type CausalContext, highestCounterIn, type Siblings } from "../versions/versions.ts";

interface Former {
  readonly actor: Actor;
  /** The counter of the actor's last write of the key. */
  readonly counter: number;
}

export class FormerActors {
  private readonly byKey = new Map<string, Former>();

  /** Beyond `keysMax`, the key that was given away first is forgotten. */
  constructor(private readonly keysMax: number, private readonly out: Guarding) {}

  /** The record with these siblings goes. */
  note(key: string, siblings: Siblings, actor: Actor | undefined): void {
    this.byKey.delete(key);
    if (actor === undefined) return;
    this.byKey.set(key, { actor, counter: highestCounterIn(siblings, actor, 0) });
    if (this.byKey.size <= this.keysMax) return;
    for (const oldest of this.byKey.keys()) {
      this.byKey.delete(oldest);
      return;
    }
  }

  /** The actor that may go on in a write with this context. It belongs to the new record then. */
  take(key: string, context: CausalContext | null): Actor | undefined {
    const former = this.byKey.get(key);
    if (former === undefined) return undefined;
    this.byKey.delete(key);
    const { actor, counter } = former;
    const hasSeenAll = context !== null && counterOf(context.clock, actor) >= counter;
    return counter > 0 && !this.out.guard("actor-unseen", !hasSeenAll) ? actor : undefined;
  }
}
