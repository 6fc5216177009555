/** Tests that a node keeps its data in the file that `--kv` means, whatever surrounds the node. */
import { deepEqual, equal, match, ok } from "node:assert/strict";
import { inDirectory, refusal, start } from "./node_under_test.ts";
import { replacing } from "../../cli/admin/backup/members_under_test.ts";
import { withCluster } from "../../tests/support/live_cluster.ts";

const ANY_PORT = ["--port", "0"];

async function statusOf(url: string, method: string): Promise<number> {
  const response = await fetch(`${url}/kv/k`, { method, body: method === "PUT" ? "v" : null });
  await response.body?.cancel();
  return response.status;
}

const namesIn = (directory: string) =>
  [...Deno.readDirSync(directory)].map(({ name }) => name).sort();

const variablesIn = (directory: string) => ({
  DENO_KV_DB_MODE: "memory",
  DENO_KV_PATH_PREFIX: `${directory}/missing`,
  DENO_KV_REQUIRES_DISTRIBUTED_DATABASE: "error",
});

/** Returns the flag of Deno that sets these variables. */
function setting(directory: string, variables: Record<string, string>): string {
  const lines = Object.entries(variables).map(([name, value]) => `${name}=${value}\n`);
  Deno.writeTextFileSync(`${directory}/env`, lines.join(""));
  return `--env-file=${directory}/env`;
}

inDirectory.test("a node ignores the variables with which Deno KV would open another database", async (directory) => {
  const flags = ["--allow-env", setting(directory, variablesIn(directory))];
  const first = await start(directory, ANY_PORT, flags);
  equal(await statusOf(first.ready.url, "PUT").finally(() => first.end("SIGKILL")), 200);
  const second = await start(directory, ANY_PORT);
  equal(await statusOf(second.ready.url, "GET").finally(() => second.end("SIGKILL")), 200);
});

inDirectory.test("a node that may not change such a variable does not start", async (directory) => {
  const flags = [setting(directory, { DENO_KV_DB_MODE: "memory" })];
  const outcome = await start(directory, ANY_PORT, flags).then(
    (node) => node.end("SIGKILL"),
    String,
  );
  match(`${outcome}`, /Cannot open .*node.sqlite3: .* DENO_KV_DB_MODE/);
});

inDirectory.test("a launcher's nodes ignore such variables", async (directory) => {
  const inherited = { ...Deno.env.toObject(), ...variablesIn(directory) };
  using _ = replacing(Deno.env, "toObject", () => inherited);
  await withCluster({ nodes: 1, config: { n: 1, r: 1, w: 1 } }, async (cluster) => {
    equal(await statusOf(cluster.node("n1").url, "PUT"), 200);
    ok(Deno.statSync(`${cluster.dataDir}/n1/node.sqlite3-wal`).size > 0);
  });
});

/** Links the node's usual store to `volume/store`, and returns the link and its target. */
function linkToVolume(directory: string): [link: string, target: string] {
  Deno.mkdirSync(`${directory}/volume`);
  Deno.symlinkSync("volume/store", `${directory}/node.sqlite3`);
  return [`${directory}/node.sqlite3`, `${directory}/volume/store`];
}

inDirectory.test("a store behind a link has all its files, and its lock, at the link's target", async (directory) => {
  const [, target] = linkToVolume(directory);
  const node = await start(directory, ANY_PORT);
  try {
    match((await refusal(directory, [...ANY_PORT, "--kv", target])).stderr, /Another process has/);
    equal(await statusOf(node.ready.url, "PUT"), 200);
    deepEqual(namesIn(directory), ["node.sqlite3", "volume"]);
    ok(namesIn(`${directory}/volume`).includes("store.reserve"));
  } finally {
    await node.end("SIGKILL");
  }
});

inDirectory.test("a link into a missing directory is refused, and nothing is created", async (directory) => {
  Deno.symlinkSync("volume/store", `${directory}/node.sqlite3`);
  const { code, stderr } = await refusal(directory, [...ANY_PORT, "--retry-exit-code", "75"]);
  match(stderr, /node.sqlite3: it links to .*volume\/store, whose directory is missing/);
  deepEqual([code, namesIn(directory)], [75, ["node.sqlite3"]]);
});

inDirectory.test("the files that 0.7.0 kept beside a link still count", async (directory) => {
  const [link, target] = linkToVolume(directory);
  const files = {
    ".reserve": "unused space",
    ".peers": JSON.stringify({ id: "n7", urls: [] }),
    ".outdated-2026-01-01T00-00-00.000Z": "the last copy of a write",
  };
  for (const [suffix, text] of Object.entries(files)) Deno.writeTextFileSync(link + suffix, text);
  // 0.7.0 set the link itself aside, so this name leads to the store that is in use.
  Deno.symlinkSync(target, `${link}.outdated-2026-02-02T00-00-00.000Z`);
  {
    using lock = Deno.createSync(`${link}.lock`);
    lock.lockSync(true);
    match((await refusal(directory, ANY_PORT)).stderr, /Another process has/);
    ok(namesIn(directory).includes("node.sqlite3.peers"));
  }
  const node = await start(directory, ANY_PORT);
  try {
    const { warnings } = await (await fetch(`${node.ready.url}/status`)).json();
    deepEqual(warnings.join().match(/outdated-\d+-\d+/g), ["outdated-2026-01"]);
    deepEqual(namesIn(directory).filter((name) => /peers|reserve/.test(name)), []);
    match(Deno.readTextFileSync(`${target}.peers`), /"urls":\[\]/);
  } finally {
    await node.end("SIGKILL");
  }
});
