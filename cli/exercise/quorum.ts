/** Step 3: the student's function tells each coordinator when its read or write is decided. */
import { GetCoordinator } from "../../lib/dynamo/requests/get_coordinator.ts";
import { PutCoordinator } from "../../lib/dynamo/requests/put_coordinator.ts";
import { alterReplica } from "../../lib/simulation/mutants/patches.ts";
import { Calls, faultyCluster, oneOf, type Step } from "./step.ts";

const STARTER = `// Step 3 of 4: decide a quorum (the Dynamo paper, section 4.5).
//
// A coordinator has asked n replicas, and calls this whenever one of them answers or fails.
//   needed:   R for a read, W for a write
//   answered: the replicas that have done what was asked
//   failed:   the replicas that never will; the rest may still answer
//
// Tell the client as soon as the outcome is certain, and no sooner.
function decide(
  n: number,
  needed: number,
  answered: number,
  failed: number,
): "succeed" | "fail" | "wait" {
  // This is content with the first answer, and never gives up.
  return answered > 0 ? "succeed" : "wait";
}
`;

const REASONS = {
  succeed: "enough replicas have answered, and the client must not depend on the others",
  fail: "too few replicas are left to reach the quorum",
  wait: "the quorum is not reached yet, and still can be",
} as const;
type Decision = keyof typeof REASONS;
const DECISIONS = oneOf(Object.keys(REASONS) as Decision[]);

/**
 * The settings of N, R and W that the seeds use in turn. R + W > N in each, so a read must see
 * every acknowledged write.
 */
const QUORUMS = [[3, 2, 2], [3, 1, 3], [5, 2, 4], [3, 3, 1], [5, 3, 3], [4, 3, 2]] as const;

function rightDecision(needed: number, answered: number, pending: number): Decision {
  if (answered >= needed) return "succeed";
  return answered + pending < needed ? "fail" : "wait";
}

/** Makes the coordinator ask the student's function whether its quorum is reached or hopeless. */
function takeOver(coordinator: GetCoordinator | PutCoordinator, calls: Calls): void {
  const { options, responses } = coordinator;
  const quorum = coordinator.kind === "get" ? "r" : "w";
  const needed = options[quorum];
  const decide = (): Decision => {
    // A write has no outcome before the coordinator's own disk has answered.
    if (coordinator.kind === "put" && coordinator.replyContext === null) return "wait";
    const { answered, pending } = responses;
    const failed = responses.missing().length - pending;
    const expected = rightDecision(needed, answered, pending);
    const n = answered + failed + pending;
    // The student's function is skipped if shrinking has left fewer nodes than the quorum, as such
    // a call would make no sense to the student.
    if (n < needed) return expected;
    const decision = calls.make<Decision>({
      name: "decide(n, needed, answered, failed)",
      inputs: { n, needed, answered, failed },
      expected,
      ...DECISIONS,
      mistake: (said) => said === expected ? null : `said "${said}", but ${REASONS[expected]}`,
    });
    // The store asserts that a success has its quorum. So the quorum is lowered to match a
    // premature "succeed", and the run goes on to show what the client gets.
    if (decision === "succeed" && answered < needed) {
      Object.assign(coordinator, { options: { ...options, [quorum]: answered } });
    }
    return decision;
  };
  Object.defineProperties(coordinator, {
    enough: { get: () => decide() === "succeed" },
    hopeless: { get: () => decide() === "fail" },
  });
}

export const quorum: Step = {
  name: "quorum",
  title: "decide a quorum",
  exported: "decide",
  parameters: "n, needed, answered, failed",
  starter: STARTER,
  praise: "your coordinators answer as soon as they can, and no sooner",
  showsMessages: true,
  scenario(seed) {
    const [n, r, w] = QUORUMS[(seed - 1) % QUORUMS.length] ?? QUORUMS[0];
    return faultyCluster(seed, { n, r, w, sloppy: false, readFanout: "all" });
  },
  attempt(solution, isStrict) {
    const calls = new Calls(solution, isStrict);
    const hook = alterReplica(({ node: { conversations } }) => {
      const add = conversations.add.bind(conversations);
      conversations.add = (coordinator, origin) => {
        if (coordinator instanceof GetCoordinator || coordinator instanceof PutCoordinator) {
          takeOver(coordinator, calls);
        }
        return add(coordinator, origin);
      };
    });
    return { options: { json: false, hook }, witness: () => calls.witness };
  },
};
