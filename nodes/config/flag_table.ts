/**
 * The table of a node's flags, each with its description and its parser, and the text of `--help`.
 */
import { Command, InvalidArgumentError, Option } from "commander";
import { LOSS_MAX } from "../../lib/config/cluster_fits.ts";
import { CONFIG_SETTINGS, flagOf, LAUNCH_ABOUT } from "../../lib/config/cluster_settings.ts";
import {
  clusterConfig,
  fixedPart,
  NAME_PATTERN,
  NAME_RULE,
} from "../../lib/dynamo/types/config.ts";
import { WEIGHT_MAX } from "../../lib/node_api/limits.ts";
import { commandLine } from "../../lib/text/command.ts";
import { LOG_FORMATS, LOG_LEVELS } from "../system/log.ts";
import {
  decimal,
  httpUrl,
  integer,
  latencySpec,
  origin,
  settingOption,
  timed,
  usual,
  zoneSpecs,
} from "./flag_values.ts";
import { HOST_DEFAULT, isWildcardUrl, PORT_DEFAULT } from "./own_address.ts";
import { parsePeers } from "./peer_list.ts";

export const ID_DEFAULT = "n1";

/** A Commander option whose parser returns a `T`. */
export type Flag<T> = Option & { readonly valueType?: T };

/** Defines a flag. Without `parse`, the flag's value is the given text. */
function flag<T = string>(syntax: string, about: string, parse?: (text: string) => T): Flag<T> {
  return parse ? new Option(syntax, about).argParser(parse) : new Option(syntax, about);
}

function choice<T extends string>(syntax: string, about: string, choices: readonly T[]): Flag<T> {
  return new Option(syntax, about).choices(choices);
}

function refuse(requirement: string): never {
  throw new InvalidArgumentError(`It must be ${requirement}.`);
}

const isTrue = (text: string): boolean => text === "true";
const name = (text: string): string => NAME_PATTERN.test(text) ? text : refuse(NAME_RULE);

/**
 * Parses `--kv`. SQLite would read a `file:` URL as a URI, and store the data in a different place
 * than its lock, or only in memory.
 */
const location = (text: string): string =>
  text.startsWith("file:") ? refuse("a path, not a file: URL") : text;

const ownUrl = (text: string): string =>
  isWildcardUrl(origin(text))
    ? refuse("an address that others can call, not one for all interfaces")
    : origin(text);

const weight = (text: string): number =>
  /^\d{1,4}(\.\d{1,9})?$/.test(text) && Number(text) > 0 && Number(text) <= WEIGHT_MAX
    ? Number(text)
    : refuse(`a number above 0, at most ${WEIGHT_MAX}`);

/** The flags that configure this node itself, as opposed to the cluster's settings. */
export const FLAGS = {
  id: flag("--id <id>", `the node's id in the cluster ${usual(ID_DEFAULT)}`, name),
  host: flag(
    "--host <address>",
    `the address to listen on; beyond loopback it needs a secret ${usual(HOST_DEFAULT)}`,
  ),
  port: flag(
    "--port <port>",
    "the port to listen on; 0 for any free port " +
      usual(`the port of its URL in the initial configuration, or ${PORT_DEFAULT}`),
    integer(0, 65_535),
  ),
  kv: flag(
    "--kv <path-or-url>",
    `its data: a file, or a KV Connect service ${usual("data/ID/node.sqlite3")}`,
    location,
  ),
  restored: flag(
    "--restored <name>",
    "the disks of all nodes are snapshots, and one backup of this name; each name counts once",
    name,
  ),
  keysMax: flag(
    "--keys-max <count>",
    `refuse new keys from this number on ${usual("what the node's memory allows")}`,
    integer(1, 1_000_000_000),
  ),
  peers: flag(
    "--peers <list>",
    "the founders, as ID=URL,ID=URL; the node's own entry gives the defaults of --url, --port and " +
      "--host (its IP address, or 0.0.0.0 for a name)",
    parsePeers,
  ),
  join: flag("--join <url>", "a node of the cluster to join; a new node waits for it", httpUrl),
  clusterId: flag(
    "--cluster-id <id>",
    "run only in the cluster with this id, which `admin status` prints: an empty disk waits for a " +
      "running member, and a disk of another cluster is refused",
    name,
  ),
  noAdmit: flag("--no-admit", "a new node waits until POST /membership/join adds it", isTrue),
  weight: flag(
    "--weight <number>",
    `with --peers or --join: relative capacity, which sets its share of the ring ${usual(1)}`,
    weight,
  ),
  zone: flag(
    "--zone <name>",
    "with --peers or --join: its zone; the replicas of a key are placed in different zones",
    name,
  ),
  url: flag("--url <url>", `the URL at which others reach it ${usual("http://HOST:PORT")}`, ownUrl),
  initialConfig: flag("--initial-config <file>", "the initial configuration, from a file"),
  secretFile: flag("--secret-file <file>", "the cluster's secret; or the variable DYNAMO_SECRET"),
  kvTokenFile: flag("--kv-token-file <file>", "the clients' token for /kv; or DYNAMO_KV_TOKEN"),
  dropsKvToken: flag(
    "--no-kv-token",
    "serve /kv to every client, though this node or its cluster has a token",
    isTrue,
  ),
  cert: flag("--cert <file>", "serve TLS with this certificate (PEM)"),
  key: flag("--key <file>", "the key of that certificate (PEM)"),
  ca: flag("--ca <file>", "certificates to trust in addition to the system's (PEM)"),
  drainMs: flag(
    "--drain-ms <ms>",
    "after SIGTERM, serve so long with /ready off " +
      usual("5000 if /ready was asked in the last minute, otherwise 0"),
    timed(integer(0, 600_000)),
  ),
  retryExitCode: flag(
    "--retry-exit-code <code>",
    `exit code of a start that may work later, as when the port is taken ${usual(2)}`,
    integer(1, 125),
  ),
  allowOrigin: flag("--allow-origin <url>", LAUNCH_ABOUT.allowOrigin, origin),
  latency: flag("--latency <spec>", LAUNCH_ABOUT.latency, latencySpec),
  zoneMatrix: flag(
    "--zone-matrix <json>",
    `in place of --latency between zones, as in '{"eu":{"us":"40"}}'`,
    zoneSpecs,
  ),
  loss: flag("--loss <share>", LAUNCH_ABOUT.loss, decimal(0, LOSS_MAX)),
  listKeys: flag("--list-keys", "let clients list keys; otherwise that needs the secret", isTrue),
  allowFaults: flag("--allow-faults", "allow /faults to inject faults", isTrue),
  seed: flag(
    "--seed <text>",
    `seed for latencies, choices and the ring that --peers founds ${usual("random")}`,
  ),
  logLevel: choice("--log-level <level>", `debug logs each request ${usual("info")}`, LOG_LEVELS),
  logFormat: choice(
    "--log-format <format>",
    `json is an object a line ${usual("text")}`,
    LOG_FORMATS,
  ),
  child: flag("--child", "stop when standard input closes; ignore Ctrl-C and variables", isTrue),
  help: flag("-h, --help", "display help for command", isTrue),
};

const CLUSTER_DEFAULT = clusterConfig().cluster;
const QUORUM_DEFAULT = "2, or 1 if N is 1";
/** The defaults that `--help` shows for N, R and W. A node that founds a cluster alone has N=1. */
const OWN_DEFAULTS: Readonly<Record<string, string>> = {
  n: "3 with --peers, otherwise 1",
  r: QUORUM_DEFAULT,
  w: QUORUM_DEFAULT,
};

/** The flags for the cluster's settings. Each flag's `attributeName` is the setting's name. */
export const SETTINGS: readonly Option[] = [
  flag("--cluster <name>", `the cluster's name ${usual(CLUSTER_DEFAULT)}`, name),
  ...CONFIG_SETTINGS.map((setting) =>
    settingOption({ ...setting, default: OWN_DEFAULTS[setting.name] ?? setting.default })
  ),
];

/** Maps each alias to its main flag. An alias without a value sets that flag to `false`. */
export const ALIASES: ReadonlyMap<Option, string> = new Map([
  [flag("--name <name>", "the same as --cluster"), "--cluster"],
  ...CONFIG_SETTINGS.filter(({ input }) => input.kind === "flag").map(({ name }) => {
    const off = name === "sloppy" ? "--strict" : flagOf(name).replace("--", "--no-");
    return [flag(off, `the same as ${flagOf(name)} false`), flagOf(name)] as const;
  }),
]);

export const OPTIONS: readonly Option[] = [...Object.values(FLAGS), ...SETTINGS, ...ALIASES.keys()];

const ABOUT = `One node of a Dynamo cluster.

With --peers, all nodes have one command line but for --id, and start in any order. On empty disks \
they wait until "admin init" creates their cluster; N, R and W are then 3, 2 and 2 by \
default. Later the same line restarts a member, refills an empty disk, or lets a node with a new id \
join. A node that has left or was removed does not join again by itself.

On an empty disk, without --peers, --join and --initial-config, it founds a cluster of one node. \
That cluster keeps ONE copy of each key for good, unless you give --n 3. With --join and a new id it \
joins the cluster: ranges of keys move to it while all nodes continue to serve requests.

The disk remembers the cluster, the id, the address and the settings, so a restart needs only --kv, \
and the files of secret, token and certificates. SIGHUP reads those files again. A member that \
restarts at another address tells the others.

Each flag has a variable: DYNAMO_ID, DYNAMO_PEERS, DYNAMO_SECRET_FILE and so on. A switch takes true \
or false. Flags win over variables. A time is in ms, unless it has a unit: 5s, 2min.`;

export function nodeHelp(): string {
  const command = new Command(commandLine("node")).description(ABOUT).helpOption(false)
    .usage("--id ID [--peers LIST | --join URL | --initial-config FILE] [options]")
    .configureHelp({ helpWidth: 100 });
  const fixed = fixedPart(clusterConfig());
  for (const option of SETTINGS) {
    option.helpGroup(
      option.attributeName() in fixed
        ? "Settings that are fixed when the cluster is founded:"
        : "Settings that can change at every start. A node that joins takes them from the cluster:",
    );
  }
  for (const option of ALIASES.keys()) option.helpGroup("Other names:");
  for (const option of OPTIONS) command.addOption(option);
  return command.helpInformation();
}
