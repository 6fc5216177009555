/**
 * Writes the report of a load test, either as a directory with all its files or as a single file.
 */
import { dirname, join } from "node:path";
import type { LoadReport } from "../../lib/load/report.ts";
import { LOAD_FILES } from "../../lib/load/report_files.ts";

/** Maps the extension of `--out` to the file of the report that is written there. */
const SINGLE: Readonly<Record<string, string>> = {
  html: "report.html",
  json: "result.json",
  csv: "seconds.csv",
};

/** Writes the report to `path`, and returns a line that tells the user which file to open. */
export async function writeLoadReport(path: string, report: LoadReport): Promise<string> {
  const single = SINGLE[/\.([a-z]+)$/i.exec(path)?.[1]?.toLowerCase() ?? ""];
  if (single !== undefined) {
    await Deno.mkdir(dirname(path), { recursive: true });
    await Deno.writeTextFile(path, LOAD_FILES.get(single)?.(report) ?? "");
    return `Report: ${path}`;
  }
  await Deno.mkdir(path, { recursive: true });
  for (const [name, textOf] of LOAD_FILES) {
    await Deno.writeTextFile(join(path, name), textOf(report));
  }
  return `Report: open ${join(path, "report.html")}`;
}
