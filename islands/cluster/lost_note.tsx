/**
 * Warns that acknowledged writes may be lost, and lets the user accept the loss after a
 * confirmation.
 */
import { ActForm } from "../../components/act_form.tsx";
import { formatRanges } from "../../lib/text/format.ts";
import { ServerControls } from "./server_controls.tsx";
import type { ModelProps } from "./cluster_model.ts";
import { TextWithCode } from "./findings.tsx";

export function LostNote({ model }: ModelProps) {
  const { id, lost, doubtful, findings, isAttached } = model.cluster.value;
  const planId = (doubtful ?? lost)?.planId;
  if (planId === undefined) return null;
  const losses = findings.filter(({ code }) =>
    code === "ranges-lost" || code === "ranges-in-doubt" || code === "loss-possible"
  );
  const busy = model.busy.value;
  return (
    <div class="trouble lost">
      <p role="alert">
        <strong>Not healthy:</strong> {losses.map(({ text }) => text).join(" ")}
      </p>
      <details class="confirm">
        <summary>Next step</summary>
        <p>
          <TextWithCode text={losses[0]?.next ?? ""} />
        </p>
      </details>
      {!isAttached && (
        // If the affected ranges change, the new `key` closes the confirmation, so the user must
        // read it again.
        <details class="confirm" key={planId}>
          <summary>Accept the loss …</summary>
          <ServerControls model={model}>
            <ActForm
              action={`/clusters/${id}/accept-loss`}
              fields={{ planId }}
              onAct={() => void model.acceptLoss(planId)}
            >
              <p>
                {lost !== null &&
                  `What the owners hold of ${formatRanges(lost)} will count as complete, and ` +
                    "every key that they lack as absent. "}
                {doubtful !== null && "Writes that only the missing disks have are given up. "}
                This cannot be undone.
              </p>
              <button
                type="submit"
                class="act-hard"
                disabled={busy !== null}
                aria-busy={busy === "all:accept-loss"}
              >
                Give up the missing keys
              </button>
            </ActForm>
          </ServerControls>
        </details>
      )}
    </div>
  );
}
