/**
 * Checker: a page of keys is as true as a get of each key in its span would be.
 *
 * A page has keys of its own span only, each once, and the next page starts where it ends. So no
 * listing has a key twice. A key that the page leaves out is judged as a get that said "absent". A
 * key that it names must have a put that a get could have returned.
 *
 * For example, with strict quorums, n1 and n2 acknowledge the delete of a key, and n3 keeps the old
 * value. A later page that is read from n2 and n3 and names the key is a finding. If the delete
 * overlaps the listing in time, the page may name the key or not.
 */
import { positionOf } from "../../dynamo/ring/position.ts";
import { isBelow, ZERO } from "../../dynamo/ring/span.ts";
import type { ListReply } from "../../dynamo/types/listing.ts";
import { asGetOf, type Operation, precedes } from "../workload/history.ts";
import type { KeyWrites } from "./causality.ts";
import {
  type Checker,
  type Evidence,
  type Finding,
  isExact,
  labelOf,
  ownersCount,
} from "./checker.ts";
import { unjustifiedAnswer } from "./honest_absence.ts";
import { checkReads } from "./quorum_reads.ts";

export const listedKeys: Checker = {
  name: "listed-keys",
  about: "a listing has each key once, and with strict quorums just those that a get would find",
  asserted: isExact,
  check(evidence) {
    const pages = evidence.history.operations
      .flatMap((list) => list.listed === undefined ? [] : [checkPage(list, list.listed, evidence)]);
    return { examined: pages.length, findings: pages.flat() };
  },
};

function checkPage(list: Operation, { keys, next }: ListReply, evidence: Evidence): Finding[] {
  const start = list.page?.start ?? ZERO;
  const wrong = (
    what: string,
  ): Finding[] => [{ message: `${labelOf(list)} ${what}`, operations: [list.id] }];
  const belongs = (key: string): boolean =>
    key.startsWith(list.key) && positionOf(key) >= start && isBelow(positionOf(key), next);
  const stray = keys.find((key) => !belongs(key) || !evidence.writes.has(key));
  const named = new Set(keys);
  if (!isBelow(start, next)) return wrong("has not advanced");
  if (stray !== undefined) return wrong(`named ${stray}, which does not belong to its page`);
  if (named.size < keys.length) return wrong("named a key twice");
  return [...evidence.writes].filter(([key]) => belongs(key)).flatMap(([key, writes]) => {
    const read = asGetOf(list, key);
    return named.has(key)
      ? checkNamed(read, writes, evidence)
      : checkLeftOut(read, writes, evidence);
  });
}

/** Checks a key that a page leaves out, as if a get of that key had answered "absent". */
function checkLeftOut(
  read: Operation,
  { puts, deletes }: KeyWrites,
  evidence: Evidence,
): Finding[] {
  const { id, key, listed } = read;
  const seen = [...puts, ...deletes].filter((write) => mustSee(read, write, evidence));
  const missed = checkReads([read], seen, deletes, evidence.causality).flat()
    .map((finding): Finding => ({ ...finding, rule: "quorum-reads" }));
  const unjustified = unjustifiedAnswer(read, evidence);
  // Unlike a get, a page of keys may count owners with full disks, if it says that their range is
  // in doubt.
  const slice = listed?.slices.findLast(({ start }) => start <= positionOf(key));
  if (unjustified === null || (unjustified.isDueToFullOwner && slice?.isInDoubt)) return missed;
  const message = `in ${labelOf(read)}, the read of ${key} ${unjustified.message}`;
  return [...missed, { rule: "honest-absence", ...unjustified, message, key, operations: [id] }];
}

/**
 * Checks a key that a page lists. The key passes if one of its puts may be live, which means that
 * no write that the page must see covers that put.
 */
function checkNamed(read: Operation, { puts, deletes }: KeyWrites, evidence: Evidence): Finding[] {
  const seen = [...puts, ...deletes].filter((write) => mustSee(read, write, evidence));
  const about = [read.id];
  for (const put of puts) {
    if (put.outcome === "failed" || precedes(read, put)) continue;
    const by = seen.find((write) =>
      evidence.causality.covers(write.id, put.id) || (write.blind && mustSee(write, put, evidence))
    );
    if (by === undefined) return [];
    about.push(by.id);
    if (by.blind) about.push(put.id);
  }
  const message = `${labelOf(read)} named ${read.key}, although it had no value: ` +
    "all its puts had failed, or were replaced or deleted before the listing began";
  return [{ message, key: read.key, operations: [...new Set(about)], rule: "quorum-reads" }];
}

function mustSee(read: Operation, write: Operation, evidence: Evidence): boolean {
  return write.outcome === "ok" && !write.options.sloppy && !read.options.sloppy &&
    precedes(write, read) && write.options.w + read.options.r > ownersCount(evidence);
}
