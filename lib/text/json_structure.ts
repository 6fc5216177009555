/**
 * Looks at the structure of a large JSON text from a client before it is parsed.
 *
 * `JSON.parse` takes memory for each value, however short its text: nested lists take 80 times their
 * size. So one pass over the text adds up what the parser would take, and a text is refused if that is
 * more than any valid one needs. The pass checks no syntax. The parser stops at the first error, and up
 * to there the two read the text alike.
 */

/** What the valid texts of one place look like. */
export interface JsonForm {
  /** A text up to this length is parsed unseen. */
  readonly smallCharactersMax: number;
  /** The parser's memory that the densest valid text needs for a character, beside its strings. */
  readonly bytesPerCharacter: number;
  /**
   * True if the outermost value may hold no list or object. Those that it holds are emptied and not
   * refused, so that the caller can still name the wrong field, and read the others.
   */
  readonly isFlat?: boolean;
}

/** Mostly strings, such as a list of keys. */
export const SPARSE_JSON: JsonForm = { smallCharactersMax: 65_536, bytesPerCharacter: 2 };
/** The densest valid JSON is a clock with short actors: `["a",1],` takes 80 bytes. */
export const DENSE_JSON: JsonForm = { smallCharactersMax: 65_536, bytesPerCharacter: 10 };

/** Any text may take so much more. That is room for unknown fields, or a list of 100,000 numbers. */
const SPARE_BYTES = 4 * 1_048_576;
/** No valid text comes near this. The parser takes more memory for each open level. */
const DEPTH_MAX = 1_000;

/** What V8 takes, roughly. A new name needs a hidden class, or an entry in a dictionary. */
const BYTES = { container: 56, name: 40, newName: 200, string: 24, value: 8, unfinishedValue: 24 };
/** Valid texts repeat a few names. Any name beyond so many counts as new each time. */
const KNOWN_NAMES_MAX = 1_000;
/** There are few strings up to this length, and V8 keeps each of them once. */
const SHARED_CHARACTERS_MAX = 3;

const [QUOTE, BACKSLASH, COMMA, COLON] = [0x22, 0x5c, 0x2c, 0x3a];
const [OPEN_LIST, CLOSE_LIST, OPEN_OBJECT, CLOSE_OBJECT] = [0x5b, 0x5d, 0x7b, 0x7d];

/** The message completes a sentence about the text: "the body …". */
export class JsonStructureError extends Error {}

/** Returns the text that may be parsed. Throws {@link JsonStructureError}. */
export function screenedJson(text: string, form: JsonForm): string {
  if (text.length <= form.smallCharactersMax) return text;
  const bytesMax = SPARE_BYTES + form.bytesPerCharacter * text.length;
  // The parser keeps the values of open lists and objects on a stack, which never shrinks.
  const unfinishedAtOpening: number[] = [];
  let [bytes, unfinished, unfinishedPeak] = [0, 0, 0];
  const names = new Set<string>();
  let [stringStart, stringEnd] = [0, 0];
  let [emptied, copiedUpTo] = ["", 0];
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at);
    if (code === QUOTE) {
      stringStart = at + 1;
      at = stringEnd = endOfString(text, at);
      if (stringEnd - stringStart > SHARED_CHARACTERS_MAX) bytes += BYTES.string;
    } else if (code === COLON) {
      const name = text.slice(stringStart, stringEnd);
      bytes += names.has(name) ? BYTES.name : BYTES.newName;
      if (names.size < KNOWN_NAMES_MAX) names.add(name);
      // Each string is looked up once, however many colons follow it.
      stringStart = stringEnd;
    } else if (code === COMMA) {
      bytes += BYTES.value;
      unfinishedPeak = Math.max(unfinishedPeak, ++unfinished);
    } else if (code === OPEN_LIST || code === OPEN_OBJECT) {
      bytes += BYTES.container + BYTES.value;
      if (form.isFlat === true && unfinishedAtOpening.length === 1) {
        // Spaces keep the positions in the parser's errors right.
        const end = endOfContainer(text, at);
        emptied += text.slice(copiedUpTo, at + 1) + " ".repeat(end - at - 1);
        at = copiedUpTo = end;
      } else if (unfinishedAtOpening.push(unfinished) > DEPTH_MAX) {
        throw new JsonStructureError(`must be nested at most ${DEPTH_MAX} deep: it is deeper`);
      }
    } else if (code === CLOSE_LIST || code === CLOSE_OBJECT) {
      unfinished = unfinishedAtOpening.pop() ?? 0;
      // The parser reads nothing after the outermost value.
      if (unfinishedAtOpening.length === 0) break;
    } else continue;
    if (bytes + BYTES.unfinishedValue * unfinishedPeak > bytesMax) {
      throw new JsonStructureError(
        `has more lists, objects, fields and values than a valid one of ${text.length} characters`,
      );
    }
  }
  return emptied + text.slice(copiedUpTo);
}

/** The place of the closing quote; the text's length if there is none. */
function endOfString(text: string, start: number): number {
  for (let at = text.indexOf('"', start + 1); at !== -1; at = text.indexOf('"', at + 1)) {
    let backslashes = 0;
    while (text.charCodeAt(at - backslashes - 1) === BACKSLASH) backslashes++;
    if (backslashes % 2 === 0) return at;
  }
  return text.length;
}

/** The place of the closing bracket; the text's length if there is none. */
function endOfContainer(text: string, start: number): number {
  for (let at = start, depth = 0; at < text.length; at++) {
    const code = text.charCodeAt(at);
    if (code === QUOTE) at = endOfString(text, at);
    else if (code === OPEN_LIST || code === OPEN_OBJECT) depth++;
    else if ((code === CLOSE_LIST || code === CLOSE_OBJECT) && --depth === 0) return at;
  }
  return text.length;
}
