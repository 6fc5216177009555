/** The figures of a run of a scenario: what its clients saw, by kind of operation. */
import { Causality, writesByKey } from "../../simulation/checkers/causality.ts";
import { checkReads } from "../../simulation/checkers/quorum_reads.ts";
import type { ScenarioOutcome } from "../engines/live_scenario.ts";
import { rounded, type Row } from "../experiment.ts";
import { Tally } from "../workload/tally.ts";

const PERCENT = [0, 100] as const;

/** What can be plotted and bounded. */
export const FIGURES = {
  served: { title: "Operations served", label: "% served", domain: PERCENT },
  mean: { title: "Mean latency", label: "mean, ms", domain: null },
  p50: { title: "Median latency", label: "median, ms", domain: null },
  p99: { title: "Latency of the slowest 1%", label: "99th percentile, ms", domain: null },
  p999: { title: "Latency of the slowest 0.1%", label: "99.9th percentile, ms", domain: null },
  stale: { title: "Stale reads", label: "% of gets stale", domain: PERCENT },
  lost: { title: "Acknowledged writes lost", label: "% of puts lost", domain: PERCENT },
  operations: { title: "Operations", label: "operations", domain: null },
} as const;
export type Figure = keyof typeof FIGURES;

export const FIGURE_ABOUTS: Readonly<Record<Figure, string>> = {
  served: "% of the operations that succeeded",
  mean: "mean latency of these, ms",
  p50: "median, ms",
  p99: "99th percentile, ms",
  p999: "99.9th percentile, ms",
  stale: "% of successful gets that missed a write acknowledged before they began",
  lost: "% of the copies of acknowledged puts that are missing after the faults have healed",
  operations: "number of operations",
};

const KINDS = ["get", "put", "delete"] as const;
const US_PER_MS = 1_000;

/** Collects the runs of one point. */
export class Figures {
  private readonly tallies = new Map(KINDS.map((kind) => [kind, new Tally()]));
  private reads = 0;
  private staleReads = 0;
  private copies = 0;
  private copiesLost = 0;

  add({ history, checks }: ScenarioOutcome): void {
    // An operation that failed over counts once, from its first attempt to the end of its last.
    const repeated = new Set(history.operations.map(({ repeats }) => repeats));
    for (const operation of history.operations) {
      const { id, kind, outcome, healing, endedAt } = operation;
      if (healing || kind === "list" || repeated.has(id)) continue;
      const { startedAt } = history.attemptsOf(operation).at(-1) ?? operation;
      const ended = outcome === "pending" ? "indeterminate" : outcome;
      this.tallies.get(kind)?.count(ended, (endedAt - startedAt) / US_PER_MS);
    }
    const causality = new Causality(history);
    const reads = Map.groupBy(
      history.operations.filter((each) =>
        each.kind === "get" && each.outcome === "ok" && !each.healing
      ),
      ({ key }) => key,
    );
    for (const [key, { puts, deletes }] of writesByKey(history)) {
      const ofKey = reads.get(key) ?? [];
      const acknowledged = [...puts, ...deletes].filter(({ outcome }) => outcome === "ok");
      this.staleReads += checkReads(ofKey, acknowledged, deletes, causality).length;
    }
    this.reads += [...reads.values()].reduce((sum, each) => sum + each.length, 0);
    const lost = checks.find(({ name }) => name === "no-lost-write");
    this.copies += lost?.examined ?? 0;
    this.copiesLost += lost?.found ?? 0;
  }

  /** A row for each kind of operation that the clients used. */
  rows(point: Row): Row[] {
    return KINDS.flatMap((operation): Row[] => {
      const tally = this.tallies.get(operation) as Tally;
      if (tally.attempted === 0) return [];
      const { meanMs, p50Ms, p99Ms, p999Ms } = tally.latency.summary();
      return [{
        ...point,
        operation,
        operations: tally.attempted,
        served: rounded(100 * tally.ok / tally.attempted),
        mean: rounded(meanMs),
        p50: rounded(p50Ms),
        p99: rounded(p99Ms),
        p999: rounded(p999Ms),
        stale: operation === "get" ? rounded(100 * this.staleReads / this.reads) : null,
        lost: operation === "put" ? rounded(100 * this.copiesLost / this.copies) : null,
      }];
    });
  }
}
