/**
 * Tracks the records that a store has found damaged, until each is read or written successfully.
 */
import type { KvWriter } from "./deno_kv/kv_writer.ts";
import { type Address, damagedFrameAddress, positionAt } from "./format/record_address.ts";
import { UnreadableFrame } from "./format/record_frame.ts";
import { LOST } from "./log/record_pages.ts";
import { StorageError, type StorageReport, type UnreadableRecord } from "./storage.ts";

/** The maximum number of damaged frames that are kept for inspection. */
const FRAMES_MAX = 1_000;

export class DamagedRecords {
  readonly known = new Map<Address, UnreadableRecord>();

  constructor(
    private readonly writer: KvWriter,
    private readonly report: (report: StorageReport) => void,
  ) {}

  /** Registers a damaged record, and reports it the first time. Returns the error to throw. */
  found(address: Address, error: UnreadableFrame, frame: unknown): StorageError {
    const position = positionAt(address);
    const record = { position, key: error.key, reason: error.message };
    this.keepFrame(address, error, frame);
    if (!this.known.has(address)) {
      this.known.set(address, record);
      this.report({ kind: "record-unreadable", record });
    }
    return new StorageError("unreadable", `The record at ${position} is damaged: ${error.message}`);
  }

  /** Keeps a copy of a damaged frame for inspection, because a repair will replace it. */
  keepFrame(address: Address, error: unknown, frame: unknown): void {
    if (!(error instanceof UnreadableFrame) || !(frame instanceof Uint8Array)) return;
    if (frame.length <= LOST.length) return;
    if (this.known.size >= FRAMES_MAX || this.known.has(address)) return;
    const copy = damagedFrameAddress(address);
    this.writer.submit(copy, {
      bytes: frame.length,
      mutations: 1,
      isOrdinary: true,
      stage: (batch) => batch.set(copy, frame),
    }).catch(() => {});
  }
}
