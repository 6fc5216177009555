/**
 * Reads one page of an export from this node's disk, with the facts that tell if it is complete.
 */
import { type Interval, isWithin } from "../../lib/dynamo/ring/ownership.ts";
import { type Position, positionAfter } from "../../lib/dynamo/ring/position.ts";
import type { NodeApi } from "../../lib/node_api/routes.ts";
import type { NodeService } from "../host/node_service.ts";
import { ProblemError } from "../http/problems.ts";
import type { RecordStore } from "../storage/storage.ts";
import type { RecordPage } from "./messages.ts";

/** The most records and bytes in one scan. It is small, because clients wait during a scan. */
const PAGE_LIMITS = { limit: 2_000, bytesMax: 1_048_576 };
const ZERO = "0".repeat(32);

type Contents = Pick<RecordPage, "records" | "damaged" | "end">;

/** Reads a page of records. Without `since`, the page has no records and only supplies a `mark`. */
export async function readPage(
  service: NodeService,
  { from = ZERO, to = ZERO, since }: NodeApi["GET /backup/records"]["query"],
): Promise<RecordPage> {
  const { replica, host, store, boot } = service;
  // Wait for pending writes: with `buffered` durability, they are acknowledged before being stored.
  await host.diskWritten();
  // Only ranges that are complete before the scan count. A range that completes during it may have
  // received records in a part that was already scanned.
  const completeBefore = new Set(replica.completeRanges.map(nameOf));
  const recovering = replica.recovery.status !== "settled";
  const contents = since === undefined
    ? { records: [], damaged: [], end: to === ZERO ? null : to }
    : await scan(store, from, to);
  const withheld = service.readiness.whyRefused("exports") ?? replica.whyDiskWithheld;
  if (withheld !== null) throw new ProblemError("not-ready", withheld, { definite: true });
  const end = contents.end ?? ZERO;
  const { era } = replica.membership;
  const life = `${boot.dataId}.${boot.incarnation}.${boot.bootNumber}`;
  const [markedLife, markedEra, markedCount] = since?.split("~") ?? [];
  // A mark is valid only in its own era and the next one. Over a longer time, reaping may shorten a
  // clock, which then would not supersede the versions that the export read earlier.
  const isRecent = markedLife === life && era <= Number(markedEra) + 1;
  const removed = isRecent ? host.removals.since(Number(markedCount)) : null;
  return {
    node: boot.self,
    members: replica.membership.entries().map(({ member: { id, url }, memberStatus, version }) => (
      { id, url, memberStatus, version }
    )),
    mark: `${life}~${era}~${host.removals.count}`,
    moved: removed?.some((position) => isWithin(position, from, end)) ?? true,
    complete: replica.completeRanges.filter((range) =>
      completeBefore.has(nameOf(range)) &&
      (isWithin(range.start, from, end) || isWithin(from, range.start, range.end))
    ),
    recovering,
    ...contents,
  };
}

const nameOf = ({ start, end }: Interval) => start + end;

/**
 * Scans one page. It includes every key at its last position, so that the pages of different nodes
 * can be cut at the same place.
 */
async function scan(store: RecordStore, from: Position, to: Position): Promise<Contents> {
  let page = await store.scan({ from, ...to === ZERO ? {} : { to }, ...PAGE_LIMITS });
  const pages = [page];
  const end = page.next === null ? to : positionAfter(page.next.position);
  while (page.next !== null) {
    page = await store.scan({
      from: page.next.position,
      to: end,
      after: page.next,
      ...PAGE_LIMITS,
    });
    pages.push(page);
  }
  const records = pages.flatMap((each) => each.records).filter(({ record }) => !record.isLost)
    .map(({ record: { key, siblings }, position }) => ({ key, siblings, position }));
  const damaged = pages.flatMap((each) => each.unreadable)
    .map(({ position, key }) => ({ position, key }));
  return { records, damaged, end: end === ZERO ? null : end };
}
