/** Tests on real processes when a node's API removes or replaces a member only by force. */
import { deepEqual, equal, rejects } from "node:assert/strict";
import { withCluster } from "../support/live_cluster.ts";
import { operatorOf } from "../support/operator.ts";
import { until } from "../support/until.ts";

const CONFIG = { n: 3, r: 2, w: 2, partitions: 8, gossipIntervalMs: 100 };
const REFUSAL = /as n4 and n5 would then be down, refilling or missing.* --force/;

Deno.test("a plan and its commit need force once a second member has died", () =>
  withCluster({ nodes: 5, config: CONFIG }, async (cluster) => {
    const { client } = cluster;
    const planner = cluster.node("n1");
    await cluster.kill("n4");
    const planned = await cluster.planChange({ kind: "remove", node: "n4", force: true });
    equal(planned.atRisk, undefined);

    // A paused process refuses no connection, so the planner goes on believing it up for a while.
    await cluster.pause("n5");
    await rejects(client.commit(planner, "remove", planned.planId), REFUSAL);
    await cluster.kill("n5");
    await rejects(client.plan(planner, "remove", { node: "n4" }), REFUSAL);
    await rejects(cluster.replaceNode("n4"), REFUSAL);

    const forced = await cluster.planChange({ kind: "replace", node: "n4", force: true });
    deepEqual(forced.atRisk, ["n4", "n5"]);
    await cluster.commitChange(forced.planId);
    // The disk of n4 counts as missing until its copies are made and n5 has answered for its own.
    await rejects(cluster.removeNode("n5"), REFUSAL);
  }));

Deno.test("with W=3, two dead members are removed without force", () =>
  withCluster({ nodes: 5, config: { ...CONFIG, w: 3 } }, async (cluster) => {
    const { json, run } = operatorOf(cluster);
    await until("the cluster is healthy", async () => (await run("status")).code === 0);
    await Promise.all(["n4", "n5"].map((id) => cluster.kill(id)));
    for (const id of ["n4", "n5"]) equal((await json(0, "remove", id, "--yes")).committed, true);
  }));
