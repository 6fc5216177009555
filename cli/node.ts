/**
 * Runs one node as a process: `deno task node --id n1 --port 9101`. The flags are in
 * `nodes/config/flag_table.ts`.
 *
 * The node prints one line of JSON on standard output when it is ready, and its log on standard
 * error. It exits with 0 when told to stop, with 2 when it cannot start as requested, and with 70
 * after an internal error. `--retry-exit-code` sets another code for a failed start that is worth
 * repeating.
 *
 * SIGHUP ends a process that does not listen for it. So this file listens first, and only then
 * loads the node's modules, which takes most of the start-up time.
 */
import "./refuse_old_runtime.ts";
import type { NodeControls } from "./node/run.ts";

async function main(): Promise<void> {
  const hadTerminal = Deno.stdin.isTerminal();
  // While `node` is null, SIGHUP needs no reload: a node that is still loading has yet to read its
  // files.
  let node: NodeControls | null = null;
  Deno.addSignalListener("SIGHUP", () => {
    // A closing terminal also sends SIGHUP. The node then stops instead of reloading, as it must
    // not outlive its terminal.
    if (!hadTerminal || Deno.stdin.isTerminal()) node?.reload();
    else if (node === null) Deno.exit(0);
    else node.stop();
  });
  node = (await import("./node/run.ts")).runNode();
}

if (import.meta.main) await main();
