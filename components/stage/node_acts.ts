/** The actions in a node's menu, in order. A page offers those that suit the node's state. */
export const MENU_ACTS = {
  crash: { title: "Crash", why: "Its process ends at once; its disk stays" },
  stop: { title: "Stop", why: "It finishes its requests, then ends" },
  restart: { title: "Restart", why: "It starts again on its data" },
  pause: { title: "Pause", why: "It stays connected and answers nothing, as in a long collection" },
  resume: { title: "Resume", why: "It goes on where it was paused" },
  cut: { title: "Cut off", why: "No message from or to other nodes arrives" },
  move: { title: "Move across the split", why: "It reaches the other side instead" },
  clock: { title: "Clock +1 min", why: "Its clock is ahead for a while" },
  wipe: { title: "Wipe", why: "It starts again with an empty disk" },
  remove: { title: "Remove", why: "If it runs, it hands its data over; if not, it is given up" },
  replace: { title: "Replace", why: "A new node takes its place" },
} as const;

export type NodeAct = keyof typeof MENU_ACTS;

export interface NodeActs {
  readonly offered: (id: string) => readonly NodeAct[];
  readonly apply: (act: NodeAct, id: string) => void;
  /**
   * Returns a warning if the action would destroy data for good, or else null. The user must
   * confirm such an action.
   */
  readonly lossBy?: (act: NodeAct, id: string) => string | null;
  /** True while an earlier action is still in progress. The buttons are disabled then. */
  readonly isBusy?: boolean;
}
