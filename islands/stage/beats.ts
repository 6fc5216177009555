/**
 * The story that the front page tells. It is a fixed list of the stage's own actions, divided into
 * *beats*: the visitor presses a beat's button, its actions play, and its sentence says what came
 * of them. Each beat brings at most one new symbol. `beats_test.ts` holds every sentence against
 * the run.
 */
import { type Pace, paceFollowing } from "../time_machine/pace.ts";
import type { RunView } from "../time_machine/protocol.ts";
import { FIRST_PLOT, type Plot, readPlot } from "./plot.ts";

interface Beat {
  /** The label of the button that plays this beat. */
  readonly button: string;
  /** The beat's actions, written as in the page's address. */
  readonly acts: string;
  readonly sentence: string;
  /** A smaller sentence, which explains the new symbol or leads on to the next beat. */
  readonly note: string;
}

/** Beat 0 is the first screen, at which nothing has happened. */
export const BEATS: readonly Beat[] = [
  {
    button: "",
    acts: "",
    sentence: "Ann shops at a site that runs on five servers.",
    note:
      "They are called nodes. The ring is not a cable: it only puts them in order. Her cart is empty.",
  },
  {
    button: "Add milk",
    acts: "300.add.Ann",
    sentence: "The cart is saved on three nodes, called its owners.",
    note:
      "They are the first three on the ring. Each square is a copy, and its 1 stands for version 1.",
  },
  {
    button: "Crash n3",
    acts: "2300.crash.n3",
    sentence: "n3 is down, but n1 and n2 still have the cart.",
    note: "n3’s copy is safe on its disk, but nobody can reach it. Can Ann go on shopping?",
  },
  {
    button: "Add bread",
    acts: "4300.add.Ann",
    sentence: "It still works: n4 stands in, and keeps the new cart as a hint for n3.",
    note:
      "A hint is a copy for an absent owner. Ann waits for only two of the three copies, as the green label shows.",
  },
  {
    button: "Bring n3 back",
    acts: "6300.restart.n3",
    sentence: "n4 delivers its hint, and n3 is up to date again.",
    note: "The green arrow shows the way that the cart took. n4 has dropped its copy.",
  },
  {
    button: "Cut the network",
    acts: "8300.split",
    sentence: "n3 and n4 cannot reach the other three nodes.",
    note:
      "The network is split at the red wall. Bob shares Ann’s cart, and he is on the other side.",
  },
  {
    button: "Both shop",
    acts: "10300.add.Ann_10300.add.Bob",
    sentence: "Ann adds eggs, Bob adds tea, and each side saves a cart of its own.",
    note:
      "Both have changed version 2. The numbers are only names: 4 is no newer than 3. Which should win?",
  },
  {
    button: "Heal the network",
    acts: "12300.heal",
    sentence: "Dynamo keeps both carts, so nobody’s item is lost.",
    note:
      "Each version records what its writer had seen. Neither writer had seen the other’s cart, so each owner keeps both.",
  },
  {
    button: "Add rice",
    acts: "14300.add.Ann",
    sentence: "Ann’s app reads both carts, merges them, and adds the rice.",
    note: "Version 5 has every item. Its stripe has the colours of the two carts that it replaces.",
  },
];

/** Returns the plot of the story up to and including a beat. */
export function plotAfter(beat: number): Plot {
  const acts = BEATS.slice(0, beat + 1).map((each) => each.acts).join("_");
  return readPlot(`stored=true&acts=${acts}`);
}

/** The least real time for which a beat plays, so that its reader does not miss a lone message. */
const BEAT_MS_MIN = 3_500;

/**
 * Returns the pace of the beat that lasts from `from` to `to`, in virtual µs. It follows only the
 * messages that carry a cart, because the story draws no others.
 */
export function paceOfBeat(run: RunView, from: number, to: number): Pace {
  const spans = paceFollowing(run, ({ writes }) => writes.length > 0, [from, to])
    .filter((span) => span.from >= from);
  const factor = Math.max(1, BEAT_MS_MIN / spans.reduce((sum, { ms }) => sum + ms, 0));
  return spans.map((span) => ({ ...span, ms: span.ms * factor }));
}

/** The parameters of an address that ask for something on the free stage. */
const STAGE_PARAMETERS = [...Object.keys(FIRST_PLOT.knobs), "acts", "view", "drawer", "example"];

/**
 * True if this address of the front page opens the story. Parameters that mean nothing here, such
 * as those that other sites add to a link, do not count.
 */
export function opensStory({ search, hash }: Pick<URL, "search" | "hash">): boolean {
  const given = new URLSearchParams(search);
  return !hash.startsWith("#run=") && STAGE_PARAMETERS.every((name) => !given.has(name));
}
