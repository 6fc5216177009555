/** Play, pause, step, speed, and the bar that shows where in the run one is. */
import { useMemo } from "preact/hooks";
import { formatMs } from "../../lib/text/format.ts";
import type { RunView } from "./timeline/protocol.ts";
import { AUTOMATIC, SPEEDS, type TimeMachine } from "./timeline/session.ts";
import type { MarkKind } from "../../lib/simulation/timeline/marks.ts";

/** The sign and the name of each kind of mark. */
export const MARK_SIGNS: Readonly<Record<MarkKind, readonly [sign: string, name: string]>> = {
  fault: ["!", "fault"],
  stale: ["‹", "stale read"],
  siblings: ["‖", "siblings"],
  suspicion: ["?", "suspicion"],
  refused: ["✗", "failed request"],
  lost: ["–", "lost write"],
  returned: ["+", "deleted value returned"],
  hint: ["h", "hint"],
  handoff: ["→", "hint delivered"],
  repair: ["=", "repair"],
};

/** The shown instant, in words. */
export function Instant({ machine }: { readonly machine: TimeMachine }) {
  return <>{formatMs(machine.at.value / 1_000)}</>;
}

export function Controls(
  { machine, run }: { readonly machine: TimeMachine; readonly run: RunView },
) {
  const isPlaying = machine.playing.value;
  return (
    <div class="time-controls">
      <div class="time-buttons" role="group" aria-label="Move through the run">
        <button
          type="button"
          class="secondary"
          title="To the last event worth a look (Shift + ←)"
          aria-label="To the last mark"
          onClick={() => machine.leap(-1)}
        >
          <Icon path="M3 3V13M13 3L5 8L13 13Z" />
        </button>
        <button
          type="button"
          class="secondary"
          title="Back to the last message (←)"
          aria-label="Back by one message"
          onClick={() => machine.step(-1)}
        >
          <Icon path="M12 3L4 8L12 13Z" />
        </button>
        <button
          type="button"
          class="secondary"
          title="Back to the last event: a message, a disk access or a timer (,)"
          aria-label="Back by one event"
          onClick={() => machine.stepEvent(-1)}
        >
          <Icon path="M9 5L6 8L9 11Z" />
        </button>
        <button
          type="button"
          class="time-play"
          title="Space"
          onClick={() => machine.playing.value = !isPlaying}
        >
          {isPlaying ? "Pause" : "Play"}
        </button>
        <button
          type="button"
          class="secondary"
          title="To the next event: a message, a disk access or a timer (.)"
          aria-label="Forward by one event"
          onClick={() => machine.stepEvent(1)}
        >
          <Icon path="M7 5L10 8L7 11Z" />
        </button>
        <button
          type="button"
          class="secondary"
          title="To the next message (→)"
          aria-label="Forward by one message"
          onClick={() => machine.step(1)}
        >
          <Icon path="M4 3L12 8L4 13Z" />
        </button>
        <button
          type="button"
          class="secondary"
          title="To the next event worth a look (Shift + →)"
          aria-label="To the next mark"
          onClick={() => machine.leap(1)}
        >
          <Icon path="M13 3V13M3 3L11 8L3 13Z" />
        </button>
      </div>
      <label class="time-speed">
        <span class="unseen">Speed</span>
        <select
          value={`${machine.speed.value}`}
          onChange={(event) => machine.speed.value = Number(event.currentTarget.value)}
        >
          {machine.pace.value !== null && <option value={`${AUTOMATIC}`}>Auto speed</option>}
          {SPEEDS.map((speed) => <option key={speed} value={`${speed}`}>{speed}× speed</option>)}
        </select>
      </label>
      <Scrubber machine={machine} run={run} />
      <output class="time-now">
        {machine.progress.value === null
          ? <Instant machine={machine} />
          : <span aria-busy="true">running</span>}
      </output>
    </div>
  );
}

function Icon({ path }: { readonly path: string }) {
  return (
    <svg class="icon" viewBox="0 0 16 16" width="16" height="16" aria-hidden="true">
      <path d={path} />
    </svg>
  );
}

function Scrubber({ machine, run }: { readonly machine: TimeMachine; readonly run: RunView }) {
  const { shownUntil, marks } = run;
  const lines = useMemo(() => {
    const across = (at: number) => `${(100 * Math.min(1, at / shownUntil)).toFixed(2)}%`;
    return marks.map(({ at, kind }, i) => (
      <line key={i} class={`mark-${kind}`} x1={across(at)} x2={across(at)} y1="2" y2="16" />
    ));
  }, [run]);
  return (
    <div class="scrubber">
      <svg height="18" aria-hidden="true">{lines}</svg>
      <input
        type="range"
        min={0}
        max={shownUntil}
        step={1}
        value={Math.round(machine.at.value)}
        aria-label="Time in the run"
        aria-valuetext={formatMs(machine.at.value / 1_000)}
        onInput={(event) => {
          machine.playing.value = false;
          machine.goTo(event.currentTarget.valueAsNumber);
        }}
      />
    </div>
  );
}
