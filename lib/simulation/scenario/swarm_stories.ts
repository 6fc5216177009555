/**
 * The slips of an operator that need more faults in one order than the grammar of aimed runs
 * (`aim/grammar.ts`) draws in any useful time. So each is written out, and drawn as a whole.
 */
import { shuffled } from "../../dynamo/types/random.ts";
import type { Fault } from "../../faults/faults.ts";
import { type FaultDice, integer } from "./swarm_faults.ts";

/** `members` are the initial ones, in a random order. The story begins at `atMs`. */
type Story = (dice: FaultDice, members: readonly string[], atMs: number) => Fault[];

const STORIES = {
  /** A directory is given up before it is filled and an era begins, and is used again much later. */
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

  /** A directory is replaced, and its node removed. Much later the node is started on it again. */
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

  /** A member that is cut off admits a node, and has not heard that its id has come and gone. */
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
      // The others do not reach the node at first, so no range moves.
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
