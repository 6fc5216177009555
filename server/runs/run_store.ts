/**
 * Stores the dashboard's runs in Deno KV. Each run has one small record, and documents of any size:
 * its points while it is unfinished, and its result.
 *
 * Deno KV limits values to 64 KiB, so a document is compressed and split into chunks. The chunks of
 * a new version are written first, and then one commit makes that version current. So a crash
 * leaves either the old or the new version.
 */
import { join } from "node:path";
import { promisify } from "node:util";
import { gunzip, gzip } from "node:zlib";
import { checkFile } from "../../nodes/storage/disk/kv_check.ts";
import { lockFile, setAside } from "../../nodes/storage/disk/kv_file.ts";
import { storageErrorOf } from "../../nodes/storage/deno_kv/kv_errors.ts";
import { StorageError } from "../../nodes/storage/storage.ts";
import { openDenoKv } from "../../nodes/storage/disk/database_path.ts";
import { resolveStore } from "../../nodes/storage/disk/store_link.ts";

const DATABASE = "runs.sqlite3";
const CHUNK_BYTES = 60_000;
/** The most chunks in one commit, which Deno KV limits to 800 KiB. */
const CHUNKS_PER_COMMIT = 12;
const DELETES_PER_COMMIT = 500;

/** The only field of a run that the store interprets. It stores the other fields as they are. */
interface Numbered {
  /** The run's number, counted from 1. A number is never used twice. */
  readonly id: number;
}

interface DocumentHead {
  readonly version: number;
  readonly chunks: number;
  readonly bytes: number;
}

export class RunStore<R extends Numbered> {
  /** Settles when all saves and removals so far have ended. */
  private changes: Promise<unknown> = Promise.resolve();

  private constructor(
    private readonly kv: Deno.Kv,
    /** The directory of the database; null if the runs are kept in memory only. */
    readonly directory: string | null,
    private readonly release: () => void,
  ) {}

  /**
   * Opens the store in this directory, or in memory if it is null. A damaged file is renamed and
   * reported. Throws {@link StorageError}, with the code `in-use` if another dashboard uses the
   * directory.
   */
  static async open<R extends Numbered>(
    directory: string | null,
    report: (line: string) => void = () => {},
  ): Promise<RunStore<R>> {
    if (directory === null) return new RunStore(await openDenoKv(":memory:"), null, () => {});
    const path = resolveStore(join(directory, DATABASE));
    const lock = await lockFile(path);
    try {
      const { damage } = checkFile(path);
      if (damage !== null) {
        await setAside(path, "damaged", damage, (event) => {
          if (event.kind !== "file-set-aside") return;
          report(`${path} was damaged (${event.reason}). It is now ${event.movedTo}`);
        });
      }
      const store = new RunStore<R>(await openDenoKv(path), directory, lock.release);
      for await (const { key } of store.kv.list({ prefix: ["deleted"] })) {
        await store.remove(key[1] as number);
      }
      return store;
    } catch (error) {
      lock.release();
      throw storageErrorOf(error);
    }
  }

  // All methods throw a StorageError if the disk fails.

  /** Returns all runs, in order of their numbers. */
  list(): Promise<R[]> {
    return guarded(async () => {
      const found = await Array.fromAsync(this.kv.list<R>({ prefix: ["run"] }));
      return found.map(({ value }) => value);
    });
  }

  /** Returns the highest number that a run has ever had. */
  lastId(): Promise<number> {
    return guarded(async () => (await this.kv.get<number>(["last"])).value ?? 0);
  }

  save(run: R): Promise<void> {
    return this.inOrder(async () => {
      const last = Math.max(run.id, await this.lastId());
      await this.kv.atomic().set(["run", run.id], run).set(["last"], last).commit();
    });
  }

  remove(id: number): Promise<void> {
    return this.inOrder(async () => {
      // The "deleted" entry stays until everything is gone, so the next opening finishes an
      // interrupted removal.
      await this.kv.atomic().delete(["run", id]).set(["deleted", id], true).commit();
      await this.deleteAll(["document", id]);
      await this.deleteAll(["chunk", id]);
      await this.kv.delete(["deleted", id]);
    });
  }

  /**
   * Makes a change after all earlier ones. A client hears that a run has failed while that state is
   * being saved, and may resume or remove the run at once. The save must not undo that.
   */
  private inOrder(change: () => Promise<void>): Promise<void> {
    const made = this.changes.then(() => guarded(change));
    this.changes = made.catch(() => {});
    return made;
  }

  /** Stores a document of the run, or replaces it. Returns its size in the database. */
  write(id: number, name: string, value: unknown): Promise<number> {
    return guarded(async () => {
      const bytes = new Uint8Array(await promisify(gzip)(JSON.stringify(value)));
      const key = ["document", id, name];
      const before = (await this.kv.get<DocumentHead>(key)).value;
      const version = (before?.version ?? 0) + 1;
      const chunks = Math.ceil(bytes.length / CHUNK_BYTES);
      let batch = this.kv.atomic();
      for (let i = 0; i < chunks; i++) {
        if (i > 0 && i % CHUNKS_PER_COMMIT === 0) {
          await batch.commit();
          batch = this.kv.atomic();
        }
        const part = bytes.slice(i * CHUNK_BYTES, (i + 1) * CHUNK_BYTES);
        batch.set(["chunk", id, name, version, i], part);
      }
      const head: DocumentHead = { version, chunks, bytes: bytes.length };
      await batch.set(key, head).commit();
      if (before !== null) await this.deleteAll(["chunk", id, name, before.version]);
      return bytes.length;
    });
  }

  /** Returns a document of the run; null if it has no document with this name. */
  read(id: number, name: string): Promise<unknown> {
    return guarded(async () => {
      const head = (await this.kv.get<DocumentHead>(["document", id, name])).value;
      return head === null ? null : await this.content(id, name, head);
    });
  }

  /** Returns all documents of the run whose names begin with `prefix`. */
  readAll(id: number, prefix: string): Promise<unknown[]> {
    return guarded(async () => {
      const heads = await this.heads(id, prefix);
      return await Array.fromAsync(heads, ({ name, head }) => this.content(id, name, head));
    });
  }

  /** Deletes the documents whose name begins with `prefix`. */
  deleteDocuments(id: number, prefix: string): Promise<void> {
    return guarded(async () => {
      for (const { name } of await this.heads(id, prefix)) {
        await this.kv.delete(["document", id, name]);
        await this.deleteAll(["chunk", id, name]);
      }
    });
  }

  close(): void {
    this.kv.close();
    this.release();
  }

  private async heads(id: number, prefix: string) {
    const entries = this.kv.list<DocumentHead>({ prefix: ["document", id] });
    return (await Array.fromAsync(entries))
      .map(({ key, value }) => ({ name: key[2] as string, head: value }))
      .filter(({ name }) => name.startsWith(prefix));
  }

  private async content(id: number, name: string, head: DocumentHead): Promise<unknown> {
    const { version, chunks, bytes } = head;
    const whole = new Uint8Array(bytes);
    let at = 0;
    const prefix = ["chunk", id, name, version];
    // Read only the document's own chunks: a failed write may have left more with the same version.
    const range = { prefix, end: [...prefix, chunks] };
    for await (const { value } of this.kv.list<Uint8Array>(range, { batchSize: 10 })) {
      whole.set(value, at);
      at += value.length;
    }
    if (at !== bytes) {
      throw new StorageError("io", `'${name}' of run ${id} is damaged: ${chunks} chunks expected`);
    }
    return JSON.parse((await promisify(gunzip)(whole)).toString());
  }

  private async deleteAll(prefix: Deno.KvKey): Promise<void> {
    const keys: Deno.KvKey[] = [];
    for await (const { key } of this.kv.list({ prefix }, { batchSize: 100 })) keys.push(key);
    for (let at = 0; at < keys.length; at += DELETES_PER_COMMIT) {
      const batch = this.kv.atomic();
      for (const key of keys.slice(at, at + DELETES_PER_COMMIT)) batch.delete(key);
      await batch.commit();
    }
  }
}

async function guarded<T>(work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    throw storageErrorOf(error);
  }
}
