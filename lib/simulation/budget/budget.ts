/**
 * The one rule of excuses: a finding is a violation, unless the faults had overrun the budget in its range
 * and at its time, in a line that suspends the broken rule (`lines.ts`).
 */
import { type Position, positionOf } from "../../dynamo/ring/position.ts";
import type { Evidence, Finding } from "../checkers/checker.ts";
import type { Operation } from "../workload/history.ts";
import { LINES, type Overrun } from "./lines.ts";

export type Cause = keyof typeof LINES;

const END = Number.MAX_VALUE;

export interface BudgetCounts {
  /** The clients' successful operations for which nothing would have been excused, and the others. */
  readonly within: number;
  readonly beyond: number;
  /** The operations for which a rule did break, and was excused. */
  readonly excusedReads: number;
  readonly excusedWrites: number;
}

export class Budget {
  private readonly overruns = new Map<Position, (Overrun & { cause: Cause })[]>();

  constructor(private readonly evidence: Evidence) {}

  /** The line that excuses the finding of this checker; undefined within the budget. */
  causeOf(checker: string, finding: Omit<Finding, "message">): Cause | undefined {
    const { history, record } = this.evidence;
    const { key, rule = checker, about = finding.operations ?? [], at = END, since = at } = finding;
    const operations = about.map((id) => history.get(id));
    // What a read has returned depends on nothing later.
    const moments = operations.some(({ kind }) => kind === "get")
      ? operations
      : [...operations, { startedAt: since, endedAt: at, acks: finding.nodes ?? [], blind: false }];
    const position = key === undefined ? finding.position : positionOf(key);
    // A finding about the whole cluster may come from any range that has moved.
    const points = position === undefined ? record.registers.starts : [position];
    return points.flatMap((each) => this.overrunsAt(each, key)).find((
      { suspends, only, node, from, to = Infinity },
    ) =>
      suspends.includes(rule) && (only === undefined || operations.some(only)) &&
      // The history does not say whom a delete without a context has read from.
      moments.some(({ startedAt, endedAt, acks, blind }) =>
        from <= endedAt && startedAt < to && (node === undefined || blind || acks.includes(node))
      )
    )?.cause;
  }

  /** A write is beyond the budget if reads could ever miss it, and a read if it could miss a write. */
  counts(excusedIds: readonly number[]): BudgetCounts {
    const { history, news, record } = this.evidence;
    const excused = new Set(excusedIds.map((id) => history.get(id)));
    const isHarmed =
      record.copiesDestroyed + news.all("swap").length + news.all("removal").length > 0;
    const isBeyond = ({ id, key, startedAt: since }: Operation, ...others: number[]): boolean =>
      this.causeOf("quorum-reads", { key, about: [id, ...others], since }) !== undefined;
    const done = history.operations.filter(({ outcome, healing }) => outcome === "ok" && !healing);
    const beyond = isHarmed ? done.filter((each) => excused.has(each) || isBeyond(each)) : [];
    const writes = Map.groupBy(beyond.filter(({ kind }) => kind !== "get"), ({ key }) => key);
    const reads = done.filter((read) =>
      read.kind === "get" &&
      writes.get(read.key)?.some(({ id, endedAt }) =>
        endedAt < read.startedAt && isBeyond(read, id)
      )
    );
    const { size } = new Set([...beyond, ...reads]);
    const excusedReads = [...excused].filter(({ kind }) => kind === "get").length;
    const excusedWrites = excused.size - excusedReads;
    return { within: done.length - size, beyond: size, excusedReads, excusedWrites };
  }

  private overrunsAt(position: Position, key = ""): (Overrun & { cause: Cause })[] {
    const known = this.overruns.get(position);
    if (known !== undefined) return known;
    const { puts = [], deletes = [] } = this.evidence.writes.get(key) ?? {};
    const changes = this.evidence.record.registers.changesAfter(position, 0);
    const point = { position, changes, key, writes: [...puts, ...deletes] };
    const overruns = Object.entries(LINES).flatMap(([cause, line]) =>
      line(point, this.evidence).filter(({ from, to = Infinity }) => from < to).map((each) => ({
        ...each,
        cause: cause as Cause,
      }))
    );
    this.overruns.set(position, overruns);
    return overruns;
  }
}
