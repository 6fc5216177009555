/**
 * Declares and checks command-line flags, in the same way for all commands.
 *
 * For a wrong value, a command prints the flag, the value and what is allowed on stderr and exits
 * with code 2, before it starts anything. The flags that describe a cluster are declared once, for
 * all commands that start or simulate one.
 */
import { Command, CommanderError, InvalidArgumentError, Option } from "commander";
import type { ConfigError } from "../lib/dynamo/types/config.ts";
import {
  CONFIG_SETTINGS,
  flagOf,
  LAUNCH_ABOUT,
  type SettingGroup,
} from "../lib/config/cluster_settings.ts";
import { WEIGHT_MAX } from "../lib/node_api/limits.ts";
import { items } from "../lib/text/list.ts";
import { bypassProxyForLoopback } from "../nodes/http/loopback_proxy.ts";
import {
  type InitialConfigOptions,
  NODES_DEFAULT,
  NODES_MAX,
} from "../nodes/config/cluster_config_file.ts";
import { integer, settingOption, usual } from "../nodes/config/flag_values.ts";
import { endForSystemError } from "./system_errors.ts";

export { decimal, integer, latencySpec, timed } from "../nodes/config/flag_values.ts";

/** The exit code for invalid input. */
export const EXIT_REFUSED = 2;

// Values ------------------------------------------------------------------------------------------

/** Parses a list such as `1,2,0.5`: numbers above 0 and at most `max`. */
export function positives(max: number): (text: string) => number[] {
  return (text) =>
    items(text).map((item) => {
      const value = item === "" ? NaN : Number(item);
      if (value > 0 && value <= max) return value;
      throw new InvalidArgumentError(
        `It must be numbers above 0, at most ${max}, separated by commas: '${item}' is not.`,
      );
    });
}

export { items };

// A cluster's flags -------------------------------------------------------------------------------

/**
 * The parsed flags of {@link clusterFlags}. The object also holds the flags of the cluster's
 * settings, which this type does not list.
 */
interface ClusterFlags {
  readonly nodes?: number;
  readonly name?: string;
  readonly weights?: number[];
  readonly zones?: string[];
  readonly seed?: string;
}

/** Declares the flags for a cluster's initial configuration and its defaults. */
export function clusterFlags(
  command: Command,
  seedAbout = `${LAUNCH_ABOUT.seed} ${usual("random")}`,
): Command {
  const add = (group: SettingGroup, option: Option) =>
    command.addOption(option.helpGroup(`${group}:`));
  add(
    "Cluster",
    new Option("--nodes <count>", `${LAUNCH_ABOUT.nodes} ${usual(NODES_DEFAULT)}`)
      .argParser(integer(1, NODES_MAX)),
  );
  add("Cluster", new Option("--name <name>", `the cluster's name ${usual("random")}`));
  for (const setting of CONFIG_SETTINGS) add(setting.group, settingOption(setting));
  add(
    "Ring",
    new Option("--weights <list>", LAUNCH_ABOUT.weights).argParser(positives(WEIGHT_MAX)),
  );
  add("Ring", new Option("--zones <list>", LAUNCH_ABOUT.zones).argParser(items));
  add("Ring", new Option("--seed <seed>", seedAbout));
  return command;
}

/**
 * Converts the flags of {@link clusterFlags} to options for a new cluster. Only flags that were
 * given are set.
 */
export function initialConfigOptions(flags: ClusterFlags): InitialConfigOptions {
  const { nodes, name, weights, zones, seed } = flags;
  const values = flags as Readonly<Record<string, unknown>>;
  const config = CONFIG_SETTINGS.map((setting) => {
    const value = values[setting.name];
    const isText = setting.input.kind === "flag" && value !== undefined;
    return [setting.name, isText ? value === "true" : value];
  });
  return given({
    nodes,
    weights,
    zones,
    seed,
    config: given({ cluster: name, ...Object.fromEntries(config) }),
  });
}

/** Returns a copy of the object without its undefined fields. */
export function given<T extends object>(fields: T): { [K in keyof T]: Exclude<T[K], undefined> } {
  const entries = Object.entries(fields).filter(([, value]) => value !== undefined);
  return Object.fromEntries(entries) as { [K in keyof T]: Exclude<T[K], undefined> };
}

/**
 * Returns the message of a `ConfigError`, with the setting's name at its start replaced by the flag
 * that sets it.
 */
export function flagged(error: ConfigError): string {
  return error.message.replace(
    /^(\w+)(?= must )/,
    (field) => field === "cluster" ? "--name" : flagOf(field),
  );
}

// Running -----------------------------------------------------------------------------------------

/** Creates a command-line parser with the help format that all commands share. */
export function newCommand(name: string, description: string): Command {
  return new Command(name)
    .description(description)
    .configureHelp({ helpWidth: 100 })
    .showHelpAfterError("(--help lists all flags)");
}

/**
 * Parses the command line, and exits with 2 for invalid input. It also sets up two things for the
 * rest of the command: a system error, such as a full disk, prints one line instead of a stack
 * trace, and requests to this machine bypass any proxy.
 */
export function readArguments(command: Command): void {
  bypassProxyForLoopback();
  const end = (error: unknown) => endForSystemError(error, (message) => fail(message, 1));
  globalThis.addEventListener("error", (event) => end(event.error));
  globalThis.addEventListener("unhandledrejection", (event) => end(event.reason));
  command.exitOverride().allowExcessArguments(false).configureOutput({
    writeOut: (text) => writeAll(Deno.stdout, text),
    writeErr: (text) => writeAll(Deno.stderr, text),
  });
  try {
    command.parse(Deno.args, { from: "user" });
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error;
    Deno.exit(error.exitCode === 0 ? 0 : EXIT_REFUSED);
  }
}

/** Prints an error and exits. */
export function fail(message: string, code: number): never {
  writeAll(Deno.stderr, `error: ${message}\n`);
  Deno.exit(code);
}

export const print = (line: string) => writeAll(Deno.stdout, `${line}\n`);
export const log = (line: string) => writeAll(Deno.stderr, `${line}\n`);

/** Writes synchronously, so that nothing is lost when the process exits right afterwards. */
export function writeAll(
  to: { writeSync(bytes: Uint8Array): number },
  content: string | Uint8Array,
): void {
  let bytes = typeof content === "string" ? new TextEncoder().encode(content) : content;
  while (bytes.length > 0) bytes = bytes.subarray(to.writeSync(bytes));
}
