import assert from "node:assert/strict";
import { nodeStatus, nodeView } from "../../tests/dashboard/page_examples.ts";
import type { NodeStatus, NodeView } from "../api.ts";
import { type HintQueue, hintQueues, lastExchanges, repairTotals } from "./repairs.ts";

function view(id: string, status: Partial<NodeStatus>, state: NodeView["state"] = "running") {
  return nodeView(id, { state, status: nodeStatus(status) });
}

Deno.test("queues of hints show how they grow and drain, until they are empty", () => {
  let queues: readonly HintQueue[] = [];
  const counts = [10, 30, 5].map((count) => {
    queues = hintQueues([
      view("n1", { hints: { n2: 0, n3: count } }),
      view("n2", { hints: { n3: 7 } }, "killed"),
    ], queues);
    return queues.map(({ holder, target, count, peak, change }) =>
      `${holder} ${target} ${count}/${peak} ${change}`
    );
  });
  assert.deepEqual(counts, [["n1 n3 10/10 10"], ["n1 n3 30/30 20"], ["n1 n3 5/30 -25"]]);
  assert.deepEqual(hintQueues([view("n1", { hints: {} })], queues), []);
});

Deno.test("comparisons of trees are listed newest first, and added up", () => {
  const report = (peer: string, startedAt: number) => {
    const figures = { ranges: 9, rangesDiffering: 1, keysRepaired: 1, keysFailed: 0 };
    return { peer, startedAt, tookUs: 5, ...figures, completed: true };
  };
  const { repairs } = nodeStatus();
  const nodes = [
    view("n1", {
      repairs: { ...repairs, keysRepaired: 3, last: { n2: report("n2", 5), n3: report("n3", 9) } },
    }),
    view("n2", {
      repairs: { ...repairs, keysRepaired: 4, copiedBytes: 10, last: { n1: report("n1", 7) } },
    }),
  ];
  const shown = lastExchanges(nodes, 2).map(({ node, peer }) => `${node} ${peer}`);
  assert.deepEqual(shown, ["n1 n3", "n2 n1"]);
  assert.deepEqual(repairTotals(nodes), { keysRepaired: 7, comparedBytes: 0, copiedBytes: 10 });
});
