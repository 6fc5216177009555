/**
 * Defines for each of the front page's five views its introduction, its example, and the pace at
 * which it plays.
 */
import type { View } from "../../components/stage/views.ts";
import { span } from "../pictures/parts.tsx";
import { answersOf, instantsIn } from "../pictures/steps.ts";
import { CART } from "../time_machine/client_names.ts";
import { type Pace, paceFollowing, paceThrough } from "../time_machine/pace.ts";
import type { RunView } from "../time_machine/protocol.ts";
import { invalidParameter } from "./plot.ts";
import { SETTLE_MS, type Staging } from "./scenario.ts";

const OPENING = "stored=true&acts=300.add.Ann";

/**
 * The time at which an example starts to play, just before its first own action at 2300 ms. The
 * pace holds the next µs for a full step, so that the visitor sees the cluster before anything
 * happens to it.
 */
export const EXAMPLE_US = 2_299_998;

/**
 * Each view's heading, the problem that it is about, what to try, and its example. An example is
 * a list of knobs and actions, written as a URL query.
 */
export const VIEWS = {
  "quorums": {
    heading: "Who must answer?",
    problem:
      "The N nodes clockwise from “cart” own it, but a write waits for only W, and a read for only R.",
    invitation: "Click a node to crash it, and then add an item.",
    example: "n3 crashes",
    plot: `${OPENING}_2300.crash.n3_4300.add.Ann_6300.restart.n3`,
  },
  "hashing": {
    heading: "Where is a key stored?",
    problem: "Every node must find a key’s owners, and few keys should move when a node joins.",
    invitation: "Type a key to see its owners, and then add a node.",
    example: "n6 joins",
    plot: `n=1&${OPENING}_2300.join.n6`,
  },
  "clocks": {
    heading: "Which cart is newer?",
    problem: "Of two versions of a cart, one may replace the other, or both may have to stay.",
    invitation:
      "Let both shoppers add an item in a split network, and click two versions to compare them.",
    example: "two carts conflict",
    plot: `${OPENING}_2300.add.Ann_4300.split_6300.add.Ann_8300.add.Bob_10300.heal_12300.add.Ann`,
  },
  "anti-entropy": {
    heading: "What did a copy miss?",
    problem:
      "Two owners must find the key in which they differ, without sending each other all keys.",
    invitation: "Split the network, add an item, and heal the network to see them compare.",
    example: "n3 misses a write",
    plot: `sloppy=false&${OPENING}_2300.split_4300.add.Ann_6300.heal`,
  },
  "gossip": {
    heading: "Who is still there?",
    problem:
      "No node is in charge of who is up, so nodes number their heartbeats, and pass on the latest that they have heard.",
    invitation: "Click a node to crash it, and watch the others notice.",
    example: "a join, a crash",
    plot: `${OPENING}_2300.split_2400.join.n6_2700.heal_3000.crash.n3`,
  },
} as const satisfies Record<View, unknown>;

export const FIRST_VIEW: View = "quorums";

/** Returns the view that a URL's query names. Throws `PlotError` if there is no such view. */
export function readView(query: string): View {
  const name = new URLSearchParams(query).get("view") ?? FIRST_VIEW;
  if (Object.hasOwn(VIEWS, name)) return name as View;
  throw invalidParameter("view", `one of ${Object.keys(VIEWS).join(", ")}`, name);
}

/**
 * The real time for which one step is shown. `READ_MS` is that of a step with a sentence to read.
 */
const STEP_MS = 1_500;
const READ_MS = 2_200;
/** The virtual µs of gossip that are played in one {@link STEP_MS}. */
const GOSSIP_US = 150_000;
/** The number of steps of gossip after which all nodes have noticed a fault. */
const GOSSIP_STEPS = 6;

/**
 * Returns a pace that is slow where the view has something to show. `settledAt` is when the last
 * action's effects have settled, in virtual µs.
 */
export function paceIn(view: View, run: RunView, staging: Staging, settledAt: number): Pace {
  const acts = staging.happenings.map(({ at }) => at);
  const requests = run.operations.filter(({ key, client }) => key === CART && client >= 0);
  const stops = [EXAMPLE_US, EXAMPLE_US + 1, ...acts, settledAt, run.shownUntil];
  const answers = answersOf(run, CART);
  switch (view) {
    case "quorums": {
      // In an example the actions follow each other at once, so the run pauses briefly before each.
      const starts = requests.filter(({ kind }) => kind === "get").map(({ startedAt }) =>
        startedAt
      );
      const halts = [...acts, ...starts].map((at) => at - 1);
      const ends = staging.traffic.map(({ toMs }) => toMs * 1_000);
      const all = [...stops, ...ends, ...halts, ...halts.map((at) => at - 1)].toSorted((a, b) =>
        a - b
      );
      return paceFollowing(
        run,
        ({ key }) => key === CART,
        all,
        (at) => staging.hasTraffic(at / 1_000),
      )
        .map((each) => halts.includes(each.to) ? { ...each, ms: STEP_MS } : each);
    }
    case "hashing":
      return paceThrough([...stops, ...instantsIn(view, run, CART)], STEP_MS);
    case "clocks":
      return paceThrough([...stops, ...answers, ...acts.map((at) => at + 1)], READ_MS);
    case "anti-entropy":
      return paceThrough([...stops, ...instantsIn(view, run, CART)], READ_MS);
    case "gossip": {
      const steps = (from: number, count: number) =>
        span(1, count).map((i) => from + i * GOSSIP_US);
      const faults = acts.flatMap((at, i) =>
        steps(at, GOSSIP_STEPS).filter((each) => each < (acts[i + 1] ?? settledAt))
      );
      const news = run.replication.changes.flatMap(({ heard }) => heard.map(({ at }) => at));
      return paceThrough(
        [
          ...stops,
          ...answers,
          ...news,
          ...faults,
          ...steps(settledAt, SETTLE_MS * 1_000 / GOSSIP_US),
        ],
        STEP_MS,
      );
    }
  }
}
