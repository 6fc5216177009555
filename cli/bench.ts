/**
 * `deno task bench`: measures the throughput, latency and resource usage of the store, compared
 * with etcd if that is installed. It also measures the speed of the simulator and of the WARS
 * model.
 *
 * The store has three nodes with N=3, and every acknowledged write is on disk. By default R=W=2,
 * and values have 100 bytes. Puts write new keys, overwrites replace the last version of a key, and
 * gets read keys drawn uniformly. This process generates the load over keep-alive connections, for
 * etcd by gRPC. The table also shows the generator's CPU time, because on a machine with few cores
 * the store has to do without that time.
 *
 * `--multiplex` adds a second cluster of each store, whose waiting calls are joined: into batches
 * for this store, and into transactions for etcd. Batches save both stores much work, so they are
 * never compared with the other store's single calls.
 */
import "./refuse_old_runtime.ts";
import { InvalidArgumentError, Option } from "commander";
import { type ClusterConfig, READ_FANOUTS } from "../lib/dynamo/types/config.ts";
import { LaunchError } from "../cluster/launcher/launch_error.ts";
import { formatCount } from "../lib/text/format.ts";
import { NODES_MAX } from "../nodes/config/cluster_config_file.ts";
import { readUserFile } from "../nodes/system/user_file.ts";
import { compareRows, parseEarlierRun, ratiosOf } from "./bench/comparison.ts";
import type { BenchOperation } from "./bench/load.ts";
import { benchWars } from "./bench/models.ts";
import { operationsBeforeRounds, warmUpOf } from "./bench/preparation.ts";
import { readProfiles, summarise } from "./bench/profiles.ts";
import { type BenchRow, FillError, OPERATIONS, runRounds } from "./bench/rounds.ts";
import { markdownTable, measureScale, type ScaleRows } from "./bench/scale.ts";
import { runSimulationBench } from "./bench/simulation_process.ts";
import { onStopSignal } from "./bench/stop_signal.ts";
import { measureSweep, type Sweep, SWEEP_DEFAULTS } from "./bench/sweep.ts";
import {
  type BenchedSystem,
  etcdVersion,
  type Situation,
  SITUATIONS,
  startDynamo,
  startEtcd,
} from "./bench/systems.ts";
import {
  comparisonTable,
  modelTable,
  profileTables,
  ratioTables,
  simulationTable,
  storeTable,
  sweepTables,
} from "./bench/tables.ts";
import { userCommand } from "./dynamo/user_command.ts";
import { EXIT_REFUSED, fail, integer, items, readArguments, writeAll } from "./options.ts";
import { showProgress } from "./progress.ts";

interface Flags {
  readonly clients: number[];
  readonly operations: BenchOperation[];
  readonly seconds: number;
  readonly rounds: number;
  readonly keys: number;
  readonly valueBytes: number[];
  readonly warmUp: number;
  readonly workers: number;
  readonly r: number;
  readonly w: number;
  readonly readFanout: ClusterConfig["readFanout"];
  readonly situation: Situation;
  readonly multiplex?: boolean;
  readonly etcd: boolean;
  readonly only?: "store" | "simulator" | "models";
  readonly simulatedOps: number;
  readonly trials: number;
  readonly compare?: string;
  readonly profile?: string;
  readonly scale?: boolean;
  readonly scaleKeys: number[];
  readonly scaleNodes: number[];
  readonly sweep?: boolean;
  readonly json?: boolean;
  /** Duration of each load in a round, ms. */
  readonly durationMs: number;
}

const print = (text: string) => writeAll(Deno.stdout, `${text}\n`);
const warn = (text: string) => writeAll(Deno.stderr, `${text}\n`);

function readFlags(): Flags {
  const command = userCommand("bench", "Measures the store, and etcd if it is installed.");
  const count = (flags: string, description: string, max: number, min = 1) =>
    new Option(flags, description).argParser(integer(min, max));
  const counts = (flags: string, description: string, max: number, initial: number[]) =>
    new Option(flags, description)
      .argParser((text) => items(text).map(integer(1, max))).default(initial, initial.join());
  command
    .addOption(counts("--clients <list>", "numbers of clients", 1_024, [1, 10, 64, 256]))
    .addOption(
      new Option("--operations <list>", `kinds of operation: ${OPERATIONS.join(", ")}`)
        .argParser(operationsIn).default(["put", "get"], "put,get"),
    )
    .addOption(counts("--value-bytes <list>", "sizes of a value in bytes", 1_048_576, [100]))
    .addOption(count("--seconds <count>", "duration of each load in a round", 600).default(2))
    .addOption(count("--rounds <count>", "rounds; systems take turns in each", 100).default(3))
    .addOption(
      count("--keys <count>", "keys that are written first, then read and overwritten", 10_000_000)
        .default(10_000),
    )
    .addOption(
      count("--warm-up <count>", "operations before the rounds; fewer with large values", 1e7, 0)
        .default(100_000),
    )
    .addOption(count("--workers <count>", "threads that send the load", 64).default(1))
    .addOption(count("--r <count>", "replicas that must answer a get", 3).default(2))
    .addOption(count("--w <count>", "replicas that must commit a put", 3).default(2))
    .addOption(
      new Option("--read-fanout <name>", "how many replicas a get asks")
        .choices(READ_FANOUTS).default("all"),
    )
    .addOption(
      new Option("--situation <name>", "what the systems are measured in")
        .choices(SITUATIONS).default("calm"),
    )
    .addOption(
      new Option("--multiplex", "also measure calls in batches, beside etcd's transactions")
        .conflicts(["scale", "sweep"]),
    )
    .option("--no-etcd", "do not measure etcd")
    .addOption(
      new Option("--only <part>", "measure only this part")
        .choices(["store", "simulator", "models"]),
    )
    .addOption(
      count("--simulated-ops <count>", "operations of a run of the simulator", 1e8, 100)
        .default(200_000),
    )
    .addOption(
      count("--trials <count>", "trials of the model, for each latency profile", 1e9)
        .default(3_000_000),
    )
    .option("--compare <file>", "compare the store with an earlier run, saved with --json")
    .option("--profile <dir>", "leave a CPU profile of each node, and sum them up")
    .option("--scale", "instead, measure with many keys and nodes")
    .addOption(
      counts("--scale-keys <list>", "numbers of keys", 10_000_000, [10_000, 100_000, 1_000_000]),
    )
    .addOption(
      counts("--scale-nodes <list>", "numbers of nodes", NODES_MAX, [3, 10, 30, 100]),
    )
    .addOption(
      new Option("--sweep", "instead, look for steps over sizes, clients and a node down")
        .conflicts(["scale", "situation", "only", "compare", "profile"]),
    )
    .option("--json", "one JSON object on stdout");
  readArguments(command);
  const given = command.opts<Omit<Flags, "durationMs">>();
  const flags = { ...given, durationMs: given.seconds * 1_000 };
  if (flags.sweep !== true) return flags;
  // A sweep measures many more points than a plain run, so flags that the user did not give get
  // other defaults.
  const defaults = Object.entries(SWEEP_DEFAULTS).filter(([name]) =>
    command.getOptionValueSource(name === "durationMs" ? "seconds" : name) === "default"
  );
  return { ...flags, ...Object.fromEntries(defaults) };
}

function operationsIn(text: string): BenchOperation[] {
  return items(text).map((item) => {
    const found = OPERATIONS.find((operation) => operation === item);
    if (found !== undefined) return found;
    throw new InvalidArgumentError(`It must be of ${OPERATIONS.join(", ")}: '${item}' is not.`);
  });
}

/** Starts the systems, measures them, and always stops them. */
async function benchStore(flags: Flags, etcd: string | null): Promise<BenchRow[]> {
  const { r, w, readFanout, situation, profile } = flags;
  const systems: BenchedSystem[] = [];
  // After Ctrl-C, closing the systems makes the load fail. That failure must wait for the same
  // promise, or the process would exit before the temporary data is deleted.
  let closing: Promise<unknown> | undefined;
  const close = () => closing ??= Promise.all(systems.map((system) => system.close()));
  using _ = onStopSignal(() => void close().finally(() => Deno.exit(130)));
  try {
    showProgress("starting three nodes");
    const profileDir = profile === undefined ? {} : { profileDir: profile };
    const setup = { r, w, readFanout, situation };
    // With `--multiplex` only the second cluster is profiled, because a profile that mixes batches
    // and single requests would describe neither.
    if (flags.multiplex === true) systems.push(await startDynamo(setup));
    const dialect = flags.multiplex === true ? "multiplex" : "dynamo";
    systems.push(await startDynamo({ ...setup, dialect, ...profileDir }));
    if (etcd !== null) {
      showProgress("starting three etcd");
      systems.push(await startEtcd(situation, "etcd"));
      if (flags.multiplex === true) systems.push(await startEtcd(situation, "etcd-txn"));
    }
    return await runRounds(systems, flags, showProgress);
  } finally {
    showProgress("");
    await close();
  }
}

function readEarlierRun(file: string): readonly BenchRow[] {
  try {
    return parseEarlierRun(readUserFile(file, "JSON file"), warn);
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    return fail(`Cannot compare with ${file}: ${reason}`, EXIT_REFUSED);
  }
}

function exitOnExpectedError(error: unknown): never {
  if (error instanceof LaunchError || error instanceof FillError) fail(error.message, 1);
  throw error;
}

/** Prints why operations failed, and sets the exit code to 1 if any did. */
function reportFailures(rows: readonly BenchRow[]): void {
  for (const { system, operation, failure } of rows) {
    if (failure === null) continue;
    warn(`${system} ${operation} failed: ${failure}`);
    Deno.exitCode = 1;
  }
}

async function benchScale(flags: Flags): Promise<ScaleRows> {
  const rows = await measureScale({
    keys: flags.scaleKeys,
    nodes: flags.scaleNodes,
    durationMs: flags.durationMs,
    rounds: flags.rounds,
    warmUp: flags.warmUp,
    onRows: reportFailures,
  }, showProgress).catch(exitOnExpectedError);
  showProgress("");
  return rows;
}

async function benchSweep(flags: Flags): Promise<Sweep> {
  const sweep = await measureSweep(flags, showProgress).catch(exitOnExpectedError);
  showProgress("");
  reportFailures(Object.values(sweep).flat());
  return sweep;
}

const flags = readFlags();
if (flags.sweep === true) {
  const sweep = await benchSweep(flags);
  print(flags.json === true ? JSON.stringify({ sweep }) : sweepTables(sweep));
  Deno.exit();
}
if (flags.scale === true) {
  const scale = await benchScale(flags);
  if (flags.json === true) print(JSON.stringify({ scale }));
  else print(`${markdownTable(scale.keys)}\n\n${markdownTable(scale.nodes)}`);
  Deno.exit();
}
const wants = (part: Flags["only"]) => flags.only === undefined || flags.only === part;
const earlier = flags.compare === undefined ? [] : readEarlierRun(flags.compare);
const etcd = flags.etcd && wants("store") ? await etcdVersion() : null;
const store = wants("store") ? await benchStore(flags, etcd).catch(exitOnExpectedError) : [];
const simulator = wants("simulator") ? await runSimulationBench(flags.simulatedOps) : [];
const models = wants("models") ? benchWars(flags.trials) : [];
const ratios = ratiosOf(store, flags.multiplex === true);
const comparison = compareRows(store, earlier);
const profile = flags.profile === undefined ? null : summarise(await readProfiles(flags.profile));

if (flags.json === true) {
  const { clients, operations, seconds, rounds, keys, valueBytes, workers } = flags;
  const warmUp = warmUpOf(flags);
  const { r, w, readFanout, situation } = flags;
  const environment = {
    deno: Deno.version.deno,
    os: Deno.build.os,
    arch: Deno.build.arch,
    cores: navigator.hardwareConcurrency,
    etcd,
    etcdApi: etcd === null ? null : "grpc",
  };
  const load = { clients, operations, seconds, rounds, keys, valueBytes, warmUp, workers };
  const parameters = { ...load, r, w, readFanout, situation };
  const results = { store, ...ratios, comparison, profile, simulator, models };
  print(JSON.stringify({ parameters, environment, ...results }));
} else {
  const parts: string[] = [];
  if (store.length > 0) {
    const { r, w, readFanout, situation } = flags;
    const before = formatCount(operationsBeforeRounds(flags));
    parts.push(
      `N=3 R=${r} W=${w}, ${situation}${readFanout === "quorum" ? ", gets ask R" : ""}; ` +
        `${before} operations on each system before; ` +
        `ops/s and CPU ms/op are medians of the rounds`,
      storeTable(store),
    );
  }
  if (etcd !== null) parts.push(`etcd ${etcd} is asked by gRPC at its leader.`);
  parts.push(...ratioTables(ratios));
  if (comparison.length > 0) parts.push(comparisonTable(comparison));
  if (profile !== null) parts.push(profileTables(profile));
  if (simulator.length > 0) parts.push(simulationTable(simulator));
  if (models.length > 0) parts.push(modelTable(models));
  print(parts.join("\n\n"));
}
reportFailures(store);
