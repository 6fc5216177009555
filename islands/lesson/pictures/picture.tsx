/** Draws the picture that a lesson names. */
import { TimeRing } from "../../simulate/time_ring.tsx";
import type { RunView } from "../../simulate/timeline/protocol.ts";
import type { TimeMachine } from "../../simulate/timeline/session.ts";
import type { Lesson } from "../lesson.ts";

interface PictureProps {
  readonly name: Lesson["picture"];
  readonly machine: TimeMachine;
  readonly run: RunView;
}

/** Without a name, the ring of the time machine. */
export function Picture({ name, machine, run }: PictureProps) {
  return (
    <div class="picture" data-picture={name}>
      <TimeRing machine={machine} side="main" run={run} plain={name !== null} />
    </div>
  );
}
