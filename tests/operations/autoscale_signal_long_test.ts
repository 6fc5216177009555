/**
 * Tests that the launcher and the simulator measure the same load alike. Otherwise an autoscaling
 * policy could not be tried out in the simulator.
 */
import assert from "node:assert/strict";
import { LoadSampler } from "../../cluster/autoscale/load_sampler.ts";
import { ClusterClient } from "../../cluster/client/cluster_client.ts";
import { decide } from "../../lib/autoscale/decide.ts";
import { AUTOSCALE_DEFAULTS } from "../../lib/autoscale/live_settings.ts";
import type { Sample } from "../../lib/autoscale/sample.ts";
import { SimulatedCluster } from "../../lib/experiments/engines/simulated_cluster.ts";
import { SimulatedScaler } from "../../lib/experiments/engines/simulated_scaling.ts";
import { statusOf, withCluster } from "../support/live_cluster.ts";

const SECONDS = 5;
/** With R=N and W=N, every replica has counted a request before its client has the answer. */
const PLAN = { nodes: 5, seed: 7, config: { n: 3, r: 3, w: 3, partitions: 20, sloppy: false } };
/**
 * The load. Two of every three requests read the same key. Requests go to all nodes in turn, so
 * some are forwarded.
 */
const REQUESTS = Array.from({ length: 300 }, (_, i) => ({
  node: `n${i % PLAN.nodes + 1}`,
  key: i % 3 === 0 ? `key-${i}` : "hot",
  isPut: i % 6 === 0,
}));

const RING = new SimulatedCluster({ ...PLAN, latency: "0" }).simulation.initialConfig;

function simulated(): Sample {
  const cluster = new SimulatedCluster({ ...PLAN, latency: "0.1" });
  cluster.runFor(1_000);
  const scaler = new SimulatedScaler(cluster, null);
  cluster.spawn(scaler.run(1, SECONDS * 1_000));
  cluster.spawn(function* () {
    for (const { node, key, isPut } of REQUESTS) {
      scaler.offer(node, key);
      yield* isPut ? cluster.put(node, key, btoa("x")) : cluster.get(node, key);
    }
  }());
  cluster.run();
  return scaler.moments[0]?.sample as Sample;
}

Deno.test("one load gives the launcher and the simulator the same sample and decision", () =>
  withCluster({ config: PLAN.config, nodes: PLAN.nodes, drawn: RING }, async (cluster) => {
    // The nodes' clocks are replaced, so that the machine's speed does not change the rates.
    let uptimeMs = 0;
    const client = new ClusterClient({
      fetch: async (url, init) =>
        Response.json({ ...await (await fetch(url, init)).json(), uptimeMs }),
    });
    const sampler = new LoadSampler({
      client,
      nodes: cluster.nodes,
      transfers: () => cluster.transfers(),
    });
    await sampler.sample();
    for (const { node, key, isPut } of REQUESTS) {
      const url = `${cluster.nodes.find(({ id }) => id === node)?.url}/kv/${key}`;
      assert.ok(await statusOf(url, isPut ? { method: "PUT", body: "x" } : {}) < 500);
    }
    uptimeMs = SECONDS * 1_000;
    const policy = { ...AUTOSCALE_DEFAULTS, nodesMin: 3, nodesMax: 9, n: 3, capacityPerSecond: 20 };
    const [live, model] = [(await sampler.sample()).sample, simulated()].map((sample) => ({
      rates: sample.offeredPerSecond,
      decision: decide([{ ...sample, atMs: 0 }, { ...sample, atMs: uptimeMs }], policy),
    }));
    assert.deepEqual(live, model);
    assert.deepEqual(live?.decision.hotKeys, ["hot"]);
    assert.equal(live?.decision.hotNodes.length, 3);
  }));
