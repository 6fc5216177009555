import { commandLine } from "../lib/text/command.ts";

/**
 * Warns if a client token is set in the environment. Nodes that the launcher starts ignore the
 * token, and the user must not believe that it protects them.
 */
export function warnOfIgnoredToken(log: (text: string) => void): void {
  const variable = ["DYNAMO_KV_TOKEN", "DYNAMO_KV_TOKEN_FILE"].find((name) => Deno.env.get(name));
  if (variable === undefined) return;
  log(
    `warning: ${variable} is ignored, so every program on this machine can read and write the ` +
      `keys. To require the token, start each node with: ${commandLine("node")}`,
  );
}
