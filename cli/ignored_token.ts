import { commandLine } from "../lib/text/command.ts";

/** The launcher's nodes take no token. A user who has set one must not believe that it protects them. */
export function warnOfIgnoredToken(say: (text: string) => void): void {
  if (!Deno.env.get("DYNAMO_KV_TOKEN")) return;
  say(
    "warning: DYNAMO_KV_TOKEN is ignored, so every program on this machine can read and write the " +
      `keys. To require the token, start each node with: ${commandLine("node")}`,
  );
}
