/**
 * Compares the records of an export with what the cluster has, and writes them.
 *
 * A plain import sends the file's own versions, so a later delete or put wins over them. With
 * `--overwrite` the import acts like a client that reads a key and then puts: it makes new versions
 * that supersede all the versions it has read. A write that the import has not seen stays as a
 * sibling.
 */
import { withEntry } from "../../../lib/dynamo/versions/clock.ts";
import {
  contextOf,
  sameDot,
  type Siblings,
  valuesOf,
  type Version,
  versioning,
  type VersionMode,
} from "../../../lib/dynamo/versions/versions.ts";
import { type KeyVersions, withDigests } from "../../../nodes/backup/messages.ts";
import type { Copies, OwnerClient } from "./owner_client.ts";

export interface ImportOptions {
  readonly overwrite?: boolean;
  readonly dryRun?: boolean;
}

export class Importer {
  /**
   * Each imported key counts as either added, unchanged or superseded. `overwritten` counts the
   * added keys that replaced other versions.
   */
  readonly counts = { added: 0, unchanged: 0, superseded: 0, overwritten: 0 };
  /** The number of added keys that the file has as deleted. */
  deletes = 0;
  /**
   * The number of superseded keys that the file has as deleted, and that have a newer value in the
   * cluster.
   */
  recreated = 0;
  /**
   * The first key whose value in the file is superseded in the cluster, as an example for the
   * report.
   */
  example: string | null = null;
  /**
   * A random id of this import. With the counter `actors` it gives each overwritten key an actor of
   * its own, so that no dot is issued twice.
   */
  private readonly run = crypto.getRandomValues(new Uint8Array(8)).toHex();
  private actors = 0;

  constructor(
    private readonly owners: Pick<OwnerClient, "read" | "write">,
    private readonly mode: VersionMode,
    private readonly options: ImportOptions,
  ) {}

  async take(records: readonly KeyVersions[]): Promise<void> {
    const copies = await this.owners.read(records, !this.options.dryRun);
    const due = records.flatMap((record, i) => this.plan(record, copies[i] as Copies) ?? []);
    if (!this.options.dryRun) await this.owners.write(due);
  }

  /** Adds the key to the counts, and returns the record to write, or null if no write is needed. */
  private plan({ key, siblings }: KeyVersions, copies: Copies): KeyVersions | null {
    const all = [...copies.ofOwners, ...copies.ofStandIns];
    const held = all.reduce(versioning(this.mode).merge, []);
    const values = valuesOf(siblings);
    if (!this.options.overwrite || values.length === 0) {
      this.countMerge({ key, siblings }, held);
      return { key, siblings };
    }
    const wanted = contentOf(withDigests(values));
    const isSame = contentOf(held) === wanted;
    this.counts[isSame ? "unchanged" : "added"]++;
    if (!isSame && held.length > 0) this.counts.overwritten++;
    // Every owner is checked, as an earlier import may have ended before it had written to all of
    // them.
    if (isSame && copies.ofOwners.every((copy) => contentOf(copy) === wanted)) return null;
    return { key, siblings: this.successors(values, [...all.flat(), ...siblings]) };
  }

  private countMerge({ key, siblings }: KeyVersions, held: Siblings): void {
    const isHeld = (version: Version) => isAmong(version, held);
    const isDeleted = valuesOf(siblings).length === 0;
    if (!versioning(this.mode).merge(held, siblings).every(isHeld)) {
      this.counts.added++;
      if (isDeleted) this.deletes++;
    } else if (siblings.every(isHeld) || contentOf(held) === contentOf(withDigests(siblings))) {
      this.counts.unchanged++;
    } else {
      this.counts.superseded++;
      if (isDeleted) this.recreated++;
      else this.example ??= key;
    }
  }

  /**
   * Returns new versions of the values. They supersede all versions in `seen`, but not each other.
   */
  private successors(values: Siblings, seen: Siblings): Siblings {
    const actor = `import/${this.run}/${++this.actors}`;
    const context = contextOf(seen);
    const stampUs = Math.max(Date.now() * 1_000, context.stampUs + 1);
    const past = {
      "dvv": context,
      // This clock is not truncated, or it would fail to supersede the versions whose entries were
      // dropped.
      "vector-clock": { clock: withEntry(context.clock, [actor, values.length, stampUs]) },
      "lww": { clock: [] },
    }[this.mode];
    return values.map(({ value, contentType }, i) => (
      { value, contentType, dot: [actor, i + 1], ...past, stampUs }
    ));
  }
}

/** Returns the values and content types that a get would return, as one string for comparisons. */
function contentOf(siblings: Siblings): string {
  return valuesOf(siblings).map(({ value, contentType }) => `${value} ${contentType}`).sort()
    .join("\n");
}

/**
 * True if `others` contains the version, judged by its dot and timestamp. Clocks are not compared,
 * because a cluster shortens and advances the clocks of versions that it keeps.
 */
function isAmong({ dot, stampUs }: Version, others: Siblings): boolean {
  return others.some((other) => sameDot(other.dot, dot) && other.stampUs === stampUs);
}
