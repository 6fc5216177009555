// A cart service under faults. `fuzz` finds the item that a wrong merge loses, and passes the right
// merge. Run it with `node cart.mjs`, or with `node cart.mjs 1000` for 1,000 seeds.
import assert from "node:assert/strict";
import { fuzz } from "dynamo-simulator/simulation";

// The application. It knows only a DynamoClient, so it runs on real nodes too.
const longest = (carts) => carts.reduce((a, b) => b.length > a.length ? b : a);
const union = (carts) => [...new Set(carts.flat())];

function cartService(client, merge) {
  const resolve = (siblings) => ({ json: merge(siblings.map((each) => each.json())) });
  return {
    async add(item) {
      const change = (cart) => ({ json: [...cart?.json() ?? [], item] });
      const { outcome } = await client.update("cart", change, { resolve });
      return outcome === "ok";
    },
    async items() {
      const read = await client.get("cart", { resolve });
      if (read.outcome !== "ok") throw new Error(read.error.message);
      return read.found ? read.json() : [];
    },
  };
}

// The test: whatever fails, every item whose addition was acknowledged ends up in the cart.
const shopWith = (merge) => async (cluster) => {
  const phone = cartService(cluster.client({ nodes: ["n1"] }), merge);
  const laptop = cartService(cluster.client({ nodes: ["n4"] }), merge);
  const added = [];
  for (const [i, item] of ["milk", "eggs", "tea", "jam"].entries()) {
    const device = i % 2 === 0 ? phone : laptop;
    if (await device.add(item)) added.push(item);
  }
  await cluster.settle();
  const items = await phone.items();
  cluster.sometimes("every item is acknowledged", added.length === 4);
  for (const item of added) assert.ok(items.includes(item), `${item} is missing from [${items}]`);
};

const seeds = Number(process.argv[2] ?? 100);

const failure = await fuzz({ seeds }, shopWith(longest)).then(() => null, (error) => error);
assert.match(failure?.message ?? "the wrong merge has passed", /is missing/);
console.log(`Keeping the longest cart: ${failure.message}`);

const { faults, unproven } = await fuzz({ seeds, strict: true }, shopWith(union));
console.log(
  `The union passes ${seeds} seeds with ${faults} faults; ${unproven} had no acknowledged write.`,
);
