/** `/backup`: one node's part in `admin export` and `admin import`. See docs/backup.md. */
import { ConfigError } from "../../lib/dynamo/types/config.ts";
import { mergeRecords } from "../backup/merge_records.ts";
import { type KeyVersions, validateKeyVersions } from "../backup/messages.ts";
import { readPage } from "../backup/read_page.ts";
import type { NodeService } from "../host/node_service.ts";
import { jsonAnswer } from "../http/json_answer.ts";
import { problem } from "../http/problems.ts";
import { isPosition } from "../rpc/validate_membership.ts";
import { isObject } from "../codec/validation.ts";
import { RECORD_BYTES_MAX } from "../storage/storage.ts";
import type { RouteTable } from "./api_route.ts";
import { jsonOf } from "./json_body.ts";
import { readQuery, TargetError, text } from "./request_target.ts";

const BATCH_RECORDS_MAX = 1_000;

const position = (description: string) => ({
  description,
  schema: { type: "string", pattern: "^[0-9a-f]{32}$" },
  read(name: string, value: string) {
    if (isPosition(value)) return value;
    throw new TargetError(`${name} must be a position on the ring: 32 lower-case hex digits`);
  },
});

const PAGE_PARAMETERS = {
  from: position("Where the page begins; default: at zero"),
  to: position("Before where it ends at the latest; default: the end of the ring"),
  since: text(256, "`mark` of an earlier page. Without it, the page has no records"),
};

export function backupRoutes(service: NodeService): RouteTable {
  return {
    "GET /backup/records": {
      access: "secret",
      summary: "This node's records in a part of the ring, for an export",
      description: "With all siblings, tombstones, and the records that it keeps for other nodes.",
      query: PAGE_PARAMETERS,
      answers: {
        200: { description: "A page of records, in ring order", schema: "RecordPage" },
        400: "An unknown or malformed parameter",
        503: "The node is starting or stopping, or its disk fails or may be outdated",
      },
      handle: async (_, target) => {
        const query = readQuery(target.query, PAGE_PARAMETERS);
        const { from = "", to } = query;
        if (to !== undefined && to <= from) throw new TargetError("to must lie after from");
        return jsonAnswer(await readPage(service, query));
      },
    },
    "POST /backup/records": {
      access: "secret",
      summary: "Merges exported records into this node's own",
      description: "Versions keep their dots, so a repetition changes nothing. The node takes " +
        "only keys that it owns and sends nothing on: the caller writes to each owner.",
      body: { schema: "RecordBatch", required: true },
      answers: {
        200: { description: "All but the refused records are on the disk", schema: "MergeOutcome" },
        400: "A malformed body, or another version mode than the cluster's; nothing was written",
        408: "The body did not arrive in time",
        503: "The node is starting or stopping, or too many bodies are arriving",
      },
      handle: async (request) => {
        const body = await jsonOf(request, RECORD_BYTES_MAX);
        const notReady = service.whyNotReady();
        if (notReady !== null) return problem("not-ready", notReady);
        return jsonAnswer(await mergeRecords(service, recordsIn(body, service)));
      },
    },
  };
}

function recordsIn(body: unknown, { config }: NodeService): KeyVersions[] {
  if (!isObject(body)) throw new ConfigError("the body must be an object with mode and records");
  const { mode, records, ...others } = body;
  const [unknown] = Object.keys(others);
  if (unknown !== undefined) {
    throw new ConfigError(`unknown field '${unknown.slice(0, 60)}': allowed are mode, records`);
  }
  if (mode !== config.mode) {
    throw new ConfigError(`mode must be the cluster's version mode, ${config.mode}`);
  }
  if (!Array.isArray(records) || records.length > BATCH_RECORDS_MAX) {
    throw new ConfigError(`records must be a list of at most ${BATCH_RECORDS_MAX}`);
  }
  for (const [index, record] of records.entries()) {
    const invalid = validateKeyVersions(record);
    if (invalid !== null) throw new ConfigError(`record ${index}: ${invalid}`);
  }
  return records;
}
