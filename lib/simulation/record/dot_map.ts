/**
 * Maps a key and a dot to a value. It nests three maps, because a combined string key would have to
 * be built and hashed for each access.
 */
import type { Actor, Dot } from "../../dynamo/versions/clock.ts";

export class DotMap<T> {
  private readonly byKey = new Map<string, Map<Actor, Map<number, T>>>();

  get(key: string, dot: Dot): T | undefined {
    return this.byKey.get(key)?.get(dot[0])?.get(dot[1]);
  }

  set(key: string, [actor, counter]: Dot, value: T): void {
    let byActor = this.byKey.get(key);
    if (byActor === undefined) {
      byActor = new Map();
      this.byKey.set(key, byActor);
    }
    let byCounter = byActor.get(actor);
    if (byCounter === undefined) {
      byCounter = new Map();
      byActor.set(actor, byCounter);
    }
    byCounter.set(counter, value);
  }

  /** Returns an independent copy of the map. The values themselves are shared. */
  clone(): DotMap<T> {
    const copy = new DotMap<T>();
    for (const [key, byActor] of this.byKey) {
      copy.byKey.set(key, new Map(Array.from(byActor, ([actor, each]) => [actor, new Map(each)])));
    }
    return copy;
  }
}
