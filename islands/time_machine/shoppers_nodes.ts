/**
 * Chooses the node that a shopper sends a request to. The choice depends on the faults, so a replay
 * with other faults must choose again.
 */
import type { Scenario } from "../../lib/simulation/scenario/scenario.ts";
import { operationsOf } from "../../lib/simulation/scenario/script.ts";
import type { ScriptedOperation } from "../../lib/simulation/workload/workload_plan.ts";
import { CartWalk } from "./cart_walk.ts";
import { CART, SHOPPERS, shoppersOf } from "./client_names.ts";
import { LastingFaults } from "./lasting_faults.ts";

/**
 * Returns the node that a shopper asks. Ann starts at the cart's first owner and Bob at its last,
 * and each takes the next running node. In a split, Ann stays on the near side and Bob on the far
 * side, as long as a node runs there. `order` is the cart's preference list.
 */
export function nodeOfShopper(
  shopper: string,
  order: readonly string[],
  n: number,
  { running, farSide }: LastingFaults,
): string {
  const isBob = shopper === SHOPPERS[1];
  const first = isBob ? n - 1 : 0;
  const inOrder = [...order.slice(first), ...order.slice(0, first)];
  const usable = inOrder.filter((id) => running.includes(id));
  return usable.find((id) => farSide.includes(id) === isBob) ?? usable[0] ?? inOrder[0] as string;
}

/**
 * Returns a function that adapts a changed copy of the scenario, so that its shoppers ask the nodes
 * that they would choose under its faults. A request that `original` sends to another node, as the
 * user's own may be, keeps its node.
 */
export function reroutingOf(original: Scenario): (changed: Scenario) => Scenario {
  const isChosen = operationsOf(original).map((each) => each.node === choiceIn(original, each));
  return (changed) => {
    const { workload } = changed;
    if (workload.kind !== "script" || !isChosen.includes(true)) return changed;
    const operations = workload.operations.map((each, i) => {
      const node = isChosen[i] ? choiceIn(changed, each) : null;
      return node === null || node === each.node ? each : { ...each, node };
    });
    return { ...changed, workload: { ...workload, operations } };
  };
}

/**
 * Returns the node that a shopper would choose for this request. Null unless it is a shopper's
 * request for the cart.
 */
function choiceIn(scenario: Scenario, { client, key, atUs }: ScriptedOperation): string | null {
  const shopper = shoppersOf(scenario)[client];
  if (shopper === undefined || key !== CART) return null;
  const { nodes, spares, faults, config, seed } = scenario;
  const atMs = atUs / 1_000;
  const knobs = { nodes: nodes.length, n: config.n, tokens: config.tokensPerNode };
  const walk = new CartWalk(CART, knobs, seed);
  const founders = walk.order;
  // A file may have the name of the front page's scenario but other nodes. Then no choice can be
  // predicted.
  if (nodes.some(({ id }) => !founders.includes(id))) return null;
  const begun = faults.filter((fault) => fault.atMs <= atMs).toSorted((a, b) => a.atMs - b.atMs);
  for (const fault of begun) {
    if (fault.kind === "join") walk.join(fault.node);
    else if (fault.kind === "leave" || fault.kind === "remove") walk.leave(fault.node);
  }
  const ids = [...founders, ...spares.map(({ id }) => id)];
  return nodeOfShopper(shopper, walk.order, config.n, new LastingFaults(faults, ids, atMs));
}
