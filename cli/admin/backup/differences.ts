/**
 * Finds what an earlier export has and a later export lacks. Both files are in ring order, so they
 * are read side by side, and memory use does not depend on their size.
 */
import { positionOf } from "../../../lib/dynamo/ring/position.ts";
import { compareText } from "../../../lib/dynamo/util/compare.ts";
import {
  sameDot,
  type Siblings,
  valuesOf,
  type Version,
  versioning,
} from "../../../lib/dynamo/versions/versions.ts";
import type { KeyVersions } from "../../../nodes/backup/messages.ts";
import { type End, ExportReader, type Head } from "./file_format.ts";
import { openInput } from "./files.ts";

/**
 * The number of keys with each kind of difference between two exports. An import of the earlier
 * file would change the keys that count as `older`, `absent` or `unrelated`.
 */
export interface Differences {
  /**
   * Keys for which the later file has a version that was already replaced or deleted in the earlier
   * file.
   */
  older: number;
  /** Keys that have a value in the earlier file, and no version at all in the later file. */
  absent: number;
  /**
   * Keys with a value in the earlier file that the later file neither has nor is known to have
   * replaced.
   */
  unrelated: number;
  /**
   * Keys that the earlier file lacks, although all their versions in the later file predate the
   * earlier export. They were probably deleted, and have come back.
   */
  revived: number;
  revivedExample: string | null;
}

/** Reads an export key by key. Throws `ClusterError` on reaching a damaged line. */
export class ExportCursor implements AsyncDisposable {
  /** The current key with its versions. Null before the first step, and after the last. */
  record: KeyVersions | null = null;
  private readonly reader: ExportReader;
  private readonly records: AsyncGenerator<KeyVersions>;

  constructor(path: string) {
    this.reader = new ExportReader(path);
    this.records = recordsOf(path, this.reader);
  }

  get head(): Head | null {
    return this.reader.head;
  }

  get end(): End | null {
    return this.reader.end;
  }

  async step(): Promise<void> {
    this.record = (await this.records.next()).value ?? null;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.records.return(null);
  }
}

async function* recordsOf(path: string, reader: ExportReader): AsyncGenerator<KeyVersions> {
  using input = await openInput(path);
  for await (const lines of reader.records(input.chunks())) {
    for (const { record } of lines) yield record;
  }
}

/**
 * Reads both exports to the end, and counts the keys that differ. Each cursor must have taken its
 * first step, and both files must have the same version mode.
 */
export async function differencesOf(
  earlier: ExportCursor,
  later: ExportCursor,
): Promise<Differences> {
  const { mode, startedAt } = earlier.head as Head;
  const { merge } = versioning(mode);
  const startedAtUs = Date.parse(startedAt) * 1_000;
  const found: Differences = {
    older: 0,
    absent: 0,
    unrelated: 0,
    revived: 0,
    revivedExample: null,
  };
  while (earlier.record !== null || later.record !== null) {
    const order = compareKeys(earlier.record, later.record);
    const saved = order <= 0 ? earlier.record : null;
    const held = order >= 0 ? later.record : null;
    if (saved !== null) {
      const present = held?.siblings ?? [];
      const kind = changeOf(present, merge(present, saved.siblings));
      if (kind !== null) found[kind]++;
    } else if (held !== null && isFromBefore(held.siblings, startedAtUs)) {
      found.revived++;
      found.revivedExample ??= held.key;
    }
    if (saved !== null) await earlier.step();
    if (held !== null) await later.step();
  }
  return found;
}

/** Compares two keys in ring order. Null means that a file has ended, and sorts last. */
function compareKeys(a: KeyVersions | null, b: KeyVersions | null): number {
  if (a === null || b === null) return a === null ? 1 : -1;
  if (a.key === b.key) return 0;
  return compareText(positionOf(a.key), positionOf(b.key)) || compareText(a.key, b.key);
}

/**
 * Returns the kind of difference that an import would repair by turning `held` into `merged`, or
 * null if no value would change. A reaped tombstone is therefore no difference.
 */
function changeOf(held: Siblings, merged: Siblings): "older" | "absent" | "unrelated" | null {
  const areAmong = (versions: Siblings, others: Siblings) =>
    versions.every((version) => isAmong(version, others));
  if (areAmong(valuesOf(merged), held) && areAmong(valuesOf(held), merged)) return null;
  if (held.length === 0) return "absent";
  return areAmong(held, merged) ? "unrelated" : "older";
}

/**
 * True if `others` contains the version, judged by its dot and timestamp. Clocks are not compared,
 * because a cluster shortens and advances the clocks of versions that it keeps.
 */
export function isAmong({ dot, stampUs }: Version, others: Siblings): boolean {
  return others.some((other) => sameDot(other.dot, dot) && other.stampUs === stampUs);
}

function isFromBefore(siblings: Siblings, timeUs: number): boolean {
  return valuesOf(siblings).length > 0 && siblings.every(({ stampUs }) => stampUs < timeUs);
}
