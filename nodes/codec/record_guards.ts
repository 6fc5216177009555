/**
 * The guards for keys, versions and contexts that come from peers, backups and context tokens.
 *
 * They also check the order of clocks (by actor) and siblings (by dot). The core relies on that
 * order, and would compare unsorted clocks wrongly without any error.
 */
import { type ClockEntry, compareDots, type Dot } from "../../lib/dynamo/versions/clock.ts";
import type { CausalContext, Siblings, Version } from "../../lib/dynamo/versions/versions.ts";
import { ID_CHARACTERS_MAX, isContentType } from "../../lib/node_api/limits.ts";
import { decodedValue } from "./decoded_values.ts";
import * as g from "./guards.ts";

const CLOCK_ENTRIES_LIMIT = 10_000;
export const SIBLINGS_LIMIT = 20_000;
const KEY_CHARACTERS_LIMIT = 4_096;
const ACTOR_CHARACTERS_MAX = 256;
/** Base64 from this length on is validated by decoding it, which is faster than a regex. */
const DECODED_CHARACTERS_MIN = 1_024;

/** Guards the id of a node or of a data directory. */
export const ID: g.Guard<string> = g.textOfLength(1, ID_CHARACTERS_MAX);
/** Guards a key or a prefix loosely. The exact limit is checked where clients and backups enter. */
export const KEY: g.Guard<string> = g.text(
  `a string of at most ${KEY_CHARACTERS_LIMIT} characters of valid Unicode`,
  (key) => key.length <= KEY_CHARACTERS_LIMIT && key.isWellFormed(),
);
export const BASE64: g.Guard<string> = g.text("base64", isBase64);
export const CONTENT_TYPE: g.Guard<string> = g.text("1 to 255 printable characters", isContentType);
export const DOT: g.Guard<Dot> = g.tuple([g.textOfLength(0, ACTOR_CHARACTERS_MAX), g.integer(1)]);

const CLOCK_ENTRY = g.tuple<ClockEntry>([
  g.textOfLength(1, ACTOR_CHARACTERS_MAX),
  g.COUNT,
  g.optional(g.COUNT),
]);

const CONTEXT_FIELDS: g.Fields<CausalContext> = {
  clock: g.refined(
    g.list(CLOCK_ENTRY, CLOCK_ENTRIES_LIMIT),
    "be sorted by actor, with one entry for each",
    inOrder((one, next) => one[0] < next[0]),
  ),
  dots: g.optional(g.refined(
    g.list(DOT, CLOCK_ENTRIES_LIMIT),
    "be sorted, without duplicates",
    inOrder((one, next) => compareDots(one, next) < 0),
  )),
  stampUs: g.COUNT,
};

export const CONTEXT: g.Guard<CausalContext> = g.object(CONTEXT_FIELDS);

const VERSION = g.object<Version>({
  value: g.nullable(BASE64),
  contentType: CONTENT_TYPE,
  dot: DOT,
  ...CONTEXT_FIELDS,
});

export const SIBLINGS: g.Guard<Siblings> = g.refined(
  g.list(VERSION, SIBLINGS_LIMIT),
  "be sorted by dot",
  // Equal dots are allowed: in `vector-clock` mode, truncation can make two copies of a version
  // differ.
  inOrder((one, next) => compareDots(one.dot, next.dot) <= 0),
);

function inOrder<T>(mayPrecede: (one: T, next: T) => boolean): (items: readonly T[]) => boolean {
  return (items) =>
    items.length < 2 || items.every((item, i) => i === 0 || mayPrecede(items[i - 1] as T, item));
}

function isBase64(given: string): boolean {
  if (given.length % 4 !== 0) return false;
  if (given.length >= DECODED_CHARACTERS_MIN) return isDecodable(given);
  // `\w` takes about half the time of three ranges of characters, but also matches `_`.
  return /^[\w+/]*={0,2}$/.test(given) && !given.includes("_");
}

/**
 * Validates long base64 by decoding it: 2 ms for 1 MiB, where the regular expression takes 34 ms.
 */
function isDecodable(base64: string): boolean {
  let padding = 0;
  if (base64.endsWith("==")) padding = 2;
  else if (base64.endsWith("=")) padding = 1;
  try {
    // Compare the length too, because the decoder skips white space instead of refusing it.
    return decodedValue(base64).length === base64.length / 4 * 3 - padding;
  } catch {
    return false;
  }
}
