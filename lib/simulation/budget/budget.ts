/**
 * Decides whether a checker's finding is a violation. Random faults can exceed what the cluster
 * promises to survive, its *fault budget* (docs/guarantees.md). Discarding such runs would hide the
 * bugs in them, so each finding is judged by itself. It is excused only if the faults had overrun a
 * line of the budget (`lines.ts`) in its range and at its time, and that line suspends its rule.
 *
 * For example, only n1 and n2 have a put with W = 2, and both are wiped at once. The loss of that
 * put is excused. The loss of a later put is not, and neither is a "Healthy" that hides the loss.
 */
import { type Position, positionOf } from "../../dynamo/ring/position.ts";
import type { Evidence, Finding } from "../checkers/checker.ts";
import { LINES } from "./lines.ts";
import type { Overrun } from "./overrun.ts";
import { asGetOf, isWrite, type Operation } from "../workload/history.ts";

/** The name of a line of the budget, which says why a finding was excused. */
export type Cause = keyof typeof LINES;

/** A time later than every event of a run, but still inside a period that never ends. */
const END_OF_RUN = Number.MAX_VALUE;

export interface BudgetCounts {
  /**
   * The number of successful gets, puts and deletes of clients that were held to the guarantees. An
   * operation is `beyond` the budget instead if a stale read involving it would have been excused.
   */
  readonly within: number;
  /** The number of successful operations for which a stale read would have been excused. */
  readonly beyond: number;
  /** The number of reads that broke a rule and were excused. */
  readonly excusedReads: number;
  /** The number of writes that broke a rule and were excused. */
  readonly excusedWrites: number;
}

/** An overrun, with the line of the budget that found it. */
type NamedOverrun = Overrun & { readonly cause: Cause };

/** A period in which a rule may have broken, with the nodes that took part. */
type Involvement = Pick<Operation, "startedAt" | "endedAt" | "acks" | "blind">;

export class Budget {
  /** Caches the overruns at each position of the ring. */
  private readonly overruns = new Map<Position, NamedOverrun[]>();

  constructor(private readonly evidence: Evidence) {}

  /**
   * Returns the overruns that excuse this finding of the checker. If there are none, the faults
   * were within the budget, and the finding is a violation.
   */
  excusesOf(checker: string, finding: Omit<Finding, "message">): NamedOverrun[] {
    const { history, record } = this.evidence;
    const { key, rule = checker } = finding;
    const ids = finding.about ?? finding.operations ?? [];
    const operations = ids.map((id) => history.get(id))
      .map((each) => each.kind === "list" ? asGetOf(each, key ?? "") : each);
    const involvements = involvementsOf(finding, operations);
    const r = smallestReadQuorum(operations);
    const isExcuse = (overrun: Overrun): boolean => {
      const { suspends, appliesTo } = overrun;
      if (!suspends.includes(rule)) return false;
      if (appliesTo !== undefined && !operations.some((each) => appliesTo(each, r))) return false;
      return involvements.some((each) => fallsInto(overrun, each));
    };

    const position = key === undefined ? finding.position : positionOf(key);
    // A finding without a key or position is about the entire cluster, so any range that has moved
    // may excuse it.
    const positions = position === undefined ? record.registers.starts : [position];
    const excuses = positions.flatMap((each) => this.overrunsAt(each, key)).filter(isExcuse);
    if (excuses.length > 0 || finding.otherwise === undefined) return excuses;
    const { otherwise, ...rest } = finding;
    return this.excusesOf(checker, { ...rest, ...otherwise });
  }

  /**
   * Counts how much of the run was held to the guarantees. A write is beyond the budget if some
   * read would be allowed to miss it. A read is beyond the budget if it would be allowed to miss
   * some write. `excusedIds` lists the operations that did break a rule, and were excused.
   */
  counts(excusedIds: readonly number[]): BudgetCounts {
    const { history, news, record } = this.evidence;
    const excused = new Set(excusedIds.map((id) => history.get(id)));
    const successful = history.operations.filter(({ kind, outcome, healing }) =>
      kind !== "list" && outcome === "ok" && !healing
    );
    // Only destroyed copies, swapped disks and removals can overrun the budget.
    const mayOverrun = record.copiesDestroyed > 0 || news.entriesOf("swap").length > 0 ||
      news.removals.length > 0;
    const beyond = mayOverrun ? this.countBeyond(successful, excused) : 0;
    const excusedReads = [...excused].filter((each) => !isWrite(each)).length;
    const excusedWrites = excused.size - excusedReads;
    return { within: successful.length - beyond, beyond, excusedReads, excusedWrites };
  }

  /** Counts the operations that were excused, or for which a stale read would have been. */
  private countBeyond(operations: readonly Operation[], excused: ReadonlySet<Operation>): number {
    const { nodes } = this.evidence;
    /** The first write that each overrun applies to. Reads are tested against that write alone. */
    const firstWrites = new Map<Overrun, number>();
    let beyond = 0;
    for (const operation of operations) {
      const { id, kind, key, startedAt } = operation;
      const overruns = this.overrunsAt(positionOf(key), key);
      if (overruns.length === 0 && !excused.has(operation)) continue;
      const atRisk = overruns.flatMap((each) => firstWrites.get(each) ?? []);
      const staleRead = { key, about: kind === "get" ? [id, ...atRisk] : [id], since: startedAt };
      const atOwnNodes = this.excusesOf("quorum-reads", staleRead);
      // Any node may answer a later read of a write. So an overrun at another node counts too, if
      // it singles out the operations that it applies to.
      const atAnyNode = this.excusesOf("quorum-reads", { ...staleRead, nodes })
        .filter(({ appliesTo }) => appliesTo !== undefined);
      const excuses = [...atOwnNodes, ...atAnyNode];
      if (excuses.length > 0 || excused.has(operation)) beyond++;
      if (kind === "get") continue;
      for (const overrun of excuses) {
        if (!firstWrites.has(overrun)) firstWrites.set(overrun, id);
      }
    }
    return beyond;
  }

  /**
   * Returns the overruns of all lines at a position of the ring. `key` is the key there, if any.
   */
  private overrunsAt(position: Position, key = ""): NamedOverrun[] {
    const known = this.overruns.get(position);
    if (known !== undefined) return known;
    const { puts = [], deletes = [] } = this.evidence.writes.get(key) ?? {};
    const changes = this.evidence.record.registers.changesAfter(position, 0);
    const point = { position, changes, key, writes: [...puts, ...deletes] };
    const overruns = (Object.keys(LINES) as Cause[])
      .flatMap((cause) => LINES[cause](point, this.evidence).map((each) => ({ ...each, cause })))
      .filter(({ from, to = Infinity }) => from < to);
    this.overruns.set(position, overruns);
    return overruns;
  }
}

/**
 * Returns the periods in which a finding's rule may have broken. A finding about a get is judged
 * only at the times of its operations, because no later fault can explain what the get returned.
 * Any other finding is also judged in its own period.
 */
function involvementsOf(
  finding: Omit<Finding, "message">,
  operations: readonly Operation[],
): readonly Involvement[] {
  if (operations.some(({ kind }) => kind === "get")) return operations;
  const { at = END_OF_RUN, since = at, nodes = [] } = finding;
  return [...operations, { startedAt: since, endedAt: at, acks: nodes, blind: false }];
}

/**
 * True if the involvement overlaps the overrun in time, and includes the overrun's node if it has
 * one.
 */
function fallsInto({ from, to = Infinity, node }: Overrun, involvement: Involvement): boolean {
  const { startedAt, endedAt, acks, blind } = involvement;
  const overlaps = from <= endedAt && startedAt < to;
  // The history does not say which nodes a delete without a context has read, so it may involve any
  // node.
  return overlaps && (node === undefined || blind || acks.includes(node));
}

/**
 * Returns the smallest R among the gets and the deletes without a context, or 0 if there are none.
 */
function smallestReadQuorum(operations: readonly Operation[]): number {
  const reads = operations.filter(({ kind, blind }) => kind === "get" || blind);
  return reads.length === 0 ? 0 : Math.min(...reads.map(({ options }) => options.r));
}
