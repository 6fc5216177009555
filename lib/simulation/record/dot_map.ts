/** A map from a key and a dot. One string of both would have to be made and hashed for each access. */
import type { Actor, Dot } from "../../dynamo/versions/clock.ts";

export class DotMap<T> {
  private readonly byKey = new Map<string, Map<Actor, Map<number, T>>>();

  get(key: string, dot: Dot): T | undefined {
    return this.byKey.get(key)?.get(dot[0])?.get(dot[1]);
  }

  set(key: string, [actor, counter]: Dot, value: T): void {
    let byActor = this.byKey.get(key);
    if (byActor === undefined) this.byKey.set(key, byActor = new Map());
    let byCounter = byActor.get(actor);
    if (byCounter === undefined) byActor.set(actor, byCounter = new Map());
    byCounter.set(counter, value);
  }

  /** An independent copy that shares the values. */
  clone(): DotMap<T> {
    const copy = new DotMap<T>();
    for (const [key, byActor] of this.byKey) {
      copy.byKey.set(key, new Map(Array.from(byActor, ([actor, each]) => [actor, new Map(each)])));
    }
    return copy;
  }
}
