/**
 * The warning below the stage that ranges are lost or in doubt, with a button to accept the loss.
 */
import { QuietButton } from "../../../components/buttons.tsx";
import type { Frame } from "../../../lib/simulation/time_machine/frame.ts";
import { listed, plural, wordFor } from "../../../lib/text/format.ts";

interface LossNoteProps {
  readonly losses: NonNullable<Frame["losses"]>;
  readonly onAccept: (() => void) | undefined;
}

export function LossNote({ losses: { lost, doubtful, missing }, onAccept }: LossNoteProps) {
  const are = (count: number) => plural(count, "range is", "ranges are");
  return (
    <div class="problem">
      <p role="status">
        {lost > 0 && <strong>{`${are(lost)} lost. `}</strong>}
        {doubtful > 0 && <strong>{`${are(doubtful)} in doubt. `}</strong>}
        Acknowledged writes may be only on {missing.length === 0
          ? "disks that are missing"
          : `the missing ${wordFor(missing.length, "disk")} of ${listed(missing)}`}.
      </p>
      {onAccept && <QuietButton onClick={onAccept}>Accept the loss</QuietButton>}
    </div>
  );
}
