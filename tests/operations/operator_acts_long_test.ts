/**
 * Tests the soak test's operator actions on nodes started by hand: this version survives them, and
 * their checks can fail.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { type Act, ACTS, isOperatorAct } from "../../cluster/soak/acts.ts";
import { describe } from "../../cli/soak/report.ts";
import { runSoak, type SoakOptions } from "../../cluster/soak/run.ts";
import { withRelease } from "../released/released.ts";

/** Returns the options of a soak test that lasts until each action has happened once. */
function shortSoak(acts: readonly Act[], output: string[] = []): SoakOptions {
  return {
    launch: {
      nodes: 4,
      port: 0,
      config: {
        timeoutMs: 1_000,
        partitions: 8,
        gossipIntervalMs: 200,
        antiEntropyIntervalMs: 200,
      },
      onOutput: (id, line) => void output.push(`${id} | ${line}`),
    },
    clients: 2,
    keys: 16,
    seconds: 1,
    roundSeconds: 1,
    acts,
    actMs: 200,
    settleMs: 60_000,
    seed: "soak of an operator",
  };
}

Deno.test("soak: hand-started nodes stand every act of an operator, after a part with faults", async () => {
  const acts: Act[] = ["pause", ...ACTS.filter(isOperatorAct)];
  const output: string[] = [];
  const report = await runSoak(shortSoak(acts, output));
  assert.equal(report.ok, true, `${describe(report)}\n${output.slice(-40).join("\n")}`);
  assert.equal(report.rounds, 3);
  assert.deepEqual(acts.filter((act) => isOperatorAct(act) && report.acts[act] === 0), []);
});

Deno.test("soak: a release that takes a stranger for a member fails that act", async () => {
  await withRelease("04a3087", async (project) => {
    const nodeProgram = join(project, "cli", "node.ts");
    const report = await runSoak({ ...shortSoak(["stranger"]), nodeProgram });
    assert.equal(report.ok, false);
    assert.match(describe(report), /FAIL {2}stranger of n1: the stranger (acknowledged|stores) /);
  });
});

Deno.test("soak: a release that trusts empty directories fails the acts with --peers", async () => {
  await withRelease("e82594cd", async (project) => {
    const nodeProgram = join(project, "cli", "node.ts");
    const failures = [
      ["refound", /FAIL {2}refound of n1, n2: n1 belongs to a second cluster/],
      ["unmounted", /FAIL {2}unmounted of n., n., n.: n. calls a stored key absent/],
      ["lone", /FAIL {2}lone of n1: after 5 s, it is still a ready cluster of its own/],
    ] as const;
    for (const [act, failure] of failures) {
      const settleMs = act === "lone" ? 5_000 : 60_000;
      assert.match(
        describe(await runSoak({ ...shortSoak([act]), nodeProgram, settleMs })),
        failure,
      );
    }
  });
});
