/**
 * Wraps controls that need the server, and disables them while the server does not answer or the
 * cluster is gone.
 */
import type { ComponentChildren } from "preact";
import type { ModelProps } from "./cluster_model.ts";

export function ServerControls(
  { model, children }: ModelProps & { readonly children: ComponentChildren },
) {
  return <fieldset class="acting" disabled={!model.canAct.value}>{children}</fieldset>;
}
