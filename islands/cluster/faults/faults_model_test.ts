import assert from "node:assert/strict";
import { signal } from "@preact/signals";
import { ClusterApi } from "../cluster_api.ts";
import { describeFault, shortFault } from "../../../contract/cluster/fault_words.ts";
import { FAULT_KINDS, FaultsModel } from "./faults_model.ts";

function modelOf(answer: () => Response) {
  const requests: string[] = [];
  const api = new ClusterApi("a", async (url, init) => {
    requests.push([init?.method, url, await new Request("http://x", init).text()].join(" ").trim());
    return answer();
  });
  const nodes = signal(["n1", "n2", "n3"]);
  return { model: new FaultsModel(api, nodes), nodes, requests };
}

Deno.test("a fault is sent with the fields of its kind, and ended by its number", async () => {
  const { model, requests } = modelOf(() => new Response(null, { status: 204 }));
  await model.begin();
  model.change({ kind: "delay", node: "n2", peer: "n3", direction: "out", ms: 7 });
  await model.begin();
  await model.end(3);
  await model.end();
  assert.deepEqual(requests, [
    'POST /api/clusters/a/faults {"kind":"cut","node":"n1","direction":"both"}',
    'POST /api/clusters/a/faults {"kind":"delay","node":"n2","peer":"n3","direction":"out","ms":7}',
    "DELETE /api/clusters/a/faults/3",
    "DELETE /api/clusters/a/faults",
  ]);
});

Deno.test("a node is not its own peer, and one that is gone is not chosen", () => {
  const { model, nodes } = modelOf(() => new Response());
  model.change({ node: "n2", peer: "n3" });
  model.change({ node: "n3" });
  assert.deepEqual([model.draft.value.node, model.draft.value.peer], ["n3", ""]);
  nodes.value = ["n1", "n2"];
  assert.equal(model.draft.value.node, "n1");
});

Deno.test("a refusal is shown until the next request succeeds", async () => {
  const problem = { type: "x", title: "No", status: 409, detail: "too many" };
  let answer = () => Response.json(problem, { status: 409 });
  const { model } = modelOf(() => answer());
  await model.begin();
  assert.equal(model.problem.value?.detail, "too many");
  answer = () => new Response(null, { status: 204 });
  await model.end();
  assert.equal(model.problem.value, null);
});

Deno.test("each fault is described by a sentence", () => {
  const { model } = modelOf(() => new Response());
  const describe = (change: Parameters<FaultsModel["change"]>[0]) => {
    model.change(change);
    return describeFault(model.order.value);
  };
  const describeShort = (change: Parameters<FaultsModel["change"]>[0]) => {
    model.change(change);
    return shortFault(model.order.value);
  };
  assert.deepEqual(FAULT_KINDS.map(({ kind }) => describe({ kind })), [
    "n1 is cut off from all other nodes",
    "messages between n1 and all other nodes take 50 ms longer",
    "10% of the messages between n1 and all other nodes are lost",
    "every disk access of n1 takes 50 ms longer",
    "the disk of n1 is full",
    "10% of the disk accesses of n1 fail",
  ]);
  assert.equal(describe({ kind: "cut", peer: "n2" }), "n1 and n2 are cut off from each other");
  assert.equal(describe({ direction: "out" }), "n2 gets no messages from n1");
  assert.equal(describe({ direction: "in" }), "n1 gets no messages from n2");
  assert.equal(describe({ kind: "loss" }), "10% of the messages from n2 to n1 are lost");
  assert.equal(describe({ kind: "cut", peer: "" }), "n1 gets no messages from any other node");
  assert.equal(describe({ direction: "out" }), "no other node gets messages from n1");

  assert.deepEqual(FAULT_KINDS.map(({ kind }) => describeShort({ kind })), [
    "cut",
    "+50 ms",
    "10% loss",
    "slow disk",
    "disk full",
    "bad disk",
  ]);
});
