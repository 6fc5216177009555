import "./mod.ts";
import assert from "node:assert/strict";
import { fuzz } from "../client/simulation.ts";

/**
 * Returns the number of seeds in which a merge that keeps only the first sibling loses an item.
 * Each entry of `asked` is one writer.
 */
async function lossesOf(asked, from, hasProcesses) {
  // Seeds are collected in a set, because `fuzz` runs some of them twice.
  const losses = new Set();
  await fuzz({ from, seeds: 300 }, async (cluster) => {
    const writers = asked.map((nodes, i) => {
      const client = cluster.client({ nodes, resolve: (all) => all[0] });
      return hasProcesses
        ? cluster.process(`writer ${i}`, () => client)
        : { run: (work) => work(client) };
    });
    const added = [];
    for (let item = 0; item < 4; item++) {
      const add = async (client) => {
        await client.put(`item ${item}`, "v");
        return client.update("list", (list) => ({ json: [...list?.json() ?? [], item] }));
      };
      const result = await writers[item % writers.length].run(add).catch(() => null);
      if (result?.outcome === "ok") added.push(item);
    }
    await cluster.settle();
    const { siblings = [] } = await cluster.client().get("list");
    const kept = siblings.flatMap((each) => each.json());
    if (added.some((item) => !kept.includes(item))) losses.add(cluster.random());
  });
  return losses.size;
}

for (
  const [name, asked, from] of [
    ["one process", [["n1", "n2", "n3", "n4", "n5"]], 1],
    ["two processes", [["n1"], ["n4"]], 5_001],
  ]
) {
  Deno.test(`fuzz: a wrong merge shows at least half as often in ${name} as in none`, async () => {
    const [without, within] = [
      await lossesOf(asked, from, false),
      await lossesOf(asked, from, true),
    ];
    assert.ok(without >= 20 && within >= without / 2, `${within} against ${without}`);
  });
}
