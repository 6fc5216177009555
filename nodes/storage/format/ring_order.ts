/**
 * Sorts keys by ring position, then by key. The database orders keys with the same position by a
 * digest instead, so these rare keys have to be sorted again after reading.
 */
import { isAfter, type KeyPlace } from "../../../lib/dynamo/types/records.ts";

/** Takes places that are sorted by position, and also sorts those with the same position by key. */
export async function* inRingOrder<T extends KeyPlace>(
  places: AsyncIterable<T>,
): AsyncGenerator<T> {
  let samePosition: T[] = [];
  for await (const place of places) {
    if (samePosition[0] !== undefined && samePosition[0].position !== place.position) {
      yield* byKey(samePosition);
      samePosition = [];
    }
    samePosition.push(place);
  }
  yield* byKey(samePosition);
}

function byKey<T extends KeyPlace>(places: T[]): T[] {
  return places.length < 2 ? places : places.sort((a, b) => isAfter(a, b) ? 1 : -1);
}
