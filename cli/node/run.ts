/**
 * The body of `cli/node.ts`: parses the command line, starts the node, and prints the line that
 * says that the node is ready.
 */
import process from "node:process";
import { ConfigError } from "../../lib/dynamo/types/config.ts";
import { parseLegs } from "../../lib/random/latency.ts";
import { commandLine } from "../../lib/text/command.ts";
import { reportVariables, type VariableReport } from "../../nodes/config/variables.ts";
import { bypassProxyForLoopback } from "../../nodes/http/loopback_proxy.ts";
import { parseInitialConfigFile } from "../../nodes/config/cluster_config_file.ts";
import {
  environment,
  readCredentials,
  readFlagFile,
  wholeEnvironment,
} from "../../nodes/process/credentials.ts";
import { nodeHelp } from "../../nodes/config/flag_table.ts";
import { type NodeFlags, parseFlags } from "../../nodes/config/flags.ts";
import { type GivenFlags, givenFlags, namingSources } from "../../nodes/config/given_flags.ts";
import { admit, admitThroughAny, JoinError } from "../../nodes/process/join.ts";
import { preloadSchemas } from "../../nodes/rest/json_route.ts";
import {
  configureLog,
  exitAfterOutput,
  logDefect,
  logStartError,
  openLog,
  printLine,
} from "../../nodes/system/log.ts";
import { memoryBudget } from "../../nodes/system/memory_budget.ts";
import type { NodeLog, NodeOptions, RunningNode } from "../../nodes/process/node.ts";
import { NodeRunner } from "../../nodes/process/node_runner.ts";
import { locateStore } from "../../nodes/process/node_store.ts";
import { obeyParent } from "../../nodes/system/parent_pipe.ts";
import { addSystemRootsToDefaults } from "../../nodes/system/trust.ts";
import { StartError } from "../../nodes/process/start_error.ts";
import { examplesOf } from "../dynamo/commands.ts";
import { isSystemError } from "../system_errors.ts";
import { ZoneLatency } from "../../lib/random/zone_latency.ts";

const EXIT_USAGE = 2;
const EXIT_DEFECT = 70;

/**
 * The flags and environment variables that were given, so that an error can name the one that set a
 * value.
 */
let given: GivenFlags = new Map();
/**
 * Warnings about environment variables. They are added to the error of a failed start, which a
 * misspelt variable may have caused.
 */
let variables: VariableReport = { summary: null, warnings: [] };
/** The exit code after a failed start that may succeed if it is repeated. */
let retryExitCode = EXIT_USAGE;

export interface NodeControls {
  /** Reads the node's credentials from their files again. */
  reload(): void;
  /** Stops the node, and ends the process. */
  stop(): void;
}

/**
 * Starts the node, and returns its controls. Returns null after `--help` or an error, in which case
 * the process ends by itself.
 */
export function runNode(): NodeControls | null {
  try {
    return start();
  } catch (error) {
    fail(error);
    return null;
  }
}

function start(): NodeControls | null {
  configureLog({ level: "info", format: asksForJson() ? "json" : "text" });
  given = givenFlags(Deno.args, environment);
  if (given.has("--help")) {
    console.log(`${nodeHelp()}\n${examplesOf("node")}`);
    return null;
  }
  variables = reportVariables(given, wholeEnvironment());
  const flags = parseFlags(given);
  retryExitCode = flags.retryExitCode ?? EXIT_USAGE;
  configureLog({ level: flags.logLevel ?? "info", format: flags.logFormat ?? "text" });
  // Uncaught errors go to the node's log. Deno would print them in its own format.
  addEventListener("error", (event) => failInstead(event, event.error));
  addEventListener("unhandledrejection", (event) => failInstead(event, event.reason));
  bypassProxyForLoopback();
  if (flags.kv.startsWith("https:")) addSystemRootsToDefaults(process.getBuiltinModule("node:tls"));
  const options = optionsOf(flags);
  const path = flags.initialConfig;
  const file = path === undefined
    ? undefined
    : parseInitialConfigFile(readFlagFile("--initial-config", path), path);
  let isAnnounced = false;
  const onStarted = async (node: RunningNode, log: NodeLog) => {
    // A launcher's node does not preload the API's schemas: a launcher starts many nodes, and most
    // never get a request that needs one.
    await Promise.all([node.settled, flags.child || preloadSchemas()]);
    await joinIfAsked(node, flags, log);
    const { url, service: { boot: { self: id }, self: { url: advertisedUrl } } } = node;
    const line = { ready: true, id, url, pid: Deno.pid, advertisedUrl };
    if (!isAnnounced) printLine(JSON.stringify(line));
    isAnnounced = true;
  };
  const runner = new NodeRunner({
    ...options,
    flags,
    file,
    variables,
    openLog,
    onStarted: (node, log) => void onStarted(node, log).catch(fail),
    onFailed: fail,
  });
  const exitAfter = (stopping: Promise<void>) => void stopping.then(() => exitAfterOutput(0), fail);
  const stop = () => exitAfter(runner.stop("prompt"));
  // A launcher's node stops without draining: the launcher polls `/ready` too, but is no load
  // balancer that needs time to react.
  const drainMs = flags.drainMs ?? (flags.child ? 0 : undefined);
  Deno.addSignalListener("SIGTERM", () => exitAfter(runner.drainAndStop(drainMs)));
  // A launcher's node ignores Ctrl-C, which reaches every process on the terminal, and waits for
  // the launcher to stop it.
  Deno.addSignalListener("SIGINT", flags.child ? () => {} : stop);
  if (flags.child) obeyParent().then(stop);
  runner.start();
  return { reload: () => runner.reload(), stop };
}

/**
 * If the node is not a member, joins the cluster if the flags ask for that, and otherwise logs how
 * the node can be added. Also logs when the node later leaves or is removed.
 */
async function joinIfAsked(node: RunningNode, flags: NodeFlags, log: NodeLog): Promise<void> {
  const { service } = node;
  const id = service.boot.self;
  const logEndOfMembership = () => {
    if (service.memberStatus === "left") {
      log.info(`'${id}' has left the cluster and can be stopped`);
    }
    if (service.memberStatus === "removed") {
      log.error(`'${id}' was removed from the cluster and serves no requests: stop it`);
    }
  };
  service.onMemberStatus(logEndOfMembership);
  if (service.memberStatus === "member" || service.memberStatus === "leaving") return;
  const { join, peers, weight, zone } = flags;
  const options = { log, joinAttributes: { weight, zone } };
  try {
    if (flags.admit && join !== undefined) {
      await admit(node, { ...options, join });
      return;
    }
    if (flags.admit && peers !== undefined && await admitThroughAny(node, options)) return;
  } catch (error) {
    await node.stop("prompt");
    throw error;
  }
  const { memberStatus, self: { url } } = service;
  if (memberStatus === "removed" && peers === undefined) return logEndOfMembership();
  const what = memberStatus === null
    ? "is not a member yet"
    : `${memberStatus === "left" ? "has left" : "was removed from"} the cluster`;
  log.info(
    `'${id}' ${what} and stores nothing: POST /membership/join adds it, as does ` +
      `'${commandLine(`admin join ${url}`)}'`,
  );
}

function optionsOf(flags: NodeFlags): NodeOptions {
  const { weight, zone, allowOrigins, loss, allowFaults = false, seed } = flags;
  return {
    kv: locateStore(flags.kv),
    keysMax: flags.keysMax ?? memoryBudget().keysMax,
    joinAttributes: { weight, zone },
    ...readCredentials(flags),
    allowOrigins,
    legs: flags.latency === undefined ? undefined : parseLegs(flags.latency),
    zones: flags.zoneMatrix && new ZoneLatency(flags.zoneMatrix),
    loss,
    allowFaults,
    listKeys: flags.listKeys === true,
    seed,
    restored: flags.restored,
    onDefect: (error) => {
      // After an internal error the node exits, as its state in memory may be wrong. Every
      // acknowledged write is already on disk.
      logDefect("Internal error, the node stops", error);
      exitAfterOutput(EXIT_DEFECT);
    },
  };
}

/**
 * True if the log format is JSON. This flag is read before the others, as an error in them must be
 * logged in that format too.
 */
function asksForJson(): boolean {
  const flag = Deno.args.join(" ").match(/.*--log-format[ =](\S*)/s)?.[1];
  return (flag ?? environment("DYNAMO_LOG_FORMAT")?.trim()) === "json";
}

function failInstead(event: Event, error: unknown): void {
  event.preventDefault();
  logDefect("Internal error, the node stops", error);
  exitAfterOutput(EXIT_DEFECT);
}

function fail(error: unknown): void {
  const expected = error instanceof ConfigError || error instanceof StartError ||
    error instanceof JoinError || isSystemError(error);
  const hints = variables.warnings.map(({ text }) => ` (${text})`).join("");
  if (expected) logStartError(namingSources(error.message, given) + hints);
  else logDefect("Internal error, the node stops", error);
  const isTemporary = error instanceof StartError ? error.isTemporary : isSystemError(error);
  if (isTemporary) exitAfterOutput(retryExitCode);
  else exitAfterOutput(expected ? EXIT_USAGE : EXIT_DEFECT);
}
