/** Creates the parts of a replica, one for each concern. All parts share one `NodeContext`. */
import { GossipDriver } from "./gossip/gossip_driver.ts";
import { Listings } from "./listing/listings.ts";
import { MembershipActs } from "./membership/membership_acts.ts";
import { OrphanedReplicas } from "./membership/orphaned_replicas.ts";
import { RangeReceiver } from "./membership/range_receiver.ts";
import { RangeSender } from "./membership/range_sender.ts";
import { RegisterWriter } from "./membership/register_writer.ts";
import type { NodeContext } from "./node_context.ts";
import { LostKeys } from "./repair/lost_keys.ts";
import { RecoveryDriver } from "./recovery/recovery_driver.ts";
import { AntiEntropy } from "./repair/anti_entropy.ts";
import { Handoff } from "./repair/handoff.ts";
import { Reaping } from "./repair/reaping.ts";
import { Coordination } from "./requests/coordination.ts";
import { DamagedRecords } from "./requests/damaged_records.ts";
import { ForwardDriver } from "./requests/forward_driver.ts";
import type { ReadFanout } from "./requests/read_fanout.ts";
import type { Writes } from "./requests/writes.ts";

export class Parts {
  readonly coordination: Coordination;
  readonly reads: ReadFanout;
  readonly writes: Writes;
  readonly damagedRecords: DamagedRecords;
  readonly listings: Listings;
  readonly forwardDriver: ForwardDriver;
  readonly gossipDriver: GossipDriver;
  readonly handoff: Handoff;
  readonly antiEntropy: AntiEntropy;
  readonly reaping: Reaping;
  readonly registerWriter: RegisterWriter;
  readonly rangeSender: RangeSender;
  readonly rangeReceiver: RangeReceiver;
  readonly orphanedReplicas: OrphanedReplicas;
  readonly acts: MembershipActs;
  readonly recoveryDriver: RecoveryDriver;
  readonly lostKeys: LostKeys;

  constructor(readonly node: NodeContext) {
    this.coordination = new Coordination(node);
    this.reads = this.coordination.reads;
    this.writes = this.coordination.writes;
    this.damagedRecords = new DamagedRecords(node);
    this.listings = new Listings(node);
    this.forwardDriver = new ForwardDriver(node, this.coordination);
    this.gossipDriver = new GossipDriver(node);
    this.handoff = new Handoff(node);
    this.reaping = new Reaping(node);
    this.antiEntropy = new AntiEntropy(node);
    this.registerWriter = new RegisterWriter(node);
    this.rangeSender = new RangeSender(node, this.registerWriter);
    this.rangeReceiver = new RangeReceiver(node, this.registerWriter);
    this.orphanedReplicas = new OrphanedReplicas(node);
    const { gossipDriver, rangeReceiver, rangeSender, orphanedReplicas } = this;
    this.acts = new MembershipActs(
      node,
      gossipDriver,
      rangeReceiver,
      rangeSender,
      this.registerWriter,
      orphanedReplicas,
    );
    this.recoveryDriver = new RecoveryDriver(node, gossipDriver, rangeReceiver, this.acts);
    this.lostKeys = new LostKeys(node, this.damagedRecords);
    this.writes.forwardDriver = this.forwardDriver;
    const { handoff, antiEntropy, reaping, acts, recoveryDriver } = this;
    const { trees } = node;
    const listeners = [
      node,
      trees,
      gossipDriver,
      handoff,
      antiEntropy,
      reaping,
      orphanedReplicas,
      acts,
      this.listings,
    ];
    for (const each of [...listeners, recoveryDriver]) node.registry.listen(each);
  }
}
