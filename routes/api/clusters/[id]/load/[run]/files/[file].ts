import { parse } from "../../../../../../../server/api/input.ts";
import { type OperationsOf, problemResponses } from "../../../../../../../server/api/operation.ts";
import { LoadFileParams } from "../../../../../../../server/api/schemas.ts";
import { clusterOf, define } from "../../../../../../../server/define.ts";
import { reportFile } from "../../../../../../../server/runs/report_file.ts";
import { LOAD_FILES } from "../../../../../../../lib/load/report_files.ts";
import { ProblemError } from "../../../../../../../nodes/http/problems.ts";

export const handler = define.handlers({
  GET(ctx) {
    const { live, loads } = clusterOf(ctx);
    const { run, file } = parse(LoadFileParams, ctx.params);
    const report = loads.report(Number(run), ctx.url.origin);
    const text = LOAD_FILES.get(file)?.(report);
    if (text !== undefined) return reportFile(file, text, `${live.id}-load-${run}-${file}`);
    const names = [...LOAD_FILES.keys()].join(", ");
    throw new ProblemError("not-found", `Load ${run} has no file '${file}': it has ${names}`);
  },
});

export const openapi: OperationsOf<typeof handler> = {
  GET: {
    summary: "Get a file of a load: the report with plots, all figures, or those of each second",
    request: { params: LoadFileParams },
    responses: {
      200: { description: "The file", content: { "text/html": { schema: {} } } },
      ...problemResponses({ 400: "run is not a number", 404: "No such load or file" }),
    },
  },
};
