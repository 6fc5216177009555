/** The results of the benchmark as tables for a terminal. */
import { formatCount } from "../../lib/text/format.ts";
import { tableLines } from "../../lib/text/table.ts";
import type { Comparison, Ratio, Ratios } from "./comparison.ts";
import type { ModelRow } from "./models.ts";
import type { ProfileLine, ProfileSummary } from "./profiles.ts";
import { formatQuartiles } from "./quartiles.ts";
import type { BenchRow } from "./rounds.ts";
import type { SimulationRow } from "./simulation.ts";
import type { Sweep, SweepPoint } from "./sweep.ts";

const PROFILE_LINES = 25;

const ms = (value: number | null) => value?.toFixed(2) ?? "-";
const percent = (share: number) => `${Math.round(100 * share)}%`;
const megabytes = (bytes: number) => `${Math.round(bytes / 1_048_576)}`;

function table(header: readonly string[], rows: readonly (readonly string[])[]): string {
  return tableLines([header, ...rows], (column) => column > 0).join("\n");
}

export function storeTable(rows: readonly BenchRow[]): string {
  const header = ["system", "op", "bytes", "clients", "ops/s", "p50 ms", "p99 ms", "p99.9 ms"];
  return table(
    [
      ...header,
      "failed",
      "batch",
      "CPU ms/op",
      "CPU of each node",
      "on main thread",
      "MB of each node",
      "of the load",
      "others",
    ],
    rows.map((row) => [
      row.system,
      row.operation,
      formatCount(row.valueBytes),
      `${row.clients}`,
      formatCount(row.opsPerSecond),
      ms(row.p50Ms),
      ms(row.p99Ms),
      ms(row.p999Ms),
      `${row.failed}`,
      row.callsPerBatch.toFixed(1),
      ms(row.cpuMsPerOperation),
      row.nodeCpu?.map(percent).join(" ") ?? "-",
      row.nodeMainThreadShare?.map(percent).join(" ") ?? "-",
      row.nodeMemoryBytes?.map(megabytes).join(" ") ?? "-",
      row.nodeCpu === null ? "-" : percent(row.generatorCpu),
      row.othersCpu === null ? "-" : percent(row.othersCpu),
    ]),
  );
}

/** Returns a table for each pair of systems that has ratios. */
export function ratioTables({ ratios, multiplexRatios }: Ratios): string[] {
  const pairs: [title: string, ratios: readonly Ratio[]][] = [
    ["single requests over etcd's single calls", ratios],
    ["batches over etcd's transactions", multiplexRatios?.etcd ?? []],
    ["batches over single requests", multiplexRatios?.dynamo ?? []],
  ];
  return pairs.filter(([, rows]) => rows.length > 0).map(([title, rows]) =>
    table(
      [title, "bytes", "clients", "ops/s", "CPU of an op"],
      rows.map((row) => [
        row.operation,
        formatCount(row.valueBytes),
        `${row.clients}`,
        formatQuartiles(row.rounds),
        formatQuartiles(row.cpuMsPerOperation),
      ]),
    )
  );
}

export function sweepTables({ sizes, clients, nodeDown }: Sweep): string {
  const header = ["bytes", "clients", "ops/s", "p99 ms", "CPU ms/op", "failed", "of implied", ""];
  const curve = (title: string, points: readonly SweepPoint[]) =>
    table(
      [title, ...header],
      points.map((point) => [
        point.operation,
        formatCount(point.valueBytes),
        `${point.clients}`,
        formatCount(point.opsPerSecond),
        ms(point.p99Ms),
        ms(point.cpuMsPerOperation),
        `${point.failed}`,
        formatQuartiles(point.ofImplied),
        point.isStep ? "STEP" : "",
      ]),
    );
  const all = [...sizes, ...clients, ...nodeDown];
  const steps = all.filter(({ isStep }) => isStep).length;
  const failed = all.reduce((sum, point) => sum + point.failed, 0);
  return [
    curve("by size", sizes),
    curve("by clients", clients),
    curve("a node down", nodeDown),
    `Steps: ${steps}. Failed operations: ${formatCount(failed)}. "of implied" is the throughput ` +
    `divided by the least that a point's neighbours imply.`,
  ].join("\n\n");
}

export function comparisonTable(rows: readonly Comparison[]): string {
  return table(
    ["times the earlier run", "op", "bytes", "clients", "ops/s", "CPU of an op"],
    rows.map((row) => [
      row.system,
      row.operation,
      formatCount(row.valueBytes),
      `${row.clients}`,
      formatQuartiles(row.opsPerSecond),
      formatQuartiles(row.cpuMsPerOperation),
    ]),
  );
}

export function profileTables({ functions, files }: ProfileSummary): string {
  const lines = (title: string, all: readonly ProfileLine[]) =>
    table(
      [title, "ms", "share"],
      all.slice(0, PROFILE_LINES).map(({ name, selfMs, share }) => [
        name,
        formatCount(selfMs),
        `${(100 * share).toFixed(1)}%`,
      ]),
    );
  return `${lines("JavaScript by function", functions)}\n\n${lines("by file", files)}`;
}

export function modelTable(rows: readonly ModelRow[]): string {
  return table(
    ["WARS, N=3, one core", "trials/s", "trials/s of CPU"],
    rows.map((row) => [
      row.legs,
      formatCount(row.trialsPerSecond),
      formatCount(row.trialsPerCpuSecond),
    ]),
  );
}

export function simulationTable(rows: readonly SimulationRow[]): string {
  const header = [
    "simulator, one core",
    "operations",
    "events",
    "events/s",
    "events/s of CPU",
    "s",
  ];
  return table(
    [...header, "heap bytes an operation"],
    rows.map((row) => [
      row.name,
      formatCount(row.operations),
      formatCount(row.events),
      formatCount(row.eventsPerSecond),
      formatCount(row.eventsPerCpuSecond),
      (row.elapsedMs / 1_000).toFixed(2),
      formatCount(row.heapBytesPerOperation),
    ]),
  );
}
