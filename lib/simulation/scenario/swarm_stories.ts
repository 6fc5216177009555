/**
 * A careless operator, and long outages. These need several faults in a certain order, which faults
 * at random times almost never have. So each story is drawn as a whole. Unlike other faults, a story
 * may destroy W copies.
 */
import { pick, shuffled } from "../../dynamo/types/random.ts";
import type { Fault } from "../faults/faults.ts";
import { type FaultDice, integer } from "./swarm_faults.ts";

/** `members` are the initial ones, in a random order. The story begins at `atMs`. */
type Story = (dice: FaultDice, members: readonly string[], atMs: number) => Fault[];

const STORIES = {
  /** Several or all nodes start without their volumes. These come back one by one, or never. */
  "missing-disks": ({ random, horizonMs }, members, atMs) => {
    const missing = members.slice(0, integer(random, 2, members.length));
    const isOutage = random.float() < 0.5;
    const outage = members
      .map((node): Fault => ({ kind: "crash", atMs, node, downMs: integer(random, 1, 300) }));
    const returns = pick(random, [0, 0.7, 1, 1]);
    const forMs = integer(random, 500, horizonMs / 2);
    return [
      ...isOutage ? outage : [],
      ...missing.map((node): Fault =>
        random.float() < returns
          ? { kind: "unmount", atMs, node, forMs: forMs + integer(random, 0, 1_500) }
          : { kind: "wipe", atMs, node, downMs: integer(random, 0, 300) }
      ),
      ...random.float() < 0.3 ? [{ kind: "accept-loss", atMs: atMs + forMs } as const] : [],
    ];
  },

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

  /** An id is admitted again while its removal waits for another node, which is down. */
  "hasty-return": ({ random }, [node = "", other = ""], atMs) => {
    const removedMs = atMs + integer(random, 200, 1_500);
    const backMs = removedMs + integer(random, 300, 1_500);
    return [
      { kind: "crash", atMs, node: other, downMs: backMs - atMs + integer(random, 0, 1_000) },
      { kind: "remove", atMs: removedMs, node },
      { kind: "return", atMs: backMs, node, rebuilt: true },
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

  /** Several machines are gone for good, and are removed whatever they own. */
  "dead-owners": ({ random, spares }, members, atMs) => [
    ...members.slice(0, integer(random, 2, members.length - 1))
      .map((node, i): Fault => ({ kind: "remove", atMs: atMs + i, node, force: true })),
    ...spares.map((node): Fault => ({ kind: "join", atMs: integer(random, 0, 2 * atMs), node })),
  ],

  /** Some nodes take no further key, from before most keys are written. */
  "key-limit": ({ random, horizonMs }, members, atMs) =>
    members.slice(0, integer(random, 1, members.length - 1))
      .map((node) => ({ kind: "key-limit", atMs: atMs / 8, node, forMs: horizonMs / 2 })),

  /** Members stay down for longer than every timer, and near the end another one loses its disk. */
  "long-outage": ({ random, horizonMs }, [node = "", ...others], atMs) => {
    const downMs = integer(random, horizonMs * 0.5, horizonMs * 0.7);
    return [
      ...others.slice(0, integer(random, 1, 2))
        .map((each): Fault => ({ kind: "crash", atMs, node: each, downMs })),
      { kind: "wipe", atMs: atMs + downMs - integer(random, 0, 1_000), node, downMs: 100 },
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
