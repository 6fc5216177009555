/**
 * Tests a rolling upgrade from the last release, and the way back: nodes started by hand are replaced
 * one by one, under load.
 */
import assert from "node:assert/strict";
import { dirname, join } from "node:path";
import { ClusterView } from "../../cluster/client/cluster_view.ts";
import { AvailabilityMeter } from "../../cluster/soak/availability.ts";
import { Caller } from "../../cluster/soak/caller.ts";
import { HandStartedCluster } from "../../cluster/soak/hand_started_cluster.ts";
import { Ledger } from "../../cluster/soak/ledger.ts";
import { clientOf, errorOf } from "../../cluster/soak/probes.ts";
import { SetClient, SetKeys } from "../../cluster/soak/set_client.ts";
import { verify } from "../../cluster/soak/verify.ts";
import { DynamoClient } from "../../lib/client/client.ts";
import { SeededRandom } from "../../lib/random/seeded.ts";
import { untilConverged } from "../../cluster/client/convergence.ts";
import { nodeProgram } from "../../cluster/launcher/node_program.ts";
import { statusOf, withDirectory } from "../support/live_cluster.ts";
import { until } from "../support/until.ts";
import { operatorOf } from "../support/operator.ts";
import { LATEST, withRelease } from "./released.ts";
import { put } from "../support/rest_calls.ts";

const CLIENTS = 4;
const SETTLE_MS = 60_000;
/**
 * The options of requests that check whether all owners understand each other. The timeout is long,
 * because on a busy machine a node that has just started and is receiving its hints can exceed the
 * usual one.
 */
const PROBE = { sloppy: false, timeoutMs: 8_000 };

Deno.test(`upgrade: three nodes of ${LATEST} are upgraded one by one, and lose no write`, (t) =>
  withRelease(LATEST, async (project) => {
    const released = join(project, "cli", "node.ts");
    await t.step(
      "the founder first, and all go back",
      () => upgrade(released, ["n1", "n2", "n3"], ["n1", "n4", "n2", "n3"]),
    );
    await t.step("the founder last", () => upgrade(released, ["n3", "n2", "n1"], []));
  }));

Deno.test(`upgrade: hints pass between ${LATEST} and this version, in both directions`, () =>
  withRelease(LATEST, async (project) => {
    const current = await nodeProgram();
    // Without anti-entropy, a key that nobody reads reaches its owner only as a hint.
    const config = { n: 3, partitions: 8, antiEntropyIntervalMs: 600_000 };
    const program = join(project, "cli", "node.ts");
    const cluster = await HandStartedCluster.start({
      program,
      nodes: 4,
      config,
      onOutput: () => {},
    });
    try {
      const ledger = new Ledger();
      await underLoad(cluster, ledger, async () => {
        // n1's stand-ins all run the old release, and n4's all run the new one. n4 goes down
        // twice, and returns first as the old release.
        for (const id of ["n1", "n2", "n3"]) await missWrites(cluster, id, current);
        await missWrites(cluster, "n4", program);
        await missWrites(cluster, "n4", current);
      });
      await assertNothingLost(cluster, ledger);
      assert.equal((await operatorOf(cluster).json(0, "status")).lostRanges, 0);
    } finally {
      await cluster.close();
    }
  }));

/**
 * Writes to a node's keys while it is down, restarts it with `program`, and waits until it has the
 * writes.
 */
async function missWrites(cluster: HandStartedCluster, id: string, program: string): Promise<void> {
  const node = cluster.member(id);
  const other = cluster.member(id === "n1" ? "n2" : "n1");
  await node.end("SIGKILL");
  const hinted: string[] = [];
  await until(`stand-ins take writes for ${id}`, async () => {
    const key = crypto.randomUUID();
    const { status, json } = await put(other.url, key, key, { query: "w=3" });
    if (status === 200 && json.hints.some((hint) => hint.for === id)) hinted.push(key);
    return hinted.length === 10;
  });
  node.program = program;
  await cluster.start(node);
  await untilAllAreUp(cluster);
  for (const key of hinted) {
    const isHeld = () => cluster.client.record(node.url, key).then(Boolean, () => false);
    await until(`${id} gets the hint of ${key}`, isHeld);
  }
  const view = new ClusterView(cluster);
  await until("no hint is left", async () => await view.hints() === 0);
}

/**
 * Upgrades the nodes one by one, and then downgrades the nodes in `back` to the release. After the
 * first node's upgrade, n4 joins, running this version.
 */
async function upgrade(released: string, order: string[], back: string[]): Promise<void> {
  const current = await nodeProgram();
  const output: string[] = [];
  const cluster = await HandStartedCluster.start({
    program: released,
    nodes: 3,
    // The gossip interval keeps its default. With a shorter one, a node that has just started on a
    // busy machine would count as down.
    config: { n: 3, partitions: 8 },
    onOutput: (id, line) => void output.push(`${id} | ${line}`),
  });
  try {
    const ledger = new Ledger();
    let exported = "";
    await underLoad(cluster, ledger, async () => {
      for (const [upgraded, id] of order.entries()) {
        await restartAs(current, id, cluster, ledger);
        await assertAllServe(cluster, `after ${id}`);
        await assertMultiplexWorks(cluster, id);
        await assertLists(cluster, id);
        assert.equal((await operatorOf(cluster).json(0, "status")).lostRanges, 0);
        if (upgraded > 0) continue;
        // The founder admits the new node. In one order of upgrades the founder already runs this
        // version, and in the other the release.
        await cluster.join(current);
        await cluster.untilJoined();
        await untilAllAreUp(cluster);
        await assertAllServe(cluster, "after the join");
      }
      if (back.length > 0) exported = await exportOf(cluster);
      for (const id of back) {
        await restartAs(released, id, cluster, ledger);
        await assertAllServe(cluster, `after ${id} went back`);
      }
      await untilMoreWrites(ledger);
    });
    await assertNothingLost(cluster, ledger);
    await assertAllServe(cluster, "at the end");
    await assertOneClusterId(cluster);
    if (back.length > 0) {
      await assertImports(join(dirname(released), "admin.ts"), cluster, exported);
    }
  } catch (error) {
    console.error(`Output of the nodes:\n${output.slice(-40).join("\n")}`);
    throw error;
  } finally {
    await cluster.close();
  }
}

async function exportOf(cluster: HandStartedCluster): Promise<string> {
  const { code, out, err } = await operatorOf(cluster).run("export", "--out", "-");
  assert.equal(code, 0, err);
  return out;
}

/** Asserts that `admin`, the admin program of a release, can import the text `exported`. */
function assertImports(admin: string, cluster: HandStartedCluster, exported: string) {
  return withDirectory(async (directory) => {
    const file = join(directory, "export.jsonl");
    await Deno.writeTextFile(file, exported);
    const { success, stdout, stderr } = await new Deno.Command(Deno.execPath(), {
      args: ["run", "-A", admin, "import", "--in", file, "--url", cluster.founder.url, "--json"],
      env: { DYNAMO_SECRET_FILE: cluster.secretFile },
      cwd: dirname(admin),
    }).output();
    assert.ok(success, new TextDecoder().decode(stderr));
    const keysIn = (lines: string) => JSON.parse(lines.trim().split("\n").at(-1)).keys;
    assert.ok(keysIn(exported) > 0);
    assert.equal(keysIn(new TextDecoder().decode(stdout)), keysIn(exported));
  });
}

/** Asserts that a client with `multiplex` works on every node. */
async function assertMultiplexWorks({ nodes }: HandStartedCluster, step: string): Promise<void> {
  for (const { id, url } of nodes) {
    const client = new DynamoClient({ nodes: [url], multiplex: true });
    const puts = [1, 2].map((i) => client.put(`batch ${step} ${id} ${i}`, "v"));
    for (const { error } of await Promise.all(puts)) assert.equal(error, undefined);
  }
}

/**
 * Restarts one node with `program`, as one step of a rolling change. Writes must be acknowledged
 * before the stop, and while the node is down.
 */
async function restartAs(program: string, id: string, cluster: HandStartedCluster, ledger: Ledger) {
  await untilMoreWrites(ledger);
  const node = cluster.member(id);
  await node.end("SIGTERM");
  await untilMoreWrites(ledger);
  node.program = program;
  await cluster.start(node);
  const isReady = async () => await statusOf(`${node.url}/ready?quorum`) === 200;
  await until(`${id} is ready for quorums`, isReady);
  await untilAllAreUp(cluster);
}

async function underLoad(cluster: HandStartedCluster, ledger: Ledger, work: () => Promise<void>) {
  const meter = new AvailabilityMeter(cluster, 2);
  const keys = new SetKeys("set", 32);
  const nodes = () => cluster.nodes.map(({ url }) => url);
  const done = new AbortController();
  const clients = Array.from({ length: CLIENTS }, (_, index) => {
    const random = SeededRandom.from(`upgrade ${index}`);
    const caller = new Caller({ nodes, random, meter: meter.client(), multiplex: false });
    return new SetClient({ index, caller, keys, ledger, random, history: null }).run(done.signal);
  });
  try {
    await work();
  } finally {
    done.abort();
    await Promise.all(clients);
    meter.close();
  }
}

async function untilMoreWrites({ counts }: Ledger): Promise<void> {
  const enough = counts.acknowledged + 5 * CLIENTS;
  await until("the clients' writes are acknowledged", () => counts.acknowledged >= enough);
}

async function untilAllAreUp(cluster: HandStartedCluster): Promise<void> {
  const view = new ClusterView(cluster);
  const ids = cluster.nodes.map(({ id }) => id);
  for (const id of ids) {
    await until(`${id} believes that all others are up`, async () => {
      const { peers, recovery } = await view.status(id);
      return recovery.status === "settled" &&
        ids.every((peer) => peer === id || peers[peer]?.up === true);
    });
  }
}

/**
 * Asserts that a put through any node reaches all three owners, and that every node reads it from
 * all three.
 */
async function assertAllServe(cluster: HandStartedCluster, when: string): Promise<void> {
  for (const writer of cluster.nodes) {
    const key = `${when}, through ${writer.id}`;
    const startedMs = performance.now();
    const written = await clientOf(writer).put(key, key, { ...PROBE, w: 3 });
    const tookMs = Math.round(performance.now() - startedMs);
    assert.equal(errorOf(written), null, `${key}, after ${tookMs} ms: ${JSON.stringify(written)}`);
    for (const reader of cluster.nodes) {
      const read = await clientOf(reader).get(key, { ...PROBE, r: 3 });
      const told = `${key}, read through ${reader.id}: ${errorOf(read) ?? "no single value"}`;
      assert.ok(read.outcome === "ok" && read.found === true, told);
      assert.equal(new TextDecoder().decode(read.value), key);
    }
  }
}

/** Asserts that an upgrade does not expose the list of keys, and that the secret can list them. */
async function assertLists(cluster: HandStartedCluster, id: string): Promise<void> {
  const { url } = cluster.member(id);
  assert.equal(await statusOf(`${url}/kv`), 403);
  const client = new DynamoClient({
    nodes: [url],
    token: await Deno.readTextFile(cluster.secretFile),
  });
  const keys = await Array.fromAsync(client.keys({ prefix: `after ${id},` }));
  assert.equal(keys.length, cluster.nodes.length);
}

async function assertNothingLost(cluster: HandStartedCluster, ledger: Ledger): Promise<void> {
  const view = new ClusterView(cluster);
  const compare = async () => {
    for (const id of view.running) await view.antiEntropy(id);
  };
  const convergence = await untilConverged(view, ledger.written, SETTLE_MS, compare);
  const { lost, surfaced, strangers } = await verify(view, ledger);
  assert.deepEqual({ lost, surfaced, strangers }, { lost: [], surfaced: [], strangers: [] });
  assert.ok(convergence.converged, JSON.stringify(convergence));
}

async function assertOneClusterId(cluster: HandStartedCluster): Promise<void> {
  const clusterIdOf = async (id: string) =>
    (await cluster.client.ask(cluster.node(id), "GET /status")).clusterId;
  await until("all nodes report the same clusterId", async () => {
    const ids = await Promise.all(cluster.nodes.map(({ id }) => clusterIdOf(id)));
    return ids.every((id) => typeof id === "string" && id !== "" && id === ids[0]);
  });
}
