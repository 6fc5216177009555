/** Membership changes on a page without scripts: the response to a form shows the plan. */
import type { ClusterPageProps } from "../../islands/cluster.tsx";
import { CHANGE_KINDS } from "../../contract/api.ts";
import type { WantedChange } from "../../islands/cluster/cluster_api.ts";
import type { ChangeRequest } from "../../cluster/launcher/launcher.ts";
import { ProblemError } from "../../nodes/http/problems.ts";
import { parse } from "../api/input.ts";
import { NewNode } from "../api/schemas_membership.ts";
import type { Registered } from "../clusters/registry.ts";
import { clusterOf, type RouteContext } from "../define.ts";
import type { PageResponse } from "../fresh/fresh.ts";
import { postOnly } from "../fresh/methods.ts";
import { clusterView } from "./cluster_view.tsx";
import { formObject, readForm } from "./forms.ts";

type FormAnswer = Response | PageResponse<ClusterPageProps>;

/**
 * Returns the handler of a form on a cluster's page. If `answer` throws a {@link ProblemError}, the
 * cluster's page is shown with that problem.
 */
export function withProblemPage(
  answer: (ctx: RouteContext, registered: Registered, form: URLSearchParams) => Promise<FormAnswer>,
) {
  return postOnly(async (ctx: RouteContext): Promise<FormAnswer> => {
    const registered = clusterOf(ctx);
    const form = await readForm(ctx.req);
    try {
      return await answer(ctx, registered, form);
    } catch (error) {
      if (!(error instanceof ProblemError)) throw error;
      const { problem } = error;
      const change = { planned: null, problem };
      return await clusterView(ctx, registered, { change, status: problem.status });
    }
  });
}

/**
 * Returns the membership change that a form describes. Throws a 400 {@link ProblemError} that names
 * an invalid field.
 */
export function parseChange(
  form: URLSearchParams,
): { change: WantedChange; request: ChangeRequest } {
  const kind = CHANGE_KINDS.find((each) => each === form.get("kind"));
  if (kind === undefined) {
    throw new ProblemError(
      "invalid",
      `kind must be one of ${CHANGE_KINDS.join(", ")}: it is '${form.get("kind")}'`,
    );
  }
  if (kind !== "add") {
    const node = form.get("node") ?? "";
    // Force is allowed here, because the page shows what the change can destroy, and asks first.
    return { change: { kind, node }, request: { kind, node, force: true } };
  }
  const { kind: _, ...fields } = formObject(form, ["weight"]);
  const newNode = parse(NewNode, fields);
  return { change: { kind, ...newNode }, request: { kind, ...newNode } };
}
