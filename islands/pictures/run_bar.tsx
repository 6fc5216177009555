/** The time bar of a simulated run. */
import { useMemo } from "preact/hooks";
import type { View } from "../../components/stage/views.ts";
import { TimeBar } from "../../components/time_bar.tsx";
import { stepsBetween } from "../../components/time_scale.ts";
import { formatMs } from "../../lib/text/format.ts";
import { AUTOMATIC, type RunProps, SPEEDS } from "../time_machine/time_machine.ts";
import { instantsIn, marksIn } from "./steps.ts";

interface RunBarProps extends RunProps {
  /**
   * The view whose changes are the bar's steps. If null, every message except gossip makes a step.
   */
  readonly view: View | null;
  readonly item: string;
  readonly hasSpeed?: boolean;
}

export function RunBar({ machine, run, view, item, hasSpeed }: RunBarProps) {
  const other = machine.other.value;
  const marks = useMemo(() => marksIn(view, run, item), [view, run, item]);
  const steps = useMemo(() => {
    const runs = other === null ? [run] : [run, other];
    const instants = runs.flatMap((each) => instantsIn(view, each, item));
    return stepsBetween(0, run.shownUntil, instants.concat(marks.map(({ at }) => at)));
  }, [marks, other]);
  const at = machine.at.value;
  const isPlaying = machine.playing.value;
  const toggle = () => {
    // After the last step there is nothing left to see, so Play restarts from the beginning.
    const isOver = at >= (steps.at(-2) ?? 0) && machine.haltAt === Infinity;
    if (isOver && !isPlaying) machine.goTo(0);
    machine.playing.value = !isPlaying;
  };
  return (
    <TimeBar
      steps={steps}
      marks={marks}
      events={run.instants}
      at={at}
      now={formatMs(at / 1_000)}
      isPlaying={isPlaying}
      isBusy={machine.progress.value !== null}
      isForPage
      onToggle={toggle}
      onSeek={(to) => {
        machine.playing.value = false;
        machine.goTo(to);
      }}
    >
      {hasSpeed && (
        <select
          aria-label="Speed"
          value={`${machine.speed.value}`}
          onChange={({ currentTarget }) => machine.speed.value = Number(currentTarget.value)}
        >
          <option value={`${AUTOMATIC}`}>Auto</option>
          {SPEEDS.map((speed) => <option key={speed} value={`${speed}`}>{speed}×</option>)}
        </select>
      )}
    </TimeBar>
  );
}
