/**
 * Parses a request for a page of keys (`GET /kv`) and builds its answer, for real and simulated
 * nodes.
 */
import { md5Of, type Position } from "../../dynamo/ring/position.ts";
import { ZERO } from "../../dynamo/ring/span.ts";
import type { ErrorReply } from "../../dynamo/types/client_messages.ts";
import { type ClusterConfig, KEY_BYTES_MAX } from "../../dynamo/types/config.ts";
import {
  type ListReply,
  type ListRequest,
  PAGE_KEYS_DEFAULT,
  PAGE_KEYS_MAX,
} from "../../dynamo/types/listing.ts";
import { POSITION } from "../limits.ts";
import type { Shape } from "../routes.ts";
import { errorAnswer, type HttpAnswer, jsonAnswer, problemAnswer } from "./answers.ts";
import { keyQueries } from "./key_requests.ts";
import { decoded, readQuery, TargetError, text, wholeNumber } from "./request_target.ts";

export const LIST_PATH = "/kv";
const CHECK_DIGITS = 8;

/**
 * Returns a listing's query parameters: those of a get, plus `prefix`, `limit` and `after`. For
 * these three, an empty value means the default.
 */
export function listQuery(config: ClusterConfig) {
  const limit = wholeNumber(
    1,
    PAGE_KEYS_MAX,
    `The most keys in the page. Default: ${PAGE_KEYS_DEFAULT}`,
  );
  return {
    prefix: text(KEY_BYTES_MAX, "Only keys that begin with this text"),
    limit: {
      ...limit,
      read: (name: string, value: string) => limit.read(name, value || `${PAGE_KEYS_DEFAULT}`),
    },
    after: text(KEY_BYTES_MAX, "`after` of the previous page, which had the same prefix"),
    ...keyQueries(config).get,
  };
}

/** Parses the query of a listing. Throws {@link TargetError} if it is invalid. */
export function readListRequest(query: string, config: ClusterConfig): ListRequest {
  // Refuse bad percent-encoding. It would become another prefix, and keys would seem to be gone.
  decoded(query);
  const { prefix = "", limit = PAGE_KEYS_DEFAULT, after = "", raw: _, ...options } = readQuery(
    query,
    listQuery(config),
  );
  const start = after === "" ? ZERO : after.slice(0, -CHECK_DIGITS);
  if (after !== "" && !(POSITION.test(start) && after === cursorOf(start, prefix))) {
    throw new TargetError(
      "after must be the `after` of an earlier page with the same prefix, unchanged",
    );
  }
  return { ...options, method: "list", prefix, start, limit };
}

/**
 * Returns a listing's cursor: a ring position plus a checksum, which is not a security measure. The
 * checksum catches two mistakes: passing a key as the cursor, and sending the prefix only with the
 * first page, after which a clean-up script would delete unrelated keys.
 */
function cursorOf(start: Position, prefix: string): string {
  return start + md5Of(start + prefix).slice(0, CHECK_DIGITS);
}

export function listAnswer(prefix: string, reply: ListReply | ErrorReply): HttpAnswer {
  const cursorAt = (position: Position | null): string | null =>
    position && cursorOf(position, prefix);
  if (reply.status === "error") {
    const { code, message, ...members } = reply.error;
    if (members.range === undefined) return errorAnswer(reply.error, null);
    const detail = `${message}. With \`skip\`, a listing goes on without that part`;
    return problemAnswer(code, detail, { ...members, skip: cursorAt(members.range.end) });
  }
  const inDoubt = reply.slices.filter((slice) => slice.isInDoubt).map(({ start, end }) => ({
    start,
    end,
  }));
  const page: Shape<"Listing"> = { keys: reply.keys, after: cursorAt(reply.next) };
  return jsonAnswer(inDoubt.length === 0 ? page : { ...page, inDoubt });
}
