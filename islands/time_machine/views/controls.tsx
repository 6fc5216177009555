/** Play, pause, step, speed, and the bar that shows where in the run one is. */
import { useEffect, useMemo } from "preact/hooks";
import { SecondaryButton } from "../../../components/buttons.tsx";
import { formatMs } from "../../../lib/text/format.ts";
import { AUTOMATIC, type RunProps, SPEEDS, type TimeMachine } from "../time_machine.ts";
import type { MarkKind } from "../../../lib/simulation/time_machine/marks.ts";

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
  change: ["±", "change of members"],
};

/** The shown instant, in words. */
export function Instant({ machine }: { readonly machine: TimeMachine }) {
  return <>{formatMs(machine.at.value / 1_000)}</>;
}

/** Each pair has the way back first. */
interface Move {
  readonly move: (machine: TimeMachine, direction: 1 | -1) => void;
  readonly keys: readonly [string, string];
  readonly names: readonly [string, string];
  readonly path: string;
  readonly about: string;
}

/** The buttons before Play. Those after it are their mirror images. */
const STEPS: readonly Move[] = [
  {
    move: (machine, direction) => machine.leap(direction),
    keys: ["Shift + ←", "Shift + →"],
    path: "M3 3V13M13 3L5 8L13 13Z",
    names: ["To the last mark", "To the next mark"],
    about: "an event worth a look",
  },
  {
    move: (machine, direction) => machine.step(direction),
    keys: ["←", "→"],
    path: "M12 3L4 8L12 13Z",
    names: ["Back by one message", "Forward by one message"],
    about: "when it is sent or arrives",
  },
  {
    move: (machine, direction) => machine.step(direction, "event"),
    keys: [",", "."],
    path: "M9 5L6 8L9 11Z",
    names: ["Back by one event", "Forward by one event"],
    about: "a message, a disk access or a timer",
  },
];

interface ControlsProps extends RunProps {
  /** Without the buttons that step. */
  readonly isPlain?: boolean;
}

export function Controls({ machine, run, isPlain = false }: ControlsProps) {
  const isPlaying = machine.playing.value;
  const steps = (way: 0 | 1) =>
    (isPlain ? [] : STEPS).map(({ move, keys, path, names, about }) => (
      <SecondaryButton
        key={names[way]}
        title={`${names[way]}: ${about} (${keys[way]})`}
        aria-label={names[way]}
        onClick={() => move(machine, way === 0 ? -1 : 1)}
      >
        <svg class="icon" viewBox="0 0 16 16" width="16" height="16" aria-hidden="true">
          <path d={path} transform={way === 0 ? undefined : "matrix(-1 0 0 1 16 0)"} />
        </svg>
      </SecondaryButton>
    ));
  return (
    <div class={`row time-controls ${isPlain ? "is-plain" : ""}`}>
      <div class="time-buttons" role="group" aria-label="Move through the run">
        {steps(0)}
        <button
          type="button"
          class="time-play"
          title="Space"
          onClick={() => machine.toggle()}
        >
          {isPlaying ? "Pause" : "Play"}
        </button>
        {steps(1).toReversed()}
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

const KEY_SIGNS: Readonly<Record<string, string>> = { ArrowLeft: "←", ArrowRight: "→" };

/** Keys work on the whole page, except where a field needs them itself. */
export function useKeys(machine: TimeMachine, areUsed = true): void {
  useEffect(() => {
    if (!areUsed) return;
    const onKey = (event: KeyboardEvent) => {
      const sign = KEY_SIGNS[event.key];
      const key = sign === undefined ? event.key : `${event.shiftKey ? "Shift + " : ""}${sign}`;
      const step = STEPS.find(({ keys }) => keys.includes(key));
      if ((!step && key !== " ") || event.ctrlKey || event.metaKey || event.altKey) return;
      // Space presses a button, and arrows move in fields and lists of tabs.
      const own = `input, select, textarea, [role=tab]${key === " " ? ", button, summary" : ""}`;
      if (event.target instanceof Element && event.target.closest(own) !== null) return;
      event.preventDefault();
      if (step === undefined) machine.toggle();
      else step.move(machine, key === step.keys[0] ? -1 : 1);
    };
    addEventListener("keydown", onKey);
    return () => removeEventListener("keydown", onKey);
  }, []);
}

const ARROWS: Readonly<Record<string, number>> = {
  ArrowLeft: -1,
  ArrowDown: -1,
  ArrowRight: 1,
  ArrowUp: 1,
};

export function Scrubber({ machine, run }: RunProps) {
  const { shownUntil, marks } = run;
  const lines = useMemo(() => {
    const across = (at: number) => `${(100 * Math.min(1, at / shownUntil)).toFixed(2)}%`;
    return marks.map(({ at, kind }, i) => (
      <line key={i} class={`mark-${kind}`} x1={across(at)} x2={across(at)} y1="2" y2="16" />
    ));
  }, [run]);
  const seek = (at: number) => {
    machine.playing.value = false;
    machine.goTo(at);
  };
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
        onInput={(event) => seek(event.currentTarget.valueAsNumber)}
        onKeyDown={(event) => {
          const way = ARROWS[event.key];
          if (way === undefined) return;
          // The bar's own step of 1 µs would not be seen.
          event.preventDefault();
          seek(machine.at.value + way * Math.ceil(shownUntil / 100));
        }}
      />
    </div>
  );
}
