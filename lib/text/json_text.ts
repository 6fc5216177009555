/**
 * Writes JSON that may contain any text from users: as single lines for line-based readers, and
 * shortened for error messages.
 */

/**
 * The line separators that JSON does not escape, each with its escape sequence. Python's
 * `splitlines` ends a line at all three, and Node's `readline` at the last two.
 */
const LINE_ENDS = { "\u0085": "\\u0085", "\u2028": "\\u2028", "\u2029": "\\u2029" } as const;
const ANY_LINE_END = /[\u0085\u2028\u2029]/;
/**
 * The length of the pieces in which a long text is escaped. A replacement takes memory for each
 * match, so the whole text is not done at once.
 */
const PIECE_CHARACTERS = 16_384;

/**
 * Escapes the Unicode line separators in a JSON text. The meaning stays the same, and every
 * line-based reader then splits the text only at its newlines.
 */
export function withEscapedLineEnds(json: string): string {
  if (!ANY_LINE_END.test(json)) return json;
  let escaped = "";
  for (let at = 0; at < json.length; at += PIECE_CHARACTERS) {
    let piece = json.slice(at, at + PIECE_CHARACTERS);
    for (const [raw, to] of Object.entries(LINE_ENDS)) piece = piece.split(raw).join(to);
    escaped += piece;
  }
  return escaped;
}

/** Returns a value as one line of JSON, without a trailing newline. */
export function jsonLine(value: unknown): string {
  return withEscapedLineEnds(JSON.stringify(value));
}

/**
 * Returns JSON whose first `length` characters equal those of `JSON.stringify(value)`. It leaves
 * out most of a large or deep value, which would cost memory or overflow the stack.
 */
export function startOfJson(value: unknown, length: number): string | undefined {
  let valuesLeft = length + 1;
  return JSON.stringify(value, (_, each) => {
    if (valuesLeft-- < 0) return undefined;
    return Array.isArray(each) || typeof each === "string" ? each.slice(0, length) : each;
  });
}
