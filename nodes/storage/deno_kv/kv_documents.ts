/**
 * Stores documents of any size in Deno KV, whose values have at most 64 KiB. A *document* is a
 * record or a piece of the node's metadata, and its *frame* is its encoded form
 * (`record_frame.ts`).
 *
 * A large document is split into chunks, and so is each of its large values. The chunks are written
 * as a *chunk set* with a new id. The commit of the last chunk, or a later commit, replaces the old
 * frame with a frame that refers to the new sets. So a reader, or a restart after a crash, sees the
 * old or the new document, never a mix. The new frame can keep sets of the old frame, so unchanged
 * values are not written again.
 *
 * A set that is on the disk without a frame is listed as *unreferenced*, so the remains of a crash
 * can be found without reading every chunk. A replaced set is removed one commit after its frame,
 * because a reader may still believe that this frame is current.
 */
import { Buffer } from "node:buffer";
import { assert } from "../../../lib/dynamo/util/assert.ts";
import { encodedValue } from "../../codec/decoded_values.ts";
import type { KvTable } from "./kv_table.ts";
import type { Batch, ChunkSet, KvWriter, Write } from "./kv_writer.ts";
import {
  type Address,
  chunkAddress,
  newId,
  unreferencedSetAddress,
} from "../format/record_address.ts";
import {
  chunkedFrame,
  decodeText,
  type Frame,
  inlineFrame,
  joinChunks,
  type Manifest,
  readFrame,
  splitIntoChunks,
  UnreadableFrame,
} from "../format/record_frame.ts";
import { StorageError } from "../storage.ts";

/** Deleting a full chunk is slow, so a commit budgets this many mutations for each such delete. */
const DELETE_MUTATIONS = 16;
/** A read fails if the document is replaced more often than this while it is read. */
const READ_ATTEMPTS_MAX = 20;

export interface Document {
  readonly key: string;
  readonly json: string;
  readonly values: readonly string[];
  readonly manifests: readonly Manifest[];
}

/** A large value, stored beside the JSON of its document. */
interface LargeValue {
  /**
   * An object whose identity identifies the value, such as the version that holds it. If the stored
   * document already has the value of this owner, the value is not written again.
   */
  readonly owner: object;
  /** Returns the value's bytes. It is called only if the value has to be written. */
  readonly bytes: () => Uint8Array;
}

/**
 * Extra changes that are committed atomically with a document, and a callback for after the commit.
 */
export interface CoupledChange {
  readonly bytes: number;
  readonly mutations: number;
  /**
   * True if the write must not use the disk's reserve (see {@link Write}). A document without a
   * coupled change may use the reserve.
   */
  readonly isOrdinary: boolean;
  stage(batch: Batch): void;
  committed(isLate: boolean): void;
}

/** Chunk sets and the writes that create them. */
interface NewChunks {
  readonly sets: ChunkSet[];
  readonly writes: Write[];
  /** True if some of the chunks went into a commit that does not contain their frame. */
  isBegun?: true;
}

export class KvDocuments {
  /**
   * The chunk sets of each document that has any. The map stays small, because each set is large.
   */
  readonly #sets = new Map<Address, readonly ChunkSet[]>();
  /**
   * The number of unfinished writes of each document that has or had chunk sets. A write is
   * finished when it is durable or dropped.
   */
  readonly #writing = new Map<Address, number>();
  /** The manifest of each large value that was written or read, by the value's `owner`. */
  readonly #stored = new WeakMap<object, Manifest>();
  /** The unreferenced chunk sets that still have to be removed from the disk. */
  readonly #toRemove: ChunkSet[] = [];

  constructor(readonly table: KvTable, readonly writer: KvWriter) {}

  /** Returns the size of the document's chunks in bytes; 0 if it has none. */
  chunkBytesOf(address: Address): number {
    return this.#sets.size === 0 ? 0 : bytesInSets(this.#sets.get(address) ?? []);
  }

  /** The size of all documents' chunks, in bytes. */
  get chunkBytes(): number {
    let bytes = 0;
    for (const sets of this.#sets.values()) bytes += bytesInSets(sets);
    return bytes;
  }

  /**
   * Writes a document, and resolves once it is durable. `json` refers to each large value by its
   * index in `values`.
   */
  write(
    address: Address,
    key: string,
    json: string,
    coupled?: CoupledChange,
    values: readonly LargeValue[] = [],
  ): Promise<void> {
    const created: NewChunks = { sets: [], writes: [] };
    const manifests = values.map((value) =>
      this.#reusable(address, value) ?? this.#newValue(value, created)
    );
    const inline = inlineFrame(address, key, json, manifests);
    if (inline !== null) return this.#submit(address, inline, manifests, created, coupled);
    const manifest = addChunks(new TextEncoder().encode(json), created);
    const frame = chunkedFrame(address, key, manifest, manifests);
    return this.#submit(address, frame, [...manifests, manifest], created, coupled);
  }

  async delete(address: Address, coupled?: CoupledChange): Promise<void> {
    await this.#submit(address, null, [], { sets: [], writes: [] }, coupled);
  }

  /**
   * Returns the document at the address, or null if it is absent. Throws {@link UnreadableFrame},
   * or any error of Deno KV.
   */
  async read(address: Address): Promise<Document | null> {
    const value = await this.table.get(address);
    return value === null ? null : await this.complete(address, value);
  }

  /**
   * Decodes a frame that was just read, and reads its chunks. Returns the document, or null if the
   * document has been deleted in the meantime.
   */
  async complete(address: Address, value: unknown): Promise<Document | null> {
    let given = value;
    for (let attempt = 0; attempt < READ_ATTEMPTS_MAX; attempt++) {
      const frame = readFrame(address, given);
      const { key, json } = frame;
      if (json instanceof Uint8Array && frame.values.length === 0) {
        return { key, json: decodeText(json, key), values: [], manifests: [] };
      }
      const document = await this.#withChunks(frame);
      if (document !== null) return document;
      // A chunk is missing. If the document was replaced during the read, it has a new frame. If
      // the frame is unchanged, the document is damaged.
      const again = await this.table.get(address);
      if (again === null) return null;
      if (isSameFrame(given, again)) {
        throw new UnreadableFrame("one of its chunks is missing", frame.key);
      }
      given = again;
    }
    throw new StorageError(
      "io",
      `Cannot read the record: it was replaced during each of ${READ_ATTEMPTS_MAX} attempts`,
    );
  }

  /** Records where the value of `owner` is stored, so that a later write can reuse its chunks. */
  remember(owner: object, manifest: Manifest): void {
    this.#stored.set(owner, manifest);
  }

  /** Records the chunk sets of a frame that was found when the store was opened. */
  register(address: Address, { json, values }: Frame): void {
    const manifests = json instanceof Uint8Array ? values : [...values, json];
    if (manifests.length > 0) this.#sets.set(address, manifests.map(setOf));
  }

  /**
   * Removes the chunk sets that a crash left behind during a write or a removal. Returns the number
   * of chunks removed.
   */
  async removeUnreferencedSets(): Promise<number> {
    let chunks = 0;
    for await (const { address, value } of this.table.rows("w")) {
      const set = unreferencedSetOf(address, value);
      chunks += set.chunks;
      await this.#remove(set);
    }
    return chunks;
  }

  /** Removes the chunk sets that were replaced, and retries the removals that failed. */
  async removePendingSets(): Promise<void> {
    await Promise.all(this.#toRemove.splice(0).map((set) => this.#remove(set)));
  }

  /**
   * Returns the manifest of a value that the stored document already has, or undefined if the value
   * must be written. Nothing is reused while another write of the document is unfinished, because
   * that write may drop the value's chunks.
   */
  #reusable(address: Address, { owner }: LargeValue): Manifest | undefined {
    if (this.#writing.has(address)) return undefined;
    const manifest = this.#stored.get(owner);
    const isThere = this.#sets.get(address)?.some(({ id }) => id === manifest?.set);
    return isThere ? manifest : undefined;
  }

  #newValue({ owner, bytes }: LargeValue, created: NewChunks): Manifest {
    const manifest = addChunks(bytes(), created);
    this.#stored.set(owner, manifest);
    return manifest;
  }

  #submit(
    address: Address,
    frame: Uint8Array | null,
    manifests: readonly Manifest[],
    created: NewChunks,
    coupled: CoupledChange | undefined,
  ): Promise<void> {
    const last = frameWrite(address, frame, coupled);
    if (manifests.length === 0 && !this.#hasSets(address)) {
      return this.writer.submit(address, last);
    }
    // The removal of replaced sets shares this write's commit, and so costs no fsync of its own.
    this.removePendingSets();
    this.#writing.set(address, (this.#writing.get(address) ?? 0) + 1);
    const end = () => {
      const writing = (this.#writing.get(address) ?? 0) - 1;
      assert(writing >= 0, "a write ends once");
      if (writing === 0) this.#writing.delete(address);
      else this.#writing.set(address, writing);
    };
    const sets = manifests.map(setOf);
    const durableSets = () => this.#sets.get(address) ?? [];
    let removed: ChunkSet[] = [];
    return this.writer.submit(address, ...created.writes, {
      bytes: last.bytes,
      isOrdinary: last.isOrdinary,
      // This is a getter, because earlier writes still change the durable sets. The new sets are
      // counted twice, because a later write in the same commit may list them as unreferenced.
      get mutations() {
        return last.mutations + durableSets().length + sets.length + created.sets.length;
      },
      stage: (batch, hasWholeSequence) => {
        const before = batch.sets.get(address) ?? durableSets();
        assert(
          sets.every(({ id }) => [...before, ...created.sets].some((set) => set.id === id)),
          "a frame refers only to chunks that are on the disk",
        );
        removed = before.filter(({ id }) => !sets.some((set) => set.id === id));
        batch.sets.set(address, sets);
        for (const set of removed) listUnreferenced(batch, set);
        // Sets that were begun in an earlier commit were listed as unreferenced until now.
        if (!hasWholeSequence) {
          for (const { id } of created.sets) batch.set(unreferencedSetAddress(id), null);
        }
        last.stage(batch, hasWholeSequence);
      },
      committed: (isLate) => {
        if (sets.length > 0) this.#sets.set(address, sets);
        else this.#sets.delete(address);
        this.#toRemove.push(...removed);
        last.committed?.(isLate);
        end();
      },
      dropped: () => {
        if (created.isBegun) {
          for (const set of created.sets) this.#remove(set);
        }
        end();
      },
    });
  }

  /** True if the document has chunk sets, or has an unfinished write that involves chunk sets. */
  #hasSets(address: Address): boolean {
    // Skip the lookups in the usual case: even an empty map would hash the address.
    if (this.#sets.size + this.#writing.size === 0) return false;
    return this.#sets.has(address) || this.#writing.has(address);
  }

  /**
   * Removes an unreferenced chunk set. If that fails, the store's upkeep or its next opening tries
   * again.
   */
  #remove(set: ChunkSet): Promise<void> {
    const deletion = (address: Address, mutations: number): Write => ({
      bytes: 0,
      mutations,
      stage: (batch) => batch.set(address, null),
    });
    const chunks = Array.from(
      { length: set.chunks },
      (_, at) => deletion(chunkAddress(set.id, at), at < set.chunks - 1 ? DELETE_MUTATIONS : 1),
    );
    const listing = unreferencedSetAddress(set.id);
    return this.writer.submit(listing, ...chunks, deletion(listing, 1))
      .catch(() => {
        this.#toRemove.push(set);
      });
  }

  /** Reads the chunks of a frame, and returns its document; null if a chunk is missing. */
  async #withChunks({ key, json, values: manifests }: Frame): Promise<Document | null> {
    const values: string[] = [];
    for (const manifest of manifests) {
      const value = await this.#readChunks(key, manifest);
      if (value === null) return null;
      values.push(encodedValue(value));
    }
    const text = json instanceof Uint8Array ? json : await this.#readChunks(key, json);
    return text && { key, json: decodeText(text, key), values, manifests };
  }

  async #readChunks(key: string, manifest: Manifest): Promise<Uint8Array<ArrayBuffer> | null> {
    const { set, chunks } = manifest;
    const addresses = Array.from({ length: chunks }, (_, number) => chunkAddress(set, number));
    const values = await this.table.getRows(addresses);
    return values.every((value) => value instanceof Uint8Array)
      ? joinChunks(key, manifest, values)
      : null;
  }
}

/**
 * Returns the write that stores a frame, but none of its chunks. A null frame deletes the document.
 */
function frameWrite(address: Address, frame: Uint8Array | null, coupled?: CoupledChange): Write {
  return {
    bytes: (frame?.length ?? 0) + (coupled?.bytes ?? 0),
    mutations: 1 + (coupled?.mutations ?? 0),
    isOrdinary: coupled?.isOrdinary,
    stage(batch) {
      batch.set(address, frame);
      coupled?.stage(batch);
    },
    committed: (isLate) => coupled?.committed(isLate),
  };
}

function setOf({ set, chunks, bytes }: Manifest): ChunkSet {
  return { id: set, chunks, bytes };
}

function bytesInSets(sets: readonly ChunkSet[]): number {
  return sets.reduce((sum, { bytes }) => sum + bytes, 0);
}

export function isSameFrame(a: unknown, b: unknown): boolean {
  return a instanceof Uint8Array && b instanceof Uint8Array && Buffer.compare(a, b) === 0;
}

/**
 * Splits `content` into a new chunk set, adds its writes to `created`, and returns its manifest.
 */
function addChunks(content: Uint8Array, created: NewChunks): Manifest {
  const { manifest, chunks } = splitIntoChunks(content, newId());
  const set = setOf(manifest);
  created.sets.push(set);
  chunks.forEach((chunk, number) =>
    created.writes.push({
      bytes: chunk.length,
      mutations: number === 0 ? 2 : 1,
      stage: (batch, hasWholeSequence) => {
        if (!hasWholeSequence) created.isBegun = true;
        if (!hasWholeSequence && number === 0) listUnreferenced(batch, set);
        batch.set(chunkAddress(set.id, number), chunk);
      },
    })
  );
  return manifest;
}

function listUnreferenced(batch: Batch, { id, chunks }: ChunkSet): void {
  const count = new Uint8Array(4);
  new DataView(count.buffer).setUint32(0, chunks);
  batch.set(unreferencedSetAddress(id), count);
}

function unreferencedSetOf(address: Address, count: unknown): ChunkSet {
  const isSound = count instanceof Uint8Array && count.length === 4;
  return {
    id: address.slice(1),
    chunks: isSound ? Buffer.from(count).readUint32BE() : 0,
    bytes: 0,
  };
}
