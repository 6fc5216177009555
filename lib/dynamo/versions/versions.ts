/**
 * Defines versions, and three modes of deciding which versions of a key are obsolete.
 *
 * A record holds the *siblings* of one key: the versions that no other version supersedes.
 *
 * - `dvv` (dotted version vectors): each version has its own dot, and a clock of what its writer
 *   had seen. A version is obsolete if another version's writer had seen its dot. This mode is
 *   exact: concurrent writes stay siblings even if they had the same coordinator, and superseded
 *   versions are dropped, unless a context has exceeded {@link DETACHED_DOTS_MAX}.
 * - `vector-clock` (the paper's mode): versions are compared by their clocks alone. A coordinator's
 *   counter cannot tell two concurrent clients apart, so their versions share a clock, and siblings
 *   multiply. Clocks are truncated, as in section 4.4.
 * - `lww` (last write wins): the version with the latest timestamp wins, and concurrent writes are
 *   lost. The simulator uses this mode to show that its checkers notice lost writes.
 */
import { compareText } from "../util/compare.ts";
import {
  type Actor,
  type Clock,
  compareDots,
  counterOf,
  covers,
  type Dot,
  EMPTY_CLOCK,
  isBefore,
  isCoveredBy,
  mergeClocks,
  truncateClock,
  withEntry,
} from "./clock.ts";
import { compareWrites, isSameWrite } from "./twins.ts";

export type VersionMode = "dvv" | "vector-clock" | "lww";
export const VERSION_MODES: readonly VersionMode[] = ["dvv", "vector-clock", "lww"];

/**
 * The number of entries to which a coordinator truncates a new clock in `vector-clock` mode. The
 * paper suggests 10 (section 4.4). The clock of a context or of an imported version may be longer.
 */
export const CLOCK_ENTRIES_MAX = 10;

/** The most dots that a context may hold outside its clock. `withDot` drops any excess. */
export const DETACHED_DOTS_MAX = 32;

/** The result of one write. A version is plain JSON, so it can be sent and stored as it is. */
export interface Version {
  /** The value's bytes in base64, or null for a tombstone. The core never decodes a value. */
  readonly value: string | null;
  readonly contentType: string;
  readonly dot: Dot;
  /**
   * In `dvv` mode, what the writer had seen, without this version's own dot, until reaping empties
   * the clock. In `vector-clock` mode, the version's vector clock. In `lww` mode, empty.
   */
  readonly clock: Clock;
  /** Dots that the writer had seen beyond `clock`, sorted. Only in `dvv` mode; absent if none. */
  readonly dots?: readonly Dot[];
  /**
   * The coordinator's time at the write, in µs since 1970. `lww` mode orders versions by this
   * stamp, and raises it above every stamp in the coordinator's record and the client's context.
   */
  readonly stampUs: number;
}

/** The concurrent versions of one key, sorted by dot. In `dvv`, only twins share a dot. */
export type Siblings = readonly Version[];

/**
 * What a client has seen of a key. Reads and writes return a context. A write that sends the
 * context back replaces the versions that the context covers.
 */
export interface CausalContext {
  readonly clock: Clock;
  /**
   * The *detached* dots: writes that the client has seen and `clock` does not cover, sorted. A dot
   * stays detached while a lower dot of its actor is unseen. For example:
   *
   * 1. Ann and then Bob put through actor a without a context, and get the dots (a, 1) and (a, 2).
   * 2. Bob has not seen Ann's write, so his context holds (a, 2) as a detached dot.
   * 3. As a clock entry, (a, 2) would also cover (a, 1). Bob's next put would then destroy Ann's
   *    value, which he has never read.
   */
  readonly dots?: readonly Dot[];
  /** The latest timestamp that the client has seen. `lww` mode gives its next write a later one. */
  readonly stampUs: number;
}

export const EMPTY_CONTEXT: CausalContext = { clock: EMPTY_CLOCK, stampUs: 0 };

/** A put or a delete, as its coordinator applies it to the key's siblings. */
export interface Write {
  readonly actor: Actor;
  /**
   * What the writing client has seen. A put without a context gets {@link EMPTY_CONTEXT}. A delete
   * without a context gets the context of a read of the key that is made first.
   */
  readonly context: CausalContext;
  readonly value: string | null;
  readonly contentType: string;
  readonly nowUs: number;
}

export interface Written {
  readonly siblings: Siblings;
  readonly version: Version;
  /**
   * The context for the writer's next write, which normally covers the new version. It does not in
   * `vector-clock` mode if the new clock also stands for versions that the writer has not seen.
   */
  readonly context: CausalContext;
}

export interface Versioning {
  /** True if the mode keeps exactly the concurrent versions. `sound.ts` checks only such modes. */
  readonly isExact: boolean;
  /** Applies a write to the coordinator's own siblings. */
  write(siblings: Siblings, write: Write): Written;
  /**
   * Returns the versions of `a` and `b` that no version of either supersedes. Merging is
   * commutative, idempotent and associative, so replicas converge in any order of messages. But the
   * order can matter once `withDot` or `truncateClock` has dropped part of a version's history,
   * or a dot has been issued twice (`twins.ts`).
   */
  merge(a: Siblings, b: Siblings): Siblings;
}

const dvv: Versioning = {
  isExact: true,
  write(siblings, { actor, context, value, contentType, nowUs }) {
    const counter = 1 + highestCounterIn(siblings, actor, highestSeen(context, actor));
    const { clock, dots } = context;
    const dot: Dot = [actor, counter];
    const version: Version = dots === undefined
      ? { value, contentType, dot, clock, stampUs: nowUs }
      : { value, contentType, dot, clock, dots, stampUs: nowUs };
    const survivors = siblings.filter((sibling) => !hasSeen(context, sibling.dot));
    return {
      siblings: sorted([...survivors, version]),
      version,
      context: withDot(context, dot, nowUs),
    };
  },
  merge(a, b) {
    if (a === b) return a;
    const kept = withoutForgotten(withoutObsolete(a, b), b);
    const added = withoutObsolete(without(b, kept), a);
    // In most merges, one replica has no version that the other replica lacks.
    if (added.length === 0) return kept;
    return kept.length === 0 ? added : sorted([...kept, ...added]);
  },
};

const vectorClock: Versioning = {
  isExact: false,
  write(siblings, { actor, context, value, contentType, nowUs }) {
    const survivors = siblings.filter((sibling) => !isCoveredBy(sibling.clock, context.clock));
    // In the paper, the new clock is the context with this actor's counter raised. But the actor
    // may have coordinated other writes since the client read. The raised counter would hide those
    // versions, which the client never saw. To survive as siblings, they get the new clock too.
    const seen = counterOf(context.clock, actor);
    const hidden = survivors.filter(({ clock }) => counterOf(clock, actor) > seen);
    const known = hidden.reduce((clock, each) => mergeClocks(clock, each.clock), context.clock);
    const counter = counterOf(known, actor) + 1;
    // The new entry must be the latest even if this node's time lags. Otherwise truncation could
    // drop it, and the clock would not show this write at all.
    const raisedUs = Math.max(nowUs, ...known.map(([, , stampUs = 0]) => stampUs + 1));
    const clock = truncateClock(withEntry(known, [actor, counter, raisedUs]), CLOCK_ENTRIES_MAX);
    const version: Version = { value, contentType, dot: [actor, counter], clock, stampUs: nowUs };
    const kept = survivors.map((each) =>
      isCoveredBy(each.clock, known) ? { ...each, clock } : each
    );
    return {
      siblings: sorted([...kept, version], compareWithClocks),
      version,
      // If the new clock is shared with versions that the writer never saw, the writer keeps its
      // old context, so that its next write cannot destroy them. That write then fails to replace
      // the writer's own version too, which is why siblings multiply.
      context: { clock: hidden.length === 0 ? clock : context.clock, stampUs: nowUs },
    };
  },
  merge(a, b) {
    const added = b.filter((version) => !a.some((other) => sameVersion(other, version)));
    if (added.length === 0) return a;
    // Siblings of one record do not supersede each other, so only compare `a` against `b`.
    const kept = withoutEarlier(a, added).map((version) => withLaterStamps(version, b));
    return sorted([...kept, ...withoutEarlier(added, a)], compareWithClocks);
  },
};

/**
 * Returns the version with the later timestamps of its own clock and of its copy's in `others`.
 * They differ if each of two twins (`twins.ts`) has given its clock to one of the copies.
 */
function withLaterStamps(version: Version, others: Siblings): Version {
  const copy = others.find((other) => sameVersion(other, version));
  const isLater = copy?.clock.some((entry, i) => (entry[2] ?? 0) > (version.clock[i]?.[2] ?? 0));
  return copy && isLater ? { ...version, clock: mergeClocks(version.clock, copy.clock) } : version;
}

/** Returns the siblings whose clock is not before the clock of any version in `others`. */
function withoutEarlier(siblings: Siblings, others: Siblings): Siblings {
  return siblings.filter(({ clock }) => !others.some((other) => isBefore(clock, other.clock)));
}

const lww: Versioning = {
  isExact: false,
  write(siblings, { actor, context, value, contentType, nowUs }) {
    const stampUs = Math.max(nowUs, ...[context, ...siblings].map((seen) => seen.stampUs + 1));
    const counter = 1 + highestCounterIn(siblings, actor, 0);
    const version: Version = {
      value,
      contentType,
      dot: [actor, counter],
      clock: EMPTY_CLOCK,
      stampUs,
    };
    return { siblings: [version], version, context: { clock: EMPTY_CLOCK, stampUs } };
  },
  merge(a, b) {
    const lastStampUs = Math.max(...a.map(stampOf), ...b.map(stampOf));
    // If several versions have the latest stamp, the one with the greatest dot wins.
    return sorted([...a, ...b].filter((version) => stampOf(version) === lastStampUs)).slice(-1);
  },
};

const stampOf = ({ stampUs }: Version) => stampUs;

const MODES: Record<VersionMode, Versioning> = { dvv, "vector-clock": vectorClock, lww };

export function versioning(mode: VersionMode): Versioning {
  return MODES[mode];
}

/**
 * Returns the context of a client that has read these siblings.
 *
 * A sibling's own dot (a, n) becomes a clock entry, which covers all of a's dots up to n. That is
 * safe because records travel whole, so each earlier write of a is a sibling or was superseded. A
 * detached dot in a sibling's `dots` gives no such promise: this replica may never have received
 * the writes before that dot. So the dot stays detached until the clock reaches it.
 */
export function contextOf(siblings: Siblings): CausalContext {
  let clock = EMPTY_CLOCK;
  let stampUs = 0;
  for (const version of siblings) {
    clock = mergeClocks(clock, version.clock);
    // A clock of `vector-clock` mode already holds its version's dot, unless truncation dropped it.
    if (!isStamped(version.clock)) clock = withEntry(clock, version.dot);
    stampUs = Math.max(stampUs, version.stampUs);
  }
  let context: CausalContext = { clock, stampUs };
  for (const { dots } of siblings) {
    if (dots === undefined) continue;
    for (const dot of dots) context = withDot(context, dot);
  }
  return context;
}

/** True if the clock's entries have timestamps, which only `vector-clock` mode gives them. */
function isStamped(clock: Clock): boolean {
  return clock[0]?.[2] !== undefined;
}

/** True if `seen`, a context or a version, covers the dot by its clock or its detached dots. */
export function hasSeen(seen: Pick<CausalContext, "clock" | "dots">, dot: Dot): boolean {
  if (covers(seen.clock, dot)) return true;
  if (seen.dots === undefined) return false;
  return seen.dots.some((other) => sameDot(other, dot));
}

/** Filters the siblings by `isLeft`. Returns the same array if no sibling is removed. */
function filtered(siblings: Siblings, isLeft: (version: Version) => boolean): Siblings {
  return siblings.every(isLeft) ? siblings : siblings.filter(isLeft);
}

/** Removes the siblings that a version in `others` supersedes. Copies the array only if needed. */
function withoutObsolete(siblings: Siblings, others: Siblings): Siblings {
  for (const version of siblings) {
    if (isObsolete(version, others)) return siblings.filter((each) => !isObsolete(each, others));
  }
  return siblings;
}

/** Removes the siblings that also occur in `others`. Copies the array only if needed. */
function without(siblings: Siblings, others: Siblings): Siblings {
  for (const version of siblings) {
    if (holds(others, version)) return siblings.filter((each) => !holds(others, each));
  }
  return siblings;
}

/** True if the writer of any of the siblings had seen the version, and so has superseded it. */
function isObsolete({ dot }: Version, siblings: Siblings): boolean {
  for (const sibling of siblings) {
    if (hasSeen(sibling, dot)) return true;
  }
  return false;
}

function holds(siblings: Siblings, version: Version): boolean {
  for (const sibling of siblings) {
    if (isSameWrite(sibling, version)) return true;
  }
  return false;
}

/**
 * Returns the context with `dot` added. A dot joins the clock if all lower dots of its actor are
 * covered, and otherwise stays detached. `seenUs` is the timestamp of the dot's version.
 *
 * Beyond {@link DETACHED_DOTS_MAX} detached dots, those with the lowest counters are dropped.
 * Dropping a dot can leave an obsolete version as a sibling, but never lets a write destroy a
 * version that its client has not seen.
 */
export function withDot(context: CausalContext, dot: Dot, seenUs = 0): CausalContext {
  const stampUs = Math.max(context.stampUs, seenUs);
  let clock = context.clock;
  if (context.dots === undefined) {
    // Fast path: most contexts have no detached dots to sort.
    if (covers(clock, dot)) return { clock, stampUs };
    const isNext = counterOf(clock, dot[0]) === dot[1] - 1;
    return isNext ? { clock: withEntry(clock, dot), stampUs } : { clock, stampUs, dots: [dot] };
  }
  const detached: Dot[] = [];
  for (const next of [...context.dots, dot].sort(compareDots)) {
    const last = detached.at(-1);
    if (covers(clock, next) || (last !== undefined && sameDot(last, next))) continue;
    if (counterOf(clock, next[0]) === next[1] - 1) clock = withEntry(clock, next);
    else detached.push(next);
  }
  const dots = detached.sort((a, b) => a[1] - b[1]).slice(-DETACHED_DOTS_MAX).sort(compareDots);
  return dots.length === 0 ? { clock, stampUs } : { clock, stampUs, dots };
}

/** Returns the siblings that are not tombstones. */
export function valuesOf(siblings: Siblings): Siblings {
  return filtered(siblings, (version) => version.value !== null);
}

/** True if both lists of siblings hold the same versions with the same clocks. */
export function sameSiblings(a: Siblings, b: Siblings): boolean {
  return a === b ||
    (a.length === b.length && a.every((version, i) => sameVersion(version, b[i] as Version)));
}

/**
 * True if two versions are the same write with the same clock. Comparing dots is not enough: after
 * a vector clock is truncated or a machine is reverted, an actor can issue the same dot again.
 */
export function sameVersion(a: Version, b: Version): boolean {
  // `dots` lists the writes that the writer had seen beyond `clock`. Each copy of a version has
  // either that whole list or, after reaping has shortened it, none. So equal lengths mean equal
  // lists.
  return a === b ||
    (isSameWrite(a, b) && sameClock(a.clock, b.clock) && a.dots?.length === b.dots?.length);
}

function sameClock(a: Clock, b: Clock): boolean {
  return a.length === b.length &&
    a.every((entry, i) => entry[0] === b[i]?.[0] && entry[1] === b[i]?.[1]);
}

export function sameDot(a: Dot, b: Dot): boolean {
  return a[1] === b[1] && a[0] === b[0];
}

/** Returns the actor's highest counter in the siblings' dots and clocks, but at least `least`. */
export function highestCounterIn(siblings: Siblings, actor: Actor, least: number): number {
  let highest = least;
  for (const version of siblings) {
    const own = version.dot[0] === actor ? version.dot[1] : 0;
    highest = Math.max(highest, own, highestSeen(version, actor));
  }
  return highest;
}

function highestSeen({ clock, dots }: Pick<CausalContext, "clock" | "dots">, actor: Actor): number {
  let highest = counterOf(clock, actor);
  if (dots === undefined) return highest;
  for (const dot of dots) {
    if (dot[0] === actor) highest = Math.max(highest, dot[1]);
  }
  return highest;
}

function sorted(versions: Version[], compare: typeof compareWithClocks = compareWrites): Siblings {
  if (versions.length < 2) return versions;
  return versions.sort(compare);
}

/** The order of `vector-clock` mode, in which versions with one dot can differ in their clocks. */
function compareWithClocks(a: Version, b: Version): number {
  return compareDots(a.dot, b.dot) ||
    compareText(JSON.stringify(a.clock), JSON.stringify(b.clock)) || compareWrites(a, b);
}

// Not in the paper: shortening clocks, see "Reaping tombstones" in docs/design.md -----------------

/**
 * Returns the siblings without their *past*: their clocks and detached dots. A version's past
 * supersedes older versions, so call this only when no older copy of the key can still be merged:
 * see "Reaping tombstones" in docs/design.md. The past also holds the counters that actors have
 * used, so an actor whose highest counter is lost must not write the key again: a dot could repeat.
 */
export function withoutPast(siblings: Siblings): Siblings {
  return siblings.map(({ value, contentType, dot, stampUs }) => (
    { value, contentType, dot, clock: EMPTY_CLOCK, stampUs }
  ));
}

/** Returns the size of a version's past: the number of its clock entries and detached dots. */
export function pastOf({ clock, dots }: Version): number {
  return clock.length + (dots?.length ?? 0);
}

/**
 * Clears the past of each sibling whose copy in `others` has had its past cleared by reaping
 * (`withoutPast`), so that the replicas of a key end up with equal records.
 */
function withoutForgotten(siblings: Siblings, others: Siblings): Siblings {
  for (const version of siblings) {
    if (!isForgotten(version, others)) continue;
    return siblings.map((each) =>
      isForgotten(each, others) ? withoutPast([each])[0] as Version : each
    );
  }
  return siblings;
}

function isForgotten(version: Version, others: Siblings): boolean {
  for (const other of others) {
    if (isSameWrite(other, version) && pastOf(other) < pastOf(version)) return true;
  }
  return false;
}
