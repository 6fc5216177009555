/** Parses the values of a node's flags, and checks that they fit together. */
import { InvalidArgumentError, type Option } from "commander";
import { type ClusterConfig, ConfigError } from "../../lib/dynamo/types/config.ts";
import { type Flag, FLAGS, ID_DEFAULT, SETTINGS } from "./flag_table.ts";
import { CONFIG_SOURCES, type GivenFlags, givenFlags } from "./given_flags.ts";
import { addressAmong } from "./peer_list.ts";

export { ID_DEFAULT };

type Values = {
  readonly [name in keyof typeof FLAGS]: typeof FLAGS[name] extends Flag<infer T> ? T | undefined
    : never;
};

/** A node's parsed flags. An undefined one was not given, so the disk or a default decides. */
export interface NodeFlags extends Omit<Values, "noAdmit" | "allowOrigin"> {
  readonly kv: string;
  /** True if a node that is not a member joins by itself, and false with `--no-admit`. */
  readonly admit: boolean;
  readonly allowOrigins: readonly string[];
  /** The cluster settings that were given as flags or variables. */
  readonly config: Partial<ClusterConfig>;
}

/** Parses the flags of a command line, ignoring environment variables. */
export function readFlags(args: readonly string[]): NodeFlags {
  return parseFlags(givenFlags(args));
}

/** Parses and checks the given flags. Throws a {@link ConfigError} that says what is allowed. */
export function parseFlags(given: GivenFlags): NodeFlags {
  const { noAdmit, allowOrigin: _, ...values } = Object.fromEntries(
    Object.entries(FLAGS).map(([name, option]) => [name, lastValue(given, option)]),
  ) as Values;
  const [source, second] = CONFIG_SOURCES.filter((flag) => given.has(flag));
  if (second !== undefined) {
    throw new ConfigError(
      `${source} and ${second} cannot be combined: each one provides the initial configuration`,
    );
  }
  const { id, peers, host, port, url, cert, key } = values;
  if ((cert === undefined) !== (key === undefined)) {
    throw new ConfigError("--cert and --key must be given together: one of them is missing");
  }
  // Applications often set DYNAMO_URL to the node that they call, so a mismatch is likely a
  // mistake. The flag `--url` may differ from the list, for a member that moves.
  const listed = peers?.find((peer) => peer.id === id)?.url;
  if (given.get("--url")?.source === "DYNAMO_URL" && listed !== undefined && listed !== url) {
    throw new ConfigError(
      `DYNAMO_URL is ${url}, but --peers lists '${id}' at ${listed}. The variable gives this ` +
        "node's own address: unset it, or make the two agree",
    );
  }
  const { source: originSource = "", texts: origins = [] } = given.get("--allow-origin") ?? {};
  return {
    ...values,
    ...peers && addressAmong(peers, id, { host, port, url, cert }),
    kv: values.kv ?? `data/${id ?? ID_DEFAULT}/node.sqlite3`,
    admit: noAdmit !== true,
    allowOrigins: origins.map((text) => parsed(FLAGS.allowOrigin, originSource, text) as string),
    config: configIn(given),
  };
}

/** Returns the cluster settings that were given. `clusterConfig` later checks that they agree. */
function configIn(given: GivenFlags): Partial<ClusterConfig> {
  return Object.fromEntries(SETTINGS.flatMap((option) => {
    const value = lastValue(given, option);
    if (value === undefined) return [];
    return [[option.attributeName(), option.optional ? value === "true" : value]];
  }));
}

function lastValue(given: GivenFlags, option: Option): unknown {
  const found = given.get(`--${option.name()}`);
  return found && parsed(option, found.source, found.texts.at(-1) as string);
}

function parsed(option: Option, source: string, text: string): unknown {
  try {
    return option.parseArg ? option.parseArg(text, undefined) : text;
  } catch (error) {
    if (!(error instanceof InvalidArgumentError)) throw error;
    throw new ConfigError(`${source} '${text}' is invalid. ${error.message}`);
  }
}
