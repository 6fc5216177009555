/** Runs the command `admin` against a real cluster. Without `--url`, it asks n1. */
import assert from "node:assert/strict";
import type { RunningCluster } from "../../cluster/launcher/launcher.ts";
import { runOwn } from "./programs.ts";

export function operatorOf(cluster: Pick<RunningCluster, "node" | "secretFile">) {
  const run = (...args: string[]) => {
    const url = args.includes("--url") ? [] : ["--url", cluster.node("n1").url];
    const env = { DYNAMO_SECRET_FILE: cluster.secretFile };
    return runOwn("cli/admin.ts", [...args, ...url], { env });
  };
  /**
   * Runs `admin` with `--json`, checks its exit code, and returns its last line of output, parsed.
   */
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
