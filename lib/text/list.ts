/** Splits lists as people type them, on a command line or in a file of environment variables. */

/**
 * Splits a text at commas and line breaks, and trims each item. A comma may end a line or the list.
 * Any other empty item is kept for the caller to refuse, because dropping it would shift the later
 * items of a positional list.
 */
export function items(text: string): string[] {
  return text.trim().replace(/,$/, "").split(/\s*,\s*|\s*[\r\n]\s*/).map((item) => item.trim());
}
