/**
 * A cache of the log's pages, which are packed into large buffers called *slabs*. When the cache is
 * full, its oldest slab is evicted.
 *
 * A million records take 80,000 pages. With a buffer for each page, the garbage collector would
 * have to visit them all, and the allocator would search the holes between them, which slows
 * everything that the node does.
 */
const SLAB_BYTES = 256 * 1_024;
/**
 * A new slab is no larger than the cache's content divided by this number, unless one page needs
 * more. So a small cache leaves little unused, and evicts little at once.
 */
const SLABS_MIN = 8;
/** The size of the length prefix that precedes each page in a slab. */
const LENGTH_BYTES = 4;

/** A buffer that holds several pages. Its bytes are never overwritten, so readers may keep them. */
interface Slab {
  readonly view: DataView;
  /** The numbers of all pages that were added to this slab. `kept` counts those not yet deleted. */
  readonly pages: number[];
  kept: number;
  end: number;
}

export class PageCache {
  /** The slabs by their number, oldest first. */
  readonly #slabs = new Map<number, Slab>();
  #lastSlab = 0;
  /**
   * The location of each page: its slab's number times {@link SLAB_BYTES}, plus its offset in the
   * slab.
   */
  readonly #locations = new Map<number, number>();
  #bytes = 0;

  constructor(readonly bytesMax: number) {}

  /** The bytes of memory that the slabs take. */
  get bytes(): number {
    return this.#bytes;
  }

  /**
   * Returns a view of the cached page, which the caller must not modify; undefined if it is not
   * cached.
   */
  get(page: number): Uint8Array | undefined {
    const location = this.#locations.get(page);
    if (location === undefined) return undefined;
    const { view } = this.#slabs.get(slabAt(location)) as Slab;
    const at = location % SLAB_BYTES;
    return new Uint8Array(view.buffer, at + LENGTH_BYTES, view.getUint32(at));
  }

  /** Caches a copy of the page, unless it is cached already or is larger than the cache. */
  add(page: number, bytes: Uint8Array): void {
    const size = LENGTH_BYTES + bytes.length;
    if (size > this.bytesMax || this.#locations.has(page)) return;
    const slab = this.#slabWithRoom(size);
    slab.view.setUint32(slab.end, bytes.length);
    new Uint8Array(slab.view.buffer).set(bytes, slab.end + LENGTH_BYTES);
    this.#locations.set(page, this.#lastSlab * SLAB_BYTES + slab.end);
    slab.pages.push(page);
    slab.kept++;
    slab.end += size;
  }

  /** Removes the page from the cache, and frees its slab if no other page is left in it. */
  delete(page: number): void {
    const location = this.#locations.get(page);
    if (location === undefined) return;
    this.#locations.delete(page);
    const slab = this.#slabs.get(slabAt(location)) as Slab;
    slab.kept--;
    if (slab.kept > 0) return;
    this.#slabs.delete(slabAt(location));
    this.#bytes -= slab.view.byteLength;
  }

  #slabWithRoom(size: number): Slab {
    const last = this.#slabs.get(this.#lastSlab);
    if (last !== undefined && last.end + size <= last.view.byteLength) return last;
    const length = Math.max(size, Math.min(SLAB_BYTES, Math.floor(this.#bytes / SLABS_MIN)));
    for (const { pages } of this.#slabs.values()) {
      if (this.#bytes + length <= this.bytesMax) break;
      for (const page of pages) this.delete(page);
    }
    const slab = { view: new DataView(new ArrayBuffer(length)), pages: [], kept: 0, end: 0 };
    this.#slabs.set(++this.#lastSlab, slab);
    this.#bytes += length;
    return slab;
  }
}

function slabAt(location: number): number {
  return Math.floor(location / SLAB_BYTES);
}
