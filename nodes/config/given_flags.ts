/**
 * Collects the texts that a node's command line and environment give for its flags. Each flag has a
 * variable: `--secret-file` is `DYNAMO_SECRET_FILE`.
 */
import { Command, Option } from "commander";
import { flagOf } from "../../lib/config/cluster_settings.ts";
import { ConfigError } from "../../lib/dynamo/types/config.ts";
import { items } from "../../lib/text/list.ts";
import { ALIASES, OPTIONS } from "./flag_table.ts";

/** The value of a variable; undefined if it is not set. */
type Environment = (variable: string) => string | undefined;

interface Given {
  /** The flag or variable, as the user wrote it. */
  readonly source: string;
  /** One for each time that it was given. The text of a switch is `true` or `false`. */
  readonly texts: readonly string[];
}

/** By the flag's main name, such as `--cluster` for `--name`. */
export type GivenFlags = ReadonlyMap<string, Given>;

/** These have no variable, and turn all variables off: the launcher's children would share them. */
const WITHOUT_VARIABLES = ["--help", "--child"];
export const CONFIG_SOURCES = ["--peers", "--join", "--initial-config"];
/** Flags that exclude each other. One of them on the command line wins over the variables of all. */
const RIVALS = [CONFIG_SOURCES, ["--kv-token-file", "--no-kv-token"]];

const mainNameOf = (option: Option): string => ALIASES.get(option) ?? `--${option.name()}`;

const variableOf = (option: Option): string =>
  `DYNAMO_${option.name().toUpperCase().replaceAll("-", "_")}`;

/** Each variable, with the main name of its flag. */
export const VARIABLES: ReadonlyMap<string, string> = new Map(
  OPTIONS.filter((option) => !option.hidden && !WITHOUT_VARIABLES.includes(mainNameOf(option)))
    .map((option) => [variableOf(option), mainNameOf(option)]),
);

/** The command line wins over the variables. Throws {@link ConfigError}. */
export function givenFlags(args: readonly string[], environment?: Environment): GivenFlags {
  const given = fromArguments(args);
  if (WITHOUT_VARIABLES.some((flag) => given.has(flag))) return given;
  const rivals = RIVALS.filter((flags) => flags.some((flag) => given.has(flag))).flat();
  const settled = [...given.keys(), ...rivals];
  for (const option of OPTIONS) {
    const variable = variableOf(option);
    if (!VARIABLES.has(variable) || settled.includes(mainNameOf(option))) continue;
    // A file of variables that was saved on Windows leaves a carriage return after each value.
    const texts = textsIn(environment?.(variable)?.trim() ?? "", variable, option);
    for (const text of texts) add(given, option, variable, text);
  }
  return given;
}

/**
 * Commander only splits the line here, and suggests a flag for a misspelt one. The values are parsed
 * later, together with those of the variables, and only the last one of a repeated flag.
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
    command.addOption(new Option(option.flags).hideHelp(option.hidden));
    command.on(`option:${option.name()}`, (text?: string | null) => {
      // An empty variable in a script must not turn the next flag into this one's value.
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
  // Kubernetes sets DYNAMO_PORT=tcp://… in every pod beside a service named dynamo.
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

/** A carriage return cannot be seen, and makes a terminal write over the start of the message. */
function showingReturns(message: string): string {
  if (!message.includes("\r")) return message;
  return `${message.replaceAll("\r", "\\r")} (\\r is a carriage return: save the script or the ` +
    "file of variables with LF line ends)";
}

/**
 * Puts an error in the user's terms. A flag, or the setting at the start of the message, becomes the
 * flag or variable that the user gave, and that setting's value becomes the given text.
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
