/**
 * A *story* is an operator's mistake that needs several faults in one exact order. The grammar of
 * aimed runs (`aim/grammar.ts`) would take too long to draw such an order, so each story is
 * scripted, and drawn as a unit.
 */
import { shuffled } from "../../dynamo/types/random.ts";
import type { Fault } from "../../faults/faults.ts";
import { type FaultDice, integer } from "./swarm_faults.ts";

/**
 * Returns the faults of a story. It begins at `atMs`, unless it must begin early in the run.
 * `members` are the founders, in a random order.
 */
type Story = (dice: FaultDice, members: readonly string[], atMs: number) => Fault[];

const STORIES = {
  /**
   * A node abandons a new directory before its refill is complete and before any era begins. Much
   * later it starts on that directory again.
   */
  "half-filled-directory": ({ random, horizonMs }, [node = "", other = ""]) => {
    const atMs = integer(random, 1_000, 1_500);
    const filledMs = integer(random, 50, 600);
    return [
      { kind: "crash", atMs, node: other, downMs: filledMs + 50 },
      { kind: "wipe", atMs, node, downMs: 0 },
      {
        kind: "unmount",
        atMs: atMs + filledMs,
        node,
        forMs: integer(random, horizonMs * 0.3, horizonMs * 0.8),
      },
    ];
  },

  /**
   * A node gets a new directory, and is then removed. Much later it is started on its old directory
   * again.
   */
  "old-directory": ({ random, horizonMs }, [node = ""], atMs) => {
    const backMs = atMs + integer(random, horizonMs * 0.45, horizonMs * 0.55);
    return [
      { kind: "unmount", atMs, node, forMs: backMs - atMs },
      { kind: "crash", atMs: atMs + 1_500, node, downMs: 1_500 },
      { kind: "remove", atMs: atMs + 1_500, node, alive: true },
      { kind: "unmount", atMs: backMs + 500, node, forMs: integer(random, 150, 600) },
      { kind: "return", atMs: backMs + 550, node },
    ];
  },

  /**
   * A node joins and leaves while one member is cut off. That member then admits the same id again,
   * without having heard of either change.
   */
  "return-unheard": ({ random, spares: [node] }, [cutOff = "", ...others], atMs) => {
    if (node === undefined) return [];
    const backMs = atMs + 3_000;
    const cut = (groups: string[][], atMs: number, forMs: number): Fault => ({
      kind: "partition",
      atMs,
      forMs,
      groups,
      how: "refuse",
    });
    return [
      cut([[cutOff], [node, ...others]], atMs, backMs - atMs),
      // The other members cannot reach the joining node at first, so no range moves to it.
      cut([[node], others], atMs, 1_000),
      { kind: "join", atMs, node },
      { kind: "leave", atMs: atMs + 500, node },
      { kind: "wipe", atMs: backMs, node, downMs: 0 },
      cut([[cutOff, node], others], backMs, integer(random, 1_500, 3_000)),
      ...others.map((each): Fault => ({ kind: "crash", atMs: backMs, node: each, downMs: 200 })),
      { kind: "join", atMs: backMs + 1, node },
    ];
  },
} satisfies Record<string, Story>;

export type StoryName = keyof typeof STORIES;
export const STORY_NAMES = Object.keys(STORIES) as StoryName[];

export function drawStory(name: StoryName, dice: FaultDice): Fault[] {
  const { random, nodes, spares, horizonMs } = dice;
  const members = shuffled(random, nodes.filter((id) => !spares.includes(id)));
  return STORIES[name](dice, members, integer(random, horizonMs / 10, horizonMs / 4));
}
