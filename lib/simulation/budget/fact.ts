/**
 * Follows one fact through the log of delivered messages, and works out from when each node must
 * know it. `news.ts` explains why, and defines the facts that the budget asks about.
 */
import type { NodeId } from "../../dynamo/types/ids.ts";
import { usOf } from "../../faults/link_rules.ts";
import type { LogEntry } from "../record/fault_log.ts";

/**
 * The number of gossip rounds after which a node must know what its peers know. One round is not
 * enough: the first call only finds a difference, further calls carry the news, and any of them may
 * be lost.
 */
const GOSSIP_ROUNDS = 4;

export interface Period {
  readonly from: number;
  /** The end of the period, exclusive; infinite if the period has not ended. */
  to: number;
}

export type NodePeriod = Period & { readonly node: NodeId };

/** A node at which a fact arises, and the time at which it does. */
export type Source = Pick<LogEntry, "node" | "at">;

/** Says when nodes must know one fact, such as a move or a removal. */
export class Fact {
  constructor(
    /** Returns the first time from `since` on at which the node must know the fact, or infinity. */
    readonly knownFrom: (node: NodeId, since: number) => number,
  ) {}

  /** True if the node must know the fact at the time `at`. */
  isKnownTo(node: NodeId, at: number): boolean {
    return this.knownFrom(node, at) === at;
  }
}

/**
 * Marks a fact as being about the disk of `node`. Peers keep such a fact only in memory at first.
 * They forget it in a restart, unless they have run for `savedAfterMs` since they heard it.
 */
export interface AboutDisk {
  readonly node: NodeId;
  readonly savedAfterMs: number;
}

/** Replays the log for one fact, and notes the periods in which each node must know that fact. */
export class FactReplay {
  private readonly knownDuring = new Map<NodeId, Period[]>();
  /**
   * For each node, the times since its last start at which it gossiped with a peer that knew the
   * fact.
   */
  private readonly rounds = new Map<NodeId, number[]>();
  private readonly fact = new Fact((node, since) => {
    const period = this.knownDuring.get(node)?.find(({ to }) => to > since);
    return Math.max(since, period?.from ?? Infinity);
  });

  /** `saveOutages` are the periods in which a node's disk cannot save what the node hears. */
  constructor(
    private readonly saveOutages: readonly NodePeriod[],
    private readonly aboutDisk?: AboutDisk,
  ) {}

  /** Spreads the fact from its sources through these entries of the log. Call it only once. */
  run(sources: readonly Source[], log: readonly LogEntry[]): Fact {
    // A node passes on only the membership that it has saved, but it answers about disks from
    // memory.
    const entries = this.aboutDisk === undefined
      ? log.filter((entry) => !isSentDuring(this.saveOutages, entry))
      : log;
    const origins = sources.map(({ node, at }) => ({ kind: "source", node, at } as const));
    for (const entry of [...origins, ...entries].sort((a, b) => a.at - b.at)) {
      if (entry.kind === "source") this.learn(entry.node, entry.at);
      else this.apply(entry);
    }
    return this.fact;
  }

  private apply({ kind, node, at, peer = node, diskAt: backupAt = 0 }: LogEntry): void {
    switch (kind) {
      case "round":
        this.gossip(node, peer, at);
        this.gossip(peer, node, at);
        break;
      case "answer":
      case "notice":
        if (this.fact.isKnownTo(peer, at)) this.learn(node, at);
        break;
      case "swap":
        this.forget(node, at);
        this.rounds.set(node, []);
        // A backup brings back the membership that the node knew when the backup was made.
        if (this.aboutDisk === undefined && this.fact.isKnownTo(node, backupAt - 1)) {
          this.learn(node, at);
        }
        break;
      case "start":
        if (this.isOnlyInMemory(node)) this.forget(node, at);
        this.rounds.set(node, []);
        break;
    }
  }

  /** Counts a round of gossip for `node` if `peer` knows the fact. */
  private gossip(node: NodeId, peer: NodeId, at: number): void {
    // For a fact about a disk the rounds are noted even once the node knows it, because they show
    // how long the node has had to save it.
    if (this.aboutDisk === undefined && this.fact.isKnownTo(node, at)) return;
    const rounds = this.rounds.get(node);
    if (rounds === undefined || !this.fact.isKnownTo(peer, at)) return;
    rounds.push(at);
    if (rounds.length >= GOSSIP_ROUNDS) this.learn(node, at);
  }

  /** True if the node has learned the fact, but need not have saved it yet. */
  private isOnlyInMemory(node: NodeId): boolean {
    const { aboutDisk, saveOutages } = this;
    const learnedAt = this.knownDuring.get(node)?.at(-1)?.from;
    if (learnedAt === undefined) return false;
    const savesAtOnce = aboutDisk === undefined
      ? !isDuring(saveOutages, node, learnedAt)
      : node === aboutDisk.node;
    if (savesAtOnce) return false;
    // The node's last round of gossip with a working disk shows how long it has run at least.
    const ranUntil = this.rounds.get(node)?.findLast((at) => !isDuring(saveOutages, node, at)) ?? 0;
    return ranUntil - learnedAt < usOf(aboutDisk?.savedAfterMs ?? 0);
  }

  private learn(node: NodeId, at: number): void {
    if (this.fact.isKnownTo(node, at)) return;
    const periods = this.knownDuring.get(node) ?? [];
    this.knownDuring.set(node, [...periods, { from: at, to: Infinity }]);
  }

  private forget(node: NodeId, at: number): void {
    const latest = this.knownDuring.get(node)?.at(-1);
    if (latest !== undefined) latest.to = Math.min(latest.to, at);
  }
}

/** True if the time `at` lies in the period. */
export function covers({ from, to }: Period, at: number): boolean {
  return from <= at && at < to;
}

/** True if the time `at` lies in one of this node's periods. */
export function isDuring(periods: readonly NodePeriod[], node: NodeId, at: number): boolean {
  return periods.some((period) => period.node === node && covers(period, at));
}

/**
 * True if the log entry is a message whose sender was in one of these periods at the time. In a
 * round of gossip, both nodes are senders.
 */
export function isSentDuring(
  periods: readonly NodePeriod[],
  { kind, node, peer, at }: LogEntry,
): boolean {
  if (peer !== undefined && isDuring(periods, peer, at)) return true;
  return kind === "round" && isDuring(periods, node, at);
}
