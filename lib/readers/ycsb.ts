/**
 * Reads a YCSB core workload file as the workload of a scenario. Missing properties get the
 * defaults of YCSB's CoreWorkload.
 */
import { Pair, parseLines } from "dot-properties";
import { VALUE_BYTES_MAX } from "../dynamo/types/config.ts";
import { formatShare, listed, plural } from "../text/format.ts";
import { firstPart } from "../tables/first_part.ts";
import { LineError } from "../tables/measurements.ts";
import { plainText } from "../tables/table.ts";
import { type FileFields, leftOut } from "./file_fields.ts";
import { INSERT_ROOM, INSERT_ROOM_MAX } from "../random/ycsb_keys.ts";
import {
  FOR_MS_MAX,
  OPERATIONS_MAX,
  VALUE_BYTES_MIN,
} from "../simulation/workload/workload_plan.ts";

const CORE_PROPERTY = /^((record|operation)count|(read|update|insert|scan)proportion)$/;
const PATTERNS: ReadonlyMap<string, string> = new Map([
  ["uniform", "uniform"],
  ["zipfian", "scrambled-zipfian"],
  ["latest", "latest"],
  ["hotspot", "hot-set"],
]);

/**
 * A parsed Java properties file. It records which properties were read and which defaults were
 * used, so that the file's description can list the unread ones and the defaults.
 */
class Properties {
  readonly #given = new Map<string, { offset: number; value: string }>();
  readonly #text: string;
  readonly unread = new Set<string>();
  readonly defaults: string[] = [];

  constructor(text: string) {
    this.#text = text;
    for (const pair of parseLines(text, true)) {
      if (!(pair instanceof Pair)) continue;
      this.#given.set(pair.key, { offset: pair.range[0], value: pair.value.trim() });
      this.unread.add(pair.key);
    }
  }

  text(name: string, usual: string): string {
    this.unread.delete(name);
    const value = this.#given.get(name)?.value;
    if (value === undefined && usual !== "" && usual !== "0") {
      this.defaults.push(`${name}=${usual}`);
    }
    return value ?? usual;
  }

  count(name: string, usual = 0): number {
    const text = this.text(name, `${usual}`);
    return /^\+?\d{1,19}$/.test(text) ? Number(text) : this.refuse(name, "digits only, as in 1000");
  }

  number(name: string, usual = 0, max = Infinity): number {
    const text = this.text(name, `${usual}`);
    if (!/^\+?(\d+\.?\d*|\.\d+)(e[+-]?\d\d?)?$/i.test(text)) {
      this.refuse(name, "a number of 0 or more with nothing after it, as in 0.5");
    }
    return Number(text) <= max ? Number(text) : this.refuse(name, `at most ${max}`);
  }

  /** Returns a boolean property. As in Java, any text other than "true" is false. */
  flag(name: string, usual: boolean): boolean {
    const text = this.text(name, "");
    return this.#given.has(name) ? text.toLowerCase() === "true" : usual;
  }

  refuse(name: string, rule: string): never {
    const { offset = 0, value = "" } = this.#given.get(name) ?? {};
    const line = this.#text.slice(0, offset).split("\n").length;
    throw new LineError(line, `${name} must be ${rule}: it is '${value}'`);
  }
}

export function hasCoreProperty(text: string): boolean {
  const names = text.matchAll(/^[^\S\r\n]*([a-z]+(?:count|proportion))[\s=:]/gm);
  for (const [, name = ""] of names) if (CORE_PROPERTY.test(name)) return true;
  return false;
}

/**
 * Reads the text of a YCSB workload file. Throws {@link LineError} for an invalid property, and
 * {@link RangeError} if the text is no usable workload.
 */
export function readYcsb(text: string): FileFields {
  // Search for YCSB's property names first, which is much cheaper than parsing a large file of
  // another kind as properties.
  const mayBeYcsb = /(record|operation)count|proportion/.test(text);
  const file = new Properties(plainText(mayBeYcsb ? text : firstPart(text) ?? text));
  if (![...file.unread].some((name) => CORE_PROPERTY.test(name))) {
    throw new RangeError(
      "the format is unknown: a YCSB workload has lines such as " +
        "recordcount=1000 and readproportion=0.5",
    );
  }
  if (!/^(|core|(.*\.)?CoreWorkload)$/.test(file.text("workload", ""))) {
    file.refuse("workload", "site.ycsb.workloads.CoreWorkload, as in YCSB's workloads A to F");
  }
  const keys = file.count("recordcount");
  const mix = mixOf(file);
  const { acts, inserts, scans, scale, shares } = mix;
  const { count, operations, forMs, isCapped, length } = lengthOf(file, scale);
  const fieldCount = file.count("fieldcount", 10);
  const bytes = fieldCount * file.count("fieldlength", 100);
  const valueBytes = Math.min(Math.max(bytes, VALUE_BYTES_MIN), VALUE_BYTES_MAX);
  const pattern = patternOf(file, keys);
  const clients = file.count("threadcount");
  const rate = rounded(file.number("target") * scale);
  const needsRoom = pattern.pattern === "scrambled-zipfian" && inserts > 0;
  const room = needsRoom ? insertRoomOf(mix, count, operations) : INSERT_ROOM;
  const readsPart = !file.flag("readallfields", true) && fieldCount > 1;
  const writesPart = !file.flag("writeallfields", false) && fieldCount > 1 && mix.overwrites;
  const fields = {
    ...aboveZero({ keys, operations, forMs, valueBytes, inserts, clients, rate }),
    acts,
    ...pattern,
    coreWorkload: true,
    ...room !== INSERT_ROOM && { insertRoom: Math.min(room, INSERT_ROOM_MAX) },
    preload: true,
    sharedContexts: true,
  };
  const assumed = [
    `Each write stores a whole record of ${plural(valueBytes, "byte")}`,
    bytes !== valueBytes && `that is the nearest possible size to the file's ${bytes}`,
    "update" in acts && "a read-modify-write counts as two operations",
    rate > 0 && `the target gives a rate of ${Number(rate.toPrecision(6))} a second`,
    "hotKeys" in pattern && `the hot set has ${plural(Number(pattern.hotKeys), "key")}`,
    "skew" in pattern && `the skew is ${pattern.skew}, although YCSB itself always uses 0.99`,
    isCapped && `a run has at most ${plural(OPERATIONS_MAX, "operation")}`,
    clients === 0 && "the scenario sets the number of clients, where YCSB would have one thread",
    file.defaults.length > 0 && `YCSB's defaults give ${listed(file.defaults)}`,
  ];
  const about = [
    `Read a YCSB workload of ${length}`,
    `on ${keys ? plural(keys, "key") : "the scenario's keys"} (${pattern.pattern}): ${shares}.`,
    `${assumed.filter(Boolean).join("; ")}.`,
    leftOut([
      scans > 0 && `scans, which are ${formatShare(scans)} of the file's operations`,
      readsPart && "reads of a single field",
      writesPart && "updates of a single field",
      rate > 0 &&
      "YCSB's even pace (operations begin at random times, and do not wait for a free thread)",
      room > INSERT_ROOM_MAX && "a part of the zipfian range (make the proportions add up to 1)",
      file.unread.size > 0 &&
      `${plural(file.unread.size, "property", "properties")} (${listed([...file.unread])})`,
    ]),
  ];
  return { about: about.join(" "), fields };
}

interface Length {
  /** The number of YCSB's operations, or 0 if the file sets none. */
  readonly count: number;
  /** The scenario's `operations` and `forMs`, each 0 if the file does not set it. */
  readonly operations: number;
  readonly forMs: number;
  /** True if a timed load allows more operations than a run can have. */
  readonly isCapped: boolean;
  readonly length: string;
}

/**
 * Returns the limits of the load, which ends at the first of them. A file that is meant to run for
 * a time has an `operationcount` of 0, or a huge one.
 */
function lengthOf(file: Properties, scale: number): Length {
  const count = file.count("operationcount");
  const operations = count && Math.max(1, Math.round(count * scale));
  const seconds = /^-\d+$/.test(file.text("maxexecutiontime", ""))
    ? 0
    : file.count("maxexecutiontime");
  const forMs = Math.min(1_000 * seconds, FOR_MS_MAX);
  const counted = count > 0 && plural(operations, "operation");
  const timed = forMs > 0 && plural(forMs / 1_000, "second");
  const length = counted && timed
    ? `${counted} or ${timed}, whichever ends first,`
    : counted || timed || "no set length";
  const isCapped = forMs > 0 && (count === 0 || operations > OPERATIONS_MAX);
  return isCapped
    ? {
      count: count && OPERATIONS_MAX / scale,
      operations: OPERATIONS_MAX,
      forMs,
      isCapped,
      length,
    }
    : { count, operations, forMs, isCapped, length };
}

/**
 * Returns only the entries above 0. In YCSB a count of 0 means no limit, so such a field is left
 * for the scenario to set.
 */
function aboveZero(numbers: Record<string, number>): Record<string, number> {
  return Object.fromEntries(Object.entries(numbers).filter(([, value]) => value > 0));
}

/** Rounds to 12 digits to remove floating-point noise, which would show in a saved scenario. */
function rounded(value: number): number {
  return Number(value.toPrecision(12));
}

/**
 * Returns the scenario's `insertRoom`: how many keys the zipfian range reserves for each expected
 * insert. YCSB sizes that range by `insertproportion` as written, even if the proportions do not
 * add up to 1. The size is given per insert, so that it still fits if the user changes
 * `operations`.
 */
function insertRoomOf(mix: Mix, count: number, operations: number): number {
  const { insertWeight, totalWeight, scale } = mix;
  if (operations === 0) return rounded(INSERT_ROOM * totalWeight);
  const expected = operations / scale * insertWeight / totalWeight;
  return rounded(Math.floor(count * insertWeight * INSERT_ROOM) / expected);
}

interface Mix {
  readonly acts: Record<string, number>;
  readonly inserts: number;
  readonly insertWeight: number;
  readonly totalWeight: number;
  /** True if some operation changes an existing record. */
  readonly overwrites: boolean;
  readonly scans: number;
  /**
   * The number of the scenario's operations for each operation of YCSB. A read-modify-write counts
   * as two, and a scan as none.
   */
  readonly scale: number;
  readonly shares: string;
}

/**
 * Returns the file's mix of operations. YCSB treats the proportions as weights, so they need not
 * add up to 1.
 */
function mixOf(file: Properties): Mix {
  const reads = file.number("readproportion", 0.95);
  const updates = file.number("updateproportion", 0.05);
  const inserts = file.number("insertproportion");
  const modifies = file.number("readmodifywriteproportion");
  const scans = file.number("scanproportion");
  const puts = rounded(updates + inserts);
  const kept = reads + puts + modifies;
  if (kept === 0) {
    throw new RangeError(
      "no operation remains, and scans cannot be run: " +
        "set readproportion or updateproportion above 0",
    );
  }
  const named = aboveZero({ reads, updates, inserts, "read-modify-writes": modifies });
  return {
    acts: aboveZero({ get: reads, "put-with-context": puts, update: modifies }),
    inserts: inserts && inserts / (updates + inserts),
    insertWeight: inserts,
    totalWeight: kept + scans,
    overwrites: updates + modifies > 0,
    scans: scans / (kept + scans),
    scale: (kept + modifies) / (kept + scans),
    shares: listed(Object.entries(named).map(([name, n]) => `${formatShare(n / kept)} ${name}`)),
  };
}

function patternOf(file: Properties, keys: number): Record<string, string | number> {
  const pattern = PATTERNS.get(file.text("requestdistribution", "uniform")) ??
    file.refuse("requestdistribution", "uniform, zipfian, latest or hotspot");
  if (pattern === "hot-set") {
    if (keys === 0) file.refuse("recordcount", "above 0, because a hotspot is a share of it");
    const hotKeys = Math.max(1, Math.floor(keys * file.number("hotspotdatafraction", 0.2, 1)));
    return { pattern, hotKeys, hotShare: file.number("hotspotopnfraction", 0.8, 1) };
  }
  // YCSB itself has no property for the zipfian constant, so several spellings are accepted.
  const name = [...file.unread].find((name) => /^zipf(ian)?[._]?(const(ant)?|theta)$/i.test(name));
  return name && pattern !== "uniform" ? { pattern, skew: file.number(name) } : { pattern };
}
