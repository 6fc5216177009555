/**
 * `bench --scale`: measures how the cost of an operation grows with the number of keys and the
 * number of nodes.
 */
import type { Row } from "../../lib/experiments/experiment.ts";
import { paddedCells } from "../../lib/text/table.ts";
import { usageOf } from "./process_usage.ts";
import { type BenchOptions, type BenchRow, runRounds } from "./rounds.ts";
import { type BenchedSystem, startDynamo } from "./systems.ts";

interface ScaleOptions {
  /** The numbers of stored keys to compare. Each gets a cluster of its own. */
  readonly keys: readonly number[];
  /** The cluster sizes to compare, in node processes. */
  readonly nodes: readonly number[];
  /** Duration of each load in a round, ms. */
  readonly durationMs: number;
  readonly rounds: number;
  /** The number of warm-up operations on each cluster before the first round. */
  readonly warmUp: number;
  /** Called with the full rows of each measurement, which include the reasons for failures. */
  readonly onRows: (rows: readonly BenchRow[]) => void;
}

export interface ScaleRows {
  readonly keys: readonly Row[];
  readonly nodes: readonly Row[];
}

const CLIENTS = 64;
const CLIENTS_PER_NODE = 20;
/**
 * Up to this cluster size, every node gets the same load. Larger clusters get a light load: their
 * nodes compete for the cores and never warm up, and the requests of many clients would time out.
 */
const EQUAL_LOAD_NODES_MAX = 10;
const LARGE_CLUSTER = { clients: 10, warmUpMax: 20_000 };
const KEYS = 2_000;
/** Idle nodes are observed for this many times the duration of one load. */
const IDLE_DURATIONS = 5;
const QUORUM = { r: 2, w: 2, situation: "calm" } as const;

export async function measureScale(
  options: ScaleOptions,
  onStep: (text: string) => void,
): Promise<ScaleRows> {
  const keys = await rowsByKeys(options, onStep);
  const nodes: Row[] = [];
  for (const count of options.nodes) nodes.push(...await rowsOfNodes(count, options, onStep));
  return { keys, nodes };
}

/**
 * Measures one cluster for each number of keys. The clusters take turns in each round, because the
 * machine's speed drifts by more than the clusters differ.
 */
async function rowsByKeys(options: ScaleOptions, onStep: (text: string) => void): Promise<Row[]> {
  await using running = new AsyncDisposableStack();
  const systems = [];
  for (const keys of new Set(options.keys)) {
    const system = running.adopt(await startDynamo(QUORUM), (system) => system.close());
    systems.push({ ...system, name: `${keys} keys`, keys });
  }
  const rows = await runRounds(systems, loadOf(options), onStep);
  options.onRows(rows);
  return systems.flatMap(({ name, keys }) =>
    rows.filter(({ system }) => system === name).map((row) => ({
      keys,
      operation: row.operation,
      opsPerSecond: Math.round(row.opsPerSecond),
      failed: row.failed,
      cpuMsPerOperation: rounded(row.cpuMsPerOperation),
      megabytesPerNode: megabytesOf(row.nodeMemoryBytes),
    }))
  );
}

async function rowsOfNodes(
  nodes: number,
  options: ScaleOptions,
  onStep: (text: string) => void,
): Promise<Row[]> {
  onStep(`starting ${nodes} nodes`);
  const startedMs = performance.now();
  const system = await startDynamo({ ...QUORUM, nodes });
  try {
    const startSeconds = rounded((performance.now() - startedMs) / 1_000);
    onStep(`${nodes} idle nodes`);
    const idle = await idleUsage(system, IDLE_DURATIONS * options.durationMs);
    const rows = await runRounds([{ ...system, name: `${nodes} nodes` }], {
      ...loadOf(options),
      ...loadOfNodes(nodes, options.warmUp),
    }, onStep);
    options.onRows(rows);
    return rows.map((row) => ({
      nodes,
      clients: row.clients,
      operation: row.operation,
      failed: row.failed,
      cpuMsPerOperation: rounded(row.cpuMsPerOperation),
      startSeconds,
      idleCores: idle.cores,
      idleMegabytesPerNode: idle.megabytes,
    }));
  } finally {
    await system.close();
  }
}

/**
 * Returns the load for a cluster of this size. Up to `EQUAL_LOAD_NODES_MAX` nodes, clients and
 * warm-up grow with the size, so that each node gets as much warm-up as in a cluster of three.
 */
function loadOfNodes(nodes: number, warmUp: number): Partial<BenchOptions> {
  if (nodes <= EQUAL_LOAD_NODES_MAX) {
    return { clients: [CLIENTS_PER_NODE * nodes], warmUp: Math.round(warmUp * nodes / 3) };
  }
  const { clients, warmUpMax } = LARGE_CLUSTER;
  return { clients: [clients], fillClients: clients, warmUp: Math.min(warmUp, warmUpMax) };
}

function loadOf({ rounds, durationMs, warmUp }: ScaleOptions): BenchOptions {
  return {
    operations: ["put", "get"],
    clients: [CLIENTS],
    valueBytes: [100],
    durationMs,
    rounds,
    keys: KEYS,
    warmUp,
    workers: 1,
  };
}

async function idleUsage({ pids }: BenchedSystem, idleMs: number) {
  // Each process has its own clock here, because on a busy machine it takes seconds to read the
  // usage of a hundred processes.
  const usages = await Promise.all(pids.map(async (pid) => {
    const startedMs = performance.now();
    const before = await usageOf(pid);
    await new Promise((resolve) => setTimeout(resolve, idleMs));
    const after = await usageOf(pid);
    const cpuMs = (after?.cpuMs ?? NaN) - (before?.cpuMs ?? NaN);
    return { cores: cpuMs / (performance.now() - startedMs), bytes: after?.residentBytes ?? NaN };
  }));
  return {
    cores: rounded(usages.reduce((sum, { cores }) => sum + cores, 0)),
    megabytes: megabytesOf(usages.map(({ bytes }) => bytes)),
  };
}

/** Returns the memory of the node that uses the most, in mebibytes. */
function megabytesOf(bytes: readonly number[] | null): number | null {
  return bytes === null ? null : Math.round(Math.max(...bytes) / 1_048_576);
}

/** Rounds to three significant digits. Returns null for a figure that could not be measured. */
function rounded(value: number | null): number | null {
  return value === null || Number.isNaN(value) ? null : Number(value.toPrecision(3));
}

const TITLES: Readonly<Record<string, string>> = {
  opsPerSecond: "operations/s",
  cpuMsPerOperation: "ms of CPU time",
  megabytesPerNode: "MB a node",
  startSeconds: "s to start",
  idleCores: "cores when idle",
  idleMegabytesPerNode: "MB a node when idle",
};

/** Formats the rows as a Markdown table, padded as `deno fmt` would pad it. */
export function markdownTable(rows: readonly Row[]): string {
  const columns = Object.keys(rows[0] ?? {});
  const [header = [], ...body] = paddedCells([
    columns.map((column) => TITLES[column] ?? column),
    ...rows.map((row) => columns.map((column) => row[column]?.toLocaleString("en") ?? "-")),
  ]);
  const rule = header.map((title) => "-".repeat(title.length));
  return [header, rule, ...body].map((cells) => `| ${cells.join(" | ")} |`).join("\n");
}
