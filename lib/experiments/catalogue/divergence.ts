/**
 * Reproduces section 6.3 of the Dynamo paper: how many versions of a shopping cart its readers see.
 */
import { decimal, integer, latency, requireAtMost } from "../../config/parameters.ts";
import type { SeededRandom } from "../../random/seeded.ts";
import { SimulatedCluster, type Steps } from "../engines/simulated_cluster.ts";
import {
  checkAtLeast,
  checkAtMost,
  checkIf,
  checkThat,
  defineExperiment,
  numberIn,
  rounded,
  type Row,
} from "../experiment.ts";
import { failureWarnings } from "./sentences.ts";

const VERSIONS_SHOWN = 4;

export const DIVERGENCE = defineExperiment({
  name: "divergence",
  title: "How many versions readers see",
  question: "How often does a reader of a shopping cart see more than one version?",
  reproduces: "Dynamo (SOSP 2007), section 6.3: 24 hours of the shopping cart",
  engines: ["simulated"],
  parameters: {
    carts: integer({
      default: 400,
      least: 1,
      most: 100_000,
      about: "number of keys, each with one shopper",
    }),
    robotCarts: integer({
      default: 2,
      least: 0,
      most: 100_000,
      about: "carts that two programs write at the same time, like the paper's busy robots",
    }),
    thinkMs: decimal({ default: 2_000, least: 1, most: 1e7, about: "mean pause of a shopper" }),
    robotThinkMs: decimal({ default: 300, least: 1, most: 1e7, about: "mean pause of a robot" }),
    latency: latency({ default: "LNKD-DISK", about: "of messages between nodes" }),
    nodes: integer({ default: 8, least: 3, most: 100, about: "number of nodes in the cluster" }),
    reads: integer({
      default: 60_000,
      least: 100,
      most: 10_000_000,
      about: "total number of reads",
    }),
  },
  varies: "nothing: one long run",
  reading:
    "A read sees several versions when two writers have read the same cart and both have written it back. Only the robots' carts have two writers, and a check tests that no other cart diverges. The shares depend on this workload, which is not Amazon's. A share of 0 has no mark in the plot.",
  columns: {
    versions: "number of versions that a read saw",
    percent: "the share of all reads that saw so many",
    reads: "reads that saw so many",
    shopperReads: "those of them on carts with one writer",
    missedReads: "those of them that lacked an acknowledged version which no read had seen",
  },
  plots: [{
    name: "versions",
    title: "Reads by the number of versions they see",
    from: "rows",
    mark: "dot",
    x: "versions",
    y: "percent",
    xScale: "point",
    yScale: "log",
    xLabel: "versions",
    yLabel: "% of reads",
    published: true,
  }],
  reference: {
    source:
      "Dynamo, SOSP 2007, section 6.3: 24 hours of the shopping cart service (as printed; the shares do not add up to 100%)",
    whyFar: { percent: "the shares depend on the workload, which is not Amazon's" },
    rows: [[1, 99.94], [2, 0.00057], [3, 0.00047], [4, 0.00009]].map(
      ([versions = 0, percent = 0]): Row => ({ versions, percent }),
    ),
    keys: ["versions"],
    compared: ["percent"],
  },
  validate({ carts, robotCarts }) {
    requireAtMost("robotCarts", robotCarts, "carts", carts);
  },
  points: () => [null],
  run(_, values, { seed, random, onProgress }) {
    const { carts, robotCarts, thinkMs, robotThinkMs, latency, nodes, reads } = values;
    const cluster = new SimulatedCluster({
      nodes,
      latency,
      seed,
      config: { n: 3, r: 2, w: 2, readRepair: true, siblingsMax: 10_000 },
    });
    const seen = new Map<number, number>();
    const seenByShoppers = new Map<number, number>();
    const missed = new Map<number, number>();
    /**
     * For each cart, maps each written value that no read has seen yet to whether its put was
     * acknowledged.
     */
    const unread = new Map<string, Map<string, boolean>>();
    let begun = 0;
    function* writer(key: string, isRobot: boolean, own: SeededRandom): Steps<void> {
      const fresh = unread.get(key) ?? new Map<string, boolean>();
      unread.set(key, fresh);
      const meanMs = isRobot ? robotThinkMs : thinkMs;
      while (true) {
        yield* cluster.sleep(-Math.log(1 - own.float()) * meanMs);
        if (begun >= reads) return;
        if (++begun % 1_000 === 0) onProgress(begun / reads);
        const node = cluster.anyNode(own);
        const value = btoa(`${begun}`);
        // These values are acknowledged and unread. No write can have replaced them, so the next
        // read must return them.
        const due = [...fresh.keys()].filter((each) => fresh.get(each));
        const read = yield* cluster.get(node, key);
        if (read.outcome !== "ok") continue;
        const versions = Math.max(1, read.values.length);
        seen.set(versions, (seen.get(versions) ?? 0) + 1);
        if (!isRobot) seenByShoppers.set(versions, (seenByShoppers.get(versions) ?? 0) + 1);
        for (const each of read.values) fresh.delete(each);
        if (due.some((each) => fresh.has(each))) {
          missed.set(versions, (missed.get(versions) ?? 0) + 1);
        }
        fresh.set(value, false);
        const { outcome } = yield* cluster.put(node, key, value, { context: read.context });
        if (fresh.has(value)) fresh.set(value, outcome === "ok");
      }
    }
    for (let i = 0; i < carts; i++) {
      const key = `cart-${i}`;
      const isRobot = i < robotCarts;
      cluster.spawn(writer(key, isRobot, random.child(`${key} a`)));
      if (isRobot) cluster.spawn(writer(key, isRobot, random.child(`${key} b`)));
    }
    cluster.run();
    const total = [...seen.values()].reduce((sum, count) => sum + count, 0);
    const most = Math.max(VERSIONS_SHOWN, ...seen.keys());
    const rows = Array.from({ length: most }, (_, i): Row => {
      const count = seen.get(i + 1) ?? 0;
      return {
        versions: i + 1,
        percent: rounded(100 * count / total, 7),
        reads: count,
        shopperReads: seenByShoppers.get(i + 1) ?? 0,
        missedReads: missed.get(i + 1) ?? 0,
      };
    });
    return { rows, warnings: failureWarnings(total < begun) };
  },
  claims: { "reads that see … version": null, "reads that miss": "robots" },
  checks({ rows }) {
    const shares = rows.map((row) => numberIn(row, "percent"));
    const falls = shares.every((share, i) => i === 0 || share <= (shares[i - 1] as number));
    const diverged = rows.slice(1).reduce((sum, row) => sum + numberIn(row, "shopperReads"), 0);
    const missed = rows.reduce((sum, row) => sum + numberIn(row, "missedReads"), 0);
    const kept = checkAtMost("reads that miss a concurrent write", missed, 0);
    return [
      checkAtLeast("reads that see one version", shares[0] ?? 0, 99.9, "%"),
      checkThat(
        "% of reads that see 1, 2, 3 … versions",
        falls,
        shares.map((share) => rounded(share)).join(", "),
        "never rising",
      ),
      checkAtMost("reads that see several versions of a cart with one writer", diverged, 0),
      checkIf(missed > 0 || shares[0] !== 100, kept, "robots whose writes overlap"),
    ];
  },
});
