/** Tests when the process of a leaving node may be ended. */
import assert from "node:assert/strict";
import { ClusterClient } from "../client/cluster_client.ts";
import { Decommissions } from "./decommissions.ts";
import type { NodeProcess, NodeState } from "./supervised_node.ts";

/** Every node that answers knows that n2 has left. */
const client = new ClusterClient({
  fetch: () => {
    const members = [{ id: "n2", url: "", weight: 1, memberStatus: "left" }];
    return Promise.resolve(Response.json({ members, orphanedReplicas: false, hints: 0 }));
  },
});

function nodeIn(id: string, state: NodeState): NodeProcess {
  return { id, url: `http://${id}.invalid`, pid: null, data: "", state, exit: null };
}

/**
 * Watches n2 until it has left, and returns the number of polls. `others` returns the other nodes
 * for each poll.
 */
async function pollsUntilLeft(others: (poll: number) => readonly NodeProcess[]): Promise<number> {
  const closing = new AbortController();
  let polls = 0;
  let endedAt = 0;
  const nodes = () => [nodeIn("n2", "running"), ...others(Math.ceil(++polls / 2))];
  const decommissions = new Decommissions(nodes, client, closing.signal, () => {
    endedAt = Math.ceil(polls / 2);
    return Promise.resolve();
  });
  decommissions.watch("n2");
  await decommissions.stopped();
  return endedAt;
}

Deno.test("decommissions: a node that has left stays while all others are down", async () => {
  const others = (poll: number) => [nodeIn("n1", poll < 3 ? "crashed" : "running")];
  assert.equal(await pollsUntilLeft(others), 3);
});

Deno.test("decommissions: a launcher's only node ends when it has left", async () => {
  assert.equal(await pollsUntilLeft(() => []), 1);
});
