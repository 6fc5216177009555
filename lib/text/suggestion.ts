/** Suggests the name that somebody has misspelt. */
import { closest, distance } from "fastest-levenshtein";

const TYPOS_MAX = 2;

/** A sentence to append to an error, such as " Did you mean 'kill'?"; empty if no name is similar. */
export function suggestion(word: string, names: readonly string[]): string {
  const guess = closest(word.toLowerCase(), names);
  return distance(word.toLowerCase(), guess) <= TYPOS_MAX ? ` Did you mean '${guess}'?` : "";
}
