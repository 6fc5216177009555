/**
 * Works out when a node *must know* a fact, such as a move or a removal. The budget excuses some
 * findings only while a node could not know better. Asking the node would let a bug excuse itself:
 * a node that ignores the news or fails to save it would seem innocent. So this file follows the
 * messages that the simulator has delivered (`fault_log.ts`), without reading them.
 *
 * A node must know a fact once a peer that knows it has answered the node's boot check or sent it a
 * notice of the membership, or after `GOSSIP_ROUNDS` rounds of gossip with such peers. The node may
 * know sooner. It can forget the fact in a *swap*, which replaces its disk. A swap to an older copy
 * of the disk is a *rollback*; any other swap leaves the disk empty. For example:
 *
 * 1. n2 takes a write after its backup was made. That is the fact, and n2 is its source.
 * 2. After four rounds of gossip with n2, n3 must know the fact.
 * 3. n2 is rolled back to the backup, and forgets the fact.
 * 4. n3 answers n2's boot check. From then on n2 must know that it was rolled back.
 *
 * All times are in virtual µs.
 */
import type { NodeId } from "../../dynamo/types/ids.ts";
import { KNOBS } from "../../dynamo/types/knobs.ts";
import type { FaultWith } from "../../faults/fault_table.ts";
import { isInGroup, memberChangeOf } from "../../faults/fault_traits.ts";
import { endOf, type HoldFault } from "../../faults/faults.ts";
import { usOf } from "../../faults/link_rules.ts";
import { parseDistribution } from "../../random/latency.ts";
import type { LogEntry } from "../record/fault_log.ts";
import type { Scenario } from "../scenario/scenario.ts";
import { OPERATION_US_MAX } from "../world/disk_operations.ts";
import {
  type AboutDisk,
  Fact,
  FactReplay,
  isDuring,
  isSentDuring,
  type NodePeriod,
  type Period,
  type Source,
} from "./fact.ts";
import { revertFact } from "./reverts.ts";

type Kind = LogEntry["kind"];

interface Absence extends NodePeriod {
  readonly peer: NodeId;
  readonly hasLeft: boolean;
}

/**
 * The condition on which a node begins to serve after a start. `wait` is the end of its wait for
 * the answers to its boot checks, and `answer` is the first such answer.
 */
type ServesAfter = "wait" | "wait-and-answer" | "wait-or-answer";

/**
 * Answers the checkers' questions about starts, swaps and removals, and about who must know of
 * them.
 */
export class News {
  /** The swaps that gave a node an older copy of its disk. */
  readonly rollbacks: readonly LogEntry[];
  /** The rollbacks in which a running process went back with its disk. */
  readonly reverts: readonly LogEntry[];
  /** The periods from each order to remove a node until that node joins again. */
  readonly removals: readonly (Period & LogEntry)[];
  /**
   * The periods in which a node was out of the cluster: from the fault that made it leave or
   * removed it, until `peer` admitted it again. `hasLeft` is true for a leave.
   */
  readonly absences: readonly Absence[];
  /**
   * The periods in which a rolled-back node need not have noticed the rollback, each with its swap.
   */
  readonly unnoticedRollbacks: readonly (Period & LogEntry)[];
  private readonly saveOutages: readonly NodePeriod[];
  /**
   * Caches facts about the membership and about eras by their sources, and facts about disks by
   * their rollback.
   */
  private readonly facts = new Map<LogEntry | string, Fact>();
  private readonly byKind: Map<Kind, LogEntry[]>;

  constructor(private readonly log: readonly LogEntry[], private readonly scenario: Scenario) {
    this.saveOutages = saveOutagesOf(scenario);
    this.byKind = Map.groupBy(log, ({ kind }) => kind);
    this.rollbacks = this.entriesOf("swap").filter(({ diskAt }) => diskAt !== undefined);
    this.reverts = log.filter((_, i) => log[i + 1]?.kind === "revert");
    this.removals = this.entriesOf("removal")
      .map((each) => ({ ...each, from: each.at, to: this.nextTimeOf("join", each.node, each.at) }));
    this.absences = scenario.faults.flatMap((fault) => {
      const node = memberChangeOf(fault).goes;
      if (node === undefined) return [];
      const from = usOf(fault.atMs);
      const rejoin = this.entriesOf("join", node, from)[0];
      return [{
        node,
        peer: rejoin?.peer ?? node,
        from,
        to: rejoin?.at ?? Infinity,
        hasLeft: fault.kind === "leave",
      }];
    });
    this.unnoticedRollbacks = this.rollbacks
      .flatMap((swap) => this.unnoticedPeriods(swap).map((period) => ({ ...swap, ...period })));
  }

  /** Returns the log entries of this kind from `since` on, for one node or for all nodes. */
  entriesOf(kind: Kind, node?: NodeId, since = 0): LogEntry[] {
    const entries = this.byKind.get(kind) ?? [];
    return entries.filter((each) => each.at >= since && (node === undefined || each.node === node));
  }

  /**
   * Returns the time of the node's first log entry of this kind from `since` on, or infinity if
   * there is none.
   */
  nextTimeOf(kind: Kind, node: NodeId, since: number): number {
    return this.entriesOf(kind, node, since)[0]?.at ?? Infinity;
  }

  /**
   * Returns the node's lives that begin from `since` on. A life lasts from one start of the node
   * until its next start or disk swap.
   */
  livesOf(node: NodeId, since = 0): Period[] {
    return this.entriesOf("start", node, since).map(({ at }) => ({
      from: at,
      to: Math.min(this.nextTimeOf("start", node, at + 1), this.nextTimeOf("swap", node, at + 1)),
    }));
  }

  /**
   * Works out who must know a fact about the membership, such as a move, that arose at these
   * sources. The result is cached, because all keys of a range need the same facts.
   */
  membershipFact(sources: readonly Source[]): Fact {
    const name = nameOf(sources);
    // A membership notice may carry only the latest change. So it need not bring the fact to a node
    // whose disk was swapped after the fact arose.
    const mayLackFact = ({ kind, node, at }: LogEntry): boolean =>
      kind === "notice" &&
      sources.every((source) => this.nextTimeOf("swap", node, source.at) <= at);
    const fact = this.facts.get(name) ?? this.spread(sources, mayLackFact);
    this.facts.set(name, fact);
    return fact;
  }

  /**
   * Works out who must know a fact that a node learns by learning the era, such as a reaping.
   * Membership notices do not spread such a fact, because they need not carry the era. Nor do the
   * messages of former members, which adopt no eras.
   */
  eraFact(sources: readonly Source[], skipped: readonly Kind[] = ["notice"]): Fact {
    const name = `era without ${skipped.join()}: ${nameOf(sources)}`;
    const fact = this.facts.get(name) ?? this.spread(
      sources,
      (entry) => skipped.includes(entry.kind) || isSentDuring(this.absences, entry),
    );
    this.facts.set(name, fact);
    return fact;
  }

  /**
   * Spreads a fact from its sources through the log. `skips` selects the messages that do not carry
   * it.
   */
  private spread(
    sources: readonly Source[],
    skips: (entry: LogEntry) => boolean,
    aboutDisk?: AboutDisk,
  ): Fact {
    const entries = this.log.filter((entry) => !skips(entry));
    return new FactReplay(this.saveOutages, aboutDisk).run(sources, entries);
  }

  /**
   * Returns the periods in which a node may serve on the disk that it got in `swap`, without having
   * to know the fact.
   *
   * After each start the node has to wait for its peers, and nothing is excused during that wait.
   * `servesAfter` says what ends the wait.
   */
  unawarePeriods(swap: LogEntry, fact: Fact, servesAfter: ServesAfter = "wait"): Period[] {
    const { node } = swap;
    const nextSwapAt = this.nextTimeOf("swap", node, swap.at + 1);
    const periods = this.livesOf(node, swap.at).map((life) => {
      const from = this.servesFrom(swap, life.from, servesAfter);
      return { from, to: Math.min(fact.knownFrom(node, from), life.to, nextSwapAt) };
    });
    if (this.reverts.includes(swap)) {
      // A reverted process does not start, so it waits for no peer.
      const endsAt = Math.min(this.nextTimeOf("start", node, swap.at), nextSwapAt);
      periods.unshift({ from: swap.at, to: Math.min(fact.knownFrom(node, swap.at), endsAt) });
    }
    return periods.filter(({ from, to }) => from < to);
  }

  /**
   * Returns the time from which the node of `swap` may serve after its start at `startedAt`.
   * Returns infinity if the node has failed to ask a peer that it must know.
   */
  private servesFrom(swap: LogEntry, startedAt: number, servesAfter: ServesAfter): number {
    const { node } = swap;
    const { config, nodes } = this.scenario;
    const waitEndsAt = Math.min(
      startedAt + usOf(config.patienceMs),
      this.nextTimeOf("quiet", node, startedAt),
    );
    const gone = this.absences.filter(({ from }) => from <= waitEndsAt).map((each) => each.node);
    const founders = nodes.map(({ id }) => id).filter((id) => !gone.includes(id));
    const asked = this.entriesOf("ask", node, startedAt)
      .filter(({ at }) => at <= waitEndsAt)
      .map(({ peer }) => peer);
    // A founder knows the other founders even on an empty disk. If it has not asked them all, its
    // ignorance is its own fault, and is not excused.
    const unasked = founders.filter((id) => id !== node && !asked.includes(id));
    if (founders.includes(node) && unasked.length > 0) return Infinity;
    // A node does not wait at all if it is the only member in its backup (hole 9).
    const isOnlyMember = swap.diskAt !== undefined && asked.length === 0 &&
      founders.length === 1 && founders[0] === node;
    const waitedAt = isOnlyMember ? startedAt : waitEndsAt;
    const answeredAt = this.nextTimeOf("answer", node, startedAt);
    switch (servesAfter) {
      case "wait":
        return waitedAt;
      case "wait-and-answer":
        return Math.max(waitedAt, answeredAt);
      case "wait-or-answer":
        return Math.min(waitedAt, answeredAt);
    }
  }

  /**
   * Returns the periods in which the node of `swap` need not know that it was rolled back. There
   * are none if the swap gave it an empty disk.
   */
  unnoticedPeriods(swap: LogEntry, servesAfter: ServesAfter = "wait"): Period[] {
    if (swap.diskAt === undefined) return [];
    return this.unawarePeriods(swap, this.rollbackFact(swap, swap.diskAt), servesAfter);
  }

  /** Returns the time from which the node of `revert` must know of that revert, or infinity. */
  revertKnownFrom(revert: LogEntry): number {
    return this.rollbackFact(revert, revert.diskAt ?? revert.at).knownFrom(revert.node, revert.at);
  }

  private rollbackFact(swap: LogEntry, copiedAt: number): Fact {
    const fact = this.facts.get(swap) ??
      (this.reverts.includes(swap)
        ? revertFact(swap, this.log, this.scenario)
        : this.laterDiskFact(swap, copiedAt));
    this.facts.set(swap, fact);
    return fact;
  }

  /**
   * Works out who must know that a node started or wrote again after its backup was made at
   * `copiedAt`. Peers learn that from the node's gossip, and can tell the node after the rollback.
   */
  private laterDiskFact({ node, at: swappedAt }: LogEntry, copiedAt: number): Fact {
    const { config, knobs } = this.scenario;
    const restartedAt = this.nextTimeOf("start", node, copiedAt);
    if (config.gossipIntervalMs === 0) return this.restartFact(node, restartedAt, swappedAt);

    // The node may have run on another directory between the backup and the rollback. That life is
    // known to be later than the backup's only once the node has heard of the backup's life.
    const backupStartedAt = this.entriesOf("start", node).findLast(({ at }) => at < copiedAt)?.at ??
      0;
    const backupLife = this.spread(
      [{ node, at: backupStartedAt + 1 }],
      ({ kind }) => kind === "notice",
    );
    const firstRestartAt = this.nextTimeOf("start", node, 1);
    const gossipCalls = this.entriesOf("round", node).filter(({ at }) =>
      at < swappedAt && backupLife.isKnownTo(node, at) &&
      (at < firstRestartAt || !isDuring(this.saveOutages, node, at))
    );
    const unconfirmed = this.unconfirmedPeriods(node);
    const skips = (entry: LogEntry): boolean => {
      if (entry.kind === "notice") return true;
      if (entry.kind === "answer") return entry.node !== node;
      if (entry.kind !== "round") return false;
      // After the rollback, gossip is about the node's new life, and does not spread the fact
      // between peers. The node itself can learn the fact only by calling a peer that knows it.
      return entry.at < swappedAt ? isSentDuring(unconfirmed, entry) : entry.node !== node;
    };
    const changedSince = (since: number, savedAfterMs: number): Fact => {
      const sources = gossipCalls.filter(({ diskAt = 0 }) => diskAt >= since);
      return this.spread(sources, skips, { node, savedAfterMs });
    };
    // Peers save a node's new start at once, but its count of writes only at intervals.
    const savedEveryMs = knobs?.livesSavedEveryMs ?? KNOBS.livesSavedEveryMs;
    const laterStart = changedSince(restartedAt, 1);
    const laterWrite = changedSince(copiedAt, savedEveryMs + 2 * config.timeoutMs);

    // Peers compare counts, and the backup's own counts rise with each start. So missing writes are
    // sure to show only in the node's first life after the rollback, and a missing start only in
    // its first two.
    const [firstLife, secondLife] = this.livesOf(node, swappedAt);
    const isHeardByEndOf = (fact: Fact, life: Period | undefined): boolean =>
      fact.knownFrom(node, swappedAt) < (life?.to ?? Infinity);
    const facts: Fact[] = [];
    if (isHeardByEndOf(laterWrite, firstLife)) facts.push(laterWrite);
    if (isHeardByEndOf(laterStart, secondLife)) facts.push(laterStart);
    return new Fact((id, since) => Math.min(...facts.map((fact) => fact.knownFrom(id, since))));
  }

  /**
   * Works out who must know of a node's restart in a cluster without gossip. There, a peer learns
   * nothing of the node's writes, and learns of a new start only from the node's second boot check.
   */
  private restartFact(node: NodeId, restartedAt: number, swappedAt: number): Fact {
    const answers = this.entriesOf("answer", node, restartedAt).filter(({ at }) => at < swappedAt);
    const byPeer = Map.groupBy(answers, ({ peer = node }) => peer);
    const sources = [...byPeer].map(([peer, own]) => ({ node: peer, at: own[1]?.at ?? Infinity }));
    return this.spread(sources, (entry) => entry.peer !== undefined && entry.node !== node);
  }

  /**
   * Returns the periods in which a life of the node is not yet confirmed. Each lasts from a start
   * until a peer that knows the node has answered its boot check, or until all peers have. After
   * the first life on a new disk, that peer must know a life on this very disk. Peers remember
   * nothing of an unconfirmed life.
   */
  private unconfirmedPeriods(node: NodeId): NodePeriod[] {
    const starts = this.entriesOf("start", node);
    const wipes = this.entriesOf("swap", node).filter(({ diskAt }) => diskAt === undefined);
    const periods: NodePeriod[] = [];
    for (const { from, to } of this.livesOf(node)) {
      const wipedAt = wipes.findLast(({ at }) => at <= from)?.at ?? 0;
      const onThisDisk = starts.filter(({ at }) => at >= wipedAt && at < from);
      const nodeExists = this.spread(
        onThisDisk.length > 0 ? onThisDisk : starts,
        (entry) => ["answer", "notice"].includes(entry.kind) || isSentDuring(periods, entry),
      );
      const answers = this.entriesOf("answer", node, from);
      const confirmation = answers.find(({ peer = node }) => nodeExists.isKnownTo(peer, from));
      const checks = this.entriesOf("ask", node, from).filter(({ at }) => at < to);
      const answerTimes = checks.map(({ peer }) =>
        answers.find((each) => each.peer === peer)?.at ?? to
      );
      const allAnsweredAt = Math.max(from, ...answerTimes);
      periods.push({ node, from, to: Math.min(to, confirmation?.at ?? to, allAnsweredAt) });
    }
    return periods;
  }

  /**
   * True if a round of gossip before the time `at` must have shown the node to be in step with all
   * members (`Recovery.wasInStep`): since the cluster's last change, news of every other node has
   * had time to reach it. Adaptive gossip changes the nodes' states all the time.
   */
  wasInStep(node: NodeId, at: number): boolean {
    const changedAt = this.log.findLast((each) => each.at < at && each.kind !== "round")?.at ?? 0;
    const started = new Set(this.entriesOf("start").map((each) => each.node));
    return !this.scenario.config.adaptiveGossip && !isDuring(this.absences, node, at) &&
      [...started].every((id) =>
        this.eraFact([{ node: id, at: changedAt }]).isKnownTo(node, at - 1)
      );
  }

  /** True if a running peer of the node need not know the fact at some time of the period. */
  mayAnyPeerLack(fact: Fact, node: NodeId, { from, to }: Period): boolean {
    return this.entriesOf("start").some(({ node: peer, at }) =>
      peer !== node && at < to &&
      (!fact.isKnownTo(peer, from) || this.nextTimeOf("swap", peer, from) < to)
    );
  }

  /**
   * True if the node's disk must have saved an era by the time `at`. A new disk gets its era with
   * the answer to a boot check, and is given `patienceMs` to save it.
   */
  mustHaveSavedEra(node: NodeId, at: number): boolean {
    const { nodes, config } = this.scenario;
    const founders = nodes.map(({ id }) => ({ node: id, at: 0 }));
    const era = this.eraFact(founders, ["notice", "round"]);
    const canSaveEra = (time: number): boolean =>
      era.isKnownTo(node, time) && !isDuring(this.saveOutages, node, time);
    return canSaveEra(Math.max(0, at - usOf(config.patienceMs))) && canSaveEra(at - 1);
  }
}

function nameOf(sources: readonly Source[]): string {
  return sources.map(({ node, at }) => `${node} ${at}`).join();
}

/**
 * Returns the periods in which a node's disk is too full, slow or faulty to save what the node
 * hears. A node passes on only the membership that it has saved, so during such an outage its
 * messages need carry no news.
 */
function saveOutagesOf(scenario: Scenario): NodePeriod[] {
  return scenario.faults.flatMap((fault) => {
    if (!isInGroup(fault, "health") && fault.kind !== "hold") return [];
    const lingersMs = saveOutageAfterMs(fault, scenario);
    if (lingersMs === null) return [];
    const to = usOf(endOf(fault)) + Math.min(OPERATION_US_MAX, usOf(lingersMs)) + 1;
    return [{ node: fault.node, from: usOf(fault.atMs), to }];
  });
}

/**
 * Returns for how long after its end the fault still keeps its node from saving, in ms. Returns
 * null if the node can save in spite of the fault.
 */
function saveOutageAfterMs(
  fault: FaultWith<{ group: "health" }> | HoldFault,
  { config, disk }: Scenario,
): number | null {
  switch (fault.kind) {
    case "disk-slow": {
      // A store that begins just before the end of the fault is still slow.
      const slowStoreMs = 5 * fault.factor * parseDistribution(disk.store).mean();
      return slowStoreMs < config.patienceMs ? null : slowStoreMs;
    }
    case "disk-full":
      return 0;
    case "disk-failing":
      return fault.probability > 0.2 ? 0 : null;
    case "hold":
      return fault.what.startsWith("save") ? 0 : null;
    case "slow-node":
    case "key-limit":
      return null;
  }
}
