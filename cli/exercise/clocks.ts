/** Step 1: the student's comparison of clocks decides which versions the replicas drop. */
import {
  type Clock,
  compareDots,
  isCoveredBy,
  withEntry,
} from "../../lib/dynamo/versions/clock.ts";
import { sameDot, type Siblings, versioning } from "../../lib/dynamo/versions/versions.ts";
import { describeActor } from "../../lib/simulation/report/describe.ts";
import { stateless } from "../../lib/simulation/world/fault_hook.ts";
import { Calls, faultyCluster, oneOf, type Step } from "./step.ts";

const STARTER = `// Step 1 of 4: compare two vector clocks (the Dynamo paper, section 4.4).
//
// { n1: 2, n3: 1 } has seen the first two writes of n1 and the first write of n3.
// A node that a clock does not name counts as 0.
type Clock = Record<string, number>;

// "before":     b has seen all that a has seen, and more.
// "after":      a has seen all that b has seen, and more.
// "equal":      both have seen the same.
// "concurrent": each has seen a write that the other has not.
//
// A replica drops a version whose clock is before or equal to what another version's writer had seen.
function compare(a: Clock, b: Clock): "before" | "after" | "equal" | "concurrent" {
  // This takes the clock with more writes for the later one. Is it?
  const writes = (clock: Clock) => Object.values(clock).reduce((sum, count) => sum + count, 0);
  if (writes(a) === writes(b)) return "equal";
  return writes(a) < writes(b) ? "before" : "after";
}
`;

const REASONS = {
  before: "b has seen all that a has seen, and more",
  after: "a has seen all that b has seen, and more",
  equal: "both clocks have seen the same writes",
  concurrent: "each clock has seen a write that the other has not",
} as const;
type Order = keyof typeof REASONS;
const ORDERS = oneOf(Object.keys(REASONS) as Order[]);

function orderOf(a: Clock, b: Clock): Order {
  if (isCoveredBy(a, b)) return isCoveredBy(b, a) ? "equal" : "before";
  return isCoveredBy(b, a) ? "after" : "concurrent";
}

function compare(calls: Calls, a: Clock, b: Clock): Order {
  const plain = (clock: Clock) =>
    Object.fromEntries(clock.map(([actor, counter]) => [describeActor(actor), counter]));
  const expected = orderOf(a, b);
  return calls.make({
    name: "compare(a, b)",
    inputs: { a: plain(a), b: plain(b) },
    expected,
    ...ORDERS,
    mistake: (order) => order === expected ? null : `said "${order}", but ${REASONS[expected]}`,
  });
}

export const clocks: Step = {
  name: "clocks",
  title: "compare clocks",
  exported: "compare",
  parameters: "a, b",
  starter: STARTER,
  praise: "your comparison tells replaced versions from concurrent ones",
  showsMessages: true,
  scenario: (seed) => faultyCluster(seed, { sloppy: false }),
  attempt(solution, isStrict) {
    const calls = new Calls(solution, isStrict);
    const merge = (a: Siblings, b: Siblings) => {
      const all = [...a, ...b.filter(({ dot }) => !a.some((other) => sameDot(other.dot, dot)))];
      return all.filter((version) => {
        const own = withEntry(version.clock, version.dot);
        return !all.some((other) =>
          other !== version && ["before", "equal"].includes(compare(calls, own, other.clock))
        );
      }).sort((x, y) => compareDots(x.dot, y.dot));
    };
    const rules = { ...versioning("dvv"), isExact: false, merge };
    return {
      options: { json: false, hook: stateless({ rules: () => rules }) },
      witness: () => calls.witness,
    };
  },
};
