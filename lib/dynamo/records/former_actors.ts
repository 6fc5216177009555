/**
 * Remembers the actors of records that this node has removed from its disk. A stand-in removes a
 * record after each handoff. If it drew a new actor for each later write of the key, the key's
 * clock would grow every time.
 *
 * Without the record, the actor's next dot follows from the client's context alone. So an actor is
 * reused only if that context covers all of the actor's earlier writes. Otherwise the write could
 * repeat a dot, or cover writes that the client has not seen.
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

  /** With more than `keysMax` keys, the key whose record was removed first is forgotten. */
  constructor(private readonly keysMax: number, private readonly out: Guarding) {}

  /** Remembers the actor and its highest counter when a record with these siblings is removed. */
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

  /**
   * Returns the key's former actor if `context` covers all of its writes, and otherwise undefined.
   * The actor is forgotten in both cases, so that at most one new record gets it.
   */
  take(key: string, context: CausalContext | null): Actor | undefined {
    const former = this.byKey.get(key);
    if (former === undefined) return undefined;
    this.byKey.delete(key);
    const { actor, counter } = former;
    const hasSeenAll = context !== null && counterOf(context.clock, actor) >= counter;
    return counter > 0 && !this.out.guard("actor-unseen", !hasSeenAll) ? actor : undefined;
  }
}
