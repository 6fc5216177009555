/**
 * Defines for each of the front page's five views its prompt, its example, and the pace at which it
 * plays.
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
 * Each view's prompt and example. An example is a list of knobs and actions, written as a URL
 * query.
 */
export const VIEWS = {
  "quorums": {
    invitation: "Click a node.",
    example: "n3 crashes",
    plot: `${OPENING}_2300.crash.n3_4300.add.Ann_6300.restart.n3_6330.read.Ann`,
  },
  "hashing": {
    invitation: "Type a key.",
    example: "n6 joins",
    plot: `n=1&${OPENING}_2300.join.n6`,
  },
  "clocks": {
    invitation: "Pick two versions.",
    example: "two carts conflict",
    plot: `${OPENING}_2300.add.Ann_4300.split_6300.add.Ann_8300.add.Bob_10300.heal_12300.add.Ann`,
  },
  "anti-entropy": {
    invitation: "Split, add, heal.",
    example: "n3 misses a write",
    plot: `sloppy=false&${OPENING}_2300.split_4300.add.Ann_6300.heal`,
  },
  "gossip": {
    invitation: "Click a node.",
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
