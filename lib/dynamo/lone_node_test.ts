/** Tests a cluster of one node, which has no peer to confirm, repair or replace anything. */
import assert from "node:assert/strict";
import { SeededRandom } from "../random/seeded.ts";
import { Replica } from "./replica.ts";
import { makeInitialRing } from "./ring/initial_ring.ts";
import type { ClientRequest } from "./types/client_messages.ts";
import { clusterConfig } from "./types/config.ts";
import type { Effect, Event } from "./types/events.ts";

const KEY = "greeting";

/** Returns a restarted node, the effects of its start, and a function that runs a step. */
function restarted(dataId = "d1") {
  const config = clusterConfig({ n: 1, r: 1, w: 1 });
  const members = [{ id: "n1", url: "http://n1", weight: 1, dataId: "d1" }];
  const ring = makeInitialRing(members, config, SeededRandom.from(7));
  const previous = { incarnation: 1, bootNumber: 1 };
  const life = { dataId, incarnation: 2, bootNumber: 2, writes: 0, previous };
  const boot = { self: "n1", ...life, condition: "whole" } as const;
  const replica = new Replica({ config, members, ring }, SeededRandom.from(7), boot);
  const step = (event: Event) => {
    const effects: Effect[] = [];
    replica.step(1_000_000, event, effects);
    return effects;
  };
  return { replica, step, begun: step({ kind: "start" }) };
}

const get: ClientRequest = { method: "get", key: KEY };
const idOf = (effects: readonly Effect[], kind: "load" | "store") =>
  effects.flatMap((effect) => effect.kind === kind ? [effect.id] : [])[0] ?? -1;

Deno.test("a node alone: it serves at once after a restart", () => {
  const { replica, step, begun } = restarted();
  assert.ok(begun.every(({ kind }) => kind !== "emit"), "it reports no answers of others");
  assert.equal(replica.isReady, true);
  assert.equal(replica.recovery.status, "settled");
  const load = step({ kind: "client", id: 1, request: get });
  const [answer] = step({ kind: "loaded", id: idOf(load, "load"), record: null });
  assert.ok(answer?.kind === "respond" && answer.reply.status === "read");
});

Deno.test("a node alone: a damaged record is given up, as nobody else can have it", () => {
  const { replica, step } = restarted();
  const damaged = { kind: "storage-failed", reason: "checksum", unreadable: true } as const;
  const load = step({ kind: "client", id: 1, request: get });
  const again = step({ ...damaged, id: idOf(load, "load") });
  const marking = step({ ...damaged, id: idOf(again, "load") });
  const seen = step({ kind: "stored", id: idOf(marking, "store") });
  assert.deepEqual(
    seen.flatMap((effect) => effect.kind === "emit" ? [effect.observation] : []),
    [{ type: "recovered", key: KEY, isLost: true }],
  );
  assert.equal(replica.stats().counters.recovered, 0);
  assert.equal(replica.conversationsOpen, 0);
});

Deno.test("a node alone: on an empty disk it is settled as soon as it has registered the directory", () => {
  const { replica, step, begun } = restarted("d2");
  assert.equal(replica.recovery.status, "recovering");
  for (let saves = begun, round = 0; saves.length > 0; round++) {
    assert.ok(round < 100, "there is an end to what it saves");
    saves = saves.flatMap((effect) =>
      effect.kind === "save" || effect.kind === "save-disk-state"
        ? step({ kind: "stored", id: effect.id })
        : []
    );
  }
  assert.deepEqual([replica.isReady, replica.recovery.status], [true, "settled"]);
  assert.equal(replica.membership.entry("n1")?.member.dataId, "d2");
});
