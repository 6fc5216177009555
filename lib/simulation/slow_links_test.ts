/** Tests that background work sends values over a slow link about once, and at its speed. */
import assert from "node:assert/strict";
import type { RequestOf } from "../dynamo/types/peer_messages.ts";
import { sizeOf } from "../faults/message_size.ts";
import { runScenario } from "./run.ts";
import { parseScenario } from "./scenario/scenario.ts";
import type { TracedMessage } from "./world/tracer.ts";

const LARGE = { keys: 24, valueBytes: 150_000 };
/** These values are just below `largeRecordBytes`. */
const SMALL = { keys: 1_200, valueBytes: 3_900 };
/** The links become slow at this time, when all keys are written. */
const SLOW_MS = 1_000;
const WORK_MS = 2_000;
/**
 * The times that a value needs on the links: as long as 1 MB at 20 Mbit/s, and longer than the
 * timeout of 2 s.
 */
const VALUE_MS = [400, 3_000];
/** The time that a small value needs at 2 Mbit/s. */
const SMALL_VALUE_MS = 16;

const REPAIR = { antiEntropyIntervalMs: 1_000 };
const WIPE = { kind: "wipe", atMs: WORK_MS, node: "n3", downMs: 0 };
const CRASH = { kind: "crash", atMs: 0, node: "n3", downMs: WORK_MS };
const CASES = {
  "a refill beside anti-entropy": { config: REPAIR, fault: WIPE },
  "a join": { spares: [{ id: "s1" }], fault: { kind: "join", atMs: WORK_MS, node: "s1" } },
  "a leave": { nodes: 4, fault: { kind: "leave", atMs: WORK_MS, node: "n3" } },
  "anti-entropy": { config: REPAIR, fault: CRASH },
  "hinted handoff": { nodes: 4, config: { sloppy: true, hintedHandoff: true }, fault: CRASH },
};

/** Runs a case, and returns which records were sent to whom over the slow links, and when. */
function copiesIn({ config = {}, fault, ...cluster }, valueMs: number, values = LARGE) {
  const { keys, valueBytes } = values;
  // The simulator's messages hold a value as base64.
  const sentBytes = valueBytes * 4 / 3;
  const operations = Array.from({ length: keys }, (_, i) => (
    { atUs: 100_000 + i * 240_000 / keys, client: 0, act: "put", key: `k${i}`, node: "n1" }
  ));
  const bytesPerSecond = Math.round(sentBytes / valueMs * 1_000);
  const forMs = 1.5 * keys * valueMs;
  const scenario = parseScenario({
    nodes: 3,
    ...cluster,
    config: { partitions: 4, gossipIntervalMs: 1_000, ...config },
    workload: { kind: "script", valueBytes, operations },
    endWhenIdle: false,
    durationMs: SLOW_MS + forMs,
    faults: [{ kind: "bandwidth", atMs: SLOW_MS, forMs, bytesPerSecond }, fault],
  });
  const copies: { readonly name: string; readonly atMs: number }[] = [];
  const sent = ({ to, content, about }: TracedMessage, at: number): void => {
    if (to === "clients" || at < SLOW_MS * 1_000 || sizeOf(content) < sentBytes) return;
    // The reads with which a run ends have no purpose, and are no background work.
    const { key, purpose } = (about ?? content) as RequestOf<"replica.get" | "replica.put">;
    if (purpose !== undefined) copies.push({ name: `${key} to ${to}`, atMs: at / 1_000 });
  };
  assert.deepEqual(runScenario(scenario, { tracer: { sent } }).violations, []);
  return copies;
}

for (const [name, given] of Object.entries(CASES)) {
  Deno.test(`slow links: ${name} sends each large value about once, without pauses`, () => {
    for (const valueMs of VALUE_MS) {
      const copies = copiesIn(given, valueMs);
      const needed = new Set(copies.map(({ name }) => name)).size;
      assert.ok(needed > LARGE.keys / 2, `only ${needed} copies were made`);
      assert.ok(copies.length <= 1.15 * needed, `${copies.length} were sent for ${needed} copies`);
      const tookMs = Math.max(...copies.map(({ atMs }) => atMs)) - WORK_MS;
      assert.ok(tookMs <= 1.15 * needed * valueMs, `${needed} copies took ${tookMs} ms`);
    }
  });
}

Deno.test("slow links: a refill beside anti-entropy sends each small value about once", () => {
  const copies = copiesIn(CASES["a refill beside anti-entropy"], SMALL_VALUE_MS, SMALL);
  const needed = new Set(copies.map(({ name }) => name)).size;
  assert.ok(needed >= SMALL.keys, `only ${needed} copies were made`);
  assert.ok(copies.length <= 1.05 * needed, `${copies.length} were sent for ${needed} copies`);
});
