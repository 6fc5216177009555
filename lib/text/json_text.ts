/** Writes JSON that holds users' text: for readers of lines, and for error messages. */

/**
 * JSON leaves these in strings as they are. Python's `splitlines` ends a line at each of them, and
 * Node's `readline` at the last two. JSON escapes all other line ends.
 */
const LINE_ENDS = { "\u0085": "\\u0085", "\u2028": "\\u2028", "\u2029": "\\u2029" } as const;
const ANY_LINE_END = /[\u0085\u2028\u2029]/;
/** A replacement takes memory for each match, so a long text is done in pieces. */
const PIECE_CHARACTERS = 16_384;

/** JSON text with the same meaning, which every reader of lines splits only at its newlines. */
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

/** A value as one line of JSON, without a newline. */
export function jsonLine(value: unknown): string {
  return withEscapedLineEnds(JSON.stringify(value));
}

/**
 * JSON whose first `length` characters are those of the value's. It leaves out most of a large or deep
 * value, which would cost memory or overflow the stack.
 */
export function startOfJson(value: unknown, length: number): string | undefined {
  let valuesLeft = length + 1;
  return JSON.stringify(value, (_, each) => {
    if (valuesLeft-- < 0) return undefined;
    return Array.isArray(each) || typeof each === "string" ? each.slice(0, length) : each;
  });
}
