/**
 * Finds damage in SQLite's write-ahead log (https://sqlite.org/fileformat.html#walformat).
 *
 * The log is a header and a row of *frames*, each with one page. A transaction ends with a *commit*
 * frame. Each frame has the header's salt, and a checksum that continues that of the frame before.
 * SQLite takes the first bad frame for the end of the log, and silently drops all that follows.
 *
 * That is right after a crash, which can tear only the last transaction. But SQLite writes behind a
 * commit only when that commit is durable. So if a sound frame continues a commit at or behind the
 * bad frame, the bad frame was sound once, and the log is damaged. Other leftovers prove nothing:
 * frames from before a reset of the log have another salt, and no frame ever continues a
 * transaction that was rolled back, even if its commit frame was written.
 */
import { closeSync, openSync, readSync } from "node:fs";

const HEADER_BYTES = 32;
const FRAME_HEADER_BYTES = 24;
/** Marks a log whose checksums read little-endian words, as on all machines that Deno runs on. */
const MAGIC = 0x377f0682;
const PAGE_SIZES = [512, 1_024, 2_048, 4_096, 8_192, 16_384, 32_768, 65_536];
/** A power loss leaves each sector of a file either old or new. */
const SECTOR_BYTES = 512;

/** Two 32-bit words: a salt, a checksum, or a frame's page number and size. */
type Pair = readonly [number, number];

interface Frame {
  readonly offset: number;
  readonly pageNumber: number;
  /** The database's size in pages if the frame is a commit, and otherwise 0. */
  readonly size: number;
  /** The two words that hold `pageNumber` and `size`. */
  readonly fields: Int32Array;
  readonly salt: Pair;
  readonly checksum: Pair;
  readonly page: Int32Array;
}

/**
 * Describes the damage in the log of this database. Returns null if the log is sound, missing, or
 * only torn in its last transaction. Call it before SQLite opens the database for writing, because
 * closing that connection deletes the log.
 */
export function damageInWal(database: string): string | null {
  let file: number;
  try {
    file = openSync(`${database}-wal`, "r");
  } catch (error) {
    if ((error as { code?: string }).code === "ENOENT") return null;
    throw error;
  }
  try {
    const offset = damagedOffset(file);
    if (offset === null) return null;
    return `its write-ahead log is broken at byte ${offset}, so the later writes cannot be read`;
  } finally {
    closeSync(file);
  }
}

function damagedOffset(file: number): number | null {
  const header = wordsAt(file, 0, HEADER_BYTES);
  if (header === null) return null;
  const view = new DataView(header.buffer);
  const stored = numbersAt(view, 24);
  const computed = sum([0, 0], header.subarray(0, 6));
  const pageBytes = view.getUint32(8);
  if (view.getUint32(0) === MAGIC && PAGE_SIZES.includes(pageBytes) && isSame(stored, computed)) {
    return damageInFrames(framesIn(file, pageBytes), [stored], numbersAt(view, 16));
  }
  // A bad header tells neither the size of a page nor the salt.
  const isUsed = (size: number) => damageInFrames(framesIn(file, size), [stored, computed], null);
  return PAGE_SIZES.some((size) => isUsed(size) !== null) ? 0 : null;
}

/**
 * Returns the offset of the first bad frame if that frame was durable, and otherwise null. `starts`
 * are the checksums that the first frame may continue. A null `salt` says that the header is bad.
 * The header then counts as a bad commit, because SQLite syncs it before it writes a frame.
 */
function damageInFrames(frames: Iterable<Frame>, starts: Pair[], salt: Pair | null): number | null {
  let badOffset = salt === null ? 0 : null;
  let isBehindCommit: (next: Frame) => boolean = () => true;
  for (const frame of frames) {
    const sums = starts.map((start) => sum(sum(start, frame.fields), frame.page));
    const isSound = frame.pageNumber !== 0 && (salt === null || isSame(frame.salt, salt)) &&
      sums.some((each) => isSame(each, frame.checksum));
    if (isSound && badOffset !== null && isBehindCommit(frame)) return badOffset;
    if (!isSound && badOffset === null) {
      badOffset = frame.offset;
      const start = starts[0] as Pair;
      isBehindCommit = (next) => wasCommit(frame, start, next);
      // The damage may be in the stored checksum, so the next frame may continue the computed one.
      starts = [frame.checksum, ...sums];
    } else {
      isBehindCommit = () => isSound && frame.size !== 0;
      starts = [frame.checksum];
    }
  }
  return null;
}

/**
 * True if a bad frame, which should continue the checksum `start`, was written as a commit. Its
 * size may be the very part that is wrong, so its fields are also derived from its checksum. That
 * checksum is weak, so the derived fields count only if the next frame agrees with them: the page
 * numbers of one transaction ascend.
 */
function wasCommit(frame: Frame, start: Pair, next: Frame): boolean {
  const [a, b] = unsum(frame.checksum, frame.page);
  const derived = Int32Array.of(a - start[0] - start[1], b - start[1] - a);
  const [pageNumber, size] = numbersAt(new DataView(derived.buffer), 0);
  const ascends = pageNumber > 0 && pageNumber < next.pageNumber;
  if (frame.size === 0) return size !== 0 && pageNumber === frame.pageNumber && !ascends;
  // A tear within the frame's header can leave the fields of an old commit before a new checksum.
  const spansSectors = frame.offset % SECTOR_BYTES + FRAME_HEADER_BYTES > SECTOR_BYTES;
  return !(spansSectors && size === 0 && ascends);
}

/** Yields the whole frames of the log. */
function* framesIn(file: number, pageBytes: number): Generator<Frame> {
  const bytes = FRAME_HEADER_BYTES + pageBytes;
  for (let offset = HEADER_BYTES;; offset += bytes) {
    const words = wordsAt(file, offset, bytes);
    if (words === null) return;
    const view = new DataView(words.buffer);
    const [pageNumber, size] = numbersAt(view, 0);
    const [salt, checksum] = [numbersAt(view, 8), numbersAt(view, 16)];
    const [fields, page] = [words.subarray(0, 2), words.subarray(FRAME_HEADER_BYTES / 4)];
    yield { offset, pageNumber, size, fields, salt, checksum, page };
  }
}

/** Reads this part of the file. Returns null if the file ends before the part does. */
function wordsAt(file: number, position: number, bytes: number): Int32Array | null {
  const part = new Uint8Array(bytes);
  return readSync(file, part, { position }) === bytes ? new Int32Array(part.buffer) : null;
}

/** Continues SQLite's checksum over these words. */
function sum([a, b]: Pair, words: Int32Array): Pair {
  for (let at = 0; at < words.length; at += 2) {
    a = (a + (words[at] as number) + b) | 0;
    b = (b + (words[at + 1] as number) + a) | 0;
  }
  return [a, b];
}

/** The inverse of {@link sum}: returns the checksum as it was before these words. */
function unsum([a, b]: Pair, words: Int32Array): Pair {
  for (let at = words.length - 2; at >= 0; at -= 2) {
    b = (b - (words[at + 1] as number) - a) | 0;
    a = (a - (words[at] as number) - b) | 0;
  }
  return [a, b];
}

function numbersAt(view: DataView, offset: number): Pair {
  return [view.getInt32(offset), view.getInt32(offset + 4)];
}

function isSame(one: Pair, other: Pair): boolean {
  return one[0] === other[0] && one[1] === other[1];
}
