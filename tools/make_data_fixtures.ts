/**
 * Makes a released version write the data that `tests/released/data_long_test.ts` opens.
 *
 *     deno run -A --config RELEASE/deno.json tools/make_data_fixtures.ts RELEASE FILE
 *
 * RELEASE is a checkout of the release, and FILE is `tests/fixtures/data_COMMIT.json.br`. The
 * program imports nothing of the current version. The nodes that still run at the end are killed
 * with SIGKILL, so their stores are as a crash leaves them.
 */
import assert from "node:assert/strict";
import { join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { brotliCompressSync, constants } from "node:zlib";

/** The first port of the fixture's nodes. The test that opens the data moves them to free ports. */
const PORT = 23_410;
const CONTEXT = "x-dynamo-context";

const [release, target] = Deno.args.map((path) => resolve(path));
if (release === undefined || target === undefined) throw new Error("Give RELEASE and FILE");
const root = await Deno.makeTempDir();
const running = new Set<Deno.ChildProcess>();

/** What a client was told about each key: its values in base64, and a context that covers them. */
type Written = Record<string, { values: string[]; context: string }>;

async function until(holds: () => Promise<boolean>): Promise<void> {
  const deadline = performance.now() + 60_000;
  while (!await holds()) {
    assert.ok(performance.now() < deadline, `timed out: ${holds}`);
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
}

/**
 * Writes one key of each kind: overwritten, with siblings, deleted, with 1 MiB, and with unusual
 * characters. Then writes a dozen plain keys.
 */
async function writeKinds(url: string, prefix: string, written: Written): Promise<void> {
  const bytes = (text: string) => new TextEncoder().encode(text);
  const write = async (name: string, value: Uint8Array<ArrayBuffer> | null, replaces = true) => {
    const key = `${prefix}-${name}`;
    const address = `${url}/kv/${encodeURIComponent(key)}`;
    const known = written[key];
    const headers = known !== undefined && replaces ? { [CONTEXT]: known.context } : {};
    const method = value === null ? "DELETE" : "PUT";
    const answer = await fetch(address, { method, headers, body: value });
    assert.ok(answer.ok, await answer.text());
    const read = await fetch(address);
    await read.body?.cancel();
    written[key] = {
      values: [...replaces ? [] : known?.values ?? [], ...value === null ? [] : [value.toBase64()]],
      context: read.headers.get(CONTEXT) ?? "",
    };
  };
  for (const name of ["replaced", "siblings", "deleted"]) await write(name, bytes("first"));
  await write("replaced", bytes("second"));
  await write("siblings", bytes("second"), false);
  await write("deleted", null);
  await write("large", Uint8Array.from({ length: 1_048_576 }, (_, i) => i % 251));
  await write("ключ/\0?", bytes(""));
  for (let i = 0; i < 12; i++) await write(`${i}`, bytes(`value ${i}`));
}

/**
 * Writes the data of a launched cluster of five nodes. One more joins, one leaves, one is removed,
 * and hints wait for n4.
 */
async function launched(): Promise<Written> {
  const launcher = join(release as string, "cluster", "launcher", "launcher.ts");
  const { launchCluster } = await import(pathToFileURL(launcher).href);
  const config = { partitions: 16, timeoutMs: 10_000 };
  const cluster = await launchCluster({ dataDir: join(root, "launched"), port: PORT, config });
  const written: Written = {};
  const hasNodes = (count: number) =>
    until(async () => {
      const { left } = await cluster.transfers();
      return left === 0 && cluster.nodes.length === count;
    });
  try {
    await writeKinds(cluster.node("n1").url, "early", written);
    await cluster.addNode();
    await hasNodes(6);
    await cluster.removeNode("n2");
    await hasNodes(5);
    await cluster.kill("n3");
    await until(() => cluster.removeNode("n3").then(() => true, () => false));
    await hasNodes(4);
    await cluster.stop("n4");
    await writeKinds(cluster.node("n1").url, "late", written);
    await exportKeys(cluster.node("n1").url, cluster.secretFile);
    await cluster.endAll("SIGKILL");
  } finally {
    await cluster.close();
  }
  return written;
}

/** Writes `launched/export.jsonl`. */
async function exportKeys(url: string, secretFile: string): Promise<void> {
  const program = join(release as string, "cli", "admin.ts");
  const out = join(root, "launched", "export.jsonl");
  const flags = ["--url", url, "--secret-file", secretFile, "--out", out];
  const args = ["run", "-A", program, "export", ...flags];
  assert.ok((await new Deno.Command(Deno.execPath(), { args }).spawn().status).success);
}

async function startNode(directory: string, port: number, flags: readonly string[]) {
  const program = join(release as string, "cli", "node.ts");
  const kv = join(root, directory, "node.sqlite3");
  const args = ["run", "-A", program, "--kv", kv, "--port", `${port}`, ...flags];
  const child = new Deno.Command(Deno.execPath(), { args, stdout: "piped" }).spawn();
  running.add(child);
  await child.stdout.getReader().read();
  return { child, url: `http://127.0.0.1:${port}` };
}

async function end(child: Deno.ChildProcess, signal: Deno.Signal): Promise<void> {
  child.kill(signal);
  await child.status;
  running.delete(child);
}

/**
 * Writes the data of a single node without a secret. It is stopped cleanly once, and then killed.
 */
async function lone(): Promise<Written> {
  const written: Written = {};
  for (const [prefix, signal] of [["early", "SIGTERM"], ["late", "SIGKILL"]] as const) {
    const { child, url } = await startNode("lone", PORT + 10, []);
    await writeKinds(url, prefix, written);
    await end(child, signal);
  }
  return written;
}

/**
 * Writes the data of a founder with random tokens, a node that has joined it, and a third node that
 * is in the middle of joining.
 */
async function founded(): Promise<Written> {
  const secret = "the-secret-of-a-fixture";
  await Deno.mkdir(join(root, "founded"));
  await Deno.writeTextFile(join(root, "founded", "secret"), secret);
  const start = (number: number, ...flags: string[]) =>
    startNode(join("founded", `n${number}`), PORT + 20 + number, [
      ...["--id", `n${number}`, "--secret-file", join(root, "founded", "secret")],
      ...["--timeout-ms", "10000", "--latency", "uniform(20,40)", ...flags],
    ]);
  const { url } = await start(1, "--n=2", "--partitioning=random-tokens", "--tokens-per-node=16");
  const transfers = async () => {
    const headers = { authorization: `Bearer ${secret}` };
    return await (await fetch(`${url}/membership/transfers`, { headers })).json();
  };
  const untilMoves = (members: number, holds: (left: number) => boolean) =>
    until(async () => {
      const state = await transfers();
      return state.members.length === members && holds(state.left);
    });
  await start(2, "--join", url);
  await untilMoves(2, (left) => left === 0);
  const written: Written = {};
  await writeKinds(url, "early", written);
  await start(3, "--join", url, "--weight", "2");
  let most = 0;
  await untilMoves(3, (left) => {
    most = Math.max(most, left);
    return left < most * 0.7;
  });
  await Promise.all([...running].map((child) => end(child, "SIGKILL")));
  return written;
}

/**
 * Yields each file with data below `path`: its path with `/` as the separator, and its content in
 * base64.
 */
function* filesIn(path: string): Generator<[string, string]> {
  for (const { name, isDirectory } of Deno.readDirSync(join(root, path))) {
    if (isDirectory) yield* filesIn(`${path}${name}/`);
    else if (!/(\.lock|\.reserve|-shm)$/.test(name)) {
      yield [path + name, Deno.readFileSync(join(root, path, name)).toBase64()];
    }
  }
}

try {
  const written = { launched: await launched(), lone: await lone(), founded: await founded() };
  const json = JSON.stringify({ written, files: Object.fromEntries(filesIn("")) });
  const params = { [constants.BROTLI_PARAM_QUALITY]: 9, [constants.BROTLI_PARAM_LGWIN]: 24 };
  await Deno.writeFile(target, brotliCompressSync(json, { params }));
} finally {
  for (const child of running) await end(child, "SIGKILL");
  await Deno.remove(root, { recursive: true });
}
