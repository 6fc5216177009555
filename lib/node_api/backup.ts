/** The schemas of `/backup`, the routes that `admin export` and `admin import` call on a node. */
import * as z from "zod";
import type { ErrorCode } from "../dynamo/types/errors.ts";
import type { MemberStatus } from "../dynamo/types/ids.ts";
import { type Version, VERSION_MODES } from "../dynamo/versions/versions.ts";
import {
  checkedByHandler,
  type FieldsOf,
  flag,
  integer,
  nodeId,
  oneOf,
  position,
  request,
  text,
} from "./fields.ts";
import { clock, dot } from "./keys.ts";

const BATCH_RECORDS_MAX = 1_000;

export const ExportedVersion = z.object(
  {
    value: text().nullable().describe("In base64; null for a tombstone"),
    contentType: text(),
    dot,
    clock: clock.describe("What the writer had seen, sorted by actor"),
    stampUs: integer("The coordinator's time, µs since 1970"),
    dots: z.array(dot).describe("What the writer had seen beyond the clock").exactOptional(),
  } satisfies FieldsOf<Version>,
);

/** A key with all its versions, tombstones included. */
const keyVersions = z.object({
  key: text(),
  siblings: z.array(ExportedVersion).describe("Sorted by dot"),
});

/** One page of the records that a node holds in a part of the ring, as an owner or a stand-in. */
export const RecordPage = z.object({
  node: nodeId,
  members: z.array(z.object({
    id: nodeId,
    url: text(),
    memberStatus: text() as z.ZodType as z.ZodType<MemberStatus>,
    version: integer("Of two entries for a node, the one with the higher version is the newer"),
  })),
  mark: text("Opaque: `since` of the next request"),
  moved: flag("Records of the page may have left the node after `since`: read all members again"),
  end: position.nullable()
    .describe("The page ends before this position; null at the end of the ring"),
  complete: z.array(z.object({ start: position, end: position }))
    .describe("The ranges in the page that the node owns and holds completely"),
  recovering: flag("The node's disk may lack something that it has acknowledged"),
  records: z.array(keyVersions.extend({ position })),
  damaged: z.array(z.object({ position, key: text().nullable() }))
    .describe("Records that cannot be read"),
});

export const RecordBatch = request({
  mode: oneOf(VERSION_MODES)
    .describe("The version mode of the records, which must be the cluster's"),
  // The handler validates versions with the checks for peers' messages, which are faster than the
  // schema and also check the versions' order.
  records: z.array(checkedByHandler(keyVersions), `a list of at most ${BATCH_RECORDS_MAX}`)
    .max(BATCH_RECORDS_MAX).describe("At most 1,000"),
});

export const KeyBatch = request({
  keys: z.array(z.string("a key"), `a list of at most ${BATCH_RECORDS_MAX}`)
    .max(BATCH_RECORDS_MAX).describe("At most 1,000"),
});

export const HeldVersions = z.object({
  node: nodeId,
  versions: z.array(z.array(ExportedVersion).nullable()).describe(
    "The siblings of each key, in the order of `keys`; null for a damaged record. In place of a " +
      "value stands the SHA-256 of its base64 text",
  ),
});

export const MergeOutcome = z.object({
  node: nodeId,
  refused: z.array(z.object({
    index: integer("In `records`"),
    code: text() as z.ZodType as z.ZodType<ErrorCode>,
    message: text(),
  })),
});
