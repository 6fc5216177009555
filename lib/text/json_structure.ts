/**
 * Checks the structure of a large JSON text from a client before it is parsed, to bound the memory
 * that parsing takes.
 *
 * `JSON.parse` takes memory for each value, however short its text: nested lists take 80 times
 * their size. So one pass over the text adds up what the parser would take, and the text is refused
 * if that is more than any valid one needs. The pass does not check the syntax. The parser stops at
 * the first syntax error, and up to there both read the text alike. Only what the parser will not
 * see, the emptied content of a flat form, has its syntax checked here.
 */
import { ContainerSkipper } from "./json_container.ts";

/**
 * Describes the JSON texts that are valid for one use, such as one route's body, so that denser
 * ones can be refused.
 */
export interface JsonForm {
  /** A text up to this length is parsed without being checked first. */
  readonly smallCharactersMax: number;
  /**
   * The parser's memory, per character of text, that the densest valid text needs. The content of
   * strings is not included.
   */
  readonly bytesPerCharacter: number;
  /**
   * True if the outermost value must not contain lists or objects. Any that it contains are emptied
   * instead of refused, so that the caller can still name the wrong field, and read the other
   * fields.
   */
  readonly isFlat?: boolean;
}

/** The form of JSON that consists mostly of strings, such as a list of keys. */
export const SPARSE_JSON: JsonForm = { smallCharactersMax: 65_536, bytesPerCharacter: 2 };
/**
 * The form of JSON with many small values. The densest valid case is a clock with short actors, in
 * which the 8 characters `["a",1],` take 80 bytes.
 */
export const DENSE_JSON: JsonForm = { smallCharactersMax: 65_536, bytesPerCharacter: 10 };

/**
 * The memory that any text may take beyond its allowance per character. It leaves room for unknown
 * fields, or a list of 100,000 numbers.
 */
const SPARE_BYTES = 4 * 1_048_576;
/**
 * The deepest nesting that is accepted, far beyond that of any valid text. The parser needs memory
 * for each open level.
 */
const DEPTH_MAX = 1_000;

/**
 * The approximate memory that V8 takes for each part of parsed JSON. A field name that has not
 * occurred before costs more, because it needs a hidden class or a dictionary entry.
 */
const BYTES = { container: 56, name: 40, newName: 200, string: 24, value: 8, unfinishedValue: 24 };
/**
 * The most field names that are remembered as already seen. Valid texts repeat a few names, so any
 * further name is charged as new each time.
 */
const KNOWN_NAMES_MAX = 1_000;
/**
 * Strings up to this length are not charged, because there are few of them and V8 stores each only
 * once.
 */
const SHARED_CHARACTERS_MAX = 3;

const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const COMMA = 0x2c;
const COLON = 0x3a;
const OPEN_LIST = 0x5b;
const CLOSE_LIST = 0x5d;
const OPEN_OBJECT = 0x7b;
const CLOSE_OBJECT = 0x7d;

/**
 * The error for a JSON text that would take too much memory to parse. Its message continues a
 * sentence about the text, such as "the body …".
 */
export class JsonStructureError extends Error {}

/**
 * Returns a text that is safe to parse: the same one, or for a flat form one with its inner lists
 * and objects emptied. Throws {@link JsonStructureError} if the text is too dense or too deep.
 */
export function screenedJson(text: string, form: JsonForm): string {
  if (text.length <= form.smallCharactersMax) return text;
  const bytesMax = SPARE_BYTES + form.bytesPerCharacter * text.length;
  // The parser keeps the values of open lists and objects on a stack, whose memory never shrinks.
  // So the peak of that stack is counted. This list has the stack's height at each open bracket.
  const unfinishedAtOpening: number[] = [];
  let bytes = 0;
  let unfinished = 0;
  let unfinishedPeak = 0;
  const names = new Set<string>();
  let stringStart = 0;
  let stringEnd = 0;
  let emptied = "";
  let copiedUpTo = 0;
  let skipper: ContainerSkipper | undefined;
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at);
    if (code === QUOTE) {
      stringStart = at + 1;
      stringEnd = endOfString(text, at);
      at = stringEnd;
      if (stringEnd - stringStart > SHARED_CHARACTERS_MAX) bytes += BYTES.string;
    } else if (code === COLON) {
      const name = text.slice(stringStart, stringEnd);
      bytes += names.has(name) ? BYTES.name : BYTES.newName;
      if (names.size < KNOWN_NAMES_MAX) names.add(name);
      // Forget the string, so that it is sliced and looked up only once, however many colons follow
      // it.
      stringStart = stringEnd;
    } else if (code === COMMA) {
      bytes += BYTES.value;
      unfinished++;
      unfinishedPeak = Math.max(unfinishedPeak, unfinished);
    } else if (code === OPEN_LIST || code === OPEN_OBJECT) {
      bytes += BYTES.container + BYTES.value;
      if (form.isFlat === true && unfinishedAtOpening.length === 1) {
        const { end, substitute, isBroken } = (skipper ??= new ContainerSkipper(text)).skip(at);
        // The padding keeps the positions in the parser's errors right.
        emptied += text.slice(copiedUpTo, at) + substitute.padEnd(end - at);
        copiedUpTo = end;
        if (isBroken) break;
        at = end - 1;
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

/**
 * Returns the index of the quote that closes the string at `start`, or the text's length if there
 * is none.
 */
function endOfString(text: string, start: number): number {
  for (let at = text.indexOf('"', start + 1); at !== -1; at = text.indexOf('"', at + 1)) {
    let backslashes = 0;
    while (text.charCodeAt(at - backslashes - 1) === BACKSLASH) backslashes++;
    if (backslashes % 2 === 0) return at;
  }
  return text.length;
}
