import assert from "node:assert/strict";
import type { PeerHealth } from "../../lib/dynamo/counters.ts";
import type { DownCause } from "../../lib/dynamo/gossip/down_cause.ts";
import { nodeStatus, nodeView } from "../../tests/dashboard/page_examples.ts";
import type { NodeState, NodeView } from "../api.ts";
import { describeHints, describeSuspicion, hintsHeld, suspicionOf } from "./suspicion.ts";

function view(
  id: string,
  peers: Record<string, PeerHealth>,
  state: NodeState = "running",
): NodeView {
  return nodeView(id, { state, status: nodeStatus({ peers }) });
}

const up = (phi: number | null) => ({ up: true, phi, cause: null });
const down = (phi: number, cause: DownCause = "silent") => ({ up: false, phi, cause });

Deno.test("suspicion has the highest phi of the running nodes, and those that believe it down", () => {
  const nodes = [
    view("n1", { n2: up(1.5), n3: up(0.1) }),
    view("n2", { n1: down(50), n3: down(50) }, "paused"),
    view("n3", { n1: up(null), n2: down(9, "refused") }),
  ];
  assert.deepEqual(suspicionOf(nodes, "n2"), {
    phi: 9,
    downBy: ["n3"],
    causes: ["refused"],
    reports: 2,
  });
  assert.deepEqual(suspicionOf(nodes, "n1"), { phi: null, downBy: [], causes: [], reports: 1 });
  assert.deepEqual(suspicionOf(nodes, "n9"), { phi: null, downBy: [], causes: [], reports: 0 });
});

Deno.test("suspicions and hints are described in a phrase", () => {
  const describe = (downBy: string[], reports = 4, causes: DownCause[] = ["silent"]) =>
    describeSuspicion({ phi: 9, downBy, causes, reports });
  assert.equal(describe([]), null);
  assert.equal(describe(["n1"]), "n1 believes it is down (phi 9.0: no heartbeat)");
  assert.equal(describe(["n1", "n3"]), "n1 and n3 believe it is down (phi 9.0: no heartbeat)");
  assert.equal(
    describe(["n1", "n3", "n4", "n5"]),
    "all 4 other nodes believe it is down (phi 9.0: no heartbeat)",
  );
  assert.equal(describe(["n1", "n3"], 2), "n1 and n3 believe it is down (phi 9.0: no heartbeat)");
  // A refused call marks a node down at once, so the text does not mention phi.
  assert.equal(describe(["n1"], 4, ["refused"]), "n1 believes it is down (a call was refused)");
  assert.equal(
    describe(["n1", "n3"], 4, ["unanswered", "silent"]),
    "n1 and n3 believe it is down (calls are not answered; phi 9.0: no heartbeat)",
  );
  assert.equal(describeHints({}), null);
  assert.equal(describeHints({ n3: 0 }), null);
  assert.equal(describeHints({ n3: 1 }), "1 hint for n3");
  assert.equal(describeHints({ n3: 10, n4: 2 }), "12 hints: 10 for n3 and 2 for n4");
  assert.equal(hintsHeld({ n3: 10, n4: 2 }), 12);
});
