/** The rule, shared by the server and the pages, for which actions a node's state allows. */
import type { NodeAct, NodeState } from "../api.ts";

/** Returns the actions that are allowed on a node in this state. */
export function allowedActs(state: NodeState): readonly NodeAct[] {
  switch (state) {
    case "starting":
      return ["kill"];
    case "running":
      return ["kill", "stop", "pause", "restart", "wipe"];
    case "paused":
      return ["kill", "resume", "restart", "wipe"];
    case "stopped":
    case "killed":
    case "crashed":
      return ["restart", "wipe"];
    case "unreachable":
      return [];
  }
}
