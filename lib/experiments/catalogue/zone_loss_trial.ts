/**
 * One run of the experiment `zone-loss`: a cluster in three zones takes writes, loses one zone with
 * its disks, and then gets more requests.
 */
import { quorumsOf } from "../../config/parameters.ts";
import type { SeededRandom } from "../../random/seeded.ts";
import { SimulatedCluster, type Steps } from "../engines/simulated_cluster.ts";
import { rounded, type Row } from "../experiment.ts";

export const ZONES = 3;
/**
 * The state of the cluster before the zone is lost. `sudden`: all is well. `node-down`: a node of
 * another zone is down. `cut-off`: the zone is partitioned from the others.
 */
export const SITUATIONS = ["sudden", "node-down", "cut-off"] as const;
export const PLACEMENTS = ["by zone", "zones unknown"] as const;
export const QUORUM_KINDS = ["strict", "sloppy"] as const;

export interface Variant {
  readonly situation: typeof SITUATIONS[number];
  readonly quorums: string;
  readonly placement: typeof PLACEMENTS[number];
  readonly quorumKind: typeof QUORUM_KINDS[number];
}

interface Settings {
  readonly nodesPerZone: number;
  readonly latency: string;
  readonly writes: number;
}

const LOST_ZONE = 0;
/** The length of each of the two phases: the writes before the loss, and the requests after it. */
const PHASE_MS = 10_000;
const WARM_UP_MS = 3_000;
const FOREVER_MS = 86_400_000;
const VALUE = btoa("value");

export class ZoneLossTrial {
  private readonly cluster: SimulatedCluster;
  private readonly zoneOf: ReadonlyMap<string, number>;
  /**
   * For each key, the zones in which its write has become durable. Each key is written only once.
   */
  private readonly storedIn = new Map<string, Set<number | undefined>>();
  private readonly acknowledged: string[] = [];
  private readonly counts = { inOneZone: 0, gets: 0, getsServed: 0, getsEmpty: 0, putsServed: 0 };

  constructor(
    private readonly variant: Variant,
    private readonly settings: Settings,
    seed: number,
    private readonly random: SeededRandom,
  ) {
    const sloppy = variant.quorumKind === "sloppy";
    const zones = Array.from({ length: ZONES * settings.nodesPerZone }, (_, i) => i % ZONES);
    this.cluster = new SimulatedCluster({
      nodes: zones.length,
      ...(variant.placement === "by zone" ? { zones: zones.map((zone) => `z${zone + 1}`) } : {}),
      seed,
      latency: settings.latency,
      config: {
        ...quorumsOf(variant.quorums),
        sloppy,
        hintedHandoff: sloppy,
        gossipIntervalMs: 1_000,
        // Each point draws its own ring. With this many partitions, the rings differ little in
        // their results.
        partitions: 1_024,
      },
    });
    this.zoneOf = new Map(this.cluster.ids.map((id, i) => [id, i % ZONES]));
    this.cluster.onCommit((node, key) => {
      this.storedIn.set(key, (this.storedIn.get(key) ?? new Set()).add(this.zoneOf.get(node)));
    });
  }

  run(): Row {
    const { cluster, cluster: { simulation }, counts, acknowledged, settings: { writes } } = this;
    const lostZoneNodes = cluster.ids.filter((id) => this.zoneOf.get(id) === LOST_ZONE);
    const others = cluster.ids.filter((id) => !lostZoneNodes.includes(id));
    cluster.runFor(WARM_UP_MS);
    if (this.variant.situation === "node-down") {
      simulation.inject({ kind: "crash", atMs: 0, node: others[0] as string, downMs: FOREVER_MS });
    } else if (this.variant.situation === "cut-off") {
      const groups = [lostZoneNodes, others];
      simulation.inject({ kind: "partition", atMs: 0, forMs: FOREVER_MS, groups, how: "drop" });
    }
    this.offer((i) => this.writeBefore(`before-${i}`));
    for (const id of lostZoneNodes) {
      simulation.processes.destroy(simulation.machine(simulation.indexOf(id)));
    }
    this.offer((i) => this.askAfter(`after-${i}`));
    cluster.run();
    const isKept = (key: string) =>
      simulation.machines.some(({ disk }) => (disk.peek(key)?.siblings.length ?? 0) > 0);
    const percent = (count: number, of: number) => rounded(100 * count / of);
    return {
      acknowledged: acknowledged.length,
      inOneZone: counts.inOneZone,
      lost: acknowledged.filter((key) => !isKept(key)).length,
      getsServed: percent(counts.getsServed, counts.gets),
      getsEmpty: percent(counts.getsEmpty, counts.gets),
      putsServed: percent(counts.putsServed, writes),
    };
  }

  /** Starts `writes` clients, at even intervals over the length of one phase. */
  private offer(client: (i: number) => Steps<void>): void {
    for (let i = 0; i < this.settings.writes; i++) {
      this.cluster.runFor(PHASE_MS / this.settings.writes);
      this.cluster.spawn(client(i));
    }
  }

  private *writeBefore(key: string): Steps<void> {
    const { outcome } = yield* this.cluster.put(this.runningNode(), key, VALUE);
    if (outcome !== "ok") return;
    this.acknowledged.push(key);
    if (this.storedIn.get(key)?.size === 1) this.counts.inOneZone++;
  }

  /** Writes a new key, and reads one that was acknowledged before the loss. */
  private *askAfter(newKey: string): Steps<void> {
    const { cluster, counts } = this;
    const written = yield* cluster.put(this.runningNode(), newKey, VALUE);
    if (written.outcome === "ok") counts.putsServed++;
    const key = this.anyOf(this.acknowledged);
    if (key === undefined) return;
    const read = yield* cluster.get(this.runningNode(), key);
    counts.gets++;
    if (read.outcome !== "ok") return;
    if (read.values.includes(VALUE)) counts.getsServed++;
    else counts.getsEmpty++;
  }

  private runningNode(): string {
    return this.anyOf(this.cluster.ids.filter((id) => this.cluster.isUp(id))) as string;
  }

  private anyOf(items: readonly string[]): string | undefined {
    return items[Math.floor(this.random.float() * items.length)];
  }
}
