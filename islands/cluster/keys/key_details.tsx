/** Shows the result of the last request for the selected key, and how each replica answered. */
import type { ModelProps } from "../cluster_model.ts";
import { KeyOutcome } from "./key_outcome.tsx";
import { RequestTimes } from "../requests/request_times.tsx";

export function KeyDetails({ model }: ModelProps) {
  const outcome = model.keys.outcome.value;
  const timing = model.keys.timing.value;
  return (
    <>
      <div aria-live="polite">
        <KeyOutcome model={model} />
      </div>
      {timing !== null && <RequestTimes timing={timing} />}
      {outcome === null && timing === null && (
        <p class="empty">
          Put a value, then get it. The result, the nodes that answered, and how long each took
          appear here.
        </p>
      )}
    </>
  );
}
