/**
 * A starting node merges its peers' membership before the replica runs. Tests that it still knows
 * afterwards which ranges its disk lacks.
 */
import { deepEqual, ok } from "node:assert/strict";
import { Membership } from "../../lib/dynamo/membership/membership.ts";
import { changeBy, moveRanges } from "../../tests/core/replica_harness.ts";
import type { DiskMemory } from "./disk_memory.ts";
import { readFlags } from "../config/flags.ts";
import { decideStart } from "./start_decision.ts";

function start(args: string, disk: DiskMemory, more = {}) {
  const facts = { flags: readFlags(args.split(" ")), hasSecret: true, hasKvToken: false, disk };
  const decision = decideStart({ ...facts, freePort: 4444, ...more });
  ok(decision.kind === "start", JSON.stringify(decision));
  return { ...disk, ...decision.remembered, condition: "whole" as const };
}

const NOTHING = { initialConfig: null, fixed: null, membership: null, lastStart: null };
const founder = start(
  "--id n1 --port 1 --n 1 --partitioning random-tokens",
  { ...NOTHING, dataId: "first", condition: undefined, holdsWrites: false },
);
const initialConfig = founder.initialConfig!;
const member = { id: "n2", url: "http://127.0.0.1:2", weight: 1 };

const startsOf = ({ ring }: Membership) =>
  ring.rangesOf("n1").map((range) => ring.range(range).start);

function told(disk: DiskMemory, membership: Membership) {
  const answer = { kind: "cluster", url: member.url, initialConfig, state: membership.state() };
  return start(`--join ${member.url}`, disk, { answer }).membership?.neverComplete;
}

Deno.test("lost ranges stay lost at a start, with all the parts that a join has cut off", () => {
  const membership = new Membership(initialConfig, "n2");
  const neverComplete = startsOf(membership);
  const lost = { ...founder, membership: { ...membership.document(), neverComplete } };
  deepEqual(told(lost, membership), neverComplete);
  membership.merge(changeBy({ kind: "join", member }, membership));
  ok(startsOf(membership).length > neverComplete.length);
  deepEqual(told(lost, membership), startsOf(membership));
  deepEqual(told(founder, membership), undefined, "the parts of a complete range are complete");
});

Deno.test("a backup is not complete for the ranges that its node has got since", () => {
  const membership = new Membership(initialConfig, "n2");
  membership.merge(changeBy({ kind: "join", member }, membership));
  moveRanges(membership);
  const backup = { ...founder, membership: membership.document() };
  const kept = startsOf(membership);
  const { ring } = membership;
  const registers = ring.rangesOf("n2")
    .map((range) => ({ ...ring.register(range), owners: ["n1"], epoch: 9 }));
  membership.merge({ members: [], tokens: [], registers });
  const gained = startsOf(membership).filter((each) => !kept.includes(each));
  ok(gained.length > 0);
  deepEqual(told(backup, membership), gained);
});
