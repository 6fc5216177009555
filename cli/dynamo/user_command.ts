import type { Command } from "commander";
import { commandLine } from "../../lib/text/command.ts";
import { newCommand } from "../options.ts";
import { type CommandName, examplesOf } from "./commands.ts";

/** A command whose help shows how to call it, and ends with examples. Its subcommands show them too. */
export function userCommand(name: CommandName, description: string): Command {
  return newCommand(commandLine(name), description)
    .addHelpText("afterAll", `\n${examplesOf(name)}`);
}
