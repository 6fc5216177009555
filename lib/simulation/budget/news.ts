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
import { endOf, isMembershipFault } from "../../faults/faults.ts";
import { usOf } from "../../faults/link_rules.ts";
import { parseDistribution } from "../../random/latency.ts";
import type { Entry } from "../record/fault_log.ts";
import type { Scenario } from "../scenario/scenario.ts";
import { OPERATION_US_MAX } from "../world/disk_operations.ts";

/**
 * The number of gossip rounds after which a node must know what its peers know. One round is not
 * enough: the first call only finds a difference, further calls carry the news, and any of them may
 * be lost.
 */
const ROUNDS = 4;

interface Period {
  readonly from: number;
  /** The end of the period, exclusive; infinite if the period has not ended. */
  to: number;
}

/** True if the time `at` lies in the period. */
export function covers({ from, to }: Period, at: number): boolean {
  return from <= at && at < to;
}

/**
 * The first moment, from `since` on, at which the node must know the fact; infinite if there is
 * none.
 */
export type Fact = (node: NodeId, since: number) => number;

type NodePeriod = Period & { readonly node: NodeId };
type Kind = Entry["kind"];
type Source = Pick<Entry, "node" | "at">;

export class News {
  /** The swaps that gave a node an older copy of its disk. */
  readonly restores: readonly Entry[];
  /** The periods from each order to remove a node until that node joins again. */
  readonly removals: readonly (Period & Entry)[];
  /**
   * The periods in which a node was out of the cluster: from the fault that made it leave or
   * removed it, until `peer` admitted it again. `hasLeft` is true for a leave.
   */
  readonly absences: readonly (NodePeriod & { peer: NodeId; hasLeft: boolean })[];
  /**
   * The periods in which a rolled-back node need not have noticed the rollback, each with its swap.
   */
  readonly hidden: readonly (Period & Entry)[];
  private readonly ailments: readonly NodePeriod[];
  private readonly facts = new Map<Entry | string, Fact>();
  private readonly byKind: Map<Kind, Entry[]>;

  constructor(private readonly log: readonly Entry[], private readonly scenario: Scenario) {
    this.ailments = ailmentsOf(scenario);
    this.byKind = Map.groupBy(log, ({ kind }) => kind);
    this.restores = this.all("swap").filter(({ diskAt }) => diskAt !== undefined);
    this.removals = this.all("removal")
      .map((each) => ({ ...each, from: each.at, to: this.next("join", each.node, each.at) }));
    this.absences = scenario.faults.filter(isMembershipFault).flatMap(({ kind, node, atMs }) => {
      if (kind === "join" || kind === "return") return [];
      const { at: to = Infinity, peer = node } = this.all("join", node, usOf(atMs))[0] ?? {};
      return [{ node, peer, from: usOf(atMs), to, hasLeft: kind === "leave" }];
    });
    this.hidden = this.restores
      .flatMap((swap) => this.unnoticed(swap).map((period) => ({ ...swap, ...period })));
  }

  /** Returns the log entries of this kind from `since` on, for one node or for all nodes. */
  all(kind: Kind, node?: NodeId, since = 0): Entry[] {
    const entries = this.byKind.get(kind) ?? [];
    return entries.filter((each) => each.at >= since && each.node === (node ?? each.node));
  }

  /**
   * Returns the time of the node's first log entry of this kind from `since` on, or infinity if
   * there is none.
   */
  next(kind: Kind, node: NodeId, since: number): number {
    return this.all(kind, node, since)[0]?.at ?? Infinity;
  }

  /**
   * Returns the node's lives that begin from `since` on. A life lasts from one start of the node
   * until its next start or disk swap.
   */
  lives(node: NodeId, since = 0): Period[] {
    return this.all("start", node, since).map(({ at }) => ({
      from: at,
      to: Math.min(this.next("start", node, at + 1), this.next("swap", node, at + 1)),
    }));
  }

  /**
   * Works out who must know a fact about the membership, such as a move, that arose at these
   * sources. The result is cached, because all keys of a range need the same facts.
   */
  of(sources: readonly Source[]): Fact {
    const name = sources.map(({ node, at }) => `${node} ${at}`).join();
    // A notice may carry only the latest change. So it need not bring the fact to a node whose disk
    // was swapped after the fact arose.
    const isPartial = ({ kind, node, at }: Entry): boolean =>
      kind === "notice" && sources.every((each) => this.next("swap", node, each.at) <= at);
    if (!this.facts.has(name)) this.facts.set(name, this.spread(sources, isPartial));
    return this.facts.get(name) as Fact;
  }

  /**
   * Works out who must know a fact that a node learns by learning the era, such as a reaping.
   * Membership notices do not spread such a fact, because they need not carry the era. Nor do the
   * messages of former members, which adopt no eras.
   */
  ofEra(sources: readonly Source[], skipped: readonly Kind[] = ["notice"]): Fact {
    return this.spread(
      sources,
      (entry) => skipped.includes(entry.kind) || hits(this.absences, entry),
    );
  }

  /**
   * Replays the log, and notes the periods in which each node knows a fact from these sources.
   * `skips` selects the messages that do not carry the fact.
   *
   * `disk` is given if the fact is about the disk of `disk.node`. Peers keep such a fact in memory
   * at first, and forget it in a restart unless they have run for `savedMs` since they heard it.
   */
  private spread(
    sources: readonly Source[],
    skips: (entry: Entry) => boolean,
    disk?: { node: NodeId; savedMs: number },
  ): Fact {
    const known = new Map<NodeId, Period[]>();
    /** The times of each node's rounds with nodes that knew, since its start. */
    const rounds = new Map<NodeId, number[]>();
    const fact: Fact = (node, since) =>
      Math.max(since, known.get(node)?.find(({ to }) => to > since)?.from ?? Infinity);
    const knows = (node: NodeId, at: number): boolean => fact(node, at) === at;
    const learn = (node: NodeId, from: number): void => {
      if (!knows(node, from)) known.set(node, [...known.get(node) ?? [], { from, to: Infinity }]);
    };
    const hear = (node: NodeId, peer: NodeId, at: number): void => {
      if (disk === undefined && knows(node, at)) return;
      if (knows(peer, at) && (rounds.get(node)?.push(at) ?? 0) >= ROUNDS) learn(node, at);
    };
    const entries = this.log.filter((each) => !skips(each) && (disk || !hits(this.ailments, each)));
    const origins = sources.map(({ node, at }) => ({ kind: "source", node, at } as const));
    for (const entry of [...origins, ...entries].sort((a, b) => a.at - b.at)) {
      const { kind, node, at, peer = node, diskAt = 0 } = entry as Entry;
      const last = known.get(node)?.at(-1) ?? { from: at, to: at };
      if (entry.kind === "source") learn(node, at);
      else if (kind === "round") {
        hear(node, peer, at);
        hear(peer, node, at);
      } else if (kind === "answer" || kind === "notice") {
        if (knows(peer, at)) learn(node, at);
      } else if (kind === "swap") {
        last.to = Math.min(last.to, at);
        // A backup brings back what the node knew when the backup was made.
        if (disk === undefined && knows(node, diskAt - 1)) learn(node, at);
      } else if (kind === "start") {
        const ranUntil = rounds.get(node)?.findLast((time) => !this.isAiling(node, time)) ?? 0;
        const isSaved = ranUntil - last.from >= usOf(disk?.savedMs ?? 0);
        const isVolatile = disk ? node !== disk.node : this.isAiling(node, last.from);
        if (isVolatile && !isSaved) last.to = Math.min(last.to, at);
        rounds.set(node, []);
      }
    }
    return fact;
  }

  /**
   * Returns the periods in which a node may serve on the disk that it got in `swap`, without having
   * to know the fact.
   *
   * After each start the node has to wait for its peers, and nothing is excused during that wait.
   * `servesAfter` says what ends the wait.
   */
  unaware(
    swap: Entry,
    fact: Fact,
    ready = (waited: number, _answered: number) => waited,
  ): Period[] {
    const { node } = swap;
    const { config, nodes } = this.scenario;
    return this.lives(node, swap.at).map(({ from: at, to }) => {
      const waited = Math.min(at + usOf(config.patienceMs), this.next("quiet", node, at));
      const gone = this.absences.filter(({ from }) => from <= waited).map((each) => each.node);
      const founders = nodes.map(({ id }) => id).filter((id) => !gone.includes(id));
      const asked = this.all("ask", node, at).filter((each) => each.at <= waited);
      // A founder knows the other founders even on an empty disk. If it has not asked them all, its
      // ignorance is its own fault, and is not excused.
      const isIdle = founders.includes(node) &&
        founders.some((id) => id !== node && !asked.some(({ peer }) => peer === id));
      // A backup in which the node is the only member has nobody to wait for (hole 9).
      const isSole = swap.diskAt !== undefined && asked.length === 0 && founders.join() === node;
      const from = isIdle ? Infinity : ready(isSole ? at : waited, this.next("answer", node, at));
      return { from, to: Math.min(fact(node, from), to, this.next("swap", node, swap.at + 1)) };
    }).filter(({ from, to }) => from < to);
  }

  /**
   * Returns the periods in which the node of `swap` need not know that it was rolled back. There
   * are none if the swap gave it an empty disk.
   */
  unnoticed(swap: Entry, ready?: typeof Math.max): Period[] {
    if (swap.diskAt === undefined) return [];
    if (!this.facts.has(swap)) this.facts.set(swap, this.laterDisk(swap, swap.diskAt));
    return this.unaware(swap, this.facts.get(swap) as Fact, ready);
  }

  /**
   * Works out who must know that a node started or wrote again after its backup was made at
   * `copiedAt`. Peers learn that from the node's gossip, and can tell the node after the rollback.
   */
  private laterDisk({ node, at: swappedAt }: Entry, copiedAt: number): Fact {
    const { config: { gossipIntervalMs, timeoutMs }, knobs } = this.scenario;
    const restartedAt = this.next("start", node, copiedAt);
    if (gossipIntervalMs === 0) {
      // Without gossip, a peer learns only of a new start, from the node's second boot check.
      const checks = this.all("answer", node, restartedAt).filter(({ at }) => at < swappedAt);
      const seconds = [...Map.groupBy(checks, ({ peer = node }) => peer)]
        .map(([peer, [, second]]) => ({ node: peer, at: second?.at ?? Infinity }));
      return this.spread(seconds, (each) => each.peer !== undefined && each.node !== node);
    }
    // The node may have run on another directory between the backup and the restore. That life
    // counts as later than the backup's only once the node has heard of the backup's life.
    const startedAt = this.all("start", node).findLast(({ at }) => at < copiedAt)?.at ?? 0;
    const life = this.spread([{ node, at: startedAt + 1 }], ({ kind }) => kind === "notice");
    const calls = this.all("round", node).filter(({ at }) =>
      at < swappedAt && life(node, at) === at &&
      (at < this.next("start", node, 1) || !this.isAiling(node, at))
    );
    const unconfirmed = this.unconfirmed(node);
    // After the swap, gossip is about the node's new life, and no longer spreads the fact. The node
    // can learn it only by calling a peer that knows.
    const skips = (entry: Entry): boolean =>
      entry.kind === "round"
        ? entry.at < swappedAt ? hits(unconfirmed, entry) : entry.node !== node
        : entry.kind === "notice" || (entry.kind === "answer" && entry.node !== node);
    const changed = (since: number, savedMs: number): Fact =>
      this.spread(calls.filter(({ diskAt = 0 }) => diskAt >= since), skips, { node, savedMs });
    // Peers save a new start at once, and further changes only now and then.
    const started = changed(restartedAt, 1);
    const written = changed(copiedAt, { ...KNOBS, ...knobs }.livesSavedEveryMs + 2 * timeoutMs);
    // Peers compare counts, and a backup's own counts rise with each start. So missing writes are
    // sure to show only in its first life, and a missing start only in its first two.
    const lives = this.lives(node, swappedAt);
    const facts = [written, started]
      .filter((fact, i) => fact(node, swappedAt) < (lives[i]?.to ?? Infinity));
    return (id, since) => Math.min(...facts.map((fact) => fact(id, since)));
  }

  /**
   * Returns the periods in which a life of the node is not yet confirmed. Each lasts from a start
   * until a peer that knows the node has answered its boot check, or until all peers have. Peers
   * remember nothing of an unconfirmed life.
   */
  private unconfirmed(node: NodeId): NodePeriod[] {
    const starts = this.all("start", node);
    const known = this.spread(starts, ({ kind }) => kind === "answer" || kind === "notice");
    return this.lives(node).map(({ from, to }) => {
      const answers = this.all("answer", node, from);
      const first = answers.find(({ peer = node }) => known(peer, from) === from);
      const all = this.all("ask", node, from).filter(({ at }) => at < to)
        .map(({ peer }) => answers.find((each) => each.peer === peer)?.at ?? to);
      return { node, from, to: Math.min(to, first?.at ?? to, Math.max(from, ...all)) };
    });
  }

  /**
   * True if the node's disk must have saved an era by the time `at`. A new disk gets its era with
   * the answer to a boot check, and is given `patienceMs` to save it.
   */
  isDated(node: NodeId, at: number): boolean {
    const { nodes, config } = this.scenario;
    const founders = nodes.map(({ id }) => ({ node: id, at: 0 }));
    const fact = this.ofEra(founders, ["notice", "round"]);
    return [Math.max(0, at - usOf(config.patienceMs)), at - 1]
      .every((time) => fact(node, time) === time && !this.isAiling(node, time));
  }

  private isAiling(node: NodeId, at: number): boolean {
    return this.ailments.some((each) => each.node === node && covers(each, at));
  }
}

/**
 * True if the log entry is a message whose sender was in one of these periods at the time. In a
 * round of gossip, both nodes are senders.
 */
function hits(periods: readonly NodePeriod[], { kind, node, peer, at }: Entry): boolean {
  return periods.some((each) =>
    covers(each, at) && (each.node === peer || (kind === "round" && each.node === node))
  );
}

/**
 * Returns the periods in which a node's disk is too full, slow or faulty to save what the node
 * hears. A node passes on only the membership that it has saved, so during such an outage its
 * messages need carry no news.
 */
function ailmentsOf({ config, disk, faults }: Scenario): NodePeriod[] {
  return faults.flatMap((fault) => {
    const storeMs = fault.kind === "disk-slow"
      ? 5 * fault.factor * parseDistribution(disk.store).mean()
      : 0;
    const fails = fault.kind === "disk-full" ||
      (fault.kind === "hold" && fault.what.startsWith("save")) ||
      (fault.kind === "disk-failing" && fault.probability > 0.2);
    if (!("node" in fault) || (!fails && storeMs < config.patienceMs)) return [];
    const to = usOf(endOf(fault)) + Math.min(OPERATION_US_MAX, usOf(storeMs)) + 1;
    return [{ node: fault.node, from: usOf(fault.atMs), to }];
  });
}
