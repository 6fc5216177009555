/**
 * The ring as a client sees it. The answer to `GET /ring` is loaded into the same `Ring` class that
 * the nodes use, so the client and the nodes place keys in the same way.
 */
import { Ring } from "../dynamo/ring/ring.ts";
import type { RingState } from "../dynamo/ring/ring_state.ts";

export class RingView {
  private constructor(
    /** The `ringVersion` that the node reported. It changes whenever the owners of keys change. */
    readonly version: string,
    private readonly ring: Ring,
    private readonly urls: ReadonlyMap<string, string>,
  ) {}

  /** Reads the answer to `GET /ring`. Throws {@link TypeError} if it is malformed. */
  static from(body: unknown): RingView {
    const { ringVersion, n, partitioning, partitions, tokens, members, segments, zoneRule } =
      (body ?? {}) as Record<string, unknown>;
    if (!Array.isArray(tokens) || tokens.length === 0 || !Array.isArray(members)) {
      throw new TypeError("the answer of /ring has no tokens and members");
    }
    if (typeof n !== "number" || !Number.isInteger(n) || n < 1) {
      throw new TypeError(`the answer of /ring has no N: it is ${String(n)}`);
    }
    const urls = new Map<string, string>();
    for (const member of members as { id?: unknown; url?: unknown }[]) {
      if (typeof member.id !== "string" || typeof member.url !== "string") {
        throw new TypeError("the answer of /ring has a member without id and url");
      }
      urls.set(member.id, member.url.replace(/\/+$/, ""));
    }
    // A node omits `segments` while every range has the owners that the tokens assign to it.
    const held = segments === undefined ? {} : { segments };
    const state = { partitioning, partitions, tokens, members, zoneRule, ...held } as RingState;
    return new RingView(String(ringVersion), new Ring(state, n), urls);
  }

  /** The URLs of all members of the ring. */
  get nodes(): readonly string[] {
    return [...this.urls.values()];
  }

  /** Returns the URLs of a key's owners, and those of all other nodes, each in preference order. */
  preferenceOf(key: string): { primaries: readonly string[]; others: readonly string[] } {
    const range = this.ring.rangeOfKey(key);
    const primaries = this.ring.primaries(range);
    const others = this.ring.preferenceList(range).slice(primaries.length);
    return { primaries: this.urlsOf(primaries), others: this.urlsOf(others) };
  }

  /**
   * Maps ids to URLs. A removed owner stays in the ring until its data has moved, and is skipped.
   */
  private urlsOf(ids: readonly string[]): string[] {
    return ids.flatMap((id) => this.urls.get(id) ?? []);
  }
}
