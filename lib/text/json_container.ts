/**
 * Checks the syntax of a JSON list or object (RFC 8259) without building its values, so that the
 * parser can be spared its content.
 */

/**
 * What may come next in an open list or object. Each state is named by the shortest text that
 * brings a parser into it.
 */
type State = "[" | "[0" | "[0," | "{" | '{""' | '{"":' | '{"":0' | '{"":0,';

const SCALAR = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?|true|false|null/y;
const ESCAPE = /\\(?:["\\/bfnrt]|u[\da-fA-F]{4})/y;

/** A part of a text, and the shorter text that a parser may read in its place. */
interface Skipped {
  /** The index after the part. */
  readonly end: number;
  readonly substitute: string;
  /** True if the part ends at a syntax error, on which the parser fails after `substitute` too. */
  readonly isBroken: boolean;
}

/** Skips the lists and objects of one text. It takes one byte for each level of nesting. */
export class ContainerSkipper {
  /** For each open level, 1 if it is a list, and 0 if it is an object. */
  readonly #isList: Uint8Array;

  constructor(private readonly text: string) {
    this.#isList = new Uint8Array(text.length);
  }

  /** Reads the list or object that opens at `start`, up to its end or its first syntax error. */
  skip(start: number): Skipped {
    const { text } = this;
    let state: State = text[start] === "[" ? "[" : "{";
    let depth = 0;
    this.#isList[0] = Number(state === "[");
    for (let at = start + 1, end; at < text.length; at = end) {
      const first = text[at] as string;
      end = at + 1;
      if (first === " " || first === "\t" || first === "\r" || first === "\n") continue;
      const next = stateAfter(state, first);
      if (first === '"') end = afterString(text, at);
      else if (!isPunctuation(first)) end = after(SCALAR, text, at);
      if (next === null || end === -1) return { end: at, substitute: state, isBroken: true };
      if (first === "[" || first === "{") {
        this.#isList[++depth] = Number(first === "[");
        state = first;
      } else if (next !== "closed") state = next;
      else if (depth > 0) state = this.#isList[--depth] === 1 ? "[0" : '{"":0';
      else return { end, substitute: first === "]" ? "[]" : "{}", isBroken: false };
    }
    return { end: text.length, substitute: state, isBroken: true };
  }
}

/**
 * Returns the state after the token or value that begins with `first`, or null if that may not
 * come next.
 */
function stateAfter(state: State, first: string): State | "closed" | null {
  const isValue = first === "[" || first === "{" || !isPunctuation(first);
  switch (state) {
    case "[":
      return isValue ? "[0" : first === "]" ? "closed" : null;
    case "[0":
      return first === "," ? "[0," : first === "]" ? "closed" : null;
    case "[0,":
      return isValue ? "[0" : null;
    case "{":
      return first === '"' ? '{""' : first === "}" ? "closed" : null;
    case '{""':
      return first === ":" ? '{"":' : null;
    case '{"":':
      return isValue ? '{"":0' : null;
    case '{"":0':
      return first === "," ? '{"":0,' : first === "}" ? "closed" : null;
    case '{"":0,':
      return first === '"' ? '{""' : null;
  }
}

function isPunctuation(c: string): boolean {
  return c === "," || c === ":" || c === "[" || c === "]" || c === "{" || c === "}";
}

/** Returns the index after the string that opens at `start`, or -1 if the string is not valid. */
function afterString(text: string, start: number): number {
  for (let at = start + 1; at !== -1 && at < text.length;) {
    const character = text[at] as string;
    if (character === '"') return at + 1;
    if (character < " ") break;
    at = character === "\\" ? after(ESCAPE, text, at) : at + 1;
  }
  return -1;
}

/** Returns the index after the match of a sticky `pattern` at `start`, or -1 if there is none. */
function after(pattern: RegExp, text: string, start: number): number {
  pattern.lastIndex = start;
  return pattern.test(text) ? pattern.lastIndex : -1;
}
