/** Suggests the name that a user probably meant by a misspelt one. */
import { closest, distance } from "fastest-levenshtein";

const TYPOS_MAX = 2;

/**
 * Returns a sentence to append to an error, such as " Did you mean 'kill'?". Returns "" if no name
 * is similar.
 */
export function suggestion(word: string, names: readonly string[]): string {
  const guess = closest(word.toLowerCase(), names);
  return distance(word.toLowerCase(), guess) <= TYPOS_MAX ? ` Did you mean '${guess}'?` : "";
}
