import assert from "node:assert/strict";
import type { MembershipDocument } from "../../dynamo/membership/membership_state.ts";
import { makeInitialRing } from "../../dynamo/ring/initial_ring.ts";
import { Ring } from "../../dynamo/ring/ring.ts";
import { below, shuffled } from "../../dynamo/types/random.ts";
import { SeededRandom } from "../../random/seeded.ts";
import { RegisterLog } from "./register_log.ts";

const NODES = ["n1", "n2", "n3", "n4"];
const PLAN = { partitioning: "equal-partitions", partitions: 4, tokensPerNode: 1, n: 3 } as const;
const MEMBERS = NODES.map((id) => ({ id, weight: 1 }));
const RING = new Ring(makeInitialRing(MEMBERS, PLAN, SeededRandom.from(1)), 3);

/** Logs that a disk has saved a register of the range at the time `at`. */
function save(log: RegisterLog, range: number, epoch: number, owners: string[], at: number): void {
  const { start, end } = RING.range(range);
  const state = { members: [], tokens: [], registers: [{ start, end, epoch, owners }] };
  log.note("n1", { state } as unknown as MembershipDocument, at);
}

function emptyLog(): RegisterLog {
  return Object.assign(new RegisterLog(), { initialRing: RING });
}

function ownersIn(log: RegisterLog): unknown[] {
  return [...RING.ranges].map((range) => log.ownersDuring(RING.range(range).start, 0, Infinity));
}

Deno.test("register log: earlier questions and clones do not change an answer", () => {
  const random = SeededRandom.from(7);
  const saves = Array.from({ length: 30 }, (_, i) => {
    const owners = shuffled(random, NODES).slice(1);
    return [below(random, 4), 2 + below(random, 12), owners, i + 1] as const;
  });
  const asked = emptyLog();
  for (const [i, each] of saves.entries()) {
    const before = ownersIn(asked);
    const clone = asked.clone();
    save(asked, ...each);
    const unasked = emptyLog();
    for (const earlier of saves.slice(0, i + 1)) save(unasked, ...earlier);
    assert.deepEqual(ownersIn(asked), ownersIn(unasked));
    assert.deepEqual(ownersIn(clone), before);
  }
});

Deno.test("register log: registers are ordered by epoch, whichever was saved first", () => {
  const log = emptyLog();
  save(log, 0, 10, ["n1"], 1);
  save(log, 0, 9, ["n2"], 2);
  save(log, 0, 9, ["n3"], 3);
  assert.deepEqual(ownersIn(log)[0], [RING.primaries(0), ["n2"], ["n3"], ["n1"]]);
});
