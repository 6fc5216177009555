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
import { LINES, type Overrun } from "./lines.ts";
import { asGetOf, isWrite } from "../workload/history.ts";

/** The name of a line of the budget, which says why a finding was excused. */
export type Cause = keyof typeof LINES;

/** A time later than every event of a run, but still inside a period that never ends. */
const END = Number.MAX_VALUE;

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

type Caused = Overrun & { readonly cause: Cause };

export class Budget {
  /** Caches the overruns at each position of the ring. */
  private readonly overruns = new Map<Position, Caused[]>();

  constructor(private readonly evidence: Evidence) {}

  /**
   * Returns the overruns that excuse this finding of the checker. If there are none, the faults
   * were within the budget, and the finding is a violation.
   */
  excusesOf(checker: string, finding: Omit<Finding, "message">): Caused[] {
    const { history, record } = this.evidence;
    const { key, rule = checker, about = finding.operations ?? [], at = END, since = at } = finding;
    const operations = about.map((id) => history.get(id))
      .map((each) => each.kind === "list" ? asGetOf(each, key ?? "") : each);
    // A finding about a get is judged at the times of its operations, since no later fault can
    // explain what the get returned. Other findings are also judged in their own period.
    const moments = operations.some(({ kind }) => kind === "get")
      ? operations
      : [...operations, { startedAt: since, endedAt: at, acks: finding.nodes ?? [], blind: false }];
    const readers = operations.filter(({ kind, blind }) => kind === "get" || blind);
    const r = readers.length === 0 ? 0 : Math.min(...readers.map(({ options }) => options.r));
    const applies = ({ suspends, only, node, from, to = Infinity }: Overrun): boolean =>
      suspends.includes(rule) && (only === undefined || operations.some((each) => only(each, r))) &&
      // The history does not say which nodes a delete without a context has read, so any may count.
      moments.some(({ startedAt, endedAt, acks, blind }) =>
        from <= endedAt && startedAt < to && (node === undefined || blind || acks.includes(node))
      );
    const position = key === undefined ? finding.position : positionOf(key);
    // A finding about the whole cluster may come from any range that has moved.
    const points = position === undefined ? record.registers.starts : [position];
    const excuses = points.flatMap((each) => this.overrunsAt(each, key)).filter(applies);
    if (excuses.length > 0 || finding.otherwise === undefined) return excuses;
    const { otherwise, ...same } = finding;
    return this.excusesOf(checker, { ...same, ...otherwise });
  }

  /**
   * Counts how much of the run was held to the guarantees. A write is beyond the budget if some
   * read would be allowed to miss it. A read is beyond the budget if it would be allowed to miss
   * some write. `excusedIds` lists the operations that did break a rule, and were excused.
   */
  counts(excusedIds: readonly number[]): BudgetCounts {
    const { history, news, nodes, record } = this.evidence;
    const excused = new Set(excusedIds.map((id) => history.get(id)));
    const done = history.operations.filter(({ kind, outcome, healing }) =>
      kind !== "list" && outcome === "ok" && !healing
    );
    const isHarmed = record.copiesDestroyed + news.all("swap").length + news.removals.length > 0;
    /** The first write that each overrun has hit. Reads are tested against that write alone. */
    const firsts = new Map<Overrun, number>();
    const { length: beyond } = (isHarmed ? done : []).filter((operation) => {
      const { id, kind, key, startedAt: since } = operation;
      const hit = this.overrunsAt(positionOf(key), key).flatMap((each) => firsts.get(each) ?? []);
      const about = kind === "get" ? [id, ...hit] : [id];
      const own = this.excusesOf("quorum-reads", { key, about, since });
      // Any node may answer a later read.
      const later = this.excusesOf("quorum-reads", { key, about, since, nodes })
        .filter(({ only }) => only);
      for (const each of kind === "get" ? [] : [...own, ...later]) {
        firsts.set(each, firsts.get(each) ?? id);
      }
      return own.length + later.length > 0 || excused.has(operation);
    });
    const excusedReads = [...excused].filter((each) => !isWrite(each)).length;
    const excusedWrites = excused.size - excusedReads;
    return { within: done.length - beyond, beyond, excusedReads, excusedWrites };
  }

  private overrunsAt(position: Position, key = ""): Caused[] {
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
