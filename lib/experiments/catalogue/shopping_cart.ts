/**
 * Dynamo section 4.4: "an 'add to cart' operation is never lost. However, deleted items can
 * resurface." Two shoppers share each cart and take turns, so only the partition makes conflicts.
 */
import { listed, plural } from "../../text/format.ts";
import type { PutResult } from "../../client/results.ts";
import { SetWriter, type Store, type WriterOptions } from "../../client/writers.ts";
import type { SeededRandom } from "../../random/seeded.ts";
import { type SplitCluster, splitCluster } from "../engines/split_cluster.ts";
import {
  checkAtLeast,
  checkAtMost,
  checkIf,
  defineExperiment,
  numberIn,
  type Row,
} from "../experiment.ts";
import { integer } from "../../config/parameters.ts";

type Shopper =
  & Pick<SetWriter, "read">
  & Record<"add" | "remove", (item: string, options?: WriterOptions) => Promise<PutResult>>;

const MERGES = {
  "last write wins": { mode: "lww", shopper: listShopper },
  "union": { mode: "dvv", shopper: listShopper },
  "observed-remove set": {
    mode: "dvv",
    shopper: (client: Store, key: string): Shopper => new SetWriter(client, key),
  },
} as const;
type Merge = keyof typeof MERGES;

const CONFIG = {
  n: 3,
  r: 2,
  w: 2,
  sloppy: true,
  hintedHandoff: true,
  readRepair: true,
  gossipIntervalMs: 0,
  antiEntropyIntervalMs: 0,
  patienceMs: 100,
  timeoutMs: 10_000,
};
const ALL_OWNERS: WriterOptions = { r: 3, w: 3, sloppy: false };
const REMOVAL_SHARE = 1 / 3;

export const SHOPPING_CART = defineExperiment({
  name: "shopping-cart",
  title: "The shopping cart",
  question: "What is in a cart after two shoppers have changed it on both sides of a partition?",
  reproduces:
    "Dynamo (SOSP 2007), section 4.4: no addition is lost, but deleted items can resurface",
  engines: ["simulated", "live"],
  parameters: {
    carts: integer({ default: 20, least: 1, most: 100, about: "carts, each with two shoppers" }),
    items: integer({ default: 4, least: 1, most: 20, about: "items in a cart at the start" }),
    changes: integer({
      default: 10,
      least: 2,
      most: 50,
      about: "changes of a cart by both shoppers together; about a third are removals",
    }),
  },
  varies: "how versions of a cart are merged, and whether the network is partitioned",
  reading:
    "Four nodes (N=3, R=2, W=2) are split two against two, with one shopper of each cart on each side. Sloppy quorums let both sides write. After the partition, the cart is read from all its owners. Last write wins keeps one side's cart, and drops the other side's additions and removals. A union of the siblings keeps all additions, but cannot tell an item that one side removed from one that the other side added. The client library's observed-remove set can, because it records which additions each side has seen. All rows make the same changes. The rows with a whole network are the control, and use strict quorums.",
  columns: {
    merge: "how versions of a cart are merged",
    network: "whole, or partitioned while the shoppers make their changes",
    itemsAdded: "items whose addition was acknowledged, with those at the start",
    itemsRemoved: "items whose removal was acknowledged",
    itemsLost: "items that were added and never removed, and are missing at the end",
    itemsBack: "items that were removed, and are in the cart at the end",
    wrongCarts: "carts with an item that is lost or back",
    rivalCarts: "carts in which each shopper added an item and kept it",
    oneSidedRemovals: "items from the start that just one of the two shoppers removed",
    unacknowledgedChanges:
      "changes that failed or whose outcome is unknown; their items are not judged",
  },
  plots: [{
    name: "wrong",
    title: "Wrong items after the partition",
    from: "wrong",
    mark: "bar",
    x: "merge",
    y: "items",
    facet: "fault",
    xLabel: "merge",
    yLabel: "items",
  }],
  // All rows are computed in one point, because they need the same random changes, and each point
  // has its own seed.
  points: () => [null],
  async run(_, { carts, items, changes }, context) {
    const scripts = Array.from(
      { length: carts },
      (_, cart) => scriptOf(items, changes, context.random.child(`cart ${cart}`)),
    );
    const merges = Object.keys(MERGES) as Merge[];
    const rows: Row[] = [];
    for (const merge of merges) {
      const cluster = await splitCluster({ ...CONFIG, mode: MERGES[merge].mode }, context);
      try {
        for (const network of ["whole", "partitioned"] as const) {
          rows.push(await runCarts(cluster, merge, network, scripts, context.signal));
          context.onProgress(rows.length / (2 * merges.length));
        }
      } finally {
        await cluster.close();
      }
    }
    const wrong = rows.filter(({ network }) => network === "partitioned").flatMap((row) => [
      { merge: row.merge ?? null, fault: "added, but lost", items: numberIn(row, "itemsLost") },
      { merge: row.merge ?? null, fault: "removed, but back", items: numberIn(row, "itemsBack") },
    ]);
    return { rows, series: { wrong } };
  },
  answer(rows, { carts }) {
    const split = rows.filter(({ network }) => network === "partitioned");
    const right = split.filter(({ wrongCarts }) => wrongCarts === 0).map(({ merge }) =>
      `“${merge}”`
    );
    const costs = split.filter(({ wrongCarts }) => wrongCarts !== 0).map((row) =>
      `“${row.merge}” loses ${row.itemsLost} of ${row.itemsAdded} added items, ` +
      `and brings back ${row.itemsBack} of ${row.itemsRemoved} removed ones`
    );
    const winners = right.length === 0 ? "no way to merge" : listed(right);
    const losers = costs.length === 0 ? "no item is lost or comes back" : costs.join("; ");
    const allCarts = plural(carts, "cart");
    return `After a partition, every cart is right with ${winners}. In ${allCarts}, ${losers}.`;
  },
  claims: {
    "added items lost": null,
    "removed items back": null,
    "wrong carts without a partition": null,
    "changes that were not acknowledged": null,
  },
  checks({ rows }) {
    const split = (merge: Merge, column: string) =>
      numberIn(rows.find((row) => row.merge === merge && row.network === "partitioned"), column);
    const sum = (of: readonly Row[], column: string) =>
      of.reduce((all, row) => all + numberIn(row, column), 0);
    const whole = rows.filter(({ network }) => network === "whole");
    const set = "observed-remove set";
    // A way to merge is required to show its known flaw only if the shoppers' changes can provoke
    // that flaw.
    const flaw = (name: string, count: number, cause: string, needs: string) =>
      checkIf(count > 0 || rows[0]?.[cause] !== 0, checkAtLeast(name, count, 1), needs);
    return [
      flaw(
        "last write wins: added items lost",
        split("last write wins", "itemsLost"),
        "rivalCarts",
        "a cart to which both shoppers add an item",
      ),
      checkAtMost("union: added items lost", split("union", "itemsLost"), 0),
      flaw(
        "union: removed items back",
        split("union", "itemsBack"),
        "oneSidedRemovals",
        "a cart from which just one shopper removes an item that both have",
      ),
      checkAtMost(`${set}: added items lost`, split(set, "itemsLost"), 0),
      checkAtMost(`${set}: removed items back`, split(set, "itemsBack"), 0),
      checkAtMost("wrong carts without a partition", sum(whole, "wrongCarts"), 0),
      checkAtMost("changes that were not acknowledged", sum(rows, "unacknowledgedChanges"), 0),
    ];
  },
});

interface Change {
  readonly side: number;
  readonly kind: "add" | "remove";
  readonly item: string;
}
interface Script {
  readonly start: readonly Change[];
  readonly changes: readonly Change[];
}

/**
 * Draws the changes that the two shoppers make to one cart. No item is added twice, and a shopper
 * removes only the initial items and its own. So the correct cart is beyond dispute: it has what
 * was added and not removed.
 */
function scriptOf(items: number, changes: number, random: SeededRandom): Script {
  const first = Array.from({ length: items }, (_, i) => `item ${i}`);
  const known = [[...first], [...first]];
  return {
    start: first.map((item) => ({ side: 0, kind: "add", item })),
    changes: Array.from({ length: changes }, (_, i): Change => {
      const side = i % 2;
      const own = known[side] as string[];
      if (own.length > 0 && random.float() < REMOVAL_SHARE) {
        const [item] = own.splice(Math.floor(random.float() * own.length), 1);
        return { side, kind: "remove", item: item as string };
      }
      const item = `item ${items + i}`;
      own.push(item);
      return { side, kind: "add", item };
    }),
  };
}

async function runCarts(
  cluster: SplitCluster,
  merge: Merge,
  network: "whole" | "partitioned",
  scripts: readonly Script[],
  signal: AbortSignal,
): Promise<Row> {
  const carts = await Promise.all(scripts.map(async (script, index) => {
    const key = `cart-${network}-${index}`;
    const clients = await cluster.clientsOf(key);
    const shoppers = clients.map((client) => MERGES[merge].shopper(client, key));
    // The final read uses a new shopper without any local state, so that it shows what the store
    // really has.
    const reader = MERGES[merge].shopper(clients[0] as Store, key);
    return { script, shoppers, reader, acknowledged: new Set<Change>() };
  }));
  const play = (part: keyof Script, options: WriterOptions) =>
    Promise.all(carts.map(async ({ script, shoppers, acknowledged }) => {
      for (const change of script[part]) {
        signal.throwIfAborted();
        const put = await (shoppers[change.side] as Shopper)[change.kind](change.item, options);
        if (put.outcome === "ok") acknowledged.add(change);
      }
    }));
  await play("start", ALL_OWNERS);
  if (network === "partitioned") await cluster.split();
  await play("changes", { sloppy: network === "partitioned" });
  if (network === "partitioned") await cluster.heal();
  const judged = await Promise.all(carts.map(async ({ script, reader, acknowledged }) => {
    // Every write was coordinated by an owner, so a read from all owners sees every write.
    const read = await reader.read(ALL_OWNERS);
    if (read.outcome !== "ok") throw new Error(`Cannot read a cart: ${read.error.message}`);
    const all = [...script.start, ...script.changes];
    return { ...judge(all, acknowledged, read.value), ...conflictsOf(script) };
  }));
  const columns = Object.keys(judged[0] ?? {});
  const sumOf = (column: string) => judged.reduce((all, row) => all + numberIn(row, column), 0);
  return { merge, network, ...Object.fromEntries(columns.map((name) => [name, sumOf(name)])) };
}

function conflictsOf({ start, changes }: Script): Row {
  const removals = ({ item }: Change) =>
    changes.filter((other) => other.kind === "remove" && other.item === item).length;
  const kept = changes.filter((change) => removals(change) === 0);
  return {
    rivalCarts: new Set(kept.map(({ side }) => side)).size === 2 ? 1 : 0,
    oneSidedRemovals: start.filter((change) => removals(change) === 1).length,
  };
}

function judge(
  changes: readonly Change[],
  acknowledged: ReadonlySet<Change>,
  cart: readonly string[],
): Row {
  const unknown = changes.filter((change) => !acknowledged.has(change));
  const certain = changes.filter(({ item }) => !unknown.some((other) => other.item === item));
  const itemsOf = (kind: Change["kind"]) =>
    new Set(certain.filter((change) => change.kind === kind).map(({ item }) => item));
  const added = itemsOf("add");
  const removed = itemsOf("remove");
  const itemsLost = [...added].filter((item) => !removed.has(item) && !cart.includes(item)).length;
  const itemsBack = cart.filter((item) => removed.has(item)).length;
  return {
    itemsAdded: added.size,
    itemsRemoved: removed.size,
    itemsLost,
    itemsBack,
    wrongCarts: itemsLost + itemsBack > 0 ? 1 : 0,
    unacknowledgedChanges: unknown.length,
  };
}

/**
 * Returns a shopper that keeps the cart as in the Dynamo paper: a plain list, whose siblings are
 * merged by their union.
 */
function listShopper(client: Store, key: string): Shopper {
  async function read(options: WriterOptions = {}) {
    const got = await client.get(key, options);
    if (got.outcome !== "ok") return got;
    const items = (got.found === false ? [] : got.siblings)
      .flatMap(({ value }): string[] => JSON.parse(new TextDecoder().decode(value)));
    return { outcome: got.outcome, value: [...new Set(items)], context: got.context };
  }
  async function write(
    change: (items: string[]) => string[],
    options?: WriterOptions,
  ): Promise<PutResult> {
    const got = await read(options);
    if (got.outcome !== "ok") return got;
    return client.put(key, JSON.stringify(change(got.value)), { ...options, context: got.context });
  }
  return {
    read,
    add: (item, options) => write((items) => [...items, item], options),
    remove: (item, options) => write((items) => items.filter((other) => other !== item), options),
  };
}
