/**
 * Checker: in a calm cluster no node believes that a running peer is down. A false suspicion costs
 * hints and stand-ins, and a detector that flaps does more harm than the failures it finds.
 *
 * The checker compares the recorded suspicions with the scenario's faults, in runs with fast
 * messages. With a threshold of 8, the phi detector should err once in 10^8 checks. So if n1
 * suspects n2 even once while all processes run, that is a finding. Suspicions during a fault and
 * shortly after it pass: while one process is down, rounds of gossip fail, and the heartbeats of
 * others are late too.
 *
 * A disk that was slow may stay busy with old accesses for longer. Its node may then be suspected
 * in two cases:
 * - Requests that need the disk get no answer. Unless the node sends something else meanwhile, its
 *   peers cannot tell that from a crash. Late heartbeats do not pass, since they need no disk.
 * - The disk was replaced. Peers take the node's heartbeats for old ones until the disk has stored
 *   a new incarnation.
 */
import { isDestroying, isInGroup } from "../../faults/fault_traits.ts";
import { endOf, type Fault } from "../../faults/faults.ts";
import { usOf } from "../../faults/link_rules.ts";
import type { Scenario } from "../scenario/scenario.ts";
import { OPERATION_US_MAX } from "../world/disk_operations.ts";
import type { Suspicion } from "../world/world.ts";
import { always, type Checker } from "./checker.ts";
import { isCalm, RECOVERY_ROUNDS } from "./always_writeable.ts";

const PHI_SURE = 8;

export const calmSuspicions: Checker = {
  name: "calm-suspicions",
  about: "in a calm cluster, no running node is believed down",
  asserted: always,
  check({ scenario, record, nodes }) {
    const { gossipIntervalMs, phiThreshold } = scenario.config;
    if (gossipIntervalMs === 0 || phiThreshold < PHI_SURE || !isCalm(scenario)) {
      return { examined: 0, findings: [] };
    }
    const findings = record.suspicions
      .filter((each) => !wasDisturbed(scenario, each.at) && !isDueToDisk(scenario, each))
      .map(({ node, peer, at }) => ({
        message: `${nodes[node]} believed at ${at} µs that ${peer} was down, ` +
          "although all processes were running",
      }));
    return { examined: nodes.length, findings };
  },
};

/** True if a process was down or a disk was slow at the time `at`, or shortly before. */
function wasDisturbed(scenario: Scenario, at: number): boolean {
  return scenario.faults.some((fault) => hasEffectAt(scenario, fault, at));
}

/**
 * True if the suspected peer's disk may still be busy after a fault has slowed it, and that can
 * explain the suspicion.
 */
function isDueToDisk(scenario: Scenario, { peer, cause, at }: Suspicion): boolean {
  const own = scenario.faults.filter((fault) => "node" in fault && fault.node === peer);
  const wasReplaced = own.some((fault) => isDestroying(fault) && usOf(fault.atMs) <= at);
  return (cause === "unanswered" || wasReplaced) &&
    own.some((fault) =>
      isInGroup(fault, "health") && hasEffectAt(scenario, fault, at, OPERATION_US_MAX)
    );
}

/**
 * True if the fault began by the time `at`, and its effects may still last. They last for some
 * gossip rounds and a timeout after its end, plus `longerUs`.
 */
function hasEffectAt({ config }: Scenario, fault: Fault, at: number, longerUs = 0): boolean {
  const afterMs = RECOVERY_ROUNDS * config.gossipIntervalMs + config.timeoutMs;
  return usOf(fault.atMs) <= at && usOf(endOf(fault) + afterMs) + longerUs >= at;
}
