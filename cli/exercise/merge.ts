/** Step 2: the student's function merges the versions of two replicas, in the fuzzer's clusters. */
import { versioning } from "../../lib/dynamo/versions/versions.ts";
import { swarmScenario } from "../../lib/simulation/scenario/swarm.ts";
import { stateless } from "../../lib/simulation/world/fault_hook.ts";
import { checked, describeWitness, type Merge, MergeCalls } from "./merge_calls.ts";
import type { Step } from "./step.ts";

const STARTER = `// Step 2 of 4: merge the versions that two replicas hold of one key.
//
// A dot names a write: [actor, 3] is the third write that this actor (a node) coordinated.
type Dot = [actor: string, counter: number];

interface Version {
  dot: Dot;
  // What its writer had seen: for each [actor, counter], that actor's writes 1 to counter.
  clock: Dot[];
  // Single writes that its writer had seen beyond those.
  dots?: Dot[];
}

// Return the versions to keep, each once and unchanged, in any order.
// A version may go when the writer of another one had seen it.
function merge(a: Version[], b: Version[]): Version[] {
  // This keeps everything, also what was replaced.
  const isInA = ({ dot }: Version) => a.some((other) => String(other.dot) === String(dot));
  return [...a, ...b.filter((version) => !isInA(version))];
}
`;

export const merge: Step = {
  name: "merge",
  title: "merge replicas",
  exported: "merge",
  parameters: "a, b",
  starter: STARTER,
  praise: "your merge loses nothing",
  showsMessages: true,
  // The knobs are reset to their defaults. The fuzzer's small ones would let reaping shorten
  // clocks, which a student's merge need not handle.
  scenario: (seed) => ({ ...swarmScenario(seed, { mode: "dvv", style: "scattered" }), knobs: {} }),
  attempt(solution) {
    const calls = new MergeCalls(checked(solution as Merge));
    const rules = { ...versioning("dvv"), isExact: false, merge: calls.merge };
    return {
      options: { json: false, hook: stateless({ rules: () => rules }) },
      // More than one result of a merge can be right, so a call is blamed only if a check has
      // failed.
      witness(violation) {
        const witness = violation === undefined ? undefined : calls.witnessOf(violation);
        return witness === undefined ? undefined : describeWitness(witness);
      },
    };
  },
};
