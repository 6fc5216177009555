/**
 * How nodes go on from snapshots of all their disks. The snapshots are of different moments, so the later
 * ones would call the earlier ones outdated or incomplete. Only an operator knows that they are one backup,
 * and says so by starting each node with the same name.
 *
 * 1. *Gather.* The node serves nothing, and asks the members until each has come with the name or with an
 *    empty disk. It merges their views, as a later snapshot may know further members.
 * 2. *Take an era*, the highest that a member has taken for the name, or else a new one. It lies far above
 *    all earlier ones, and begins a new timeline (`timelines.ts`).
 * 3. *Serve*, once every snapshot has that era on its disk. Each copies its ranges from the other owners
 *    as a restored disk does, but does not count as missing.
 *
 * Step 3 is what makes a name count once. If any member serves, every disk of the backup has the era, so
 * one that comes without it has been put back since. An empty disk takes no era. It waits until a member
 * serves, and is refilled as usual.
 */
import {
  hasName,
  type MembershipState,
  type Restored,
  timelineOf,
} from "../membership/membership_state.ts";
import type { NodeContext } from "../node_context.ts";
import { refusal } from "../types/errors.ts";
import type { NodeId } from "../types/ids.ts";
import type { PeerReply, RequestOf } from "../types/peer_messages.ts";
import type { DiskStateKeeper } from "./disk_state.ts";
import type { Timelines } from "./timelines.ts";
import type { TrustEvent } from "./trust.ts";

/**
 * A new era is the time in microseconds, which runs faster than any eras. So it is above those of every
 * abandoned run, even one that began with the same snapshots. With a wrong clock, this gap is left.
 */
const ERAS_SKIPPED_MIN = 1_000_000;

const NO_ENTRIES: MembershipState = { members: [], tokens: [], registers: [] };

export class RestoreCheck {
  readonly kind = "restore-check";
  /** `version`: the view that this node had on its disk when it asked. */
  constructor(readonly id: number, readonly peer: NodeId, readonly version: string) {}
}

type Answer = PeerReply & { readonly status: "restore"; readonly askedWith: string };

interface Driver {
  readonly disk: DiskStateKeeper;
  readonly timelines: Timelines;
  on(event: TrustEvent): void;
  start(): void;
}

export class Restore {
  /** The name of a restore that a member waits for, and that this node was not started with. */
  missed: string | null = null;
  private readonly asked = new Set<NodeId>();
  /** The last answer of each member that has come. */
  private readonly answers = new Map<NodeId, Answer>();

  constructor(private readonly node: NodeContext, private readonly driver: Driver) {}

  get waitingFor(): NodeId[] {
    return this.node.peers.filter((peer) => !this.answers.has(peer)).toSorted();
  }

  /** Asks the members again. It sends its own entry, as they may know it at another address. */
  poll(name: string): void {
    const { calls, conversations, out, peers, registry, self } = this.node;
    const { digest, version, state: { members, restored } } = registry.durable;
    const own = members.filter(({ member }) => member.id === self);
    const state = { ...NO_ENTRIES, members: own, ...restored && { restored } };
    for (const peer of peers.filter((each) => !this.asked.has(each))) {
      this.asked.add(peer);
      const check = new RestoreCheck(out.nextId(), peer, version);
      const conversation = conversations.add(check, { kind: "self" });
      calls.ask(conversation, peer, { method: "restore.check", name, digest, state });
    }
    this.goOn(name);
  }

  onAsked(request: number, from: NodeId, asked: RequestOf<"restore.check">): void {
    const { boot: { self, dataId }, hasEmptyDisk, membership, out, recovery, registry } = this.node;
    const { digest, state: known } = registry.durable;
    const waits = recovery.restoring === asked.name;
    // The asker may be left from a restore that was given up midway, and followed by another.
    const isOvertaken = hasName(asked.state, asked.name) &&
      timelineOf(asked.state) < timelineOf(known);
    const serves = recovery.suspicion === null && (hasName(known, asked.name) || isOvertaken);
    if (!waits && !serves && !hasEmptyDisk) {
      if (!hasName(membership, asked.name) && membership.isActive(from)) this.missed = asked.name;
      return out.refuse(request, refusal("recovering", `${self} is no part of this restore`));
    }
    const stage = serves ? "serves" : hasEmptyDisk ? "empty" : "waits";
    const state = digest === asked.digest ? { ...known, ...NO_ENTRIES } : known;
    out.respond(request, { status: "restore", stage, dataId, digest, state });
    if (waits && membership.isActive(from)) registry.learn(asked.state);
  }

  /** `reply` is null if the call has failed. */
  onReply({ id, peer, version }: RestoreCheck, reply: PeerReply | null): void {
    const { conversations, liveness, membership, recovery: { restoring }, registry } = this.node;
    conversations.end(id);
    this.asked.delete(peer);
    this.answers.delete(peer);
    if (restoring === null) return;
    // There is no gossip meanwhile, and only a member that is believed down can be removed.
    if (reply === null) liveness.onFailure(peer, false);
    if (reply?.status !== "restore" || !membership.isActive(peer)) return;
    const answer = { ...reply, askedWith: version };
    if (!this.fits(answer, restoring)) return;
    this.answers.set(peer, answer);
    const { members, tokens, registers } = answer.state;
    if (answer.stage !== "serves" || this.node.hasEmptyDisk) {
      registry.learn({ members, tokens, registers });
    }
    this.goOn(restoring);
  }

  /** Disks from before and after another restore cannot be one backup. */
  private fits({ stage, state }: Answer, name: string): boolean {
    const { hasEmptyDisk, membership } = this.node;
    const timeline = timelineOf(state);
    if (stage === "serves") return timeline >= membership.timeline;
    return timeline === membership.timeline || stage === "empty" || hasEmptyDisk ||
      hasName(state, name) || hasName(membership, name);
  }

  private goOn(name: string): void {
    const { boot: { dataId }, hasEmptyDisk, isMember, membership, peers, registry } = this.node;
    const { disk } = this.driver;
    // The disk counts for no read until it has been compared with the others, also after a crash.
    if (hasName(membership, name)) {
      this.driver.on({ kind: "restored", dataId });
      if (disk.saved.condition !== "recovering") return disk.save({ condition: "recovering" });
    }
    const serving = [...this.answers.values()].find(({ stage }) => stage === "serves");
    if (serving !== undefined) return this.end(timelineOf(serving.state));
    const answers = peers.flatMap((peer) => this.answers.get(peer) ?? []);
    // With equal views, all wait for the same members, and none still listens to a removed one.
    const agreeing = answers.filter(({ askedWith, stage, digest }) =>
      askedWith === membership.version && (stage === "empty" || digest === membership.digest)
    );
    if (agreeing.length < peers.length || hasEmptyDisk || !isMember || !registry.isDurable) return;
    const others = answers.filter(({ stage }) => stage === "waits").map(({ state }) => state);
    const restored = this.eraFor(name, [membership.state(), ...others]);
    if (restored.era > membership.timeline) this.take(restored, name);
    else if (others.every((state) => timelineOf(state) === restored.era)) this.end();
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

  /** What is remembered of later states of these disks would make them look like missing ones. */
  private take(restored: Restored, name: string): void {
    const { boot, lives, membership, recovery, registry } = this.node;
    membership.merge({ ...NO_ENTRIES, era: restored.era, restored });
    recovery.unfinishedRestore = name;
    lives.keepOnly(new Set());
    recovery.doubts.onBack(({ id, dataId }) =>
      dataId === (id === boot.self ? boot : this.answers.get(id))?.dataId
    );
    registry.save();
  }

  /** The node starts as usual, unless a member serves on a later timeline than this disk's. */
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
