/**
 * Tests the soak test's operator actions on nodes started by hand: this version survives them, and
 * their checks can fail.
 */
import assert from "node:assert/strict";
import { type Act, ACTS, isOperatorAct } from "../../cluster/soak/acts.ts";
import { describe } from "../../cli/soak/report.ts";
import { runSoak, type SoakOptions } from "../../cluster/soak/run.ts";
import { type Bug, withBugs } from "./planted_bugs.ts";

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

const IGNORES_CLAIMS = {
  file: "nodes/process/claims.ts",
  name: "reactToClaim",
  returns: '"ignore"',
};

/** For each act, the bugs that it is there to find, and the failure that it must report. */
const FINDINGS: readonly [Act, Bug[], RegExp][] = [
  [
    "stranger",
    [{ file: "nodes/host/node_identity.ts", name: "isOtherFounding", returns: "false" }],
    /FAIL {2}stranger of n1: the stranger (acknowledged|stores) /,
  ],
  [
    "refound",
    [
      { file: "nodes/process/waiting_server.ts", name: "callerIn", returns: "null" },
      IGNORES_CLAIMS,
    ],
    /FAIL {2}refound of n1, n2: n1 belongs to a second cluster/,
  ],
  [
    "unmounted",
    [
      { file: "lib/dynamo/recovery/recovery.ts", name: "isCalledFirst", returns: "true" },
      { file: "lib/dynamo/recovery/trust.ts", name: "withOtherDisk", returns: "[trust]" },
    ],
    /FAIL {2}unmounted of n., n., n.: n. calls a stored key absent/,
  ],
  [
    "lone",
    [IGNORES_CLAIMS],
    /FAIL {2}lone of n1: after 5 s, it is still a ready cluster of its own/,
  ],
];

for (const [act, bugs, failure] of FINDINGS) {
  Deno.test(`soak: the act ${act} fails nodes with a bug in ${bugs[0].name}`, () =>
    withBugs(bugs, async (nodeProgram) => {
      const settleMs = act === "lone" ? 5_000 : 60_000;
      const report = await runSoak({ ...shortSoak([act]), nodeProgram, settleMs });
      assert.equal(report.ok, false);
      assert.match(describe(report), failure);
    }));
}
