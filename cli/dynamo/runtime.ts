/** The flags with which Deno runs each command. The tasks in `deno.json` repeat them. */
import { NODE_V8_FLAGS } from "../../cluster/launcher/node_runtime.ts";
import type { CommandName } from "./commands.ts";

/** With V8's usual young generation, a simulation spends half of its time collecting garbage. */
const SIMULATOR = ["--v8-flags=--max-semi-space-size=64"];
/** A trace of a million rows can need more than the 4 GB at which V8 gives up. */
const LARGE_HEAP = "--max-old-space-size=12288";
/** A run keeps its history, so collecting the old generation while it is small frees little. */
const ONE_RUN = [`${SIMULATOR},${LARGE_HEAP},--initial-old-space-size=256`];
/** Each worker has a heap of its own, which V8 would let grow to four times what is alive. */
const WORKERS = [`--v8-flags=--max-semi-space-size=32,${LARGE_HEAP},--heap-growing-percent=50`];

const FLAGS: Partial<Record<CommandName, readonly string[]>> = {
  node: [NODE_V8_FLAGS],
  // Otherwise garbage lets the memory of a long export or import grow.
  admin: [NODE_V8_FLAGS],
  simulate: ONE_RUN,
  experiment: WORKERS,
  fuzz: SIMULATOR,
  explore: SIMULATOR,
  // Otherwise a student's code could ask for a permission on the terminal.
  exercise: ["--no-prompt"],
};

export function runtimeFlagsOf(name: CommandName): readonly string[] {
  return FLAGS[name] ?? [];
}
