import assert from "node:assert/strict";
import lateAnswer from "../../tests/scenarios/late_answer_of_orphaned_replicas.json" with {
  type: "json",
};
import lateCheck from "../../tests/scenarios/late_check_of_refused_directory.json" with {
  type: "json",
};
import membershipNotTaken from "../../tests/scenarios/membership_not_taken.json" with {
  type: "json",
};
import sameMoment from "../../tests/scenarios/acknowledged_as_the_read_began.json" with {
  type: "json",
};
import joinedWhileFencing from "../../tests/scenarios/ranges_joined_while_fencing.json" with {
  type: "json",
};
import removalUnheard from "../../tests/scenarios/removal_known_to_a_removed_node.json" with {
  type: "json",
};
import grownRange from "../../tests/scenarios/range_grown_beyond_its_fence.json" with {
  type: "json",
};
import writeOnRemoved from "../../tests/scenarios/write_on_a_removed_node_only.json" with {
  type: "json",
};
import deadUnheard from "../../tests/scenarios/dead_node_removed_by_a_removed_one.json" with {
  type: "json",
};
import overtakenRead from "../../tests/scenarios/read_overtaken_by_a_drop.json" with {
  type: "json",
};
import earlyReturn from "../../tests/scenarios/return_before_removal_is_answered.json" with {
  type: "json",
};
import fenceLost from "../../tests/scenarios/fence_lost_with_all_who_knew.json" with {
  type: "json",
};
import earlyCall from "../../tests/scenarios/call_before_the_start.json" with { type: "json" };
import earlyReplacement from "../../tests/scenarios/replacement_before_removal_is_answered.json" with {
  type: "json",
};
import removalThatFailed from "../../tests/scenarios/removal_that_failed.json" with {
  type: "json",
};
import removedWhileJoining from "../../tests/scenarios/removed_while_joining.json" with {
  type: "json",
};
import returnWhileReplaced from "../../tests/scenarios/return_while_replaced.json" with {
  type: "json",
};
import allLeave from "../../tests/scenarios/all_members_leave.json" with { type: "json" };
import twoLives from "../../tests/scenarios/two_lives_of_one_incarnation.json" with {
  type: "json",
};
import unconfirmedOwner from "../../tests/scenarios/unconfirmed_owner_is_no_primary.json" with {
  type: "json",
};
import { Run, runScenario } from "./run.ts";
import { parseScenario } from "./scenario/scenario.ts";

Deno.test("clients execute exactly the workload's number of operations, also with updates", () => {
  for (const operations of [0, 1, 2, 3, 50, 51]) {
    for (const acts of [{ update: 1 }, { update: 3, get: 1, put: 1, delete: 1 }]) {
      for (const seed of [1, 2, 3]) {
        const result = runScenario(parseScenario({
          seed,
          workload: { operations, clients: 4, keys: 3, acts },
        }));
        assert.equal(result.operations.total, operations);
        assert.equal(result.operations.ok, operations);
        const kinds = Object.values(result.operations.byKind);
        assert.equal(kinds.reduce((sum, { ok }) => sum + ok, 0), operations);
      }
    }
  }
});

Deno.test("healing reads are counted separately, and happen only without anti-entropy", () => {
  const workload = { operations: 40, clients: 4, keys: 5 };
  const healingReads = (config: Record<string, unknown>) => {
    const result = runScenario(parseScenario({ seed: 1, config, workload }));
    assert.equal(result.operations.total, 40);
    return result.healingReads;
  };
  const withReads = healingReads({ gossipIntervalMs: 0, antiEntropyIntervalMs: 0 });
  assert.ok(withReads.total >= 5, `${withReads.total}`);
  assert.equal(withReads.total, withReads.ok + withReads.failed + withReads.indeterminate);
  assert.equal(healingReads({ gossipIntervalMs: 500, antiEntropyIntervalMs: 1_000 }).total, 0);
});

Deno.test("a run ends only after a node that was slow has handled what had arrived", () => {
  const run = Run.start(parseScenario({
    seed: 3,
    config: { timeoutMs: 100, gossipIntervalMs: 50, antiEntropyIntervalMs: 1_000 },
    faults: [{ kind: "slow-node", atMs: 0, forMs: 1_000, node: "n2", stepMs: 50 }],
    workload: { operations: 30, clients: 4, keys: 3, acts: { put: 1 } },
  }));
  while (!run.advance(10_000));
  assert.equal(run.result().ok, true);
  assert.deepEqual(run.simulation.waiting.filter(({ kind }) => kind === "arrival"), []);
});

Deno.test("a spare that never joins does not count as started again", () => {
  const { sometimes, ok } = runScenario(parseScenario({
    nodes: 3,
    spares: [{ id: "s1" }, { id: "s2" }],
    workload: { operations: 5 },
  }));
  assert.ok(ok);
  assert.equal(sometimes["node started again"], 0);
});

Deno.test("a membership that could not be saved is saved again, even without other activity", () => {
  // The disk of n3 fails once, at the last change of a join.
  const { checks, faults } = runScenario(parseScenario(membershipNotTaken));
  assert.ok((faults.join ?? 0) > 0 && (faults["disk-failing"] ?? faults["disk-full"] ?? 0) > 0);
  assert.deepEqual(checks.find(({ name }) => name === "convergence")?.violations, []);
});

Deno.test("a late result for an earlier check of orphaned replicas does not affect the next check", () => {
  // A removal, a flapping network and expired hints: n3 gets the failure of its call late.
  const { checks, faults } = runScenario(parseScenario(lateAnswer));
  assert.ok((faults.remove ?? 0) > 0);
  assert.deepEqual(checks.find(({ name }) => name === "convergence")?.violations, []);
});

Deno.test("a late boot check of a refused data directory does not replace the current life", () => {
  const { ok, faults } = runScenario(parseScenario(lateCheck));
  assert.ok((faults.remove ?? 0) > 0 && (faults.return ?? 0) > 0);
  assert.equal(ok, true);
});

Deno.test("a node does not return while another node is still replacing it", () => {
  assert.equal(runScenario(parseScenario(returnWhileReplaced)).ok, true);
});

Deno.test("a node whose removal failed can stay a member with its data directory", () => {
  assert.equal(runScenario(parseScenario(removalThatFailed)).ok, true);
});

Deno.test("an owner whose disk is not confirmed counts as a stand-in, not towards PW", () => {
  assert.equal(runScenario(parseScenario(unconfirmedOwner)).ok, true);
});

Deno.test("a write that is acknowledged in the moment in which a read begins need not be read", () => {
  assert.equal(runScenario(parseScenario(sameMoment)).ok, true);
});

Deno.test("a leaving node whose ranges are joined meanwhile fences no range by its old number", () => {
  const { ok, violations } = runScenario(parseScenario(joinedWhileFencing));
  assert.deepEqual([ok, violations], [true, []]);
});

Deno.test("a register writer that is removed while it joins ranges shares no epoch with its successor", () => {
  assert.deepEqual(runScenario(parseScenario(removedWhileJoining)).violations, []);
});

Deno.test("a removal of which only another removed node knows binds no member", () => {
  for (const scenario of [removalUnheard, deadUnheard]) {
    assert.deepEqual(runScenario(parseScenario(scenario)).violations, []);
  }
});

Deno.test("a range that has grown beyond its fence still acknowledges the writes under way there", () => {
  assert.deepEqual(runScenario(parseScenario(grownRange)).violations, []);
});

Deno.test("an unacknowledged write that only a removed node has stored may vanish", () => {
  assert.deepEqual(runScenario(parseScenario(writeOnRemoved)).violations, []);
});

Deno.test("a former owner keeps its copy for a slow read that it began as an owner", () => {
  assert.deepEqual(runScenario(parseScenario(overtakenRead)).violations, []);
});

Deno.test("a node may return with a new directory before its removal is answered", () => {
  for (const scenario of [earlyReturn, earlyReplacement]) {
    assert.deepEqual(runScenario(parseScenario(scenario)).violations, []);
  }
});

Deno.test("a node answers no call before it has looked at its disk", () => {
  assert.deepEqual(runScenario(parseScenario(earlyCall)).violations, []);
});

Deno.test("a known limit: a fence is lost with its disk while all who know of the move are away", () => {
  const { violations } = runScenario(parseScenario(fenceLost));
  assert.deepEqual([...new Set(violations.map(({ checker }) => checker))], ["fences-hold"]);
});

Deno.test("a node that was wiped twice in a row is known by its last life, also after late gossip", () => {
  const { violations } = runScenario(parseScenario(twoLives));
  assert.deepEqual(violations, []);
});

Deno.test("if all members are told to leave, all go but the one that took over their ranges", () => {
  const { violations } = runScenario(parseScenario(allLeave));
  assert.deepEqual(violations, []);
});
