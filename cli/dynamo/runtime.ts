/** The settings with which Deno runs each command. The tasks in `deno.json` repeat them. */
import { ALLOCATOR, NODE_V8_FLAGS } from "../../nodes/cluster/node_runtime.ts";
import type { CommandName } from "./commands.ts";

interface Runtime {
  readonly flags: readonly string[];
  /** Variables of the environment, unless the user has set them. */
  readonly env: Readonly<Record<string, string>>;
}

/** With V8's usual young generation, a simulation spends half of its time collecting garbage. */
const SIMULATOR: Runtime = { flags: ["--v8-flags=--max-semi-space-size=64"], env: {} };

const RUNTIMES: Partial<Record<CommandName, Runtime>> = {
  node: { flags: [NODE_V8_FLAGS], env: ALLOCATOR },
  simulate: SIMULATOR,
  fuzz: SIMULATOR,
  explore: SIMULATOR,
};

export function runtimeOf(name: CommandName): Runtime {
  return RUNTIMES[name] ?? { flags: [], env: {} };
}
