import { VERSION } from "../../nodes/system/version.ts";
import type { RunScripts } from "../../islands/experiments/page_runs/page_run.tsx";
import type { State } from "../define.ts";

/**
 * Returns the workers that a page needs to run experiments in the browser; null if the dashboard
 * runs them, or bundling failed.
 */
export async function pageRunScripts({ isStatic, assets }: State): Promise<RunScripts | null> {
  const { scriptOf } = await assets;
  const runs = scriptOf("run_worker");
  const points = scriptOf("points_worker");
  if (!isStatic || runs === null || points === null) return null;
  return { runs, points, version: VERSION };
}
