import assert from "node:assert/strict";
import type { NodeChange, NodeProcess, NodeState } from "../launcher/launcher.ts";
import { AvailabilityMeter } from "./availability.ts";
import { stoppedClock } from "../../tests/support/stopped_clock.ts";

const nodeAt = (id: string, state: NodeState): NodeProcess => ({
  id,
  url: `http://${id}:1`,
  pid: 1,
  data: "",
  state,
  exit: null,
});

/**
 * Returns a meter for three fake nodes that answer with `status`, and a function that changes a
 * node's state.
 */
function metered(status: () => number, quorum = 2) {
  let listener = (_: NodeChange) => {};
  const nodes = ["a", "b", "c"].map((id) => nodeAt(id, "running"));
  const onChange = (given: typeof listener) => {
    listener = given;
    return () => {};
  };
  const reply = () => Promise.resolve(new Response(null, { status: status() }));
  const meter = new AvailabilityMeter({ nodes, onChange }, quorum, reply);
  const client = meter.client();
  const put = (id: string, outcome: "ok" | "indeterminate", during = () => {}) =>
    client.request("puts", async () => {
      const answer = client.fetch(`http://${id}:1/kv/k`, { method: "PUT" });
      during();
      await answer;
      return outcome === "ok" ? { outcome } : { outcome, error: { code: "lost" } };
    });
  const become = (id: string, state: NodeState) =>
    listener({ node: nodeAt(id, state), before: "running" });
  return { meter, put, become, counts: () => meter.report.requests.whole.puts };
}

Deno.test("soak: a failure of a node that is up counts, with its reason; one of a dying node does not", async () => {
  const { meter, put, become, counts } = metered(() => 503);
  await put("a", "ok");
  await put("a", "indeterminate");
  assert.deepEqual(counts(), { requests: 2, served: 1 });
  assert.deepEqual(meter.report.unserved, { "puts: lost": 1 });
  // The connection breaks before the launcher knows that the process is gone.
  await put("a", "indeterminate", () => meter.ending(["a"]));
  become("a", "killed");
  await put("a", "indeterminate");
  assert.deepEqual(counts(), { requests: 2, served: 1 });
  assert.equal(meter.report.excluded, 2);
});

Deno.test("soak: requests fail without blame while fewer nodes are up than a quorum needs", async () => {
  using clock = stoppedClock();
  const { put, become, counts, meter } = metered(() => 503);
  become("a", "killed");
  await put("c", "indeterminate", () => become("b", "killed"));
  become("b", "running");
  assert.deepEqual([counts().requests, meter.report.excluded], [0, 1]);
  clock.nowMs += 2;
  await put("c", "indeterminate");
  assert.deepEqual([counts().requests, meter.report.excluded], [1, 1]);
});
