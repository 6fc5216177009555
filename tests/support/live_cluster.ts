/** Helpers of whole-system tests: a real cluster that is closed even if the test fails. */
import {
  launchCluster,
  type LaunchOptions,
  type RunningCluster,
} from "../../cluster/launcher/launcher.ts";
import { TEST_SEED } from "./seed.ts";

/** Runs `work` with a cluster on free ports, and closes the cluster. */
export async function withCluster(
  options: LaunchOptions,
  work: (cluster: RunningCluster) => Promise<void>,
): Promise<void> {
  const output: string[] = [];
  const onOutput = (id: string, line: string) => void output.push(`${id} | ${line}`);
  const cluster = await launchCluster({ port: 0, onOutput, ...options });
  try {
    await work(cluster);
  } catch (error) {
    console.error(
      `Output of the nodes, with TEST_SEED=${TEST_SEED}:\n${output.slice(-40).join("\n")}`,
    );
    throw error;
  } finally {
    await cluster.close();
  }
}

/** Runs `work` with a new temporary directory, and removes it. */
export async function withDirectory(work: (path: string) => Promise<void>): Promise<void> {
  const path = await Deno.makeTempDir({ prefix: "dynamo-test-" });
  try {
    await work(path);
  } finally {
    await Deno.remove(path, { recursive: true });
  }
}

/** True if a process with this id is running. A zombie does not count. */
export async function isAlive(pid: number): Promise<boolean> {
  const state = await processState(pid);
  return state !== "" && state !== "Z";
}

/**
 * Returns the process's state letter from ps(1), such as R, S, T (stopped) or Z (zombie), or "" if
 * there is no such process.
 */
export async function processState(pid: number): Promise<string> {
  if (Deno.build.os !== "linux") {
    const { stdout } = await new Deno.Command("ps", { args: ["-o", "stat=", "-p", `${pid}`] })
      .output();
    return new TextDecoder().decode(stdout).trim().slice(0, 1);
  }
  try {
    const stat = await Deno.readTextFile(`/proc/${pid}/stat`);
    // Search for the last ")", because the command's name in parentheses can contain any character.
    return stat.slice(stat.lastIndexOf(")") + 2).slice(0, 1);
  } catch {
    return "";
  }
}

/**
 * Returns the HTTP status of a GET request. The body is discarded, so that no resource stays open.
 */
export async function statusOf(url: string): Promise<number> {
  const response = await fetch(url);
  await response.body?.cancel();
  return response.status;
}
