/**
 * `/debug`: shows operators and tests what this node itself stores, without asking other nodes. The
 * answers include values, so these routes need the cluster's secret.
 */
import { positionOf } from "../../lib/dynamo/ring/position.ts";
import type { KeyPlace, StoredRecord } from "../../lib/dynamo/types/records.ts";
import type { NodeApi, Shape } from "../../lib/node_api/routes.ts";
import type { NodeService } from "../host/node_service.ts";
import { problem } from "../http/problems.ts";
import type { JsonRoutes } from "./json_route.ts";
import { keyIn, readQuery, text, wholeNumber } from "../../lib/node_api/http/request_target.ts";
import { decodedValue } from "../codec/decoded_values.ts";
import { shownVersion } from "../../lib/node_api/http/shown_version.ts";

const KEYS_PREFIX = "/debug/keys/";
const LIMIT_DEFAULT = 100;
const LIMIT_MAX = 1_000;
/** The most records to read for one page, so that a rare prefix does not scan the whole disk. */
const EXAMINED_MAX = 20_000;
const SCAN_RECORDS = 500;

const PAGE_PARAMETERS = {
  prefix: text(1_024),
  limit: wholeNumber(1, LIMIT_MAX),
  after: text(1_024, "`next` of the previous page"),
};

type KeyPage = Shape<"KeyPage">;

export function debugRoutes(service: NodeService): JsonRoutes {
  return {
    "GET /debug/keys": {
      access: "secret",
      summary: "The keys that this node stores",
      query: PAGE_PARAMETERS,
      answers: {
        200: "A page of keys, in ring order",
        400: "An unknown or malformed parameter",
        503: "The disk failed",
      },
      handle: ({ query }) => listKeys(readQuery(query, PAGE_PARAMETERS), service),
    },
    "GET /debug/keys/{key}": {
      access: "secret",
      summary: "This node's record of a key",
      answers: {
        200: "The record",
        400: "Malformed key",
        404: "The node has no record of the key",
        503: "The disk failed, or the record on it is damaged",
      },
      handle: ({ path }) => showKey(keyIn(path, KEYS_PREFIX), service),
    },
  };
}

/**
 * Returns a page of this node's keys in ring order, with hinted copies in a separate list. A page
 * has at most `limit` records in all. `after` is the previous page's `next`, which is null on the
 * last page.
 */
async function listKeys(
  { prefix = "", limit = LIMIT_DEFAULT, after }: NodeApi["GET /debug/keys"]["query"],
  service: NodeService,
): Promise<KeyPage> {
  const { store } = service;
  const keys: KeyPage["keys"][number][] = [];
  const hints: KeyPage["hints"][number][] = [];
  let listed = 0;
  let place: KeyPlace | null = after === undefined
    ? null
    : { key: after, position: positionOf(after) };
  let examined = 0;
  let done = false;
  while (!done && listed < limit && examined < EXAMINED_MAX) {
    const after = place === null ? {} : { after: place };
    const page = await store.scan({ limit: SCAN_RECORDS, ...after });
    done = page.next === null;
    place = page.next ?? place;
    for (const { record, position } of page.records) {
      examined++;
      if (!record.key.startsWith(prefix)) continue;
      const entry = { key: record.key, hash: position, siblings: record.siblings.length };
      const { hintFor = [] } = record;
      if (hintFor.length > 0) hints.push({ ...entry, for: shownHints(record) });
      // A key that this node owns is listed under `keys` even if it also has a hint.
      if (hintFor.length === 0 || isPrimary(service, record.key)) keys.push(entry);
      listed++;
      if (listed < limit) continue;
      place = { key: record.key, position };
      done = false;
      break;
    }
  }
  return { keys, hints, next: done ? null : place?.key ?? null };
}

async function showKey(key: string, service: NodeService): Promise<Shape<"HeldRecord"> | Response> {
  const position = positionOf(key);
  const record = await service.store.load(key, position);
  if (record === null) {
    return problem("absent", `this node has no record of '${key}'`, { key, hash: position });
  }
  if (record.isLost) {
    const why = `the record of '${key}' was damaged, and no other owner had a readable copy`;
    return problem("record-damaged", why);
  }
  return {
    key,
    hash: position,
    node: service.self.id,
    primary: isPrimary(service, key),
    actor: record.actor ?? null,
    hintFor: shownHints(record),
    siblings: record.siblings.map((each) => shownVersion(each, decodedValue)),
  };
}

function isPrimary({ self, replica: { ring } }: NodeService, key: string): boolean {
  return ring.primariesOfKey(key).includes(self.id);
}

/** Returns the nodes that the record is a hint for, each with the hint's time in ms since 1970. */
function shownHints({ hintFor = [] }: StoredRecord): { node: string; sinceMs: number }[] {
  return hintFor.map(({ node, since }) => ({ node, sinceMs: Math.floor(since / 1_000) }));
}
