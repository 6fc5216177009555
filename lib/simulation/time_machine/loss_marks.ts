/**
 * Builds the marks for lost writes and for deleted values that return. The checkers find both only
 * at the end of a run, so the time of each is worked out from the nodes' stores.
 */
import { deletedStaysDeleted } from "../checkers/deleted_stays_deleted.ts";
import type { Evidence, Finding } from "../checkers/checker.ts";
import { noLostWrite } from "../checkers/no_lost_write.ts";
import type { Operation } from "../workload/history.ts";
import type { Recorder } from "./recorder.ts";
import { FAULTS } from "../../faults/fault_table.ts";

interface Loss extends Finding {
  readonly kind: "lost" | "returned";
  readonly operations: readonly number[];
  /** The time at which the write was lost or came back, in virtual µs. */
  readonly at: number;
}

/**
 * One store of a key on a node, with the puts in the stored record. `writes` is empty for a
 * tombstone or a removal.
 */
interface Store {
  readonly node: string;
  readonly at: number;
  readonly writes: readonly number[];
}

/**
 * Returns one entry for each write that was lost or came back, even if the guarantees allow that.
 */
export function lossesOf({ steps }: Recorder, evidence: Evidence, healedAt: number): Loss[] {
  const { history, causality, record, scenario } = evidence;
  // Losses of keys that were stored at the start get no mark, because they name no operation. The
  // run's result reports them.
  const findings = noLostWrite.check(evidence).findings.filter(({ operations }) => operations);
  const returned = deletedStaysDeleted.check(evidence).findings;
  if (findings.length + returned.length === 0) return [];
  const byKey = Map.groupBy(
    steps.flatMap(({ node, at, stores = [] }) =>
      stores.map(({ key, siblings }) => {
        const values = siblings.flatMap(({ value }) => value ?? []);
        return { node, at, key, writes: values.flatMap((value) => history.writerOf(value) ?? []) };
      })
    ),
    ({ key }) => key,
  );
  const byNode = ({ key }: Operation) => [...Map.groupBy(byKey.get(key) ?? [], (s) => s.node)];

  /**
   * Returns the time at which the last node that had the put lost it. If some node keeps it, that
   * is the start of healing.
   */
  const lostAt = (put: Operation) => {
    const has = ({ writes }: Store) =>
      writes.some((id) => id === put.id || causality.covers(id, put.id));
    const ends = record.copies.excused.get(put.id)?.map(({ at }) => at) ??
      byNode(put).flatMap(([node, stores]) => {
        const last = stores.findLastIndex(has);
        const since = stores[last]?.at;
        if (since === undefined) return [];
        const isDurable = record.committedAt(put.id, evidence.nodes.indexOf(node)) !== undefined;
        const faults = scenario.faults.filter((each) => "node" in each && each.node === node)
          // An outage loses the writes that the process has not yet committed.
          .filter(({ kind }) =>
            FAULTS[kind].destroys || !isDurable && FAULTS[kind].group === "outage"
          )
          .map(({ atMs }) => Math.round(atMs * 1_000)).filter((at) => at >= since);
        return Math.min(stores[last + 1]?.at ?? Math.max(since, healedAt), ...faults);
      });
    return Math.max(put.endedAt, ...ends);
  };
  /**
   * Returns the first time at which a node that had stored the delete stored the value again. If no
   * node did, that is the start of healing.
   */
  const returnedAt = (put: Operation) => {
    const times = byNode(put).flatMap(([, stores]) =>
      stores.filter(({ writes }, i) =>
        writes.includes(put.id) && stores[i - 1]?.writes.length === 0
      ).map(({ at }) => at)
    );
    return times.length === 0 ? healedAt : Math.min(...times);
  };
  const losses = (kind: Loss["kind"], all: readonly Finding[], timeOf: typeof lostAt) =>
    [...Map.groupBy(all, ({ operations }) => operations?.[0] as number)].map(([id, [first]]) => ({
      ...first as Finding,
      operations: first?.operations ?? [],
      kind,
      at: timeOf(history.get(id)),
    }));
  return [
    ...losses("lost", findings, lostAt),
    ...losses("returned", returned, returnedAt),
  ];
}
