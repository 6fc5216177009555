/**
 * `deno task cluster`: runs a cluster of real processes on this machine, until Ctrl-C.
 *
 * The command prints the nodes' addresses on stdout, as text or as one JSON line, and events on
 * stderr. The nodes keep serving even if nobody reads these streams.
 */
import "./refuse_old_runtime.ts";
import { Option } from "commander";
import { jsonLine } from "../lib/text/json_text.ts";
import type { AutoscaleSettings } from "../lib/autoscale/live_settings.ts";
import { ConfigError } from "../lib/dynamo/types/config.ts";
import { LAUNCH_ABOUT } from "../lib/config/cluster_settings.ts";
import { LOSS_MAX } from "../lib/config/cluster_fits.ts";
import { Autoscaler } from "../cluster/autoscale/autoscaler.ts";
import {
  launchCluster,
  LaunchError,
  type LaunchOptions,
  type NodeChange,
  PORT_DEFAULT,
  type RunningCluster,
} from "../cluster/launcher/launcher.ts";
import { describeExit } from "../cluster/launcher/node_process.ts";
import { readLines } from "../cluster/launcher/text_lines.ts";
import { commandLine } from "../lib/text/command.ts";
import { formatSeconds } from "../lib/text/format.ts";
import { tableLines } from "../lib/text/table.ts";
import { FLAGS } from "../nodes/config/flag_table.ts";
import { origin } from "../nodes/config/flag_values.ts";
import { operatingSystem } from "../nodes/system/operating_system.ts";
import { exitAfterOutput, printError as log, printLine as print } from "../nodes/system/output.ts";
import { PORT_MAX } from "../nodes/system/ports.ts";
import {
  addAutoscaleFlags,
  describeAutoscale,
  describeDecision,
  withAutoscale,
} from "./autoscale_flags.ts";
import { userCommand } from "./dynamo/user_command.ts";
import { warnOfIgnoredToken } from "./ignored_token.ts";
import { kvExample } from "./kv_example.ts";
import {
  clusterFlags,
  decimal,
  EXIT_REFUSED,
  flagged,
  given,
  initialConfigOptions,
  integer,
  latencySpec,
  readArguments,
} from "./options.ts";

interface Options {
  readonly launch: LaunchOptions;
  readonly autoscale: AutoscaleSettings | null;
  readonly json: boolean;
}

function readOptions(): Options {
  const command = clusterFlags(
    userCommand(
      "cluster",
      "A Dynamo cluster of real node processes on this machine, until Ctrl-C.",
    ),
  )
    .addHelpText(
      "after",
      "\nThe defaults are for a new cluster. One that starts again from --data keeps its settings.",
    )
    .addOption(
      new Option(
        "--port <port>",
        `port of the first node; 0: any free ports (default: ${PORT_DEFAULT})`,
      ).argParser(integer(0, PORT_MAX)),
    )
    .option(
      "--data <dir>",
      "keeps data and settings in this directory; a later start goes on with them (default: deleted)",
    )
    .addOption(FLAGS.restored)
    .addOption(new Option("--latency <spec>", LAUNCH_ABOUT.latency).argParser(latencySpec))
    .addOption(new Option("--loss <share>", LAUNCH_ABOUT.loss).argParser(decimal(0, LOSS_MAX)))
    .option("--list-keys", "lets clients list keys; otherwise that needs the secret")
    .option("--allow-faults", "allows fault injection with /faults")
    .option(
      "--allow-origin <url>",
      LAUNCH_ABOUT.allowOrigin,
      (text: string, before: readonly string[] = []) => [...before, origin(text)],
    )
    .option("--json", "prints one JSON line when all nodes are ready");
  addAutoscaleFlags(command);
  readArguments(command);
  const flags = command.opts();
  const launch: LaunchOptions = {
    ...initialConfigOptions(flags),
    ...given({
      port: flags.port,
      dataDir: flags.data,
      restored: flags.restored,
      latency: flags.latency,
      loss: flags.loss,
      listKeys: flags.listKeys,
      allowFaults: flags.allowFaults,
      allowOrigins: flags.allowOrigin,
    }),
  };
  return { ...withAutoscale(launch, flags), json: flags.json === true };
}

/**
 * Listens for the signals that end the launcher. The first one resolves `asked` and aborts
 * `signal`. Later signals are ignored.
 */
function untilAskedToEnd(): { readonly asked: Promise<Deno.Signal>; readonly signal: AbortSignal } {
  const aborter = new AbortController();
  const { promise, resolve } = Promise.withResolvers<Deno.Signal>();
  // Signals may arrive more than once: a terminal sends SIGINT to npx, deno and all children, and
  // some of them forward it too.
  for (const name of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
    Deno.addSignalListener(name, () => {
      resolve(name);
      aborter.abort(new LaunchError("failed", `Ended by ${name} before all nodes were ready`));
    });
  }
  return { asked: promise, signal: aborter.signal };
}

/** Returns the command or key with which the user restarts the nodes that are down. */
function howToRestart(): string {
  return operatingSystem().hasUnixSignals ? `kill -USR2 ${Deno.pid}` : "the Enter key";
}

/**
 * Calls `listener` when the user asks to restart nodes: on SIGUSR2, or on the Enter key where there
 * are no Unix signals. Unix cannot use the Enter key, as a shell stops a background job that reads
 * the terminal.
 */
function onAskedToRestart(listener: () => void): void {
  if (operatingSystem().hasUnixSignals) Deno.addSignalListener("SIGUSR2", listener);
  // Errors are ignored, as the cluster must also run without a standard input.
  else readLines(Deno.stdin.readable, listener).catch(() => {});
}

/**
 * Logs that a node has left, crashed, joined or restarted. `known` holds the ids of the nodes that
 * the user already knows about.
 */
function report(cluster: RunningCluster, known: Set<string>, { node, before }: NodeChange): void {
  if (!cluster.nodes.some(({ id }) => id === node.id)) {
    log(`node ${node.id} is no longer a member: it has ended and will not be restarted`);
  } else if (node.state === "crashed" && node.exit !== null) {
    log(
      `node ${node.id} (pid ${node.exit.pid}) ended unexpectedly: ${describeExit(node.exit)}. ` +
        `Restart it with: ${howToRestart()}`,
    );
  } else if (before === "starting" && node.state === "running") {
    const what = known.has(node.id) ? "is running again" : "has joined";
    known.add(node.id);
    log(`node ${node.id} ${what} at ${node.url}, pid ${node.pid}`);
  }
}

/** Starts all nodes that are down. */
async function restartAll(cluster: RunningCluster): Promise<void> {
  const down = cluster.nodes.filter((node) => node.pid === null);
  if (down.length === 0) log("all nodes are running: there is nothing to start");
  await Promise.all(down.map(async ({ id }) => {
    try {
      await cluster.restart(id);
    } catch (error) {
      log((error as Error).message);
    }
  }));
}

function describe(cluster: RunningCluster, tookMs: number, unusedId: string): string {
  const { n, r, w } = cluster.initialConfig.config;
  const [first, second, third] = [0, 1, 2].map((i) => cluster.nodes[i % cluster.nodes.length]);
  const { curl, kill, shellWord } = operatingSystem();
  return [
    `Cluster ${cluster.id}: ${cluster.nodes.length} nodes, N=${n} R=${r} W=${w}, ` +
    `${cluster.reopened ? "restarted" : "created"} in ${formatSeconds(tookMs)}`,
    "",
    ...tableLines(cluster.nodes.map(({ id, url, pid }) => ["", id, url, `pid ${pid}`])),
    "",
    "In another terminal, set a key and read it:",
    ...kvExample(cluster.nodes),
    "With curl, store a value on one node, read it on another, and see which nodes keep it:",
    `  ${curl} -X PUT --data-binary hello ${first?.url}/kv/greeting`,
    `  ${curl} -i ${second?.url}/kv/greeting`,
    `  ${curl} ${third?.url}/ring/greeting`,
    `Kill a node, then read again:  ${kill} ${first?.pid}`,
    `Restart nodes that are down:   ${howToRestart()}`,
    "Add a node:",
    `  ${commandLine("node")} --id ${unusedId} --port 0 --join ${first?.url} ` +
    `--secret-file ${shellWord(cluster.secretFile)}`,
    `API documentation:             ${first?.url}/docs`,
    "",
    cluster.temporary
      ? `Data is in ${cluster.dataDir} and is deleted at the end; --data DIR keeps it.`
      : `Data is in ${cluster.dataDir} and stays there.`,
    "Ctrl-C ends all nodes.",
  ].join("\n");
}

function asJson(cluster: RunningCluster): string {
  return jsonLine({
    cluster: cluster.id,
    pid: Deno.pid,
    nodes: cluster.nodes.map(({ id, url, pid, data }) => ({ id, url, pid, data })),
    secretFile: cluster.secretFile,
  });
}

/** Exits with an error, after the lines that still wait to be written. */
function fail(message: string, code: number): Promise<never> {
  log(`error: ${message}`);
  return exitAfterOutput(code);
}

async function launched(options: LaunchOptions): Promise<RunningCluster> {
  try {
    return await launchCluster(options);
  } catch (error) {
    if (error instanceof ConfigError) return fail(flagged(error), EXIT_REFUSED);
    if (error instanceof LaunchError) {
      return fail(error.message, error.kind === "refused" ? EXIT_REFUSED : 1);
    }
    throw error;
  }
}

async function startAutoscaler(
  cluster: RunningCluster,
  settings: AutoscaleSettings,
): Promise<Autoscaler> {
  try {
    const autoscaler = new Autoscaler(cluster, settings, (each) => log(describeDecision(each)));
    log(describeAutoscale(settings));
    return autoscaler;
  } catch (error) {
    await cluster.close();
    if (error instanceof LaunchError) return fail(error.message, EXIT_REFUSED);
    throw error;
  }
}

async function main(): Promise<void> {
  const { launch, autoscale, json } = readOptions();
  const { asked, signal } = untilAskedToEnd();
  const begunMs = performance.now();
  const cluster = await launched({
    ...launch,
    signal,
    onOutput: (id, line) => log(`${id} | ${line}`),
  });
  const known = new Set(cluster.nodes.map(({ id }) => id));
  cluster.onChange((change) => report(cluster, known, change));
  for (const { id, from, to } of cluster.moved) {
    log(`node ${id} listens at ${to}; last time it was ${from}`);
  }
  warnOfIgnoredToken(log);
  for (const warning of cluster.warnings) log(`warning: ${warning}`);
  for (const id of cluster.withoutData) {
    const { data } = cluster.node(id);
    log(
      `node ${id} has no data in ${data}, and begins with an empty disk: it gets its ` +
        "data from the other nodes, and answers no reads until then",
    );
  }
  for (const { id, url } of await cluster.otherMembers()) {
    log(
      `node ${id} at ${url} is a member too: it was not started here, so start and stop it yourself`,
    );
  }
  for (const failure of cluster.failures) {
    log(
      `${failure}\nThe other nodes serve without it. Start it later with: ${howToRestart()}`,
    );
  }
  onAskedToRestart(() => void restartAll(cluster));
  const tookMs = performance.now() - begunMs;
  const autoscaler = autoscale === null ? null : await startAutoscaler(cluster, autoscale);
  print(json ? asJson(cluster) : describe(cluster, tookMs, await cluster.unusedId()));
  await asked;
  await Promise.all([autoscaler?.stop(), cluster.close()]);
  await exitAfterOutput(0);
}

if (import.meta.main) await main();
