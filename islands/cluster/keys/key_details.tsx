/** The key that is selected: the result of the last request for it, and how each replica answered. */
import type { ModelProps } from "../cluster_model.ts";
import { KeyOutcome } from "./key_outcome.tsx";
import { KeyVersions } from "./key_versions.tsx";
import { RequestFigure } from "../requests/request_figure.tsx";

export function KeyDetails({ model, name }: ModelProps & { readonly name: string }) {
  const outcome = model.keys.outcome.value;
  const waterfall = model.keys.waterfall.value;
  return (
    <>
      <div aria-live="polite">
        <KeyOutcome model={model} />
      </div>
      <KeyVersions model={model} name={name} />
      {waterfall !== null && <RequestFigure model={model} waterfall={waterfall} />}
      {outcome === null && waterfall === null && (
        <p class="empty">
          Put a value, then get it. The result, the nodes that answered, and how long each took
          appear here.
        </p>
      )}
    </>
  );
}
