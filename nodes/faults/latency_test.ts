/** Tests the latency that `--latency` and `/faults` inject into calls and their answers. */
import { deepEqual, equal } from "node:assert/strict";
import type { PeerRequest } from "../../lib/dynamo/types/peer_messages.ts";
import { parseLegs } from "../../lib/random/latency.ts";
import { SeededRandom } from "../../lib/random/seeded.ts";
import type { CallAnswer } from "../rpc/peer_caller.ts";
import { readFaults } from "./fault_settings.ts";
import { Faults } from "./faults.ts";
import { FaultyCaller } from "./faulty_calls.ts";
import { virtualDelays } from "../../tests/support/virtual_delays.ts";

const GET: PeerRequest = { method: "replica.get", key: "k" };
const PUT: PeerRequest = { method: "replica.put", key: "k", siblings: [], purpose: "replicate" };
const GOSSIP: PeerRequest = { method: "gossip.states", states: [] };
const STORED: CallAnswer = { kind: "reply", reply: { status: "stored" } };
const TIMEOUT_MS = 5_000;

interface Bench {
  readonly caller: FaultyCaller;
  /** How much time each call had left when it was sent. */
  readonly leftMs: number[];
  /** Makes a call, and resolves with the time of its round trip. */
  ask(request: PeerRequest, to?: string): Promise<number>;
}

async function withLatency(
  latency: string | undefined,
  work: (bench: Bench) => Promise<void>,
  faults: Faults | null = null,
): Promise<void> {
  using _time = virtualDelays();
  const leftMs: number[] = [];
  const zones: Record<string, string> = { n1: "a", n2: "a", n3: "b" };
  const caller = new FaultyCaller({
    inner: {
      call: (_to, _request, timeoutMs, answer) => {
        leftMs.push(timeoutMs);
        queueMicrotask(() => answer(STORED));
      },
    },
    self: "n1",
    memberOf: (id) => ({ id, url: `http://${id}`, weight: 1, zone: zones[id] ?? "" }),
    legs: latency === undefined ? undefined : parseLegs(latency),
    faults,
    random: SeededRandom.from(1),
  });
  const ask = async (request: PeerRequest, to = "n2") => {
    const startedMs = performance.now();
    await new Promise((resolve) => caller.call(to, request, TIMEOUT_MS, resolve));
    return performance.now() - startedMs;
  };
  try {
    await work({ caller, leftMs, ask });
  } finally {
    caller.close();
  }
}

Deno.test("latency: each leg delays its own message and shortens the time that the call has left", async () => {
  await withLatency("W=30;A=0;R=20;S=40;other=0", async ({ ask, leftMs }) => {
    equal(await ask(GET), 60);
    equal(await ask(PUT), 30);
    const [get, put] = leftMs as [number, number];
    equal(TIMEOUT_MS - get, 20);
    equal(TIMEOUT_MS - put, 30);
  });
});

Deno.test("latency: a message without a delay is not held", async () => {
  await withLatency("W=0;A=0;R=1000;S=1000", async ({ ask, caller }) => {
    const asked = ask(GOSSIP);
    equal(caller.messagesDelayed, 0);
    await asked;
  });
});

Deno.test("latency: calls made at the same time are delayed independently", async () => {
  await withLatency("uniform(0,60)", async ({ ask, caller }) => {
    const took = await Promise.all(Array.from({ length: 40 }, () => ask(GET)));
    equal(Math.max(...took) - Math.min(...took) > 20, true);
    equal(caller.messagesDelayed, 0);
  });
});

Deno.test("latency: each leg is drawn from the distribution", async () => {
  await withLatency("uniform(0,4000)", async ({ ask }) => {
    const took = await Promise.all(Array.from({ length: 4_000 }, () => ask(PUT)));
    // The sum of two uniform delays, there and back, has a triangular distribution.
    const sharesBelow = [2_000, 4_000, 6_000]
      .map((limit) => Math.round(8 * took.filter((ms) => ms < limit).length / took.length));
    deepEqual(sharesBelow, [1, 4, 7]);
  });
});

Deno.test("latency: remote adds to calls into other zones, and /faults adds to all calls", async () => {
  const faults = new Faults("n1", SeededRandom.from(1));
  await withLatency("W=1;A=0;R=0;S=0;remote=30", async ({ ask }) => {
    equal(await ask(GET, "n3"), 60);
    faults.set(readFaults({ latency: "W=0;A=0;R=0;S=40" }, ["n2", "n3"]));
    equal(await ask(GET, "n2"), 40);
    equal(await ask(GET, "n3"), 100);
  }, faults);
  await withLatency(undefined, async ({ ask, leftMs }) => {
    equal(await ask(GET), 40);
    deepEqual(leftMs.length, 1);
  }, faults);
});

Deno.test("loss: so many calls get no answer, because they or their answers are lost", () => {
  let sent = 0;
  let answered = 0;
  const caller = new FaultyCaller({
    inner: {
      call: (_to, _request, _timeoutMs, answer) => {
        sent++;
        answer(STORED);
      },
    },
    self: "n1",
    memberOf: () => null,
    loss: 0.2,
    faults: null,
    random: SeededRandom.from(1),
  });
  for (let i = 0; i < 10_000; i++) caller.call("n2", GET, TIMEOUT_MS, () => answered++);
  caller.close();
  equal(Math.round(sent / 1_000), 8);
  equal(Math.round(answered / 1_000), 6);
});
