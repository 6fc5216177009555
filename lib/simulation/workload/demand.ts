/**
 * Decides which operations the clients of a mixed workload send, and when. They are drawn at
 * random, or taken from a trace.
 */
import { copyFields } from "../../copy_fields.ts";
import { US_PER_MS, usOf } from "../../faults/link_rules.ts";
import { distributionOf } from "../../random/distribution.ts";
import { type KeyChooser, keyChooser } from "../../random/keys.ts";
import { type Distribution, parseDistribution } from "../../random/latency.ts";
import { type LoadCurve, parseCurve } from "../../random/load_curve.ts";
import type { SeededRandom } from "../../random/seeded.ts";
import { INSERT_ROOM, YcsbKeys } from "../../random/ycsb_keys.ts";
import { columnsOf, operationsIn, type TraceColumns } from "./trace.ts";
import { type Act, ACTS, ACTS_WITH_VALUE, type MixedWorkload } from "./workload_plan.ts";

export class Demand {
  private readonly think: Distribution;
  private readonly curve: LoadCurve | undefined;
  private chooser: KeyChooser | undefined;
  /**
   * Caches the name of each key, because a map finds a key faster if it is always the same string
   * object.
   */
  private readonly keyNames: string[] = [];
  private readonly rows: TraceColumns | undefined;
  /**
   * The number of trace rows for which a client's wake-up has been scheduled. `rowsSent` counts the
   * rows that were sent or skipped.
   */
  private rowsAwaited = 0;
  private rowsSent = 0;
  private beganUs = 0;
  /** The time from which no operation begins. It is finite once a load with `forMs` has begun. */
  endUs = Infinity;

  constructor(readonly workload: MixedWorkload) {
    const { think, rate, clients, curve, trace } = workload;
    const perMs = rate && rate / 1_000 / clients / operationsPerAct(workload);
    this.think = perMs ? distributionOf({ kind: "exp", rate: perMs }) : parseDistribution(think);
    this.curve = curve === undefined ? undefined : parseCurve(curve);
    this.chooser = chooserOf(workload);
    this.rows = trace && columnsOf(trace);
  }

  clone(): Demand {
    const copy = copyFields<Demand>(this, new Demand(this.workload), [
      "chooser",
      "rows",
      "keyNames",
    ]);
    if (this.chooser instanceof YcsbKeys) copy.chooser = this.chooser.clone();
    while ((copy.chooser?.count ?? 0) < (this.chooser?.count ?? 0)) copy.chooser?.insert();
    return copy;
  }

  get isExhausted(): boolean {
    return this.rowsSent === this.rows?.acts.length;
  }

  keysToPreload(): string[] {
    const { preload, keys } = this.workload;
    if (!preload) return [];
    if (this.rows !== undefined) return [...this.rows.distinctKeys];
    return Array.from({ length: keys }, (_, number) => `k${number}`);
  }

  /**
   * Sets the time at which the load begins, and returns it. That is now, or the workload's
   * `startMs` if it is later.
   */
  begin(nowUs: number): number {
    const { startMs = 0, warmUpMs = 0, forMs = Infinity } = this.workload;
    this.beganUs = Math.max(nowUs, usOf(startMs));
    this.endUs = this.beganUs + usOf(warmUpMs) + usOf(forMs);
    return this.beganUs;
  }

  next(random: SeededRandom): { readonly act: Act; readonly key: string } {
    if (this.rows !== undefined) {
      const row = this.rowsSent++;
      return { act: this.rows.acts[row] as Act, key: this.rows.keys[row] as string };
    }
    const { chooser, workload: { acts, keys, inserts = 0 } } = this;
    const act = drawAct(random, acts);
    if (chooser === undefined) {
      const number = random.uint32() % keys;
      this.keyNames[number] ??= `k${number}`;
      return { act, key: this.keyNames[number] };
    }
    const isInsert = inserts > 0 && act.startsWith("put") && random.float() < inserts;
    return { act, key: isInsert ? chooser.insert() : chooser.next(random) };
  }

  /**
   * Notes that a client's turn has passed without an operation. A trace row that was due at this
   * time is left out.
   */
  skip(): void {
    if (this.rowsSent < this.rowsAwaited && !this.isExhausted) this.rowsSent++;
  }

  ended(key: string): void {
    if (this.chooser instanceof YcsbKeys) this.chooser.ended(key);
  }

  /**
   * Returns the time until a client's next operation, in µs. If a trace supplies the times and has
   * no row left, it is infinite.
   */
  pauseUs(random: SeededRandom, nowUs: number): number {
    const { curve, rows, workload: { rate, curveMs = 0 } } = this;
    const sinceUs = nowUs - this.beganUs;
    if (rows !== undefined && rate === undefined) {
      return (rows.timesUs[this.rowsAwaited++] ?? Infinity) - sinceUs;
    }
    const us = this.think.sample(random) * US_PER_MS;
    if (curve === undefined) return Math.round(us);
    // The pause is measured as area under the load curve, so that a rise in load also shortens the
    // pauses that are already running.
    const spanUs = curveMs * US_PER_MS;
    const endUs = spanUs * curve.positionOf(curve.areaTo(sinceUs / spanUs) + us / spanUs);
    return Math.max(0, Math.round(endUs - sinceUs));
  }
}

function chooserOf(workload: MixedWorkload): KeyChooser | undefined {
  const { pattern, keys, operations, acts, inserts = 0, insertRoom = INSERT_ROOM } = workload;
  if (pattern === undefined) return undefined;
  const options = { ...workload, prefix: "k" };
  // YCSB has no pattern like the plain `zipfian`, so that pattern ignores `coreWorkload`.
  if (!workload.coreWorkload || pattern === "zipfian") return keyChooser(pattern, keys, options);
  const putShare = weightOf(["put", "put-with-context"], acts) / weightOf(ACTS, acts);
  const expected = operations / operationsPerAct(workload) * putShare * inserts;
  return new YcsbKeys(pattern, keys, { ...options, newKeys: Math.round(insertRoom * expected) });
}

/**
 * Returns the mean number of operations that one act causes. An update adds its put, and a
 * read-back adds a get; a rate counts them all.
 */
export function operationsPerAct({ acts, trace, readBack = 0 }: MixedWorkload): number {
  if (trace !== undefined) {
    const rows = columnsOf(trace).acts;
    const puts = rows.filter((act) => ACTS_WITH_VALUE.includes(act)).length;
    return (operationsIn(trace) + readBack * puts) / rows.length;
  }
  const puts = weightOf(ACTS.filter((act) => ACTS_WITH_VALUE.includes(act)), acts);
  return 1 + (acts.update + readBack * puts) / weightOf(ACTS, acts);
}

function weightOf(acts: readonly Act[], weights: MixedWorkload["acts"]): number {
  return acts.reduce((sum, act) => sum + weights[act], 0);
}

function drawAct(random: SeededRandom, weights: MixedWorkload["acts"]): Act {
  let left = random.float() * weightOf(ACTS, weights);
  for (const act of ACTS) {
    left -= weights[act];
    if (left < 0) return act;
  }
  return "get";
}
