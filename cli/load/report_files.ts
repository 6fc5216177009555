/** Writes the report of a load test: all its files into a directory, or one file. */
import { dirname, join } from "node:path";
import type { LoadReport } from "../../lib/load/report.ts";
import { LOAD_FILES } from "../../lib/load/report_files.ts";

/** What a single file has, by its ending. */
const SINGLE: Readonly<Record<string, string>> = {
  html: "report.html",
  json: "result.json",
  csv: "seconds.csv",
};

/** Says what to open. */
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
