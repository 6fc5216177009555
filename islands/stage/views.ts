/** The five views of the front page's run: their names, their examples, and the pace of each. */
import { isTransfer } from "../pictures/key_moves.ts";
import { span } from "../pictures/parts.tsx";
import { comparisonsFor } from "../pictures/trees.ts";
import { type Pace, paceFollowing, paceThrough } from "../time_machine/pace.ts";
import type { RunView } from "../time_machine/protocol.ts";
import { wrong } from "./plot.ts";
import { CART, REST_MS, type Staging } from "./scenario.ts";

const OPENING = "stock=true&acts=300.add.Ann";

/**
 * Where an example begins to play: just before its own first act, at 2300 ms. The pace gives the next
 * µs a whole look, so that the visitor sees the cluster before anything happens to it.
 */
export const EXAMPLE_US = 2_299_998;

/** An example is a plot like any visitor's, in the form of an address. */
export const VIEWS = {
  "quorums": {
    title: "Quorums and hints",
    invitation: "Click a node.",
    example: "an owner is down",
    plot: `${OPENING}_2300.crash.n3_4300.add.Ann_6300.restart.n3_6330.read.Ann`,
  },
  "hashing": {
    title: "Consistent hashing",
    invitation: "Type a key.",
    example: "n6 joins",
    plot: `n=1&${OPENING}_2300.join.n6`,
  },
  "clocks": {
    title: "Vector clocks",
    invitation: "Pick two versions.",
    example: "two carts conflict",
    plot: `${OPENING}_2300.add.Ann_4300.split_6300.add.Ann_8300.add.Bob_10300.heal_12300.add.Ann`,
  },
  "anti-entropy": {
    title: "Anti-entropy",
    invitation: "Split, add, heal.",
    example: "n3 misses a write",
    plot: `sloppy=false&${OPENING}_2300.split_4300.add.Ann_6300.heal`,
  },
  "gossip": {
    title: "Gossip",
    invitation: "Click a node.",
    example: "a crash, a split",
    plot: `${OPENING}_2300.crash.n3_3200.restart.n3_3650.split`,
  },
} as const;

export type View = keyof typeof VIEWS;
export const FIRST_VIEW: View = "quorums";

/** Throws `PlotError` for a view that does not exist. */
export function readView(query: string): View {
  const name = new URLSearchParams(query).get("view") ?? FIRST_VIEW;
  if (Object.hasOwn(VIEWS, name)) return name as View;
  throw wrong("view", `one of ${Object.keys(VIEWS).join(", ")}`, name);
}

/** The real time to take in one event, and to read its sentence too, ms. */
const LOOK_MS = 1_500;
const READ_MS = 2_200;
/** The gossip that is seen in one {@link LOOK_MS}, virtual µs. */
const GOSSIP_US = 150_000;
/** After so many looks, all nodes have noticed a fault. */
const GOSSIP_LOOKS = 6;

/** Slow where the view has something to show. `rest` is when the last act has played out, virtual µs. */
export function paceIn(view: View, run: RunView, staging: Staging, rest: number): Pace {
  const acts = staging.happenings.map(({ at }) => at);
  const requests = run.operations.filter(({ key, client }) => key === CART && client >= 0);
  const stops = [EXAMPLE_US, EXAMPLE_US + 1, ...acts, rest, run.shownUntil];
  const answers = requests.filter(({ act, kind }) => act !== "update" || kind === "put")
    .map(({ endedAt }) => endedAt).filter(Number.isFinite);
  switch (view) {
    case "quorums": {
      // In an example one act follows another, so time halts for a look just before each.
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
        .map((each) => halts.includes(each.to) ? { ...each, ms: LOOK_MS } : each);
    }
    case "hashing":
      return paceThrough([...stops, ...answers, ...transfersIn(run)], LOOK_MS);
    case "clocks":
      return paceThrough([...stops, ...answers, ...acts.map((at) => at + 1)], READ_MS);
    case "anti-entropy": {
      const steps = comparisonsFor(run, CART).flatMap(({ descents, crossings }) => [
        ...descents.map(({ at }) => at),
        ...crossings.filter(({ key }) => key === CART).flatMap((
          { sentAt, endedAt },
        ) => [sentAt, endedAt]),
      ]);
      return paceThrough([...stops, ...answers, ...steps], READ_MS);
    }
    case "gossip": {
      const looks = (from: number, count: number) =>
        span(1, count).map((i) => from + i * GOSSIP_US);
      const faults = acts.flatMap((at, i) =>
        looks(at, GOSSIP_LOOKS).filter((each) => each < (acts[i + 1] ?? rest))
      );
      return paceThrough(
        [...stops, ...answers, ...faults, ...looks(rest, REST_MS * 1_000 / GOSSIP_US)],
        LOOK_MS,
      );
    }
  }
}

/** For each join or leave, when its copies set out, are half way, and have arrived. */
function transfersIn({ replication, cargo, messages: { sentAt, endedAt } }: RunView): number[] {
  const transfers = [...cargo.keys()].filter((i) => isTransfer(cargo[i]));
  return replication.changes.flatMap(({ at }) => {
    const times = transfers.flatMap((i) => [sentAt[i] ?? 0, endedAt[i] ?? 0])
      .filter((each) => at <= each && each < at + REST_MS * 1_000).toSorted((a, b) => a - b);
    return [0, times.length >> 1, -1].flatMap((i) => times.at(i) ?? []);
  });
}
