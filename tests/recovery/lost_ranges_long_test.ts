/**
 * Tests real processes that lose all disks of some ranges: the loss is reported, and each remedy
 * works.
 */
import { deepEqual, doesNotMatch, equal, match, ok } from "node:assert/strict";
import { join } from "node:path";
import { askClusterOf, whyNoRefill } from "../../nodes/process/ask_peers.ts";
import { withCluster, withDirectory } from "../support/live_cluster.ts";
import { until } from "../support/until.ts";
import { operatorOf } from "../support/operator.ts";
import { call, contextOf, get, put } from "../support/rest_calls.ts";

const KEYS = Array.from({ length: 60 }, (_, i) => `key-${i}`);
const CONFIG = { n: 3, r: 2, w: 2, partitions: 8, gossipIntervalMs: 100 };
const STRICT = "r=3&sloppy=false";

async function empty(directory: string): Promise<void> {
  await Deno.remove(directory, { recursive: true });
  await Deno.mkdir(directory);
}

Deno.test("lost ranges: three of five nodes lose their disks", (t) =>
  withDirectory(async (volumes) => {
    let log = "";
    const onOutput = (id: string, line: string) => void (log += `${id} | ${line}\n`);
    // The seed is fixed, because the test needs a range that n1 does not own, and one random ring
    // in 60 has none.
    await withCluster({ nodes: 5, config: CONFIG, seed: 1, onOutput }, async (cluster) => {
      const { run, json } = operatorOf(cluster);
      const { url } = cluster.node("n1");
      const statusOf = async (id: string) =>
        JSON.parse((await call(`${cluster.node(id).url}/status`)).text);
      const owners = new Map<string, string[]>();
      for (const key of KEYS) {
        equal((await put(url, key, "old", { query: "w=3" })).status, 200);
        const { preferenceList } = (await call(`${url}/ring/${key}`)).json;
        owners.set(key, preferenceList.flatMap(({ id, primary }) => primary ? id : []).toSorted());
      }
      const victims = [...owners.values()].find((ids) => !ids.includes("n1")) as [
        string,
        string,
        string,
      ];
      const [first, second, third] = victims;
      const lostKeys = KEYS.filter((key) => `${owners.get(key)}` === `${victims}`);
      const [key, otherKey] = lostKeys as [string, string];
      const backup = join(volumes, "backup.jsonl");
      await json(0, "export", "--out", backup);

      /** Reads all keys, and groups them by HTTP status, or by problem code if the read failed. */
      const read = async (query = STRICT) => {
        const answers = await Promise.all(KEYS.map((key) => get(url, key, query)));
        return Object.groupBy(KEYS, (_, i) => {
          const answer = answers[i] as typeof answers[number];
          return answer.status < 400 ? `${answer.status}` : answer.json.type.replace(/.*:/, "");
        });
      };
      const others = (keys: readonly string[]) => KEYS.filter((key) => !keys.includes(key));
      const untilSettled = () =>
        until("all nodes are settled and reach each other", async () => {
          const all = await Promise.all(cluster.nodes.map(({ id }) => statusOf(id)));
          return all.every(({ recovery, peers }) =>
            recovery.status === "settled" &&
            Object.values<{ up: boolean }>(peers).every(({ up }) => up)
          );
        });
      const restartVictims = async (change: (id: string) => Promise<void>) => {
        await Promise.all(victims.map((id) => cluster.kill(id)));
        await Promise.all(victims.map(change));
        await Promise.all(victims.map((id) => cluster.restart(id)));
        await untilSettled();
      };
      const mount = async (id: string) => {
        const { data } = cluster.node(id);
        await cluster.kill(id);
        await Deno.remove(data, { recursive: true });
        await Deno.rename(join(volumes, id), data);
        await cluster.restart(id);
      };
      const untilLogged = (line: string) =>
        until(line, () => new RegExp(`^${first} \\| .*${line}`, "m").test(log));
      const whyNoRefillOfFirst = async () => {
        const credentials = {
          secret: Deno.readTextFileSync(cluster.secretFile).trim(),
          ca: undefined,
        };
        const view = await askClusterOf(first, [url], credentials);
        ok(view !== undefined);
        return (await whyNoRefill(first, view, credentials))?.reason ?? "";
      };

      await t.step("without their volumes, no key is called absent", async () => {
        await restartVictims(async (id) => {
          await Deno.rename(cluster.node(id).data, join(volumes, id));
          await Deno.mkdir(cluster.node(id).data);
        });
        deepEqual({ ...await read() }, { "200": others(lostKeys), "range-lost": lostKeys });
        await restartVictims(() => Promise.resolve());
        deepEqual((await read())["range-lost"], lostKeys, "a restart proves nothing");
        equal((await put(url, key, "new", { query: "w=3" })).status, 200);
        equal((await get(url, key)).text, "new");
        const deleted = await call(`${url}/kv/${key}`, { method: "DELETE" });
        match(deleted.json.type, /range-lost$/, "it would leave the value on the volumes");
        for (const probe of ["", "?quorum", "?started"]) {
          equal((await call(`${cluster.node(first).url}/ready${probe}`)).status, 200, probe);
        }
        match(await whyNoRefillOfFirst(), /none answers with complete data/);
      });

      await t.step("commands, metrics and the log tell of the loss", async () => {
        const { healthy, lostRanges, lostShare, lostWaitingFor, findings } = await json(
          1,
          "status",
        );
        deepEqual([healthy, lostShare, lostWaitingFor], [false, lostRanges / 8, victims]);
        equal((await statusOf(first)).lostRanges, lostRanges);
        const [{ code, nodes, share, next }] = findings;
        deepEqual([code, nodes, share], ["ranges-lost", victims, lostShare]);
        match(
          next,
          new RegExp(`earlier disk of ${first}, ${second} or ${third},.*accept-loss`, "s"),
        );
        match(
          (await run("status")).out,
          /^Not healthy: [\d.]+% of the keys \(\d ranges?\) are lost.*^Next: .*accept-loss/ms,
        );
        equal((await json(1, "repair")).lostRanges, lostRanges);
        equal((await json(1, "key", otherKey)).lost, true);
        equal((await json(0, "key", others(lostKeys)[0] as string)).lost, false);
        equal((await json(1, "safe-to-stop", first)).safe, false);
        const warningsOf = async (id: string) =>
          (await json(0, "leave", id, "--dry-run")).warnings.join();
        match(await warningsOf(first), /owns lost ranges/);
        equal(await warningsOf("n1"), "");
        const { text } = await call(`${cluster.node(first).url}/metrics`);
        match(text, new RegExp(`^dynamo_lost_ranges\\{.*\\} ${lostRanges}$`, "m"));
        match(text, new RegExp(`^dynamo_lost_ring_ratio\\{.*\\} ${lostShare}$`, "m"));
        await untilLogged(`recovery has ended .* but no peer had all the data of ${lostRanges} `);
        await untilLogged("whose data is lost");
      });

      await t.step("the plan to remove an owner says that its disk is awaited", async () => {
        await cluster.kill(third);
        const { out } = await run("remove", third, "--force", "--dry-run");
        match(out, /^Warning: .* owns lost ranges, and no disk of it can return/m);
        await cluster.restart(third);
        await untilSettled();
      });

      await t.step("one volume brings all keys back, with the new write as a sibling", async () => {
        await mount(second);
        await untilLogged("no range of the node is lost: it has copied them");
        await untilSettled();
        deepEqual({ ...await read() }, { "200": others([key]), "300": [key] });
        const { siblings } = (await get(url, key)).json;
        deepEqual(siblings.map(({ value }) => value).toSorted(), ["new", "old"]);
        equal(await whyNoRefillOfFirst(), "");
      });

      await t.step("the ranges are in doubt until a second volume is back", async () => {
        const { lostRanges, doubtfulRanges, missingDisks } = await json(1, "status");
        deepEqual([lostRanges, doubtfulRanges > 0], [0, true]);
        deepEqual(missingDisks.map(({ id }) => id), [first, third]);
        await mount(third);
        await until("the cluster is healthy", async () => (await run("status")).code === 0);
        equal((await json(0, "accept-loss", "--yes")).committed, false);
      });

      await t.step("accept-loss asks first, and then the keys are absent for good", async () => {
        await restartVictims((id) => empty(cluster.node(id).data));
        const { code, out } = await run("accept-loss");
        equal(code, 2);
        match(out, /^Plan: give up the missing data of \d ranges? \([\d.]+% of the ring\)/);
        equal((await json(0, "accept-loss", "--dry-run", "--yes")).committed, false);
        deepEqual((await read())["range-lost"], lostKeys);
        equal((await json(0, "accept-loss", "--yes")).committed, true);
        equal((await json(0, "status")).lostRanges, 0);
        // Any member may log the acceptance: an owner may hear of it from a peer before the
        // operator's request arrives.
        await until("a member logs it", () => log.includes("an operator has accepted the loss"));
        await restartVictims(() => Promise.resolve());
        deepEqual({ ...await read() }, { "200": others(lostKeys), "absent": lostKeys });
      });

      await t.step(
        "the last owner goes only by force, and an import fills its ranges",
        async () => {
          await Promise.all(victims.map((id) => cluster.kill(id)));
          for (const id of [first, second]) await json(0, "remove", id, "--yes", "--force");
          match((await run("remove", third, "--yes")).err, /last owner .* --force/);
          const { out } = await run("remove", third, "--force", "--dry-run");
          match(out, /^Warning: this destroys all keys of \d ranges? \([\d.]+% of the ring\)/m);
          match(out, /export --store FILE --partial --out \.\//);
          const { lost } = await json(0, "remove", third, "--force", "--yes");
          equal((await json(0, "transfers", "--watch")).lostRanges, lost.ranges);
          deepEqual({ ...await read("") }, { "200": others(lostKeys), "range-lost": lostKeys });

          const { findings, nodes } = await json(1, "status");
          const grave = findings.filter(({ grave }) => grave);
          deepEqual([grave[0].code, grave[0].nodes], ["ranges-lost", victims]);
          const survivor = new RegExp(`\\b(${nodes.map(({ id }) => id).join("|")})\\b`);
          doesNotMatch(JSON.stringify(grave), survivor);
          for (const { text, next } of findings) doesNotMatch(`${text} ${next}`, survivor);
          doesNotMatch(grave[0].next, /aside/);

          const changed = others(lostKeys)[0] as string;
          const context = contextOf(await get(url, changed));
          equal((await put(url, changed, "newer", { context })).status, 200);
          const only = ["import", "--in", backup, "--only-lost"];
          const dry = await json(0, ...only, "--dry-run", "--key", lostKeys[0]);
          deepEqual([dry.keys, dry.added, dry.skipped], [1, 1, 0]);
          const { keys, added, skipped } = await json(0, ...only);
          deepEqual([added, keys + skipped], [lostKeys.length, KEYS.length]);
          const plain = await run("import", "--in", backup);
          equal(plain.code, 0, plain.err);
          match(plain.out, /^Not restored: 1 key .*^Not healthy: .*\[ranges-lost\]/ms);
          doesNotMatch(plain.out + plain.err, /--overwrite/);
          const forced = await run("import", "--in", backup, "--overwrite", "--dry-run");
          match(
            forced.err,
            /^warning: ranges are lost .* --overwrite also brings deleted keys back/m,
          );
          equal((await get(url, changed)).text, "newer");
          deepEqual({ ...await read("") }, { "200": KEYS });
          equal((await json(0, "accept-loss", "--yes")).lostShare, lost.share);
          equal((await json(0, "status")).healthy, true);
          match((await run(...only)).out, /^Imported 0 keys.*No range is lost or in doubt/s);
        },
      );
    });
  }));
