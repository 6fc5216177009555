/**
 * A store's background work, done in a *round* once a second. A round checks whether a failure has
 * begun or ended, and frees the space of deleted records. It takes turns with the commits of
 * clients.
 *
 * A busy store will soon reuse its free space, and its commits compact the log as they go. So a
 * busy store frees little, a quiet store frees more, and a store on a full disk frees all that it
 * can.
 *
 * The load is judged by the writes of records that wait for the disk. Commits are no measure of it:
 * a starved node makes few of them, each with many writes.
 */
import type { DiskSpace } from "./disk/disk_space.ts";
import { FileWatch } from "./disk/file_watch.ts";
import type { KvDocuments } from "./deno_kv/kv_documents.ts";
import type { Write } from "./deno_kv/kv_writer.ts";
import { StorageError } from "./storage.ts";

const KIB = 1_024;
const MIB = 1_048_576;
const ROUND_MS = 1_000;
/**
 * A store is quiet if no write waits, and fewer than this many have waited since the last round
 * began. A round also stops freeing space once this many writes have waited during it, unless the
 * disk is full. It does not stop for the first write, so that a trickle leaves it time to work.
 */
const BUSY_WRITES = 10;
/**
 * The bytes of records that one commit of the upkeep compacts. The amount is small, because a full
 * disk must hold both copies until the old pages are removed.
 */
const COMPACTED_BYTES = 128 * KIB;
/**
 * The address under which the upkeep queues its writes. No document has it, so they wait for no
 * document.
 */
const UPKEEP = "v";

type Urgency = "busy" | "quiet" | "full";

/**
 * For each urgency, the bytes of garbage that a log may keep, given the size of its current
 * records.
 */
const GARBAGE_KEPT: Record<Urgency, (bytes: number) => number> = {
  busy: () => Infinity,
  quiet: (bytes) => bytes / 2 + MIB,
  full: (bytes) => Math.min(bytes / 16, MIB) + 64 * KIB,
};

/** For each urgency, the bytes of free pages that a database file may keep, given its size. */
const FREE_KEPT: Record<Urgency, (bytes: number) => number> = {
  busy: (bytes) => bytes / 4 + 8 * MIB,
  quiet: () => MIB,
  full: () => 64 * KIB,
};

export class StoreUpkeep {
  #timer: ReturnType<typeof setTimeout> | undefined;
  #isStopped = false;
  /** The number of writes of records that had ended when the latest round began. */
  #writesEnded = 0;
  /** The writer's number of commits when a quiet store last found no space worth freeing. */
  #commitsAtSpaceCheck = -1;
  readonly files: FileWatch | null;

  /** `space` is null for a database that is remote or in memory. */
  constructor(readonly documents: KvDocuments, readonly space: DiskSpace | null) {
    this.files = space && new FileWatch(space.path);
  }

  start(): void {
    if (this.#isStopped) return;
    this.#timer = setTimeout(() => this.round().then(() => this.start()), ROUND_MS);
    Deno.unrefTimer(Number(this.#timer));
  }

  /**
   * Stops the upkeep. A round in progress ends at its next write, which the closed writer refuses.
   */
  stop(): void {
    this.#isStopped = true;
    clearTimeout(this.#timer);
  }

  async round(): Promise<void> {
    this.files?.check();
    if (this.files?.gonePath) return;
    const { writer } = this.documents;
    const { queued, waiting } = writer.recordWrites;
    const activity = waiting > 0 || this.#haveManyWaited ? "busy" : "quiet";
    this.#writesEnded = queued - waiting;
    this.space?.measure();
    const urgency = this.space?.shortage ? "full" : activity;
    try {
      // After a failure, make an empty commit, because only a commit shows that the disk works
      // again.
      if (writer.hasFailed) await this.#commit(0);
      await this.documents.removePendingSets();
      await this.#compact(urgency);
      if (this.space !== null) await this.#shrinkFile(this.space, urgency);
    } catch (error) {
      // The writer has recorded the failure, and the next round tries again.
      if (!(error instanceof StorageError)) throw error;
    }
  }

  /** True if `BUSY_WRITES` writes have waited for the disk since the latest round began. */
  get #haveManyWaited(): boolean {
    return this.documents.writer.recordWrites.queued - this.#writesEnded >= BUSY_WRITES;
  }

  #mustGiveWay(urgency: Urgency): boolean {
    return urgency !== "full" && this.#haveManyWaited;
  }

  async #compact(urgency: Urgency): Promise<void> {
    const log = this.documents.table.records;
    const kept = GARBAGE_KEPT[urgency](log.frameBytes);
    if (log.deadBytes <= kept) return;
    const { end } = log.pagesInUse;
    // Compact the log at most once through, and stop at a page that cannot be read.
    for (let last = 0; log.deadBytes > kept / 4 && !this.#mustGiveWay(urgency);) {
      const { first } = log.pagesInUse;
      if (first === last || first >= end) break;
      last = first;
      await this.#commit(COMPACTED_BYTES);
    }
    // One more commit is needed to remove the pages that the last commit has compacted.
    await this.#commit(0);
  }

  async #shrinkFile(space: DiskSpace, urgency: Urgency): Promise<void> {
    const { commits } = this.documents.writer;
    if (urgency === "quiet" && commits === this.#commitsAtSpaceCheck) return;
    // Queue an empty write first. It fails if the store has closed, which must leave its file
    // alone.
    await this.#write({});
    const { freeBytes, bytes } = space.returnable();
    let hasMore = freeBytes > FREE_KEPT[urgency](bytes);
    if (urgency === "quiet" && !hasMore) this.#commitsAtSpaceCheck = commits;
    // `committed` runs before the next commit begins, so the file never shrinks during a commit.
    // A step blocks the process, so it looks for waiting writes at the last moment.
    const committed = () => hasMore = !this.#mustGiveWay(urgency) && space.shrinkFile();
    while (hasMore) await this.#write({ committed });
  }

  /** Makes a commit that changes no record, and compacts `compactedBytes` of the log. */
  #commit(compactedBytes: number): Promise<void> {
    return this.#write({ stage: (batch) => batch.compactedBytes = compactedBytes });
  }

  /**
   * Queues a write of the upkeep, unless the store's file was deleted or replaced. This is checked
   * for each write: a round can take long, and the vacuum that follows a write opens the file by
   * its path.
   */
  #write(parts: Partial<Write>): Promise<void> {
    this.files?.check();
    if (this.files?.gonePath) {
      return Promise.reject(new StorageError("read-only", "The file is gone"));
    }
    return this.documents.writer.submit(UPKEEP, { bytes: 0, mutations: 0, stage() {}, ...parts });
  }
}
