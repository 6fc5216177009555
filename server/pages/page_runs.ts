import { VERSION } from "../../nodes/system/version.ts";
import type { RunScripts } from "../../islands/experiments/page_runs/page_run.tsx";
import type { State } from "../define.ts";

/** What pages need to run experiments themselves; null if the dashboard runs them. */
export async function pageRunScripts({ isStatic, assets }: State): Promise<RunScripts | null> {
  const { scriptOf } = await assets;
  const [runs, points] = [scriptOf("run_worker"), scriptOf("points_worker")];
  if (!isStatic || runs === null || points === null) return null;
  return { runs, points, version: VERSION };
}
