/** Works out which writes of a run a node's record holds or has replaced. */
import type { StoredRecord } from "../../dynamo/types/records.ts";
import type { Dot } from "../../dynamo/versions/clock.ts";
import { pastOf, sameDot, type Siblings, type Version } from "../../dynamo/versions/versions.ts";
import { withPast } from "../checkers/causality.ts";
import type { Versions } from "./copy_log.ts";
import type { History } from "../workload/history.ts";

/** The record that a node has on its disk. */
export interface Holding {
  readonly siblings: Siblings;
  readonly hintFor: StoredRecord["hintFor"];
  readonly descent: Descent;
}

/**
 * The ancestry of a record that a node has stored or is about to store. The record has replaced all
 * that its ancestors held. Its ancestors are the node's previous record, and the first record that
 * had each of its versions. Nodes send entire records, so a node that has a version has also merged
 * everything that came with it.
 *
 * The clients' history does not show all of this. A client that reads a deleted key gets no value,
 * but its next write replaces what the tombstone had replaced.
 *
 * A run keeps the descents of all its records, so to save memory they leave out the versions and
 * their clocks.
 */
export interface Descent {
  /**
   * For each version, the id of the put that wrote it. Undefined for a tombstone, and for a value
   * that no client wrote.
   */
  readonly writes: readonly (number | undefined)[];
  /** For each version, the first record that had it; undefined if this record is the first. */
  readonly firsts: readonly (Descent | undefined)[];
  /** The node's previous record of the key; undefined if it had none. */
  readonly before: Descent | undefined;
}

/** Returns the ids of the writes that the record holds or has replaced. */
export function effectsOf({ descent }: Holding, history: History): Set<number> {
  const all = new Set([descent]);
  const writes: number[] = [];
  // Iterating over a set also visits the items that are added meanwhile, so this loop reaches all
  // ancestors.
  for (const { firsts, before, writes: own } of all) {
    for (const first of firsts) if (first !== undefined) all.add(first);
    if (before !== undefined) all.add(before);
    for (const id of own) if (id !== undefined) writes.push(id);
  }
  return withPast(history, writes);
}

export function haveSameDots({ siblings: a }: Holding, { siblings: b }: Holding): boolean {
  return a.length === b.length && a.every((one) => b.some(({ dot }) => sameDot(one.dot, dot)));
}

/** True if `holding` has the same versions as `before`, but reaping has cleared their clocks. */
export function hasLostPast(holding: Holding, before = holding): boolean {
  const hasPast = ({ siblings }: Holding): boolean => siblings.some((each) => pastOf(each) > 0);
  return !hasPast(holding) && hasPast(before) && haveSameDots(holding, before);
}

export function versionsOf({ descent: { writes }, siblings }: Holding): Versions {
  return {
    values: writes.filter((id) => id !== undefined),
    tombstones: siblings.filter(({ value }) => value === null).map(({ dot }) => textOf(dot)),
  };
}

export function contentOf({ value, stampUs }: Version): string {
  return value ?? `a tombstone of ${stampUs} µs`;
}

export function textOf(dot: Dot): string {
  return `(${dot.join(", ")})`;
}
