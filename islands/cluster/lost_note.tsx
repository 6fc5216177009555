/** The ranges that are lost or in doubt, and the way to accept their loss: shown first, then confirmed. */
import { ActForm } from "../../components/act_form.tsx";
import { namesOf } from "../../lib/health/losses.ts";
import { commandLine } from "../../lib/text/command.ts";
import { formatRanges } from "../../lib/text/format.ts";
import { Acting } from "./acting.tsx";
import type { ModelProps } from "./cluster_model.ts";

export function LostNote({ model }: ModelProps) {
  const { id, lost, doubtful, isAttached } = model.cluster.value;
  // The ranges in doubt also wait for all that the lost ones wait for.
  const shown = doubtful ?? lost;
  if (shown === null) return null;
  const { planId, waitingFor, missing } = shown;
  const busy = model.busy.value;
  return (
    <div class="trouble lost">
      <p role="alert">
        {lost !== null && (
          <>
            <strong>Lost: {formatRanges(lost)}.</strong>{" "}
            No owner has a disk that was ever complete, so a get that finds no value there fails.
            Puts still work.{" "}
          </>
        )}
        {doubtful !== null && (
          <>
            <strong>In doubt: {formatRanges(doubtful)}.</strong>{" "}
            Acknowledged writes may be only on the missing disks.{" "}
          </>
        )}
        {missing.length > 0 && `Missing: ${namesOf(missing)}. Reaping has stopped. `}
        {waitingFor.length > 0 &&
          `The cluster waits for earlier disks of ${waitingFor.join(", ")}. Bring them back one ` +
            "node at a time, so that each can copy what was written since."}
        {isAttached && (
          <>
            {" "}If they are gone for good, run <code>{commandLine("admin accept-loss")}</code>.
          </>
        )}
      </p>
      {!isAttached && (
        // The key closes the confirmation when the ranges are other ones than it has shown.
        <details class="confirm" key={planId}>
          <summary>Accept the loss …</summary>
          <Acting model={model}>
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
          </Acting>
        </details>
      )}
    </div>
  );
}
