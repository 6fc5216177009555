/** Lists as people type them, on a command line or in a file of variables. */

/**
 * The items between commas or line breaks, trimmed. A comma may end a line or the list. Any other empty
 * item stays, for the caller to refuse: in a list by position it would shift those after it.
 */
export function items(text: string): string[] {
  return text.trim().replace(/,$/, "").split(/\s*,\s*|\s*[\r\n]\s*/).map((item) => item.trim());
}
