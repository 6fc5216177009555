/** For tests: a disk that fails, stalls or disappears on demand. */
import { openDenoKv } from "../disk/database_path.ts";

/** A proxy between a store and Deno KV that can fail commits and delay reads. */
export class FailingDisk {
  onCommit: (commit: () => Promise<unknown>) => Promise<unknown> = (commit) => commit();
  /** Awaited after each `getMany`, so that a test can delay the result of a read. */
  afterGet: (entries: readonly Deno.KvEntryMaybe<unknown>[]) => Promise<void> = () =>
    Promise.resolve();
  #kv: Deno.Kv | null = null;

  readonly openKv = async (path: string): Promise<Deno.Kv> => {
    const kv = this.#kv = await openDenoKv(path);
    return new Proxy(kv, {
      get: (_, name) => {
        if (name === "atomic") return () => this.#intercepted(kv.atomic());
        if (name === "getMany") {
          return async (keys: Deno.KvKey[]) => {
            const entries = await kv.getMany(keys);
            await this.afterGet(entries);
            return entries;
          };
        }
        const member: unknown = Reflect.get(kv, name);
        return typeof member === "function" ? member.bind(kv) : member;
      },
    });
  };

  /** Disconnects the disk: nothing that is in progress becomes durable. */
  pullOut(): void {
    this.onCommit = () => Promise.reject(new Error("pulled out"));
    this.#kv?.close();
  }

  #intercepted(atomic: Deno.AtomicOperation): Deno.AtomicOperation {
    const commit = atomic.commit.bind(atomic);
    return Object.assign(atomic, { commit: () => this.onCommit(commit) });
  }
}
