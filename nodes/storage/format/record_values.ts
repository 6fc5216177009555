/**
 * Takes the large values out of a record before it is stored, and puts them back when it is read.
 *
 * A key with several siblings is written once for each sibling that is added. If each write
 * contained all values, eight writes of 1 MB would write 36 MB. So large values are stored apart
 * from the record's JSON, which has an index in place of each.
 */
import type { StoredRecord } from "../../../lib/dynamo/types/records.ts";
import type { Siblings, Version } from "../../../lib/dynamo/versions/versions.ts";
import { isLargeValue } from "../../codec/decoded_values.ts";
import type { EncodedSiblings } from "../../codec/encoded_siblings.ts";
import { VALUES_MAX } from "./record_frame.ts";

/** A record that is ready to be stored: its JSON, without the key, and its large values apart. */
interface SplitRecord {
  readonly json: string;
  /**
   * The versions whose values were taken out. The JSON refers to each by its index in this list.
   */
  readonly large: readonly Version[];
  /** The length that the JSON would have with all values in it. */
  readonly characters: number;
}

export function splitRecord(
  { siblings: all, actor, hintFor, isLost }: StoredRecord,
  encoded: EncodedSiblings,
): SplitRecord {
  if (!encoded.hasLargeValue) {
    const others = member("actor", actor) + member("hintFor", hintFor) + member("isLost", isLost);
    const json = `{"siblings":${encoded.json}${others}}`;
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

/**
 * True if the frame's record is marked `isLost`. Every frame is tested, so this compares the end of
 * the JSON instead of parsing it.
 */
export function isLostMark(frame: Uint8Array): boolean {
  const start = frame.length - LOST_MARK_END.length;
  return LOST_MARK_END.every((byte, i) => frame[start + i] === byte);
}

function member(name: string, value: unknown): string {
  return value === undefined ? "" : `,"${name}":${JSON.stringify(value)}`;
}

/**
 * Parses a record and puts its large values back. `large` lists the versions that received them, in
 * the order of `values`.
 */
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
    const withValue: Version = { ...version, value: values[number] as string };
    large[number] = withValue;
    return withValue;
  });
  return { record: { ...record, siblings }, large };
}
