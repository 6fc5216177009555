/** The types that `admin export` and `admin import` exchange with a node, and their checks. */
import { createHash } from "node:crypto";
import { validateKey, validateValue } from "../../lib/dynamo/requests/request_options.ts";
import type { Siblings } from "../../lib/dynamo/versions/versions.ts";
import type { Shape } from "../../lib/node_api/routes.ts";
import { fits, type Invalid, isObject, validate } from "../codec/guards.ts";
import { KEY, SIBLINGS } from "../codec/record_guards.ts";

/** One page of the records that a node holds in a part of the ring, as an owner or a stand-in. */
export type RecordPage = Shape<"RecordPage">;

/** A key with all its versions, tombstones included. */
export type KeyVersions = Omit<RecordPage["records"][number], "position">;

export type KnownMember = RecordPage["members"][number];

/** The result of importing a batch. It lists the refused records; all others are on disk. */
export type MergeOutcome = Shape<"MergeOutcome">;

/** A node's versions of the keys that it was asked for, with digests in place of the values. */
export type HeldVersions = Shape<"HeldVersions">;

/** Replaces each value by its SHA-256, so that values can be compared without sending them. */
export function withDigests(siblings: Siblings): Siblings {
  return siblings.map((version) =>
    version.value === null
      ? version
      : { ...version, value: createHash("sha256").update(version.value).digest("base64") }
  );
}

/** Returns what is wrong with a record from a backup file or a request, or null if it is valid. */
export function validateKeyVersions(given: unknown): Invalid {
  if (!isObject(given) || !fits(KEY, given["key"])) return "a record must have a key, as a string";
  const invalid = validateKey(given["key"]) ?? validate(SIBLINGS, given["siblings"], "siblings");
  if (invalid !== null) return invalid;
  const siblings = given["siblings"] as Siblings;
  for (const { value } of siblings) {
    const tooLarge = value === null ? null : validateValue(value);
    if (tooLarge !== null) return tooLarge;
  }
  return siblings.length === 0 ? "a record must have at least one version" : null;
}
