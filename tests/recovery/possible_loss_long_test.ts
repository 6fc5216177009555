/** Tests `admin` on real processes that lose two disks which share no range. */
import { deepEqual, equal, match } from "node:assert/strict";
import { withCluster } from "../support/live_cluster.ts";
import { operatorOf } from "../support/operator.ts";
import { call } from "../support/rest_calls.ts";
import { until } from "../support/until.ts";

const CONFIG = { partitions: 8, gossipIntervalMs: 100 };
const VICTIMS = ["n1", "n2"];

Deno.test("possible loss: the status names the disks, and accept-loss gives them up", () =>
  withCluster({ nodes: 4, zones: [..."aabc"], config: CONFIG }, async (cluster) => {
    const { run, json } = operatorOf(cluster);
    const codes = async () =>
      JSON.parse((await run("status", "--json")).out).findings.map(({ code }) => code).join();
    await Promise.all(VICTIMS.map((id) => cluster.kill(id)));
    for (const id of VICTIMS) await cluster.wipe(id);
    await until("only the possible loss is left", async () => await codes() === "loss-possible");

    const { findings: [{ nodes, next }], doubtfulRanges, missingDisks } = await json(1, "status");
    deepEqual([nodes, doubtfulRanges, missingDisks.map(({ id }) => id)], [VICTIMS, 0, VICTIMS]);
    match(next, /^If you have the earlier disk of n1 or n2,.*accept-loss/s);
    match((await call(`${cluster.node("n3").url}/metrics`)).text, /^dynamo_missing_disk\{/m);
    match((await run("accept-loss", "--dry-run")).out, /^Plan: .* sloppy writes.*n1 \(dir.*n2 /s);
    equal(await codes(), "loss-possible");

    equal((await json(0, "accept-loss", "--yes")).committed, true);
    await json(0, "status");
  }));
