/**
 * The command line of a node. It is parsed with `node:util` and not with the library of the other
 * commands, because a cluster starts many nodes and that library takes time to load.
 */
import { parseArgs } from "node:util";
import { DEPRECATED_NODE_FLAGS } from "../../lib/deprecated_names.ts";
import {
  type ClusterConfig,
  clusterConfig,
  CONFIG_BOUNDS,
  ConfigError,
  fixedPart,
  tunablePart,
} from "../../lib/dynamo/types/config.ts";
import { LOSS_MAX } from "../../lib/config/cluster_fits.ts";
import { flagOf } from "../../lib/config/cluster_settings.ts";
import { withoutUnit } from "../../lib/random/duration.ts";
import { wholeNumberIn } from "../../lib/whole_numbers.ts";
import { WEIGHT_MAX } from "./cluster_config_file.ts";
import { LOG_FORMATS, LOG_LEVELS, type LogSettings } from "../system/log.ts";
import { HOST_DEFAULT, isWildcardUrl, PORT_DEFAULT } from "./own_address.ts";
import { addressAmong, type ListedPeer, parsePeers } from "./peer_list.ts";

export const ID_DEFAULT = "n1";
/** A node that founds a cluster alone keeps one copy, unless it is told otherwise. */
const DEFAULTS = clusterConfig({ n: 1 });

/** What is undefined was not given: the node's disk or a default decides. */
export interface NodeFlags {
  readonly help: boolean;
  readonly id: string | undefined;
  readonly host: string | undefined;
  readonly port: number | undefined;
  readonly kv: string;
  readonly keysMax: number | undefined;
  readonly initialConfig: string | undefined;
  readonly join: string | undefined;
  /** The founders, by id. The address has its defaults from this list. */
  readonly peers: readonly ListedPeer[] | undefined;
  /** Whether a node that is not a member joins by itself. */
  readonly admit: boolean;
  /** The URL at which others reach it, if host and port do not give it. */
  readonly url: string | undefined;
  readonly weight: number | undefined;
  readonly zone: string | undefined;
  readonly secretFile: string | undefined;
  readonly kvTokenFile: string | undefined;
  /** Whether `/kv` is meant to be open, although it has demanded a token. */
  readonly dropsKvToken: boolean;
  readonly latency: string | undefined;
  readonly loss: number | undefined;
  readonly allowFaults: boolean;
  readonly allowOrigins: readonly string[];
  readonly child: boolean;
  /** How long the node serves on after SIGTERM. */
  readonly drainMs: number | undefined;
  readonly log: LogSettings;
  readonly seed: string | undefined;
  readonly cert: string | undefined;
  readonly key: string | undefined;
  readonly ca: string | undefined;
  /** The given part of the cluster's configuration. */
  readonly config: Partial<ClusterConfig>;
}

export const USAGE = `One node of a Dynamo cluster.

  deno task node --id n1 --peers n1=URL,n2=URL,n3=URL --secret-file FILE [options]
  deno task node --id n1 --port 9101 [--join URL | --initial-config FILE] [options]

With --peers, all nodes have one command line but for --id, and start in any order. They found a cluster
when each listed node has answered that it has none; N, R and W are then 3, 2 and 2 by default. Later the
same line restarts a member, refills an empty disk, or lets a node with a new id join. A node that has left
or was removed does not join again by itself.

On an empty disk, without --peers, --join and --initial-config, it founds a cluster of one node. That
cluster keeps ONE copy of each key for good, unless you give --n 3. With --join and a new id it joins the
cluster: ranges of keys move to it while all nodes continue to serve requests.

The disk remembers the cluster, the id, the address and the settings, so a restart needs only --kv, and the
files of secret, token and certificates. A member that restarts at another address tells the others.

Each flag has a variable: DYNAMO_ID, DYNAMO_PEERS, DYNAMO_SECRET_FILE and so on. A switch takes true or
false. Flags win over variables.

  --id ID              the node's id in the cluster (default: ${ID_DEFAULT})
  --host ADDR          the address to listen on (default: ${HOST_DEFAULT}); beyond loopback it needs a secret
  --port PORT          the port to listen on; 0 for any free port (default: the port of its URL in the
                       initial configuration, or ${PORT_DEFAULT})
  --kv PATH_OR_URL     its data: a file, or a KV Connect service (default: data/ID/node.sqlite3)
  --keys-max NUMBER    refuse new keys from this number on (default: what the node's memory allows)
  --peers LIST         the founders, as ID=URL,ID=URL; the node's own entry gives the defaults of --url,
                       --port and --host (its IP address, or 0.0.0.0 for a name)
  --join URL           a node of the cluster to join; a new node waits until that node answers
  --no-admit           a new node does not join, but waits until POST /membership/join adds it
  --weight W           with --peers or --join: relative capacity, to which its share of the ring is
                       proportional (default: 1)
  --zone NAME          with --peers or --join: its zone; the replicas of a key are placed in different
                       zones (default: none)
  --url URL            the URL at which others reach it (default: http://HOST:PORT)
  --initial-config FILE  the initial configuration, from a file
  --secret-file FILE   the cluster's secret; alternatively the environment variable DYNAMO_SECRET
  --kv-token-file FILE a token that clients must send to /kv; alternatively DYNAMO_KV_TOKEN
  --no-kv-token        open /kv to every client on a node that has demanded a token
  --cert FILE --key FILE   serve TLS with this certificate and key (PEM)
  --ca FILE            certificates to trust in addition to the system's (PEM)
  --drain-ms MS        after SIGTERM, serve so long with /ready off (default: 5000 if /ready was asked
                       in the last minute, otherwise 0). SIGHUP reads the five files above again
  --allow-origin URL   a web origin that may read answers; can be given several times
  --latency SPEC       delay messages to replicas: 'uniform(0,20)', 'W=exp(1);A,R,S=0.5', 'LNKD-DISK'
                       (default: none)
  --loss SHARE         lose this share of the messages between nodes, 0 to ${LOSS_MAX} (default: 0)
  --allow-faults       allow /faults to inject faults
  --seed TEXT          seed of the random numbers for latencies and choices, and of the ring that --peers
                       founds (default: random)
  --log-level LEVEL    debug (a line for each request), info, warn or error (default: info)
  --log-format FORMAT  text, or json for one object on each line (default: text)
  --name NAME          the same as --cluster
  --child              stop when standard input closes, and ignore Ctrl-C and the variables

Settings that are fixed when the cluster is founded:
${settingLines(fixedPart(DEFAULTS))}

Settings that can change at every start. A node that joins takes them from the cluster:
${settingLines(tunablePart(DEFAULTS))}
`;

/** `parseArgs` names an option by its flag without the dashes. */
function optionOf(setting: string): string {
  return flagOf(setting).slice("--".length);
}

/** Returns the option that turns a setting off. */
function oppositeOf(setting: string): string {
  return setting === "sloppy" ? "strict" : `no-${optionOf(setting)}`;
}

function settingLines(defaults: object): string {
  const derived: Readonly<Record<string, string>> = {
    n: "3 with --peers, otherwise 1",
    r: "2, or 1 if N is 1",
    w: "2, or 1 if N is 1",
    patienceMs: "a quarter of the timeout",
  };
  return Object.entries(defaults).map(([name, value]) => {
    const [on, off] = [flagOf(name), `--${oppositeOf(name)}`];
    const [flag, shown] = typeof value === "boolean"
      ? [`${on}, ${off}`, value ? on : off]
      : [`${on} ${typeof value === "number" ? "NUMBER" : "NAME"}`, derived[name] ?? value];
    return `  ${flag.padEnd(40)} (default: ${shown})`;
  }).join("\n");
}

const TEXT = { type: "string" } as const;
const SWITCH = { type: "boolean", default: false } as const;

const FLAGS = {
  "help": { ...SWITCH, short: "h" },
  "id": TEXT,
  "host": TEXT,
  "port": TEXT,
  "kv": TEXT,
  "keys-max": TEXT,
  "initial-config": TEXT,
  "join": TEXT,
  "peers": TEXT,
  "name": TEXT,
  "no-admit": SWITCH,
  "url": TEXT,
  "weight": TEXT,
  "zone": TEXT,
  "secret-file": TEXT,
  "kv-token-file": TEXT,
  "no-kv-token": SWITCH,
  "latency": TEXT,
  "loss": TEXT,
  "allow-faults": SWITCH,
  "allow-origin": { ...TEXT, multiple: true },
  "child": SWITCH,
  "drain-ms": TEXT,
  "log-level": TEXT,
  "log-format": TEXT,
  "seed": TEXT,
  "cert": TEXT,
  "key": TEXT,
  "ca": TEXT,
} as const;

const SETTING_FLAGS = Object.fromEntries<typeof TEXT | typeof SWITCH>(
  Object.entries(DEFAULTS).flatMap(([name, value]) =>
    typeof value === "boolean"
      ? [[optionOf(name), SWITCH], [oppositeOf(name), SWITCH]]
      : [[optionOf(name), TEXT]] as [string, typeof TEXT | typeof SWITCH][]
  ),
);

const HIDDEN_FLAGS = Object.fromEntries(
  Object.entries(DEPRECATED_NODE_FLAGS)
    .map(([name, deprecated]) => [deprecated, FLAGS[name as keyof typeof DEPRECATED_NODE_FLAGS]]),
);

/** All flags but the deprecated ones, by their names without the dashes. */
export const OPTIONS: Readonly<Record<string, { type: "string" | "boolean"; multiple?: boolean }>> =
  { ...FLAGS, ...SETTING_FLAGS };

/** For each option that turns a setting on, the one that turns it off. */
export const OPPOSITES: Readonly<Record<string, string>> = Object.fromEntries(
  Object.entries(DEFAULTS).filter(([, value]) => typeof value === "boolean")
    .map(([name]) => [optionOf(name), oppositeOf(name)]),
);

type Values = Readonly<Record<string, string | boolean | string[] | undefined>>;

/** The options that the command line has. Throws {@link ConfigError}. */
export function givenOptions(args: readonly string[]): string[] {
  const values = withCurrentNames(parsed(args));
  return Object.keys(values).filter((name) => values[name] !== undefined && values[name] !== false);
}

/** Throws {@link ConfigError} that names the flag, its value and what is allowed. */
export function readFlags(args: readonly string[]): NodeFlags {
  const values = withCurrentNames(parsed(args));
  const text = (name: keyof typeof FLAGS) => values[name] as string | undefined;
  const id = text("id");
  if (id !== undefined && !/^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$/.test(id)) {
    throw new ConfigError(
      `--id must be 1 to 64 of A-Z a-z 0-9 . _ - and start with a letter or digit: it is '${id}'`,
    );
  }
  const [source, second] = ["peers", "join", "initial-config"].filter((name) => name in values);
  if (second !== undefined) {
    throw new ConfigError(
      `--${source} and --${second} cannot be combined: each one provides the initial configuration`,
    );
  }
  if ((text("cert") === undefined) !== (text("key") === undefined)) {
    throw new ConfigError("--cert and --key must be given together: one of them is missing");
  }
  const url = originOf("url", text("url"));
  if (url !== undefined && isWildcardUrl(url)) {
    throw new ConfigError(
      `--url must be an address that others can call, not one for all interfaces: it is '${url}'`,
    );
  }
  const list = text("peers");
  const peers = list === undefined ? undefined : parsePeers(list);
  const port = wholeNumber("port", text("port"), 0, 65_535);
  const address = { host: text("host"), port, url, cert: text("cert") };
  return {
    help: values.help === true,
    id,
    ...peers === undefined ? address : addressAmong(peers, id, address),
    peers,
    kv: storeLocation(text("kv")) ?? `data/${id ?? ID_DEFAULT}/node.sqlite3`,
    keysMax: wholeNumber("keys-max", text("keys-max"), 1, 1_000_000_000),
    initialConfig: text("initial-config"),
    join: urlOf("join", text("join")),
    admit: values["no-admit"] !== true,
    weight: weightIn(text("weight")),
    zone: zoneIn(text("zone")),
    secretFile: text("secret-file"),
    kvTokenFile: text("kv-token-file"),
    dropsKvToken: values["no-kv-token"] === true,
    latency: text("latency"),
    loss: lossIn(text("loss")),
    allowFaults: values["allow-faults"] === true,
    allowOrigins: ((values["allow-origin"] ?? []) as string[]).map((origin) =>
      originOf("allow-origin", origin) as string
    ),
    child: values.child === true,
    drainMs: wholeNumber("drain-ms", text("drain-ms"), 0, 600_000),
    log: {
      level: oneOf("log-level", text("log-level") ?? "info", LOG_LEVELS),
      format: oneOf("log-format", text("log-format") ?? "text", LOG_FORMATS),
    },
    seed: text("seed"),
    key: text("key"),
    ca: text("ca"),
    config: configIn(values),
  };
}

/** SQLite would read `file:` as a URI, and keep the data elsewhere than its lock, or only in memory. */
function storeLocation(given: string | undefined): string | undefined {
  if (!given?.startsWith("file:")) return given;
  throw new ConfigError(`--kv must be a path, not a file: URL: current value is ${given}`);
}

function parsed(args: readonly string[]): Values {
  try {
    return parseArgs({
      args: withSwitches(args),
      options: { ...OPTIONS, ...HIDDEN_FLAGS },
      strict: true,
    })
      .values as Values;
  } catch (error) {
    throw new ConfigError(`${(error as Error).message}. See --help`);
  }
}

/** Turns `--sloppy false`, as the other commands take it, into the switch that means the same. */
function withSwitches(args: readonly string[]): string[] {
  const rest = [...args];
  const result: string[] = [];
  for (let arg = rest.shift(); arg !== undefined; arg = rest.shift()) {
    const [, option = "", attached] = /^--([a-z-]+)(?:=(true|false))?$/.exec(arg) ?? [];
    if (!Object.hasOwn(OPPOSITES, option)) result.push(arg);
    else {
      const value = attached ?? (/^(true|false)$/.test(rest[0] ?? "") ? rest.shift() : "true");
      result.push(`--${value === "true" ? option : OPPOSITES[option]}`);
    }
  }
  return result;
}

function withCurrentNames(values: Values): Values {
  const current = { ...values };
  for (const [name, deprecated] of Object.entries(DEPRECATED_NODE_FLAGS)) {
    if (values[deprecated] === undefined) continue;
    if (values[name] !== undefined) {
      throw new ConfigError(`--${deprecated} is a deprecated name of --${name}: give only one`);
    }
    current[name] = values[deprecated];
  }
  if (values.name === undefined) return current;
  if (values.cluster !== undefined) {
    throw new ConfigError("--name is another name of --cluster: give only one");
  }
  current.cluster = values.name;
  return current;
}

/** The settings that are given. `clusterConfig` checks names, and how the settings fit together. */
function configIn(values: Values): Partial<ClusterConfig> {
  return Object.fromEntries(
    Object.keys(DEFAULTS).map((name) => [name, settingIn(values, name)])
      .filter(([, value]) => value !== undefined),
  );
}

function settingIn(values: Values, name: string): unknown {
  const flag = optionOf(name);
  const given = values[flag];
  if (typeof given === "boolean") {
    const isOff = values[oppositeOf(name)] === true;
    if (given && isOff) {
      throw new ConfigError(`--${flag} and --${oppositeOf(name)} cannot be combined`);
    }
    return given || isOff ? given : undefined;
  }
  if (typeof given !== "string") return undefined;
  if (name in CONFIG_BOUNDS) {
    const [least, most] = CONFIG_BOUNDS[name as keyof typeof CONFIG_BOUNDS];
    return wholeNumber(flag, name.endsWith("Ms") ? withoutUnit(given) : given, least, most);
  }
  return typeof DEFAULTS[name as keyof ClusterConfig] === "number" ? Number(given) : given;
}

function wholeNumber(
  name: string,
  value: string | undefined,
  min: number,
  max: number,
): number | undefined {
  if (value === undefined) return undefined;
  const number = wholeNumberIn(value, min, max);
  if (number !== undefined) return number;
  throw new ConfigError(
    `--${name} must be a whole number from ${min} to ${max}: current value is '${value}'`,
  );
}

function oneOf<T extends string>(name: string, value: string, allowed: readonly T[]): T {
  if (allowed.includes(value as T)) return value as T;
  throw new ConfigError(
    `--${name} must be one of ${allowed.join(", ")}: current value is '${value}'`,
  );
}

function weightIn(value: string | undefined): number | undefined {
  if (value === undefined) return undefined;
  const number = /^\d{1,4}(\.\d{1,9})?$/.test(value) ? Number(value) : NaN;
  if (number > 0 && number <= WEIGHT_MAX) return number;
  throw new ConfigError(
    `--weight must be a number above 0, at most ${WEIGHT_MAX}: current value is '${value}'`,
  );
}

function lossIn(value: string | undefined): number | undefined {
  if (value === undefined) return undefined;
  const number = value.trim() === "" ? NaN : Number(value);
  if (number >= 0 && number <= LOSS_MAX) return number;
  throw new ConfigError(
    `--loss must be a number from 0 to ${LOSS_MAX}: current value is '${value}'`,
  );
}

function zoneIn(value: string | undefined): string | undefined {
  if (value === undefined || /^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$/.test(value)) return value;
  throw new ConfigError(
    "--zone must be 1 to 64 of A-Z a-z 0-9 . _ - and start with a letter or digit: current value is " +
      `'${value}'`,
  );
}

function originOf(name: string, value: string | undefined): string | undefined {
  const url = urlOf(name, value);
  return url === undefined ? undefined : new URL(url).origin;
}

function urlOf(name: string, value: string | undefined): string | undefined {
  if (value === undefined) return undefined;
  const url = URL.canParse(value) ? new URL(value) : null;
  if (url === null || !["http:", "https:"].includes(url.protocol)) {
    throw new ConfigError(
      `--${name} must be a URL such as http://127.0.0.1:9101: current value is '${value}'`,
    );
  }
  return value;
}
