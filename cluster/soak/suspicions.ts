/**
 * Counts false suspicions: a node believes another one down although no act has hit either of
 * them for a while. Soon after an act a suspicion is right, or late, because nodes also hear of it from
 * others. Suspicions in calm would mean that the failure detector flaps.
 */
import type { ClusterConfig } from "../../lib/dynamo/types/config.ts";
import type { NodeProcess } from "../launcher/launcher.ts";

const POLL_MS = 500;
/** How long after an act a suspicion may come or last, in gossip intervals. */
const AFTERMATH_INTERVALS = 12;

export class SuspicionWatch {
  count = 0;
  /** By node: when an act last began or ended there. */
  private readonly disturbedAt = new Map<string, number>();
  /** Pairs that were counted and have not ended. */
  private readonly counted = new Set<string>();
  private readonly aftermathMs: number;
  private isStopped = false;
  private watching: Promise<void> = Promise.resolve();

  constructor(
    private readonly cluster: {
      readonly nodes: readonly NodeProcess[];
      readonly config: Pick<ClusterConfig, "gossipIntervalMs">;
    },
    /** The nodes that a node believes down; empty if it does not answer. */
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

  /** An act begins or ends at these nodes. */
  disturb(nodes: readonly string[]): void {
    for (const node of nodes) this.disturbedAt.set(node, performance.now());
  }

  private async watch(): Promise<void> {
    while (!this.isStopped) {
      await this.look();
      await new Promise((resolve) => setTimeout(resolve, POLL_MS));
    }
  }

  /** Asks every node that was left alone whom it believes down. */
  async look(): Promise<void> {
    const calm = this.cluster.nodes.filter(({ id, state }) =>
      state === "running" && this.isCalm(id)
    )
      .map(({ id }) => id);
    await Promise.all(calm.map(async (observer) => {
      const suspects = await this.suspectsOf(observer);
      for (const peer of calm) {
        const pair = `${observer} ${peer}`;
        // An act may have begun meanwhile.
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
