import type { Command } from "commander";
import { commandLine } from "../../lib/text/command.ts";
import { newCommand } from "../options.ts";
import { type CommandName, examplesOf } from "./commands.ts";

/**
 * Creates the parser of a user's command. Its help shows how to call the command and ends with
 * examples, as does the help of each subcommand.
 */
export function userCommand(name: CommandName, description: string): Command {
  return newCommand(commandLine(name), description)
    .addHelpText("afterAll", `\n${examplesOf(name)}`);
}
