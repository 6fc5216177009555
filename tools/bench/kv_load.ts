/**
 * Measures `kv load` beside plain puts of the same values, which the client library sends in
 * batches for as many callers. The two take turns, each on three new nodes with N = 3. The load
 * runs twice, and its second run replaces every value. Values have 100 bytes. Linux only.
 *
 *     deno run -A tools/bench/kv_load.ts [--rows 100000] [--rounds 5]
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { formatQuartiles, quartilesOf } from "../../cli/bench/quartiles.ts";
import { RUNNING_MAX } from "../../cli/kv/bulk.ts";
import { launchCluster } from "../../cluster/launcher/launcher.ts";
import { formatBytes, formatCount } from "../../lib/text/format.ts";
import { tableLines } from "../../lib/text/table.ts";
import { DynamoClient, orThrow } from "../../nodes/client/mod.ts";
import { countOf } from "./checkouts.ts";
import { type MeasuredRun, measuredRun } from "./measured_run.ts";

const KV = fileURLToPath(new URL("../../cli/kv.ts", import.meta.url));
const PLAIN = "plain puts";
const TURNS = [[PLAIN], ["first load", "second load"]];
const TEXT = "x".repeat(74);

const idOf = (row: number): string => `${row}`.padStart(7, "0");

async function putPlainly(nodes: readonly string[], rows: number): Promise<void> {
  const client = new DynamoClient({ nodes, multiplex: true });
  let next = 0;
  await Promise.all(Array.from({ length: RUNNING_MAX }, async () => {
    while (next < rows) {
      const id = idOf(next++);
      orThrow(await client.put(id, { json: { id, text: TEXT } }));
    }
  }));
}

async function measure(names: readonly string[], rows: number): Promise<[string, MeasuredRun][]> {
  const cluster = await launchCluster({ port: 0, nodes: 3 });
  try {
    const urls = cluster.nodes.map(({ url }) => url).join();
    const file = `${cluster.dataDir}/rows.csv`;
    const lines = Array.from({ length: rows }, (_, row) => `${idOf(row)},${TEXT}\n`);
    await Deno.writeTextFile(file, `id,text\n${lines.join("")}`);
    const runs: [string, MeasuredRun][] = [];
    for (const name of names) {
      const run = await measuredRun(
        name === PLAIN
          ? [import.meta.url, "--rows", `${rows}`, "--put-to", urls]
          : [KV, "load", file, "--key", "id", "--url", urls, "--json"],
      );
      if (name !== PLAIN) assert.equal(JSON.parse(run.stdout).ok, rows);
      runs.push([name, run]);
    }
    return runs;
  } finally {
    await cluster.close();
  }
}

async function compare(rows: number, roundCount: number): Promise<void> {
  const rounds: Map<string, MeasuredRun>[] = [];
  while (rounds.length < roundCount) {
    const runs: [string, MeasuredRun][] = [];
    for (const names of rounds.length % 2 === 0 ? TURNS : TURNS.toReversed()) {
      runs.push(...await measure(names, rows));
    }
    rounds.push(new Map(runs));
  }
  const table = TURNS.flat().map((name) => {
    const over = (figureOf: (run: MeasuredRun, plain: MeasuredRun) => number) =>
      quartilesOf(
        rounds.map((runs) =>
          figureOf(runs.get(name) as MeasuredRun, runs.get(PLAIN) as MeasuredRun)
        ),
      );
    return [
      name,
      formatCount(over(({ seconds }) => rows / seconds)?.middle ?? NaN),
      formatQuartiles(over(({ seconds }, plain) => plain.seconds / seconds)),
      formatBytes(over(({ peakBytes }) => peakBytes)?.middle ?? NaN),
    ];
  });
  const header = ["", "keys per second", "rate over plain puts", "peak memory"];
  console.log(tableLines([header, ...table], (column) => column > 0).join("\n"));
}

const { values } = parseArgs({
  options: {
    rows: { type: "string", default: "100000" },
    rounds: { type: "string", default: "5" },
    // The plain puts run in a process of their own, which is this program with the nodes' URLs.
    "put-to": { type: "string" },
  },
});
const rows = countOf("rows", values.rows);
if (values["put-to"] === undefined) await compare(rows, countOf("rounds", values.rounds));
else await putPlainly(values["put-to"].split(","), rows);
