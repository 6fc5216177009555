import { deepEqual } from "node:assert/strict";
import { prepare } from "../../lib/experiments/catalogue/catalogue.ts";
import { SeededRandom } from "../../lib/random/seeded.ts";
import { clusterLauncher } from "../../cluster/experiments/experiment_clusters.ts";

Deno.test("shopping-cart: its checks hold on real processes", async () => {
  const { signal } = new AbortController();
  const prepared = prepare("shopping-cart", "live", { carts: "4", changes: "4" });
  const { rows } = await prepared.run(0, {
    engine: "live",
    random: SeededRandom.from(1),
    seed: 1,
    signal,
    onProgress: () => {},
    launch: clusterLauncher(signal),
  });
  deepEqual(prepared.checks(rows, {}).filter(({ passed }) => !passed), []);
});
