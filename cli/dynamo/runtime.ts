/** The flags with which Deno runs each command. The tasks in `deno.json` repeat them. */
import { NODE_V8_FLAGS } from "../../cluster/launcher/node_runtime.ts";
import type { CommandName } from "./commands.ts";

/**
 * The flags for commands that simulate. With V8's default young generation, a simulation spends
 * half of its time collecting garbage.
 */
const SIMULATOR = ["--v8-flags=--max-semi-space-size=64"];
/** Raises V8's heap limit, as a trace of a million rows can need more than the default of 4 GB. */
const LARGE_HEAP = "--max-old-space-size=12288";
/**
 * The flags for a single simulated run. The old generation starts large, because a run keeps its
 * whole history and early collections would free little.
 */
const ONE_RUN = [`${SIMULATOR},${LARGE_HEAP},--initial-old-space-size=256`];
/**
 * The flags for a command with workers. Heap growth is limited, because each worker has its own
 * heap, which V8 would let grow to four times its live data.
 */
const WORKERS = [`--v8-flags=--max-semi-space-size=32,${LARGE_HEAP},--heap-growing-percent=50`];

const FLAGS: Partial<Record<CommandName, readonly string[]>> = {
  node: [NODE_V8_FLAGS],
  // Without these flags, uncollected garbage makes the memory of a long export or import grow.
  admin: [NODE_V8_FLAGS],
  // Without this flag, Deno erases the terminal's line as it starts, and with it a script's text.
  kv: ["--quiet"],
  simulate: ONE_RUN,
  experiment: WORKERS,
  fuzz: SIMULATOR,
  explore: SIMULATOR,
  // Without this flag, a student's code could prompt for a permission on the terminal.
  exercise: ["--no-prompt"],
};

export function runtimeFlagsOf(name: CommandName): readonly string[] {
  return FLAGS[name] ?? [];
}
