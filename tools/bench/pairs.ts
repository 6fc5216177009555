/**
 * Compares the CPU time of the nodes of this checkout with those of another one, such as a clone
 * of an earlier commit, under the same load:
 *
 *     deno run -A --cached-only tools/bench/pairs.ts OTHER_CHECKOUT [--rounds 20] [--operations 1000]
 *         [--keys 100000]
 *
 * Both clusters run at the same time and take turns, so that whatever else the machine does affects
 * both. Each has three nodes with N=3 R=W=2, 64 clients and values of 100 bytes. With `--keys` that many
 * are written first, and gets read all of them; otherwise they read those of the last round.
 */
import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { parseArgs } from "node:util";
import { runBenchLoad } from "../../cli/bench/load.ts";
import { usageOf } from "../../cli/bench/process_usage.ts";
import { formatQuartiles, quartilesOf } from "../../cli/bench/quartiles.ts";

type Launcher = typeof import("../../cluster/launcher/launcher.ts");

interface Cluster {
  readonly checkout: string;
  readonly hosts: readonly string[];
  readonly pids: readonly number[];
  close(): Promise<void>;
}

/** The launcher's path differs between releases. */
const LAUNCHER_PATHS = ["cluster/launcher/launcher.ts", "nodes/cluster/launcher.ts"];
const CLIENTS = 64;
const VALUE_BYTES = 100;
const OPERATIONS = ["put", "get"] as const;

async function start(checkout: string): Promise<Cluster> {
  const launcher = LAUNCHER_PATHS.map((path) => resolve(checkout, path)).find(existsSync);
  if (launcher === undefined) throw new Error(`${checkout} is not a checkout: it has no launcher`);
  // A launcher cannot bundle its nodes with the imports of another checkout, and their source is slower.
  const program = pathToFileURL(resolve(launcher, "../node_program.ts"));
  const bundle = `await (await import(${JSON.stringify(program)})).nodeProgram()`;
  if (existsSync(program)) {
    await new Deno.Command(Deno.execPath(), { args: ["eval", bundle], cwd: checkout }).output();
  }
  const { launchCluster }: Launcher = await import(pathToFileURL(launcher).href);
  const cluster = await launchCluster({ nodes: 3, port: 0, config: { n: 3, r: 2, w: 2 } });
  return {
    checkout,
    hosts: cluster.nodes.map(({ url }) => new URL(url).host),
    pids: cluster.nodes.flatMap(({ pid }) => pid ?? []),
    close: () => cluster.close(),
  };
}

async function cpuMs({ pids }: Cluster): Promise<number> {
  const usages = await Promise.all(pids.map(usageOf));
  return usages.reduce((sum, usage) => sum + (usage?.cpuMs ?? NaN), 0);
}

/** The CPU time of all nodes for each operation, ms. Puts write new keys, gets read `keys`. */
async function measure(
  cluster: Cluster,
  operation: typeof OPERATIONS[number],
  prefix: string,
  count: number,
  keys = count,
): Promise<number> {
  const before = await cpuMs(cluster);
  const { failure } = await runBenchLoad({
    dialect: "dynamo",
    operation,
    hosts: cluster.hosts,
    clients: CLIENTS,
    prefix,
    keys,
    firstKey: 0,
    stride: 1,
    valueBytes: VALUE_BYTES,
    durationMs: 600_000,
    countMost: count,
    seed: `${Math.random()}`,
  });
  if (failure !== null) console.error(`${operation} failed in ${cluster.checkout}: ${failure}`);
  return (await cpuMs(cluster) - before) / count;
}

const sumOf = (values: readonly number[]) => values.reduce((sum, value) => sum + value, 0);

if (import.meta.main) {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      rounds: { type: "string", default: "20" },
      operations: { type: "string", default: "1000" },
      "warm-up": { type: "string", default: "20" },
      keys: { type: "string", default: "0" },
    },
  });
  const [other] = positionals;
  if (other === undefined) throw new Error("Name the directory of the other checkout");
  const count = Number(values.operations);
  const clusters: Cluster[] = [];
  try {
    for (const checkout of [".", other]) clusters.push(await start(checkout));
    const warmUp = Number(values["warm-up"]);
    const keys = Number(values.keys);
    if (keys > 0) { for (const cluster of clusters) await measure(cluster, "put", "first-", keys); }
    const spent = { put: [[], []] as number[][], get: [[], []] as number[][] };
    for (let round = 0; round < warmUp + Number(values.rounds); round++) {
      for (const operation of OPERATIONS) {
        // The one that begins changes, because the second may profit from the first.
        for (const index of round % 2 === 0 ? [0, 1] : [1, 0]) {
          const cluster = clusters[index] as Cluster;
          const ms = operation === "get" && keys > 0
            ? await measure(cluster, operation, "first-", count, keys)
            : await measure(cluster, operation, `round-${round}-`, count);
          if (round >= warmUp) spent[operation][index]?.push(ms);
        }
      }
    }
    for (const operation of OPERATIONS) {
      const [ours, theirs] = spent[operation] as [number[], number[]];
      const ratios = ours.map((ms, i) => ms / (theirs[i] as number));
      console.log(
        `${operation}: ${(sumOf(ours) / ours.length).toFixed(3)} ms of CPU time, the other ` +
          `${(sumOf(theirs) / theirs.length).toFixed(3)} ms; ratio ` +
          `${(sumOf(ours) / sumOf(theirs)).toFixed(2)}, of single rounds ` +
          formatQuartiles(quartilesOf(ratios)),
      );
    }
  } finally {
    await Promise.all(clusters.map((cluster) => cluster.close()));
  }
}
