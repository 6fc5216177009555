/** Explains where the load form's initial values come from, if the cluster matches a preset. */
import type { ClusterSummary } from "../../../contract/api.ts";
import { presetLoadOf } from "../../../contract/forms/presets.ts";

export function PresetLoadNote({ cluster }: { readonly cluster: ClusterSummary }) {
  const preset = presetLoadOf(cluster);
  if (preset === null) return null;
  return (
    <p class="small">
      {preset.about} The experiment{" "}
      <a href={`/experiments/${preset.experiment}`}>{preset.experiment}</a>{" "}
      has the published figures.
    </p>
  );
}
