/**
 * Anti-entropy repairs what hinted handoff and read repair have missed: replicas compare Merkle
 * trees in the background, and exchange the records that differ (SOSP 2007, section 4.7). One
 * comparison with one peer is an *exchange*.
 *
 * A node runs one exchange of its own at a time, and fewer while its disk is busy
 * (`least_share.ts`). `exchange_turns.ts` picks the peer, and `exchange.ts` decides what to ask
 * next. This file sends the requests, and answers the exchanges that peers have begun.
 * `key_repairs.ts` repairs the keys.
 */
import type { Conversation } from "../conversations.ts";
import type { NodeContext } from "../node_context.ts";
import { intervalUsOf } from "../phases.ts";
import type { AntiEntropyState, LastExchange } from "../types/admin.ts";
import { refusal } from "../types/errors.ts";
import type { NodeId } from "../types/ids.ts";
import type { PeerReply, PeerRequest, RequestOf } from "../types/peer_messages.ts";
import type { KeyPlace, StoredRecord } from "../types/records.ts";
import { assert } from "../util/assert.ts";
import { Exchange } from "./exchange.ts";
import { ExchangeOrders } from "./exchange_orders.ts";
import { ExchangeTurns } from "./exchange_turns.ts";
import { KeyRepairs } from "./key_repairs.ts";
import { type LeafScan, LeafScans } from "./leaf_scans.ts";
import { LeastShare } from "./least_share.ts";
import { MerkleTree, NOTHING, type TreeHash } from "./merkle.ts";

export class AntiEntropy {
  private readonly scans: LeafScans;
  /** The id of the exchange that this node is running; null if there is none. */
  private exchange: number | null = null;
  readonly turns: ExchangeTurns;
  private readonly exchangeShare = new LeastShare();
  private readonly scrubShare = new LeastShare();
  /** True while an operator has paused the periodic exchanges and the scrub. */
  paused = false;
  readonly orders: ExchangeOrders;
  readonly repairs: KeyRepairs;
  /** For each peer, the report of the last exchange that this node ran with that peer. */
  private readonly last = new Map<NodeId, LastExchange>();
  /** The differing keys that this node's exchanges have repaired or left to others, in all. */
  keysHandled = 0;

  constructor(private readonly node: NodeContext) {
    this.scans = new LeafScans(node);
    this.orders = new ExchangeOrders(node, this);
    this.repairs = new KeyRepairs(node, this);
    this.turns = new ExchangeTurns(node);
  }

  get state(): AntiEntropyState {
    const { conversations, trees } = this.node;
    const current = this.exchange === null
      ? undefined
      : conversations.find(this.exchange, Exchange)?.coordinator;
    const underWay = current?.peer ?? null;
    return {
      paused: this.paused,
      ready: trees.ready,
      underWay,
      last: Object.fromEntries(this.last),
      scrubbedAt: trees.scrubbedAt,
      hasScrubFailed: trees.hasScrubFailed,
    };
  }

  onRing(): void {
    for (const peer of this.last.keys()) {
      if (!this.node.membership.isActive(peer)) this.last.delete(peer);
    }
  }

  /** Continues work on the trees and on operators' requests, and may begin a periodic exchange. */
  onTick(phase: number = 1): void {
    const { node } = this;
    node.trees.resume(node.out);
    this.orders.pump();
    if (this.mayBegin && this.exchangeShare.takesTurn(node.disk.isBusy(node.out.now))) {
      const peer = this.turns.next();
      if (peer !== undefined) this.begin(peer);
    }
    const at = node.out.now + intervalUsOf(node.config.antiEntropyIntervalMs, phase);
    node.deadlines.add(at, { kind: "anti-entropy" });
  }

  /** May reread the next owned range to find damage. */
  onScrubTick(phase: number = 1): void {
    const { node } = this;
    if (!this.paused && this.scrubShare.takesTurn(node.disk.isBusy(node.out.now))) {
      node.trees.scrub(node.out);
    }
    const at = node.out.now + intervalUsOf(node.config.scrubIntervalMs, phase);
    node.deadlines.add(at, { kind: "scrub" });
  }

  private get mayBegin(): boolean {
    return !this.paused && this.exchange === null && this.node.trees.ready;
  }

  /**
   * Begins an exchange with the peer, over all shared ranges or only the shared ranges in `only`.
   * Returns the exchange's id, or null if another exchange is running or the trees are not ready.
   */
  begin(peer: NodeId, only: readonly number[] | null = null): number | null {
    const { node } = this;
    if (this.exchange !== null || !node.trees.ready) return null;
    if (only === null) this.turns.onBegun(peer);
    const { grid } = node.ring;
    const ranges = this.turns.shared(peer, only);
    const { out } = node;
    const exchange = new Exchange(out.nextId(), peer, grid, out.now, ranges.length, only === null);
    this.exchange = exchange.id;
    const conversation = node.conversations.add(exchange, { kind: "self" });
    node.counters.treesCompared += ranges.length;
    const groups = exchange.group(ranges, node.knobs.groupRanges);
    if (groups === null) this.askRoots(conversation, exchange, ranges);
    else {
      const roots = [...groups].map(([group, members]) =>
        [group, this.rootOf(grid, members)] as const
      );
      const rangesEach = node.knobs.groupRanges;
      this.ask(conversation, exchange, { method: "tree.roots", grid, roots, rangesEach });
    }
    return exchange.id;
  }

  private askRoots(
    conversation: Conversation,
    exchange: Exchange,
    ranges: readonly number[],
  ): void {
    const { grid } = exchange;
    const { trees } = this.node;
    const roots = ranges.map((range) =>
      [range, trees.tree(grid, range)?.root() ?? NOTHING] as const
    );
    this.ask(conversation, exchange, { method: "tree.roots", grid, roots });
  }

  /** Returns the xor of the given ranges' roots. Ranges that this node does not own are skipped. */
  private rootOf(grid: string, ranges: readonly number[]): TreeHash {
    return MerkleTree.rootOf(ranges.flatMap((range) => this.node.trees.tree(grid, range) ?? []));
  }

  private ask(conversation: Conversation, exchange: Exchange, request: PeerRequest): void {
    this.node.calls.ask(conversation, exchange.peer, request);
  }

  onReply(conversation: Conversation, exchange: Exchange, reply: PeerReply): void {
    switch (reply.status) {
      case "roots":
        exchange.onRoots(reply.differing);
        // The peer has no tree for an `unknown` range. Such a range cannot be called equal.
        exchange.keysFailed += reply.unknown.length;
        break;
      case "tree": {
        const tree = this.node.trees.tree(exchange.grid, exchange.currentRange);
        if (tree !== undefined) exchange.onChildren(reply.children, tree);
        // This node no longer has the range's tree, so the range counts as a failure.
        else exchange.keysFailed++;
        break;
      }
      case "keys": {
        const leaves = exchange.listing?.leaves ?? [];
        const { next } = reply;
        exchange.onKeys("theirs", reply);
        if (next !== null) {
          const { grid, currentRange: range } = exchange;
          this.ask(conversation, exchange, {
            method: "tree.keys",
            grid,
            range,
            leaves,
            after: next,
          });
        }
        break;
      }
      default:
        this.end(exchange, reply.status === "error" ? reply.error.code : reply.status);
        return;
    }
    this.proceed(conversation, exchange);
  }

  /** Ends the exchange after a call to the peer has failed or timed out. */
  onFailed(exchange: Exchange): void {
    this.end(exchange, "no-answer");
  }

  private advance(conversation: Conversation, exchange: Exchange): void {
    const { grid } = exchange;
    const step = exchange.next(this.node.knobs.treeNodesPerCall);
    switch (step.kind) {
      case "children": {
        const { range, level, nodes } = step;
        this.ask(conversation, exchange, { method: "tree.children", grid, range, level, nodes });
        break;
      }
      case "keys": {
        const { range, leaves, after } = step;
        this.ask(conversation, exchange, { method: "tree.keys", grid, range, leaves, after });
        this.scanLeaves({ grid, range, leaves, after: null, asker: { exchange: exchange.id } });
        break;
      }
      case "roots":
        this.askRoots(conversation, exchange, step.ranges);
        break;
      case "done":
        this.onEqual(exchange);
    }
  }

  /** Ends an exchange that has gone through all its ranges, even if some repairs have failed. */
  private onEqual(exchange: Exchange): void {
    this.end(exchange, null);
    if (exchange.keysFailed === 0) this.visitReturned();
  }

  /**
   * May begin an exchange with a peer that has come back up, without waiting for the next tick.
   * After a network partition, several peers may be back at the same time.
   */
  private visitReturned(): void {
    const { disk, out } = this.node;
    const peer = this.mayBegin && !disk.isBusy(out.now) ? this.turns.returned() : undefined;
    if (peer !== undefined) this.begin(peer);
  }

  private end(exchange: Exchange, failure: string | null): void {
    const { node } = this;
    node.conversations.end(exchange.id);
    if (this.exchange === exchange.id) this.exchange = null;
    const { peer, rangesCompared: ranges, rangesDiffering, keysRepaired, keysFailed } = exchange;
    const { startedAt } = exchange;
    const completed = failure === null;
    const tookUs = node.out.now - startedAt;
    node.out.emit({ type: "anti-entropy", peer, ranges, rangesDiffering, keysRepaired, tookUs });
    if (completed) node.counters.exchanges++;
    else node.counters.exchangesFailed++;
    const figures = { ranges, rangesDiffering, keysRepaired, keysFailed };
    const report = { peer, startedAt, tookUs, ...figures, completed };
    const hasSucceeded = completed && keysFailed === 0 && exchange.isFull;
    const succeededAt = hasSucceeded ? node.out.now : this.last.get(peer)?.succeededAt ?? null;
    if (node.membership.isActive(peer)) this.last.set(peer, { ...report, succeededAt, failure });
    this.orders.onOver(exchange.id, report);
  }

  // Repairs ---------------------------------------------------------------------------------------

  /**
   * Begins the repairs of the keys that differ, at most `antiEntropyKeysMax` at a time. When all
   * repairs have ended, takes the exchange's next step. Does nothing while keys are being listed.
   * Ends the exchange instead if the range boundaries have changed.
   */
  private proceed(conversation: Conversation, exchange: Exchange): void {
    if (exchange.listing !== null) return;
    const { node } = this;
    if (!node.trees.isFor(exchange.grid)) {
      this.end(exchange, "ring-moved");
      return;
    }
    const fruitless = exchange.takeFruitless();
    if (fruitless.length > 0) node.trees.markDirty(exchange.currentRange, fruitless);
    exchange.scatter(node.random);
    while (exchange.repairing < node.config.antiEntropyKeysMax) {
      if (exchange.repairing > 0 && !node.conversations.hasRoom) break;
      const next = exchange.toRepair.shift();
      if (next === undefined) break;
      if (this.repairs.isLeftToOthers(exchange, next)) {
        this.keysHandled++;
        continue;
      }
      exchange.repairing++;
      this.repairs.begin(exchange, next);
    }
    if (exchange.repairing === 0 && exchange.toRepair.length === 0) {
      this.advance(conversation, exchange);
    }
  }

  /** Counts a repair that has ended, and continues its exchange. */
  onRepairOver(exchangeId: number, wentWell: boolean): void {
    const { node } = this;
    const conversation = node.conversations.find(exchangeId, Exchange);
    if (conversation === undefined) return;
    const exchange = conversation.coordinator;
    exchange.repairing--;
    assert(exchange.repairing >= 0, "repairs under way are never negative", exchange.repairing);
    if (wentWell) exchange.keysRepaired++;
    else exchange.keysFailed++;
    if (wentWell) this.keysHandled++;
    this.proceed(conversation, exchange);
  }

  // The answering side, and scans -----------------------------------------------------------------

  onRequest(
    id: number,
    request: RequestOf<"tree.roots" | "tree.children" | "tree.keys">,
    from: NodeId,
  ): void {
    const { node } = this;
    const { trees } = node;
    const { grid } = request;
    if (node.config.antiEntropyIntervalMs === 0) {
      node.out.refuse(id, refusal("invalid", "This node keeps no trees: its anti-entropy is off"));
    } else if (!trees.ready) {
      node.out.refuse(id, refusal("overloaded", "The trees are still being built"));
    } else if (!trees.isFor(grid)) {
      const error = refusal(
        "wrong-owner",
        "Trees can only be compared where both nodes have the same ring",
      );
      node.out.refuse(id, { ...error, ringVersion: node.ring.version });
    } else if (request.method === "tree.roots") this.compareRoots(id, request, from);
    else {
      const { range } = request;
      const tree = trees.tree(grid, range);
      if (tree === undefined) {
        const message = `Node ${node.self} does not own range ${range}`;
        node.out.refuse(id, refusal("wrong-owner", message));
      } else if (request.method === "tree.children") {
        const children = request.nodes.map((index) => tree.children(request.level, index));
        node.out.respond(id, { status: "tree", children });
      } else {
        const { leaves, after } = request;
        this.scanLeaves({ grid, range, leaves, after, asker: { request: id } });
      }
    }
  }

  private compareRoots(
    id: number,
    { grid, roots, rangesEach }: RequestOf<"tree.roots">,
    from: NodeId,
  ): void {
    const { node } = this;
    const unknown: number[] = [];
    const differing: number[] = [];
    if (rangesEach !== undefined) {
      const groups = Map.groupBy(
        this.turns.shared(from),
        (range) => Math.floor(range / rangesEach),
      );
      for (const [group, hash] of roots) {
        if (this.rootOf(grid, groups.get(group) ?? []) !== hash) differing.push(group);
      }
      node.out.respond(id, { status: "roots", differing, unknown });
      return;
    }
    for (const [range, hash] of roots) {
      const tree = node.trees.tree(grid, range);
      if (tree === undefined) unknown.push(range);
      else if (tree.root() !== hash) differing.push(range);
    }
    node.out.respond(id, { status: "roots", differing, unknown });
  }

  private scanLeaves(scan: LeafScan): void {
    if (!this.scans.begin(scan)) this.abandon(scan);
  }

  onScanned(id: number, records: readonly StoredRecord[], next: KeyPlace | null): void {
    const scan = this.scans.take(id);
    if (scan === undefined) return;
    const page = this.scans.pageOf(scan, records, next);
    if (page === null) {
      this.abandon(scan);
      return;
    }
    if ("request" in scan.asker) {
      const copying = this.repairs.isCopying(scan.range) ? { copying: true } as const : {};
      this.node.out.respond(scan.asker.request, { status: "keys", ...page, ...copying });
      return;
    }
    const conversation = this.node.conversations.find(scan.asker.exchange, Exchange);
    if (conversation === undefined) return;
    const exchange = conversation.coordinator;
    exchange.onKeys("own", page);
    if (next !== null) this.scanLeaves({ ...scan, after: next });
    else this.proceed(conversation, exchange);
  }

  onScanFailed(id: number): void {
    const scan = this.scans.take(id);
    if (scan !== undefined) this.abandon(scan);
  }

  /** Gives up a scan of leaves: refuses the peer's request, or ends this node's own exchange. */
  private abandon({ asker }: LeafScan): void {
    if ("request" in asker) {
      this.node.out.refuse(asker.request, refusal("storage-failed", "The keys cannot be listed"));
      return;
    }
    const exchange = this.node.conversations.find(asker.exchange, Exchange)?.coordinator;
    if (exchange !== undefined) this.end(exchange, "own-disk");
  }
}
