/** The word that the pages show for each node state of the API. */
import type { NodeState } from "../api.ts";

const WORDS: Readonly<Record<NodeState, string>> = {
  starting: "starting",
  running: "up",
  paused: "paused",
  stopped: "stopped",
  killed: "down",
  crashed: "down",
  unreachable: "no reply",
};

export function stateWord(state: NodeState): string {
  return WORDS[state];
}
