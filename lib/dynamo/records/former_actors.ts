/**
 * Remembers the actors (this node's names in vector clocks) of records that this node has removed
 * from its disk. A stand-in usually removes a record after its handoff. If it drew a new actor for
 * each later write of the key, the key's clock would grow every time.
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
  readonly counter: number;
}

export class FormerActors {
  private readonly byKey = new Map<string, Former>();

  /** With more than `keysMax` keys, the key whose record was removed first is forgotten. */
  constructor(private readonly keysMax: number, private readonly out: Guarding) {}

  /** Remembers this node's entry, if any, in the clock of a record just removed from the disk. */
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
   * Returns the actor under which this node wrote the key's removed record, if `context` covers all
   * of those writes. The actor is forgotten either way, so that at most one new record gets it.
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
