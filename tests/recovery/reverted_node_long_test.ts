/**
 * Tests what a node process does when it is told of a revert. A process cannot be put back with its
 * memory, so the test plays a peer that knows a later state of the node.
 */
import { equal, match } from "node:assert/strict";
import { PROTOCOL_VERSION } from "../../nodes/rpc/messages.ts";
import { withDirectory } from "../support/live_cluster.ts";
import { until } from "../support/until.ts";
import { AdvisedCluster } from "./advised_cluster.ts";

/** Calls n1 in the name of n2. */
async function callAsPeer(it, method, params) {
  const envelope = { protocol: PROTOCOL_VERSION, cluster: "dynamo", sender: "n2", incarnation: 1 };
  const call = { jsonrpc: "2.0", id: 1, method, params: { envelope, ...params } };
  const body = new TextEncoder().encode(JSON.stringify(call));
  const { result, error } = await (await it.call("n1", "/rpc", { method: "POST", body })).json();
  equal(error, undefined);
  return result;
}

Deno.test("a node warns of two versions under one dot, and starts again after a revert", () =>
  withDirectory(async (directory) => {
    await using it = new AdvisedCluster(directory, "http://127.0.0.1");
    await it.create();
    await it.untilReady();
    await it.write();
    const logged = () => it.nodes.get("n1").logged();

    await it.set("n1", "twice", "first");
    const { siblings: [first] } = await callAsPeer(it, "replica.get", { key: "twice" });
    const twin = { key: "twice", siblings: [{ ...first, value: btoa("second") }] };
    const { twins } = await callAsPeer(it, "replica.put", { ...twin, purpose: "replicate" });
    equal(`${twins}`, `${first.dot}`);
    const isIt = ({ code }) => code === "dot-reused";
    const { next } = (await it.untilStatus("the warning", (all) => all.some(isIt))).find(isIt);
    match(next, /^Read .* merge .* put .* the read's context/);
    await until("the log names the key", () => /under one dot.*twice/.test(logged()));
    const context = (await it.call("n1", "/kv/twice")).headers.get("x-dynamo-context");
    await it.set("n1", "twice", "both", { "x-dynamo-context": context });

    const { newer } = await callAsPeer(it, "gossip", { digest: [], membership: "" });
    const own = newer.find(([id]) => id === "n1");
    const HEARTBEAT = 5;
    await callAsPeer(it, "gossip.states", { states: [own.with(HEARTBEAT, 1_000_000)] });
    await until("n1 has refilled its disk", () => /recovery has ended/.test(logged()));
    match(logged(), /'n1' starts again: .* put back to a snapshot with its memory/);
    await it.untilHealthy();
    await it.compare();
  }));
