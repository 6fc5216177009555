/**
 * Small components that show a run's state, progress, checks and settings, wherever the run
 * appears.
 */
import { ENGINE_WORDS } from "../../lib/experiments/experiment.ts";
import { type Checked, verdictOf } from "../../lib/experiments/report/verdict.ts";
import type { RunState, RunView } from "../../contract/run_api.ts";
import { formatAbout, plural } from "../../lib/text/format.ts";
import { ProgressState } from "../states.tsx";

const STATES: Readonly<Record<RunState, readonly [sign: string, text: string]>> = {
  queued: ["○", "waiting"],
  running: ["●", "running"],
  stopped: ["■", "stopped"],
  done: ["✓", "done"],
  failed: ["✗", "failed"],
};

export function RunStateMark({ state }: { readonly state: RunState }) {
  const [sign, text] = STATES[state];
  return (
    <span class={`run-state run-${state}`}>
      <span aria-hidden="true">{sign}</span> {text}
    </span>
  );
}

export function RunProgress(
  { run, label }: {
    readonly run: Pick<RunView, "state" | "progress">;
    readonly label: string;
  },
) {
  const { done, total, leftMs, activity } = run.progress;
  return (
    <ProgressState label={label} share={total === 0 ? 0 : done / total}>
      {Math.floor(done)} of {plural(total, "point")}
      {leftMs !== null && run.state === "running" && `, about ${formatAbout(leftMs)} left`}
      {activity !== undefined && `. ${activity}`}
    </ProgressState>
  );
}

/** Shows "✓ 7 checks passed" or "✗ 2 of 7 checks failed", or nothing until the run is done. */
export function Verdict({ of }: { readonly of: Checked & { readonly state: RunState } }) {
  if (of.state !== "done") return null;
  const { kind, text } = verdictOf(of);
  return <span class={`verdict-${kind}`}>{text}</span>;
}

/** Shows a run's engine, seed and given parameters, the latter written as on the command line. */
export function RunSettings({ run }: { readonly run: RunView }) {
  const settings = Object.entries(run.set);
  return (
    <span class="run-settings">
      {ENGINE_WORDS[run.engine]}, seed {run.seed}
      {settings.map(([name, value]) => (
        <span key={name}>
          , <code>{name}={value}</code>
        </span>
      ))}
    </span>
  );
}
