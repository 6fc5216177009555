/** Soaks with real processes. */
import assert from "node:assert/strict";
import { ClusterView } from "../cluster/client/cluster_view.ts";
import { FURTHER_ACTS } from "../cluster/soak/acts.ts";
import { Nemesis } from "../cluster/soak/nemesis.ts";
import { SeededRandom } from "../lib/random/seeded.ts";
import { type HistoryEntry, HistoryWriter } from "../lib/simulation/workload/history_file.ts";
import { withCluster } from "../tests/support/live_cluster.ts";
import { until } from "../tests/support/until.ts";
import { describe } from "./soak/report.ts";
import { runSoak } from "../cluster/soak/run.ts";

Deno.test("soak: nothing is lost while nodes are killed, paused, cut off, join and leave", async () => {
  const wanted = ["leave", "cut", "join", "kill", "pause"] as const;
  const acts: string[] = [];
  const enough = new AbortController();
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
    clients: 16,
    keys: 64,
    seconds: 600,
    roundSeconds: 600,
    signal: enough.signal,
    // The load ends at the first act after all wanted acts have happened, however slow the machine
    // is.
    onAct: (act) => {
      if (wanted.every((each) => acts.includes(each))) enough.abort();
      acts.push(act);
    },
    acts: wanted,
    actMs: 700,
    settleMs: 60_000,
    seed: "soak of a membership",
  });
  const told = JSON.stringify(report, null, 1);
  const { lost, surfaced, strangers } = report.verdict;
  assert.deepEqual([lost, surfaced, strangers], [[], [], []], told);
  assert.equal(report.moves?.settled, true, told);
  assert.deepEqual([report.convergence.converged, report.convergence.hintsLeft], [true, 0], told);
  assert.equal(report.ok, true, told);
  assert.deepEqual(wanted.filter((act) => report.acts[act] === 0), []);
  assert.ok(acts.indexOf("join") < acts.indexOf("leave"), acts.join());
  assert.equal(report.nodes, 5 + report.acts.join - report.acts.leave, told);
  const { puts, acknowledged, failed, indeterminate } = report.operations;
  assert.equal(acknowledged + failed + indeterminate, puts, "every write has an end");
  assert.ok(acknowledged > 0, told);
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

  // The report's counts must add up, and the history must have two lines for each operation: its
  // start and its end.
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

Deno.test("soak: nothing is lost with each of the scenario's faults as an act", async () => {
  const enough = new AbortController();
  const done = new Set<string>();
  const config = { timeoutMs: 1_000, partitions: 16, gossipIntervalMs: 200 };
  const report = await runSoak({
    launch: { nodes: 4, port: 0, config: { ...config, antiEntropyIntervalMs: 200 } },
    clients: 4,
    keys: 8,
    seconds: 600,
    roundSeconds: 600,
    signal: enough.signal,
    acts: FURTHER_ACTS,
    actMs: 300,
    settleMs: 120_000,
    seed: "soak of the scenario's faults",
    onAct: (act) => void (done.add(act).size === FURTHER_ACTS.length && enough.abort()),
  });
  assert.equal(report.ok, true, describe(report));
  assert.deepEqual(FURTHER_ACTS.filter((act) => report.acts[act] === 0), []);
  assert.deepEqual([report.nodes, report.moves?.settled], [4, true]);
});

Deno.test("soak: a node that ends by itself ends the run, and no act hides it", async () => {
  await withCluster({ nodes: 1, config: { r: 1, w: 1 } }, async (cluster) => {
    const ignore = () => {};
    const nemesis = new Nemesis({
      cluster,
      view: new ClusterView(cluster),
      random: SeededRandom.from(1),
      acts: ["kill"],
      actMs: 1,
      onAct: ignore,
      onCut: ignore,
      onEnding: ignore,
      onDisturbed: ignore,
    });
    Deno.kill(cluster.node("n1").pid as number, "SIGKILL");
    await until("n1 has crashed", () => cluster.node("n1").state === "crashed");
    await assert.rejects(nemesis.run(AbortSignal.timeout(5_000)), /Node n1 ended by itself/);
  });
});
