/**
 * The queue of exchanges that an operator has requested. An order compares with each co-owner in
 * turn, whenever no other exchange is under way, and is answered after the last one. Peers that are
 * down are skipped, and reported as unreachable.
 */
import type { NodeContext } from "../node_context.ts";
import type { AntiEntropyState, ExchangeOrder, ExchangeReport } from "../types/admin.ts";
import { refusal } from "../types/errors.ts";
import type { NodeId } from "../types/ids.ts";
import type { ExchangeTurns } from "./exchange_turns.ts";

/** The most orders that may wait. They come from operators, so a short queue is enough. */
const ORDERS_MAX = 16;

interface Order {
  readonly request: number;
  /** Null: every range that is shared with the peer. */
  readonly ranges: readonly number[] | null;
  /** The peers that have yet to be compared with. */
  readonly peers: NodeId[];
  readonly exchanges: ExchangeReport[];
  readonly unreachable: NodeId[];
  /** The id of this order's exchange that is under way. */
  exchange: number | null;
}

/** What carries the comparisons out: `anti_entropy.ts`. */
interface TreeComparison {
  paused: boolean;
  readonly turns: ExchangeTurns;
  readonly state: AntiEntropyState;
  /** Begins a comparison and answers its id; null if it cannot begin yet. */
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
    // Dirty leaves would otherwise wait for the next tick, and differ in every repair until then.
    if (exchange !== null) node.trees.resume(node.out);
    const peers = exchange === null ? [] : this.coOwners(ranges);
    this.orders.push({
      request,
      ranges,
      peers,
      exchanges: [],
      unreachable: [],
      exchange: null,
    });
    this.pump();
  }

  /** The ranges asked for, null for all; undefined when the request had to be refused. */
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

  /** Whether an operator has ordered the exchange. */
  has(exchange: number): boolean {
    return this.orders[0]?.exchange === exchange;
  }

  /** An exchange is over, an ordered one or any other. */
  onOver(exchange: number, report: ExchangeReport): void {
    const [order] = this.orders;
    if (order === undefined) return;
    if (order.exchange === exchange) {
      order.exchange = null;
      order.exchanges.push(report);
    }
    this.pump();
  }

  /** Begins the next exchange of the first order if it can, and answers the orders that are done. */
  pump(): void {
    const { node, antiEntropy } = this;
    for (let order = this.orders[0]; order !== undefined; order = this.orders[0]) {
      if (order.exchange !== null) return;
      const [peer] = order.peers;
      if (peer === undefined) {
        this.orders.shift();
        const { exchanges, unreachable } = order;
        const { state } = antiEntropy;
        node.out.respond(order.request, { status: "anti-entropy", state, exchanges, unreachable });
      } else if (!node.liveness.isUp(peer)) {
        order.peers.shift();
        order.unreachable.push(peer);
      } else {
        const exchange = antiEntropy.begin(peer, order.ranges);
        // The order waits for the end of another exchange, or for a tick at which the trees are ready.
        if (exchange === null) return;
        order.peers.shift();
        order.exchange = exchange;
      }
    }
  }
}
