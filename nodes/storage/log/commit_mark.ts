/**
 * The *commit mark* is a row that each commit checks and replaces. It shows whether a commit
 * happened, and it shuts out a second writer and any delayed commit that was given up on. It also
 * records which pages the log has, and holds the copy of the last page's heads (`record_pages.ts`),
 * since no later page can.
 *
 * The layout, by offset:
 *
 *     0   CRC-32 of the rest
 *     4   id of the commit (8 bytes)
 *     12  numbers of the log's first page and of the page after its last (8 bytes each)
 *     28  the last page up to the end of its heads
 *         a lower bound for the table's version after this commit (8 bytes); may be missing
 */
import { crc32 } from "node:zlib";
import { bytesOf, latin1Of } from "../format/record_address.ts";
import { headsIn, NO_HEADS } from "./record_pages.ts";

export const MARK_KEY: Deno.KvKey = ["v", new Uint8Array(0)];
const HEADS_AT = 28;
const VERSION_BYTES = 8;

/** The range of page numbers that the log has on the disk. */
export interface LogExtent {
  readonly first: number;
  /** The number of the log's last page, plus one. */
  readonly end: number;
  /** A copy of the log's last page up to the end of its heads; empty if the log has no page. */
  readonly lastHeads: Uint8Array;
}

interface CommitMark extends LogExtent {
  /** The commit's id: eight random bytes, as a string. */
  readonly id: string;
  /**
   * A lower bound for the table's version after the commit; 0 if the stored mark has no version.
   */
  readonly version: number;
}

export function writeMark({ id, version, first, end, lastHeads }: CommitMark): Uint8Array {
  const bytes = new Uint8Array(HEADS_AT + lastHeads.length + VERSION_BYTES);
  const view = new DataView(bytes.buffer, bytes.byteOffset);
  bytes.set(bytesOf(id), 4);
  view.setFloat64(12, first);
  view.setFloat64(20, end);
  bytes.set(lastHeads, HEADS_AT);
  view.setFloat64(HEADS_AT + lastHeads.length, version);
  view.setUint32(0, crc32(bytes.subarray(4)));
  return bytes;
}

/** Decodes the row of the commit mark. Returns null if the row is absent or damaged. */
export function readMark(value: unknown): CommitMark | null {
  if (!(value instanceof Uint8Array) || value.length < HEADS_AT) return null;
  const view = new DataView(value.buffer, value.byteOffset);
  if (view.getUint32(0) !== crc32(value.subarray(4))) return null;
  const rest = value.subarray(HEADS_AT);
  const lastHeads = rest.length > VERSION_BYTES ? headsIn(rest) : NO_HEADS;
  const hasVersion = rest.length === lastHeads.length + VERSION_BYTES;
  return {
    id: latin1Of(value.subarray(4, 12)),
    version: hasVersion ? view.getFloat64(HEADS_AT + lastHeads.length) : 0,
    first: view.getFloat64(12),
    end: view.getFloat64(20),
    lastHeads,
  };
}
