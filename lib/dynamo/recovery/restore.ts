/**
 * Restarts a cluster from snapshots of all its disks. An operator declares that the snapshots are
 * one backup by starting every node with the same `--restored NAME`. See "Restoring all disks" in
 * docs/design.md for why an ordinary start would not work. Each node takes three steps:
 *
 * 1. *Gather.* The node serves nothing, and polls the members until each has started with the same
 *    name or with an empty disk. The node merges their views of the membership, without the eras,
 *    because a later snapshot may know more members. In this step, a restart without `--restored`
 *    still cancels the restore.
 * 2. *Take an era.* When all views are equal, the node stores the highest era that a member has
 *    taken for the name, or else a new one. This era is far above all earlier ones, and begins a
 *    new timeline (`timelines.ts`).
 * 3. *Serve.* When every snapshot has stored that era, or a member already serves with it, the node
 *    refills its ranges as on any rolled-back disk. But its disk does not count as missing.
 *
 * The wait in step 3 makes it safe to leave `--restored` set. Once any member serves, every
 * snapshot that took part has the restore's era. So a snapshot that later starts with the name but
 * without the era was left out or was put back a second time, and is rejected as outdated.
 *
 * A node on an empty disk takes no era. It waits until a member serves, and then refills as usual.
 */
import {
  hasName,
  type MembershipState,
  type Restored,
  type RestoredDisk,
  timelineOf,
} from "../membership/membership_state.ts";
import type { NodeContext } from "../node_context.ts";
import { refusal } from "../types/errors.ts";
import { MICROS_PER_MS, type NodeId } from "../types/ids.ts";
import type { PeerReply, RequestOf } from "../types/peer_messages.ts";
import type { DiskStateKeeper } from "./disk_state.ts";
import type { Timelines } from "./timelines.ts";
import type { TrustEvent } from "./trust.ts";

/**
 * The least amount by which a restore from snapshots raises the era (the cluster's counter for
 * reaping tombstones), in case the clock is wrong. Normally the restore's era is the time in
 * microseconds, which grows faster than eras do. A fixed step alone would give two restores of the
 * same snapshots the same era, and so the same timeline. Disks of the first restore would then be
 * accepted in the second.
 */
const ERAS_SKIPPED_MIN = 1_000_000;

const NO_ENTRIES: MembershipState = { members: [], tokens: [], registers: [] };

export class RestoreCheck {
  readonly kind = "restore-check";
  /** `version` identifies the membership that this node had on its disk when it sent the check. */
  constructor(readonly id: number, readonly peer: NodeId, readonly version: string) {}
}

type RestoreAnswer = PeerReply & { readonly status: "restore"; readonly askedWith: string };

interface Driver {
  readonly disk: DiskStateKeeper;
  readonly timelines: Timelines;
  on(event: TrustEvent): void;
  start(): void;
}

export class Restore {
  /**
   * The name of the last restore that this node refused to join when a member asked, usually
   * because the node was not started with that name; null if there was none. A restore that this
   * disk has already stored does not count.
   */
  missed: string | null = null;
  /** The members whose last check showed that another restore separates them from this disk. */
  readonly otherSide = new Set<NodeId>();
  private readonly asked = new Set<NodeId>();
  /** The answer of each member whose last check showed that it takes part in the restore. */
  private readonly answers = new Map<NodeId, RestoreAnswer>();

  constructor(private readonly node: NodeContext, private readonly driver: Driver) {}

  get waitingFor(): NodeId[] {
    return this.node.peers.filter((peer) => !this.answers.has(peer)).toSorted();
  }

  /**
   * Sends a `restore.check` to each peer that has none in flight. The check carries this node's
   * saved membership entry, if any, because the peers' snapshots may lack this node's address.
   */
  poll(name: string): void {
    const { calls, conversations, out, peers, registry, self } = this.node;
    const { digest, version, state: { members, tokens, registers, restored } } = registry.durable;
    const own = members.filter(({ member }) => member.id === self);
    // If this node has left, it sends its whole membership. The members stop asking a node that has
    // left, so they would never get the registers that gave its ranges away. The node would then
    // stay an owner of those ranges, and every refill of them would wait for it.
    const entries = own[0]?.memberStatus === "left"
      ? { members, tokens, registers }
      : { ...NO_ENTRIES, members: own };
    const state = { ...entries, ...restored && { restored } };
    for (const peer of peers.filter((each) => !this.asked.has(each))) {
      this.asked.add(peer);
      const check = new RestoreCheck(out.nextId(), peer, version);
      const conversation = conversations.add(check, { kind: "self" });
      calls.ask(conversation, peer, { method: "restore.check", name, digest, state });
    }
    this.advance(name);
  }

  onAsked(request: number, from: NodeId, asked: RequestOf<"restore.check">): void {
    const { boot, hasEmptyDisk, membership, out, recovery, registry } = this.node;
    const { self, dataId } = boot;
    const { digest, state: known } = registry.durable;
    const waits = recovery.restoring === asked.name;
    // The caller may be stuck in a restore that was given up midway and followed by another.
    // Answering `serves` shows the caller the later restore, so that it stops waiting.
    const isOvertaken = hasName(asked.state, asked.name) &&
      timelineOf(asked.state) < timelineOf(known);
    const serves = recovery.suspicion === null && (hasName(known, asked.name) || isOvertaken);
    if (!waits && !serves && !hasEmptyDisk) {
      if (!hasName(membership, asked.name) && membership.isActive(from)) this.missed = asked.name;
      return out.refuse(request, refusal("recovering", `${self} is no part of this restore`));
    }
    const stage = serves ? "serves" : hasEmptyDisk ? "empty" : "waits";
    const state = digest === asked.digest ? { ...known, ...NO_ENTRIES } : known;
    out.respond(request, { status: "restore", stage, dataId, digest, state, ...timeOf(boot) });
    const fits = asked.state.registers.length === 0 ||
      this.fits({ stage: "waits", state: asked.state }, asked.name);
    if (waits && fits && membership.isActive(from)) registry.learn(asked.state);
  }

  /** `reply` is the peer's answer to a `restore.check`, or null if the call has failed. */
  onReply({ id, peer, version }: RestoreCheck, reply: PeerReply | null): void {
    const { conversations, liveness, membership, recovery: { restoring }, registry } = this.node;
    conversations.end(id);
    this.asked.delete(peer);
    this.answers.delete(peer);
    this.otherSide.delete(peer);
    if (restoring === null) return;
    // A node that waits for a restore does not gossip, so failed calls must mark the peer as down.
    // Otherwise an operator could not remove a member that will never start.
    if (reply === null) liveness.onFailure(peer, false);
    if (reply?.status !== "restore" || !membership.isActive(peer)) return;
    const answer = { ...reply, askedWith: version };
    if (!this.fits(answer, restoring)) return void this.otherSide.add(peer);
    this.answers.set(peer, answer);
    const { members, tokens, registers } = answer.state;
    if (answer.stage !== "serves" || this.node.hasEmptyDisk) {
      registry.learn({ members, tokens, registers });
    }
    this.advance(restoring);
  }

  /**
   * True if a peer's answer can belong to the restore `name`. Each restore begins a timeline, so
   * snapshots of different timelines have another restore between them, and are not one backup.
   *
   * A peer that serves fits unless it is on an earlier timeline than this node. Any other peer must
   * be on this node's timeline, unless either disk is empty or has already taken this restore's
   * era.
   */
  private fits({ stage, state }: Pick<RestoreAnswer, "stage" | "state">, name: string): boolean {
    const { hasEmptyDisk, membership, out } = this.node;
    const timeline = timelineOf(state);
    const fits = stage === "serves"
      ? timeline >= membership.timeline
      : timeline === membership.timeline || stage === "empty" || hasEmptyDisk ||
        hasName(state, name) || hasName(membership, name);
    return !out.guard("snapshot-unfit", !fits);
  }

  private advance(name: string): void {
    const { boot: { dataId }, hasEmptyDisk, isMember, membership, peers, registry } = this.node;
    const { disk } = this.driver;
    // A snapshot that has committed to the restore is saved as `recovering` before the restore goes
    // on. So even after a crash, the disk is not trusted until it has been refilled.
    if (hasName(membership, name)) {
      this.driver.on({ kind: "joined-restore", dataId });
      if (disk.saved.condition !== "recovering") return disk.save({ condition: "recovering" });
    }
    const serving = [...this.answers.values()].find(({ stage }) => stage === "serves");
    if (serving !== undefined) return this.end(timelineOf(serving.state));
    const answers = peers.flatMap((peer) => this.answers.get(peer) ?? []);
    // All views of the membership, except those of empty disks, must be equal before a node commits
    // to the restore. Then all nodes wait for the same members, and no node still accepts answers
    // from a member that another has removed.
    const agreeing = answers.filter(({ askedWith, stage, digest }) =>
      askedWith === membership.version && (stage === "empty" || digest === membership.digest)
    );
    if (this.node.out.guard("snapshots-awaited", agreeing.length < peers.length)) return;
    if (hasEmptyDisk || !isMember || !registry.isDurable) return;
    const others = answers.filter(({ stage }) => stage === "waits").map(({ state }) => state);
    const restored = this.eraFor(name, [membership.state(), ...others]);
    if (restored.era > membership.timeline) return this.take(restored, name);
    const isSaved = others.every((state) => timelineOf(state) === restored.era);
    if (!this.node.out.guard("restore-unsaved", !isSaved)) this.end();
  }

  private eraFor(name: string, states: readonly MembershipState[]): Restored {
    const { membership, out, peers } = this.node;
    const [taken] = states.filter((state) => hasName(state, name))
      .flatMap(({ restored }) => restored ?? []).toSorted((a, b) => b.era - a.era);
    const least = Math.max(...states.map(({ era = 0 }) => era)) + ERAS_SKIPPED_MIN;
    const names = [...membership.restored?.names ?? [], name];
    const absent = peers.flatMap((id) => {
      const dataId = membership.entry(id)?.member.dataId;
      const answer = this.answers.get(id);
      return answer?.stage === "empty" && answer.dataId !== dataId ? `${id}/${dataId}` : [];
    });
    return taken ?? { era: Math.max(Math.floor(out.now), least), names, absent };
  }

  /**
   * Commits this disk to the restore by storing the restore's era. The disks that take part stop
   * counting as missing. Also forgets what it knew of the peers' disks: if n2's snapshot is later
   * than n1's, n2 remembers changes that n1's snapshot lacks, and n1's disk would count as missing.
   *
   * The time at which each disk last ran is stored with the era. No step of the restore depends on
   * these times: they let an operator see whether the snapshots were one backup.
   */
  private take(restored: Restored, name: string): void {
    const { boot, lives, membership, out, recovery, registry } = this.node;
    const seen = { atMs: Math.floor(out.now / MICROS_PER_MS), disks: this.disks };
    membership.merge({ ...NO_ENTRIES, era: restored.era, restored: { ...restored, ...seen } });
    recovery.unfinishedRestore = name;
    lives.keepOnly(new Set());
    recovery.doubts.onBack(({ id, dataId }) =>
      dataId === (id === boot.self ? boot : this.answers.get(id))?.dataId
    );
    registry.save();
  }

  /** The members' disks, for the record of the restore. Valid once all members have answered. */
  private get disks(): RestoredDisk[] {
    const { boot, peers, self } = this.node;
    return [self, ...peers].toSorted().map((id) => {
      const answer = this.answers.get(id);
      if (answer?.stage === "empty") return { id, isEmpty: true };
      return { id, ...timeOf(id === self ? boot : answer) };
    });
  }

  /**
   * Ends the wait for the restore, and starts the node's usual recovery. If a member already
   * serves, `timeline` names its last restore. A disk with data that missed that restore is
   * abandoned.
   */
  private end(timeline = 0): void {
    const { recovery, registry } = this.node;
    this.answers.clear();
    recovery.unfinishedRestore = undefined;
    this.driver.on({ kind: "cleared", isEmpty: false });
    this.driver.timelines.judge(timeline);
    this.driver.start();
    registry.save();
  }
}

function timeOf({ ranAtMs }: { readonly ranAtMs?: number } = {}): { ranAtMs?: number } {
  return ranAtMs === undefined ? {} : { ranAtMs };
}
