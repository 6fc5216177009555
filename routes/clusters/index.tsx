import { parse } from "../../server/api/input.ts";
import { LaunchBody } from "../../server/api/schemas.ts";
import { launchOptions } from "../../server/actions/launching.ts";
import { define } from "../../server/define.ts";
import { ClustersView, clustersView } from "../../server/pages/clusters_view.tsx";
import { readForm } from "../../server/pages/forms.ts";
import { valuesOf } from "../../contract/forms/fields.ts";
import { LAUNCH_FIELDS, launchBodyOf } from "../../contract/forms/launch_fields.ts";
import { presetValues } from "../../contract/forms/presets.ts";
import { ProblemError } from "../../nodes/http/problems.ts";

export const handler = define.handlers({
  GET(ctx) {
    return clustersView(ctx, presetValues(ctx.url.searchParams.get("preset") ?? undefined), null);
  },

  /** Starts a cluster. If the form is invalid, shows it again with the entered values. */
  async POST(ctx) {
    const values = valuesOf(LAUNCH_FIELDS, await readForm(ctx.req));
    try {
      const body = parse(LaunchBody, launchBodyOf(values));
      // Redirect without waiting for the start, because the cluster's page shows its progress.
      const { live } = ctx.state.clusters.launch(launchOptions(body));
      return ctx.redirect(`/clusters/${live.id}`, 303);
    } catch (error) {
      if (!(error instanceof ProblemError)) throw error;
      return clustersView(ctx, values, error.problem);
    }
  },
});

export default define.page<typeof handler>(ClustersView);
