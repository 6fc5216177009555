/** Makes a release write one small file of each kind that users keep or share. */
import { join } from "node:path";
import { brotliCompressSync, gzipSync } from "node:zlib";
import type { Checkout } from "../tests/released/checkout.ts";
import { until } from "../tests/support/until.ts";

const EXPERIMENT = "sibling-explosion";
const OWN_EXPERIMENT = {
  format: "dynamo-experiment",
  version: 1,
  name: "own",
  question: "What does a larger quorum cost?",
  cluster: { nodes: 3 },
  workload: { kind: "mix", operations: 500 },
  vary: { quorums: ["3/1/1", "3/2/2", "3/3/1", "3/1/3"] },
  plots: [{ y: "p99", x: "quorums", color: "operation", mark: "dot" }],
  checks: [{ figure: "lost", most: 0 }],
};

export const DEVELOPERS_LOCK = "--lock=tools/deno.lock";

/** Runs a program in the release's directory, and returns what it prints. */
export async function evaluate(checkout: Checkout, program: string): Promise<string> {
  const { code, out, err } = await checkout.deno(["eval", "--frozen", DEVELOPERS_LOCK, program]);
  if (code !== 0) throw new Error(`The release cannot run this program: ${program}\n${err}`);
  return out;
}

export async function recordFiles(checkout: Checkout, target: string): Promise<void> {
  const flags = "--ops 50 --latency 5 --faults all --save".split(" ");
  await checkout.run("cli/simulate.ts", [...flags, join(target, "scenario.json")]);
  await recordShards(checkout, target);
  await recordExperiments(checkout, target);
  await recordDashboard(checkout, target);
  const exercise = join(checkout.project, "static", "bugs", "zombie.json");
  await Deno.copyFile(exercise, join(target, "exercise.json"));
}

/**
 * Records two shards each of a fuzz run and of an experiment, without the files that are derived
 * from them.
 */
async function recordShards(checkout: Checkout, target: string): Promise<void> {
  for (const shard of ["shard1", "shard2"]) {
    const half = ["--shard", `${shard.at(-1)}/2`];
    await checkout.run("cli/fuzz.ts", ["--seeds", "2", ...half, "--out", join(target, "fuzz")]);
    const out = join(checkout.scratch, shard);
    const flags = ["--set", "writes=10", ...half, "--out", out];
    await checkout.run("cli/experiment.ts", ["run", EXPERIMENT, ...flags]);
    await Deno.mkdir(join(target, shard), { recursive: true });
    for (const file of ["points.jsonl", "result.json"]) {
      await Deno.copyFile(join(out, file), join(target, shard, file));
    }
  }
}

/** Records the points and the result of every experiment in the catalogue. This takes minutes. */
async function recordExperiments(checkout: Checkout, target: string): Promise<void> {
  const out = join(checkout.scratch, "all");
  await checkout.run("cli/experiment.ts", ["run", "--all", "--out", out]);
  const folders = [...Deno.readDirSync(out)].filter(({ isDirectory }) => isDirectory);
  const runs = folders.map(({ name }) => ({
    points: Deno.readTextFileSync(join(out, name, "points.jsonl")),
    result: JSON.parse(Deno.readTextFileSync(join(out, name, "result.json"))),
  }));
  const packed = brotliCompressSync(JSON.stringify(runs));
  await Deno.writeFile(join(target, "experiments.json.br"), packed);
}

interface Run {
  readonly id: string;
  readonly state: string;
  readonly progress: { readonly done: number };
}

/**
 * Records a dashboard's store with two finished runs and a stopped one, and the API's answers about
 * them.
 */
async function recordDashboard(checkout: Checkout, target: string): Promise<void> {
  const data = join(checkout.scratch, "dashboard");
  {
    await using server = await checkout.serveDashboard(data);
    const text = async (path: string, body?: object) => {
      const headers = { "content-type": "application/json" };
      const post = body && { method: "POST", headers, body: JSON.stringify(body) };
      const response = await fetch(`${server.url}${path}`, post);
      if (!response.ok) throw new Error(`${path}: ${await response.text()}`);
      return await response.text();
    };
    const start = async (body: object, holds: (run: Run) => boolean) => {
      const { id }: Run = JSON.parse(await text("/api/runs", body));
      await until(`run ${id}`, async () => holds(JSON.parse(await text(`/api/runs/${id}`))));
    };
    for (const writes of [10, 20]) {
      await start({ experiment: EXPERIMENT, set: { writes } }, ({ state }) => state === "done");
    }
    await start({ experiment: OWN_EXPERIMENT }, ({ progress }) => progress.done > 0);
    await text("/api/runs/3/stop", {});
    await until("the stop", async () => (await text("/api/runs/3")).includes('"state":"stopped"'));
    const kept = {
      "runs.json": "/api/runs",
      "run1_result.json": "/api/runs/1/files/result.json",
      "lesson.json": "/learn/siblings.json",
    };
    for (const [file, path] of Object.entries(kept)) {
      await Deno.writeTextFile(join(target, file), await text(path));
    }
  }
  await Deno.mkdir(join(target, "dashboard"), { recursive: true });
  for await (const { name } of Deno.readDir(data)) {
    if (name.endsWith(".lock")) continue;
    const bytes = gzipSync(await Deno.readFile(join(data, name)));
    await Deno.writeFile(join(target, "dashboard", `${name}.gz`), bytes);
  }
}
