/**
 * Builds the tables of load runs: their settings, and the figures of two runs with their ratios.
 */
import type { LoadRunView } from "../../../contract/api.ts";
import type { Cell } from "../../../lib/experiments/experiment.ts";
import { errorPercent, type LoadTable, rounded } from "../../../lib/load/answer.ts";
import { describeQuorums } from "../../../lib/load/loaded_cluster.ts";
import type { LoadFindings } from "../../../lib/load/load_run.ts";
import { formatCount, formatShare, plural } from "../../../lib/text/format.ts";

export type MeasuredLoad = LoadRunView & { readonly findings: LoadFindings };

export function isMeasured(run: LoadRunView | null): run is MeasuredLoad {
  return run !== null && run.findings !== null;
}

const LATENCIES = [
  ["mean", "meanMs"],
  ["median", "p50Ms"],
  ["99th percentile", "p99Ms"],
  ["99.9th percentile", "p999Ms"],
] as const;

const SETTINGS: readonly (readonly [name: string, of: (run: LoadRunView) => string])[] = [
  ["cluster", ({ cluster }) => cluster.id],
  ["nodes and quorums", ({ cluster }) => describeQuorums(cluster)],
  ["injected latency, ms", ({ cluster }) => cluster.latency?.replaceAll(";", "; ") ?? "none"],
  ["faults", faultsOf],
  ["workload", ({ plan }) => `${plan.workload}, ${formatCount(plan.keyCount)} keys, ${plan.keys}`],
  [
    "requests",
    ({ plan: { ratePerSecond, concurrency, valueBytes, to } }) =>
      (ratePerSecond === undefined
        ? plural(concurrency, "client")
        : `${formatCount(ratePerSecond)} a second`) +
      `, ${plural(valueBytes, "byte")}, to ${to === "any" ? "any node" : to}`,
  ],
];

/**
 * Lists a run's faults in words: first those active at its start, then the events during the run.
 */
function faultsOf({ cluster: { loss, faults }, moments }: LoadRunView): string {
  const lost = loss === 0 ? [] : [`${formatShare(loss)} of the messages are lost`];
  return [...lost, ...faults, ...moments.map(({ label }) => label)].join("; ") || "none";
}

export function settingsTable(runs: readonly LoadRunView[]): LoadTable {
  return {
    columns: ["setting", ...runs.map(({ name }) => name)],
    rows: SETTINGS.map(([name, of]) => [name, ...runs.map(of)]),
  };
}

export function ratioTable(run: MeasuredLoad, compared: MeasuredLoad): LoadTable {
  const row = (name: string, of: (findings: LoadFindings) => number | null): Cell[] => {
    const mine = of(run.findings);
    const other = of(compared.findings);
    return [name, rounded(mine), rounded(other), ratio(mine, other)];
  };
  const both = [...run.findings.operations, ...compared.findings.operations];
  const latencies = [...new Set(both.map(({ operation }) => operation))].flatMap((kind) =>
    LATENCIES.map(([name, field]) =>
      row(
        `${kind}, ${name}, ms`,
        ({ operations }) => operations.find(({ operation }) => operation === kind)?.[field] ?? null,
      )
    )
  );
  return {
    columns: ["figure", run.name, compared.name, "ratio"],
    rows: [
      row("successful a second", ({ all }) => all.opsPerSecond),
      row("errors, %", ({ all }) => errorPercent(all)),
      row("99th percentile, ms", ({ all }) => all.p99Ms),
      ...latencies,
    ],
  };
}

/**
 * Compares two runs' throughput and p99 latency in a sentence. Returns null if either run had no
 * success.
 */
export function ratioAnswer(run: MeasuredLoad, compared: MeasuredLoad): string | null {
  const rate = ratio(run.findings.all.opsPerSecond, compared.findings.all.opsPerSecond);
  const tail = ratio(run.findings.all.p99Ms, compared.findings.all.p99Ms);
  if (rate === null || tail === null) return null;
  return `Compared with “${compared.name}”, this load had ${rate}× the successful requests a ` +
    `second and ${tail}× the 99th percentile latency.`;
}

function ratio(mine: number | null, other: number | null): number | null {
  return mine === null || other === null || other === 0 ? null : rounded(mine / other);
}
