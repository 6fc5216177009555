/**
 * A *plot*, in the sense of a story, records what the user has done on the front page: the *knobs*,
 * which are the cluster's settings, and the actions in order of time. The page's URL holds the
 * plot, and `scenario.ts` turns it into a scenario.
 */
import { plural } from "../../lib/text/format.ts";
import { SHOPPERS } from "../time_machine/client_names.ts";

export interface Knobs {
  readonly nodes: number;
  readonly n: number;
  readonly r: number;
  readonly w: number;
  readonly sloppy: boolean;
  /** The mean latency of a message between nodes, in milliseconds. */
  readonly latency: number;
  /** The number of tokens, or virtual nodes, of each node. */
  readonly tokens: number;
  /** True if the cluster holds other keys than the cart before the first action. */
  readonly stock: boolean;
  /**
   * True if the other keys are on the disks from the start, with Merkle trees small enough to draw.
   * It implies `stock`. If false, clients write those keys during the run, as links from earlier
   * releases expect.
   */
  readonly stored: boolean;
}

const SHOPPER_KINDS = ["add", "read"] as const;
const NODE_KINDS = [
  "crash",
  "restart",
  "pause",
  "resume",
  "move",
  "wipe",
  "remove",
  "join",
] as const;
const OTHER_KINDS = ["split", "heal", "join", "traffic", "quiet", "accept"] as const;

export interface Act {
  /** The time of the action, in whole virtual milliseconds. */
  readonly atMs: number;
  readonly kind: (typeof SHOPPER_KINDS | typeof NODE_KINDS | typeof OTHER_KINDS)[number];
  /** The shopper's name or the node's id that the action applies to. Empty for other actions. */
  readonly of: string;
}

export interface Plot {
  readonly knobs: Knobs;
  readonly acts: readonly Act[];
}

/**
 * The knobs and actions of a fresh page. The one write comes late enough for the nodes to have
 * found each other.
 */
export const FIRST_PLOT: Plot = {
  knobs: {
    nodes: 5,
    n: 3,
    r: 2,
    w: 2,
    sloppy: true,
    latency: 10,
    tokens: 1,
    stock: true,
    stored: true,
  },
  acts: [{ atMs: 300, kind: "add", of: "Ann" }],
};
export const KNOBS_MAX = { nodes: 9, n: 9, r: 9, w: 9, latency: 50, tokens: 16 } as const;
/**
 * The most actions in a plot. Each new action simulates all earlier ones again, while the user
 * waits.
 */
export const ACTS_MAX = 100;
export const AT_MS_MAX = 600_000;

export class PlotError extends Error {
  override name = "PlotError";
}

/**
 * Returns the knobs with a change applied. The other knobs adapt, so that R and W are at most N,
 * and N at most the nodes.
 */
export function turned(knobs: Knobs, turn: Partial<Knobs>): Knobs {
  const n = Math.min(
    turn.n ?? Math.max(knobs.n, turn.r ?? 0, turn.w ?? 0),
    turn.nodes ?? Infinity,
  );
  const given = { ...knobs, ...turn };
  const { nodes, r, w, stock, stored } = given;
  const quorums = { n, r: Math.min(r, n), w: Math.min(w, n) };
  return { ...given, ...quorums, nodes: Math.max(nodes, n), stock: stock || stored };
}

export function describeKnobs({ nodes, n, r, w, sloppy, latency, tokens }: Knobs): string {
  const quorum = sloppy ? "sloppy" : "strict";
  return `${plural(nodes, "node")}, N ${n}, R ${r}, W ${w}, ${quorum}, ${latency} ms` +
    (tokens > 1 ? `, ${tokens} tokens` : "");
}

/**
 * Returns a plot's query, such as `?w=3&acts=200.add.Ann_2200.split`, without the defaults of
 * {@link readPlot}.
 */
export function queryOf(plot: Plot): string {
  const entriesOf = ({ knobs, acts }: Plot) => ({
    ...knobs,
    acts: acts.map(({ atMs, kind, of }) => [atMs, kind, of].filter((each) => each !== "").join("."))
      .join("_"),
  });
  const fresh = entriesOf(FIRST_PLOT);
  const entries = entriesOf(plot);
  const hasActs = entries.acts !== fresh.acts;
  const { stored } = plot.knobs;
  const differingFrom = (usual: Readonly<Record<string, unknown>>) =>
    Object.entries(entries).filter(([name, value]) => value !== usual[name]);
  if (differingFrom(fresh).length === 0) return "";
  const changed = differingFrom({ ...fresh, stock: stored || !hasActs, stored: false });
  // The query must not be empty here, because that would mean a fresh page, which has
  // `stored=true`.
  return `?${changed.map((entry) => entry.join("=")).join("&") || "stock=true"}`;
}

/**
 * Parses the knobs and actions in a URL's query. Throws a {@link PlotError} that names the invalid
 * part.
 */
export function readPlot(query: string): Plot {
  const given = new URLSearchParams(query);
  const turn: Record<string, number | boolean> = {};
  for (const [name, max] of Object.entries(KNOBS_MAX)) {
    const text = given.get(name);
    if (text === null) continue;
    if (!/^[1-9]\d?$/.test(text) || Number(text) > max) {
      throw invalidParameter(name, `a whole number from 1 to ${max}`, text);
    }
    turn[name] = Number(text);
  }
  // A link with actions gets other keys only if it asks for them, because they would change its
  // run's random latencies.
  const isFresh = ["acts", ...Object.keys(FIRST_PLOT.knobs)].every((name) => !given.has(name));
  const switches = { sloppy: true, stock: !given.has("acts"), stored: isFresh };
  for (const [name, assumed] of Object.entries(switches)) {
    const text = given.get(name) ?? `${assumed}`;
    if (text !== "true" && text !== "false") throw invalidParameter(name, "true or false", text);
    turn[name] = text === "true";
  }
  const acts = given.get("acts")?.split("_").filter((text) => text !== "").map(readAct);
  if (acts !== undefined && acts.length > ACTS_MAX) {
    throw invalidParameter("acts", `at most ${ACTS_MAX}`, `${acts.length}`);
  }
  return {
    knobs: turned(FIRST_PLOT.knobs, turn),
    acts: acts?.toSorted((a, b) => a.atMs - b.atMs) ?? FIRST_PLOT.acts,
  };
}

function readAct(text: string): Act {
  const [, atMs = "", kind = "", of = ""] = /^(\d+)\.(\w+)(?:\.(\w+))?$/.exec(text) ?? [];
  if (!isKnownAct(kind, of) || Number(atMs) > AT_MS_MAX) {
    throw invalidParameter(
      "each act",
      `like 200.add.Ann or 900.crash.n2, by ${AT_MS_MAX} ms`,
      text,
    );
  }
  return { atMs: Number(atMs), kind: kind as Act["kind"], of };
}

function isKnownAct(kind: string, of: string): boolean {
  const isIn = (list: readonly string[], word: string): boolean => list.includes(word);
  if (isIn(SHOPPER_KINDS, kind)) return isIn(SHOPPERS, of);
  if (of === "") return isIn(OTHER_KINDS, kind);
  return isIn(NODE_KINDS, kind) && /^[ns]\d\d?$/.test(of);
}

export function invalidParameter(name: string, allowed: string, text: string): PlotError {
  return new PlotError(`In this page’s address, ${name} must be ${allowed}: it is '${text}'.`);
}
