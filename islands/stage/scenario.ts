/**
 * Turns a plot, which is the front page's knobs and actions, into a scenario for the simulator. The
 * same plot always gives the same run.
 */
import type { NodeAct } from "../../components/stage/node_acts.ts";
import type { Fault } from "../../lib/faults/faults.ts";
import { SeededRandom } from "../../lib/random/seeded.ts";
import type { ScenarioInput } from "../../lib/simulation/scenario/scenario.ts";
import type { ScriptedOperation } from "../../lib/simulation/workload/workload_plan.ts";
import { listed } from "../../lib/text/format.ts";
import { CartWalk } from "../time_machine/cart_walk.ts";
import { CART, CART_SCENARIO, SHOPPERS } from "../time_machine/client_names.ts";
import { LastingFaults } from "../time_machine/lasting_faults.ts";
import { nodeOfShopper } from "../time_machine/shoppers_nodes.ts";
import type { Happening } from "../time_machine/story.ts";
import type { Act, Knobs, Plot } from "./plot.ts";
import { STOCK, STORED } from "./stock.ts";

export const MACHINES_MAX = 12;
/**
 * Within this time after an action, its requests have timed out and its failures have been
 * detected.
 */
export const SETTLE_MS = 2_000;
/**
 * With this seed and one token each, n1 to n9 follow the cart on the ring in that order, as in the
 * paper's Figure 2.
 */
const SEED = 190_204;
const STOCK_AT_MS = 200;
const ITEMS = "milk bread eggs tea rice jam figs salt oats nuts corn peas soup oil".split(" ");
/** The background traffic. It uses few keys, so that its requests conflict. */
const TRAFFIC = { forMs: 8_000, clients: 6, keys: 4, perSecond: 75, updates: 0.2 };

/** Merkle trees get four children for each node, so that they are narrow enough to draw. */
const STORED_KNOBS = { treeFanOut: 4 };

const ACTION_TEXTS: Partial<Readonly<Record<Act["kind"], string>>> = {
  crash: "has crashed; its disk stays",
  restart: "starts again",
  pause: "is paused: it answers nobody, and forgets nothing",
  resume: "goes on",
  wipe: "has lost its disk",
  remove: "is told to hand its data over and leave",
  join: "joins the ring",
};

export class Staging {
  /**
   * The ids of all nodes: the initial ones in the order of the cart's preference list, then those
   * that join.
   */
  readonly ids: string[];
  /** A caption for each action of the plot, except the shoppers' requests. */
  readonly happenings: Happening[] = [];
  /** The periods in which background traffic is on. */
  readonly traffic: { fromMs: number; toMs: number }[] = [];
  readonly scenario: ScenarioInput;
  private faults: readonly Fault[] = [];
  private readonly requests: ScriptedOperation[] = [];
  private readonly knobs: Knobs;
  private readonly walk: CartWalk;

  constructor({ knobs, acts }: Plot) {
    this.knobs = knobs;
    const joins = acts.filter(({ kind }) => kind === "join").slice(0, MACHINES_MAX - knobs.nodes);
    this.walk = new CartWalk(CART, knobs, SEED);
    this.ids = [...this.walk.order];
    for (const [i, { atMs, of }] of joins.entries()) {
      // A joining node's name determines its tokens. Links that give no name expect s1, s2 and so
      // on.
      const wanted = of || `s${i + 1}`;
      const node = this.ids.includes(wanted) ? this.newcomer : wanted;
      this.ids.push(node);
      this.faults = [...this.faults, { kind: "join", node, atMs }];
    }
    if (this.writesStock) this.stock(STOCK_AT_MS);
    for (const act of acts) this.apply(act);
    const lastMs = Math.max(acts.at(-1)?.atMs ?? 0, ...this.traffic.map(({ toMs }) => toMs));
    this.scenario = this.scenarioUntil(lastMs + 2 * SETTLE_MS, this.ids.slice(knobs.nodes));
  }

  /** An unused name for the next node that joins. */
  get newcomer(): string {
    let number = this.ids.length + 1;
    while (this.ids.includes(`n${number}`)) number++;
    return `n${number}`;
  }

  at(atMs: number): LastingFaults {
    return new LastingFaults(this.faults, this.ids, atMs);
  }

  hasTraffic(atMs: number): boolean {
    return this.traffic.some(({ fromMs, toMs }) => fromMs <= atMs && atMs < toMs);
  }

  private get writesStock(): boolean {
    return this.knobs.stock && !this.knobs.stored;
  }

  /**
   * The order of nodes from which shoppers and splits choose. Links from release 0.4.0 have no
   * `stock`. To keep their runs the same, their order ignores joins and leaves.
   */
  private get order(): readonly string[] {
    return this.knobs.stock ? this.walk.order : this.ids;
  }

  /**
   * Adds an action to the scenario. An action that a changed knob has made impossible is skipped.
   */
  private apply({ atMs, kind, of }: Act): void {
    const now = this.at(atMs);
    for (const id of now.members) this.walk.join(id);
    const addCaption = (text: string) => this.happenings.push({ at: atMs * 1_000, text });
    if (kind === "add" || kind === "read") return this.request(kind, of, atMs);
    if (kind === "traffic" || kind === "quiet") {
      const last = this.traffic.at(-1);
      if (last !== undefined) last.toMs = Math.min(last.toMs, atMs);
      if (kind === "traffic") this.traffic.push({ fromMs: atMs, toMs: atMs + TRAFFIC.forMs });
      addCaption(`Other clients ${kind === "traffic" ? "use" : "stop using"} four other keys.`);
    } else if (kind === "join") {
      const join = this.faults.find((fault) => fault.kind === "join" && fault.atMs === atMs);
      if (join?.kind === "join") addCaption(`${join.node} ${ACTION_TEXTS.join}.`);
    } else if (kind === "accept") {
      this.faults = [...this.faults, { kind: "accept-loss", atMs }];
      addCaption("An operator gives up what only the missing disks have.");
    } else if (kind === "split" || kind === "heal") {
      const members = this.order.filter((id) => now.members.includes(id));
      this.faults = now.splitOff(kind === "split" ? this.smallerHalf(members) : []);
      addCaption(this.networkAt(atMs));
    } else if (now.offered(of, this.knobs.n).map(actOf).includes(kind)) {
      this.faults = now.after(kind, of);
      if (kind === "remove") this.walk.leave(of);
      const isGivenUp = kind === "remove" && !now.running.includes(of);
      const what = isGivenUp ? "is given up, with its disk" : ACTION_TEXTS[kind];
      addCaption(kind === "move" ? this.networkAt(atMs) : `${of} ${what}.`);
    }
  }

  /**
   * Returns the nodes that a split cuts off. They start at the last owner, so both sides have the
   * cart if possible.
   */
  private smallerHalf(members: readonly string[]): string[] {
    const size = members.length >> 1;
    const first = Math.min(Math.max(1, this.knobs.n - 1), members.length - size);
    return members.slice(first, first + size);
  }

  private networkAt(atMs: number): string {
    const { farSide } = this.at(atMs);
    return farSide.length === 0
      ? "The network is whole."
      : `The network is split: ${listed(farSide)} cannot reach the others.`;
  }

  private request(kind: "add" | "read", shopper: string, atMs: number): void {
    const added = this.requests.filter(({ act }) => act === "update").length;
    const round = Math.floor(added / ITEMS.length);
    const item = `${ITEMS[added % ITEMS.length]}${round === 0 ? "" : ` ${round + 1}`}`;
    this.requests.push({
      atUs: atMs * 1_000,
      client: SHOPPERS.findIndex((name) => name === shopper),
      key: CART,
      node: nodeOfShopper(shopper, this.order, this.knobs.n, this.at(atMs)),
      options: {},
      ...kind === "read" ? { act: "get" } : { act: "update", item, putsAnyway: true },
    });
  }

  /**
   * Adds the puts that store the other keys. Each key has its own client, so that all are stored at
   * once.
   */
  private stock(atMs: number): void {
    const { running } = this.at(atMs);
    this.happenings.push({ at: atMs * 1_000, text: `Other clients store ${STOCK.length} keys.` });
    this.requests.push(...STOCK.map((key, i): ScriptedOperation => ({
      atUs: atMs * 1_000,
      client: SHOPPERS.length + i,
      act: "put",
      key,
      item: `item ${i + 1}`,
      node: running[i % running.length] ?? "n1",
      options: {},
    })));
  }

  /**
   * Returns the background requests. They arrive at random times in an open loop, each at a random
   * running node.
   */
  private background(): ScriptedOperation[] {
    return this.traffic.flatMap(({ fromMs, toMs }) => {
      const random = SeededRandom.from("traffic");
      const pick = (count: number) => Math.floor(random.float() * count);
      const gapMs = () => -Math.log(1 - random.float()) * 1_000 / TRAFFIC.perSecond;
      const operations: ScriptedOperation[] = [];
      for (let atMs = fromMs + gapMs(); atMs < toMs; atMs += gapMs()) {
        const { running } = this.at(atMs);
        operations.push({
          atUs: Math.round(atMs * 1_000),
          client: SHOPPERS.length + pick(TRAFFIC.clients),
          act: random.float() < TRAFFIC.updates ? "update" : "get",
          key: `k${pick(TRAFFIC.keys)}`,
          node: running[pick(running.length)] ?? "n1",
          options: {},
        });
      }
      return operations;
    });
  }

  private scenarioUntil(durationMs: number, spares: readonly string[]): ScenarioInput {
    const { nodes, n, r, w, sloppy, latency, tokens, stored } = this.knobs;
    return {
      name: CART_SCENARIO,
      seed: SEED,
      nodes,
      spares: spares.map((id) => ({ id })),
      config: {
        n,
        r,
        w,
        sloppy,
        partitioning: "random-tokens",
        tokensPerNode: tokens,
        hintedHandoff: true,
        timeoutMs: 400,
        gossipIntervalMs: 100,
        handoffIntervalMs: 200,
        antiEntropyIntervalMs: 1_000,
      },
      network: { latency: `all=uniform(${3 * latency / 10},${17 * latency / 10})`, clients: "4" },
      disk: { store: "exp(0.15)" },
      ...stored && { knobs: STORED_KNOBS, stored: STORED },
      workload: {
        kind: "script",
        // The one extra client is for the requests that the user adds in the debugger.
        clients: SHOPPERS.length + (this.writesStock ? STOCK.length : TRAFFIC.clients) + 1,
        operations: [...this.requests, ...this.background()],
      },
      durationMs,
      endWhenIdle: false,
      faults: this.faults,
    };
  }
}

/**
 * Converts a menu action to a plot's action. "cut" is a "move" across a split that does not exist
 * yet.
 */
export function actOf(act: NodeAct): Act["kind"] {
  return act === "cut" ? "move" : act as Act["kind"];
}
