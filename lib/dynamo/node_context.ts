/**
 * Holds what the parts of a replica share: its identity, its data and its view of the cluster.
 * Operations that several parts need belong to small objects, such as those in `context/`.
 */
import { Conversations } from "./conversations.ts";
import { Actors } from "./context/actors.ts";
import { Calls } from "./context/calls.ts";
import { Hedges } from "./context/hedges.ts";
import { Liveness } from "./context/liveness.ts";
import { LocalOwnership } from "./context/local_ownership.ts";
import { RecordWindow } from "./context/record_window.ts";
import { Requests } from "./context/requests.ts";
import { newCounters } from "./counters.ts";
import type { Due } from "./due.ts";
import { FailureDetector } from "./gossip/failure_detector.ts";
import { Membership } from "./membership/membership.ts";
import { Registry } from "./membership/registry.ts";
import { Removal } from "./membership/removal.ts";
import { Outbox } from "./outbox.ts";
import { Census } from "./records/census.ts";
import { DiskLatency } from "./records/disk_latency.ts";
import { HintBook } from "./records/hints.ts";
import { LocalRecords } from "./records/local_records.ts";
import { ClockWatch } from "./repair/clock_watch.ts";
import { PeerLives } from "./recovery/lives.ts";
import { Recovery } from "./recovery/recovery.ts";
import { TombstoneWatch } from "./repair/tombstone_watch.ts";
import { TreeKeeper } from "./repair/tree_keeper.ts";
import { KnownForwards } from "./requests/forward_core.ts";
import type { Ring } from "./ring/ring.ts";
import type { Boot } from "./types/boot.ts";
import type { ClusterConfig } from "./types/config.ts";
import { MICROS_PER_MS, type NodeId } from "./types/ids.ts";
import type { InitialClusterConfig } from "./types/initial_config.ts";
import { KNOBS, type Knobs } from "./types/knobs.ts";
import type { Random } from "./types/random.ts";
import { Deadlines } from "./util/deadlines.ts";
import { type Versioning, versioning } from "./versions/versions.ts";

export class NodeContext {
  readonly config: ClusterConfig;
  readonly knobs: Knobs;
  readonly self: NodeId;
  readonly membership: Membership;
  readonly registry: Registry;
  readonly versioning: Versioning;
  readonly out: Outbox;
  readonly conversations: Conversations;
  readonly deadlines = new Deadlines<Due>();
  readonly forwards: KnownForwards;
  readonly records: LocalRecords;
  readonly hints: HintBook;
  readonly detector: FailureDetector;
  readonly trees: TreeKeeper;
  readonly tombstones: TombstoneWatch;
  readonly disk: DiskLatency;
  readonly recovery: Recovery;
  readonly removal: Removal;
  /** The last known boot and disk state of each peer, which expose a restart on an older disk. */
  readonly lives: PeerLives;
  readonly clocks: ClockWatch;
  /** How many changes the disk had committed at the boot, or when a record was last stored. */
  writes: number;
  /**
   * This boot's incarnation, as saved on the disk. Recovery raises and saves the incarnation if a
   * peer remembers an equal or higher one from another boot.
   */
  incarnation: number;
  readonly counters = newCounters();
  readonly actors: Actors;
  readonly calls: Calls;
  readonly census: Census = new Census(this);
  readonly hedges: Hedges = new Hedges(this);
  readonly liveness: Liveness = new Liveness(this);
  readonly ownership: LocalOwnership = new LocalOwnership(this);
  readonly requests: Requests = new Requests(this);
  readonly recordWindow: RecordWindow = new RecordWindow(this);

  constructor(
    readonly initialConfig: InitialClusterConfig,
    readonly random: Random,
    readonly boot: Boot,
    rules: Versioning | undefined,
  ) {
    this.config = initialConfig.config;
    const knobs = this.knobs = boot.knobs ?? KNOBS;
    this.self = boot.self;
    this.calls = new Calls(this);
    this.membership = new Membership(initialConfig, boot.self, boot.membership);
    this.out = new Outbox(this.membership);
    this.forwards = new KnownForwards(knobs.forwardsMax, this.out);
    this.conversations = new Conversations(this.membership, knobs.backgroundBytesMax);
    this.lives = new PeerLives(this.out, boot.membership?.peers);
    this.clocks = new ClockWatch(this);
    this.recovery = new Recovery(boot, initialConfig, this.membership);
    this.registry = new Registry(this, this.membership);
    this.writes = boot.writes;
    this.incarnation = boot.incarnation;
    this.actors = new Actors(boot);
    this.versioning = rules ?? versioning(initialConfig.config.mode);
    this.hints = new HintBook(boot.hints ?? [], initialConfig.config.hintsMax);
    this.detector = new FailureDetector(initialConfig.config);
    this.trees = new TreeKeeper(this.ring, boot.self, knobs.pageRecords, knobs.treeFanOut);
    const trees = this.config.antiEntropyIntervalMs !== 0 ? this.trees : null;
    this.tombstones = new TombstoneWatch(trees, knobs.watchedMax);
    this.disk = new DiskLatency(initialConfig.config.storageSlowMs * MICROS_PER_MS);
    this.records = new LocalRecords(this.versioning, initialConfig.config, this);
    this.removal = new Removal(this);
  }

  get ring(): Ring {
    return this.membership.ring;
  }

  get isMember(): boolean {
    return this.membership.isActive(this.self);
  }

  /**
   * True if a restore from snapshots treats the disk as empty, as it knows nothing of the cluster's
   * past. A new disk that has yet to learn the cluster's era can count even if it has records.
   */
  get hasEmptyDisk(): boolean {
    const { boot, lives, membership, peers, recovery: { trust: { age } } } = this;
    const isUnused = age === "blank" || (age === "first" && this.writes === boot.writes);
    // A disk that remembers a member's boot is not empty, even if it has no key. For example, a
    // node that waits to be admitted hears of boots through gossip. After a restore from snapshots,
    // that memory would make the snapshots look like rolled-back disks.
    const hasMet = (id: NodeId, life = lives.of(id)): boolean =>
      life !== null && life.dataId === membership.entry(id)?.member.dataId;
    return isUnused && membership.era === 0 && !peers.some((id) => hasMet(id));
  }

  /** The other members of the cluster, including those that are still leaving. */
  get peers(): readonly NodeId[] {
    return this.membership.peers;
  }

  onRing(before: Ring, after: Ring): void {
    this.removal.onRing();
    this.conversations.onRing();
    this.recordWindow.forgetIdle();
    this.recovery.onRing(before, after);
  }
}
