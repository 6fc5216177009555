/**
 * A checker tests one guarantee against the evidence of a finished run. A run has two phases: the
 * workload with its faults, and then *healing*, in which the faults are over and the cluster gets
 * time to converge. "At the end" means after healing.
 *
 * A checker reports each broken rule as a *finding*, even if the faults were more than the cluster
 * promises to survive. `budget/budget.ts` then decides which findings are violations.
 *
 * **An excuse may rest on an act of the code only if a checker judges that act.** That holds for
 * the lines of the budget, and for every case that a checker skips. An excuse that rests on the
 * scenario, such as a fault or a setting, needs no judge. But `snapshots-hold` lets a value return
 * if its key was reaped, so `reaped-when-due` must judge each reaping. Otherwise a node that reaps
 * too early would excuse itself. `mutants/excuse_gallery.ts` has a mutant for each such act.
 *
 * A write's outcome is `ok` (acknowledged), `failed` (certainly not stored) or `indeterminate`
 * (perhaps stored). A *blind* delete is one without a context. Times are in virtual µs, unless a
 * name ends in `Ms`. For era, epoch, fence and the like, see docs/design.md#the-cores-words.
 */
import type { ReplicaStats } from "../../dynamo/counters.ts";
import type { Position } from "../../dynamo/ring/position.ts";
import type { Ring } from "../../dynamo/ring/ring.ts";
import type { Versioning } from "../../dynamo/versions/versions.ts";
import type { News } from "../budget/news.ts";
import type { FormerMemberEntry } from "../former_members.ts";
import type { Holding } from "../healing.ts";
import type { RunRecord } from "../record/run_record.ts";
import type { Scenario } from "../scenario/scenario.ts";
import type { SteadyWatch } from "../steady/watch.ts";
import type { History, Operation } from "../workload/history.ts";
import type { Tracer } from "../world/tracer.ts";
import type { Causality, KeyWrites } from "./causality.ts";

/** Everything that the checkers know about a finished run. */
export interface Evidence {
  readonly scenario: Scenario;
  /** The clients' requests, and the answers that the clients got. */
  readonly history: History;
  /** The simulator's own observations of the disks and the network during the run. */
  readonly record: RunRecord;
  /**
   * The times at which nodes started, lost disks or were removed, and at which each node must know
   * of such events.
   */
  readonly news: News;
  readonly causality: Causality;
  /** The verdicts on the background work during the run; absent or null if nothing watched it. */
  readonly watch?: SteadyWatch | null;
  readonly writes: ReadonlyMap<string, KeyWrites>;
  /** For every key, the replicas on its owners at the end of the run. */
  readonly final: ReadonlyMap<string, readonly Holding[]>;
  /** The owners' replicas at the moment when the faults ended, one list for each key. */
  readonly holdingsAtHealing: readonly (readonly Holding[])[];
  /** The time at which all faults were ended and healing began, in virtual µs. */
  readonly healedAt?: number;
  readonly divergentKeys: readonly string[];
  readonly converged: boolean;
  /**
   * The deleted keys that still have a tombstone at the end. Null if this run does not demand
   * reaping: see `mustReap`.
   */
  readonly tombstonesLeft?: readonly string[] | null;
  /**
   * The keys whose clocks reaping has not shortened by the end. Null if this run does not demand
   * reaping.
   */
  readonly longPasts?: readonly string[] | null;
  /** The number of ranges that a membership change has split off, and that were never merged. */
  readonly rangesCut?: number;
  /** The ranges whose Merkle tree on a node does not match that node's disk at the end. */
  readonly wrongTrees?: readonly { readonly node: string; readonly range: number }[];
  /** Describes each node whose count of keys does not match its disk at the end. */
  readonly wrongCounts?: readonly string[];
  /**
   * The entries that nodes still keep in memory, at the end, for nodes that are no longer members.
   */
  readonly formerMembers?: readonly FormerMemberEntry[];
  /**
   * Descriptions of the membership changes, transfers and other work that are unfinished at the
   * end.
   */
  readonly unsettled?: readonly string[];
  /** Hints that nodes still hold at the end. */
  readonly hintsLeft: readonly {
    readonly node: string;
    readonly target: string;
    readonly count: number;
  }[];
  readonly rules: Versioning;
  /** Each running member's ring at the end. */
  readonly rings: readonly Ring[];
  /** The number of running members at the end. */
  readonly members: number;
  /** Each member's data directory at the end, as recorded in the membership. */
  readonly memberData: readonly { readonly node: string; readonly dataId: string }[];
  /**
   * The indexes of the nodes that are not removed at the end. That includes nodes that have left,
   * and spares that never joined.
   */
  readonly notRemoved: readonly number[];
  /** The copies that nodes still hold at the end, of keys that they do not own. */
  readonly orphanedReplicas: readonly { readonly node: string; readonly key: string }[];
  /** Each running node's counters at the end. */
  readonly stats: readonly { readonly node: string; readonly stats: ReplicaStats }[];
  /** The highest sampled number of requests in flight on any node. */
  readonly requestsInFlightPeak: number;
  /** The highest number of hints that any node was receiving at once. */
  readonly handoffsPeak: number;
  /** The total number of starts of all nodes. */
  readonly boots: number;
  /**
   * How often a key's next write had to draw a new actor: because its record was replaced or reaped
   * together with the actor, or because a store failed.
   */
  readonly actorsRenewed: number;
  /** The ids of all nodes. {@link RunRecord} refers to a node by its index in this list. */
  readonly nodes: readonly string[];
  /**
   * Simulates the workload and faults of another scenario, without healing, and returns its history
   * for comparison with this run.
   */
  readonly rerun?: (scenario: Scenario, tracer: Tracer) => History;
}

export interface Violation {
  readonly checker: string;
  /** A sentence for the user that says what was found, and which rule it violates. */
  readonly message: string;
  readonly key?: string;
  /** The ids of the operations that are involved in the violation. */
  readonly operations?: readonly number[];
}

/**
 * A broken rule, and where and when it broke. Only the fault budget decides whether that is a
 * violation.
 */
export interface Finding extends Omit<Violation, "checker"> {
  /**
   * The rule that broke, if the checker has several that the budget must tell apart. Defaults to
   * the checker's name. The rules that are not named after a checker break as follows:
   *
   * - `reaped`: a replaced or deleted value is back, or its tombstone was reaped too early.
   * - `restored`: a read counted a rolled-back owner that had not got its data back.
   * - `lost-range`: a request or a verdict ignored that a range was lost.
   * - `unfilled`: a verdict counted an owner whose disk was not complete.
   * - `miscounted`: a "safe to stop" may have counted an owner that is gone.
   * - `doubt`: a doubt was missing, ended early or was ignored, or "Healthy" came too soon.
   * - `false-doubt`: a doubt arose without a cause.
   * - `vacancy`: a write had too few distinct copies while its range had fewer than N owners.
   * - `dot-reused`: one dot stands for two writes, or one write has two dots.
   * - `unstored`: a node has acknowledged a write that it had not stored.
   */
  readonly rule?:
    | "quorum-reads"
    | "honest-absence"
    | "reaped"
    | "restored"
    | "lost-range"
    | "unfilled"
    | "miscounted"
    | "doubt"
    | "false-doubt"
    | "vacancy"
    | "dot-reused"
    | "unstored";
  /**
   * The ids of the operations by which the budget judges this finding. Defaults to `operations`.
   */
  readonly about?: readonly number[];
  /** The position on the ring where the rule broke, for a finding without a key. */
  readonly position?: Position;
  /**
   * The nodes that were involved between `since` and `at`, for a finding that is not about a read.
   * `at` defaults to the end of the run, and `since` defaults to `at`.
   */
  readonly nodes?: readonly string[];
  readonly since?: number;
  readonly at?: number;
  /** A second possible cause of the finding. The budget tries it if nothing excuses `rule`. */
  readonly otherwise?: Pick<Finding, "rule" | "nodes" | "position">;
}

interface Examination {
  readonly examined: number;
  readonly findings: readonly Finding[];
  /**
   * Losses of the scenario's stored keys that the guarantee allows. The budget cannot judge these
   * losses, because no operation wrote the keys.
   */
  readonly storedLosses?: readonly Finding[];
  /** A sentence for the user that says what was measured, or why nothing was examined. */
  readonly note?: string;
}

export interface Checker {
  /**
   * The checker's name. It must not change, because tests, mutants and the shrinker refer to it.
   */
  readonly name: string;
  readonly about: string;
  /** True if findings count as violations in this scenario. Otherwise they are only reported. */
  asserted(scenario: Scenario): boolean;
  /** Returns the number of examined items and the findings. */
  check(evidence: Evidence): Examination;
}

/**
 * True if the scenario's settings promise that no write is lost. Only dotted version vectors with
 * durable commits promise that. The other modes exist to show how they fail.
 */
export function isExact({ config }: Scenario): boolean {
  return config.mode === "dvv" && config.durability === "commit";
}

/**
 * True if the nodes exchange messages even without client requests, for gossip, anti-entropy or
 * hints.
 */
export function hasBackgroundWork({ config }: Scenario): boolean {
  return config.gossipIntervalMs > 0 || config.antiEntropyIntervalMs > 0 ||
    (config.sloppy && config.hintedHandoff);
}

/** Returns the replicas that can be read. `convergence.ts` reports the unreadable ones. */
export function readable(holdings: readonly Holding[] | undefined): readonly Holding[] {
  return (holdings ?? []).filter(({ siblings }) => siblings !== null);
}

export const always = () => true;

/**
 * Returns the ids of the puts whose values the replica holds. Values that no put wrote are left
 * out.
 */
export function writesIn({ siblings }: Holding, history: History): number[] {
  const ids: number[] = [];
  for (const { value } of siblings ?? []) {
    const writer = value === null ? undefined : history.writerOf(value);
    if (writer !== undefined) ids.push(writer);
  }
  return ids;
}

/** Returns the most owners that a key can have: N, or the number of nodes if that is smaller. */
export function ownersCount({ scenario }: Pick<Evidence, "scenario">): number {
  return Math.min(scenario.config.n, scenario.nodes.length + scenario.spares.length);
}

/** Returns the operation's name for use in messages, such as `put #12 of k3`. */
export function labelOf({ act, kind, id, key }: Operation): string {
  if (act === "list") return `list #${id}`;
  return `${kind} #${id} of ${key}`;
}
