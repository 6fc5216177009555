/**
 * Checker: no dot is issued twice, even after a crash, a wiped disk, or a delete and a new put. No
 * write is applied twice. All stored and returned values were written by clients. Merging the
 * actual replicas is commutative, associative and idempotent.
 *
 * The evidence is the versions that disks have committed, and the results of gets. For example, n1
 * stores v under the dot (a, 1), is wiped, and stores w under (a, 1) too. A merge would take the
 * two for one write, so that is a finding even if they never meet. Merges are tested on the
 * replicas as they were when the faults ended, because converged replicas would show nothing.
 */
import {
  DETACHED_DOTS_MAX,
  pastOf,
  sameDot,
  sameSiblings,
} from "../../dynamo/versions/versions.ts";
import type { Holding } from "../healing.ts";
import { describeValue } from "../report/describe.ts";
import { STORED_VALUE, storedIndexOf } from "../scenario/stored_keys.ts";
import { precedes } from "../workload/history.ts";
import { type Checker, type Evidence, type Finding, isExact, labelOf } from "./checker.ts";

export const uniqueDots: Checker = {
  name: "unique-dots",
  about:
    "each dot identifies one write, each write has one dot, and reads return only written values",
  asserted: isExact,
  check(evidence) {
    const findings = [
      ...clashes(evidence),
      ...appliedTwice(evidence),
      ...foreignValues(evidence),
      ...evidence.holdingsAtHealing.flatMap((holdings) => brokenMerges(holdings, evidence)),
    ];
    return { examined: evidence.history.size, findings };
  },
};

function clashes({ record, nodes }: Evidence): Finding[] {
  return record.clashes.map(({ key, dot, node, first, second }) => ({
    message: `dot ${dot} of ${key} identifies ${described(first)} and, ` +
      `on ${nodes[node]}, also ${described(second)}`,
    key,
    rule: "dot-reused",
  }));
}

function appliedTwice({ record, history }: Evidence): Finding[] {
  return [...record.appliedTwice].map(([id, dots]) => ({
    message: `${labelOf(history.get(id))} was applied twice, as ${dots[0]} and as ${dots[1]}`,
    key: history.get(id).key,
    operations: [id],
    rule: "dot-reused",
  }));
}

function foreignValues({ record, history, nodes, scenario }: Evidence): Finding[] {
  const stored = record.foreign.map(({ key, value, node }) => ({
    message: `${nodes[node]} stores ${described(value)} under ${key}, but no client wrote it`,
    key,
  }));
  const read = history.operations.filter((each) => each.kind === "get").flatMap((get) => {
    const others = get.returned.filter((id) => {
      const writer = history.get(id);
      return writer.key !== get.key || precedes(get, writer);
    });
    // The reads of the healing phase also return the keys that were stored at the start, which no
    // client wrote.
    const isStored = storedIndexOf(get.key, scenario.stored) >= 0;
    const foreign = get.foreign.filter((value) => !isStored || value !== STORED_VALUE);
    if (others.length === 0 && foreign.length === 0) return [];
    const what = [...foreign.map(described), ...others.map((id) => `write #${id}`)].join(", ");
    const message = `${labelOf(get)} returned ${what}, ` +
      "but no client had written that under the key";
    return [{ message, key: get.key, operations: [get.id, ...others] }];
  });
  return [...stored, ...read];
}

/**
 * Returns a base64 value in readable form for a message. The description of a tombstone is returned
 * unchanged.
 */
function described(content: string): string {
  return content.startsWith("a tombstone") ? content : `'${describeValue(content)}'`;
}

function brokenMerges(holdings: readonly Holding[], { rules, news }: Evidence): Finding[] {
  const held = holdings.map((each) => each.siblings ?? []);
  const [a = [], b = [], c = []] = held;

  const { merge } = rules;
  // In two known cases the order of merges can matter, so associativity is not demanded:
  // - A version at the limit of detached dots may have dropped one. It then supersedes its parent,
  //   but not all that the parent superseded (hole 10).
  // - Reaping has shortened a version's clock, and an outdated disk brings the longer one back
  //   (hole 6).
  const all = [...a, ...b, ...c];
  const hasOutdated = news.rollbacks.length > 0 &&
    all.some((one) =>
      all.some((other) => sameDot(one.dot, other.dot) && pastOf(one) < pastOf(other))
    );
  const isTransitive = !hasOutdated &&
    all.every(({ dots = [] }) => dots.length < DETACHED_DOTS_MAX);
  const broken = (law: string): Finding[] => {
    const nodes = holdings.map((each) => each.node).join(", ");
    return [{ message: `merging is not ${law} for the copies of ${nodes}` }];
  };
  if (!sameSiblings(merge(a, b), merge(b, a))) return broken("commutative");
  if (isTransitive && !sameSiblings(merge(merge(a, b), c), merge(a, merge(b, c)))) {
    return broken("associative");
  }
  return sameSiblings(merge(a, a), a) ? [] : broken("idempotent");
}
