/**
 * Checker: at the end all nodes have the same ring, every range has N distinct owners (or all
 * members if there are fewer) in as many zones as possible, and no other node has copies.
 *
 * For example, n3 hands a range to n4. If n3's disk still has a key of that range at the end, that
 * is a finding. During the run, rings may differ and such copies may exist, as moves take time.
 *
 * Members and owners change only on an operator's order. Other checkers demand less of a range that
 * has moved and of a node that was removed, so nodes must not bring either about by themselves.
 */
import type { Ring } from "../../dynamo/ring/ring.ts";
import { isMembershipFault } from "../../faults/fault_traits.ts";
import { usOf } from "../../faults/link_rules.ts";
import { always, type Checker, type Evidence, type Finding } from "./checker.ts";

export const ownership: Checker = {
  name: "ownership",
  about:
    "all nodes have the same ring, ranges have N distinct owners, and other nodes have no copies",
  asserted: always,
  check(evidence) {
    const findings = unorderedChanges(evidence);
    const versions = new Set(evidence.rings.map((ring) => ring.version));
    if (versions.size > 1) {
      findings.push({ message: `the nodes have ${versions.size} different rings at the end` });
    }
    const ring = evidence.rings[0];
    const ranges = ring?.rangeCount ?? 0;
    for (let range = 0; range < ranges; range++) {
      const owners = ring?.primaries(range) ?? [];
      const wanted = Math.min(evidence.scenario.config.n, evidence.members);
      if (new Set(owners).size !== wanted || owners.length !== wanted) {
        findings.push({
          message: `range ${range} should have ${wanted} distinct owners: it has ${owners}`,
        });
      }
    }
    if (ring !== undefined) findings.push(...crowdedZones(ring));
    for (const { node, key } of evidence.orphanedReplicas) {
      findings.push({ message: `${node} still has a copy of ${key}, which it does not own`, key });
    }
    return { examined: ranges, findings };
  },
};

/** Finds the ranges that have two owners in one zone, although another zone has none. */
function crowdedZones(ring: Ring): Finding[] {
  const { members, tokens } = ring.state;
  const zoneOf = new Map(members.map(({ id, zone }) => [id, zone]));
  const zonesOf = (ids: readonly string[]): number => new Set(ids.map((id) => zoneOf.get(id))).size;
  const zones = zonesOf(tokens.map(({ owner }) => owner));
  return Array.from({ length: ring.rangeCount }, (_, range) => ring.primaries(range))
    .flatMap((owners, range) =>
      zonesOf(owners) < Math.min(zones, owners.length)
        ? [{ message: `range ${range} has the owners ${owners}, which leave out a zone` }]
        : []
    );
}

function unorderedChanges({ news, nodes, notRemoved, record, scenario }: Evidence): Finding[] {
  const { registers } = record;
  const findings = nodes
    .filter((id, i) => !notRemoved.includes(i) && news.entriesOf("removal", id).length === 0)
    .map((id) => ({ message: `${id} was removed, although no operator had ordered that` }));
  const orderedAt = Math.min(
    ...scenario.faults.filter(isMembershipFault).map(({ atMs }) => usOf(atMs)),
  );
  const move = registers.firstMove;
  if (move !== undefined && move.at < orderedAt) {
    findings.push({
      message: `${move.node} changed the owners of the range at ${move.start} at ${move.at} µs, ` +
        "although no operator had changed the members",
    });
  }
  return findings;
}
