/**
 * Shows a lesson's run: the picture and the clients' log until the run has been watched, and the
 * time machine afterwards. A still picture is shown alone, unless the lesson's task is to edit the
 * run.
 */
import { useComputed } from "@preact/signals";
import type { ComponentChildren } from "preact";
import { LoadingState } from "../../components/states.tsx";
import type { Control } from "./controls.ts";
import type { Lesson } from "./lesson.ts";
import type { LessonPlayer } from "./player.ts";
import { TaskPanel } from "./task_panel.tsx";
import { isForwarded } from "../time_machine/pace.ts";
import type { RunView, Side } from "../time_machine/protocol.ts";
import type { RunProps } from "../time_machine/time_machine.ts";
import { ClientLog } from "../time_machine/views/client_log.tsx";
import { Instant } from "../time_machine/views/instant.tsx";
import { MachineView, Sides } from "../time_machine/views/machine_view.tsx";
import { timedActs } from "../time_machine/views/node_acts.ts";
import { RunStage } from "../time_machine/views/run_stage.tsx";
import { RunBar } from "../pictures/run_bar.tsx";
import { picturedKey } from "./opening.ts";
import { isStillPicture, Picture } from "./picture.tsx";

/**
 * How many requests the log shows while the run is watched. More would distract from the picture.
 */
const REQUESTS_SHOWN = 5;

interface LessonRunProps {
  readonly player: LessonPlayer | null;
  readonly lesson: Lesson;
  readonly hidesFindings: boolean;
}

export function LessonRun({ player, lesson, hidesFindings }: LessonRunProps) {
  const run = player?.machine.main.value ?? null;
  if (player === null || run === null) {
    const refusal = player?.machine.refusal.value ?? null;
    return refusal === null
      ? <LoadingState>Running the simulation</LoadingState>
      : <p class="problem" role="alert">{refusal}</p>;
  }
  const stage = player.stage.value;
  const allows = stage === "task" ? controlsOf(lesson) : null;
  const isAllowed = (act: string, id: string) =>
    stage !== "ask" && stage !== "watch" &&
    (allows?.some((each) => each.act === act && each.nodes.includes(id)) ?? true);
  const acts = timedActs(player.machine, run, isAllowed);
  const picture = <Picture lesson={lesson} machine={player.machine} run={run} acts={acts} />;
  if (isStillPicture(lesson.picture) && lesson.task?.kind !== "edit") return picture;
  if (stage === "ask" || stage === "watch") {
    return <Scene machine={player.machine} run={run} picture={picture} />;
  }
  const isEditing = stage === "task" && lesson.task?.kind === "edit";
  const panel = allows && <TaskPanel allows={allows} run={run} machine={player.machine} />;
  const { machine } = player;
  const draw = (side: Side, each: RunView) =>
    machine.other.value === null ? picture : <RunStage machine={machine} side={side} run={each} />;
  return (
    <MachineView
      key={stage}
      machine={machine}
      run={run}
      picture={
        <>
          <Sides machine={machine} run={run} draw={draw} />
          <RunBar
            machine={machine}
            run={run}
            view={lesson.picture === "gossip" ? "gossip" : null}
            item={machine.key.value ?? picturedKey(lesson.picture, run) ?? ""}
          />
        </>
      }
      lesson={{
        hidesFindings,
        firstTab: isEditing ? "change" : null,
        panel: panel ?? undefined,
      }}
    />
  );
}

/**
 * Returns the controls to offer for a lesson's task, or null to offer all tools. A question about a
 * given time needs no controls except the time field.
 */
function controlsOf({ task }: Lesson): readonly Control[] | null {
  if (task?.kind === "edit") return task.allows;
  return task === null || task.atMs === null ? null : [];
}

interface SceneProps extends RunProps {
  readonly picture: ComponentChildren;
}

function Scene({ machine, run, picture }: SceneProps) {
  const fastForward = useComputed(() =>
    machine.playing.value && isForwarded(machine.pace.value ?? [], machine.at.value)
  );
  const isFast = fastForward.value;
  return (
    <div class={`lesson-scene ${isFast ? "is-forwarded" : ""}`}>
      <div>{picture}</div>
      <div class="lesson-side">
        <p class="lesson-clock">
          <Instant machine={machine} /> <span class="small">{isFast && "fast-forward"}</span>
        </p>
        <h2>What clients wrote and read</h2>
        <ClientLog machine={machine} run={run} linesMax={REQUESTS_SHOWN} />
      </div>
    </div>
  );
}
