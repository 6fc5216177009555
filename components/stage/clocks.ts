/** Formats and compares the clocks of versions, in the same way on every page. */
import {
  type Actor,
  type Clock,
  type ClockEntry,
  compareDots,
  counterOf,
  type Dot,
  isBefore,
  withEntry,
} from "../../lib/dynamo/versions/clock.ts";
import { hasSeen, type VersionMode } from "../../lib/dynamo/versions/versions.ts";

/**
 * What a page knows of a version's causal history. `stampUs` is absent on a real cluster's page,
 * which does not keep it.
 */
export interface Clocked {
  readonly dot: Dot;
  readonly clock: Clock;
  readonly dots?: readonly Dot[] | undefined;
  readonly stampUs?: number;
}

/**
 * The writes that a version includes: all writes up to each counter of `clock`, and the single
 * writes in `dots`.
 */
interface Included {
  readonly clock: Clock;
  readonly dots: readonly Dot[];
}

/**
 * Returns the writes that a version includes. A dotted version stores its own dot outside its
 * clock. Here each dot that follows the clock without a gap is merged into the clock.
 */
export function includedIn({ dot, clock: seen, dots = [] }: Clocked): Included {
  let clock = seen.reduce<Clock>(withEntry, []);
  const apart: Dot[] = [];
  for (const each of [...dots, dot].toSorted(compareDots)) {
    if (each[1] > counterOf(clock, each[0]) + 1) apart.push(each);
    else clock = withEntry(clock, each);
  }
  return { clock, dots: apart };
}

/**
 * True if a node that has both versions keeps `one` and drops `other`. These are the rules that the
 * nodes use.
 */
export function replaces(mode: VersionMode, one: Clocked, other: Clocked): boolean {
  switch (mode) {
    case "dvv":
      return hasSeen({ clock: one.clock, dots: one.dots ?? [] }, other.dot);
    case "vector-clock":
      return isBefore(includedIn(other).clock, includedIn(one).clock);
    case "lww":
      return ((one.stampUs ?? 0) - (other.stampUs ?? 0) || compareDots(one.dot, other.dot)) > 0;
  }
}

/** Formats the clocks of one key's versions, with a short and stable name for each actor. */
export class ClockNotation {
  /** The short name of each actor: `n1` for a node's first actor, and `n1′` for its next. */
  readonly names = new Map<Actor, string>();

  /**
   * `versions` are all known versions of the key, oldest first, so that a later version never
   * changes an actor's name. Timestamps are shown relative to `startUs`.
   */
  constructor(readonly mode: VersionMode, versions: readonly Clocked[], private startUs = 0) {
    for (const { dot, clock, dots = [] } of versions) {
      for (const [actor] of [...clock, ...dots, dot]) this.nameOf(actor);
    }
  }

  /** Formats a dot. For example, `n1:3` is the third write of the key that n1 coordinated. */
  write([actor, counter]: ClockEntry): string {
    return `${this.nameOf(actor)}:${counter}`;
  }

  /**
   * Formats a version's clock, such as `[n1:2, n3:1]`. A write whose predecessor is not included is
   * appended, as in `[n1:2] + n1:4`. In the mode `lww`, formats the timestamp instead.
   */
  of(version: Clocked): string {
    const { stampUs } = version;
    if (this.mode === "lww") {
      return stampUs === undefined
        ? ""
        : `time ${((stampUs - this.startUs) / 1_000).toFixed(1)} ms`;
    }
    const { clock, dots } = includedIn(version);
    const entries = clock.toSorted((a, b) => this.compare(a[0], b[0])).map((each) =>
      this.write(each)
    );
    return [`[${entries.join(", ")}]`, ...dots.map((each) => this.write(each))].join(" + ");
  }

  /** Orders actors by their names, with n2 before n10. */
  compare(one: Actor, other: Actor): number {
    return this.nameOf(one).localeCompare(this.nameOf(other), "en", { numeric: true });
  }

  private nameOf(actor: Actor): string {
    const node = nodeOf(actor);
    if (!this.names.has(actor)) {
      const earlier = [...this.names.keys()].filter((each) => nodeOf(each) === node);
      this.names.set(actor, node + "′".repeat(earlier.length));
    }
    return this.names.get(actor) ?? node;
  }
}

export function nodeOf(actor: Actor): string {
  return actor.split("/")[0] ?? actor;
}

/**
 * Explains the notation of clocks to the user, mentioning only the signs that occur in `clocks`.
 */
export function describeNotation(mode: VersionMode, clocks: readonly string[]): string {
  if (mode === "lww") return "The time is that of the coordinator’s clock.";
  const has = (sign: string) => clocks.some((clock) => clock.includes(sign));
  const rule = mode === "dvv"
    ? "A clock such as [n1:2] includes n1’s first two writes."
    : "A plain clock [n1:2] claims n1’s first two writes, even unseen.";
  return rule +
    (has("+") ? " After +: that write alone." : "") +
    (has("′") ? " With ′, a node counts anew." : "");
}
