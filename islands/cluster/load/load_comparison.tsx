/** Two loads side by side: what each measured, then its figures. */
import { numberColumn, TableHead } from "../../../components/table.tsx";
import type { LoadFindings } from "../../../lib/experiments/load/load_run.ts";
import { describeQuorums } from "../../../lib/experiments/load/loaded_cluster.ts";
import type { LoadRunView } from "../../../contract/api.ts";
import { formatCount, formatMs, formatShare, plural } from "../../../lib/text/format.ts";

interface ComparisonProps {
  readonly run: LoadRunView;
  readonly compared: LoadRunView;
}

interface Figure {
  readonly name: string;
  readonly of: (findings: LoadFindings) => number | null;
  readonly text: (value: number) => string;
}

const COMMON: readonly Figure[] = [
  { name: "successful requests a second", of: ({ all }) => all.opsPerSecond, text: formatCount },
  {
    name: "errors",
    of: ({ all }) => all.attempted === 0 ? null : 1 - all.ok / all.attempted,
    text: formatShare,
  },
];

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

/** Those at the start, then those during the load. */
function faultsOf({ cluster: { loss, faults }, moments }: LoadRunView): string {
  const lost = loss === 0 ? [] : [`${formatShare(loss)} of the messages are lost`];
  return [...lost, ...faults, ...moments.map(({ label }) => label)].join("; ") || "none";
}

function figuresOf(findings: readonly (LoadFindings | null)[]): Figure[] {
  const operations = new Set(
    findings.flatMap((each) => each?.operations.map(({ operation }) => operation) ?? []),
  );
  return [
    ...COMMON,
    ...[...operations].flatMap((operation) =>
      LATENCIES.map((
        [name, field],
      ): Figure => ({
        name: `${operation}, ${name}`,
        of: (findings) =>
          findings.operations.find((each) => each.operation === operation)?.[field] ?? null,
        text: formatMs,
      }))
    ),
  ];
}

export function LoadComparison({ run, compared }: ComparisonProps) {
  const both = [run.findings, compared.findings] as const;
  const heads = [run.name, compared.name, "ratio"].map((title) => numberColumn(title));
  return (
    <div class="table-scroll" tabIndex={0} role="region" aria-label="Comparison">
      <table class="load-comparison">
        <TableHead columns={[null, ...heads]} />
        <tbody class="load-settings">
          {SETTINGS.map(([name, of]) => (
            <tr key={name}>
              <th scope="row">{name}</th>
              <td class="number">{of(run)}</td>
              <td class="number">{of(compared)}</td>
              <td class="number">{of(run) === of(compared) ? "same" : <strong>differs</strong>}</td>
            </tr>
          ))}
        </tbody>
        <tbody>
          {figuresOf(both).map(({ name, of, text }) => {
            const [mine = null, other = null] = both.map((each) => each === null ? null : of(each));
            return (
              <tr key={name}>
                <th scope="row">{name}</th>
                {[mine, other].map((value, i) => (
                  <td key={i} class="number">{value === null ? "–" : text(value)}</td>
                ))}
                <td class="number">{ratio(mine, other)}</td>
              </tr>
            );
          })}
        </tbody>
      </table>
    </div>
  );
}

/** "1.52×": how many times as high the first is. */
function ratio(mine: number | null, other: number | null): string {
  if (mine === null || other === null || other === 0) return "–";
  return `${(mine / other).toFixed(2)}×`;
}
