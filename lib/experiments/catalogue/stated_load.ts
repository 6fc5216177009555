/**
 * Restates the load of a catalogue experiment as a question file, which a user can open and change
 * in the workbench.
 */
import { ParameterError } from "../../config/parameters.ts";
import { endOf } from "../../faults/faults.ts";
import { parseScenario } from "../../simulation/scenario/scenario.ts";
import { formatCount } from "../../text/format.ts";
import { type Load, PUTS, RUN_OPERATIONS_MAX, scenarioOf } from "../engines/scenario_load.ts";
import type { Experiment, StatedQuestion } from "../experiment.ts";
import { readDefinition } from "../questions/definition.ts";
import { leanFields, STATED_RUNS } from "../questions/from_scenario.ts";
import { SEED_DEFAULT } from "../questions/plan_file.ts";
import { loadOf } from "../questions/run_cost.ts";

/**
 * The fewest operations of each client in one run. A shorter run would mostly measure its own
 * start.
 */
const CLIENT_OPERATIONS_MIN = 100;
/**
 * A run should last at least this many times as long as one outage. Overlapping outages need that
 * long to build up to a steady state.
 */
const OUTAGE_LENGTHS_MIN = 20;

interface Statement {
  readonly load: Load;
  readonly vary: Readonly<Record<string, readonly unknown[]>>;
  readonly plots: readonly object[];
  /** A sentence for the user on how else the question differs from the experiment. */
  readonly note?: string;
}

/**
 * Returns the question file for an experiment's load. The experiment's operations are divided among
 * the question's runs, so both take about equally long.
 */
export function statedLoad(
  { name, question }: Experiment,
  seed: string,
  { load, vary, plots, note = "" }: Statement,
): StatedQuestion {
  const { operations: total } = load.workload;
  const runs = Math.max(STATED_RUNS, Math.ceil(total / RUN_OPERATIONS_MAX));
  const least = Math.min(total, leastOperations(load));
  const operations = Math.max(least, Math.ceil(total / runs));
  const size = `${runs} runs of ${formatCount(operations)} requests`;
  // If the load has only puts, read repair is switched on. It then changes no request, and lets the
  // cluster heal after the load.
  const config = { readRepair: load.workload.acts === PUTS, ...load.config };
  const file = {
    question,
    reading: `This is the load of ${name}, in ${size} with other seeds. ${note}`.trim(),
    ...leanFields(scenarioOf({ ...load, config }, operations)),
    vary: Object.fromEntries(Object.entries(vary).map(([path, all]) => [path, [...new Set(all)]])),
    runs,
    plots,
  };
  try {
    readDefinition(file);
  } catch (error) {
    if (!(error instanceof ParameterError)) throw error;
    return { whyNot: `A question cannot state these parameters: its ${error.message}.` };
  }
  return { question: seed === SEED_DEFAULT ? file : { ...file, seed } };
}

function leastOperations(load: Load): number {
  const operations = CLIENT_OPERATIONS_MIN * Number(load.workload.clients);
  if (load.faults === undefined) return operations;
  const scenario = parseScenario(scenarioOf(load, operations));
  const outageMs = Math.max(0, ...scenario.faults.map((fault) => endOf(fault) - fault.atMs));
  const factor = Math.max(1, OUTAGE_LENGTHS_MIN * outageMs / loadOf(scenario).lastsMs);
  return Math.min(RUN_OPERATIONS_MAX, Math.ceil(factor * operations));
}
