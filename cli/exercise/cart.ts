/**
 * Step 4: the clients of a run merge their carts with the student's function. The nodes never look
 * into a value, so the carts are kept here, by the number of the write that stored each.
 */
import { below, pick } from "../../lib/dynamo/types/random.ts";
import { SeededRandom } from "../../lib/random/seeded.ts";
import type { Operation } from "../../lib/simulation/workload/history.ts";
import { Calls, faultyCluster, type Step } from "./step.ts";

const STARTER = `// Step 4 of 4: merge two shopping carts, as an observed-remove set.
//
// Each addition has a name: { item: "milk", by: "c1", count: 3 } is client c1's third addition.
interface Addition {
  item: string;
  by: string;
  count: number;
}

interface Cart {
  // To remove an item, a client drops its additions from this list, and leaves \`seen\` as it is.
  items: Addition[];
  // { c1: 3 }: this cart has seen c1's additions 1 to 3. A client that is not named counts as 0.
  seen: Record<string, number>;
}

// A client calls this to combine its own last cart with each sibling that it reads.
// No added item may be lost, and no removed item may come back.
function mergeCarts(a: Cart, b: Cart): Cart {
  const seen = { ...a.seen };
  for (const [by, count] of Object.entries(b.seen)) seen[by] = Math.max(seen[by] ?? 0, count);
  const holds = (cart: Cart, { by, count }: Addition) =>
    cart.items.some((other) => other.by === by && other.count === count);
  // This is the union of the Dynamo paper (section 4.4): "deleted items can resurface".
  return { items: [...a.items, ...b.items.filter((each) => !holds(a, each))], seen };
}
`;

interface Addition {
  readonly item: string;
  readonly by: string;
  readonly count: number;
}

interface Cart {
  readonly items: readonly Addition[];
  readonly seen: Readonly<Record<string, number>>;
}

const EMPTY: Cart = { items: [], seen: {} };
const ITEMS = ["milk", "bread", "eggs", "tea"];
const CLIENTS = 3;
const UPDATES = 30;
const UPDATE_EVERY_US = 15_000;

const holds = ({ items }: Cart, { item, by, count }: Addition) =>
  items.some((other) => other.item === item && other.by === by && other.count === count);
const hasSeen = ({ seen }: Cart, { by, count }: Addition) => (seen[by] ?? 0) >= count;

/**
 * The correct merge of two observed-remove sets. An addition survives unless the other cart has
 * seen it and does not hold it, which means that it was removed there.
 */
function rightMerge(a: Cart, b: Cart): Cart {
  const seen = { ...a.seen };
  for (const [by, count] of Object.entries(b.seen)) seen[by] = Math.max(seen[by] ?? 0, count);
  const kept = a.items.filter((each) => holds(b, each) || !hasSeen(b, each));
  return { items: [...kept, ...b.items.filter((each) => !hasSeen(a, each))], seen };
}

function isCart(result: unknown): result is Cart {
  const { items, seen } = (result ?? {}) as Partial<Cart>;
  return Array.isArray(items) && items.every((each) => typeof each?.item === "string") &&
    seen?.constructor === Object;
}

function mistakeIn(result: Cart, expected: Cart, inputs: readonly Cart[]): string | null {
  const named = ({ item, by, count }: Addition) => `“${item}” (addition ${count} of ${by})`;
  const extra = result.items.find((each) => !holds(expected, each));
  if (extra !== undefined) {
    return inputs.some((cart) => holds(cart, extra))
      ? `brought back ${named(extra)}, which one cart had seen and removed`
      : `returned ${named(extra)}, which is in neither cart`;
  }
  const lost = expected.items.find((each) => !holds(result, each));
  if (lost !== undefined) return `lost ${named(lost)}, which nobody had removed`;
  if (result.items.length > expected.items.length) return "returned an addition twice";
  const wrong = Object.keys({ ...expected.seen, ...result.seen })
    .find((by) => (result.seen[by] ?? 0) !== (expected.seen[by] ?? 0));
  return wrong === undefined
    ? null
    : `has a wrong count for ${wrong} in 'seen': it must have seen exactly what a or b has seen`;
}

function mergeCarts(calls: Calls, a: Cart, b: Cart): Cart {
  const expected = rightMerge(a, b);
  return calls.make({
    name: "mergeCarts(a, b)",
    inputs: { a, b },
    expected,
    shape: "a cart, { items: [{ item, by, count }, …], seen: { … } }",
    hasShape: isCart,
    mistake: (result) => mistakeIn(result, expected, [a, b]),
  });
}

/**
 * Returns the cart after the client `by` has applied the operation, which removes or adds an item.
 */
function changed(cart: Cart, by: string, { item, removes }: Operation): Cart {
  const items = cart.items.filter((each) => each.item !== removes);
  if (item === undefined) return { items, seen: cart.seen };
  const count = (cart.seen[by] ?? 0) + 1;
  return { items: [...items, { item, by, count }], seen: { ...cart.seen, [by]: count } };
}

export const cart: Step = {
  name: "cart",
  title: "merge a cart",
  exported: "mergeCarts",
  parameters: "a, b",
  starter: STARTER,
  praise: "your carts lose no added item, and bring back no removed one",
  showsMessages: false,
  scenario(seed) {
    const random = SeededRandom.from(seed).child("cart");
    const operations = Array.from({ length: UPDATES }, (_, i) => ({
      atUs: i * UPDATE_EVERY_US,
      client: below(random, CLIENTS),
      act: "update",
      key: "cart",
      node: `n${1 + below(random, 5)}`,
      [pick(random, ["item", "item", "removes"])]: pick(random, ITEMS),
    }));
    return faultyCluster(seed, {}, { kind: "script", clients: CLIENTS, operations });
  },
  attempt(solution) {
    // The calls are always strict, so the first wrong cart ends the run. No check of the store
    // looks into carts and would notice it later.
    const calls = new Calls(solution, true);
    const written = new Map<number, Cart>();
    // Each client remembers the last cart that it wrote. Otherwise it could give two additions the
    // same name.
    const last = new Map<string, Cart>();
    const story: string[] = [];
    const started = (put: Operation) => {
      if (put.kind !== "put") return;
      const by = `c${put.client + 1}`;
      const read = put.parents.map((write) => written.get(write) ?? EMPTY);
      const listed = ({ items }: Cart) => `[${items.map(({ item }) => item).join(", ")}]`;
      const own = last.get(by) ?? EMPTY;
      const siblings = read.map(listed).join(" and ") || "nothing";
      const reads = `  ${by} has ${listed(own)}, reads ${siblings}`;
      story.push(`${reads}, and merges:`);
      const cart = changed(read.reduce((a, b) => mergeCarts(calls, a, b), own), by, put);
      const change = put.item === undefined ? `removes ${put.removes}` : `adds ${put.item}`;
      story[story.length - 1] = `${reads}, ${change}, and writes ${listed(cart)}`;
      written.set(put.id, cart);
      last.set(by, cart);
    };
    return {
      options: { json: false, tracer: { started } },
      witness: () => calls.witness && `${story.join("\n")}\n\n${calls.witness}`,
    };
  },
};
