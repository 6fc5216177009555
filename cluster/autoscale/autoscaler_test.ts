import assert from "node:assert/strict";
import { AUTOSCALE_DEFAULTS, type LiveDecision } from "../../lib/autoscale/live_settings.ts";
import { FakeCluster } from "../../tests/dashboard/fake_cluster.ts";
import { until } from "../../tests/support/until.ts";
import { ClusterClient } from "../client/cluster_client.ts";
import { Autoscaler } from "./autoscaler.ts";
import { LaunchError } from "../launcher/launch_error.ts";
import { LoadSampler } from "./load_sampler.ts";

/**
 * Returns fake nodes whose counters advance by one second between two samples. A node without a
 * rate does not answer.
 */
function nodesWith(
  rates: readonly (readonly [offered: number, asReplica: number])[],
): typeof fetch {
  const polls = rates.map(() => 0);
  return (url) => {
    const index = Number(new URL(url instanceof Request ? url.url : url).port) - 20_001;
    const rate = rates[index];
    if (rate === undefined) return Promise.reject(new TypeError("refused"));
    const seconds = polls[index] = (polls[index] as number) + 1;
    return Promise.resolve(Response.json({
      pid: index,
      uptimeMs: seconds * 1_000,
      ready: true,
      recovery: { status: "settled" },
      peers: {},
      counters: { keysTaken: 0, rangesAdvanced: 0 },
      requests: { offered: seconds * rate[0], asReplica: seconds * rate[1] },
    }));
  };
}

Deno.test("a sample charges the offered requests to the replicas, wherever they arrive", async () => {
  const cluster = new FakeCluster({ nodes: 4 }, nodesWith([[100, 60], [0, 60], [0, 180]]));
  const sampler = new LoadSampler(cluster);
  assert.deepEqual((await sampler.sample()).sample.offeredPerSecond, {});
  cluster.left = 1;
  const { sample } = await sampler.sample();
  assert.deepEqual(sample.offeredPerSecond, { n1: 20, n2: 20, n3: 60 });
  assert.deepEqual(sample.unhealthy, ["n4"]);
  assert.deepEqual([sample.transfers, sample.down], ["waiting", ["n4"]]);
});

/** Runs an autoscaler on four overloaded nodes until it has reported `count` decisions. */
async function overloaded(cluster: FakeCluster, dryRun: boolean, count: number) {
  const decisions: LiveDecision[] = [];
  const settings = { ...AUTOSCALE_DEFAULTS, nodesMin: 4, nodesMax: 6, dryRun };
  cluster.client = new ClusterClient({ fetch: nodesWith(cluster.nodes.map(() => [2_000, 6_000])) });
  const autoscaler = new Autoscaler(cluster, settings, (each) => decisions.push(each));
  await until("it decides", () => decisions.length >= count).finally(() => autoscaler.stop());
  assert.equal(decisions[0]?.wish, 6);
  return decisions;
}

Deno.test("several nodes join at once, none in a dry run, and a failed change is reported", async () => {
  const acting = new FakeCluster({ nodes: 4 });
  const dry = new FakeCluster({ nodes: 4 });
  const refusing = new FakeCluster({ nodes: 4 });
  refusing.refusal = new LaunchError("failed", "No port is free");
  const [, , refused] = await Promise.all([
    overloaded(acting, false, 1),
    overloaded(dry, true, 1),
    overloaded(refusing, false, 2),
  ]);
  assert.deepEqual(acting.changes.map((each) => each.split(" ")[0]), [
    "plan",
    "commit",
    "plan",
    "commit",
  ]);
  assert.deepEqual(dry.changes, []);
  assert.equal(refused[1]?.reason, "The change to 6 nodes failed. No port is free");
});
