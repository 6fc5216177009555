import assert from "node:assert/strict";
import { fuzz } from "./fuzz.ts";

Deno.test("fuzz: a merge that keeps one cart shows in a fifth of the seeds", async () => {
  let found = 0;
  await fuzz({ seeds: 300 }, async (cluster) => {
    const resolve = (carts) => carts.toSorted((a, b) => b.json().length - a.json().length)[0];
    const added = [];
    for (const [i, item] of ["milk", "eggs", "tea", "jam"].entries()) {
      const device = cluster.client({ nodes: [i % 2 === 0 ? "n1" : "n4"], resolve });
      const { outcome } = await device.update(
        "cart",
        (cart) => ({ json: [...cart?.json() ?? [], item] }),
      );
      if (outcome === "ok") added.push(item);
    }
    await cluster.settle();
    const cart = await cluster.client({ resolve }).get("cart");
    if (added.some((item) => !cart.json().includes(item))) found++;
  });
  assert.ok(found >= 60, `${found}`);
});

Deno.test("fuzz: timeouts, crashes and duplicates that applications overlook are met too", async () => {
  const met = { "timed-out": 0, "unreachable": 0, "siblings": 0 };
  await fuzz({ seeds: 100 }, async (cluster) => {
    const client = cluster.client({ timeoutMs: 500 });
    const codes = [];
    for (const key of "abcd") {
      codes.push((await client.put(key, "v", { isIdempotent: key > "b" })).error?.code);
    }
    await cluster.settle();
    for (const [i, key] of [..."abcd"].entries()) {
      const { found } = await client.get(key);
      if (found === "siblings") met.siblings++;
      else if (found && codes[i] in met) met[codes[i]]++;
    }
  });
  assert.ok(Object.values(met).every((count) => count >= 4), JSON.stringify(met));
});
