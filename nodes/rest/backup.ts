/** `/backup`: one node's part in `admin export` and `admin import`. See docs/backup.md. */
import { validateKey } from "../../lib/dynamo/requests/request_options.ts";
import { ConfigError } from "../../lib/dynamo/types/config.ts";
import { POSITION } from "../../lib/node_api/limits.ts";
import type { Shape } from "../../lib/node_api/routes.ts";
import { DENSE_JSON } from "../../lib/text/json_structure.ts";
import { lookUp } from "../backup/look_up.ts";
import { mergeRecords } from "../backup/merge_records.ts";
import { type KeyVersions, validateKeyVersions } from "../backup/messages.ts";
import { readPage } from "../backup/read_page.ts";
import { fits } from "../codec/guards.ts";
import { KEY } from "../codec/record_guards.ts";
import type { NodeService } from "../host/node_service.ts";
import { RECORD_BYTES_MAX } from "../storage/storage.ts";
import type { JsonRoutes } from "./json_route.ts";
import { readQuery, TargetError, text } from "../../lib/node_api/http/request_target.ts";

const position = (description: string) => ({
  description,
  schema: { type: "string", pattern: POSITION.source },
  read(name: string, value: string) {
    if (POSITION.test(value)) return value;
    throw new TargetError(`${name} must be a position on the ring: 32 lower-case hex digits`);
  },
});

const PAGE_PARAMETERS = {
  from: position("Where the page begins; default: at zero"),
  to: position("Before where it ends at the latest; default: the end of the ring"),
  since: text(256, "`mark` of an earlier page. Without it, the page has no records"),
};

export function backupRoutes(service: NodeService): JsonRoutes {
  return {
    "GET /backup/records": {
      access: "secret",
      summary: "This node's records in a part of the ring, for an export",
      description: "With all siblings, tombstones, and the records that it keeps for other nodes.",
      query: PAGE_PARAMETERS,
      answers: {
        200: "A page of records, in ring order",
        400: "An unknown or malformed parameter",
        503: "The node is starting or stopping, or its disk fails or may be outdated",
      },
      handle: (target) => {
        const query = readQuery(target.query, PAGE_PARAMETERS);
        const { from = "", to } = query;
        if (to !== undefined && to <= from) throw new TargetError("to must lie after from");
        return readPage(service, query);
      },
    },
    "POST /backup/records": {
      access: "secret",
      summary: "Merges exported records into this node's own",
      description: "Versions keep their dots, so a repetition changes nothing. The node takes " +
        "only keys that it owns and sends nothing on: the caller writes to each owner.",
      body: { required: true, bytesMax: RECORD_BYTES_MAX, form: DENSE_JSON },
      answers: {
        200: "All but the refused records are on the disk",
        400: "A malformed body, or another version mode than the cluster's; nothing was written",
        408: "The body did not arrive in time",
        503: "The node is starting or stopping, or too many bodies are arriving",
      },
      needsReady: true,
      handle: ({ body }) => mergeRecords(service, recordsIn(body, service)),
    },
    "POST /backup/lookup": {
      access: "secret",
      summary: "This node's versions of some keys, for the counts of an import",
      description: "With tombstones, and the records that it keeps for other nodes. Nothing is " +
        "written or repaired.",
      body: { required: true, bytesMax: RECORD_BYTES_MAX },
      answers: {
        200: "The versions, with digests in place of their values",
        400: "A malformed body",
        408: "The body did not arrive in time",
        503: "The node is starting or stopping, its disk fails, or too many bodies are arriving",
      },
      needsReady: true,
      handle: ({ body }) => lookUp(service, keysIn(body)),
    },
  };
}

function keysIn({ keys }: Shape<"KeyBatch">): readonly string[] {
  for (const [index, key] of keys.entries()) {
    const invalid = fits(KEY, key) ? validateKey(key) : "it is too long, or is not valid Unicode";
    if (invalid !== null) throw new ConfigError(`key ${index}: ${invalid}`);
  }
  return keys;
}

function recordsIn(
  { mode, records }: Shape<"RecordBatch">,
  { config }: NodeService,
): readonly KeyVersions[] {
  if (mode !== config.mode) {
    throw new ConfigError(`mode must be the cluster's version mode, ${config.mode}`);
  }
  for (const [index, record] of records.entries()) {
    const invalid = validateKeyVersions(record);
    if (invalid !== null) throw new ConfigError(`record ${index}: ${invalid}`);
  }
  return records as readonly KeyVersions[];
}
