/**
 * `dynamo <command>`, the program that the npm package installs. It runs under Node.js, and starts
 * the command's own program with Deno. That way only one command is loaded, with the runtime flags
 * that it needs.
 */
import "./refuse_old_runtime.ts";
import process from "node:process";
import { suggestion } from "../lib/text/suggestion.ts";
import { CACHED_ONLY, IS_PACKAGE, programPath } from "../nodes/system/installation.ts";
import { VERSION } from "../nodes/system/version.ts";
import { type CommandName, COMMANDS } from "./dynamo/commands.ts";
import { denoBinary } from "./dynamo/deno_binary.js";
import { runInForeground } from "./dynamo/foreground.ts";
import { runtimeFlagsOf } from "./dynamo/runtime.ts";

const EXIT_REFUSED = 2;
const NAMES = Object.keys(COMMANDS) as CommandName[];

const OVERVIEW = `Usage: dynamo <command> [options]

Amazon's Dynamo as real processes, in a deterministic simulator and in the browser.

Commands:
${NAMES.map((name) => `  ${name.padEnd(12)}${COMMANDS[name].summary}`).join("\n")}

Options:
  -h, --help     show this overview; after a command, its flags and examples
  -V, --version  print the version

Examples:
  dynamo start
  dynamo simulate --help`;

function print(text: string): number {
  console.log(text);
  return 0;
}

function refuse(word: string): number {
  const isFlag = word.startsWith("-");
  const hint = suggestion(word, isFlag ? ["--help", "--version"] : NAMES);
  console.error(`error: unknown ${isFlag ? "option" : "command"} '${word}'.${hint}`);
  console.error("(dynamo --help lists all commands)");
  return EXIT_REFUSED;
}

async function run(word: string, args: readonly string[]): Promise<number> {
  const name = NAMES.find((each) => each === word);
  if (name === undefined) return refuse(word);
  // Deno drops a carriage return at the end of an argument, which would change a key or a value.
  if (name === "kv" && args.some((arg) => arg.endsWith("\r"))) {
    const advice = "Remove it, give the value as a file, or use curl for such a key";
    console.error(`error: an argument ends with a carriage return, which would be lost. ${advice}`);
    return EXIT_REFUSED;
  }
  const flags = runtimeFlagsOf(name);
  const program = programPath(COMMANDS[name].program);
  try {
    const deno = IS_PACKAGE ? denoBinary() : process.execPath;
    return await runInForeground(
      [deno, "run", "-A", ...CACHED_ONLY, ...flags, program, ...args],
      // The package pins its Deno, so Deno need not look for a newer one.
      { ...process.env, DENO_NO_UPDATE_CHECK: "1" },
      { reloadsOnHangup: name === "node" },
    );
  } catch (error) {
    console.error(`error: ${(error as Error).message}`);
    return 1;
  }
}

async function main([word = "help", ...args]: readonly string[]): Promise<number> {
  if (["--version", "-V", "-v"].includes(word)) return print(VERSION);
  if (!["--help", "-h", "help"].includes(word)) return await run(word, args);
  const [topic, ...subcommands] = args;
  return topic === undefined ? print(OVERVIEW) : await run(topic, [...subcommands, "--help"]);
}

process.exitCode = await main(process.argv.slice(2));
