/**
 * Chooses the hints that `Handoff` delivers next. A hint's *target* is the owner that missed the
 * write. Each target has at most one *run*, which reads the disk's index of hints page by page, and
 * keeps at most `handoffSendMax` deliveries open.
 *
 * After an overload, a flood of hints could overload the target again. So while `Hedges.isPacing`
 * is true, a run begins only if no other run is open, and sends one record at a time.
 */
import type { NodeContext } from "../node_context.ts";
import type { NodeId } from "../types/ids.ts";
import { shuffled } from "../types/random.ts";
import type { KeyPlace } from "../types/records.ts";
import { assert } from "../util/assert.ts";

/** One pass over the hints that this node holds for one target. */
export interface Run {
  readonly target: NodeId;
  scan: number;
  /**
   * The value of `HintBook.added` when the run's latest scan began. A scan from the start of the
   * index that finds no hints may reset the target's count of hints. The reset is skipped if a hint
   * was added during the scan, because the scan may have missed that hint.
   */
  addedBefore: number;
  /** The keys in the current page of hints whose delivery has not begun yet. */
  queue: KeyPlace[];
  /**
   * The cursor of the scan in progress, or else of the next scan. During a scan, null means that
   * the scan began at the start of the index. Between scans, null means that no further page is
   * read.
   */
  after: KeyPlace | null;
  /** The number of hint deliveries that have begun in this pass and have not ended. */
  underWay: number;
}

interface Courier {
  isDue(target: NodeId): boolean;
  /** Delivers one hint, and then calls {@link HintRuns.onDeliveryOver} whatever the outcome. */
  deliver(run: Run, place: KeyPlace): void;
}

export class HintRuns {
  private readonly runs = new Map<NodeId, Run>();
  /**
   * For each hint target (an owner that missed writes), the hint whose delivery failed last in the
   * latest pass, if any. The next pass begins after that hint, unless the ring has changed.
   * This keeps one key that the target always refuses from blocking all keys behind it.
   */
  private readonly refused = new Map<NodeId, KeyPlace>();

  constructor(private readonly node: NodeContext, private readonly courier: Courier) {}

  onRing(): void {
    this.refused.clear();
  }

  beginDue(): void {
    const { node } = this;
    const { isPacing } = node.hedges;
    const targets = [...node.hints.targets()];
    // Forget the last failed delivery to each node for which no hints are left. No pass over that
    // node's hints will begin, so its entry could otherwise stay for ever.
    for (const target of this.refused.keys()) {
      if (!targets.includes(target)) this.refused.delete(target);
    }
    for (const target of isPacing ? shuffled(node.random, targets) : targets) {
      if (isPacing && this.runs.size > 0) break;
      if (!this.runs.has(target) && this.courier.isDue(target)) this.begin(target);
    }
  }

  private begin(target: NodeId): void {
    const after = this.refused.get(target) ?? null;
    this.refused.delete(target);
    this.runs.set(target, { target, ...this.scan(target, after), queue: [], after, underWay: 0 });
  }

  private scan(target: NodeId, after: KeyPlace | null): Pick<Run, "scan" | "addedBefore"> {
    const { out, hints, knobs } = this.node;
    return { scan: out.scanHints(target, after, knobs.pageHints), addedBefore: hints.added };
  }

  private runOf(scan: number): Run | undefined {
    return [...this.runs.values()].find((run) => run.scan === scan);
  }

  onScanned(id: number, places: readonly KeyPlace[]): void {
    const run = this.runOf(id);
    if (run === undefined) return;
    const { hints, knobs } = this.node;
    if (places.length === 0 && run.after === null && run.addedBefore === hints.added) {
      hints.settle(run.target);
    }
    run.queue = [...places];
    run.after = places[knobs.pageHints - 1] ?? null;
    this.pump(run);
  }

  onScanFailed(id: number): void {
    const run = this.runOf(id);
    if (run !== undefined) this.runs.delete(run.target);
  }

  private pump(run: Run): void {
    const { node } = this;
    const { handoffSendMax } = node.config;
    while (run.underWay < handoffSendMax) {
      if (node.hedges.yieldsTo(run.target)) Object.assign(run, { queue: [], after: null });
      if (run.underWay > 0 && (!node.conversations.hasRoom || node.hedges.isPacing)) break;
      const place = run.queue.shift();
      if (place === undefined) break;
      run.underWay++;
      assert(
        run.underWay <= handoffSendMax,
        "hints on their way stay within handoffSendMax",
        run.underWay,
      );
      this.courier.deliver(run, place);
    }
    if (run.underWay > 0) return;
    if (run.after === null) this.runs.delete(run.target);
    else Object.assign(run, this.scan(run.target, run.after));
  }

  /** Stops a pass over the hints after a failed delivery. Its open deliveries still finish. */
  stopAt(run: Run, place: KeyPlace): void {
    run.queue = [];
    run.after = null;
    this.refused.set(run.target, place);
  }

  onDeliveryOver(run: Run): void {
    run.underWay--;
    assert(run.underWay >= 0, "hints on their way are never negative", run.target, run.underWay);
    this.pump(run);
  }
}
