/** What `admin export` and `admin import` exchange with a node. */
import { validateKey, validateValue } from "../../lib/dynamo/requests/request_options.ts";
import type { Interval } from "../../lib/dynamo/ring/ownership.ts";
import type { Position } from "../../lib/dynamo/ring/position.ts";
import type { DynamoError } from "../../lib/dynamo/types/errors.ts";
import type { MemberStatus, NodeId } from "../../lib/dynamo/types/ids.ts";
import type { Siblings } from "../../lib/dynamo/versions/versions.ts";
import { type Invalid, isKey, isObject, validateSiblings } from "../codec/validation.ts";

export const BACKUP_PATH = "/backup/records";

/** A key with all its versions, tombstones included. */
export interface KeyVersions {
  readonly key: string;
  readonly siblings: Siblings;
}

/** A member as one node knows it. Of two entries for a node, the higher version is the newer. */
export interface KnownMember {
  readonly id: NodeId;
  readonly url: string;
  readonly memberStatus: MemberStatus;
  readonly version: number;
}

/** What one node holds in a part of the ring, as an owner or for others. */
export interface RecordPage {
  readonly node: NodeId;
  readonly members: readonly KnownMember[];
  /** Opaque. As `since` of a later request, it asks whether records have left the node meanwhile. */
  readonly mark: string;
  /** True if records of the page may have left the node since that mark. */
  readonly moved: boolean;
  /** The page ends before this position; null at the end of the ring. */
  readonly end: Position | null;
  /** The ranges in the page that the node owns and holds completely. */
  readonly complete: readonly Interval[];
  /** True if the node's disk may lack something that it has acknowledged. */
  readonly recovering: boolean;
  readonly records: readonly (KeyVersions & { readonly position: Position })[];
  /** Records that exist and cannot be read. The key is null if it is lost too. */
  readonly damaged: readonly { readonly position: Position; readonly key: string | null }[];
}

/** The outcome of a batch. Every record that is not listed is on the node's disk. */
export interface MergeOutcome {
  readonly node: NodeId;
  readonly refused: readonly (Pick<DynamoError, "code" | "message"> & { readonly index: number })[];
}

/** What is wrong with a record from a file or a request; null if it is valid. */
export function validateKeyVersions(given: unknown): Invalid {
  if (!isObject(given) || !isKey(given["key"])) return "a record must have a key, as a string";
  const invalid = validateKey(given["key"]) ?? validateSiblings(given["siblings"]);
  if (invalid !== null) return invalid;
  const siblings = given["siblings"] as Siblings;
  for (const { value } of siblings) {
    const tooLarge = value === null ? null : validateValue(value);
    if (tooLarge !== null) return tooLarge;
  }
  return siblings.length === 0 ? "a record must have at least one version" : null;
}
