/**
 * Tests the verbs of `admin` on one real cluster, in an order in which an operator might use them.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { VERSION } from "../nodes/system/version.ts";
import { withCluster } from "../tests/support/live_cluster.ts";
import { until } from "../tests/support/until.ts";
import { operatorOf } from "../tests/support/operator.ts";

/**
 * Text for a key and a value that, if printed unescaped, would clear the screen and reverse the
 * text's direction.
 */
const NOISE = "a/b\x1b[2J\x9b\u202e\nc";

async function put(url: string, key: string, body: string): Promise<void> {
  const response = await fetch(`${url}/kv/${encodeURIComponent(key)}`, { method: "PUT", body });
  assert.equal(response.status, 200, await response.text());
}

Deno.test("admin: inspects, repairs and changes a cluster", async (t) => {
  // Background anti-entropy is all but off, and the test makes no reads, so only `admin repair` can
  // repair a replica.
  const config = { n: 3, r: 2, w: 2, partitions: 8, sloppy: false, antiEntropyIntervalMs: 600_000 };
  await withCluster({ nodes: 3, spares: ["n4", "n5"], config }, async (cluster) => {
    const { run, json, states } = operatorOf(cluster);
    const urlOf = (id: string) => cluster.node(id).url;
    const waitUntilSafe = () =>
      until("n1 may stop", async () => (await run("safe-to-stop", "n1")).code === 0);

    await Promise.all(["n4", "n5"].map((id) => cluster.restart(id)));

    await t.step("status finds the members from a node that is none", async () => {
      await put(urlOf("n1"), NOISE, NOISE);
      await waitUntilSafe();
      const { healthy, nodes } = await json(0, "status", "--url", urlOf("n4"));
      assert.equal(healthy, true);
      assert.equal(nodes.length, 3);
      const { bytesOnDisk: _, upkeep, ...first } = nodes[0];
      assert.deepEqual(Object.keys(upkeep.comparedAgoMs), ["n2", "n3"]);
      const counts = { share: 1, keys: 1, liveKeys: 1, deletedKeys: 0, hints: 0, warnings: [] };
      assert.deepEqual(first, {
        id: "n1",
        url: urlOf("n1"),
        state: "up",
        version: VERSION,
        kvAccess: "open",
        warningCodes: [],
        ...counts,
      });
    });

    await t.step("no control character of a key or value is printed", async () => {
      const { code, out } = await run("key", NOISE);
      assert.equal(code, 0);
      assert.doesNotMatch(out.replaceAll("\n", ""), /[^ -~]/);
      assert.match(out, /^n3 +owner .*"a\/b\\u001b\[2J\\u009b\\u202e\\nc"$/m);
      assert.equal((await json(0, "key", NOISE)).nodes[0].siblings[0].value, NOISE);
    });

    await t.step("a wrong secret is named; of two secrets the first is sent", async () => {
      const file = join(cluster.dataDir, "other-secret");
      const secret = (await Deno.readTextFile(cluster.secretFile)).trim();
      await Deno.writeTextFile(file, `another-secret\n${secret}\n`);
      for (const verb of [["status"], ["repair"], ["key", "k"], ["safe-to-stop", "n1"]]) {
        const { code, err } = await run(...verb, "--secret-file", file);
        assert.equal(code, 2, verb[0]);
        assert.match(err, /^error: \S+ refuses the secret/);
      }
      await Deno.writeTextFile(file, `${secret}\r\nanother-secret\r\n`);
      assert.equal((await json(0, "transfers", "--secret-file", file)).done, true);
    });

    await t.step("a member that is down is named, and no other may stop", async () => {
      await cluster.kill("n3");
      await put(urlOf("n1"), "missed", "value");
      assert.equal(
        await states(1, "--url", `${urlOf("n3")},${urlOf("n2")}`),
        "n1 up, n2 up, n3 down",
      );
      assert.match((await json(1, "safe-to-stop", "n2")).reasons[0], /^100\.0% .* n3 is down$/);
      assert.equal((await json(1, "repair")).complete, false);
      assert.equal((await json(1, "status", "--url", urlOf("n3"))).healthy, false);
    });

    await t.step("repair copies the write that the member has missed", async () => {
      await cluster.restart("n3");
      await waitUntilSafe();
      assert.equal((await json(1, "key", "missed")).consistent, false);
      assert.equal((await json(0, "repair")).keysRepaired, 1);
      assert.equal((await json(0, "key", "missed")).consistent, true);
    });

    await t.step("without --yes and a terminal nothing changes", async () => {
      const { code, out, err } = await run("join", urlOf("n4"));
      assert.equal(code, 2);
      assert.match(out, /^Plan: n4 at \S+ joins\..*^n4 +- +[\d.]+%$/ms);
      assert.match(err, /no terminal.*--yes/);
      assert.equal((await json(0, "join", urlOf("n4"), "--dry-run", "--yes")).committed, false);
      assert.match((await run("leave", "n4", "--yes")).err, /'n4' is not a member/);
    });

    await t.step("nodes join, replace, leave and are removed", async () => {
      const commit = async (...args: string[]) => {
        const { committed, warnings } = await json(0, ...args, "--yes");
        assert.equal(committed, true);
        assert.doesNotMatch(`${warnings}`, /rule 4/);
        assert.equal((await json(0, "transfers", "--watch")).left, 0);
      };
      // The join cannot end while n3, which has ranges to hand over, is down.
      await cluster.kill("n3");
      assert.doesNotMatch(`${(await json(0, "join", urlOf("n4"), "--yes")).warnings}`, /rule 4/);
      const early = await json(0, "leave", "n2", "--dry-run");
      assert.match(`${early.warnings}`, /breaks rule 4.* transfers? (is|are) left/);
      await cluster.restart("n3");
      assert.equal((await json(0, "transfers", "--watch")).left, 0);
      await cluster.kill("n3");
      await commit("replace", "n3", urlOf("n5"));
      await commit("leave", "n2");
      await until("n2 may stop", async () => (await run("safe-to-stop", "n2")).code === 0);
      assert.equal((await run("safe-to-stop", "n9")).code, 2);
      await cluster.kill("n4");
      await commit("remove", "n4");
      assert.equal(await states(0), "n1 up, n5 up");
      assert.deepEqual((await json(0, "key", "missed")).owners.sort(), ["n1", "n5"]);
    });
  });
});
