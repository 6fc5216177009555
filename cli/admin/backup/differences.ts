/**
 * Finds what an earlier export has and a later one lacks. Both are in ring order, so they are read
 * side by side, and memory does not depend on their size.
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

/** Numbers of keys. An import of the earlier file would change those of the first three kinds. */
export interface Differences {
  /** The later file has a version that the earlier one had already replaced or deleted. */
  older: number;
  /** The later file has no version, and the earlier one has a value. */
  absent: number;
  /** The earlier file has a value that the later one neither has nor is known to have replaced. */
  unrelated: number;
  /** The later file has only values from before the earlier one, which does not have the key. */
  revived: number;
  revivedExample: string | null;
}

/** An export that is read key by key. Throws `ClusterError` where it is damaged. */
export class ExportCursor implements AsyncDisposable {
  /** Null before the first step, and after the last. */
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

/** Reads both files to their ends. Each has taken its first step, and both have the same mode. */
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

/** Ring order, in which a file that has ended comes last. */
function compareKeys(a: KeyVersions | null, b: KeyVersions | null): number {
  if (a === null || b === null) return a === null ? 1 : -1;
  if (a.key === b.key) return 0;
  return compareText(positionOf(a.key), positionOf(b.key)) || compareText(a.key, b.key);
}

/** Null if the merge changes no value. So a tombstone that was reaped is no difference. */
function changeOf(held: Siblings, merged: Siblings): "older" | "absent" | "unrelated" | null {
  const areAmong = (versions: Siblings, others: Siblings) =>
    versions.every((version) => isAmong(version, others));
  if (areAmong(valuesOf(merged), held) && areAmong(valuesOf(held), merged)) return null;
  if (held.length === 0) return "absent";
  return areAmong(held, merged) ? "unrelated" : "older";
}

/** Clocks are not compared, as a cluster shortens and advances those of versions that it keeps. */
export function isAmong({ dot, stampUs }: Version, others: Siblings): boolean {
  return others.some((other) => sameDot(other.dot, dot) && other.stampUs === stampUs);
}

function isFromBefore(siblings: Siblings, timeUs: number): boolean {
  return valuesOf(siblings).length > 0 && siblings.every(({ stampUs }) => stampUs < timeUs);
}
