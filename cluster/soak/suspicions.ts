/**
 * Counts false suspicions: a node believes another to be down although no fault has hit either of
 * them for a while. Soon after a fault a suspicion is correct, or merely late, because nodes also
 * hear of a failure from others. A suspicion at any other time means that the failure detector
 * flaps.
 */
import type { ClusterConfig } from "../../lib/dynamo/types/config.ts";
import type { NodeProcess } from "../launcher/launcher.ts";

const POLL_MS = 500;
/**
 * For this many gossip intervals after a fault, a suspicion of the affected node does not count as
 * false.
 */
const AFTERMATH_INTERVALS = 12;

export class SuspicionWatch {
  count = 0;
  /** The time at which a fault last began or ended on each node. */
  private readonly disturbedAt = new Map<string, number>();
  /**
   * The false suspicions that were counted and still last, as "observer peer", so that each counts
   * only once.
   */
  private readonly counted = new Set<string>();
  private readonly aftermathMs: number;
  private isStopped = false;
  private watching: Promise<void> = Promise.resolve();

  constructor(
    private readonly cluster: {
      readonly nodes: readonly NodeProcess[];
      readonly config: Pick<ClusterConfig, "gossipIntervalMs">;
    },
    /**
     * Returns the nodes that `node` believes to be down, or an empty list if it does not answer.
     */
    private readonly suspectsOf: (node: string) => Promise<readonly string[]>,
  ) {
    this.aftermathMs = AFTERMATH_INTERVALS * cluster.config.gossipIntervalMs;
  }

  start(): void {
    this.watching = this.watch();
  }

  async stop(): Promise<void> {
    this.isStopped = true;
    await this.watching;
  }

  /** Records that a fault begins or ends on these nodes. */
  disturb(nodes: readonly string[]): void {
    for (const node of nodes) this.disturbedAt.set(node, performance.now());
  }

  private async watch(): Promise<void> {
    while (!this.isStopped) {
      await this.poll();
      await new Promise((resolve) => setTimeout(resolve, POLL_MS));
    }
  }

  /**
   * Asks every node without a recent fault which peers it believes to be down, and counts new false
   * suspicions.
   */
  async poll(): Promise<void> {
    const calm = this.cluster.nodes
      .filter(({ id, state }) => state === "running" && this.isCalm(id))
      .map(({ id }) => id);
    await Promise.all(calm.map(async (observer) => {
      const suspects = await this.suspectsOf(observer);
      for (const peer of calm) {
        const pair = `${observer} ${peer}`;
        // Both nodes are checked again, as a fault may have begun while the request was in flight.
        const isFalse = suspects.includes(peer) && this.isCalm(observer) &&
          this.isCalm(peer);
        if (!isFalse) this.counted.delete(pair);
        else if (!this.counted.has(pair)) {
          this.counted.add(pair);
          this.count++;
        }
      }
    }));
  }

  private isCalm(node: string): boolean {
    const since = this.disturbedAt.get(node);
    return since === undefined || performance.now() - since > this.aftermathMs;
  }
}
