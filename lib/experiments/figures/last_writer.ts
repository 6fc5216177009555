/**
 * What `stale` and `lost` mean in the mode `lww` (last write wins). The checkers hold every mode to
 * the rule that a put replaces only what its client has read. That is their purpose, but it makes
 * nearly every get under `lww` stale. The figures follow the order of the writes in time instead.
 */
import { firstWhere } from "../../dynamo/util/search.ts";
import { Causality } from "../../simulation/checkers/causality.ts";
import type { Scenario } from "../../simulation/scenario/scenario.ts";
import { type History, type Operation, precedes } from "../../simulation/workload/history.ts";

/** Returns the id of the last operation that began before the write had ended. */
type EndOf = (write: Operation) => number;

/**
 * A write that was not acknowledged may take effect long after its client has given up. So it
 * counts as going on until a get has returned it.
 */
function endsIn({ operations }: History): EndOf {
  const firstReads = new Map<number, number>();
  for (const { returned, begunByEnd } of operations) {
    for (const id of returned) {
      firstReads.set(id, Math.min(firstReads.get(id) ?? Infinity, begunByEnd));
    }
  }
  return ({ id, outcome, begunByEnd }) =>
    outcome === "ok" ? begunByEnd : firstReads.get(id) ?? Infinity;
}

/** Returns the order of writes by which the figure `lost` judges a run of the scenario. */
export function causalityForLosses({ config }: Scenario, history: History): Causality {
  return config.mode === "lww" ? new LastWriterCausality(history) : new Causality(history);
}

/**
 * A put without a context is meant to overwrite, so it supersedes every put that began before it
 * ended. A put with a context is meant to change what its client has read, and supersedes no more.
 */
class LastWriterCausality extends Causality {
  private readonly endOf: EndOf;

  constructor(private readonly operations: History) {
    super(operations);
    this.endOf = endsIn(operations);
  }

  override pastOf(writes: Iterable<number>): Set<number> {
    const ids = [...writes];
    const past = super.pastOf(ids);
    // An update that has found nothing has no context either, but it does not mean to overwrite.
    const overwrites = [...ids, ...past].map((id) => this.operations.get(id))
      .filter(({ kind, act, contextFrom }) => kind === "put" && act !== "update" && !contextFrom);
    const end = overwrites.reduce((last, put) => Math.max(last, this.endOf(put)), 0);
    for (const { id } of this.byKey.get(overwrites[0]?.key ?? "")?.puts ?? []) {
      if (id <= end) past.add(id);
    }
    return past;
  }
}

/**
 * Returns the ids of the stale gets. A get is stale if an acknowledged write began after the
 * returned write had ended, and ended before the get began. A get that finds nothing counts as
 * returning a delete that had begun by then, or else the state before all writes.
 */
export function staleUnderLastWriter(history: History, { byKey }: Causality): number[] {
  const endOf = endsIn(history);
  const gets = history.operations
    .filter(({ kind, outcome, healing }) => kind === "get" && outcome === "ok" && !healing);
  return [...Map.groupBy(gets, ({ key }) => key)].flatMap(([key, reads]) => {
    const { puts = [], deletes = [] } = byKey.get(key) ?? {};
    const byEnd = [...puts, ...deletes].filter(({ outcome }) => outcome === "ok")
      .sort((a, b) => a.begunByEnd - b.begunByEnd);
    // Among the writes that precede a get, the one that began last follows the most others.
    const lastBegun = runningMax(byEnd.map(({ id }) => id));
    const possible = deletes.filter(({ outcome }) => outcome !== "failed");
    const lastDeleteEnd = runningMax(possible.map(endOf));
    return reads.filter((read) => {
      const start = history.firstAttemptOf(read);
      const newest = lastBegun[firstWhere(byEnd, (write) => !precedes(write, start)) - 1] ?? 0;
      const begun = firstWhere(possible, ({ id }) => id > read.begunByEnd);
      const [returned] = read.returned;
      const ended = returned === undefined
        ? lastDeleteEnd[begun - 1] ?? 0
        : endOf(history.get(returned));
      return ended < newest;
    }).map(({ id }) => id);
  });
}

function runningMax(numbers: readonly number[]): number[] {
  let max = 0;
  return numbers.map((each) => max = Math.max(max, each));
}
