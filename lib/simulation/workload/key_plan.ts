/** The fields of a mixed workload that say which keys it has, and how they are drawn. */
import type { Fields } from "../../config/fields.ts";
import { defaultsOf, KEY_PATTERNS, type KeyPattern } from "../../random/keys.ts";
import { INSERT_ROOM_MAX } from "../../random/ycsb_keys.ts";

export interface KeyPlan {
  readonly keys: number;
  /**
   * The pattern by which keys are drawn, with the options of `lib/random/keys.ts`. If absent, all
   * keys are equally likely.
   */
  readonly pattern?: KeyPattern;
  readonly skew?: number;
  readonly hotKeys?: number;
  readonly hotShare?: number;
  /** The share of the puts that write a new key. */
  readonly inserts?: number;
  /** True if patterns and inserts follow YCSB's CoreWorkload: see `lib/random/ycsb_keys.ts`. */
  readonly coreWorkload?: true;
  /**
   * With `coreWorkload`, the number of extra keys that the zipfian range reserves for each expected
   * insert.
   */
  readonly insertRoom?: number;
}

const KEYS_MAX = 1_000_000;
const SKEW_MAX = 10;

export function readKeys(fields: Fields): KeyPlan {
  const keys = fields.integer("keys", 1, KEYS_MAX, 64);
  const given = {
    ...fields.has("skew") && { skew: fields.number("skew", 0, SKEW_MAX) },
    ...fields.has("hotKeys") && { hotKeys: fields.integer("hotKeys", 1, keys) },
    ...fields.has("hotShare") && { hotShare: fields.probability("hotShare") },
    ...fields.has("inserts") && { inserts: fields.probability("inserts") },
    ...fields.boolean("coreWorkload", false) && { coreWorkload: true as const },
    ...fields.has("insertRoom") && { insertRoom: fields.number("insertRoom", 0, INSERT_ROOM_MAX) },
  };
  if (!fields.has("pattern") && Object.keys(given).length === 0) return { keys };
  const isHot = "hotKeys" in given || "hotShare" in given;
  const withoutSkew = isHot ? "hot-set" : "uniform";
  const implied = "skew" in given ? "zipfian" : withoutSkew;
  const pattern = fields.oneOf("pattern", KEY_PATTERNS, implied);
  return { keys, pattern, ...defaultsOf(pattern, keys), ...given };
}
