/**
 * Collects the unparsed values of a node's flags from its command line and environment. A flag's
 * variable is named after it: for `--secret-file` it is `DYNAMO_SECRET_FILE`.
 */
import { Command, Option } from "commander";
import { flagOf } from "../../lib/config/cluster_settings.ts";
import { ConfigError } from "../../lib/dynamo/types/config.ts";
import { items } from "../../lib/text/list.ts";
import { ALIASES, OPTIONS } from "./flag_table.ts";

/** Returns the value of an environment variable, or undefined if it is not set. */
type Environment = (variable: string) => string | undefined;

interface Given {
  /** The name of the flag or variable, as the user wrote it, for error messages. */
  readonly source: string;
  /** The value of each occurrence of the flag. For a switch it is `true` or `false`. */
  readonly texts: readonly string[];
}

/** The flags that were given, by main name. An alias such as `--name` is under `--cluster`. */
export type GivenFlags = ReadonlyMap<string, Given>;

/**
 * Flags that have no variable, and make the node ignore all variables. A launcher's nodes
 * (`--child`) would otherwise all inherit the same values.
 */
const WITHOUT_VARIABLES = ["--help", "--child"];
export const CONFIG_SOURCES = ["--peers", "--join", "--initial-config"];
/**
 * Groups of mutually exclusive flags. One on the command line overrides its whole group's
 * variables.
 */
const EXCLUSIVE_GROUPS = [CONFIG_SOURCES, ["--kv-token-file", "--no-kv-token"]];

const mainNameOf = (option: Option): string => ALIASES.get(option) ?? `--${option.name()}`;

const variableOf = (option: Option): string =>
  `DYNAMO_${option.name().toUpperCase().replaceAll("-", "_")}`;

/** Maps each `DYNAMO_*` variable to the main name of its flag. */
export const VARIABLES: ReadonlyMap<string, string> = new Map(
  OPTIONS.filter((option) => !WITHOUT_VARIABLES.includes(mainNameOf(option)))
    .map((option) => [variableOf(option), mainNameOf(option)]),
);

/** Collects flags from the arguments, and else from variables. Throws {@link ConfigError}. */
export function givenFlags(args: readonly string[], environment?: Environment): GivenFlags {
  const given = fromArguments(args);
  if (WITHOUT_VARIABLES.some((flag) => given.has(flag))) return given;
  const excluded = EXCLUSIVE_GROUPS.filter((flags) => flags.some((flag) => given.has(flag))).flat();
  const settled = [...given.keys(), ...excluded];
  for (const option of OPTIONS) {
    const variable = variableOf(option);
    if (!VARIABLES.has(variable) || settled.includes(mainNameOf(option))) continue;
    // Trim the value: an env file saved on Windows leaves a carriage return after it.
    const texts = textsIn(environment?.(variable)?.trim() ?? "", variable, option);
    for (const text of texts) add(given, option, variable, text);
  }
  return given;
}

/**
 * Splits the command line into flags with Commander, which also suggests a flag for a misspelt one.
 * Values are parsed later, together with those of the variables, and only the last value of a
 * repeated flag is parsed.
 */
function fromArguments(args: readonly string[]): Map<string, Given> {
  const given = new Map<string, Given>();
  const command = new Command().helpOption(false).configureOutput({
    outputError: (message) => {
      const line = message.replace(/^error: /, "").trim().replaceAll("\n", " ");
      throw new ConfigError(`${line} (--help lists all flags)`);
    },
  });
  for (const option of OPTIONS) {
    const flag = `--${option.name()}`;
    command.addOption(new Option(option.flags));
    command.on(`option:${option.name()}`, (text?: string | null) => {
      // If a script's variable is empty, the next flag must not be taken as this flag's value.
      if (/^-[-h]/.test(text ?? "") && !args.includes(`${flag}=${text}`)) {
        command.error(`${flag} needs a value, but '${text}' follows`);
      }
      add(given, option, flag, text ?? "true");
    });
  }
  command.parse([...args], { from: "user" });
  return given;
}

function textsIn(value: string, variable: string, option: Option): string[] {
  // Ignore DYNAMO_PORT=tcp://…, which Kubernetes sets in every pod if a service is named dynamo.
  if (value === "" || (variable === "DYNAMO_PORT" && /^(tcp|udp|sctp):\/\//.test(value))) return [];
  if (option.required) return variable === "DYNAMO_ALLOW_ORIGIN" ? items(value) : [value];
  if (/^(true|1|false|0)$/i.test(value)) return [`${/^(true|1)$/i.test(value)}`];
  throw new ConfigError(`${variable} '${value}' is invalid. It must be true, false, 1 or 0.`);
}

function add(given: Map<string, Given>, option: Option, source: string, text: string): void {
  const value = ALIASES.has(option) && !option.required ? `${text !== "true"}` : text;
  const earlier = given.get(mainNameOf(option)) ?? { source, texts: [] };
  if (earlier.source !== source && earlier.texts.at(-1) !== value) {
    throw new ConfigError(`${earlier.source} and ${source} contradict each other: give only one`);
  }
  given.set(mainNameOf(option), { source, texts: [...earlier.texts, value] });
}

/** Makes carriage returns in a message visible. A terminal would overwrite the line's start. */
function showingReturns(message: string): string {
  if (!message.includes("\r")) return message;
  return `${message.replaceAll("\r", "\\r")} (\\r is a carriage return: save the script or the ` +
    "file of variables with LF line ends)";
}

/**
 * Rewrites an error message in the user's own terms. Each flag, and a setting at the start of the
 * message, is replaced with the flag or variable that the user gave. That setting's value is
 * replaced with the text that was given.
 */
export function namingSources(message: string, given: GivenFlags): string {
  const [setting = ""] = /^\w+(?= must )/.exec(message) ?? [];
  const own = given.get(flagOf(setting));
  const named = showingReturns(message)
    .replace(/(?<![\w-])--[a-z][a-z-]*/g, (f) => given.get(f)?.source ?? f);
  if (own === undefined) return named;
  return named.replace(setting, own.source)
    .replace(/(?<=current value is )[\d.]+$/, () => `'${own.texts.at(-1)}'`);
}
