/**
 * The *reserve* is a file beside the database that only takes up space, like CockroachDB's ballast
 * file. Even a start or a delete has to write. So when the disk is full, no matter which program
 * filled it, the store shortens this file and uses the freed space.
 */
import { randomBytes } from "node:crypto";
import { isOutOfSpace } from "../deno_kv/kv_errors.ts";
import { fileSize } from "./kv_file.ts";

const BLOCK_BYTES = 131_072;

export class DiskReserve {
  readonly #path: string;

  constructor(storePath: string) {
    this.#path = `${storePath}.reserve`;
  }

  get bytes(): number {
    return fileSize(this.#path);
  }

  /**
   * Grows the reserve to `bytes`. Returns false if the disk has no room for that, and leaves the
   * reserve as it was. Returns true after any other failure, because the store can work without a
   * reserve.
   */
  growTo(bytes: number): boolean {
    const before = this.bytes;
    try {
      // Write random bytes, because zeros take no space on a compressing file system.
      const block = randomBytes(BLOCK_BYTES);
      for (let size = before; size < bytes; size += BLOCK_BYTES) {
        Deno.writeFileSync(this.#path, block.subarray(0, bytes - size), { append: true });
      }
      return true;
    } catch (error) {
      this.shrinkTo(before);
      return !isOutOfSpace(error);
    }
  }

  /** Shrinks the reserve to `bytes`. Returns true if that freed any space. */
  shrinkTo(bytes: number): boolean {
    if (this.bytes <= bytes) return false;
    try {
      Deno.truncateSync(this.#path, bytes);
      return true;
    } catch {
      return false;
    }
  }

  /**
   * Shrinks the reserve by up to `bytes`, but not below `kept`. Returns false if nothing was freed.
   */
  release(bytes: number, kept = 0): boolean {
    return this.shrinkTo(Math.max(kept, this.bytes - bytes));
  }
}
