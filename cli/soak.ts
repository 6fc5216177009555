/**
 * `deno task soak`: tests whether a cluster of real processes keeps acknowledged writes while its
 * nodes are killed, paused and cut off from each other. It also rehearses operators' procedures on
 * nodes that are started without the launcher, and checks each one. Each such fault or procedure is
 * called an *act*, as in `--acts`. Exits with 1 if a check fails, as when a write was lost or the
 * cluster did not converge.
 *
 * With `--scenario`, the faults are not random but come from a file, which `simulate --replay` can
 * also run in virtual time.
 */
import "./refuse_old_runtime.ts";
import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { InvalidArgumentError, Option } from "commander";
import { ClusterError } from "../cluster/client/cluster_error.ts";
import { ConfigError } from "../lib/dynamo/types/config.ts";
import type { Scenario } from "../lib/simulation/scenario/scenario.ts";
import {
  type HistoryEntry,
  HistoryExport,
  HistoryWriter,
} from "../lib/simulation/workload/history_file.ts";
import { LaunchError } from "../cluster/launcher/launcher.ts";
import { commandLine } from "../lib/text/command.ts";
import { formatSeconds } from "../lib/text/format.ts";
import { suggestion } from "../lib/text/suggestion.ts";
import { operatingSystem } from "../nodes/system/operating_system.ts";
import { addCurveFlags } from "./curve_file.ts";
import { userCommand } from "./dynamo/user_command.ts";
import { onInterrupt } from "./interrupts.ts";
import {
  clusterFlags,
  EXIT_REFUSED,
  fail,
  flagged,
  initialConfigOptions,
  integer,
  items,
  log,
  print,
  readArguments,
} from "./options.ts";
import { openLines } from "./lines_file.ts";
import { readScenarioFile, requireAlone } from "./scenario_flag.ts";
import {
  ABOUT_ACTS,
  type Act,
  ACT_NAMES,
  ACTS,
  ACTS_DEFAULT,
  FURTHER_ACTS,
  isOperatorAct,
  whyRefused,
} from "../cluster/soak/acts.ts";
import { describe, describeFailedAct } from "./soak/report.ts";
import { runSoak, type SoakOptions } from "../cluster/soak/run.ts";
import { describeFaultMoment, describeLiveRun, runScenarioFile } from "./soak/scenario.ts";

interface Options {
  readonly json: boolean;
  readonly scenario: Scenario | null;
  readonly skipUnsupported: boolean;
  readonly soak: SoakOptions;
  /** The path of `--history`, to which the clients' operations are written. */
  readonly history: string | undefined;
}

const BESIDE_SCENARIO: readonly string[] = ["skipUnsupported", "history", "json"];

async function readOptions(): Promise<Options> {
  const count = (flags: string, description: string, max: number, preset: number) =>
    new Option(flags, description).argParser(integer(1, max)).default(preset);
  const command = clusterFlags(
    userCommand("soak", "Kills, pauses and cuts off nodes under load, then looks for lost writes."),
  )
    .addOption(count("--clients <count>", "number of clients", 1_000, 16))
    .addOption(count("--keys <count>", "number of keys that they write", 100_000, 256))
    .addOption(count("--seconds <seconds>", "duration of the load", 86_400, 60))
    .addOption(
      count("--round-seconds <seconds>", "load between two checks of the disks", 86_400, 300),
    )
    .addOption(
      count("--act-ms <ms>", "mean duration of a kill, pause or cut", 600_000, 3_000),
    )
    .addOption(count("--settle-seconds <seconds>", "time to converge afterwards", 3_600, 120))
    .addOption(
      new Option("--acts <list>", `what happens to the nodes: all, or some of ${ACTS.join(",")}`)
        .argParser(actsIn).default(ACTS_DEFAULT, ACTS_DEFAULT.join(",")),
    )
    .option("--node-program <file>", "cli/node.ts of another version, for hand-started nodes")
    .option("--scenario <file>", "run the scenario in this file, as simulate --replay does")
    .option("--skip-unsupported", "skip faults that real processes do not support")
    .option("--history <file>", "write the clients' operations to this file (docs/history.md)")
    .option("--json", "prints one JSON line");
  const listed = (acts: typeof ACTS) =>
    acts.map((act) => `  ${act.padEnd(10)} ${ABOUT_ACTS[act]}`).join("\n");
  const furtherActs = FURTHER_ACTS.join(", ").replace(/(.{70,}?) /g, "$1\n  ");
  command.addHelpText(
    "after",
    `\nActs:\n${listed(ACTS.filter((act) => !isOperatorAct(act)))}\n\n` +
      `These names of a scenario's faults are acts too, but not part of all:\n  ${furtherActs}\n\n` +
      "Acts on clusters that are started by hand, in later parts of the run. Each happens at\n" +
      `least once, even if the load then lasts longer:\n${listed(ACTS.filter(isOperatorAct))}`,
  );
  readArguments(addCurveFlags(command));
  const flags = command.opts();
  const path: string | undefined = flags.scenario;
  if (path !== undefined) requireAlone(command, "scenario", BESIDE_SCENARIO);
  else if (flags.skipUnsupported === true) {
    fail("--skip-unsupported needs --scenario, which is not given", EXIT_REFUSED);
  }
  const seed = flags.seed ?? String(crypto.getRandomValues(new Uint32Array(1))[0]);
  const { clients, keys, seconds, roundSeconds, acts, actMs, settleSeconds } = flags;
  return {
    json: flags.json === true,
    scenario: path === undefined ? null : await readScenarioFile("scenario", path, flags),
    skipUnsupported: flags.skipUnsupported === true,
    history: flags.history,
    soak: {
      launch: { ...initialConfigOptions({ ...flags, seed }), port: 0, onOutput: logNodeOutput },
      clients,
      keys,
      seconds,
      roundSeconds,
      acts,
      actMs,
      nodeProgram: nodeProgramIn(flags.nodeProgram, acts),
      seed,
      settleMs: settleSeconds * 1_000,
      signal: untilAskedToEnd(),
      onAct: (act, nodes, atMs) => log(`${formatSeconds(atMs)} ${act} ${nodes.join(", ")}`),
      onFailedAct: (failure) => log(`FAIL ${describeFailedAct(failure)}`),
      onHealing,
      onRound: ({ rounds, loadMs, operations: { acknowledged } }) => {
        const duration = formatSeconds(loadMs);
        log(`round ${rounds} ok: ${acknowledged} acknowledged writes in ${duration} of load`);
      },
    },
  };
}

const onHealing = () => log("healed; waiting until all replicas are equal");

function actsIn(text: string): readonly Act[] {
  if (text === "all") return ACTS;
  const acts = items(text).map((item) => {
    const act = ACT_NAMES.find((each) => each === item);
    if (act !== undefined) return act;
    const why = whyRefused(item);
    if (why !== null) throw new InvalidArgumentError(`A soak cannot do ${item}: ${why}.`);
    throw new InvalidArgumentError(
      `It must be some of ${ACT_NAMES.join(", ")}: '${item}' is not.${suggestion(item, ACT_NAMES)}`,
    );
  });
  if (!acts.includes("leave") || acts.includes("join")) return acts;
  throw new InvalidArgumentError("leave needs join: only nodes that have joined leave again.");
}

function nodeProgramIn(path: string | undefined, acts: readonly Act[]): string | undefined {
  if (path === undefined) return undefined;
  if (!acts.every(isOperatorAct)) {
    const allowed = ACTS.filter(isOperatorAct).join(",");
    fail(`--node-program is for hand-started nodes: --acts must be among ${allowed}`, EXIT_REFUSED);
  }
  if (!existsSync(path)) fail(`--node-program must be a file: there is no ${path}`, EXIT_REFUSED);
  return resolve(path);
}

function logNodeOutput(id: string, line: string): void {
  log(`${id} | ${line}`);
}

/**
 * Returns a signal that the first Ctrl-C aborts: the load then ends, and is still verified. A
 * second Ctrl-C exits at once.
 */
function untilAskedToEnd(): AbortSignal {
  const aborter = new AbortController();
  // An exit at the second Ctrl-C leaves no nodes behind: they end when their pipes to this process
  // close.
  onInterrupt(() => aborter.abort(new LaunchError("failed", "Ended before all nodes were ready")));
  return aborter.signal;
}

/**
 * Returns the command that repeats this soak: the same faults on the same nodes, though not at the
 * same instants.
 */
function commandAgain(seed: string): string {
  const given = Deno.args.filter((arg, i) =>
    arg !== "--seed" && !arg.startsWith("--seed=") && Deno.args[i - 1] !== "--seed"
  );
  const words = [...given, "--seed", seed].map(operatingSystem().shellWord);
  return commandLine(`soak ${words.join(" ")}`);
}

/** Runs the soak or the scenario. Returns the text to print, and whether all checks have passed. */
async function carryOut(
  options: Options,
): Promise<{ readonly text: string; readonly ok: boolean }> {
  const { json, scenario, skipUnsupported, soak } = options;
  const file = options.history === undefined ? null : openLines("history", options.history);
  const write = (entry: HistoryEntry) => file?.write(entry);
  if (scenario === null) {
    const history = file === null ? {} : { history: new HistoryWriter(write) };
    const report = await runSoak({ ...soak, ...history }).finally(() => file?.close());
    const again = commandAgain(soak.seed);
    const text = json
      ? JSON.stringify({ ...report, again })
      : `${describe(report)}\n\nTo repeat it: ${again}`;
    return { text, ok: report.ok };
  }
  const result = await runScenarioFile(scenario, {
    skipUnsupported,
    onHealing,
    onOutput: logNodeOutput,
    onFault: (fault, begins, atMs) =>
      log(`${formatSeconds(atMs)} ${describeFaultMoment(fault, begins)}`),
    ...(soak.signal === undefined ? {} : { signal: soak.signal }),
    ...(file === null ? {} : { historyListener: new HistoryExport(write) }),
  }).finally(() => file?.close());
  return { text: json ? JSON.stringify(result) : describeLiveRun(scenario, result), ok: result.ok };
}

async function main(): Promise<void> {
  const options = await readOptions();
  try {
    const { text, ok } = await carryOut(options);
    print(text);
    Deno.exit(ok ? 0 : 1);
  } catch (error) {
    if (error instanceof ConfigError) fail(flagged(error), EXIT_REFUSED);
    if (error instanceof ClusterError) {
      if (error.kind === "refused") fail(error.message, EXIT_REFUSED);
      const again = `\nTo repeat it: ${commandAgain(options.soak.seed)}`;
      fail(options.scenario === null ? error.message + again : error.message, 1);
    }
    throw error;
  }
}

if (import.meta.main) await main();
