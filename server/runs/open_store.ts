/**
 * Opens the database of the experiments' runs.
 *
 * By default it is below `data/`: in a clone, where Git ignores that folder, or in the working
 * directory for the npm package. So it is easy to find, and deleting the directory deletes all
 * runs. If that directory cannot be written, or another dashboard uses it, runs are kept in memory
 * until this dashboard ends.
 */
import { resolve } from "node:path";
import { RunStore } from "./run_store.ts";
import { IS_PACKAGE, ownPath } from "../../nodes/system/installation.ts";
import { StorageError } from "../../nodes/storage/storage.ts";
import type { RunRecord } from "./run_record.ts";

const DEFAULT_DIRECTORY = resolve(IS_PACKAGE ? "." : ownPath("."), "data", "dashboard");

/**
 * Opens the store of runs. Throws {@link StorageError} only if an explicitly given directory cannot
 * be used.
 */
export async function openRunStore(
  directory: string | undefined,
  report: (line: string) => void,
): Promise<RunStore<RunRecord>> {
  try {
    return await RunStore.open(directory ?? DEFAULT_DIRECTORY, report);
  } catch (error) {
    if (!(error instanceof StorageError) || directory !== undefined) throw error;
    const why = error.code === "in-use" ? "Another dashboard uses the directory" : error.message;
    report(
      `Runs of experiments are kept only until the dashboard ends, and not in ` +
        `${DEFAULT_DIRECTORY}. ${why}. Choose another directory with --data`,
    );
    return await RunStore.open(null);
  }
}
