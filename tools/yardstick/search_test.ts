import assert from "node:assert/strict";
import { PLANTED } from "./bugs.ts";
import { WITHOUT_GUARDS } from "./guards.ts";
import { search } from "./search.ts";

/**
 * Runs a search in which each simulation takes one second. `withBug` and `without` list the failing
 * checkers for each seed, with null for a run that hangs.
 */
function searched(withBug, without, budgetSeconds) {
  const simulate = ({ seed }, bug) => {
    const checkers = (bug === null ? without : withBug)[seed];
    return Promise.resolve(checkers && { checkers, cpuSeconds: 1 });
  };
  return search(simulate, PLANTED[0], 0, budgetSeconds);
}

Deno.test("yardstick: only a checker that is silent without the bug finds it", async () => {
  const result = await searched([[], ["a"], ["a", "b"]], [[], ["a"], ["a"]], 9);
  assert.deepEqual(result, { seed: 2, cpuSeconds: 3, checker: "b", hangs: false });
});

Deno.test("yardstick: a run that ends beyond the budget, or never, misses the bug", async () => {
  assert.equal((await searched([[], ["a"]], [[], []], 1)).checker, null);
  const result = await searched([[], null], [], 9);
  assert.deepEqual(result, { seed: 1, cpuSeconds: 1, checker: null, hangs: true });
});

Deno.test("yardstick: a seed that fails without a guard's cover alone does not count", async () => {
  const bug = WITHOUT_GUARDS.find(({ baseline }) => baseline !== undefined);
  const simulate = ({ scenario: { seed } }, planted) => {
    const fails = planted === bug || (planted === bug.baseline && seed === 0);
    return Promise.resolve({ checkers: fails ? ["a"] : [], cpuSeconds: 1 });
  };
  assert.equal((await search(simulate, bug, 0, 9)).seed, 1);
});
