/**
 * Detects transfers that make no progress. Only the node that carries out a transfer can tell: to
 * all other nodes, the copying of a large range looks the same as a stall.
 */
import type { Replica } from "../../lib/dynamo/replica.ts";
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import type { Warning } from "../../lib/health/warnings.ts";
import { formatSeconds, plural } from "../../lib/text/format.ts";

interface OwnNode {
  readonly replica: Replica;
  readonly boot: { readonly self: NodeId };
  readonly config: { readonly timeoutMs: number };
  readonly uptimeMs: number;
}

/**
 * Transfers are considered stalled after this many request timeouts without progress, but not
 * before `STALL_MS_MIN`.
 */
const STALL_TIMEOUTS = 5;
const STALL_MS_MIN = 5_000;

export class TransferWatch {
  private last: { progress: string | null; atMs: number } = { progress: null, atMs: 0 };

  constructor(private readonly node: OwnNode) {}

  /** Records whether this node's transfers have made progress. Must be called often. */
  poll(): void {
    const { replica, uptimeMs } = this.node;
    const stepsLeft = this.ownSteps.length;
    const progress = stepsLeft === 0 ? null : `${stepsLeft} ${keysAndRanges(replica)}`;
    if (progress === null || progress !== this.last.progress) {
      this.last = { progress, atMs: uptimeMs };
    }
  }

  private get ownSteps(): Replica["ring"]["steps"] {
    const { replica, boot: { self } } = this.node;
    return replica.ring.steps.filter(({ receiver, sender }) => (receiver ?? sender) === self);
  }

  get warnings(): Warning[] {
    this.poll();
    const { replica, config, uptimeMs, boot: { self } } = this.node;
    const stalledMs = uptimeMs - this.last.atMs;
    if (stalledMs < Math.max(STALL_MS_MIN, STALL_TIMEOUTS * config.timeoutMs)) return [];
    const steps = this.ownSteps;
    const { peers } = replica.stats();
    const owners = [...new Set(steps.flatMap(({ range }) => replica.ring.primaries(range)))]
      .filter((id) => id !== self && replica.membership.isActive(id)).toSorted();
    const down = owners.filter((id) => peers[id]?.up === false);
    const unreachable = down.length > 0 ? `, and it cannot reach ${down.join(", ")}` : "";
    const text = `${plural(steps.length, "transfer")} of this node cannot end: nothing has moved ` +
      `for ${formatSeconds(stalledMs)}${unreachable}`;
    return [{ code: "transfer-stalled", text }];
  }
}

function keysAndRanges(replica: Replica): number {
  const { keysTaken, rangesTaken } = replica.stats().counters;
  return keysTaken + rangesTaken;
}
