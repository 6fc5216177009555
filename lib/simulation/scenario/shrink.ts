/**
 * Reduces a failing scenario until a person can understand it: delta debugging (Zeller and Hildebrandt,
 * 2002) over faults, operations, clients, keys and nodes, then simpler values. The number of runs is
 * limited.
 *
 * The run's operations are converted to a script, so that omitting one does not change the times
 * of the others.
 */
import { mayDestroy } from "../../faults/fault_traits.ts";
import type { Fault } from "../../faults/faults.ts";
import { withScript } from "./script.ts";
import { Run, type RunOptions, type RunResult } from "../run.ts";
import type { ScriptedOperation } from "../workload/workload_plan.ts";
import { parseScenario, type Scenario } from "./scenario.ts";

interface ShrinkOptions {
  /** The checker that must still report a violation. */
  readonly checker: string;
  /** The most runs that the shrinker may try. */
  readonly triesMax: number;
  /** Returns the options for one run. It is called anew for each run. */
  readonly run?: () => RunOptions;
  readonly onProgress?: (tries: number, smallest: Scenario) => void;
}

interface Shrunk {
  readonly scenario: Scenario;
  readonly result: RunResult;
  readonly tries: number;
}

/** The most steps that one run may take. A candidate scenario that needs more is rejected. */
const STEPS_MAX = 2_000_000;
/**
 * The search ends once its runs have taken this many steps together, about a minute of CPU time.
 * Only long runs reach this limit before the limit on tries.
 */
const TOTAL_STEPS_MAX = 12_000_000;
/** A workload with more operations is not converted to a script, which nobody could read. */
const SCRIPTED_MAX = 20_000;

/**
 * Returns the smallest scenario found that fails the same checker. Throws if the given scenario
 * does not fail that checker.
 */
export function shrink(scenario: Scenario, options: ShrinkOptions): Shrunk {
  const search = new Search(options);
  if (!search.accepts(scenario)) {
    throw new Error(
      `Cannot shrink '${scenario.name}': checker ${options.checker} finds no violation in it`,
    );
  }
  if (!scenario.endWhenIdle && scenario.workload.kind === "mix") {
    // A load that never stops has many operations. A shorter run makes all later tries cheaper.
    shrinkFaults(search);
    shrinkDuration(search);
  }
  search.tryOut(scripted(search.best, options));
  let before: string;
  do {
    before = JSON.stringify(search.best);
    shrinkFaults(search);
    shrinkOrder(search);
    shrinkKnobs(search);
    shrinkOperations(search);
    shrinkNodes(search);
    simplify(search);
  } while (JSON.stringify(search.best) !== before && !search.isOver);
  return { scenario: search.best, result: search.result, tries: search.tries };
}

/** Keeps the smallest failing scenario so far, and counts the runs. */
class Search {
  tries = 0;
  private steps = 0;
  private found: { scenario: Scenario; result: RunResult } | null = null;

  constructor(private readonly options: ShrinkOptions) {}

  get best(): Scenario {
    return (this.found as { scenario: Scenario }).scenario;
  }

  get result(): RunResult {
    return (this.found as { result: RunResult }).result;
  }

  get isOver(): boolean {
    return this.tries >= this.options.triesMax || this.steps >= TOTAL_STEPS_MAX;
  }

  /**
   * Runs the scenario, and returns true if it fails the checker. It then becomes the best scenario
   * so far.
   */
  accepts(scenario: Scenario): boolean {
    if (this.isOver) return false;
    // A restore of only some nodes never ends, which fails many checkers for a reason of its own.
    const isSplit = this.found !== null && hasPartialRestore(scenario) &&
      !hasPartialRestore(this.best);
    if (isSplit) return false;
    this.tries++;
    const result = resultOf(scenario, this.options);
    this.steps += result?.events ?? STEPS_MAX;
    const fails = result?.violations.some((each) => each.checker === this.options.checker) ?? false;
    if (result !== null && fails) this.found = { scenario, result };
    this.options.onProgress?.(this.tries, this.best);
    return fails;
  }

  /**
   * Does the same as {@link accepts}, but parses the input first, and returns false if it is not a
   * valid scenario.
   */
  tryOut(input: unknown): boolean {
    try {
      return this.accepts(parseScenario(input));
    } catch {
      return false;
    }
  }
}

/** True if some founder keeps its disk at the first restore with some name. */
function hasPartialRestore({ faults, nodes }: Scenario): boolean {
  const named = faults.filter((each) => each.kind === "restore")
    .filter(({ name }) => name !== undefined);
  return [...Map.groupBy(named, ({ name }) => name).values()].some((restores) => {
    const atMs = Math.min(...restores.map((each) => each.atMs));
    const hit = faults.filter((each) => each.atMs === atMs && mayDestroy(each));
    return nodes.some(({ id }) => !hit.some((each) => "node" in each && each.node === id));
  });
}

function resultOf(scenario: Scenario, options: ShrinkOptions): RunResult | null {
  const run = Run.start(scenario, options.run?.() ?? {});
  return run.advance(STEPS_MAX) ? run.result() : null;
}

/** Runs the scenario, and returns it with the operations of that run as a script. */
function scripted(scenario: Scenario, options: ShrinkOptions): Scenario {
  if (scenario.workload.kind === "script") return scenario;
  const run = Run.start(scenario, options.run?.() ?? {});
  run.advance(STEPS_MAX);
  const { operations } = run.driver.history;
  return operations.length > SCRIPTED_MAX ? scenario : withScript(scenario, operations);
}

function shrinkFaults(search: Search): void {
  ddmin(
    search,
    () => search.best.faults,
    (faults: readonly Fault[]) => ({ ...search.best, faults }),
  );
}

/** Shortens the run by a half, a quarter and so on, as long as it still fails. */
function shrinkDuration(search: Search): void {
  for (let parts = 2; parts <= 8 && !search.isOver;) {
    const durationMs = Math.floor(search.best.durationMs * (1 - 1 / parts));
    if (durationMs === 0 || !search.tryOut({ ...search.best, durationMs })) parts *= 2;
  }
}

/** Removes deviations from an ordered run. The run stays ordered even if none is left. */
function shrinkOrder(search: Search): void {
  if (search.best.order === undefined) return;
  ddmin(search, () => search.best.order ?? [], (order) => ({ ...search.best, order }));
}

function shrinkKnobs(search: Search): void {
  const knobEntries = (): [string, number][] => Object.entries(search.best.knobs ?? {});
  ddmin(search, knobEntries, (some) => ({ ...search.best, knobs: Object.fromEntries(some) }));
}

function shrinkOperations(search: Search): void {
  const { workload } = search.best;
  if (workload.kind !== "script") return;
  const currentOperations = () => {
    const current = search.best.workload;
    return current.kind === "script" ? current.operations : [];
  };
  const withOperations = (operations: readonly ScriptedOperation[]) => ({
    ...search.best,
    workload: { ...search.best.workload, operations },
  });
  for (const field of ["client", "key", "node"] as const) {
    for (const value of new Set(currentOperations().map((each) => each[field]))) {
      search.tryOut(withOperations(currentOperations().filter((each) => each[field] !== value)));
    }
  }
  ddmin(search, currentOperations, withOperations);
}

/** Removes smaller and smaller parts of a list, as long as the rest still fails. */
function ddmin<T>(
  search: Search,
  now: () => readonly T[],
  using: (items: readonly T[]) => unknown,
): void {
  for (let size = Math.ceil(now().length / 2); size >= 1; size = Math.floor(size / 2)) {
    for (let from = 0; from < now().length && !search.isOver;) {
      const rest = now().toSpliced(from, size);
      if (!search.tryOut(using(rest))) from += size;
    }
  }
}

function shrinkNodes(search: Search): void {
  for (const { id } of search.best.nodes) {
    const { nodes, faults, workload } = search.best;
    if (nodes.length === 1 || workload.kind !== "script") return;
    search.tryOut({
      ...search.best,
      nodes: nodes.filter((node) => node.id !== id),
      faults: faults.flatMap((fault) => withoutNode(fault, id)),
      workload: {
        ...workload,
        operations: workload.operations.filter((operation) => operation.node !== id),
      },
    });
  }
}

/**
 * Returns the fault with this node taken out of it, or nothing if the fault would then have no
 * effect.
 */
function withoutNode(fault: Fault, id: string): Fault[] {
  if ("peer" in fault && fault.peer === id) return [];
  if ("node" in fault) return fault.node === id ? [] : [fault];
  if (fault.kind === "accept-loss") return [fault];
  const without = (names: readonly string[] | undefined) => names?.filter((name) => name !== id);
  if (fault.kind === "partition") {
    const groups = fault.groups.map((group) => without(group) ?? []).filter((g) => g.length > 0);
    return groups.length < 2 ? [] : [{ ...fault, groups }];
  }
  const from = without(fault.from);
  const to = without(fault.to);
  if (from?.length === 0 || to?.length === 0) return [];
  return [{
    ...fault,
    ...(from === undefined ? {} : { from }),
    ...(to === undefined ? {} : { to }),
  } as Fault];
}

/** Replaces values by simpler ones, as long as the scenario still fails. */
function simplify(search: Search): void {
  const tries: ((scenario: Scenario) => unknown)[] = [
    (s) => ({ ...s, nodes: s.nodes.map(({ id }) => ({ id, weight: 1 })) }),
    ({ capacity: _capacity, ...s }) => s,
    ({ stored: _stored, ...s }) => s,
    ({ nodeConfig: _nodeConfig, ...s }) => s,
    (s) => ({ ...s, network: { latency: "1", clients: "0" } }),
    (s) => ({ ...s, disk: { load: "0.05", store: "0.2" } }),
    (s) => ({ ...s, config: { ...s.config, coordinator: "first" } }),
    (s) => ({ ...s, config: { ...s.config, partitioning: "equal-partitions" } }),
    (s) => ({ ...s, config: { ...s.config, pr: 0, pw: 0 } }),
    (s) => ({ ...s, workload: withPlainOptions(s.workload) }),
    ...search.best.faults.map((_, i) => (s: Scenario) => ({
      ...s,
      faults: s.faults.with(i, halved(s.faults[i] as Fault)),
    })),
  ];
  for (const attempt of tries) {
    if (!search.isOver) search.tryOut(attempt(search.best));
  }
}

function withPlainOptions(workload: Scenario["workload"]): unknown {
  if (workload.kind !== "script") return workload;
  return { ...workload, operations: workload.operations.map((each) => ({ ...each, options: {} })) };
}

function halved(fault: Fault): Fault {
  if ("forMs" in fault) return { ...fault, forMs: Math.floor(fault.forMs / 2) };
  return "downMs" in fault ? { ...fault, downMs: Math.floor(fault.downMs / 2) } : fault;
}
