/**
 * Checker: at the end, each node's Merkle trees match its disk. Owners with equal trees compare no
 * keys, so a wrong tree can hide a difference. For example, n2's store of a put fails, but n2
 * enters the put in its tree. The tree then equals n1's, and no exchange brings n2 the put.
 *
 * Ranges with an unreadable record are skipped, and so are nodes that have not had the time to read
 * their dirty leaves again: see `wrongTrees`.
 *
 * Each node's count of its live and deleted keys must match its disk too.
 */
import { always, type Checker } from "./checker.ts";

export const trueTrees: Checker = {
  name: "true-trees",
  about: "each Merkle tree and count of keys says what its node's disk has",
  asserted: always,
  check({ wrongTrees = [], wrongCounts = [], stats }) {
    const findings = wrongTrees.map(({ node, range }) => ({
      message: `the tree of range ${range} on ${node} does not say what its disk has`,
    }));
    findings.push(...wrongCounts.map((message) => ({ message })));
    return { examined: stats.length, findings };
  },
};
