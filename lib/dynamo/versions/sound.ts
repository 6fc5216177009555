/**
 * Asserts that merges and writes keep a key's siblings *sound*: sorted, with no version twice, and
 * with no version that a sibling supersedes. Only exact rules (`dvv`) promise soundness.
 *
 * A reader's context relies on sound siblings. A superseded version that is kept would return to
 * clients as a sibling. A write must not reuse a dot, or replicas could drop a version that no
 * client has seen (Preguiça et al., 2012). A merge can still meet two versions under one dot: see
 * `twins.ts`.
 *
 * A peer or a disk may supply unsound siblings, and that is no bug in the rules. So an unsound
 * result fails the assertion only if the inputs were sound.
 */
import { assert } from "../util/assert.ts";
import { compareWrites } from "./twins.ts";
import {
  hasSeen,
  highestCounterIn,
  type Siblings,
  type Version,
  type Versioning,
  type Write,
  type Written,
} from "./versions.ts";

/** Calls `rules.merge`, and asserts that exact rules turn sound siblings into sound siblings. */
export function merged(rules: Versioning, a: Siblings, b: Siblings): Siblings {
  const result = rules.merge(a, b);
  assert(
    // Most merges return one of their inputs unchanged, and such a result needs no check.
    result === a || result === b || !rules.isExact || areSound(result) || !areSound(a) ||
      !areSound(b),
    "merged siblings are sorted, distinct, and none supersedes another",
    result,
  );
  return result;
}

/**
 * Calls `rules.write`. For exact rules, asserts that sound siblings stay sound, and that the new
 * dot's counter exceeds every counter of the same actor in `siblings`.
 */
export function written(rules: Versioning, siblings: Siblings, write: Write): Written {
  const result = rules.write(siblings, write);
  if (!rules.isExact) return result;
  const { actor } = write;
  const counter = result.version.dot[1];
  const highest = highestCounterIn(siblings, actor, 0);
  // Adding 1 to a counter beyond the safe integers may change nothing. Such a counter can only come
  // from bad input, so it must not fail the assertions.
  const isOutside = !Number.isSafeInteger(counter);
  assert(
    isOutside || counter > highest,
    "an actor's counter only goes up",
    actor,
    counter,
    highest,
  );
  assert(
    isOutside || areSound(result.siblings) || !areSound(siblings),
    "siblings after a write are sorted, distinct, and none supersedes another",
    result.siblings,
  );
  return result;
}

/**
 * True if the siblings are sorted, no version occurs twice, and no sibling's writer had seen any
 * of the siblings' dots.
 */
function areSound(siblings: Siblings): boolean {
  let previous: Version | undefined;
  for (const version of siblings) {
    if (previous !== undefined && compareWrites(previous, version) >= 0) return false;
    for (const other of siblings) if (hasSeen(other, version.dot)) return false;
    previous = version;
  }
  return true;
}
