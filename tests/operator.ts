/** Runs the command `admin` against a real cluster. Without `--url`, it asks n1. */
import assert from "node:assert/strict";
import type { RunningCluster } from "../cluster/launcher/launcher.ts";
import { CACHED_ONLY, ownPath } from "../nodes/system/installation.ts";

export function operatorOf(cluster: Pick<RunningCluster, "node" | "secretFile">) {
  const run = async (...args: string[]) => {
    const url = args.includes("--url") ? [] : ["--url", cluster.node("n1").url];
    const { code, stdout, stderr } = await new Deno.Command(Deno.execPath(), {
      args: ["run", "-A", ...CACHED_ONLY, ownPath("cli/admin.ts"), ...args, ...url],
      env: { DYNAMO_SECRET_FILE: cluster.secretFile },
    }).output();
    return { code, out: new TextDecoder().decode(stdout), err: new TextDecoder().decode(stderr) };
  };
  /** The last line of JSON, after a check of the exit code. */
  const json = async (exitCode: number, ...args: string[]) => {
    const { code, out, err } = await run(...args, "--json");
    assert.equal(code, exitCode, `${args.join(" ")}: ${out}${err}`);
    return out.trim().split("\n").map((line) => JSON.parse(line)).at(-1);
  };
  const states = async (exitCode: number, ...args: string[]) => {
    const { nodes } = await json(exitCode, "status", ...args);
    return nodes.map(({ id, state }: Record<string, string>) => `${id} ${state}`).join(", ");
  };
  return { run, json, states };
}
