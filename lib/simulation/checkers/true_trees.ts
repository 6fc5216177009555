/**
 * Checker: a node's Merkle trees say what its disk has. Owners whose trees are equal are not compared
 * any further, so a tree that is wrong in the right way would hide a difference for ever.
 */
import { always, type Checker } from "./checker.ts";

export const trueTrees: Checker = {
  name: "true-trees",
  about: "each Merkle tree says what its node's disk has",
  asserted: always,
  check({ wrongTrees = [], stats }) {
    const findings = wrongTrees.map(({ node, range }) => ({
      message: `the tree of range ${range} on ${node} does not say what its disk has`,
    }));
    return { examined: stats.length, findings };
  },
};
