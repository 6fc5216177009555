/**
 * Takes the large values out of a record and puts them back.
 *
 * A key with several siblings is written once for each of them. If each write contained all values, the
 * disk would take the sum over and over: 36 MB for eight writes of 1 MB. So large values are stored
 * beside the record's JSON, which has a number in their place.
 */
import type { StoredRecord } from "../../../lib/dynamo/types/records.ts";
import type { Siblings, Version } from "../../../lib/dynamo/versions/versions.ts";
import { isLargeValue } from "../../codec/decoded_values.ts";
import type { EncodedSiblings } from "../../codec/encoded_siblings.ts";
import { VALUES_MAX } from "./record_frame.ts";

/** A record's JSON without its key and large values. */
interface SplitRecord {
  readonly json: string;
  /** The versions whose values are not in the JSON, by number. */
  readonly large: readonly Version[];
  /** The length of the JSON with all values. */
  readonly characters: number;
}

export function splitRecord(
  { siblings: all, actor, hintFor, isLost }: StoredRecord,
  encoded: EncodedSiblings,
): SplitRecord {
  if (!encoded.hasLargeValue) {
    const json = `{"siblings":${encoded.json}${member("actor", actor)}${
      member("hintFor", hintFor)
    }${member("isLost", isLost)}}`;
    return { json, large: [], characters: json.length };
  }
  const found = all.filter(({ value }) => isLargeValue(value));
  const large = found.length > VALUES_MAX ? [] : found;
  const siblings = all.map((version) => {
    const number = large.indexOf(version);
    return number === -1 ? version : { ...version, value: number };
  });
  const json = JSON.stringify({ siblings, actor, hintFor });
  const characters = large.reduce((sum, { value }) => sum + (value as string).length, json.length);
  return { json, large, characters };
}

const LOST_MARK_END = new TextEncoder().encode(`${member("isLost", true)}}`);

/** Whether the frame has the mark of a lost record. All frames are tested, so none is parsed. */
export function isLostMark(frame: Uint8Array): boolean {
  const start = frame.length - LOST_MARK_END.length;
  return LOST_MARK_END.every((byte, i) => frame[start + i] === byte);
}

function member(name: string, value: unknown): string {
  return value === undefined ? "" : `,"${name}":${JSON.stringify(value)}`;
}

/** The record, and the versions whose values were beside it, by number. */
export function joinRecord(
  key: string,
  json: string,
  values: readonly string[],
): { record: StoredRecord; large: Version[] } {
  const record = { key, ...JSON.parse(json) as { siblings: Siblings } };
  if (values.length === 0) return { record, large: [] };
  const large: Version[] = [];
  const siblings = record.siblings.map((version) => {
    const number: unknown = version.value;
    if (typeof number !== "number") return version;
    return large[number] = { ...version, value: values[number] as string };
  });
  return { record: { ...record, siblings }, large };
}
