/**
 * An in-memory index of all records of a node, sorted by address, which is the order of the ring.
 * For each record it holds the size of its frame and its place in the log. So an absent key needs
 * no disk access, and the keys of a range are found without reading other keys.
 *
 * A JavaScript Map would take about 200 bytes for a record; this index takes 48. *Entries* of 36
 * bytes stay where they were added. Their order is kept in *blocks* of references to entries, and a
 * block is split when it is full. A reference also holds the first word of its address, so a search
 * rarely reads any entry but the wanted one. That matters, because little of a large index fits in
 * the CPU's cache.
 */
import {
  type Address,
  haveSamePosition,
  latin1Of,
  OBJECT_ID_BYTES,
} from "../format/record_address.ts";

const ID_WORDS = OBJECT_ID_BYTES / 4;
const SIZE = ID_WORDS;
/** A record's place in the log has up to 53 bits, so it takes two words of an entry. */
const PLACE_HIGH = ID_WORDS + 1;
const PLACE_LOW = ID_WORDS + 2;
const ENTRY_WORDS = ID_WORDS + 3;
const SLAB_BITS = 12;
const SLAB_ENTRIES = 1 << SLAB_BITS;
/**
 * A reference has two words: the first word of the record's address, and the number of its entry.
 */
const REFERENCE_WORDS = 2;
const BLOCK_REFERENCES = 256;
const ABSENT = -1;
const TWO_32 = 2 ** 32;
const OBJECTS = "o".charCodeAt(0);

/** Stores the index's entries by number. The number of a removed entry is reused. */
class Entries {
  readonly #slabs: Uint32Array[] = [];
  readonly #free: number[] = [];
  #end = 0;

  get count(): number {
    return this.#end - this.#free.length;
  }

  add(id: Uint32Array): number {
    const entry = this.#free.pop() ?? this.#end++;
    this.#slabs[entry >> SLAB_BITS] ??= new Uint32Array(SLAB_ENTRIES * ENTRY_WORDS);
    for (let word = 0; word < ID_WORDS; word++) this.set(entry, word, id[word] as number);
    return entry;
  }

  remove(entry: number): void {
    this.#free.push(entry);
  }

  get(entry: number, word: number): number {
    const slab = this.#slabs[entry >> SLAB_BITS] as Uint32Array;
    return slab[entry % SLAB_ENTRIES * ENTRY_WORDS + word] as number;
  }

  set(entry: number, word: number, value: number): void {
    const slab = this.#slabs[entry >> SLAB_BITS] as Uint32Array;
    slab[entry % SLAB_ENTRIES * ENTRY_WORDS + word] = value;
  }

  /**
   * Compares the entry's address with `id`: negative if the entry comes first, 0 if they are equal,
   * and positive otherwise.
   */
  compare(entry: number, id: Uint32Array): number {
    for (let word = 0; word < ID_WORDS; word++) {
      const difference = this.get(entry, word) - (id[word] as number);
      if (difference !== 0) return difference;
    }
    return 0;
  }

  addressOf(entry: number): Address {
    const codes: number[] = [OBJECTS];
    for (let word = 0; word < ID_WORDS; word++) {
      const value = this.get(entry, word);
      codes.push(value >>> 24, value >>> 16 & 255, value >>> 8 & 255, value & 255);
    }
    return latin1Of(codes);
  }
}

export class RecordIndex {
  readonly #entries = new Entries();
  /**
   * The blocks of references, sorted by address. A block can be empty only if it is the only block.
   */
  readonly #blocks = [newBlock()];
  /** For each block, the first word of its first address. */
  readonly #starts = [0];
  /** For each block, the number of references in it. */
  readonly #lengths = [0];
  /**
   * `#block` and `#reference` give the slot at which the last search ended: where the wanted
   * address is, or where it would be inserted.
   */
  #block = 0;
  #reference = 0;
  #bytes = 0;

  get count(): number {
    return this.#entries.count;
  }

  /** The total size of all records' frames, in bytes. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Returns the size of the record's frame in bytes; 0 if there is no such record. */
  sizeOf(address: Address): number {
    const entry = this.#find(address);
    return entry === ABSENT ? 0 : this.#entries.get(entry, SIZE);
  }

  /** Returns the record's place in the log; 0 if there is no such record. */
  placeOf(address: Address): number {
    const entry = this.#find(address);
    if (entry === ABSENT) return 0;
    return this.#entries.get(entry, PLACE_HIGH) * TWO_32 + this.#entries.get(entry, PLACE_LOW);
  }

  set(address: Address, size: number, place: number): void {
    let entry = this.#find(address);
    if (entry === ABSENT) entry = this.#insert();
    else this.#bytes -= this.#entries.get(entry, SIZE);
    this.#entries.set(entry, SIZE, size);
    this.#entries.set(entry, PLACE_HIGH, Math.floor(place / TWO_32));
    this.#entries.set(entry, PLACE_LOW, place >>> 0);
    this.#bytes += size;
  }

  delete(address: Address): void {
    const entry = this.#find(address);
    if (entry === ABSENT) return;
    this.#bytes -= this.#entries.get(entry, SIZE);
    this.#entries.remove(entry);
    const index = this.#block;
    const block = this.#blocks[index] as Uint32Array;
    const at = this.#reference * REFERENCE_WORDS;
    block.copyWithin(at, at + REFERENCE_WORDS);
    const length = (this.#lengths[index] as number) - 1;
    this.#lengths[index] = length;
    if (length > 0) {
      this.#starts[index] = block[0] as number;
      this.#joinNext(index);
      this.#joinNext(index - 1);
    } else if (this.#blocks.length > 1) this.#removeBlock(index);
  }

  /**
   * Returns the first `count` addresses from `start` (included) to `end` (excluded). It may return
   * a few more, because it never separates addresses with the same ring position.
   */
  from(start: Address, end: Address, count: number): Address[] {
    this.#find(start);
    const found: Address[] = [];
    let last = "";
    for (let i = this.#block, next = this.#reference; i < this.#blocks.length; i++, next = 0) {
      for (; next < (this.#lengths[i] as number); next++) {
        const address = this.#entries.addressOf(this.#entryAt(i, next));
        if (address < start) continue;
        if (address >= end) return found;
        if (found.length >= count && !haveSamePosition(address, last)) return found;
        found.push(address);
        last = address;
      }
    }
    return found;
  }

  /**
   * Returns the number of the address's entry, or {@link ABSENT}. Sets `#block` and `#reference` to
   * the slot where the address is, or would be inserted.
   */
  #find(address: Address): number {
    setWanted(address);
    const first = wanted[0] as number;
    const index = this.#findBlock(first);
    this.#block = index;
    const block = this.#blocks[index] as Uint32Array;
    const length = this.#lengths[index] as number;
    const start = this.#starts[index] as number;
    const end = index + 1 < this.#starts.length ? this.#starts[index + 1] as number : TWO_32;
    // Positions are hashes and so evenly spread. Start the search at the interpolated slot.
    let next = Math.max(0, Math.floor((first - start) / (end - start + 1) * length));
    while (next > 0 && (block[(next - 1) * REFERENCE_WORDS] as number) >= first) next--;
    let order = -1;
    for (; next < length; next++) {
      order = (block[next * REFERENCE_WORDS] as number) - first ||
        this.#entries.compare(this.#entryAt(index, next), wanted);
      if (order >= 0) break;
    }
    this.#reference = next;
    return order === 0 ? this.#entryAt(index, next) : ABSENT;
  }

  /**
   * Returns the index of the last block that begins at or before the wanted address, or 0 if none
   * does.
   */
  #findBlock(first: number): number {
    let low = 0;
    let high = this.#starts.length;
    while (high - low > 1) {
      const middle = (low + high) >>> 1;
      const order = (this.#starts[middle] as number) - first ||
        this.#entries.compare(this.#entryAt(middle, 0), wanted);
      if (order > 0) high = middle;
      else low = middle;
    }
    return low;
  }

  #entryAt(block: number, reference: number): number {
    return (this.#blocks[block] as Uint32Array)[reference * REFERENCE_WORDS + 1] as number;
  }

  /** Inserts the address that the last search did not find. Returns the number of its new entry. */
  #insert(): number {
    const entry = this.#entries.add(wanted);
    const index = this.#block;
    const block = this.#blocks[index] as Uint32Array;
    const length = this.#lengths[index] as number;
    const at = this.#reference * REFERENCE_WORDS;
    block.copyWithin(at + REFERENCE_WORDS, at, length * REFERENCE_WORDS);
    block[at] = wanted[0] as number;
    block[at + 1] = entry;
    if (at === 0) this.#starts[index] = wanted[0] as number;
    this.#lengths[index] = length + 1;
    if (length + 1 === BLOCK_REFERENCES) this.#split(index);
    return entry;
  }

  #split(index: number): void {
    const half = BLOCK_REFERENCES / 2;
    const next = newBlock();
    next.set((this.#blocks[index] as Uint32Array).subarray(half * REFERENCE_WORDS));
    this.#blocks.splice(index + 1, 0, next);
    this.#starts.splice(index + 1, 0, next[0] as number);
    this.#lengths.splice(index, 1, half, half);
  }

  /** Merges a block with the next block if together they fill at most half a block. */
  #joinNext(index: number): void {
    const length = this.#lengths[index] ?? Infinity;
    const added = this.#lengths[index + 1] ?? Infinity;
    if (length + added > BLOCK_REFERENCES / 2) return;
    const next = (this.#blocks[index + 1] as Uint32Array).subarray(0, added * REFERENCE_WORDS);
    (this.#blocks[index] as Uint32Array).set(next, length * REFERENCE_WORDS);
    this.#lengths[index] = length + added;
    this.#removeBlock(index + 1);
  }

  #removeBlock(index: number): void {
    this.#blocks.splice(index, 1);
    this.#starts.splice(index, 1);
    this.#lengths.splice(index, 1);
  }
}

function newBlock(): Uint32Array {
  return new Uint32Array(BLOCK_REFERENCES * REFERENCE_WORDS);
}

/**
 * The address that is being searched for, as words. Every access needs it, so the array is reused.
 */
const wanted = new Uint32Array(ID_WORDS);

/**
 * Writes the address into `wanted`. A shorter address, such as a bound of a scan, is padded with
 * zeros.
 */
function setWanted(address: Address): void {
  // Pad the string first: after a single read past a string's end, V8 compiles these reads to
  // slower code.
  const full = address.length > OBJECT_ID_BYTES
    ? address
    : address.padEnd(1 + OBJECT_ID_BYTES, "\0");
  for (let word = 0, at = 1; word < ID_WORDS; word++, at += 4) {
    wanted[word] = full.charCodeAt(at) << 24 | full.charCodeAt(at + 1) << 16 |
      full.charCodeAt(at + 2) << 8 | full.charCodeAt(at + 3);
  }
}
