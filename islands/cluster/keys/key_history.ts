/**
 * Records the versions of each key that this page has seen in its own reads and writes. A version
 * is identified by its dot, and replaces every version that its writer had seen.
 */
import { signal } from "@preact/signals";
import type { SeenVersions } from "../../../contract/api.ts";
import type { Dot } from "../../../lib/dynamo/versions/clock.ts";
import { sameDot } from "../../../lib/dynamo/versions/versions.ts";

export interface KnownVersion {
  /**
   * The version's number, counted from 1 in the order in which the page learned of the key's
   * versions.
   */
  readonly id: number;
  readonly dot: Dot;
  /** The versions that this version's writer had seen. */
  readonly seen: SeenVersions;
  /** The version's value, or null for a tombstone. */
  readonly text: string | null;
  /** True if this page wrote the version. */
  readonly isOwn: boolean;
}

const KEYS_MAX = 50;
const VERSIONS_MAX = 100;
const NOTHING: SeenVersions = { clock: [] };

function covers({ clock, dots }: SeenVersions, [actor, counter]: Dot): boolean {
  return clock.some(([other, upTo]) => other === actor && upTo >= counter) ||
    (dots ?? []).some(([other, one]) => other === actor && one === counter);
}

export class KeyHistory {
  /**
   * The known versions by key. The most recently changed key comes last, so the first is the one to
   * evict.
   */
  readonly #keys = signal<ReadonlyMap<string, readonly KnownVersion[]>>(new Map());

  of(key: string): readonly KnownVersion[] {
    return this.#keys.value.get(key) ?? [];
  }

  /** Returns the key's version with this dot, or null if this page has not seen it. */
  find(key: string, dot: Dot): KnownVersion | null {
    return this.of(key).find((known) => sameDot(known.dot, dot)) ?? null;
  }

  forget(): void {
    this.#keys.value = new Map();
  }

  noteRead(
    key: string,
    versions: readonly { readonly dot: Dot; readonly seen: SeenVersions; readonly text: string }[],
  ): void {
    for (const { dot, seen, text } of versions) this.#note(key, { dot, seen, text, isOwn: false });
  }

  /**
   * Records a write by this page. `before` is what its context covered (null without a context),
   * and `after` is that plus the new version. Returns the new version's id, or null if its dot
   * cannot be determined.
   */
  noteWritten(
    key: string,
    text: string | null,
    before: SeenVersions | null,
    after: SeenVersions,
  ): number | null {
    const seen = before ?? NOTHING;
    const dot = newIn(after, seen);
    return dot && this.#note(key, { dot, seen, text, isOwn: true });
  }

  /**
   * Records that the key was found deleted. The tombstone is the one version in `seen` that the
   * page does not know yet. Returns its id, or null if there is not exactly one such version.
   */
  noteAbsent(key: string, seen: SeenVersions): number | null {
    const known = seenWith(this.of(key));
    const dot = newIn(seen, known);
    return dot && this.#note(key, { dot, seen: known, text: null, isOwn: false });
  }

  #note(key: string, version: Omit<KnownVersion, "id">): number {
    const known = this.of(key);
    const same = this.find(key, version.dot);
    const id = (known.at(-1)?.id ?? 0) + 1;
    // With plain vector clocks, a version's clock changes when it gains a sibling.
    const noted = same === null
      ? [...known, { ...version, id }]
      : known.map((each) => each === same ? { ...same, seen: version.seen } : each);
    const keys = new Map(this.#keys.value);
    keys.delete(key);
    keys.set(key, noted.slice(-VERSIONS_MAX));
    const [oldest] = keys.keys();
    if (keys.size > KEYS_MAX && oldest !== undefined) keys.delete(oldest);
    this.#keys.value = keys;
    return same?.id ?? id;
  }
}

/**
 * Returns everything that a reader of these versions has seen: the versions, and what their writers
 * had seen.
 */
export function seenWith(
  versions: readonly { readonly dot: Dot; readonly seen: SeenVersions }[],
): SeenVersions {
  return {
    clock: versions.flatMap(({ seen }) => seen.clock),
    dots: versions.flatMap(({ dot, seen }) => [dot, ...seen.dots ?? []]),
  };
}

/**
 * Returns the dot of the one version that is in `after` but not in `before`, or null if there are
 * several or none.
 */
function newIn(after: SeenVersions, before: SeenVersions): Dot | null {
  const found = [...after.dots ?? [], ...after.clock]
    .map(([actor, counter]): Dot => [actor, counter])
    .filter((dot) => !covers(before, dot));
  return found.length === 1 ? found[0] as Dot : null;
}
