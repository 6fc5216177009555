/**
 * `deno task simulate`: runs one simulated cluster deterministically, and prints its checks and its
 * trace hash. The same flags or the same file produce the same run, event for event, on any
 * machine.
 */
import "./refuse_old_runtime.ts";
import { Option } from "commander";
import { type ClusterConfig, clusterConfig, ConfigError } from "../lib/dynamo/types/config.ts";
import type { CurveOptions } from "../lib/readers/curve_csv.ts";
import { FAULT_KINDS } from "../lib/faults/fault_table.ts";
import { TraceMemory, TraceWriter } from "../lib/simulation/report/trace.ts";
import {
  exportTrace,
  TRACE_FORMATS,
  type TraceFormat,
} from "../lib/simulation/report/trace_export.ts";
import { Run, type RunResult } from "../lib/simulation/run.ts";
import { ScenarioError } from "../lib/config/fields.ts";
import {
  formatScenario,
  parseScenario,
  type Scenario,
} from "../lib/simulation/scenario/scenario.ts";
import { faultsFor } from "../lib/simulation/scenario/swarm.ts";
import { HistoryExport } from "../lib/simulation/workload/history_file.ts";
import { CLIENTS_MAX, OPERATIONS_MAX } from "../lib/simulation/workload/workload_plan.ts";
import { wholeNumberIn } from "../lib/whole_numbers.ts";
import { addCurveFlags } from "./curve_file.ts";
import { userCommand } from "./dynamo/user_command.ts";
import { kindsOf } from "./faults_flag.ts";
import {
  clusterFlags,
  EXIT_REFUSED,
  fail,
  flagged,
  initialConfigOptions,
  integer,
  latencySpec,
  readArguments,
  writeAll,
} from "./options.ts";
import { cannotWrite, openLines } from "./lines_file.ts";
import { showProgress } from "./progress.ts";
import { readScenarioFile, requireAlone, warnOfUnused } from "./scenario_flag.ts";
import { describeRun } from "./simulation_report.ts";
import type { Row } from "../lib/experiments/experiment.ts";
import { KINDS, MeasuredRun } from "../lib/experiments/figures/measured_run.ts";
import { figuresOf } from "../lib/experiments/figures/pool.ts";
import { TOO_FEW } from "../lib/experiments/report/estimates.ts";
import { loadWarnings } from "../lib/experiments/figures/run_warnings.ts";
import { NOT_TIMED } from "../lib/experiments/figures/timing.ts";

interface Flags extends CurveOptions {
  readonly ops: number;
  readonly seed?: string;
  readonly clients: number;
  readonly keys: number;
  readonly latency?: string;
  readonly faults?: string;
  readonly replay?: string;
  readonly save?: string;
  readonly trace?: string;
  readonly traceFormat: TraceFormat;
  readonly history?: string;
  readonly direct?: boolean;
  readonly json?: boolean;
}

/** The number of simulation steps between two updates of the progress line. */
const STEPS_AT_ONCE = 200_000;

async function readFlags(): Promise<{ readonly flags: Flags; readonly scenario: Scenario }> {
  const command = userCommand("simulate", "One deterministic run in virtual time, and its checks.");
  clusterFlags(command, "seed for everything random in the run, a whole number (default: 1)");
  const number = (flags: string, about: string, max: number, otherwise: number) =>
    new Option(flags, about).argParser(integer(1, max)).default(otherwise);
  command
    .addOption(number("--ops <count>", "operations of all clients together", OPERATIONS_MAX, 1_000))
    .addOption(
      number("--clients <count>", "clients, each with one operation at a time", CLIENTS_MAX, 16),
    )
    .addOption(number("--keys <count>", "keys that they share", 1_000_000, 64))
    .addOption(
      new Option(
        "--latency <spec>",
        "latency of messages: all=10, 'all=exp(1)', all=LNKD-DISK, 'W=…;A=…;R=…;S=…'",
      )
        .argParser(latencySpec),
    )
    .option(
      "--faults <list>",
      `faults to inject: none, all, or some of ${FAULT_KINDS.join(", ")}`,
      "none",
    )
    .option(
      "--replay <file>",
      "run the scenario in this file, which determines the whole run",
    )
    .option("--save <file>", "write the scenario to this file")
    .option("--trace <file>", "write every event to this file, one JSON object per line")
    .addOption(
      new Option(
        "--trace-format <format>",
        "of that file: lines of JSON; chrome, for Perfetto and chrome://tracing; shiviz",
      ).choices(TRACE_FORMATS).default("lines"),
    )
    .option("--history <file>", "write the clients' operations to this file (docs/history.md)")
    .option("--direct", "pass messages without copying them as JSON would: faster, same trace hash")
    .option("--json", "one JSON object on stdout");
  readArguments(addCurveFlags(command));
  const flags = command.opts<Flags>();
  if (flags.replay !== undefined) requireAlone(command, "replay", BESIDE_REPLAY);
  if (flags.replay === undefined) return { flags, scenario: readScenario(flags, command.opts()) };
  return { flags, scenario: await readScenarioFile("replay", flags.replay, flags) };
}

/** Flags that are allowed together with --replay, because they do not change the run. */
const BESIDE_REPLAY: readonly string[] = [
  "save",
  "trace",
  "traceFormat",
  "history",
  "direct",
  "json",
];

/** Builds the scenario from the flags. Exits with 2 if it is invalid. */
function readScenario(flags: Flags, all: Parameters<typeof initialConfigOptions>[0]): Scenario {
  try {
    return fromFlags(flags, all);
  } catch (error) {
    // The user gave flags, so the message names the flag instead of the field.
    if (error instanceof ConfigError) {
      fail(flagged(new ConfigError(error.message.replace(/^config\./, ""))), EXIT_REFUSED);
    }
    if (error instanceof ScenarioError) fail(error.message, EXIT_REFUSED);
    throw error;
  }
}

/**
 * The settings that turn on sloppy quorums and all background work, as in `cluster`. They apply to
 * a run from flags; a scenario file must turn on what it needs.
 */
const BACKGROUND: Partial<ClusterConfig> = (() => {
  const { sloppy, hintedHandoff, gossipIntervalMs, antiEntropyIntervalMs, reapIntervalMs } =
    clusterConfig();
  return { sloppy, hintedHandoff, gossipIntervalMs, antiEntropyIntervalMs, reapIntervalMs };
})();

function fromFlags(flags: Flags, all: Parameters<typeof initialConfigOptions>[0]): Scenario {
  const { nodes, weights, zones, config } = initialConfigOptions(all);
  const seed = seedOf(flags.seed ?? "1");
  const count = nodes ?? weights?.length ?? zones?.length ?? 5;
  requireOneEach("weights", weights, count);
  requireOneEach("zones", zones, count);
  const scenario = parseScenario({
    name: `simulate --seed ${seed}`,
    seed,
    nodes: weights === undefined && zones === undefined
      ? count
      : Array.from({ length: count }, (_, i) => ({
        id: `n${i + 1}`,
        ...(weights?.[i] === undefined ? {} : { weight: weights[i] }),
        ...(zones?.[i] === undefined ? {} : { zone: zones[i] }),
      })),
    config: { ...BACKGROUND, ...config },
    ...(flags.latency === undefined ? {} : { network: { latency: flags.latency } }),
    workload: { operations: flags.ops, clients: flags.clients, keys: flags.keys },
  });
  warnOfUnused(scenario, "network.latency");
  const kinds = kindsOf(flags.faults ?? "none");
  const faults = faultsFor(scenario, kinds);
  const missing = kinds.filter((kind) => !faults.some((fault) => fault.kind === kind));
  if (missing.length > 0 && flags.faults !== "all") {
    const what = `--faults names ${missing.join(", ")}, which this run does not have`;
    const why = "some faults need a spare node, gossip or W above 1";
    writeAll(Deno.stderr, `warning: ${what}: ${why}. Write them into a scenario for --replay\n`);
  }
  return faults.length === 0 ? scenario : parseScenario({ ...scenario, faults });
}

/** Exits with 2 if a list is given that does not have one entry for each node. */
function requireOneEach(flag: string, list: readonly unknown[] | undefined, nodes: number): void {
  if (list === undefined || list.length === nodes) return;
  fail(
    `--${flag} must name one for each of the ${nodes} nodes: ${list.length} are given`,
    EXIT_REFUSED,
  );
}

function seedOf(text: string): number {
  return wholeNumberIn(text, 0, Number.MAX_SAFE_INTEGER) ?? fail(
    `--seed must be a whole number from 0 to ${Number.MAX_SAFE_INTEGER}: it is '${text}'`,
    EXIT_REFUSED,
  );
}

/**
 * The limit on trace entries for the formats `chrome` and `shiviz`, which need the whole trace in
 * memory.
 */
const ENTRIES_MAX = 2_000_000;

/** Returns the tracer that writes the file of `--trace`, or null if that flag is absent. */
function traceFile(
  { trace, traceFormat }: Flags,
): { readonly tracer: TraceWriter; readonly close: () => void } | null {
  if (trace === undefined) return null;
  if (traceFormat === "lines") {
    const file = openLines("trace", trace);
    return { tracer: new TraceWriter((entry) => file.write(entry)), close: () => file.close() };
  }
  const tracer = new TraceMemory(ENTRIES_MAX);
  writeTo("trace", trace, "");
  return { tracer, close: () => writeTo("trace", trace, exportTrace(traceFormat, tracer.entries)) };
}

function run(
  scenario: Scenario,
  flags: Flags,
): { result: RunResult; realMs: number; figures: Row[] } {
  const trace = traceFile(flags);
  const tracer = trace === null ? {} : { tracer: trace.tracer };
  const history = flags.history === undefined ? null : openLines("history", flags.history);
  const begun = performance.now();
  const running = Run.start(scenario, { json: flags.direct !== true, ...tracer });
  if (history !== null) {
    running.driver.history.listener = new HistoryExport((entry) => history.write(entry));
  }
  const show = flags.json === true ? () => {} : showProgress;
  while (!running.advance(STEPS_AT_ONCE)) show(`${running.operationsBegun} operations`);
  show("");
  const result = running.result();
  trace?.close();
  history?.close();
  return { result, realMs: performance.now() - begun, figures: figuresOfRun(running) };
}

const PRINTED = ["operations", "throughput", "mean", "p50", "p99", "p999", TOO_FEW];

/**
 * Returns latency and throughput for each kind of operation in the run, and prints a warning if
 * these figures may mislead.
 */
function figuresOfRun({ scenario, driver: { history, healedAt: healedAtUs } }: Run): Row[] {
  const untimed = { convergence: NOT_TIMED.unasked, recovery: NOT_TIMED.unasked };
  const outcome = { scenario, history, healedAtUs, checks: [], work: [], ...untimed };
  const measured = new MeasuredRun(outcome, false);
  for (const warning of loadWarnings(outcome)) {
    writeAll(Deno.stderr, `warning: ${warning}\n`);
  }
  return KINDS.flatMap((operation) => {
    const all = figuresOf(measured.sample(operation));
    return all.operations === 0
      ? []
      : { operation, ...Object.fromEntries(PRINTED.map((name) => [name, all[name]])) };
  });
}

/**
 * Writes `text` to the file that a flag names. If that fails, exits with an error that names the
 * flag.
 */
function writeTo(flag: string, path: string, text: string): void {
  try {
    Deno.writeTextFileSync(path, text);
  } catch (error) {
    cannotWrite(flag, path, error);
  }
}

async function main(): Promise<void> {
  const { flags, scenario } = await readFlags();
  if (flags.save !== undefined) writeTo("save", flags.save, formatScenario(scenario));
  const { result, realMs, figures } = run(scenario, flags);
  const text = flags.json === true
    ? JSON.stringify({ ...result, figures, realMs: Math.round(realMs) })
    : describeRun(scenario, result, realMs, figures);
  writeAll(Deno.stdout, `${text}\n`);
  Deno.exit(result.ok ? 0 : 1);
}

if (import.meta.main) await main();
