/** Each flag of a node has an environment variable: `--secret-file` is `DYNAMO_SECRET_FILE`. */
import { flagOf } from "../../lib/config/cluster_settings.ts";
import { ConfigError } from "../../lib/dynamo/types/config.ts";
import { givenOptions, OPPOSITES, OPTIONS } from "./flags.ts";

/** The value of a variable; undefined if it is not set. */
type Environment = (variable: string) => string | undefined;

const WITHOUT_VARIABLE = ["help", "child"];
/** Flags that exclude each other. One of them on the command line wins over the variables of all. */
const RIVALS: readonly (readonly string[])[] = [
  ["peers", "join", "initial-config"],
  ["kv-token-file", "no-kv-token"],
  ["cluster", "name"],
  ...Object.entries(OPPOSITES),
];

function variableOf(option: string): string {
  return `DYNAMO_${option.toUpperCase().replaceAll("-", "_")}`;
}

/**
 * The arguments that the variables add to the command line, which wins over them. A child of the
 * launcher takes none: all children would take the same. Throws {@link ConfigError}.
 */
export function argumentsFromVariables(
  args: readonly string[],
  environment: Environment,
): { readonly args: string[]; readonly options: string[] } {
  const given = givenOptions(args);
  const taken = { args: [] as string[], options: [] as string[] };
  if (WITHOUT_VARIABLE.some((option) => given.includes(option))) return taken;
  const overruled = RIVALS.filter((rivals) => rivals.some((each) => given.includes(each))).flat();
  for (const option of Object.keys(OPTIONS)) {
    if ([...WITHOUT_VARIABLE, ...given, ...overruled].includes(option)) continue;
    const value = environment(variableOf(option)) ?? "";
    // Kubernetes sets DYNAMO_PORT=tcp://… in every pod beside a service named dynamo.
    if (value === "" || (option.endsWith("port") && /^(tcp|udp|sctp):\/\//.test(value))) continue;
    taken.args.push(...argumentsOf(option, value));
    taken.options.push(option);
  }
  return taken;
}

function argumentsOf(option: string, value: string): string[] {
  const { type, multiple } = OPTIONS[option] ?? {};
  if (type === "string") {
    return (multiple ? value.split(",") : [value]).map((each) => `--${option}=${each.trim()}`);
  }
  if (/^(true|1)$/i.test(value)) return [`--${option}`];
  if (!/^(false|0)$/i.test(value)) {
    throw new ConfigError(
      `${variableOf(option)} must be true, false, 1 or 0: current value is '${value}'`,
    );
  }
  const pair = Object.entries(OPPOSITES).find((each) => each.includes(option)) ?? [];
  return pair.filter((each) => each !== option).map((opposite) => `--${opposite}`);
}

/** The message, with the variable in place of each flag or setting that was taken from one. */
export function namingVariables(message: string, options: readonly string[]): string {
  return message.replace(/(?<![\w-])--[a-z][a-z-]*|^\w+(?= must )/g, (word) => {
    const option = (word.startsWith("--") ? word : flagOf(word)).slice("--".length);
    return options.includes(option) ? variableOf(option) : word;
  });
}
