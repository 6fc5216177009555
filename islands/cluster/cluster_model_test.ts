import assert from "node:assert/strict";
import type { RingState } from "../../lib/dynamo/ring/ring_state.ts";
import {
  clusterDetail,
  nodeView,
  requestEvent,
  runOf,
} from "../../tests/dashboard/page_examples.ts";
import type { ClusterDetail, NodeState, NodeStatus, ProtocolEvent } from "../../contract/api.ts";
import { ClusterApi } from "./cluster_api.ts";
import { allowedActs } from "../../contract/cluster/allowed_acts.ts";
import { NODE_ACTS } from "../../contract/api.ts";
import { ClusterModel } from "./cluster_model.ts";
import { KeysModel } from "./keys/keys_model.ts";
import { LoadModel } from "./load/load_model.ts";

const detail = clusterDetail();
const ring = detail.ring as RingState;

function modelOf(initial: ClusterDetail, answer: (url: string) => Response) {
  const requests: string[] = [];
  const api = new ClusterApi("a", (url, init) => {
    requests.push(`${init?.method ?? "GET"} ${url}`);
    return Promise.resolve(answer(url));
  });
  const keys = new KeysModel(api, { key: "", outcome: null }, { r: 2, w: 2 });
  return { model: new ClusterModel(initial, api, new LoadModel(api, []), keys), requests };
}

Deno.test("the ring appears when the cluster runs, and an unchanged ring stays the same object", () => {
  const starting: ClusterDetail = { ...detail, state: "starting", ring: null, nodes: [] };
  const { model } = modelOf(starting, () => Response.json({}));
  assert.ok(model.ring.value === null);
  model.apply({ event: "cluster", data: detail });
  const drawn = model.ring.peek();
  assert.equal(drawn?.rangeCount, 16);
  model.apply({ event: "cluster", data: structuredClone(detail) });
  model.apply({ event: "nodes", data: [nodeView("n1", { state: "killed" })] });
  assert.equal(model.ring.value, drawn);
  assert.equal(model.cluster.value.nodes[0]?.state, "killed");
});

Deno.test("ring and remaining owner changes follow the event stream", () => {
  const { model } = modelOf(detail, () => Response.json({}));
  const drawn = model.ring.peek();
  const segments = Array.from({ length: 16 }, (_, range) => ({
    start: drawn?.range(range).start ?? "",
    owners: range === 3 ? ["n9", "n2", "n3"] : drawn?.primaries(range) ?? [],
    epoch: range === 3 ? 2 : 1,
  }));
  model.apply({ event: "ring", data: { ...ring, segments } });
  assert.deepEqual(model.ring.value?.primaries(3), ["n9", "n2", "n3"]);
  model.apply({ event: "transfers", data: { left: 4, most: 9, leaving: ["n2"] } });
  assert.equal(model.cluster.value.transfers.left, 4);
});

Deno.test("a request's copies are outdated by a start or a hint that is gone, not by a crash", () => {
  const node = (pid: number | null, hints: number) =>
    nodeView("n1", { pid, status: { hints: { n2: hints } } });
  const outdates = (before, after) => {
    const { model } = modelOf({ ...detail, nodes: [before] }, () => Response.json({}));
    model.apply({ event: "nodes", data: [after] });
    return model.keys.isOutdated.value;
  };
  const changes = [node(null, 1), node(7, 2), node(8, 1), node(7, 0)];
  assert.deepEqual(changes.map((each) => outdates(node(7, 1), each)), [false, false, true, true]);
});

Deno.test("a request's copies are outdated by anti-entropy only if it has repaired a key", () => {
  const outdates = (keysRepaired: number) => {
    const { model } = modelOf(detail, () => Response.json({}));
    const found = { ranges: 1, rangesDiffering: 1, keysRepaired, tookUs: 1 };
    const data = { type: "anti-entropy", node: "n1", peer: "n2", at: 1, ...found };
    model.apply({ event: "protocol", data });
    return model.keys.isOutdated.value;
  };
  assert.deepEqual([0, 1].map(outdates), [false, true]);
});

Deno.test("the history comes whole at first, and then grows", () => {
  const { model } = modelOf(detail, () => Response.json({}));
  const rates = { opsPerSecond: 9, failedPerSecond: 0, p50Ms: 1, p99Ms: 2 };
  const sample = { at: 1_000, ...rates, nodes: 5, hints: 0, divergentKeys: 0 };
  model.apply({ event: "history", data: { samples: [sample], markers: [] } });
  model.apply({ event: "sample", data: { ...sample, at: 2_000 } });
  model.apply({ event: "marker", data: { at: 1_500, kind: "fault", text: "n1 was killed" } });
  assert.deepEqual(model.history.value.samples.map(({ at }) => at), [1_000, 2_000]);
  assert.equal(model.history.value.markers.length, 1);
});

Deno.test("a selected node has one action at a time, and a refusal is shown", async () => {
  const problem = { type: "x", title: "No", status: 409, detail: "it is killed" };
  const { model, requests } = modelOf(
    detail,
    (url) =>
      url.endsWith("kill") ? Response.json({}) : Response.json(problem, {
        status: 409,
        headers: { "Content-Type": "application/problem+json" },
      }),
  );
  model.select("n2");
  assert.equal(model.selectedNode.value?.id, "n2");
  const killing = model.act("n2", "kill");
  assert.equal(model.busy.value, "n2:kill");
  await model.act("n2", "pause");
  await killing;
  assert.deepEqual(requests, ["POST /api/clusters/a/nodes/n2/kill"]);
  assert.equal(model.busy.value, null);
  await model.act("n2", "pause");
  assert.equal(model.actProblem.value?.detail, "it is killed");
  model.select("n2");
  assert.equal(model.selected.value, "n2", "choosing it again changes nothing");
  assert.equal(model.actProblem.value, null);
});

Deno.test("a node that has left is not selected any more: the ring stands out as a whole", () => {
  const { model } = modelOf(detail, () => Response.json({}));
  model.select("n2");
  assert.equal(model.selected.value, "n2");
  model.apply({ event: "nodes", data: detail.nodes.filter(({ id }) => id !== "n2") });
  assert.equal(model.selected.value, null);
});

Deno.test("protocol events go to the feed, and the end of the cluster is shown", () => {
  const { model } = modelOf(detail, () => Response.json({}));
  model.apply({ event: "protocol", data: requestEvent() });
  model.apply({ event: "dropped", data: { count: 3 } });
  model.feed.flush();
  assert.equal(model.feed.entries.value.length, 1);
  assert.equal(model.feed.dropped.value, 3);
  model.apply({ event: "ended", data: {} });
  assert.equal(model.connection.value, "gone");
});

Deno.test("every action is allowed in some state, and none where it makes no sense", () => {
  const states = ["starting", "running", "paused", "stopped", "killed", "crashed"] as const;
  for (const act of NODE_ACTS) {
    assert.ok(states.some((state) => allowedActs(state).includes(act)), act);
  }
  assert.ok(!allowedActs("running").includes("resume"));
  assert.ok(!allowedActs("killed").includes("kill"));
});

Deno.test("a cluster is live only while a node runs", async () => {
  const { model } = modelOf(detail, () => Response.json({ runs: [] }));
  await model.connected();
  const livenessWith = (...states: NodeState[]) => {
    model.apply({ event: "nodes", data: states.map((state, i) => nodeView(`n${i}`, { state })) });
    return model.liveness.value;
  };
  assert.equal(livenessWith("killed", "running"), "live");
  assert.equal(livenessWith("stopped", "stopped"), "stopped");
  assert.equal(livenessWith("killed", "stopped"), "down");
  assert.equal(livenessWith("crashed", "crashed"), "down");
  assert.equal(livenessWith("killed", "paused"), "paused");
  assert.equal(livenessWith("starting", "stopped"), "starting");
  model.apply({ event: "cluster", data: { ...detail, state: "failed", nodes: [] } });
  assert.equal(model.liveness.value, "failed");
  model.disconnected();
  assert.equal(model.liveness.value, "lost");
});

Deno.test("a load has the drawer's room while its tab is open", () => {
  const { model } = modelOf(detail, () => Response.json({}));
  model.tab.value = "load";
  assert.equal(model.isLoadWide.peek(), false);
  model.apply({ event: "load", data: runOf(1, "get", [1]) });
  model.select("n1");
  assert.equal(model.isLoadWide.peek(), true);
  model.tab.value = "faults";
  assert.equal(model.isLoadWide.peek(), false);
});

Deno.test("failed calls to a node that the caller believes is down stay out of the feed", () => {
  const { model } = modelOf(detail, () => Response.json({}));
  const status = { hints: {}, peers: { n2: { up: false }, n3: { up: true } } } as unknown;
  model.apply({ event: "nodes", data: [nodeView("n1", { status: status as NodeStatus })] });
  for (const to of ["n2", "n3"]) {
    const call = { type: "call-failed", node: "n1", at: 1, to, method: "gossip", reason: "gone" };
    model.apply({ event: "protocol", data: call as ProtocolEvent });
  }
  model.feed.flush();
  assert.deepEqual(model.feed.entries.value.map(({ text }) => text), ["gossip to n3 failed: gone"]);
});

Deno.test("a node keeps its seat for every key, and while others come and go", () => {
  const { model } = modelOf(detail, () => Response.json({}));
  const first = model.seats.value;
  for (const key of ["a", "b", "cart"]) {
    model.typeKey(key);
    assert.deepEqual([...model.seats.value], [...first]);
  }
  const withSpares = (
    ...ids
  ) => [...detail.nodes, ...ids.map((id) => ({ ...detail.nodes[0], id }))];
  model.apply({ event: "nodes", data: withSpares("n8", "n10") });
  const second = model.seats.value;
  model.apply({ event: "nodes", data: withSpares("n10") });
  for (const [id, turn] of model.seats.value) {
    assert.equal(turn, first.get(id) ?? second.get(id), id);
  }
  assert.equal(new Set(second.values()).size, first.size + 2);
});

Deno.test("the partitions are shown for a change of members, and the quorums for a request", () => {
  const { model } = modelOf(detail, () => Response.json({}));
  const views = [model.view.value];
  model.tab.value = "membership";
  views.push(model.view.value);
  model.selection.value = { kind: "key", key: "k" };
  views.push(model.view.value);
  model.view.value = "clocks";
  model.selection.value = { kind: "key", key: "other" };
  assert.deepEqual([...views, model.view.value], ["quorums", "hashing", "quorums", "clocks"]);
});
