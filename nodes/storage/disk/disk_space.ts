/**
 * Manages the disk space of a store's file: detects a shortage, frees space for urgent writes, and
 * returns unused space to the file system.
 *
 * Space is *short* while the disk lacks room for the reserve (`disk_reserve.ts`) and for a few
 * commits besides. Ordinary writes are then refused, and the reserve is spent on writes that help
 * to end the shortage, such as deletes.
 *
 * SQLite appends each commit to its write-ahead log (WAL), and a *checkpoint* later copies the WAL
 * into the database, which needs that much space again. So the reserve grows with the files, and if
 * the disk allows only a small reserve, the WAL is kept small too.
 */
import { statfsSync } from "node:fs";
import { dirname } from "node:path";
import { DiskReserve } from "./disk_reserve.ts";
import { fileSize } from "./kv_file.ts";
import { checkpoint, pagesOfFile, vacuumSome } from "./kv_vacuum.ts";
import { GARBAGE_MIN } from "../log/record_log.ts";

const KIB = 1_024;
const MIB = 1_048_576;
/**
 * The reserve's size is one step plus the size of the store's files, rounded down to whole steps.
 */
const RESERVE_STEP = MIB;
/** The largest reserve: twice the 4 MiB of WAL at which Deno KV makes a checkpoint. */
const RESERVE_MAX = 8 * MIB;
/** The largest share of a small disk that the reserve takes. */
const RESERVE_SHARE = 1 / 8;
/** The free space needed besides the reserve: enough for the largest commit. */
const HEADROOM_MAX = MIB;
/** The last bytes of the reserve, which only a start or a write of the node's metadata may use. */
const VITAL_BYTES = 256 * KIB;
/**
 * The bytes of the reserve that are released at a time. The amount is small, because another
 * program may take any space that becomes free.
 */
const RELEASED_BYTES = 64 * KIB;
/** The approximate bytes that a commit adds to the WAL besides its values. */
const COMMIT_BYTES = 32 * KIB;
/**
 * A disk with little free space is measured again whenever commits have written this many bytes.
 */
const MEASURE_BYTES = 256 * KIB;
/**
 * A checkpoint does not truncate a WAL of up to this size, so no other program can take its space.
 */
const KEPT_WAL_BYTES = 512 * KIB;

/**
 * Returns the total and the free bytes of the file system that holds a directory; null if they are
 * not known.
 */
export type DiskGauge = (directory: string) => { total: number; free: number } | null;

export class DiskSpace {
  readonly #reserve: DiskReserve;
  readonly #reserveMax: number;
  #shortage: string | null = null;
  /** The bytes that commits may still write before the disk's free space is measured again. */
  #bytesUntilMeasure = 0;
  /**
   * The bytes of free pages in a database file that cannot shrink. Commits reuse these pages first.
   */
  #reusableBytes = 0;

  constructor(readonly path: string, readonly gauge: DiskGauge = fileSystemOf) {
    this.#reserve = new DiskReserve(path);
    const diskBytes = gauge(dirname(path))?.total ?? Infinity;
    this.#reserveMax = Math.min(RESERVE_MAX, Math.floor(diskBytes * RESERVE_SHARE));
  }

  /**
   * The reason why ordinary writes are refused, as of the last measurement; null if there is room.
   */
  get shortage(): string | null {
    return this.#shortage;
  }

  /** The bytes of garbage that the log may always keep without being compacted. */
  get garbageMin(): number {
    return Math.min(GARBAGE_MIN, this.#reserveMax / 2);
  }

  /** True if the disk has room for another file of this size, or if its free space is not known. */
  hasRoomFor(bytes: number): boolean {
    return (this.gauge(dirname(this.path))?.free ?? Infinity) >= bytes + HEADROOM_MAX;
  }

  /** Checks whether space is short. If it is not, grows the reserve to its wanted size. */
  measure(): void {
    const wanted = this.#wantedReserve();
    const missing = Math.max(0, wanted - this.#reserve.bytes);
    const free = this.gauge(dirname(this.path))?.free ?? Infinity;
    // Ending a shortage takes twice the headroom, so that the state does not flip with each commit.
    const headroom = Math.min(HEADROOM_MAX, this.#reserveMax / 2) * (this.#shortage ? 2 : 1);
    const needed = missing + headroom;
    // The free bytes do not reflect a quota. A quota is noticed only when the reserve cannot grow.
    const hasRoom = free >= needed
      ? missing === 0 || this.#reserve.growTo(wanted)
      : free + this.#reusableBytes >= needed;
    this.#shortage = hasRoom ? null : `The disk is full: ${this.path} has only its reserve left, ` +
      "which is for reads, deletes and restarts. Free some space on that disk, or delete keys";
  }

  /**
   * Must be called after a commit that wrote `bytes`, while no other commit is in progress.
   * Measures the disk again when that is due.
   */
  onCommitted(bytes: number): void {
    this.#bytesUntilMeasure -= bytes + COMMIT_BYTES;
    if (this.#bytesUntilMeasure > 0) return;
    const isDiskSmall = this.#reserveMax < RESERVE_MAX;
    if (this.#shortage !== null || (isDiskSmall && this.#walBytes > this.#reserveMax / 2)) {
      this.#checkpoint();
    }
    this.measure();
    const isRoomy = !isDiskSmall && this.#shortage === null && this.hasRoomFor(2 * RESERVE_MAX);
    this.#bytesUntilMeasure = isRoomy ? this.#reserve.bytes / 2 : MEASURE_BYTES;
  }

  /**
   * Frees space for a commit that failed on a full disk. `attempt` counts that commit's earlier
   * failures. A commit that `isVital` may use up the whole reserve. Returns false if no more space
   * can be freed.
   */
  makeRoom(attempt: number, isVital: boolean): boolean {
    if (attempt === 0 && this.#checkpoint()) return true;
    // Skip the checkpoint for a vital commit: a checkpoint would use up the space just released.
    if (isVital) return this.#reserve.release(RELEASED_BYTES);
    const kept = Math.min(VITAL_BYTES, this.#reserveMax >> 2);
    if (!this.#reserve.release(RELEASED_BYTES, kept)) return false;
    while (!this.#checkpoint()) {
      if (!this.#reserve.release(4 * RELEASED_BYTES, kept)) break;
    }
    return true;
  }

  /** Releases some of the reserve after the store failed to open. Returns false if none is left. */
  makeRoomToOpen(): boolean {
    return this.#reserve.release(RELEASED_BYTES);
  }

  /**
   * Returns the size of the database file, and the bytes of its free pages that can be returned to
   * the file system.
   */
  returnable(): { freeBytes: number; bytes: number } {
    const { freeBytes = 0, bytes = 0, canShrink = false } = pagesOfFile(this.path) ?? {};
    this.#reusableBytes = canShrink ? 0 : freeBytes;
    return { freeBytes: canShrink ? freeBytes : 0, bytes };
  }

  /**
   * Returns some free pages to the file system. The result is true if it is worth calling again.
   * Must not be called during a commit.
   */
  shrinkFile(): boolean {
    const outcome = vacuumSome(this.path, this.#reserveMax / 8);
    // The file only shrinks in a checkpoint.
    this.#checkpoint();
    if (outcome === "failed" && this.#shortage !== null) return this.makeRoom(1, false);
    if (outcome !== "failed") this.#reserve.shrinkTo(this.#wantedReserve());
    this.measure();
    return outcome === "more";
  }

  #wantedReserve(): number {
    const steps = 1 + Math.floor((fileSize(this.path) + this.#walBytes) / RESERVE_STEP);
    return Math.min(this.#reserveMax, steps * RESERVE_STEP);
  }

  get #walBytes(): number {
    return fileSize(`${this.path}-wal`);
  }

  #checkpoint(): boolean {
    return checkpoint(this.path, this.#walBytes > KEPT_WAL_BYTES ? "TRUNCATE" : "RESTART");
  }
}

/**
 * Measures the file system. Returns null if that fails, or without the permission
 * `--allow-sys=statfs`. A full disk is then noticed only when a write fails.
 */
function fileSystemOf(directory: string): ReturnType<DiskGauge> {
  if (Deno.permissions.querySync({ name: "sys", kind: "statfs" }).state !== "granted") return null;
  try {
    const { bsize, blocks, bavail } = statfsSync(directory);
    // Some file systems have no fixed size, and report zero blocks.
    return blocks > 0 ? { total: blocks * bsize, free: bavail * bsize } : null;
  } catch {
    return null;
  }
}
