/**
 * Mutants that only a cluster under lasting load shows. Each does its work once the clients have
 * stopped, or does no harm within seconds, so the checks at the end of a run pass.
 */
import { FailureDetector } from "../../dynamo/gossip/failure_detector.ts";
import { RangeReceiver } from "../../dynamo/membership/range_receiver.ts";
import { Handoff } from "../../dynamo/repair/handoff.ts";
import type { Fault } from "../../faults/faults.ts";
import { parseScenario, type Scenario } from "../scenario/scenario.ts";
import type { Mutant } from "./mutant.ts";
import { alterReplica } from "./patches.ts";

/**
 * Returns four nodes whose disks are busy for the whole run, since a tenth of the commits are slow.
 */
function busyCluster(seed: number, seconds: number, faults: readonly Fault[]): Scenario {
  return parseScenario({
    seed,
    nodes: 4,
    spares: [{ id: "s1" }],
    config: {
      partitions: 8,
      sloppy: true,
      hintedHandoff: true,
      timeoutMs: 400,
      patienceMs: 400,
      gossipIntervalMs: 1_000,
      antiEntropyIntervalMs: 1_000,
      scrubIntervalMs: 500,
      reapIntervalMs: 1_000,
      tombstoneGraceMs: 5_000,
    },
    disk: { store: "mix(0.9*2+0.1*80)" },
    workload: {
      rate: 40,
      operations: 1_000_000,
      keys: 200,
      hotKeys: 20,
      hotShare: 0.97,
      acts: { "put": 1, "update": 1, "delete-blind": 2 },
    },
    durationMs: seconds * 1_000,
    faults,
  });
}

const CRASH: Fault = { kind: "crash", atMs: 5_000, node: "n3", downMs: 5_000 };
const yieldsAlways = (isDiskBusy: boolean): boolean => !isDiskBusy;

export const STEADY_MUTANTS: readonly Mutant[] = [
  {
    name: "repair-starves",
    about: "anti-entropy waits for as long as the disk is busy",
    story: "this project had the bug. With a tenth of the commits at 80 ms, no node began a " +
      'comparison while the load lasted, and missed writes stayed on two disks under "Healthy"',
    caughtBy: "repair-in-time",
    seeds: 1,
    scenario: (seed) => busyCluster(seed, 50, [CRASH]),
    createHook: () =>
      alterReplica(({ parts: { antiEntropy } }) => {
        antiEntropy["exchangeShare"].takesTurn = yieldsAlways;
      }),
  },
  {
    name: "scrub-starves",
    about: "the scrub waits for as long as the disk is busy",
    story:
      "this project had the bug. Damage stayed unseen on the busiest disks, which wear fastest",
    caughtBy: "scrub-in-time",
    seeds: 1,
    scenario: (seed) =>
      busyCluster(seed, 30, [
        { kind: "disk-corrupt", atMs: 8_000, node: "n2", records: 20, cached: true },
      ]),
    createHook: () =>
      alterReplica(({ parts: { antiEntropy } }) => {
        antiEntropy["scrubShare"].takesTurn = yieldsAlways;
      }),
  },
  {
    name: "reaping-starves",
    about: "the search for tombstones waits for as long as the disk is busy",
    story: "this project had the bug. Tombstones piled up for as long as the clients kept writing",
    caughtBy: "reaping-in-time",
    seeds: 1,
    scenario: (seed) => busyCluster(seed, 90, []),
    createHook: () =>
      alterReplica(({ parts: { reaping } }) => {
        reaping["share"].takesTurn = yieldsAlways;
      }),
  },
  {
    name: "handoff-starves",
    about: "hints wait for as long as the disk is busy",
    story: "stand-ins would reach their limit of hints, and then refuse writes in the next outage",
    caughtBy: "handoff-in-time",
    seeds: 1,
    scenario: (seed) => busyCluster(seed, 60, [CRASH]),
    createHook: () =>
      alterReplica(({ parts: { handoff } }) => {
        handoff.isDue = function (this: Handoff, target) {
          const { disk, out } = this["node"];
          return !disk.isBusy(out.now) && Handoff.prototype.isDue.call(this, target);
        };
      }),
  },
  {
    name: "transfers-starve",
    about: "a node begins no transfer of a range while its disk is busy",
    story: "a node that joins in order to relieve a busy cluster would never take all its ranges",
    caughtBy: "moves-in-time",
    seeds: 1,
    scenario: (seed) => busyCluster(seed, 70, [{ kind: "leave", atMs: 10_000, node: "n4" }]),
    createHook: () =>
      alterReplica(({ parts: { rangeReceiver } }) => {
        rangeReceiver.onTick = function (this: RangeReceiver) {
          const { disk, out } = this["node"];
          if (!disk.isBusy(out.now)) RangeReceiver.prototype.onTick.call(this);
        };
      }),
  },
  {
    name: "counts-never-saved",
    about: "a node saves its peers' counts of writes only together with other changes",
    story:
      "after an upgrade has restarted all nodes, one of them could start on last month's backup, " +
      "and no peer would notice",
    caughtBy: "witnessed-in-time",
    seeds: 1,
    scenario: (seed) =>
      parseScenario({
        seed,
        nodes: 3,
        config: { gossipIntervalMs: 1_000 },
        workload: { rate: 1, operations: 100 },
      }),
    createHook: () =>
      alterReplica(({ parts: { gossipDriver } }) => {
        gossipDriver["saveLives"] = () => {};
      }),
  },
  {
    name: "outage-counts-as-gap",
    about: "the failure detector takes a partition for a usual gap between heartbeats",
    story: "this project had the bug. After a long partition, a node believed for minutes that a " +
      "frozen peer was up",
    caughtBy: "outages-noticed",
    seeds: 3,
    scenario: pauseAfterPartition,
    createHook: () =>
      alterReplica(({ node: { detector } }) => {
        detector.onHeartbeat = function (this: FailureDetector, id, intervalUs, now) {
          const limit = this["limit"];
          Object.assign(this, { limit: Infinity });
          FailureDetector.prototype.onHeartbeat.call(this, id, intervalUs, now);
          Object.assign(this, { limit });
        };
      }),
  },
  {
    name: "accesses-remembered",
    about: "a node keeps the start time of every disk access",
    story:
      "a leak of a few bytes a second passes every short test, and ends a process after months",
    caughtBy: "steady-state",
    seeds: 1,
    scenario: (seed) => busyCluster(seed, 30, []),
    createHook: () =>
      alterReplica(({ node: { disk } }) => {
        disk.onStart = function (this: typeof disk, id, now) {
          this["timed"].set(id, now);
        };
        disk.onEnd = () => {};
      }),
  },
];

/** Returns a nearly idle cluster, in which n2 freezes soon after n1 was cut off for minutes. */
function pauseAfterPartition(seed: number): Scenario {
  const others = Array.from({ length: 23 }, (_, i) => `n${i + 2}`);
  return parseScenario({
    seed,
    nodes: 24,
    config: { gossipIntervalMs: 1_000 },
    workload: { rate: 0.1, operations: 1_000, keys: 5 },
    durationMs: 260_000,
    faults: [
      { kind: "partition", atMs: 5_000, forMs: 200_000, how: "drop", groups: [["n1"], others] },
      { kind: "pause", atMs: 220_000, forMs: 40_000, node: "n2" },
    ],
  });
}
