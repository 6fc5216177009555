/**
 * Works out which write supersedes which, from the clients' history and not from the nodes' clocks.
 *
 * A put with a context supersedes the writes from which the context was read (its parents) and all
 * writes that those superseded. The context that a write returns covers the write and everything
 * that its own context covered, but not concurrent siblings. Parents start before their children.
 * So the graph has no cycles, and a search for a write can skip all older ones.
 *
 * For example, Ann and Bob both read write #1, and then put #4 and #5 with that context. Both
 * supersede #1, and neither supersedes the other. A bug in the nodes' clocks cannot change that.
 */
import type { History, Operation } from "../workload/history.ts";

export class Causality {
  readonly byKey: ReadonlyMap<string, KeyWrites>;
  private readonly pasts = new Map<string, KeyPasts | null>();
  private wordsKept = 0;
  private lastFailedSearch = { earlier: 0, visited: new Set<number>() };

  /** `history` must be finished: operations that are added later are not taken into account. */
  constructor(private readonly history: History) {
    this.byKey = writesByKey(history);
  }

  /** True if the write `later` supersedes the write `earlier`, directly or through other writes. */
  covers(later: number, earlier: number): boolean {
    if (later <= earlier) return false;
    const key = this.history.get(later).key;
    // A key's table of pasts grows with the square of its writes. Most questions are about writes
    // that are close together, so a short search is tried before a table is built.
    const found = this.pasts.get(key)?.covers(later, earlier) ??
      searchPast(this.history, later, earlier, NEAR_WRITES_MAX);
    if (found !== null) return found;
    if (!this.pasts.has(key)) this.pasts.set(key, this.pastsOf(key));
    return this.pasts.get(key)?.covers(later, earlier) ?? this.searchFar(later, earlier);
  }

  /**
   * Returns the ids of all writes that these writes supersede, without adding the writes
   * themselves.
   */
  pastOf(writes: Iterable<number>): Set<number> {
    return pastOf(this.history, writes);
  }

  /**
   * Maps the id of each superseded write to the index of the first of `writes` that supersedes it.
   */
  firstToCover(writes: readonly Operation[]): Map<number, number> {
    const firsts = new Map<number, number>();
    for (const [index, write] of writes.entries()) {
      const open = [...write.parents];
      for (let id = open.pop(); id !== undefined; id = open.pop()) {
        if (firsts.has(id)) continue;
        firsts.set(id, index);
        open.push(...this.history.get(id).parents);
      }
    }
    return firsts;
  }

  /**
   * Searches the past of `later` for `earlier`, without a limit. If a write was lost, every later
   * read asks about that same write. So the writes that an unsuccessful search has visited are
   * remembered, and the next search skips them.
   */
  private searchFar(later: number, earlier: number): boolean {
    if (this.lastFailedSearch.earlier !== earlier) {
      this.lastFailedSearch = { earlier, visited: new Set() };
    }
    const found =
      searchPast(this.history, later, earlier, Infinity, this.lastFailedSearch.visited) === true;
    if (found) this.lastFailedSearch.visited.clear();
    return found;
  }

  /**
   * Builds the key's table of pasts, or returns null if it would be too large. At the memory limit
   * the tables of other keys are discarded, which is cheap because checkers work key by key.
   */
  private pastsOf(key: string): KeyPasts | null {
    const { puts, deletes } = this.byKey.get(key) ?? { puts: [], deletes: [] };
    const words = KeyPasts.wordsFor(puts.length + deletes.length);
    if (words > PAST_WORDS_MAX) return null;
    if (this.wordsKept + words > PAST_WORDS_MAX) {
      this.pasts.clear();
      this.wordsKept = 0;
    }
    this.wordsKept += words;
    return new KeyPasts([...puts, ...deletes].sort((a, b) => a.id - b.id));
  }
}

/** The most writes that a search visits before a table of pasts is built instead. */
const NEAR_WRITES_MAX = 64;
/** The most 32-bit words that all tables of pasts may take together: 128 MiB. */
const PAST_WORDS_MAX = 2 ** 25;

/**
 * A table of bits for one key. Each write has a row, in which the writes that it supersedes are
 * set.
 */
class KeyPasts {
  private readonly ranks = new Map<number, number>();
  private readonly rowWords: number;
  private readonly bits: Uint32Array;

  constructor(writes: readonly Operation[]) {
    this.rowWords = Math.ceil(writes.length / 32);
    this.bits = new Uint32Array(KeyPasts.wordsFor(writes.length));
    writes.forEach(({ id }, rank) => this.ranks.set(id, rank));
    writes.forEach(({ parents }, rank) => {
      for (const parent of parents) this.include(rank, this.ranks.get(parent));
    });
  }

  static wordsFor(writes: number): number {
    return writes * Math.ceil(writes / 32);
  }

  covers(later: number, earlier: number): boolean {
    const row = this.ranks.get(later);
    const column = this.ranks.get(earlier);
    if (row === undefined || column === undefined) return false;
    const word = this.bits[row * this.rowWords + (column >>> 5)] as number;
    return (word >>> (column & 31) & 1) === 1;
  }

  private include(row: number, parent: number | undefined): void {
    // A parent that belongs to another key has no row here. `unique_dots.ts` reports that as a
    // finding.
    if (parent === undefined) return;
    const { bits, rowWords } = this;
    const to = row * rowWords;
    const from = parent * rowWords;
    for (let i = 0; i < rowWords; i++) {
      bits[to + i] = (bits[to + i] as number) | (bits[from + i] as number);
    }
    const word = to + (parent >>> 5);
    bits[word] = (bits[word] as number) | 1 << (parent & 31);
  }
}

/** Returns the ids of the writes that these writes supersede, leaving out ids below `oldest`. */
export function pastOf(
  history: History,
  writes: Iterable<number>,
  oldest: number = 1,
): Set<number> {
  const past = new Set<number>();
  const open = [...writes];
  for (let id = open.pop(); id !== undefined; id = open.pop()) {
    for (const parent of history.get(id).parents) {
      if (parent < oldest || past.has(parent)) continue;
      past.add(parent);
      open.push(parent);
    }
  }
  return past;
}

/** Returns the ids of these writes and of all writes that they supersede. */
export function withPast(history: History, writes: readonly number[]): Set<number> {
  const all = pastOf(history, writes);
  for (const id of writes) all.add(id);
  return all;
}

/**
 * True if the write `later` supersedes `earlier`. Slower than {@link Causality.covers}, but works
 * while the history is still growing.
 */
export function hadSeen(history: History, later: number, earlier: number): boolean {
  return searchPast(history, later, earlier, Infinity) === true;
}

/**
 * Searches the past of the write `later` for the write `earlier`, and returns whether it is there.
 * Returns null if the search would have to visit more than `visitsMax` writes.
 */
function searchPast(
  history: History,
  later: number,
  earlier: number,
  visitsMax: number,
  visited?: Set<number>,
): boolean | null {
  const { parents } = history.get(later);
  if (parents.every((parent) => parent <= earlier)) return parents.includes(earlier);
  const open = [later];
  const seen = visited ?? new Set<number>();
  for (let id = open.pop(); id !== undefined; id = open.pop()) {
    for (const parent of history.get(id).parents) {
      if (parent === earlier) return true;
      if (parent > earlier && !seen.has(parent)) {
        seen.add(parent);
        if (seen.size > visitsMax) return null;
        open.push(parent);
      }
    }
  }
  return false;
}

/** All puts and deletes of one key. */
export interface KeyWrites {
  readonly puts: Operation[];
  readonly deletes: Operation[];
}

/** Groups the history's writes by key, each group in the order in which its writes started. */
export function writesByKey(history: History): Map<string, KeyWrites> {
  const byKey = new Map<string, KeyWrites>();
  for (const operation of history.operations) {
    if (operation.kind === "list") continue;
    let writes = byKey.get(operation.key);
    if (writes === undefined) {
      writes = { puts: [], deletes: [] };
      byKey.set(operation.key, writes);
    }
    if (operation.kind === "put") writes.puts.push(operation);
    else if (operation.kind === "delete") writes.deletes.push(operation);
  }
  return byKey;
}

/**
 * The writes that deletes of a key may have removed: a delete with a context removes what its
 * client had seen, one without a context removes anything written before it ended.
 */
export class Deleted {
  private readonly seen: ReadonlySet<number>;
  private readonly lastBlindlyDeleted: number;

  constructor(causality: Causality, deletes: readonly Operation[]) {
    this.seen = causality.pastOf(deletes.filter((each) => !each.blind).map((each) => each.id));
    this.lastBlindlyDeleted = deletes.filter((each) => each.blind)
      .reduce((latest, each) => Math.max(latest, lastRemovableBy(each)), 0);
  }

  has(write: Operation): boolean {
    return this.seen.has(write.id) || write.id <= this.lastBlindlyDeleted;
  }
}

/**
 * Returns the id of the last write that a delete without a context may have removed. A delete that
 * did not succeed may still take effect at any later time, so its result is infinite.
 */
export function lastRemovableBy(deletion: Operation): number {
  return deletion.outcome === "ok" ? deletion.begunByEnd : Infinity;
}

/**
 * Returns the time after which the operation cannot take effect: its end if it succeeded, and
 * otherwise infinity.
 */
export function endOfEffects(operation: Operation): number {
  return operation.outcome === "ok" ? operation.endedAt : Infinity;
}
