import { asFailure } from "../../cluster/client/cluster_error.ts";
import { exitCodeOf } from "./access.ts";
import { log } from "./output.ts";

/** Runs a verb of `admin` or `kv`, and exits with its code. A `ClusterError` is printed first. */
export async function exitAfter(act: () => Promise<number>): Promise<never> {
  try {
    Deno.exit(await act());
  } catch (error) {
    const failure = asFailure(error);
    log(`error: ${failure.message}`);
    Deno.exit(exitCodeOf(failure));
  }
}
