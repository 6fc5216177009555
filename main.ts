/**
 * `deno task start`: serves the dashboard, and starts a demo cluster.
 *
 * The dashboard is available at once, while the cluster starts. When this process ends, every node
 * ends too. On a signal the nodes are asked to stop. If the process is killed, each node sees its
 * standard input close. With `--attach`, the dashboard shows a cluster that runs elsewhere, and
 * leaves it running.
 */
import "./cli/refuse_old_runtime.ts";
import { Option } from "commander";
import { addAttachOptions, attachedBy, type AttachOptions } from "./cli/attach_options.ts";
import { userCommand } from "./cli/dynamo/user_command.ts";
import { warnOfIgnoredToken } from "./cli/ignored_token.ts";
import { kvExample } from "./cli/kv_example.ts";
import { EXIT_REFUSED, fail, integer, readArguments } from "./cli/options.ts";
import { launchCluster } from "./cluster/launcher/launcher.ts";
import { fetchPackages } from "./cluster/launcher/package_cache.ts";
import { LastingServer } from "./nodes/http/lasting_server.ts";
import { onDemand } from "./nodes/http/on_demand.ts";
import { operatingSystem } from "./nodes/system/operating_system.ts";
import { exitAfterOutput, printError as log, printLine as print } from "./nodes/system/output.ts";
import { PORT_MAX } from "./nodes/system/ports.ts";
import { startPoints } from "./server/runs/points_child.ts";
import { StorageError } from "./nodes/storage/storage.ts";
import { manifest } from "./routes/manifest.ts";
import { buildAssets } from "./server/assets.ts";
import { clientSender } from "./server/clusters/load_sender.ts";
import { ClusterRegistry, type Registered } from "./server/clusters/registry.ts";
import { createDashboard } from "./server/dashboard.ts";
import type { Laboratory } from "./server/runs/laboratory.ts";
import { openRunStore } from "./server/runs/open_store.ts";

const HOST = "127.0.0.1";
const PORT_DEFAULT = 8_000;
const DEMO = { name: "demo", nodes: 5, n: 3, r: 2, w: 2 };

interface StartOptions extends AttachOptions {
  readonly port: number;
  readonly cluster: boolean;
  readonly data?: string;
}

function readOptions(): StartOptions {
  const command = userCommand("start", "The dashboard, with a demo cluster, until Ctrl-C.")
    .addOption(
      new Option("--port <port>", "the port of the dashboard; 0 for any free one")
        .argParser(integer(0, PORT_MAX)).default(PORT_DEFAULT),
    )
    .option("--no-cluster", "start no demo cluster")
    .addOption(
      new Option("--data <dir>", "keep the runs of experiments in this directory")
        .default(undefined, "data/dashboard"),
    );
  addAttachOptions(command);
  readArguments(command);
  return command.opts<StartOptions>();
}

function refusePort(port: number): never {
  fail(
    `Cannot listen on port ${port} of ${HOST}: it is taken.\n` +
      "Stop the program that listens there, or use another port with --port (0: any free one)",
    EXIT_REFUSED,
  );
}

/** Starts the demo cluster in the background. */
function startDemo(registry: ClusterRegistry): Registered {
  const { name, nodes, n, r, w } = DEMO;
  return registry.launch({ nodes, config: { n, r, w }, port: 0 }, name);
}

/** Prints how to use the demo cluster, once it has started. */
async function printDemoHelp({ live }: Registered): Promise<void> {
  await live.settled;
  if (live.failure !== null) return log(`The demo cluster did not start.\n${live.failure}`);
  const { nodes } = live.summary();
  const [first, second] = nodes;
  if (live.state !== "running" || first === undefined || second === undefined) return;
  const { curl } = operatingSystem();
  const { secretFile } = live.requireLaunched("name its secret");
  print(
    [
      `Cluster ${DEMO.name}: ${DEMO.nodes} nodes, N=${DEMO.n} R=${DEMO.r} W=${DEMO.w}. Try:`,
      `  ${curl} -X PUT --data-binary hello ${first.url}/kv/greeting`,
      `  ${curl} ${second.url}/kv/greeting`,
      ...kvExample(nodes),
      `Its secret, for the nodes' /debug and /membership, is in: ${secretFile}`,
    ].join("\n"),
  );
}

async function main(): Promise<void> {
  const options = readOptions();
  const attached = await attachedBy(options, log);
  const registry = new ClusterRegistry({
    launch: launchCluster,
    loadSender: clientSender,
    keepsHistory: true,
  });
  const assets = buildAssets(fetchPackages);
  const store = await openRunStore(options.data, log).catch((error) => {
    if (error instanceof StorageError) fail(`--data: ${error.message}`, EXIT_REFUSED);
    throw error;
  });
  let loaded: Promise<Laboratory> | undefined;
  const module = onDemand(HOST, () => import("./server/runs/laboratory.ts"));
  const laboratory = () =>
    loaded ??= module().then(({ Laboratory }) => Laboratory.open(store, startPoints));
  const dashboard = createDashboard({
    manifest,
    registry,
    laboratory,
    assets,
    onError: (error) => log(error instanceof Error ? error.stack ?? error.message : String(error)),
  });
  let server: LastingServer<Deno.NetAddr>;
  try {
    const common = { hostname: HOST, onListen: () => {}, automaticCompression: true };
    server = new LastingServer<Deno.NetAddr>({
      serve: (signal, handler, addr) =>
        Deno.serve({ ...common, signal, port: addr?.port ?? options.port }, handler),
      warn: log,
    }, dashboard);
  } catch (error) {
    if (error instanceof Deno.errors.AddrInUse) refusePort(options.port);
    throw error;
  }
  const ending = endOnSignals();
  if (attached === null) warnOfIgnoredToken(log);
  const live = attached && registry.attach(attached).live;
  print(`Dynamo Simulator: http://${HOST}:${server.addr.port}/`);
  if (live !== null) {
    print(
      `Attached to a running cluster: http://${HOST}:${server.addr.port}/clusters/${live.id}\n` +
        "Every user of this machine can read and write its keys there. Ctrl-C leaves its nodes running.",
    );
  } else if (options.cluster) {
    print("Open it in a browser. Five nodes are starting. Ctrl-C stops everything.");
  } else print("Open it in a browser and start a cluster. Ctrl-C stops everything.");
  void assets.then(({ warning }) => {
    if (warning !== null) log(warning);
  });
  for (const warning of attached?.warnings ?? []) log(`warning: ${warning}`);
  if (options.cluster && attached === null) void printDemoHelp(startDemo(registry));
  await ending;
  await Promise.all([registry.close(), loaded?.then(({ runs }) => runs.close())]);
  // The process can exit without waiting for the server, as its event streams have ended with their
  // clusters.
  await exitAfterOutput(0);
}

/** Resolves at the first SIGINT, SIGTERM or SIGHUP. Later signals are ignored. */
function endOnSignals(): Promise<void> {
  const signals = ["SIGINT", "SIGTERM", "SIGHUP"] as const;
  const { promise, resolve } = Promise.withResolvers<void>();
  for (const signal of signals) Deno.addSignalListener(signal, () => resolve());
  return promise;
}

if (import.meta.main) await main();
