/** The lost ranges, and the way to accept their loss: it is shown first, and then confirmed. */
import { ActForm } from "../../components/act_form.tsx";
import { commandLine } from "../../lib/text/command.ts";
import { formatRanges } from "../../lib/text/format.ts";
import { Acting } from "./acting.tsx";
import type { ModelProps } from "./cluster_model.ts";

export function LostNote({ model }: ModelProps) {
  const { id, lost, isAttached } = model.cluster.value;
  if (lost === null) return null;
  const { planId, waitingFor } = lost;
  const busy = model.busy.value;
  return (
    <div class="trouble lost">
      <p role="alert">
        <strong>Lost: {formatRanges(lost)}.</strong>{" "}
        No owner has a disk that was ever complete, so a get that finds no value there fails. Puts
        still work. The cluster waits for earlier disks of{" "}
        {waitingFor.join(", ")}. Bring them back one node at a time, so that each can copy what was
        written since.
        {isAttached && (
          <>
            {" "}If they are gone for good, run <code>{commandLine("admin accept-loss")}</code>.
          </>
        )}
      </p>
      {!isAttached && (
        // The key closes the confirmation when other ranges are lost than it has shown.
        <details class="confirm" key={planId}>
          <summary>Accept the loss …</summary>
          <Acting model={model}>
            <ActForm
              action={`/clusters/${id}/accept-loss`}
              fields={{ planId }}
              onAct={() => void model.acceptLoss(planId)}
            >
              <p>
                What the owners hold of {formatRanges(lost)}{" "}
                will count as complete, and every key that they lack as absent. This cannot be
                undone.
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
          </Acting>
        </details>
      )}
    </div>
  );
}
