import assert from "node:assert/strict";
import { usageOf } from "../../cli/bench/process_usage.ts";

export interface MeasuredRun {
  readonly stdout: string;
  readonly seconds: number;
  readonly peakBytes: number;
  readonly cpuMs: number;
}

const POLL_MS = 20;

/** Runs a Deno program, which must succeed. Memory and CPU time are read from /proc. */
export async function measuredRun(args: readonly string[]): Promise<MeasuredRun> {
  const startedAtMs = performance.now();
  const child = new Deno.Command(Deno.execPath(), { args: ["run", "-A", ...args], stdout: "piped" })
    .spawn();
  let peakBytes = 0;
  let cpuMs = 0;
  const timer = setInterval(async () => {
    const usage = await usageOf(child.pid);
    peakBytes = Math.max(peakBytes, usage?.residentBytes || 0);
    cpuMs = usage?.cpuMs ?? cpuMs;
  }, POLL_MS);
  const { success, stdout } = await child.output();
  clearInterval(timer);
  assert.ok(success, `${args.join(" ")} has failed`);
  const seconds = (performance.now() - startedAtMs) / 1_000;
  return { stdout: new TextDecoder().decode(stdout), seconds, peakBytes, cpuMs };
}
