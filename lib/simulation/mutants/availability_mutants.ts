/**
 * Mutants that fail puts which other nodes could have stored, and the scenarios that expose them.
 */
import type { FailedDisk } from "../../dynamo/requests/failed_disk.ts";
import { Writes } from "../../dynamo/requests/writes.ts";
import type { ClusterConfig } from "../../dynamo/types/config.ts";
import type { Fault } from "../../faults/faults.ts";
import { parseScenario, type Scenario } from "../scenario/scenario.ts";
import { alterReplica } from "./patches.ts";
import { at } from "./scenarios.ts";

/** Mutant: a put fails when its coordinator's disk is full, although other nodes could store it. */
export const fullDiskCoordinates = () =>
  alterReplica(({ parts: { coordination: { failedDisk } } }) => {
    failedDisk.stepAside = function (this: FailedDisk, id, error) {
      this["writes"].onChangeFailed(id, error);
    };
  });

/** Mutant: a request is forwarded to an owner even if that owner is believed to be down. */
export const forwardedToFrozen = () =>
  alterReplica(({ parts: { forwardDriver } }) => {
    forwardDriver["isWell"] = () => true;
  });

/**
 * Mutant: at most a tenth of all requests may get a stand-in for a silent replica, even if a put
 * needs the stand-in to reach W.
 */
export const budgetStarvesQuorum = () =>
  alterReplica(({ parts: { writes } }) => {
    writes.onPatienceOver = function (this: Writes, conversation, put) {
      const { counters, calls, out } = this["node"];
      return counters.silences <= counters.requestsServed / 10
        ? Writes.prototype.onPatienceOver.call(this, conversation, put)
        : put.responses.passOver(calls.patienceUs(put.options), out.now);
    };
  });

/** Mutant: a node never notices an overload, so every late answer costs a stand-in and a hint. */
export const hedgesUnlimited = () =>
  alterReplica(({ node: { hedges } }) => {
    hedges.noteLate = () => {};
  });

const FULL = { kind: "disk-full", atMs: 500, forMs: 60_000, node: "n2" } as const;

/**
 * Returns a scenario in which n2's disk is full. After four seconds, a client sends puts and
 * deletes to each node in turn.
 */
export function oneFullDisk(
  seed: number,
  nodes = 4,
  config: Partial<ClusterConfig> = {},
  faults: readonly Fault[] = [FULL],
): Scenario {
  const operations = Array.from({ length: 120 }, (_, i) => ({
    atUs: at(4_000 + 20 * i),
    client: 0,
    act: i % 11 === 10 ? "delete-blind" : "put",
    key: `k${i % 13}`,
    node: `n${(i + seed) % nodes + 1}`,
    options: {},
  }));
  return parseScenario({
    name: "one disk is full",
    seed,
    nodes,
    config: {
      n: 3,
      r: 2,
      w: 2,
      sloppy: true,
      hintedHandoff: true,
      gossipIntervalMs: 50,
      timeoutMs: 1_000,
      ...config,
    },
    network: { latency: "1" },
    workload: { kind: "script", clients: 1, operations },
    durationMs: 60_000,
    faults,
  });
}

/**
 * Returns a scenario in which the disks of n2 and n4 are full, and n3 has been paused for so long
 * that all nodes believe it is down.
 */
export function fullAndFrozen(seed: number): Scenario {
  const frozen: Fault = { kind: "pause", atMs: 500, forMs: 60_000, node: "n3" };
  const scenario = oneFullDisk(seed, 5, {}, [FULL, { ...FULL, node: "n4" }, frozen]);
  const { workload } = scenario;
  if (workload.kind !== "script") return scenario;
  // Some keys have only one owner that can call them absent, so the deletes ask for no R owners.
  const operations = workload.operations.filter(({ node }) => node !== "n3")
    .map((each) => each.act === "put" ? each : { ...each, options: { pr: 0 } });
  return { ...scenario, workload: { ...workload, operations } };
}
