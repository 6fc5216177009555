/**
 * Explains a failing seed. Writes the scenario, a shrunk scenario that fails in the same way, and
 * space-time diagrams of the shrunk run as text and as SVG.
 */
import { join } from "node:path";
import { endOf } from "../../lib/faults/faults.ts";
import { diagramOf, renderText } from "../../lib/simulation/report/diagram.ts";
import { renderSvg } from "../../lib/simulation/report/diagram_svg.ts";
import { TraceMemory } from "../../lib/simulation/report/trace.ts";
import { type RunOptions, runScenario } from "../../lib/simulation/run.ts";
import { formatScenario, type Scenario } from "../../lib/simulation/scenario/scenario.ts";
import { shrink } from "../../lib/simulation/scenario/shrink.ts";
import { commandLine } from "../../lib/text/command.ts";
import { plural } from "../../lib/text/format.ts";

interface ExplainOptions {
  readonly checker: string;
  /** The directory in which a folder for the scenario is created. */
  readonly out: string;
  /** The scenario's name in messages and in the name of its folder. Default: "seed N". */
  readonly name?: string;
  readonly triesMax: number;
  /**
   * Returns the options for each run of the scenario. Tests and exercises use it to replace a part
   * of the store.
   */
  readonly run?: () => RunOptions;
}

interface Explanation {
  /** The report to print: what failed, how to replay it, and the diagram. */
  readonly text: string;
  readonly scenario: Scenario;
  readonly files: {
    readonly scenario: string;
    readonly shrunk: string;
    readonly text: string;
    readonly svg: string;
  };
}

const TRACE_ENTRIES_MAX = 20_000;
/** The diagram of a run with more operations shows only its beginning, and is not printed. */
const PRINTED_OPERATIONS_MAX = 500;
/**
 * The diagram of a scripted run ends this long after the last operation has begun or the last fault
 * has ended. From then on, a run only waits and checks.
 */
const TAIL_US = 50_000;

/**
 * Shrinks and draws a failing scenario, and writes the files. Throws if the scenario does not fail
 * the check.
 */
export function explain(original: Scenario, options: ExplainOptions): Explanation {
  const { checker, triesMax, run = () => ({}), name = `seed ${original.seed}` } = options;
  const { scenario, result, tries } = shrink(original, { checker, triesMax, run });
  const violation = result.violations.find((each) => each.checker === checker);
  const tracer = new TraceMemory(TRACE_ENTRIES_MAX);
  runScenario(scenario, { ...run(), tracer });
  const title = `${name}, shrunk: ${checker}: ${violation?.message}`;
  const nodes = nodesOf(scenario);
  const diagram = diagramOf(title, nodes, tracer.entries, lastActivityUs(scenario) + TAIL_US);
  const folder = join(options.out, name.replaceAll(" ", "-"));
  Deno.mkdirSync(folder, { recursive: true });
  const write = (name: string, text: string) => {
    const path = join(folder, name);
    Deno.writeTextFileSync(path, text);
    return path;
  };
  const files = {
    scenario: write("scenario.json", formatScenario(original)),
    shrunk: write("shrunk.json", formatScenario(scenario)),
    text: write("diagram.txt", renderText(diagram)),
    svg: write("diagram.svg", renderSvg(diagram)),
  };
  const { workload, faults, order } = scenario;
  const { ok, failed, indeterminate } = result.operations;
  const operations = workload.kind === "script"
    ? workload.operations.length
    : ok + failed + indeterminate;
  const text = [
    `${name} fails ${checker}:`,
    `  ${violation?.message}`,
    `  replay: ${commandLine("simulate")} --replay ${files.scenario}`,
    `  shrunk in ${tries} runs to ${plural(nodes.length, "node")}, ` +
    `${plural(operations, "operation")} and ${plural(faults.length, "fault")}` +
    `${order === undefined ? "" : `, with ${plural(order.length, "deviation")}`}:`,
    `          ${commandLine("simulate")} --replay ${files.shrunk}`,
    `  drawn:  ${files.svg}`,
    `  watch:  open ${files.shrunk} in the time machine ` +
    `(${commandLine("start")}, page /simulate, tab Run)`,
    "  The drawing leaves out background messages, and what follows the last request or fault.",
    ...operations <= PRINTED_OPERATIONS_MAX ? ["", renderText(diagram)] : [],
  ].join("\n");
  return { text, scenario, files };
}

/** Returns the ids of the nodes to draw: the founding nodes, and the spares that a fault names. */
function nodesOf({ nodes, spares, faults, order = [] }: Scenario): string[] {
  const orderedFaults = order.flatMap((each) => "fault" in each ? each.fault : []);
  const named = [...faults, ...orderedFaults].flatMap((fault) => {
    if ("by" in fault) return fault.by;
    return "node" in fault ? fault.node : [];
  });
  return [...nodes, ...spares.filter(({ id }) => named.includes(id))].map(({ id }) => id);
}

/**
 * Returns the virtual time, in microseconds, by which all operations have begun and all faults have
 * ended. Infinity for a generated workload, whose times are not known in advance.
 */
function lastActivityUs({ workload, faults, durationMs }: Scenario): number {
  if (workload.kind !== "script") return Infinity;
  return Math.max(
    0,
    ...workload.operations.map((operation) => operation.atUs),
    // The end of a fault counts too, as it can cause the failure: it may release a held message, or
    // bring an old disk back.
    ...faults.map((fault) => Math.min(endOf(fault), durationMs) * 1_000),
  );
}
