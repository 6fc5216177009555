/** Plans, commits and follows membership changes, for the API and the forms. */
import type { ClusterTransfers } from "../../cluster/client/cluster_client.ts";
import { asFailure } from "../../cluster/client/cluster_error.ts";
import { acceptOnMembers } from "../../cluster/client/loss.ts";
import type { ChangePlan, ClusterSummary, LostRanges } from "../../contract/api.ts";
import type { ChangeRequest } from "../../cluster/launcher/launcher.ts";
import { risksOf } from "../../lib/health/risks.ts";
import { ProblemError } from "../../nodes/http/problems.ts";
import type { Examination } from "../clusters/examination.ts";
import { requireNode } from "../clusters/launched_cluster.ts";
import type { ClusterRegistry, Registered } from "../clusters/registry.ts";

const CHANGING = "change the membership";

/** Plans a change without making it. Throws {@link ProblemError}. */
export async function planChange(
  registry: ClusterRegistry,
  { live }: Registered,
  request: ChangeRequest,
): Promise<ChangePlan> {
  const cluster = live.requireLaunched(CHANGING);
  if (request.kind !== "add") requireNode(cluster, request.node);
  if (request.kind !== "remove") registry.requireRoomForNode(live);
  const plan = await asProblem(() => cluster.planChange(request));
  await live.refreshAnew();
  const { examined } = live;
  const warnings = examined === null ? [] : risksOf(examined.view, examined.asker, plan);
  return warnings.length === 0 ? plan : { ...plan, warnings };
}

/** Commits a plan. Throws {@link ProblemError}. */
export async function commitChange({ live }: Registered, planId: string): Promise<ChangePlan> {
  const cluster = live.requireLaunched(CHANGING);
  const plan = await asProblem(() => cluster.commitChange(planId));
  // Poll the nodes before answering, so that the client's next request sees the change.
  await live.refreshAnew();
  return plan;
}

export async function discardChange({ live }: Registered, planId: string): Promise<void> {
  await asProblem(() => live.requireLaunched(CHANGING).discardChange(planId));
}

export async function transfersOf({ live }: Registered): Promise<ClusterTransfers> {
  return await asProblem(() => live.requireRunning().transfers());
}

/**
 * What accepting a loss gives up: the lost ranges, of which there may be none, and the ranges in
 * doubt.
 */
type Acceptance = LostRanges & Pick<ClusterSummary, "doubtful">;

/**
 * Returns the ranges that accepting the loss would give up. Throws a 409 {@link ProblemError} if
 * there are none.
 */
export async function planAcceptance({ live }: Registered): Promise<Acceptance> {
  live.requireLaunched("accept a loss");
  await live.refreshAnew();
  const { lost, doubtful } = live.summary();
  if (lost !== null) return { ...lost, doubtful };
  if (doubtful !== null) return { ...doubtful, ranges: 0, share: 0, waitingFor: [], doubtful };
  throw new ProblemError("conflict", "Cannot accept a loss: no range is lost or in doubt");
}

/**
 * Accepts the loss of the ranges that are lost or in doubt. If `planId` is given, they must still
 * be the ranges of that plan. Throws {@link ProblemError}.
 */
export async function acceptLoss(registered: Registered, planId?: string): Promise<Acceptance> {
  const { live } = registered;
  const plan = await planAcceptance(registered);
  if (planId !== undefined && planId !== plan.planId) {
    throw new ProblemError(
      "conflict",
      "Cannot accept the loss: the ranges are not those of the plan. Look at them again",
    );
  }
  const { lost, doubtful } = (live.examined as Examination).losses;
  const { client } = live.requireLaunched("accept a loss");
  // Only running nodes are told. An owner that is down copies the ranges from the others when it is
  // back.
  const running = live.summary().nodes.filter(({ state }) => state === "running");
  await asProblem(async () => {
    const [failure] = await acceptOnMembers(client, running, lost.starts, doubtful.starts);
    if (failure !== undefined) throw failure;
  });
  await live.refreshAnew();
  if (live.summary().doubtful?.planId === plan.planId) {
    throw new ProblemError(
      "conflict",
      "Cannot accept the loss yet: the owners still copy the ranges",
    );
  }
  return plan;
}

/**
 * Runs the action, and turns its `ClusterError` into a {@link ProblemError}: 409 for a refusal, 502
 * for a failure.
 */
async function asProblem<T>(act: () => Promise<T>): Promise<T> {
  try {
    return await act();
  } catch (error) {
    const { kind, message } = asFailure(error);
    throw new ProblemError(kind === "failed" ? "node-unreachable" : "conflict", message);
  }
}
