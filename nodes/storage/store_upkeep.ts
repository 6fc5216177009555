/**
 * What a store does by itself, once a second: it looks whether a failure has begun or ended, and frees
 * the space of deleted records. All of it takes turns with the commits of clients.
 *
 * A busy store will soon use its free space again, and its commits compact the log as they go. So it
 * frees little, a quiet store more, and one whose disk is full all that it can.
 */
import type { DiskSpace } from "./disk/disk_space.ts";
import { FileWatch } from "./disk/file_watch.ts";
import type { KvDocuments } from "./deno_kv/kv_documents.ts";
import type { Write } from "./deno_kv/kv_writer.ts";
import { StorageError } from "./storage.ts";

const KIB = 1_024;
const MIB = 1_048_576;
const ROUND_MS = 1_000;
/** A store with fewer commits between two rounds is quiet. */
const QUIET_COMMITS = 10;
/** Little, because a full disk must have room for them until their old pages are removed. */
const COMPACTED_BYTES = 128 * KIB;
/** No document has this address, so the upkeep waits for none. */
const UPKEEP = "v";

type Urgency = "busy" | "quiet" | "full";

/** How much garbage is left in a log whose current records have this size. */
const GARBAGE_KEPT: Record<Urgency, (bytes: number) => number> = {
  busy: () => Infinity,
  quiet: (bytes) => bytes / 2 + MIB,
  full: (bytes) => Math.min(bytes / 16, MIB) + 64 * KIB,
};

/** How much free space is left in a file of this size. */
const FREE_KEPT: Record<Urgency, (bytes: number) => number> = {
  busy: (bytes) => bytes / 4 + 8 * MIB,
  quiet: () => MIB,
  full: () => 64 * KIB,
};

export class StoreUpkeep {
  #timer: ReturnType<typeof setTimeout> | undefined;
  #isStopped = false;
  /** The number of commits at the end of the last round, and when a quiet store last looked at its file. */
  #commitsSeen = 0;
  #commitsAtLook = -1;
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

  /** A round in progress ends with its next write, which the closed writer refuses. */
  stop(): void {
    this.#isStopped = true;
    clearTimeout(this.#timer);
  }

  async round(): Promise<void> {
    this.files?.look();
    if (this.files?.gone) return;
    const { writer } = this.documents;
    const isQuiet = writer.commits - this.#commitsSeen < QUIET_COMMITS;
    this.space?.measure();
    const urgency = this.space?.shortage ? "full" : isQuiet ? "quiet" : "busy";
    try {
      // Only a commit shows that commits work again.
      if (writer.hasFailed) await this.#commit(0);
      await this.documents.removeLeftSets();
      await this.#compact(urgency);
      if (this.space !== null) await this.#giveBack(this.space, urgency);
    } catch (error) {
      // The writer has noted the failure, and the next round tries again.
      if (!(error instanceof StorageError)) throw error;
    }
    this.#commitsSeen = writer.commits;
  }

  async #compact(urgency: Urgency): Promise<void> {
    const log = this.documents.table.records;
    const kept = GARBAGE_KEPT[urgency](log.frameBytes);
    if (log.deadBytes <= kept) return;
    const { end } = log.pagesInUse;
    // One pass at most, and none beyond a page that cannot be read.
    for (let last = 0; log.deadBytes > kept / 4;) {
      const { first } = log.pagesInUse;
      if (first === last || first >= end) break;
      last = first;
      await this.#commit(COMPACTED_BYTES);
    }
    // A page is removed by the commit after the one that moved its records.
    await this.#commit(0);
  }

  async #giveBack(space: DiskSpace, urgency: Urgency): Promise<void> {
    const { commits } = this.documents.writer;
    if (urgency === "quiet" && commits === this.#commitsAtLook) return;
    // Through the writer, so that a store that has closed leaves its file alone.
    await this.#write({});
    const { freeBytes, bytes } = space.returnable();
    let hasMore = freeBytes > FREE_KEPT[urgency](bytes);
    if (urgency === "quiet" && !hasMore) this.#commitsAtLook = commits;
    // A write is told of its commit before the next one begins.
    while (hasMore) await this.#write({ committed: () => hasMore = space.giveBack() });
  }

  /** A commit that changes no record, and moves so many bytes of them. */
  #commit(compactedBytes: number): Promise<void> {
    return this.#write({ stage: (batch) => batch.compactedBytes = compactedBytes });
  }

  /** A round can take long, and what follows a write opens the path, which may have another file by then. */
  #write(parts: Partial<Write>): Promise<void> {
    this.files?.look();
    if (this.files?.gone) return Promise.reject(new StorageError("read-only", "The file is gone"));
    return this.documents.writer.submit(UPKEEP, { bytes: 0, mutations: 0, stage() {}, ...parts });
  }
}
