/**
 * Checker: in a calm cluster no node believes that a running peer is down. A false suspicion costs
 * hints and stand-ins, and a detector that flaps does more harm than the failures it finds.
 *
 * With a threshold of 8, the phi detector should err once in 10^8 checks. So if n1 suspects n2 even
 * once while the cluster is calm (`steady/calm.ts`), that is a finding. Suspicions shortly after a
 * disturbance pass: while one process is down, rounds of gossip fail, and the heartbeats of others
 * are late too.
 */
import { usOf } from "../../faults/link_rules.ts";
import { spreadMs } from "../../health/time_bounds.ts";
import { always, type Checker } from "./checker.ts";

const PHI_SURE = 8;

export const calmSuspicions: Checker = {
  name: "calm-suspicions",
  about: "in a calm cluster, no running node is believed down",
  asserted: always,
  check({ scenario: { config }, record, nodes, watch }) {
    if (config.gossipIntervalMs === 0 || config.phiThreshold < PHI_SURE) {
      return { examined: 0, findings: [] };
    }
    const findings = record.suspicions
      .filter(({ at, calmSince = Infinity }) =>
        calmSince === 0 || at >= calmSince + usOf(spreadMs(config))
      )
      .map(({ node, peer, at }) => ({
        message: `${nodes[node]} believed at ${at} µs that ${peer} was down, ` +
          "although all processes were running",
      }));
    return { examined: watch?.verdictOn("calm").examined ?? 0, findings };
  },
};
