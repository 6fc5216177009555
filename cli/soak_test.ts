/** The soak: what its ledger counts as a loss, and a short run with real processes. */
import assert from "node:assert/strict";
import { dirname } from "node:path";
import { fileURLToPath } from "node:url";
import type { PutResult } from "../lib/client/client.ts";
import { type HistoryEntry, HistoryWriter } from "../lib/simulation/workload/history_file.ts";
import { Ledger, setOfText, textOfSet } from "./soak/ledger.ts";
import { describe } from "./soak/report.ts";
import { runSoak } from "./soak/run.ts";

const PROJECT = dirname(dirname(fileURLToPath(import.meta.url)));
const ERROR = { message: "", status: 503, code: "quorum-not-met", tried: [] };
const OK: PutResult = {
  outcome: "ok",
  context: "",
  coordinator: "n1",
  acks: ["n1", "n2"],
  hints: [],
  node: "",
};

Deno.test("soak: acknowledged writes must exist, refused ones must not, the others may", () => {
  const ledger = new Ledger();
  const ends: readonly [string, PutResult][] = [
    ["kept", OK],
    ["gone", OK],
    ["refused", { outcome: "failed", error: ERROR }],
    ["unsure", { outcome: "indeterminate", error: ERROR }],
  ];
  for (const [element, result] of ends) {
    ledger.begin("k", element);
    ledger.end("k", element, result);
  }
  ledger.begin("k", "under way");
  const found = setOfText(textOfSet(new Set(["kept", "refused", "unsure", "nobody's"])));
  const { lost, surfaced, strangers } = ledger.compare("k", found);
  assert.deepEqual(lost.map(({ element }) => element), ["gone"]);
  assert.deepEqual([surfaced, strangers], [["refused"], ["nobody's"]]);
  const { acknowledged, failed, indeterminate, puts } = ledger.counts;
  assert.deepEqual([acknowledged, failed, indeterminate, puts], [2, 1, 1, 5]);
  assert.deepEqual(ledger.compare("other", new Set()).lost, []);
});

Deno.test("soak: no acknowledged write is lost while nodes are killed, paused and cut off", async () => {
  const acts: string[] = [];
  const report = await runSoak({
    launch: {
      nodes: 5,
      port: 0,
      config: {
        n: 3,
        r: 2,
        w: 2,
        timeoutMs: 1_000,
        gossipIntervalMs: 200,
        handoffIntervalMs: 200,
        antiEntropyIntervalMs: 200,
      },
    },
    clients: 16,
    keys: 64,
    seconds: 8,
    roundSeconds: 8,
    acts: ["kill", "pause", "cut"],
    actMs: 700,
    settleMs: 60_000,
    seed: "soak test",
    onAct: (act) => void acts.push(act),
  });
  const told = JSON.stringify(report, null, 1);
  assert.deepEqual(report.verdict.lost, [], told);
  assert.deepEqual(report.verdict.surfaced, [], told);
  assert.deepEqual(report.verdict.strangers, [], told);
  assert.equal(report.convergence.converged, true, told);
  assert.equal(report.ok, true);
  assert.deepEqual(new Set(acts), new Set(["kill", "pause", "cut"]), "each has befallen them");
  const { puts, acknowledged, failed, indeterminate } = report.operations;
  assert.equal(acknowledged + failed + indeterminate, puts, "every write has an end");
  assert.ok(acknowledged > 0, told);
});

Deno.test("soak: nothing is lost while a sixth node joins under load and leaves again", async () => {
  const acts: string[] = [];
  const report = await runSoak({
    launch: {
      nodes: 5,
      port: 0,
      config: {
        n: 3,
        r: 2,
        w: 2,
        timeoutMs: 1_000,
        partitions: 32,
        gossipIntervalMs: 200,
        handoffIntervalMs: 200,
        antiEntropyIntervalMs: 200,
      },
    },
    clients: 8,
    keys: 64,
    seconds: 8,
    roundSeconds: 8,
    acts: ["leave", "cut", "join", "kill"],
    actMs: 500,
    settleMs: 60_000,
    seed: "soak of a membership",
    onAct: (act) => void acts.push(act),
  });
  const told = JSON.stringify(report, null, 1);
  assert.deepEqual(report.verdict.lost, [], told);
  assert.equal(report.moves?.settled, true, told);
  assert.equal(report.convergence.converged, true, told);
  assert.equal(report.convergence.hintsLeft, 0);
  assert.equal(report.ok, true, told);
  assert.ok(report.acts.join >= 1 && report.acts.leave >= 1, acts.join());
  assert.ok(acts.indexOf("join") < acts.indexOf("leave"), acts.join());
  assert.equal(report.nodes, 5 + report.acts.join - report.acts.leave, told);
});

Deno.test("soak: nothing is lost with wiped and restored disks and a stop of all nodes, in rounds", async () => {
  const entries: HistoryEntry[] = [];
  const rounds: number[] = [];
  const report = await runSoak({
    launch: {
      nodes: 4,
      port: 0,
      config: {
        timeoutMs: 1_000,
        partitions: 16,
        gossipIntervalMs: 200,
        handoffIntervalMs: 200,
        antiEntropyIntervalMs: 200,
      },
    },
    clients: 4,
    keys: 8,
    seconds: 12,
    roundSeconds: 6,
    acts: ["wipe", "restore", "stop-all"],
    actMs: 400,
    settleMs: 60_000,
    seed: "soak of disks",
    onRound: (soFar) => void rounds.push(soFar.operations.acknowledged),
    history: new HistoryWriter((entry) => void entries.push(entry)),
  });
  const told = JSON.stringify(report, null, 1);
  assert.equal(report.ok, true, told);
  assert.deepEqual([report.rounds, rounds.length], [2, 1]);
  assert.ok(report.acts["stop-all"] > 0 && report.acts.wipe + report.acts.restore > 0, told);

  // The figures add up, and the history has each operation twice.
  const { operations: { gets, getsFailed, puts, acknowledged, failed, indeterminate } } = report;
  const { requests: { whole, cut }, excluded, unserved } = report.availability;
  const counted = [whole.gets, whole.puts, cut.gets, cut.puts];
  const sum = (numbers: readonly number[]) => numbers.reduce((a, b) => a + b, 0);
  const [asked, served] = [
    sum(counted.map((each) => each.requests)),
    sum(counted.map((each) => each.served)),
  ];
  assert.equal(asked + excluded, gets + puts);
  assert.equal(served, gets - getsFailed + acknowledged);
  assert.equal(served + sum(Object.values(unserved)), asked);
  assert.equal(acknowledged + failed + indeterminate, puts);
  assert.equal(entries.length, 2 * (gets + puts));
  assert.equal(
    entries.filter(({ type, f }) => type === "ok" && f === "write").length,
    acknowledged,
  );
  assert.match(
    describe(report),
    new RegExp(`ok {4}every owner has all ${acknowledged} acknowledged`),
  );
});

Deno.test("soak: a wrong flag is rejected before anything starts", async () => {
  const cases: readonly [readonly string[], RegExp][] = [
    [["--clients", "0"], /--clients.*'0'.*whole number from 1 to 1000/],
    [["--acts", "kill,leave"], /--acts.*leave needs join/],
    [["--acts", "jump"], /--acts.*stop-all, join, leave, no-flags, .*: 'jump' is not/],
    [["--acts", "wipe", "--w", "1"], /Cannot soak with wipe and W=1.*must be 2 or more/],
    [["--acts", "move", "--n", "1"], /Cannot soak with move and one copy.*must be 2 or more/],
    [["--node-program", "cli/node.ts"], /--node-program is for hand-started nodes/],
    [["--acts", "move", "--node-program", "none.ts"], /--node-program.*there is no none\.ts/],
  ];
  for (const [flags, wrong] of cases) {
    const { code, stderr } = await new Deno.Command(Deno.execPath(), {
      args: ["run", "-A", "cli/soak.ts", ...flags],
      cwd: PROJECT,
    }).output();
    assert.equal(code, 2);
    assert.match(new TextDecoder().decode(stderr), wrong);
  }
});
