/**
 * Queues *orders*: an operator's requests to run or pause anti-entropy. An order to run it begins
 * one exchange with each peer that shares a requested range, and is answered after the last
 * exchange. A node runs one exchange of its own at a time, so an order may have to wait. Peers that
 * are believed down are skipped, and reported as unreachable. A pause keeps periodic exchanges
 * from beginning. An order that compares nothing, such as a pause, is answered at once.
 */
import type { NodeContext } from "../node_context.ts";
import type { Interval } from "../ring/ownership.ts";
import type { AntiEntropyState, ExchangeOrder, ExchangeReport } from "../types/admin.ts";
import { refusal } from "../types/errors.ts";
import type { NodeId } from "../types/ids.ts";
import type { ExchangeTurns } from "./exchange_turns.ts";

/** An operator's request to compare trees is refused if this many requests are queued. */
const ORDERS_MAX = 16;

interface Order {
  readonly request: number;
  /**
   * The bounds of the ranges to compare, or null for all ranges that this node shares with each
   * peer. The ranges' numbers would not do, because a join can change them while the order waits.
   */
  readonly intervals: readonly Interval[] | null;
  /** The peers with which a comparison of trees has yet to begin for this operator's request. */
  readonly peers: NodeId[];
  readonly exchanges: ExchangeReport[];
  readonly unreachable: NodeId[];
  /** The id of the tree comparison that is running for this order; null if there is none. */
  exchange: number | null;
}

/** The part of `AntiEntropy` that is needed to compare trees at an operator's request. */
interface TreeComparison {
  paused: boolean;
  readonly turns: ExchangeTurns;
  readonly state: AntiEntropyState;
  /** Begins an exchange and returns its id, or returns null if no exchange can begin yet. */
  begin(peer: NodeId, ranges: readonly number[] | null): number | null;
}

export class ExchangeOrders {
  private readonly orders: Order[] = [];

  constructor(private readonly node: NodeContext, private readonly antiEntropy: TreeComparison) {}

  onRequest(request: number, { exchange, pause }: ExchangeOrder): void {
    const { node, antiEntropy } = this;
    if (exchange !== null && node.config.antiEntropyIntervalMs === 0) {
      const message = "Cannot compare trees: antiEntropyIntervalMs is 0, so this node keeps none";
      node.out.refuse(request, refusal("invalid", message));
      return;
    }
    const ranges = exchange === null ? [] : this.rangesOf(request, exchange);
    if (ranges === undefined) return;
    if (exchange !== null && (!node.trees.ready || this.orders.length >= ORDERS_MAX)) {
      const why = node.trees.ready
        ? `${ORDERS_MAX} orders wait already`
        : "the trees are still being built";
      node.out.refuse(request, refusal("overloaded", `Cannot compare trees now: ${why}`));
      return;
    }
    if (pause !== undefined) antiEntropy.paused = pause;
    if (exchange === null) return this.answer({ request, exchanges: [], unreachable: [] });
    // Begin to reread the tree leaves whose hashes may be wrong. Otherwise such a leaf could differ
    // in every exchange until the next tick.
    node.trees.resume(node.out);
    const peers = this.coOwners(ranges);
    this.orders.push({
      request,
      intervals: ranges?.map((range) => node.ring.range(range)) ?? null,
      peers,
      exchanges: [],
      unreachable: [],
      exchange: null,
    });
    this.pump();
  }

  /**
   * Returns the range that an operator wants compared, or null for all ranges. Refuses the request
   * and returns undefined if the range does not exist or this node does not own it.
   */
  private rangesOf(
    request: number,
    { range, key }: { readonly range?: number; readonly key?: string },
  ): readonly number[] | null | undefined {
    const { node } = this;
    if (key === undefined && range === undefined) return null;
    const wanted = key === undefined ? range as number : node.ring.rangeOfKey(key);
    if (wanted >= node.ring.rangeCount) {
      const message = `range must be a whole number from 0 to ${node.ring.rangeCount - 1}: ` +
        `current value is ${wanted}`;
      node.out.refuse(request, refusal("invalid", message));
      return undefined;
    }
    const owners = node.ring.primaries(wanted);
    if (!owners.includes(node.self)) {
      const message = `Range ${wanted} is owned by ${owners.join(", ")}, not by ${node.self}: ` +
        "ask one of them";
      node.out.refuse(request, refusal("wrong-owner", message));
      return undefined;
    }
    return [wanted];
  }

  private coOwners(ranges: readonly number[] | null): NodeId[] {
    const { node, antiEntropy } = this;
    return node.peers.filter((peer) => antiEntropy.turns.shared(peer, ranges).length > 0);
  }

  /** True if the running exchange with this id was ordered by an operator. */
  has(exchange: number): boolean {
    return this.orders[0]?.exchange === exchange;
  }

  /** Keeps an ended exchange's report if an operator ordered it, and continues the orders. */
  onOver(exchange: number, report: ExchangeReport): void {
    const [order] = this.orders;
    if (order === undefined) return;
    if (order.exchange === exchange) {
      order.exchange = null;
      order.exchanges.push(report);
    }
    this.pump();
  }

  /** Begins the next exchange that an operator ordered, if it can, and answers finished orders. */
  pump(): void {
    const { node, antiEntropy } = this;
    for (let order = this.orders[0]; order !== undefined; order = this.orders[0]) {
      if (order.exchange !== null) return;
      const [peer] = order.peers;
      if (peer === undefined) {
        this.orders.shift();
        this.answer(order);
      } else if (!node.liveness.isUp(peer)) {
        order.peers.shift();
        order.unreachable.push(peer);
      } else {
        const ranges = order.intervals?.flatMap((interval) => node.ring.partsOf(interval))
          .map(({ start }) => node.ring.rangeAt(start));
        const exchange = antiEntropy.begin(peer, ranges ?? null);
        // Another tree comparison runs, or the trees are not ready. `onOver` or a tick tries again.
        if (exchange === null) return;
        order.peers.shift();
        order.exchange = exchange;
      }
    }
  }

  private answer(order: Pick<Order, "request" | "exchanges" | "unreachable">): void {
    const { request, exchanges, unreachable } = order;
    const { state } = this.antiEntropy;
    this.node.out.respond(request, { status: "anti-entropy", state, exchanges, unreachable });
  }
}
