/** Reads a part of the ring from this node's disk, with all that an export needs to judge it. */
import { type Interval, isWithin } from "../../lib/dynamo/ring/ownership.ts";
import { type Position, positionAfter } from "../../lib/dynamo/ring/position.ts";
import type { NodeApi } from "../../lib/node_api/routes.ts";
import type { NodeService } from "../host/node_service.ts";
import { ProblemError } from "../http/problems.ts";
import type { RecordStore } from "../storage/storage.ts";
import type { RecordPage } from "./messages.ts";

/** Clients wait while a page is made, so it is small. */
const PAGE_LIMITS = { limit: 2_000, bytesMax: 1_048_576 };
const ZERO = "0".repeat(32);

type Contents = Pick<RecordPage, "records" | "damaged" | "end">;

/** Without `since`, the page has no records: it gives the first mark. */
export async function readPage(
  service: NodeService,
  { from = ZERO, to = ZERO, since }: NodeApi["GET /backup/records"]["query"],
): Promise<RecordPage> {
  const { replica, host, store, boot } = service;
  // Under `buffered` durability a write is acknowledged before it is on the disk.
  await host.diskWritten();
  // A range that is complete only by the end of the scan may have been filled behind it.
  const completeBefore = new Set(replica.completeRanges.map(nameOf));
  const recovering = replica.recovery.status !== "settled";
  const contents = since === undefined
    ? { records: [], damaged: [], end: to === ZERO ? null : to }
    : await scan(store, from, to);
  const withheld = service.whyNoExport() ?? replica.whyDiskWithheld;
  if (withheld !== null) throw new ProblemError("not-ready", withheld, { definite: true });
  const end = contents.end ?? ZERO;
  const { era } = replica.membership;
  const life = `${boot.dataId}.${boot.incarnation}.${boot.bootNumber}`;
  const [markedLife, markedEra, markedCount] = since?.split("~") ?? [];
  // Within three eras a clock may be shortened, and then no longer supersedes what was read before.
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

/** A page ends between two positions, so that the pages of different nodes can be cut alike. */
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
