/**
 * `deno task load`: puts load on running nodes, on a cluster of the dashboard, or on any HTTP
 * server that takes PUT and GET. Exits with 1 if a threshold is missed, or no operation succeeds.
 */
import "./refuse_old_runtime.ts";
import process from "node:process";
import { InvalidArgumentError, Option } from "commander";
import { ClusterError } from "../cluster/client/cluster_error.ts";
import type { Fetch } from "../lib/client/http.ts";
import type { LoadReport } from "../lib/load/report.ts";
import { FillError } from "../lib/load/load_data.ts";
import { type LoadFindings, runLoadTest } from "../lib/load/load_run.ts";
import type { LoadSettings } from "../lib/load/settings.ts";
import { findTarget, type LoadTarget, TargetError } from "../lib/load/target.ts";
import { workloadNamed, WORKLOADS } from "../lib/load/workloads.ts";
import {
  parseThreshold,
  requireOperations,
  type Threshold,
  THRESHOLD_FORMAT,
} from "../lib/load/thresholds.ts";
import { KEY_PATTERNS, type KeyPattern } from "../lib/random/keys.ts";
import type { CurveOptions } from "../lib/readers/curve_csv.ts";
import { CURVE_FORMAT, parseCurve } from "../lib/random/load_curve.ts";
import { commandLine, quoted } from "../lib/text/command.ts";
import { addCurveFlags, curveText, namesCurveFile } from "./curve_file.ts";
import { userCommand } from "./dynamo/user_command.ts";
import { EXIT_INTERRUPTED, onInterrupt } from "./interrupts.ts";
import { readCredential, TOKEN_VARIABLE } from "../cluster/client/credentials.ts";
import { CA_HELP, readTrust, systemFetch, trustingFetch } from "../cluster/client/trust.ts";
import { writeLoadReport } from "./load/report_files.ts";
import { progressLine, summaryOf } from "./load/summary.ts";
import { decimal, EXIT_REFUSED, fail, integer, log, print, readArguments } from "./options.ts";
import { showProgress } from "./progress.ts";

const EXIT_THRESHOLD = 1;
const SECONDS_DEFAULT = 30;
const CLIENTS_DEFAULT = 10;
/** The default limit on operations in flight, with `--rate`. */
const IN_FLIGHT_DEFAULT = 500;
const BUSY_SHARE = 0.9;

interface Flags extends CurveOptions {
  readonly workload: string;
  readonly clients?: number;
  readonly rate?: number;
  readonly curve?: string;
  readonly seconds?: number;
  readonly operations?: number;
  readonly rampUp: number;
  readonly keys: number;
  readonly pattern?: KeyPattern;
  readonly valueBytes: number;
  readonly seed: string;
  readonly fill: boolean;
  readonly r?: number;
  readonly w?: number;
  readonly timeoutMs: number;
  readonly multiplex?: boolean;
  readonly kvTokenFile?: string;
  readonly ca?: string;
  readonly threshold: readonly Threshold[];
  readonly name?: string;
  readonly out?: string;
  readonly json?: boolean;
}

const ABOUT_URLS = `
URLs:
  http://127.0.0.1:9100                 a node; several nodes are asked in turn
  http://127.0.0.1:8000/clusters/demo   a cluster of the dashboard
  http://127.0.0.1:8080/bucket          any server that takes PUT and GET of /bucket/KEY
  'http://127.0.0.1:8080/{key}?a=b'     the same, with the key in the place of {key}

Ctrl-C ends the load and shows what was measured. Exits with 1 if a threshold fails,
if no operation succeeds, or if the keys cannot be written or read back.`;

async function readCommandLine(): Promise<{ urls: readonly string[]; flags: Flags }> {
  const command = userCommand("load", "Puts load on a store and measures it.");
  const count = (flags: string, about: string, min: number, max: number) =>
    new Option(flags, about).argParser(integer(min, max));
  const number = (flags: string, about: string, min: number, max: number) =>
    new Option(flags, about).argParser(decimal(min, max));
  const workloads = WORKLOADS.map(({ name, about }) => `${name} ${about}`).join("; ");
  command
    .argument("<urls...>", "where the store is")
    .addOption(
      new Option("--workload <name>", `a YCSB mix, or one kind of operation: ${workloads}`)
        .argParser((text) => asFlagValue(() => workloadNamed(text).name)).default("B"),
    )
    .addOption(
      count(
        "--clients <count>",
        `closed loop: clients with one operation at a time (default: ${CLIENTS_DEFAULT}); with ` +
          `--rate: most operations in flight (default: ${IN_FLIGHT_DEFAULT})`,
        1,
        10_000,
      ),
    )
    .addOption(
      number(
        "--rate <count>",
        "open loop: operations a second, however slow the answers are",
        0.001,
        1_000_000,
      ),
    )
    .addOption(
      new Option(
        "--curve <curve>",
        `vary the rate over the run, with --rate at the peak: ${CURVE_FORMAT}; or a .csv file`,
      ).argParser(checkedCurve),
    )
    .addOption(
      number(
        "--seconds <seconds>",
        `duration (default: ${SECONDS_DEFAULT}, or until --operations are done)`,
        0.1,
        604_800,
      ),
    )
    .addOption(count("--operations <count>", "end after so many operations", 1, 1_000_000_000))
    .addOption(
      number("--ramp-up <seconds>", "grow to the full load first; not measured", 0, 86_400)
        .default(0),
    )
    .addOption(count("--keys <count>", "number of different keys", 1, 10_000_000).default(1_000))
    .addOption(
      new Option("--pattern <pattern>", "how keys are chosen (default: the workload's own)")
        .choices(KEY_PATTERNS),
    )
    .addOption(count("--value-bytes <count>", "size of a value", 0, 1_048_576).default(100))
    .option("--seed <seed>", "repeats the choice of operations and keys", "1")
    .option("--no-fill", "do not write every key once before the load")
    .addOption(count("--r <count>", "replies that a get waits for (default: the cluster's)", 1, 64))
    .addOption(
      count("--w <count>", "acknowledgements that a put waits for (default: the cluster's)", 1, 64),
    )
    .addOption(count("--timeout-ms <ms>", "time for one operation", 1, 600_000).default(5_000))
    .option("--multiplex", "send operations that wait at the same time together, with POST /kv")
    .addOption(
      new Option("--threshold <limit>", `${THRESHOLD_FORMAT}. May be given several times`)
        .argParser(addThreshold).default([], "none"),
    )
    .option(
      "--kv-token-file <file>",
      `a bearer token to send; alternatively ${TOKEN_VARIABLE}, which only nodes get`,
    )
    .option("--ca <file>", CA_HELP)
    .option("--name <name>", "title of the report")
    .option(
      "--out <path>",
      "write the report: a directory, or one file that ends in .html, .json or .csv",
    )
    .option("--json", "print the report as JSON");
  command.addHelpText("after", ABOUT_URLS);
  readArguments(addCurveFlags(command));
  const flags = command.opts<Flags>();
  if (flags.curve === undefined) return { urls: command.args, flags };
  // The curve's file is read only after all flags are parsed, as `--column` may come after
  // `--curve`.
  return { urls: command.args, flags: { ...flags, curve: await curveText(flags.curve, flags) } };
}

function checkedCurve(text: string): string {
  if (!namesCurveFile(text)) asFlagValue(() => parseCurve(text));
  return text;
}

function addThreshold(text: string, before: readonly Threshold[]): readonly Threshold[] {
  return [...before, asFlagValue(() => parseThreshold(text))];
}

/**
 * Returns the result of parsing a flag's value, and turns a `RangeError` into commander's error for
 * an invalid argument.
 */
function asFlagValue<T>(read: () => T): T {
  try {
    return read();
  } catch (error) {
    if (error instanceof RangeError) throw new InvalidArgumentError(`${error.message}.`);
    throw error;
  }
}

function settingsOf(flags: Flags): LoadSettings {
  const { workload, rate, curve, operations, keys, valueBytes, fill, seed } = flags;
  if (curve !== undefined && rate === undefined) {
    throw new RangeError("--curve needs --rate, the operations a second at the curve's peak");
  }
  return {
    workload,
    ratePerSecond: rate ?? null,
    ...(curve === undefined ? {} : { curve }),
    clients: flags.clients ?? (rate === undefined ? CLIENTS_DEFAULT : IN_FLIGHT_DEFAULT),
    seconds: flags.seconds ?? (operations === undefined ? SECONDS_DEFAULT : null),
    operations: operations ?? null,
    rampUpSeconds: flags.rampUp,
    pattern: flags.pattern ?? workloadNamed(workload).keys,
    keys,
    valueBytes,
    fill,
    seed,
  };
}

/**
 * Returns a signal that the first Ctrl-C aborts, which ends the load. A second Ctrl-C ends the
 * command.
 */
function untilInterrupted(): AbortSignal {
  const stop = new AbortController();
  onInterrupt(() => stop.abort());
  return stop.signal;
}

async function measure(
  { send }: LoadTarget,
  settings: LoadSettings,
  thresholds: readonly Threshold[],
  isQuiet: boolean,
): Promise<{ readonly findings: LoadFindings; readonly isComplete: boolean }> {
  const signal = untilInterrupted();
  const show = isQuiet ? () => {} : showProgress;
  let isComplete = false;
  let usage = process.cpuUsage();
  const findings = await runLoadTest({
    settings,
    send,
    thresholds,
    signal,
    onFill: (written) => {
      if (written % 100 === 0) show(`writing the keys: ${written} of ${settings.keys}`);
    },
    onBegin: () => usage = process.cpuUsage(),
    onEnd: () => {
      usage = process.cpuUsage(usage);
      isComplete = !signal.aborted;
      show("merging siblings");
    },
    onSecond: (findings) => show(progressLine(findings, settings)),
  }).finally(() => show(""));
  warnOfBusyGenerator(usage, findings.all.elapsedMs);
  return { findings, isComplete };
}

/**
 * Warns if this process used nearly a full core. The latencies may then be the load generator's
 * own, not the store's.
 */
function warnOfBusyGenerator(
  { user, system }: ReturnType<typeof process.cpuUsage>,
  elapsedMs: number,
): void {
  const share = (user + system) / 1_000 / elapsedMs;
  if (share < BUSY_SHARE || elapsedMs < 1_000) return;
  const percent = Math.round(100 * share);
  log(`warning: this command needed ${percent}% of a core, so latencies may be its own`);
}

async function main(): Promise<void> {
  const { urls, flags } = await readCommandLine();
  const settings = settingsOf(flags);
  const thresholds = flags.threshold;
  requireOperations(
    thresholds,
    workloadNamed(settings.workload).mix.map(({ operation }) => operation),
  );
  const { r, w, timeoutMs, json = false, out } = flags;
  const token = readCredential("token", flags.kvTokenFile);
  const trust = readTrust(flags.ca);
  const hasTls = urls.some((url) => url.startsWith("https:"));
  const needsCa = trust.ca !== undefined && (hasTls || flags.ca !== undefined);
  // With a token or a CA, the project's own `fetch` is used: Deno's refuses a self-signed
  // certificate, and would hand the token to a proxy.
  let send: Fetch = fetch;
  if (token !== undefined || needsCa) send = trustingFetch(trust);
  else if (hasTls) send = systemFetch(trust);
  const target = await findTarget(urls, {
    r,
    w,
    timeoutMs,
    multiplex: flags.multiplex === true,
    token,
    isTokenForAnyServer: flags.kvTokenFile !== undefined,
    fetch: send,
  });
  if (target.isTokenWithheld) {
    log(`warning: ${TOKEN_VARIABLE} is sent only to nodes. For this server, give --kv-token-file`);
  }
  const startedAt = new Date().toISOString();
  const { findings, isComplete } = await measure(target, settings, thresholds, json);
  const report: LoadReport = {
    name: flags.name ?? `Workload ${settings.workload}`,
    target: target.about,
    cluster: target.cluster,
    settings,
    startedAt,
    isComplete,
    ...findings,
    moments: [],
    command: `${commandLine("load")} ${Deno.args.map(quoted).join(" ")}`,
  };
  print(json ? JSON.stringify(report) : summaryOf(report));
  if (out !== undefined) {
    const written = await writeLoadReport(out, report);
    if (!json) print(`\n  ${written}`);
  }
  if (report.all.attempted === 0 && !isComplete) Deno.exit(EXIT_INTERRUPTED);
  if (report.all.ok === 0) fail("no operation succeeded", 1);
  Deno.exit(findings.thresholds.every(({ passed }) => passed) ? 0 : EXIT_THRESHOLD);
}

try {
  await main();
} catch (error) {
  if (error instanceof RangeError || error instanceof ClusterError) {
    fail(error.message, EXIT_REFUSED);
  }
  if (error instanceof TargetError || error instanceof FillError) fail(error.message, 1);
  throw error;
}
