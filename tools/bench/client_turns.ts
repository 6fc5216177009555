/**
 * The part of the benchmark `client.ts` that runs in Node.js. Its argument is JSON that names one
 * or two builds of the client library, each with the URLs of its nodes.
 */
import http from "node:http";
import process from "node:process";
import { formatQuartiles, quartilesOf } from "../../cli/bench/quartiles.ts";
import type { DynamoClient } from "../../lib/client/client.ts";

type Call = (key: string) => Promise<{ readonly outcome: string }>;
type Caller = Record<"put" | "get", Call>;

interface Side {
  readonly library: string;
  readonly nodes: readonly string[];
}

const VALUE = "v".repeat(100);
const KEYS = 2_000;
const WARM_UP = 60_000;
const ROUNDS = 9;
let written = KEYS;

async function libraryCaller({ library, nodes }: Side, multiplex: boolean): Promise<Caller> {
  const client: DynamoClient = new (await import(library)).DynamoClient({ nodes, multiplex });
  return { put: (key) => client.put(key, VALUE), get: (key) => client.get(key) };
}

/**
 * Returns the cheapest possible client, as a baseline: plain `node:http`, with no timeout, which
 * discards the body of each response.
 */
function plainCaller({ nodes }: Side): Caller {
  const agent = new http.Agent({ keepAlive: true });
  const ports = nodes.map((url) => new URL(url).port);
  let turn = 0;
  const call = (method: string, body?: string): Call => (key) =>
    new Promise((resolve) => {
      const port = ports[turn++ % ports.length];
      http.request({ host: "127.0.0.1", port, method, path: `/kv/${key}`, agent }, (answer) => {
        const outcome = answer.statusCode === 200 ? "ok" : "failed";
        answer.resume().on("end", () => resolve({ outcome }));
      }).end(body);
    });
  return { put: call("PUT", VALUE), get: call("GET") };
}

async function measure(
  caller: Caller,
  operation: keyof Caller,
  concurrency: number,
  count: number,
): Promise<{ rate: number; cpu: number }> {
  const startedMs = performance.now();
  const usage = process.cpuUsage();
  await Promise.all(Array.from({ length: concurrency }, async () => {
    while (count-- > 0) {
      // Each put writes a new key, and gets read the keys that were written first.
      const index = operation === "put" ? written++ : count % KEYS;
      const result = await caller[operation](`k${index}`);
      if (result.outcome !== "ok") throw new Error(JSON.stringify(result));
    }
  }));
  const { user, system } = process.cpuUsage(usage);
  return { rate: 1 / (performance.now() - startedMs), cpu: user + system };
}

async function compare(
  name: string,
  pair: readonly [Caller, Caller],
  concurrency: number,
  figure: "rate" | "cpu",
): Promise<void> {
  const count = concurrency === 1 ? 300 : 4_000;
  for (const operation of ["put", "get"] as const) {
    const ratios: number[] = [];
    // The first three rounds warm the client up, and are not measured.
    for (let round = -3; round < ROUNDS; round++) {
      const first = await measure(pair[0], operation, concurrency, count);
      const second = await measure(pair[1], operation, concurrency, count);
      if (round >= 0) ratios.push(first[figure] / second[figure]);
    }
    console.log(
      `${name}, ${operation}, ${concurrency} at a time: ${formatQuartiles(quartilesOf(ratios))}`,
    );
  }
}

const [ours, theirs = ours]: [Side, Side?] = JSON.parse(process.argv[2] as string);
const batches = await libraryCaller(ours, true);
const other = await libraryCaller(theirs, false);
// Each cluster gets the keys once, because a second put would give every key a sibling.
for (const caller of ours === theirs ? [batches] : [batches, other]) {
  for (let i = 0; i < KEYS; i++) await caller.put(`k${i}`);
}
for (const caller of [batches, other]) await measure(caller, "put", 64, WARM_UP);
await compare("operations a second, multiplex over single calls", [batches, other], 64, "rate");
await compare("operations a second, multiplex over single calls", [batches, other], 1, "rate");
// This comparison comes last, because it warms up only the nodes of this checkout.
await compare(
  "CPU time, single calls over node:http",
  [await libraryCaller(ours, false), plainCaller(ours)],
  64,
  "cpu",
);
