/** Reads the records in a range of the ring, one page of results at a time. */
import type { Position } from "../../../lib/dynamo/ring/position.ts";
import { isAfter, type KeyPlace, type StoredRecord } from "../../../lib/dynamo/types/records.ts";
import { type Address, haveSamePosition, positionAt } from "../format/record_address.ts";
import type { RecordLog } from "./record_log.ts";
import { rangesOf } from "../format/record_ranges.ts";
import type { ScanOptions, ScanPage, UnreadableRecord } from "../storage.ts";

const BYTES_MAX = 4 * 1_048_576;

/** The result of reading one record in a scan; null if the record was deleted during the scan. */
type FoundRecord = StoredRecord | UnreadableRecord | null;

/** The access to a store's records that a scan needs. */
export interface ScannedRecords {
  readonly log: RecordLog;
  /** Returns the bytes that the record takes in the database. */
  bytesAt(address: Address): number;
  recordAt(address: Address, fromDisk: boolean): FoundRecord | Promise<FoundRecord>;
}

interface Found {
  readonly place: KeyPlace;
  readonly address: Address;
  readonly record: StoredRecord | UnreadableRecord;
}

export async function scanRecords(source: ScannedRecords, options: ScanOptions): Promise<ScanPage> {
  const { after, limit, bytesMax = BYTES_MAX, fromDisk = false } = options;
  if (!(limit >= 1)) throw new RangeError(`limit must be at least 1: current value is ${limit}`);
  const records: { record: StoredRecord; position: Position }[] = [];
  const unreadable: UnreadableRecord[] = [];
  let last: KeyPlace | null = null;
  let bytesLeft = bytesMax;
  for (const { start, end } of rangesOf(options)) {
    for (let from = start;;) {
      const left = limit - records.length - unreadable.length;
      const addresses = nextAddresses(source, { start: from, end }, left + 1, bytesLeft);
      const lastAddress = addresses.at(-1);
      if (lastAddress === undefined) break;
      from = `${lastAddress}\0`;
      for (const { place, address, record } of await read(source, addresses, fromDisk)) {
        if (after?.position === place.position && !isAfter(place, after)) continue;
        if (records.length + unreadable.length >= limit || bytesLeft <= 0) {
          return { records, unreadable, next: last };
        }
        last = place;
        if ("reason" in record) unreadable.push(record);
        else records.push({ record, position: place.position });
        bytesLeft -= source.bytesAt(address);
      }
    }
  }
  return { records, unreadable, next: null };
}

/**
 * Returns the next addresses for a scan to read: about `count`, or fewer once their records reach
 * `bytes`. Addresses with the same position are never separated, because they still have to be
 * sorted by key.
 */
function nextAddresses(
  { log, bytesAt }: ScannedRecords,
  { start, end }: { readonly start: Address; readonly end: Address },
  count: number,
  bytes: number,
): Address[] {
  const addresses = log.from(start, end, count);
  let left = bytes;
  const enough = addresses.findIndex((address, i) => {
    const before = addresses[i - 1];
    const isEnough = left <= 0 && before !== undefined && !haveSamePosition(before, address);
    left -= bytesAt(address);
    return isEnough;
  });
  return enough === -1 ? addresses : addresses.slice(0, enough);
}

/** Reads the records at the addresses, and returns them in order of position, then key. */
async function read(
  source: ScannedRecords,
  addresses: readonly Address[],
  fromDisk: boolean,
): Promise<Found[]> {
  const records = await Promise.all(addresses.map((each) => source.recordAt(each, fromDisk)));
  const found: Found[] = [];
  for (const [i, record] of records.entries()) {
    const address = addresses[i] as Address;
    if (record === null) continue;
    found.push({
      place: { key: record.key ?? "", position: positionAt(address) },
      address,
      record,
    });
  }
  // Sort again, because the index orders records with the same position by a digest, not by key.
  return found.sort((a, b) => isAfter(a.place, b.place) ? 1 : -1);
}
