/**
 * Tests real processes that lose W disks of some ranges at once: the ranges are reported as in
 * doubt, and each remedy works.
 */
import { deepEqual, doesNotMatch, equal, match } from "node:assert/strict";
import { join } from "node:path";
import { withCluster, withDirectory } from "../support/live_cluster.ts";
import { operatorOf } from "../support/operator.ts";
import { call, get, put } from "../support/rest_calls.ts";
import { until } from "../support/until.ts";

const KEYS = Array.from({ length: 30 }, (_, i) => `key-${i}`);
const CONFIG = { n: 3, r: 2, w: 2, partitions: 8, gossipIntervalMs: 100 };
const VICTIMS = ["n2", "n3"];

Deno.test("ranges in doubt: n1 lags, and n2 and n3 start without their volumes", (t) =>
  withDirectory(async (volumes) => {
    let log = "";
    const onOutput = (id: string, line: string) => void (log += `${id} | ${line}\n`);
    await withCluster({ nodes: 3, config: CONFIG, onOutput }, async (cluster) => {
      const { run, json } = operatorOf(cluster);
      const { url } = cluster.node("n1");
      const statusOf = async (id: string) =>
        JSON.parse((await call(`${cluster.node(id).url}/status`)).text);
      const untilQuorum = (id: string) =>
        until(
          `${id} has a quorum`,
          async () => (await call(`${cluster.node(id).url}/ready?quorum`)).status === 200,
        );
      const untilLogged = (line: string) =>
        until(line, () => new RegExp(`^n1 \\| .*${line}`, "m").test(log));
      const statuses = async () =>
        new Set(
          await Promise.all(KEYS.map(async (key) => (await get(url, key, "r=3")).status)),
        );
      const unmount = async (suffix: string) => {
        await Promise.all(VICTIMS.map((id) => cluster.kill(id)));
        for (const id of VICTIMS) {
          await Deno.rename(cluster.node(id).data, join(volumes, id + suffix));
          await Deno.mkdir(cluster.node(id).data);
        }
        // n1 starts last, so that neither victim can finish its refill before the other has begun.
        await Promise.all(VICTIMS.map((id) => cluster.restart(id)));
        await cluster.restart("n1");
        for (const { id } of cluster.nodes) await untilQuorum(id);
        await until("n1 knows", async () => (await statusOf("n1")).recovery.doubtful?.length === 8);
      };
      const disks = await Promise.all(
        VICTIMS.map(async (id) => ({ id, dataId: (await statusOf(id)).dataId, removed: false })),
      );
      const names = disks.map(({ id, dataId }) => `${id} \\(directory ${dataId}\\)`).join(", ");
      await cluster.kill("n1");
      for (const key of KEYS) {
        equal((await put(cluster.node("n2").url, key, "v", { query: "sloppy=false" })).status, 200);
      }
      await unmount("");

      await t.step("the status names the disks, and no key is called absent", async () => {
        deepEqual(await statuses(), new Set([503]));
        const status = await json(1, "status");
        const { healthy, lostRanges, doubtfulRanges, doubtfulShare, missingDisks } = status;
        deepEqual(
          [healthy, lostRanges, doubtfulRanges, doubtfulShare, missingDisks],
          [false, 0, 8, 1, disks],
        );
        const [{ code, nodes, share, text, next }] = status.findings;
        deepEqual([code, nodes, share], ["ranges-in-doubt", VICTIMS, 1]);
        match(text, new RegExp(`the disks of ${names} are missing\\. Acknowledged writes may be`));
        match(next, /^If you have the earlier disk of n2 or n3,.*accept-loss/s);
        deepEqual(status.nodes[0].warningCodes, ["ranges-in-doubt"]);
        const { out } = await run("status");
        match(out, /^Not healthy: 100\.0% of the keys \(8 ranges\) are in doubt/m);
        equal(out.match(/\[ranges-in-doubt\]$/gm)?.length, 1, "not for each node");
      });

      await t.step("the status says that nothing is reaped meanwhile", async () => {
        match((await json(1, "status")).findings[0].text, /nothing is reaped|reaping has stopped/i);
      });

      await t.step(
        "other verbs, metrics and the log tell of it, and an export needs --partial",
        async () => {
          equal((await json(1, "repair")).doubtfulRanges, 8);
          equal((await json(0, "transfers")).doubtfulRanges, 8);
          equal((await json(0, "key", "key-0")).doubtful, true);
          const exporting = ["export", "--out", join(volumes, "export")];
          const refused = await run(...exporting);
          match(`${refused.code} ${refused.err}`, /^1 error: .* a loss is possible.* --partial/);
          const saved = await run(...exporting, "--partial");
          match(`${saved.code} ${saved.err}`, /^0 warning: .* a loss is possible/);
          match(
            (await json(0, "leave", "n2", "--dry-run")).warnings.join(),
            /n2 has a missing disk/,
          );
          doesNotMatch((await json(0, "leave", "n1", "--dry-run")).warnings.join(), /missing disk/);
          const { text } = await call(`${url}/metrics`);
          match(text, /^dynamo_doubtful_ranges\{.*\} 8$/m);
          for (const { id, dataId } of disks) {
            match(
              text,
              new RegExp(`^dynamo_missing_disk\\{owner="${id}",directory="${dataId}"`, "m"),
            );
          }
          await untilLogged(`missing disks of ${names}\\. Reaping has stopped`);
          equal(
            log.match(/^n1 \| .*may lack acknowledged writes/gm)?.length,
            1,
            "not for each range",
          );
        },
      );

      await t.step("the volumes end the doubt, and all keys are back", async () => {
        for (const id of VICTIMS) {
          await cluster.kill(id);
          await Deno.remove(cluster.node(id).data, { recursive: true });
          await Deno.rename(join(volumes, id), cluster.node(id).data);
          await cluster.restart(id);
          await untilQuorum(id);
        }
        await untilLogged("no disk is missing: enough disks are back");
        await until("the cluster is healthy", async () => (await run("status")).code === 0);
        deepEqual(await statuses(), new Set([200]));
      });

      await t.step("accept-loss asks first, and then the doubt is over for good", async () => {
        await cluster.kill("n1");
        await unmount(".again");
        const { code, out } = await run("accept-loss");
        equal(code, 2);
        match(out, /^In doubt: 8 ranges .* Their keys stay as they are now/m);
        doesNotMatch(out, /become absent/);
        equal((await json(0, "accept-loss", "--dry-run", "--yes")).committed, false);
        equal((await json(1, "status")).doubtfulRanges, 8);
        const { committed, doubtfulRanges } = await json(0, "accept-loss", "--yes");
        deepEqual([committed, doubtfulRanges], [true, 8]);
        await untilLogged("no disk is missing: .*the loss was accepted \\(");
        for (const { id } of cluster.nodes) {
          await cluster.restart(id);
          await untilQuorum(id);
        }
        equal((await json(0, "accept-loss", "--yes")).committed, false);
        deepEqual(await statuses(), new Set([200]));
      });
    });
  }));

Deno.test("ranges in doubt: two dead nodes are removed, and the loss is accepted", () =>
  withCluster({ nodes: 4, config: CONFIG, seed: 1 }, async (cluster) => {
    const { json, run } = operatorOf(cluster);
    await Promise.all(["n3", "n4"].map((id) => cluster.kill(id)));
    for (const id of ["n3", "n4"]) {
      const refused = await run("remove", id, "--yes");
      equal(refused.code, 1);
      match(refused.err, /n3 and n4 would then be down, refilling or missing.*--force/s);
      const risk = (await json(0, "remove", id, "--yes", "--force")).warnings.join("\n");
      match(risk, /^this can destroy acknowledged writes: .* only on n3 and n4\. /m);
      match(risk, /first save .* export --store FILE --partial --out \.\//);
    }
    await json(0, "transfers", "--watch");
    const { missingDisks, findings: [{ code, text, next }] } = await json(1, "status");
    deepEqual(missingDisks.map(({ id, removed }) => [id, removed]), [["n3", true], ["n4", true]]);
    equal(code, "ranges-in-doubt");
    match(text, /the disks of n3 \(directory \w+, node removed\), n4 /);
    match(next, /^Merge each missing disk .*export --store.*accept-loss/s);
    equal((await json(0, "accept-loss", "--yes")).committed, true);
    equal((await json(0, "status")).doubtfulRanges, 0);
  }));
