/**
 * Simulates the load of a run again, and records what its clients saw. The order of events is
 * observed directly, so a recount depends neither on timestamps nor on the order that the product
 * records.
 */
import { Run } from "../../lib/simulation/run.ts";
import type { Scenario } from "../../lib/simulation/scenario/scenario.ts";
import type { Operation } from "../../lib/simulation/workload/history.ts";

/** A client's request, with its first and its last attempt. They differ after a failover. */
export interface Request {
  readonly first: Operation;
  readonly last: Operation;
}

export interface Replay {
  /**
   * Every attempt of every get, put and delete, in the order in which they started. The operations
   * that the run itself sends after the load are left out.
   */
  readonly operations: readonly Operation[];
  readonly preload: readonly Request[];
  readonly measured: readonly Request[];
  /** The time at which the measured load began. `toMs` is the time at which it ended. */
  readonly fromMs: number;
  readonly toMs: number;
  /** True if `earlier` had ended when `later` began. */
  precedes(earlier: Operation, later: Operation): boolean;
  /** Returns the owners of a key at the start of the run. */
  ownersOf(key: string): readonly string[];
}

export function replay(scenario: Scenario): Replay {
  const run = Run.start(scenario, { json: false });
  const { driver, driver: { history }, simulation: { ring } } = run;
  const begunAtEnd = new Map<number, number>();
  const preloaded = new Set<number>();
  history.listener = {
    began() {},
    ended({ id }) {
      begunAtEnd.set(id, history.size);
      if (history.isPreloading) preloaded.add(id);
    },
  };
  driver.isRecorded = false;
  driver.holdsReads = true;
  while (!run.isDone && (driver.phase === "safety" || begunAtEnd.size < history.size)) run.step();
  const operations = history.operations.filter(({ healing, kind }) => !healing && kind !== "list");
  const requests = requestsOf(operations);
  return {
    operations,
    preload: requests.filter(({ last }) => preloaded.has(last.id)),
    measured: requests.filter(({ first }) => first.startedAt >= history.measuredFrom),
    fromMs: history.measuredFrom / 1_000,
    toMs: driver.healedAt / 1_000,
    precedes: (earlier, later) => (begunAtEnd.get(earlier.id) ?? Infinity) < later.id,
    ownersOf: (key) => ring.primariesOfKey(key),
  };
}

function requestsOf(operations: readonly Operation[]): Request[] {
  const byLast = new Map<number, Request>();
  for (const last of operations) {
    byLast.set(last.id, { first: byLast.get(last.repeats)?.first ?? last, last });
    byLast.delete(last.repeats);
  }
  return [...byLast.values()];
}

export function latencyMs({ first, last }: Request): number {
  return (last.endedAt - first.startedAt) / 1_000;
}

export function isServed({ last }: Request): boolean {
  return last.outcome === "ok";
}
