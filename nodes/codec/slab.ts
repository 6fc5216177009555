/**
 * Cuts short-lived byte arrays out of shared buffers. An array with a buffer of its own is
 * allocated outside V8's heap, and the garbage collector must track and free it. For a few hundred
 * bytes, that costs several times as much as filling the array.
 *
 * No byte is given out twice, so an array stays valid for as long as anybody holds it. But it keeps
 * its whole buffer in memory. So arrays should share a `Slab` only if they live about equally long.
 */
const SLAB_BYTES = 32_768;
/** A longer array gets its own buffer, because it could leave much of a shared one unused. */
const SHARED_BYTES_MAX = SLAB_BYTES / 8;

export class Slab {
  #buffer = new ArrayBuffer(0);
  #used = 0;

  /** Returns `length` zeroed bytes. Their `buffer` may hold other arrays too. */
  take(length: number): Uint8Array<ArrayBuffer> {
    if (length > SHARED_BYTES_MAX) return new Uint8Array(length);
    if (this.#used + length > this.#buffer.byteLength) {
      this.#buffer = new ArrayBuffer(SLAB_BYTES);
      this.#used = 0;
    }
    const bytes = new Uint8Array(this.#buffer, this.#used, length);
    this.#used += length;
    return bytes;
  }
}
