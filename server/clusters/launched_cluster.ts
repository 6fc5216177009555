/** A running cluster as the dashboard uses it. */
import type { NodeProcess, RunningCluster } from "../../cluster/launcher/launcher.ts";
import { ProblemError } from "../../nodes/http/problems.ts";

/** The part of {@link RunningCluster} that the dashboard uses. Tests implement it. */
export type LaunchedCluster = Pick<
  RunningCluster,
  | "initialConfig"
  | "nodes"
  | "client"
  | "secretFile"
  | "kill"
  | "stop"
  | "pause"
  | "resume"
  | "restart"
  | "wipe"
  | "planChange"
  | "commitChange"
  | "discardChange"
  | "transfers"
  | "setFaults"
  | "onChange"
  | "close"
>;

/** The part of a cluster that is needed to show it, whether this dashboard launched it or not. */
export type WatchedCluster = Pick<
  LaunchedCluster,
  "initialConfig" | "nodes" | "client" | "transfers" | "onChange" | "close"
>;

/**
 * Returns the node with this id. If there is none, throws a 404 {@link ProblemError} that lists the
 * nodes.
 */
export function requireNode<Node extends Pick<NodeProcess, "id">>(
  { nodes }: { readonly nodes: readonly Node[] },
  id: string,
): Node {
  const node = nodes.find((candidate) => candidate.id === id);
  if (node !== undefined) return node;
  const ids = nodes.map((candidate) => candidate.id).join(", ");
  throw new ProblemError("not-found", `There is no node '${id}': there are ${ids}`);
}
