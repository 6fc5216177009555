/** A latency for each pair of zones, as between the regions of a cloud. */
import { type Distribution, parseDistribution } from "./latency.ts";

/** One-way latency specs, by the sender's zone and then the receiver's. */
export type ZoneSpecs = Readonly<Record<string, Readonly<Record<string, string>>>>;

export class ZoneLatency {
  private readonly bySender = new Map<string | undefined, Map<string | undefined, Distribution>>();

  /** Parses the spec of each pair of zones. Throws `SpecError` if one is invalid. */
  constructor(specs: ZoneSpecs = {}) {
    for (const [from, row] of Object.entries(specs)) {
      const parsed = Object.entries(row).map(([to, spec]) =>
        [to, parseDistribution(spec)] as const
      );
      this.bySender.set(from, new Map(parsed));
    }
  }

  /**
   * Returns the latency from one zone to another, or undefined if the pair has none. A spec for one
   * direction also applies to the other, unless that has its own.
   */
  between(from: string | undefined, to: string | undefined): Distribution | undefined {
    return this.bySender.get(from)?.get(to) ?? this.bySender.get(to)?.get(from);
  }

  /** The highest mean latency of any pair of zones, in ms; 0 if no pair is given. */
  get farthestMs(): number {
    return Math.max(0, ...this.all.map((each) => each.mean()));
  }

  get all(): Distribution[] {
    return [...this.bySender.values()].flatMap((row) => [...row.values()]);
  }
}
