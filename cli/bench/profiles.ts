/**
 * Shows where the nodes' CPU time went, by summing up V8's profiles of all processes in a directory
 * by function and by file. The profiles cover only JavaScript threads, not what Deno does in Rust.
 */
import { join } from "node:path";

interface CallFrame {
  readonly functionName: string;
  readonly url: string;
  /** The function's line in its file, counted from 0. */
  readonly lineNumber: number;
}

/** The parts of V8's `.cpuprofile` that are used here. */
interface CpuProfile {
  readonly nodes: readonly { readonly id: number; readonly callFrame: CallFrame }[];
  /** For each sample, the id of the call-tree node that was running. */
  readonly samples: readonly number[];
  /** For each sample, the microseconds since the previous sample. */
  readonly timeDeltas: readonly number[];
}

export interface ProfileLine {
  readonly name: string;
  /** CPU time in milliseconds, without the time of the functions that were called from here. */
  readonly selfMs: number;
  /** This line's fraction of all busy time, from 0 to 1. */
  readonly share: number;
}

export interface ProfileSummary {
  readonly busyMs: number;
  /** The CPU time of each function, the most expensive first. */
  readonly functions: readonly ProfileLine[];
  readonly files: readonly ProfileLine[];
}

const ROOT = new URL("../../", import.meta.url).href;
const IDLE = "(idle)";

export async function readProfiles(directory: string): Promise<CpuProfile[]> {
  const profiles: CpuProfile[] = [];
  for await (const { name } of Deno.readDir(directory)) {
    if (!name.endsWith(".cpuprofile")) continue;
    profiles.push(JSON.parse(await Deno.readTextFile(join(directory, name))));
  }
  return profiles;
}

export function summarise(profiles: readonly CpuProfile[]): ProfileSummary {
  const functions = new Map<string, number>();
  const files = new Map<string, number>();
  let busyMs = 0;
  for (const { nodes, samples, timeDeltas } of profiles) {
    const frames = new Map(nodes.map(({ id, callFrame }) => [id, callFrame]));
    samples.forEach((id, i) => {
      const frame = frames.get(id);
      if (frame === undefined || frame.functionName === IDLE) return;
      const ms = (timeDeltas[i] ?? 0) / 1_000;
      const file = fileOf(frame);
      const name = frame.url === ""
        ? frame.functionName
        : `${frame.functionName || "(anonymous)"} ${file}:${frame.lineNumber + 1}`;
      busyMs += ms;
      functions.set(name, (functions.get(name) ?? 0) + ms);
      files.set(file, (files.get(file) ?? 0) + ms);
    });
  }
  const lines = (spent: ReadonlyMap<string, number>) =>
    [...spent].map(([name, selfMs]) => ({ name, selfMs, share: selfMs / busyMs }))
      .sort((a, b) => b.selfMs - a.selfMs);
  return { busyMs, functions: lines(functions), files: lines(files) };
}

/**
 * Returns the label under which a frame's time is summed by file: a path in this project, a package
 * with its version, or a part of V8 or Deno.
 */
function fileOf({ url, functionName }: CallFrame): string {
  if (url === "") return functionName.startsWith("(") ? functionName : "V8";
  if (url.startsWith(ROOT)) return url.slice(ROOT.length);
  return /\/npm\/[^/]+\/((?:@[^/]+\/)?[^/]+\/[^/]+)\//.exec(url)?.[1] ?? url;
}
