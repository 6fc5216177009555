/**
 * A script that takes a cluster through faults and changes. `network_long_test.ts` runs it in a
 * network namespace, with the node programs of the last release and of this version as arguments.
 * Meanwhile clients keep adding elements to sets, and a ledger records each outcome.
 */
import assert from "node:assert/strict";
import { Caller } from "../../cluster/soak/caller.ts";
import { Ledger, setOfText } from "../../cluster/soak/ledger.ts";
import { SetClient, SetKeys } from "../../cluster/soak/set_client.ts";
import { SeededRandom } from "../../lib/random/seeded.ts";
import type { KeyVersions } from "../../nodes/backup/messages.ts";
import { until } from "../support/until.ts";
import { hasLogged, HostedCluster, logged, makeCertificates } from "./hosted_cluster.ts";
import { makeBridge, PORT } from "./hosts.ts";

const [RELEASED, CURRENT] = Deno.args as [string, string];
const OLD_SECRET = "the-old-secret";
const NEW_SECRET = "the-new-secret";
const CONTEXT = "x-dynamo-context";
const CLIENTS = 3;
const KEYS = 64;
const ADDRESSES = Array.from({ length: 9 }, (_, i) => `10.77.0.${i + 1}`);

await makeBridge();
const oldTls = await makeCertificates("old", ADDRESSES);
const newTls = await makeCertificates("new", ADDRESSES);
const bothCas = oldTls.ca + newTls.ca;
const five = new HostedCluster("five", bothCas);
const three = new HostedCluster("three", bothCas);
const ledger = new Ledger();

/**
 * Starts a node of this version. All nodes of a cluster get the same flags, whatever their disks
 * hold.
 */
function start(cluster: HostedCluster, id: string): Promise<void> {
  return cluster.start(id, CURRENT, [...cluster.peers, "--partitions", "16", "--drain-ms", "200"]);
}

async function step(name: string, work: () => Promise<void>): Promise<void> {
  const startedAtMs = performance.now();
  console.log(name);
  await work();
  const seconds = ((performance.now() - startedAtMs) / 1_000).toFixed(1);
  console.log(`  ${seconds} s; so far ${JSON.stringify(ledger.counts)}`);
}

async function untilMoreWrites(count = 5 * CLIENTS): Promise<void> {
  const enough = ledger.counts.acknowledged + count;
  await until("writes are acknowledged", () => ledger.counts.acknowledged >= enough);
}

/** Puts a value through the node `id`, and resolves with the write's context. */
async function put(id: string, key: string, body: string, headers = {}): Promise<string> {
  const url = `${five.url(id)}/kv/${key}?timeoutMs=10000`;
  const response = await five.fetch(url, { method: "PUT", body, headers });
  assert.equal(response.status, 200, `through ${id}: ${await response.text()}`);
  return response.headers.get(CONTEXT) as string;
}

/**
 * Founds the cluster with the released program: n1 starts alone, and the others join. So each node's
 * upgrade is also its first start with `--peers`.
 */
async function foundWithRelease(): Promise<void> {
  five.write({ "secret-file": OLD_SECRET, ...oldTls });
  for (const [i, id] of ["n1", "n2", "n3", "n4", "n5"].entries()) {
    await five.addHost(id, ADDRESSES[i] as string);
    const address = ["--host", five.host(id).address, "--port", `${PORT}`, "--url", five.url(id)];
    const part = i === 0 ? ["--n", "3", "--partitions", "16"] : ["--join", five.url("n1")];
    await five.start(id, RELEASED, [...address, ...part]);
  }
  await five.admin("transfers", "--watch");
  await five.untilHealthy();
}

/** Starts the clients' load, and returns a function that ends it. */
function startLoad(): () => Promise<void> {
  const done = new AbortController();
  const common = { keys: new SetKeys("set", KEYS), ledger, history: null };
  const meter = { fetch: five.fetch, request: <T>(_: string, send: () => Promise<T>) => send() };
  const clients = Array.from({ length: CLIENTS }, (_, index) => {
    const random = SeededRandom.from(index);
    const caller = new Caller({ nodes: () => five.urls, random, meter, multiplex: false });
    return new SetClient({ ...common, index, random, caller }).run(done.signal);
  });
  return async () => {
    done.abort();
    await Promise.all(clients);
  };
}

async function upgrade(): Promise<void> {
  for (const id of five.ids) {
    await five.end(id, "SIGTERM");
    await untilMoreWrites();
    await start(five, id);
    await five.untilHealthy();
  }
}

/** Replaces the cluster's credentials by the steps in docs/security.md. */
async function changeCredentials(): Promise<void> {
  const { length } = logged;
  const steps = [
    { "secret-file": `${OLD_SECRET}\n${NEW_SECRET}\n`, ca: bothCas },
    { "secret-file": `${NEW_SECRET}\n${OLD_SECRET}\n`, cert: newTls.cert, key: newTls.key },
    { "secret-file": `${NEW_SECRET}\n`, ca: newTls.ca },
  ];
  for (const files of steps) {
    five.write(files);
    for (const id of five.ids) {
      await five.reload(id);
      await untilMoreWrites();
    }
  }
  const refusals = logged.slice(length).filter((line) => /\b401\b|reached.*certificate/.test(line));
  assert.deepEqual(refusals, []);
}

async function cut(how: "cutOneWay" | "cutBothWays", from: string, to: string): Promise<void> {
  const { length } = logged;
  const heal = await five.host(from)[how](five.host(to));
  const warning = new RegExp(`'${to}' cannot be reached`);
  await until(`${from} tells of the cut`, () => hasLogged(from, warning, length));
  await untilMoreWrites(KEYS * 2);
  await heal();
  await five.untilHealthy();
}

async function replaceDisk(id: string): Promise<void> {
  await five.end(id, "SIGKILL");
  await Deno.remove(five.disk(id), { recursive: true });
  await untilMoreWrites();
  const keys = ledger.written.filter((key) => ledger.compare(key, new Set()).lost.length > 0);
  const started = start(five, id);
  let reads = 0;
  await until(`${id} is refilled`, async () => {
    const key = keys[reads++ % keys.length];
    assert.notEqual((await five.get(id, `/kv/${key}?r=1`))?.status, 404, `${key} is called absent`);
    return (await five.get(id, "/ready?quorum"))?.status === 200;
  });
  await started;
  await five.untilHealthy();
}

async function changeAddress(id: string, address: string): Promise<void> {
  const { length } = logged;
  assert.equal(await five.end(id, "SIGTERM"), 0);
  await five.host(id).moveTo(address);
  await untilMoreWrites();
  await start(five, id);
  await five.untilHealthy();
  await untilMoreWrites();
  assert.ok(!logged.slice(length).join().includes("the address is no longer used"));
}

async function foundThree(): Promise<void> {
  three.write({ "secret-file": "the-secret-of-another-cluster", ...newTls });
  for (const [i, id] of ["a", "b", "c"].entries()) {
    await three.addHost(id, ADDRESSES[6 + i] as string);
  }
  await Promise.all([...["c", "a", "b"].map((id) => start(three, id)), three.admin("init")]);
  await three.untilHealthy();
}

/**
 * Exports the cluster, and returns the versions of each key as a set, so that their order does not
 * affect a comparison.
 */
async function exportOf(cluster: HostedCluster, file: string) {
  const { unreachable } = await cluster.admin<{ unreachable: string[] }>("export", "--out", file);
  assert.deepEqual(unreachable, []);
  const lines = (await Deno.readTextFile(file)).trim().split("\n").slice(1, -1);
  const records: KeyVersions[] = lines.map((line) => JSON.parse(line));
  return new Map(records.map(({ key, siblings }) => [key, new Set(siblings)]));
}

async function copyAndCompare(): Promise<void> {
  const original = await exportOf(five, "five.jsonl");
  for (const key of ledger.written) {
    const siblings = [...original.get(key) ?? []];
    const elements = siblings.flatMap(({ value }) => [...setOfText(atob(value ?? ""))]);
    const nothing = { lost: [], surfaced: [], strangers: [] };
    assert.deepEqual(ledger.compare(key, new Set(elements)), nothing);
  }
  await three.admin("import", "--in", "five.jsonl");
  assert.deepEqual(await exportOf(three, "three.jsonl"), original);
  const { status, text = "" } = await three.get("b", "/kv/early") ?? {};
  assert.equal(status, 300, text);
  assert.equal(JSON.parse(text).siblings.length, five.ids.length);
}

try {
  await step("five nodes of the last release form a cluster", foundWithRelease);
  const early = await put("n1", "early", "first");
  const endLoad = startLoad();
  await step("a rolling upgrade to one command line", upgrade);
  await step("a new secret, CA and certificate", changeCredentials);
  await step("a link is cut one way", () => cut("cutOneWay", "n1", "n2"));
  await step("a link is cut both ways", () => cut("cutBothWays", "n3", "n5"));
  await step("a disk is replaced", () => replaceDisk("n2"));
  await step("an address changes", () => changeAddress("n4", ADDRESSES[5] as string));
  await endLoad();
  await step(
    "all are healthy, and take a context of the last release and the old secret",
    async () => {
      for (const id of five.ids) await put(id, "early", id, { [CONTEXT]: early });
      await five.admin("status");
    },
  );
  await step("three other nodes found a cluster with one command line", foundThree);
  await step("export and import: no write is lost, and both hold the same", copyAndCompare);
} catch (error) {
  console.error(`Output of the nodes:\n${logged.slice(-60).join("\n")}\n`, error);
  Deno.exitCode = 1;
}
await Promise.all([five.close(), three.close()]);
Deno.exit();
