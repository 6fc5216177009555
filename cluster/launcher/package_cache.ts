/**
 * Makes sure that Deno's cache has the packages that nodes need, as nodes only read that cache.
 * Deno fetches every package of `deno.lock` before it starts a task that runs a launcher. If a
 * package is still missing, `cli/fetch.ts` downloads it in a separate process.
 */
import { ownPath } from "../../nodes/system/installation.ts";
import { LaunchError } from "./launch_error.ts";
import { withoutColours } from "./start_failures.ts";

const FETCH_PROGRAM = ownPath("cli/fetch.ts");
const DENO_CONFIG = ownPath("deno.json");

let fetching: Promise<void> | undefined;

/**
 * Fetches missing packages. Concurrent calls share one fetch. Throws {@link LaunchError} that says what
 * to do.
 */
export function fetchPackages(): Promise<void> {
  fetching ??= runFetch().finally(() => fetching = undefined);
  return fetching;
}

async function runFetch(): Promise<void> {
  const { success, stderr } = await new Deno.Command(Deno.execPath(), {
    args: ["run", "-A", "--quiet", `--config=${DENO_CONFIG}`, FETCH_PROGRAM],
    env: { NO_COLOR: "1" },
    stdin: "null",
    stdout: "null",
    stderr: "piped",
  }).output();
  if (success) return;
  const output = withoutColours(new TextDecoder().decode(stderr)).trim();
  throw new LaunchError("failed", output.replace(/^error: /, ""), "package-missing");
}
