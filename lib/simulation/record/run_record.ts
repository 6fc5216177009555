/**
 * Records what the checkers need to know about the disks of a run: when and where each write became
 * durable, the value of each dot, and destroyed copies.
 *
 * Dots are used only to distinguish versions, never to order them.
 */
import type { Interval } from "../../dynamo/ring/ownership.ts";
import type { MembershipDocument } from "../../dynamo/membership/membership_state.ts";
import { positionOf } from "../../dynamo/ring/position.ts";
import type { Ring } from "../../dynamo/ring/ring.ts";
import type { NodeId } from "../../dynamo/types/ids.ts";
import type { StoredRecord } from "../../dynamo/types/records.ts";
import { deepClone } from "../../dynamo/util/clone.ts";
import type { Dot } from "../../dynamo/versions/clock.ts";
import { sameDot, type Siblings, type Version } from "../../dynamo/versions/versions.ts";
import type { Verdict } from "../cluster_view.ts";
import { CommitLog } from "./commit_log.ts";
import { type CopyChange, CopyLog } from "./copy_log.ts";
import { DotMap } from "./dot_map.ts";
import { EndingLog } from "./ending_log.ts";
import { ExpiryLog } from "./expiry_log.ts";
import type { Descent, Holding } from "./holding.ts";
import { contentOf, effectsOf, hasLostPast, haveSameDots, textOf, versionsOf } from "./holding.ts";
import { type Fence, RegisterLog, type Served } from "./register_log.ts";
import { FaultLog } from "./fault_log.ts";
import { STORED_VALUE } from "../scenario/stored_keys.ts";
import type { History, Operation } from "../workload/history.ts";
import type { Destroyed } from "../world/disk_operations.ts";
import type { Forwarding, OrderedRepair, Snapshot, Suspicion, Witness } from "../world/world.ts";
import { copyFields } from "../../copy_fields.ts";

/** Records that one dot was used for two different values, which must never happen. */
interface DotClash {
  readonly key: string;
  readonly dot: string;
  readonly node: number;
  readonly first: string;
  readonly second: string;
}

const CLASHES_MAX = 100;
const SENT_BEFORE_DURABLE_MAX = 100;
const SUSPICIONS_MAX = 10_000;

/** What is known about the version that has a certain dot. */
interface KnownDot {
  /** The version's content while its coordinator is still storing it. */
  readonly stored?: string;
  /** The version's value, or a description of its tombstone; null while no disk has the version. */
  readonly content: string | null;
  /**
   * The put that wrote the version. Undefined for a tombstone, for a value that no client wrote,
   * and while no disk has the version.
   */
  readonly writer: number | undefined;
  /** The first record that had the version: the one that its coordinator stored and sent. */
  readonly first: Descent;
}

export class RunRecord implements Witness {
  readonly clashes: DotClash[] = [];
  copies = new CopyLog();
  /** The number of records that nodes have removed by themselves. */
  copiesRemoved = 0;
  /** The number of records that faults have destroyed. */
  copiesDestroyed = 0;
  /**
   * For each key that no client wrote, such as one stored at the start, the number of copies that
   * faults have destroyed.
   */
  readonly unwrittenDestroyed = new Map<string, number>();
  /**
   * Samples of the operator's verdicts, such as "Healthy". Sampling begins when the first copy is
   * destroyed.
   */
  readonly verdicts: Verdict[] = [];
  /** Maps each key that has had a tombstone on any disk to the time of its first one. */
  readonly tombstones = new Map<string, number>();
  /** Values on disks that no put of this run wrote. */
  readonly foreign: { readonly key: string; readonly value: string; readonly node: number }[] = [];
  /** The writes that were applied twice, each with its two dots. */
  readonly appliedTwice = new Map<number, readonly [string, string]>();
  siblingsPeak = 0;
  clockEntriesPeak = 0;
  eraPeak = 0;
  /** The cases in which a node sent state to a peer before that state was on its disk. */
  readonly sentBeforeDurable: {
    readonly node: number;
    readonly what: string;
    readonly at: number;
  }[] = [];
  /**
   * The writes and listings that nodes served as owners, in ranges that they had promised to give
   * up.
   */
  readonly servedBehindFence: { node: NodeId; served: Served; at: number }[] = [];
  /** The cases in which a node set aside a disk with records. `erasBehind` is that disk's age. */
  readonly setAsides: { node: NodeId; at: number; erasBehind: number }[] = [];
  readonly suspicions: Suspicion[] = [];
  readonly forwardings: Forwarding[] = [];
  registers = new RegisterLog();
  faults = new FaultLog();
  endings = new EndingLog();
  expiries = new ExpiryLog();
  /** The data directories that nodes were removed with, as `node/dataId`. */
  readonly removedData = new Set<string>();
  /**
   * For each doubt, by its id: the first node that saved it, and the nodes whose disks it names as
   * missing.
   */
  readonly doubts = new Map<
    string,
    { node: NodeId; at: number; missing: NodeId[]; ranges: readonly Interval[] }
  >();
  /**
   * Every commit of a tombstone, in order. Null if the disks cannot be observed, as with real
   * processes.
   */
  readonly tombstoneCommits: { key: string; node: NodeId; at: number }[] | null = [];
  readonly snapshots: Snapshot[] = [];
  readonly repairs: OrderedRepair[] = [];
  readonly acceptances: number[] = [];
  /** The times at which a node got another disk, or was removed while it kept running. */
  readonly swaps: { node: NodeId; at: number }[] = [];
  /** The number of messages that were checked for state that was not yet durable. */
  messagesChecked = 0;
  /**
   * The last time at which an older copy of a disk was put in place, or -1. That copy's records are
   * reported as committed at this time.
   */
  private diskReturnedAt = -1;
  /** The indexes of the nodes that were removed but keep running. */
  private readonly removedRunning = new Set<number>();
  private commits = new CommitLog();
  private dots = new DotMap<KnownDot>();
  readonly dotOf = new Map<number, Dot>();
  private readonly holdings = new Map<string, Map<number, Holding>>();

  /** `nodes` lists the ids of all nodes, in the order of their indexes. */
  constructor(private readonly history: History, private readonly nodes: readonly NodeId[]) {}

  /**
   * Returns an independent copy of this record that refers to `history`, the cloned run's history.
   */
  clone(history: History): RunRecord {
    const copy = copyFields<RunRecord>(this, new RunRecord(history, this.nodes), ["history"]);
    copy.copies = deepClone(this.copies);
    for (const [key, nodes] of this.holdings) copy.holdings.set(key, new Map(nodes));
    return copy;
  }

  storing(node: number, { key, siblings, actor }: StoredRecord): void {
    let first: Descent | undefined;
    for (const version of siblings) {
      if (version.dot[0] !== actor) continue;
      const dot = this.nameOf(key, version);
      if (typeof this.dots.get(key, dot)?.content === "string") continue;
      // After a failed store, its dot is used again for an unrelated version. What was known about
      // the dot is then ignored.
      const known = this.knownOf(key, siblings).map((each, i) =>
        each?.content === null && each.stored !== contentOf(siblings[i] as Version)
          ? undefined
          : each
      );
      first ??= this.descentOf(node, key, siblings, known);
      const stored = contentOf(version);
      this.dots.set(key, dot, { content: null, stored, writer: undefined, first });
    }
  }

  committed(node: number, key: string, { siblings, hintFor }: StoredRecord, at: number): void {
    // A record without versions only marks a lost record, so it is treated as a removal.
    if (siblings.length === 0) return this.removed(node, key, at);
    this.faults.committedAt.set(this.idOf(node), at);
    // Keys that were stored at the start are not logged, because the logs follow the clients'
    // writes.
    if (siblings.every(({ value }) => value === STORED_VALUE)) return;
    this.siblingsPeak = Math.max(this.siblingsPeak, siblings.length);
    const known = this.knownOf(key, siblings);
    const descent = this.descentOf(node, key, siblings, known);
    const holding = { siblings, hintFor, descent };
    for (let i = 0; i < siblings.length; i++) {
      const version = siblings[i] as Version;
      const writer = descent.writes[i];
      this.clockEntriesPeak = Math.max(this.clockEntriesPeak, version.clock.length);
      if (version.value === null) {
        if (!this.tombstones.has(key)) this.tombstones.set(key, at);
        this.tombstoneCommits?.push({ key, node: this.idOf(node), at });
      } else if (writer === undefined) this.foreign.push({ key, value: version.value, node });
      else this.noteCommit(writer, node, at, descent);
      // If this dot is already known with this value, its writer and content are recorded too.
      if (version.value !== null && known[i]?.content === version.value) continue;
      if (writer !== undefined) this.noteWriter(writer, version);
      this.noteDot(node, key, version, descent, writer);
    }
    const nodes = this.holdings.get(key);
    const before = nodes?.get(node);
    if (before !== undefined) this.endings.onChanged(this.idOf(node), before, holding, at);
    if (hasLostPast(holding, before)) {
      this.copies.onReaped(this.idOf(node), key, at);
      this.expiries.onShortened(this.idOf(node), key, siblings, at);
      const replaced = [...effectsOf(holding, this.history)].filter((id) =>
        !descent.writes.includes(id)
      );
      this.endings.onReaped(this.idOf(node), replaced, at);
    }
    if (nodes === undefined) this.holdings.set(key, new Map([[node, holding]]));
    else nodes.set(node, holding);
    if (this.copies.isWatched(key)) {
      let effects: ReadonlySet<number> | undefined;
      const holds = (write: number): boolean =>
        (effects ??= effectsOf(holding, this.history)).has(write);
      this.copies.onCommitted(this.idOf(node), key, holds, versionsOf(holding), at);
    }
    if (this.removedRunning.has(node)) this.destroyed(node, key, "disowned", at);
  }

  disowned(node: number, at: number): void {
    this.removedRunning.add(node);
    this.swaps.push({ node: this.idOf(node), at });
    for (const [key, nodes] of this.holdings) {
      if (nodes.has(node)) this.destroyed(node, key, "disowned", at);
    }
  }

  joined(node: number, by: number, at: number): void {
    this.faults.entries.push({ kind: "join", node: this.idOf(node), peer: this.idOf(by), at });
    this.removedRunning.delete(node);
  }

  destroyed(node: number, key: string, how: Destroyed, at: number): void {
    this.copiesDestroyed++;
    if (!this.holdings.has(key)) {
      this.unwrittenDestroyed.set(key, (this.unwrittenDestroyed.get(key) ?? 0) + 1);
    }
    const lost = this.take(node, key);
    if (lost === undefined) return;
    this.copies.onDestroyed(this.changeOf(node, key, lost, at), how, versionsOf(lost));
  }

  removed(node: number, key: string, at: number): void {
    const lost = this.take(node, key);
    if (lost === undefined) return;
    this.copiesRemoved++;
    const id = this.idOf(node);
    this.endings.onChanged(id, lost, undefined, at);
    const { writes } = lost.descent;
    // Usually N other nodes have the same values. The removal is then harmless, and the key's long
    // history need not be read.
    const equal = [...this.holdings.get(key)?.values() ?? []].filter(({ descent }) =>
      writes.every((write) => write !== undefined && descent.writes.includes(write))
    );
    const isSpare = equal.length >= (this.registers.initialRing?.n ?? 0);
    // An owner's removal is never an early drop, because an owner removes only tombstones that all
    // members have agreed on.
    const isOwner = this.registers.ownersAt(positionOf(key), at).includes(id);
    const change = isSpare || isOwner ? null : this.changeOf(node, key, lost, at);
    this.copies.onRemoved(id, key, at, change);
    if (this.expiries.wasHandedOver(id, key)) return;
    if (isOwner && writes.every((write) => write === undefined)) {
      const deleted = effectsOf(lost, this.history);
      for (const write of deleted) this.copies.reaped.add(write);
      this.copies.onReaped(id, key, at);
      this.expiries.onRemoved(id, key, lost.siblings, at);
      this.endings.onReaped(id, deleted, at, this.holdings.get(key));
    }
  }

  lossAccepted(at: number): void {
    this.copies.endLosses(at);
    this.acceptances.push(at);
  }

  private idOf(node: number): NodeId {
    return this.nodes[node] as NodeId;
  }

  /** Forgets the node's record of the key, and returns that record. */
  private take(node: number, key: string): Holding | undefined {
    const holding = this.holdings.get(key)?.get(node);
    this.holdings.get(key)?.delete(node);
    return holding;
  }

  private changeOf(node: number, key: string, lost: Holding, at: number): CopyChange {
    const position = positionOf(key);
    const owners = this.registers.ownersAt(position, at);
    const quorumOf = ({ options: { w }, startedAt }: Operation): number =>
      Math.min(
        w,
        ...this.registers.ownersDuring(position, startedAt, at).map((list) => list.length),
      );
    const writes = new Map(
      [...effectsOf(lost, this.history)].map((id) => [id, quorumOf(this.history.get(id))]),
    );
    const others = new Map(
      [...this.holdings.get(key) ?? []]
        .map(([other, holding]) => [this.idOf(other), effectsOf(holding, this.history)]),
    );
    const isUniform = owners.every((id) => {
      const index = this.nodes.indexOf(id);
      const other = index === node ? lost : this.holdings.get(key)?.get(index);
      return other !== undefined && haveSameDots(other, lost);
    });
    return { node: this.idOf(node), key, at, writes, others, owners, isUniform };
  }

  saved(node: NodeId, document: MembershipDocument, at: number): void {
    this.registers.note(node, document, at);
    this.endings.onSaved(node, document, at);
    const { doubts, state: { era = 0 } } = document;
    this.eraPeak = Math.max(this.eraPeak, era);
    for (const { id, disks, ranges } of doubts?.open ?? []) {
      if (!this.doubts.has(id)) {
        this.doubts.set(id, { node, at, ranges, missing: disks.map((disk) => disk.id) });
      }
    }
  }

  diskReplaced(node: NodeId, diskAt: number | undefined, at: number): void {
    if (diskAt !== undefined) {
      this.diskReturnedAt = at;
      this.copies.onDiskReturned(node, at);
    }
    this.swaps.push({ node, at });
    this.faults.entries.push({ kind: "swap", node, at, diskAt });
  }

  setAside(node: number, era: number, at: number): void {
    if (![...this.holdings.values()].some((nodes) => nodes.has(node))) return;
    this.setAsides.push({ node: this.idOf(node), at, erasBehind: this.eraPeak - era });
  }

  fenced(sender: NodeId, { start, end, epoch }: Fence, node: NodeId, at: number): void {
    this.registers.fences.push({ start, end, epoch, senders: [sender], node, at });
  }

  forwarded(forwarding: Forwarding): void {
    this.forwardings.push(forwarding);
  }

  suspected(suspicion: Suspicion): void {
    if (this.suspicions.length < SUSPICIONS_MAX) this.suspicions.push(suspicion);
  }

  served(node: NodeId, served: Served, ring: Ring, at: number): void {
    if (this.registers.isFenced(node, served, ring)) {
      this.servedBehindFence.push({ node, served, at });
    }
  }

  /**
   * Records that a node sent state. `notDurable` names the part that was not on its disk; null if
   * all of it was.
   */
  stateSent(node: number, notDurable: string | null, at: number): void {
    this.messagesChecked++;
    if (notDurable !== null && this.sentBeforeDurable.length < SENT_BEFORE_DURABLE_MAX) {
      this.sentBeforeDurable.push({ node, what: notDurable, at });
    }
  }

  removedWith(node: NodeId, dataId: string): void {
    this.removedData.add(`${node}/${dataId}`);
  }

  removalFailed(node: NodeId, dataId: string): void {
    this.removedData.delete(`${node}/${dataId}`);
  }

  /**
   * Returns the time at which the write first became durable on the node, or undefined if it never
   * did.
   */
  committedAt(write: number, node: number): number | undefined {
    return this.commits.committedAt(write, node);
  }

  /** True if the write ever became durable on any node. */
  wasEverDurable(write: number): boolean {
    return this.commits.has(write);
  }

  private noteCommit(write: number, node: number, at: number, { before }: Descent): void {
    const { reaped, revived } = this.copies;
    const isNew = at !== this.diskReturnedAt && !before?.writes.includes(write);
    if (isNew && reaped.has(write) && !revived.has(write) && !this.removedRunning.has(node)) {
      revived.set(write, this.idOf(node));
    }
    this.commits.add(write, node, at);
  }

  private noteWriter(write: number, { dot }: Version): void {
    const known = this.dotOf.get(write);
    if (known === undefined) this.dotOf.set(write, dot);
    else if (!sameDot(known, dot)) this.appliedTwice.set(write, [textOf(known), textOf(dot)]);
  }

  private knownOf(key: string, siblings: Siblings): (KnownDot | undefined)[] {
    return siblings.map((version) => this.dots.get(key, this.nameOf(key, version)));
  }

  /** Returns the version's dot, or another name if that dot stands for a different version. */
  private nameOf(key: string, version: Version): Dot {
    const { dot, stampUs } = version;
    const content = this.dots.get(key, dot)?.content ?? contentOf(version);
    return content === contentOf(version) ? dot : [`${dot[0]} at ${stampUs}`, dot[1]];
  }

  /** Returns the ancestry of the record with these siblings that the node is storing. */
  private descentOf(
    node: number,
    key: string,
    siblings: Siblings,
    known: readonly (KnownDot | undefined)[],
  ): Descent {
    return {
      writes: siblings.map(({ value }, i) => {
        if (value === null) return undefined;
        const dot = known[i];
        return dot?.content === value ? dot.writer : this.history.writerOf(value);
      }),
      firsts: known.map((each) => each?.first),
      before: this.holdings.get(key)?.get(node)?.descent,
    };
  }

  /**
   * Records that a version is on a disk, in the record `descent`. Notes a clash if its dot is known
   * with another value.
   */
  private noteDot(
    node: number,
    key: string,
    version: Version,
    descent: Descent,
    writer: number | undefined,
  ): void {
    const name = this.nameOf(key, version);
    const content = contentOf(version);
    const known = this.dots.get(key, name);
    if (typeof known?.content === "string") return;
    this.dots.set(key, name, { content, writer, first: known?.first ?? descent });
    const first = this.dots.get(key, version.dot)?.content ?? content;
    if (first !== content && this.clashes.length < CLASHES_MAX) {
      this.clashes.push({ key, dot: textOf(version.dot), node, first, second: content });
    }
  }
}
