/** Implements `client.keys()`, which follows the pages of `GET /kv`. */
import type { Asked } from "./dispatcher.ts";
import {
  badAnswer,
  jsonOf,
  type Refusal,
  refused,
  type RequestError,
  type RingSpan,
} from "./results.ts";

export interface KeysOptions {
  /** Lists only the keys that begin with this text. */
  readonly prefix?: string;
  /** The most keys that one request returns. Default: 1,000. */
  readonly pageSize?: number;
  /**
   * Resumes a listing: pass the `after` or `skip` of its {@link KeysError}, and the same prefix.
   */
  readonly after?: string;
  readonly r?: number;
  readonly pr?: number;
  readonly sloppy?: boolean;
  /** The time limit for each page, in milliseconds. */
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal;
  /**
   * Is called for each part of the ring that may hold keys which the listing cannot see. Without
   * this callback, a listing that meets such a part throws `in-doubt` after its last key.
   */
  readonly onDoubt?: (range: RingSpan) => void;
}

/** The error that `client.keys()` throws when it cannot list all keys. */
export interface KeysError extends Error, Omit<RequestError, "message"> {
  /**
   * Pass this as `after` to resume at the failed page, with no key twice. Absent if no page failed.
   */
  readonly after?: string;
}

/**
 * Separates a cursor from a range in doubt that is appended to it. An error's cursors carry that
 * range, so that the resumed listing still reports it.
 */
const DOUBT_MARK = "~";

interface Page {
  readonly keys: readonly string[];
  readonly after: string | null;
  readonly inDoubt?: readonly RingSpan[];
}

export async function* listKeys(
  options: KeysOptions,
  ask: (path: string) => Promise<Asked>,
): AsyncGenerator<string> {
  const query = queryOf(options);
  let doubted: RingSpan | undefined;
  const { onDoubt = (range) => doubted ??= range, signal } = options;
  const [first = "", start, end] = (options.after ?? "").split(DOUBT_MARK);
  if (start !== undefined) onDoubt({ start, end: end || null });
  let after: string | null = first;
  while (after !== null) {
    query.set("after", after);
    const page = pageOf(await ask(`/kv?${query}`), after, doubted);
    for (const range of page.inDoubt ?? []) onDoubt(range);
    for (const key of page.keys) {
      if (signal?.aborted) {
        throw errorOf(refused("aborted", "the caller aborted the listing", true));
      }
      yield key;
    }
    after = page.after;
  }
  if (doubted === undefined) return;
  const message =
    `The listing has ended, but may lack keys: the range from ${doubted.start} is in doubt, ` +
    "or its owners are full. `admin status` says which. To accept such a listing, pass onDoubt";
  throw errorOf(refused("in-doubt", message, true), { range: doubted });
}

/**
 * Checks the options strictly, and returns them as a query. A misspelt `prefix` would otherwise
 * list all keys, and the caller may be about to delete them.
 */
function queryOf(options: KeysOptions): URLSearchParams {
  if (typeof options !== "object") {
    throw new TypeError(
      `keys takes options, such as { prefix: "user:" }: it got a ${typeof options}`,
    );
  }
  const { prefix = "", pageSize: limit, r, pr, sloppy, timeoutMs, ...others } = options;
  const unknown = Object.keys(others).find((name) =>
    !["after", "signal", "onDoubt"].includes(name)
  );
  if (unknown !== undefined) {
    const known = "prefix, pageSize, after, r, pr, sloppy, timeoutMs, signal and onDoubt";
    throw new TypeError(`keys has no option '${unknown}': it has ${known}`);
  }
  if (typeof prefix !== "string" || !prefix.isWellFormed()) {
    throw new TypeError("prefix must be a string of valid Unicode");
  }
  if (!["string", "undefined"].includes(typeof others.after)) {
    throw new TypeError(
      "after must be a string or be left out: a `skip` of null means that no key is left",
    );
  }
  const given = Object.entries({ prefix, limit, r, pr, sloppy, timeoutMs });
  return new URLSearchParams(
    given.flatMap(([name, value]) => value === undefined ? [] : [[name, `${value}`]]),
  );
}

function pageOf(asked: Asked, after: string, doubted: RingSpan | undefined): Page {
  const doubt = doubted === undefined ? "" : ["", doubted.start, doubted.end].join(DOUBT_MARK);
  const place = { tried: asked.tried, after: after + doubt };
  if ("refusal" in asked) {
    const { skip } = asked.refusal.error;
    throw errorOf(asked.refusal, { ...place, ...skip && { skip: skip + doubt } });
  }
  try {
    const body = jsonOf(asked.reply);
    const hasCursor = body["after"] === null || typeof body["after"] === "string";
    if (!hasCursor || !Array.isArray(body["keys"])) throw new TypeError("no page of keys");
    if (body["after"] === after) throw new TypeError("a page that does not advance");
    return body as unknown as Page;
  } catch (error) {
    throw errorOf(badAnswer(error), place);
  }
}

function errorOf({ error }: Refusal, more: Partial<KeysError> = {}): KeysError {
  const { message, ...fields } = { ...error, tried: [], ...more };
  return Object.assign(new Error(message), fields);
}
