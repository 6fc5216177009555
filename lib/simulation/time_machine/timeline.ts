/**
 * A *timeline* is a run that a viewer can move through in both directions, and can change.
 *
 * The run is executed once to its end, with a recorder, and snapshots are taken along the way. Any
 * instant is reached from the last snapshot before it by executing the events in between again, so
 * a timeline needs little memory. The only way to change something is to edit the scenario: the run
 * then continues from the last snapshot before the edit. So every run on screen is a scenario that
 * anybody can replay.
 */
import type { Scenario } from "../scenario/scenario.ts";
import { operationsOf, withScript } from "../scenario/script.ts";
import { Run, type RunResult } from "../run.ts";
import type { History, Operation } from "../workload/history.ts";
import { CLIENTS_MAX } from "../workload/workload_plan.ts";
import type { FaultHook } from "../world/fault_hook.ts";
import type { Frame } from "./frame.ts";
import { frameOf } from "./frame_maker.ts";
import { type Mark, marksOf } from "./marks.ts";
import { type RecordedUntil, Recorder } from "./recorder.ts";
import { RequestRecords } from "./request_records.ts";
import { ValueNames } from "./value_names.ts";
import type { Ring } from "../../dynamo/ring/ring.ts";
import { withOccurrences } from "../../faults/recurrence.ts";

interface Snapshot extends RecordedUntil {
  /**
   * The run at the time of the snapshot. It is only ever cloned, never continued. Null for the
   * start, because a new run costs less than a clone.
   */
  readonly run: Run | null;
  readonly bytes: number;
}

interface TimelineLimits {
  /** The number of events between two snapshots. It doubles whenever snapshots are dropped. */
  readonly snapshotEvery: number;
  /**
   * The approximate memory that all snapshots may take. Beyond it, every second snapshot is
   * dropped.
   */
  readonly snapshotBytesMax: number;
  /**
   * The most steps that a run may have. A longer run is stopped with an error, because its record
   * would not fit into memory.
   */
  readonly stepsMax: number;
}

export const TIMELINE_LIMITS: TimelineLimits = {
  snapshotEvery: 5_000,
  snapshotBytesMax: 256 * 2 ** 20,
  stepsMax: 2_000_000,
};

interface TimelineOptions {
  readonly limits?: TimelineLimits;
  /** Creates a hook that plants a deliberate bug in the nodes: see `mutants.ts`. */
  readonly createHook?: () => FaultHook;
}

export class TimelineError extends Error {
  override name = "TimelineError";
}

export class Timeline {
  private readonly limits: TimelineLimits;
  private snapshots: Snapshot[] = [];
  /**
   * Each ring of the run with the time at which it appeared, so that finding a key's owners needs
   * no replay.
   */
  private rings: { readonly at: number; readonly ring: Ring }[];
  private every: number;
  private sinceSnapshot = 0;
  private ended: { readonly result: RunResult; readonly marks: readonly Mark[] } | null = null;
  private named: { readonly size: number; readonly valueNames: ValueNames } | null = null;
  private records: RequestRecords | null = null;
  /**
   * A copy of the run at the instant that was viewed last. It is kept because the next instant is
   * often shortly after.
   */
  private cursor: Run | null = null;

  private constructor(
    private readonly options: TimelineOptions,
    readonly scenario: Scenario,
    /** The run that is being executed and recorded. Once it is done, it holds the end state. */
    private readonly run: Run,
    readonly recorder: Recorder,
  ) {
    this.limits = options.limits ?? TIMELINE_LIMITS;
    this.every = this.limits.snapshotEvery;
    this.rings = [{ at: -Infinity, ring: run.simulation.ring }];
    run.simulation.tracer = recorder;
  }

  static start(scenario: Scenario, options: TimelineOptions = {}): Timeline {
    const recorder = Recorder.empty();
    const run = Run.start(scenario, { json: false, tracer: recorder, ...hookOf(options) });
    const timeline = new Timeline(options, scenario, run, recorder);
    timeline.takeSnapshot();
    return timeline;
  }

  /** Executes at most `events` more events. Returns true if the run is done. */
  advance(events: number): boolean {
    const { run, recorder, limits } = this;
    for (let left = events; left > 0 && !run.isDone; left--) {
      // A snapshot is taken only between two instants, so that an edit can still come first in the
      // next instant.
      const isBetween = (run.simulation.nextAt ?? Infinity) > run.simulation.now;
      if (this.sinceSnapshot >= this.every && isBetween) this.takeSnapshot();
      run.step();
      const { now, ring } = run.simulation;
      if (ring !== this.rings.at(-1)?.ring) this.rings.push({ at: now, ring });
      this.sinceSnapshot++;
      if (recorder.steps.length > limits.stepsMax) {
        throw new TimelineError(
          `Cannot show a run of more than ${limits.stepsMax} events: make the scenario shorter`,
        );
      }
    }
    if (run.isDone && this.ended === null) {
      const result = run.result();
      const { valueNames } = this;
      const marks = marksOf(recorder, run.evidence(), valueNames, run.driver.healedAt);
      this.ended = { result, marks };
    }
    return run.isDone;
  }

  /** The options that give a new run the same deliberate bug as this one, if it has any. */
  get hook(): { readonly hook?: FaultHook } {
    return hookOf(this.options);
  }

  /** The time of the run's end, or of its latest event if it is not done, in virtual µs. */
  get endAt(): number {
    return this.run.simulation.now;
  }

  /**
   * The time at which all faults ended and healing began; null if the run has not come that far.
   */
  get healedAt(): number | null {
    return this.run.driver.phase === "safety" ? null : this.run.driver.healedAt;
  }

  /** The checkers' result for the run; null until the run is done. */
  get result(): RunResult | null {
    return this.ended?.result ?? null;
  }

  get marks(): readonly Mark[] {
    return this.ended?.marks ?? [];
  }

  /** The readable names of the values that have been written so far. */
  get valueNames(): ValueNames {
    const { history } = this.run.driver;
    if (this.named?.size !== history.size) {
      this.named = { size: history.size, valueNames: new ValueNames(history) };
    }
    return this.named.valueNames;
  }

  get history(): History {
    return this.run.driver.history;
  }

  /** The operations of the clients so far. */
  get operations(): readonly Operation[] {
    return this.run.driver.history.operations;
  }

  /**
   * For each operation of the finished run, the record of which replicas were asked and how they
   * answered.
   */
  get requests(): RequestRecords {
    return this.records ??= new RequestRecords(this.recorder, this.finished.driver);
  }

  /** The finished run, with its history. Throws if the run is not done. */
  get finished(): Run {
    if (!this.run.isDone) throw new Error("The run is not done");
    return this.run;
  }

  // Viewing ---------------------------------------------------------------------------------------

  /**
   * Returns the cluster's state after all events up to and including `at` (virtual µs). `key` is
   * the key that the viewer has chosen, if any.
   */
  frameAt(at: number, key: string | null = null): Frame {
    return frameOf(this.runAt(at), at, this.valueNames, key);
  }

  ringAt(at: number): Ring {
    return this.rings.findLast((each) => each.at <= at)?.ring as Ring;
  }

  /**
   * Returns a ring of the run with these range boundaries; undefined if only some nodes ever had
   * such a ring.
   */
  ringWith(grid: string): Ring | undefined {
    return this.rings.find(({ ring }) => ring.grid === grid)?.ring;
  }

  /**
   * Returns the ring as this node knows it at the time `at`. Other nodes may not know that ring
   * yet. If the node is down, returns the simulation's ring.
   */
  ringOf(node: string, at: number): Ring {
    const { machines, ring } = this.runAt(at).simulation;
    return machines.find(({ id }) => id === node)?.replica?.ring ?? ring;
  }

  private runAt(at: number): Run {
    const snapshot = this.snapshotBefore(at + 1);
    const { cursor } = this;
    const isNear = cursor !== null && cursor.simulation.now <= at &&
      cursor.simulation.now >= snapshot.at;
    const run = isNear ? cursor : this.continued(snapshot);
    while (!run.isDone && (run.simulation.nextAt ?? Infinity) <= at) run.step();
    this.cursor = run;
    return run;
  }

  /**
   * Returns a copy of a snapshot's run that continues with this timeline's scenario. The snapshot
   * may come from the timeline that this one was edited from.
   */
  private continued({ run }: Snapshot): Run {
    if (run === null) return Run.start(this.scenario, { json: false, ...this.hook });
    return run.scenario === this.scenario ? run.clone() : run.continuedWith(this.scenario);
  }

  /** Returns the last snapshot that was taken before the time `at`. */
  private snapshotBefore(at: number): Snapshot {
    return this.snapshots.findLast((snapshot) => snapshot.at < at) ?? this.snapshots[0] as Snapshot;
  }

  private takeSnapshot(): void {
    const { run, recorder } = this;
    this.sinceSnapshot = 0;
    const bytes = approximateBytes(run);
    const isStart = run.simulation.steps === 0;
    const at = isStart ? -1 : run.simulation.now;
    this.snapshots.push({ at, run: isStart ? null : run.clone(), bytes, ...recorder.extent });
    const total = this.snapshots.reduce((sum, snapshot) => sum + snapshot.bytes, 0);
    if (total <= this.limits.snapshotBytesMax || this.snapshots.length < 4) return;
    this.snapshots = this.snapshots.filter((_, i) => i % 2 === 0);
    this.every *= 2;
  }

  // Changing --------------------------------------------------------------------------------------

  /**
   * Returns the timeline of an edited scenario, not yet executed to its end. The part of the run
   * before the first difference is reused from this timeline.
   */
  edited(scenario: Scenario): Timeline {
    const at = differAt(this.scenario, scenario);
    const snapshot = this.snapshotBefore(at);
    if (at === -Infinity || snapshot.run === null) return Timeline.start(scenario, this.options);
    const recorder = this.recorder.until(snapshot);
    const run = snapshot.run.continuedWith(scenario);
    const timeline = new Timeline(this.options, scenario, run, recorder);
    timeline.snapshots = this.snapshots.filter((each) => each.at <= snapshot.at);
    timeline.rings = this.rings.filter((each) => each.at <= snapshot.at);
    timeline.every = this.every;
    return timeline;
  }
}

function hookOf({ createHook }: TimelineOptions): { readonly hook?: FaultHook } {
  return createHook === undefined ? {} : { hook: createHook() };
}

/**
 * Returns the time at which two scenarios begin to differ, in virtual µs. Returns -Infinity if they
 * differ in more than faults and listed operations, and Infinity if they do not differ.
 */
export function differAt(one: Scenario, other: Scenario): number {
  if (JSON.stringify(settingsOf(one)) !== JSON.stringify(settingsOf(other))) return -Infinity;
  return Math.min(
    firstDifference(one.faults, other.faults, (fault) => {
      const atMs = "agoMs" in fault ? fault.atMs - fault.agoMs : fault.atMs;
      return Math.round(atMs * 1_000);
    }),
    firstDifference(operationsOf(one), operationsOf(other), ({ atUs }) => atUs),
  );
}

function settingsOf(scenario: Scenario): unknown {
  const { workload } = scenario;
  return {
    ...scenario,
    faults: [],
    workload: workload.kind === "script" ? { ...workload, operations: [] } : workload,
  };
}

/**
 * Sorts both lists by time, and returns the time of the first item that differs between them, or
 * infinity.
 */
function firstDifference<T>(
  one: readonly T[],
  other: readonly T[],
  timeOf: (item: T) => number,
): number {
  const byTime = (x: T, y: T): number => timeOf(x) - timeOf(y);
  const a = one.toSorted(byTime);
  const b = other.toSorted(byTime);
  for (let i = 0; i < Math.max(a.length, b.length); i++) {
    if (JSON.stringify(a[i]) === JSON.stringify(b[i])) continue;
    return Math.min(...[a[i], b[i]].map((item) => item === undefined ? Infinity : timeOf(item)));
  }
  return Infinity;
}

/**
 * Returns the scenario in the form that a timeline can edit. Its operations are listed, and its
 * phases have fixed times, so that one more request or fault does not move them.
 */
export function editable(scenario: Scenario): Scenario {
  if (scenario.workload.kind === "script" && !scenario.endWhenIdle) {
    return withOccurrences(scenario, scenario.durationMs);
  }
  const run = Run.start(scenario, { json: false });
  while (run.driver.phase === "safety" && !run.isDone) run.advance(1);
  const scripted = withScript(run.scenarioSoFar, run.driver.history.operations);
  const { workload } = scripted;
  return {
    ...scripted,
    // One client is added for the requests that the viewer sends by hand.
    workload: { ...workload, clients: Math.min(CLIENTS_MAX, workload.clients + 1) },
    durationMs: Math.ceil(run.driver.healedAt / 1_000),
    endWhenIdle: false,
  };
}

/**
 * Rough sizes for estimating a snapshot's memory. They are fitted to two measurements: 1.8 MB with
 * 5 nodes and 200 keys, and 5.9 MB with 100 nodes.
 */
const BYTES_A_NODE = 55_000;
const BYTES_A_RECORD = 2_500;
const BYTES_AN_OPERATION = 100;

function approximateBytes({ simulation, driver }: Run): number {
  const records = simulation.machines.reduce((sum, { disk }) => sum + disk.size, 0);
  return simulation.machines.length * BYTES_A_NODE + records * BYTES_A_RECORD +
    driver.history.size * BYTES_AN_OPERATION;
}
