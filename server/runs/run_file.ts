/** The files of a run, which are generated from its result on request. */
import { fileNames, fileText } from "../../lib/experiments/report/report_files.ts";
import { ProblemError } from "../../nodes/http/problems.ts";
import { reportFile } from "./report_file.ts";
import type { Runs } from "./runs.ts";

/** The file with a user's own experiment, which `experiment run FILE` can run. */
const DESCRIPTION = "experiment.json";

/**
 * Returns the response with a run's file. If there is no such file, throws a 404 {@link
 * ProblemError} that lists the files.
 */
export async function runFile(runs: Runs, id: string, name: string): Promise<Response> {
  const { experiment, result } = await runs.evidence(id);
  const definition = runs.definition(id);
  const text = name === DESCRIPTION && definition !== undefined
    ? JSON.stringify(JSON.parse(definition), null, 2) + "\n"
    : fileText(name, experiment, result);
  if (text === null) {
    const names = fileNames(experiment, result).join(", ");
    throw new ProblemError("not-found", `Run ${id} has no file '${name}': it has ${names}`);
  }
  // The command that repeats the run expects a file that is named after the experiment.
  const savedAs = name === DESCRIPTION
    ? `${result.experiment}.json`
    : `${result.experiment}-${id}-${name}`;
  return reportFile(name, text, savedAs);
}
