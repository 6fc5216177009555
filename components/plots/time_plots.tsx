/**
 * Small plots above each other on one time axis, with markers through all of them. The lines'
 * names, colours and values stand beside each plot: the last values, or those at the cursor. The
 * cursor follows the pointer, and with the keyboard it is a slider that says the values too.
 *
 * It is drawn anew every second, so it is only a few paths, as wide as the drawing's place.
 */
import { useSignal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import type { Marker } from "../../contract/api.ts";
import { lastIndexWhere } from "../../lib/dynamo/util/search.ts";
import { formatClock, formatSpan } from "../../lib/text/format.ts";

/** One line. Its values belong to the times of the plots; null where there is none. */
interface TimeLine {
  readonly label: string;
  readonly kind: "first" | "second" | "bad";
  readonly values: readonly (number | null)[];
}

/** Lines with a common axis. */
export interface TimePlot {
  readonly lines: readonly TimeLine[];
  readonly format: (value: number) => string;
  /** A logarithmic axis, for values that differ by orders of magnitude. */
  readonly isLog?: boolean;
  /** The top of the axis where all values are lower; default 1. */
  readonly topMin?: number;
}

interface TimePlotsProps {
  /** Names the drawing. */
  readonly label: string;
  /** ms since 1970, ascending. */
  readonly times: readonly number[];
  readonly plots: readonly TimePlot[];
  readonly markers: readonly Marker[];
  /** The ends of the time axis, ms since 1970. */
  readonly from: number;
  readonly to: number;
  /** Controls, below the values. */
  readonly children?: ComponentChildren;
}

/** The coordinates of a plot's lines, which are stretched to its size. */
const UNITS = 1_000;
/** A pause longer than this is a gap in the line, ms. */
const GAP_MS = 5_000;
/** Markers this near to the cursor are named, as a share of the axis. */
const NEAR = 0.012;

const GLYPHS: Readonly<Record<Marker["kind"], string>> = {
  fault: "▼",
  healed: "▲",
  membership: "◆",
};

export function TimePlots(props: TimePlotsProps) {
  const { label, times, plots, markers, from, to, children } = props;
  /** The time at the cursor; null: the latest. */
  const cursor = useSignal<number | null>(null);
  const share = (at: number) => (at - from) / (to - from);
  const first = times.findIndex((at) => at >= from);
  const index = indexAt(times, cursor.value ?? Infinity);
  const shown = markers.filter(({ at }) => at >= from && at <= to);
  const at = times[index];
  const named = cursor.value === null
    ? shown.slice(-1)
    : shown.filter((marker) => Math.abs(share(marker.at) - share(cursor.value as number)) < NEAR);
  const follow = (event: PointerEvent & { readonly currentTarget: HTMLElement }) => {
    const { left, width } = event.currentTarget.getBoundingClientRect();
    cursor.value = from + (event.clientX - left) / width * (to - from);
  };
  return (
    <div class="time-plots">
      <div class="time-values">
        {plots.map((plot, i) => <Values key={i} plot={plot} index={index} />)}
      </div>
      <div
        class="time-lines"
        onPointerMove={follow}
        onPointerDown={follow}
        onPointerLeave={() => cursor.value = null}
      >
        {plots.map((plot, i) => (
          <Lines key={i} plot={plot} times={times} first={Math.max(0, first)} share={share} />
        ))}
        <svg class="time-marks" aria-hidden="true">
          {shown.map(({ at, kind, text }) => (
            <g key={`${at} ${text}`} class={`mark-${kind}`}>
              <line x1={percent(share(at))} x2={percent(share(at))} y1="0" y2="100%" />
              <text x={percent(share(at))} y="9">{GLYPHS[kind]}</text>
            </g>
          ))}
          {cursor.value !== null && at !== undefined && at >= from && (
            <line class="cursor" x1={percent(share(at))} x2={percent(share(at))} y1="0" y2="100%" />
          )}
        </svg>
        <input
          class="time-cursor"
          type="range"
          min={Math.max(0, first)}
          max={Math.max(0, times.length - 1)}
          value={index}
          aria-label={label}
          aria-valuetext={inWords(plots, index, at, named)}
          onInput={(event) => cursor.value = times[event.currentTarget.valueAsNumber] ?? null}
          onBlur={() => cursor.value = null}
        />
      </div>
      <div class="time-spans">{children}</div>
      <p class="time-note">
        <span>−{formatSpan(to - from)}</span>
        <span class="time-named">
          {cursor.value !== null && at !== undefined && formatClock(at).slice(0, 8)}
          {named.map(({ at, kind, text }) => (
            <span key={`${at} ${text}`} class={`mark-${kind}`}>
              {" "}
              {GLYPHS[kind]} {cursor.value === null && `${formatClock(at).slice(0, 8)} `}
              {text}
            </span>
          ))}
        </span>
        <span>now</span>
      </p>
    </div>
  );
}

function Values({ plot, index }: { readonly plot: TimePlot; readonly index: number }) {
  return (
    <dl>
      {plot.lines.map((line) => (
        <div key={line.label}>
          <dt>
            <svg width="14" height="8" aria-hidden="true">
              <path class={`time-line line-${line.kind}`} d="M0 4H14" />
            </svg>{" "}
            {line.label}
          </dt>
          <dd>{valueOf(plot, line, index)}</dd>
        </div>
      ))}
    </dl>
  );
}

interface LinesProps {
  readonly plot: TimePlot;
  readonly times: readonly number[];
  /** The first time that is drawn. */
  readonly first: number;
  readonly share: (at: number) => number;
}

function Lines({ plot, times, first, share }: LinesProps) {
  const { lines, format, isLog = false, topMin = 1 } = plot;
  const values = lines.flatMap((line) => line.values.slice(first)).filter((each) => each !== null);
  const top = niceStep(values.reduce((most, each) => Math.max(most, each), topMin));
  const least = values.reduce((least, each) => Math.min(least, each), top / 10);
  const height = (value: number) =>
    isLog ? Math.log(value / least) / Math.log(top / least) : value / top;
  return (
    <div class="time-plot">
      <svg viewBox={`0 0 ${UNITS} ${UNITS}`} preserveAspectRatio="none" aria-hidden="true">
        {lines.map(({ label, kind, values }) => (
          <path
            key={label}
            class={`time-line line-${kind}`}
            d={pathOf(values, times, first, share, height)}
          />
        ))}
      </svg>
      <span class="time-top" aria-hidden="true">{format(top)}</span>
    </div>
  );
}

function pathOf(
  values: readonly (number | null)[],
  times: readonly number[],
  first: number,
  share: (at: number) => number,
  height: (value: number) => number,
): string {
  let path = "";
  let before = -Infinity;
  for (let i = first; i < times.length; i++) {
    const value = values[i];
    const at = times[i] as number;
    if (value === null || value === undefined) {
      before = -Infinity;
      continue;
    }
    const x = (UNITS * share(at)).toFixed(1);
    const y = (UNITS * (1 - height(value))).toFixed(0);
    // A value between two gaps is a dot, which round line ends make visible.
    path += at - before > GAP_MS ? `M${x} ${y}h0` : `L${x} ${y}`;
    before = at;
  }
  return path;
}

/** The index of the last time that is not after `at`; 0 if there is none. */
function indexAt(times: readonly number[], at: number): number {
  return Math.max(0, lastIndexWhere(times.length, (i) => (times[i] as number) <= at));
}

function valueOf({ format }: TimePlot, { values }: TimeLine, index: number): string {
  const value = values[index] ?? null;
  return value === null ? "–" : format(value);
}

/** The values at one time, and what was done then, for people who do not see the plots. */
function inWords(
  plots: readonly TimePlot[],
  index: number,
  at: number | undefined,
  named: readonly Marker[],
): string {
  if (at === undefined) return "no values yet";
  const values = plots.flatMap((plot) =>
    plot.lines.map((line) => `${line.label} ${valueOf(plot, line, index)}`)
  );
  return [formatClock(at).slice(0, 8), ...values, ...named.map(({ text }) => text)].join(", ");
}

const percent = (share: number) => `${(100 * share).toFixed(2)}%`;

/** The smallest 1, 2 or 5 times a power of ten that is at least `min`. */
function niceStep(min: number): number {
  const power = 10 ** Math.floor(Math.log10(min));
  const step = [1, 2, 5, 10].find((candidate) => candidate * power >= min * (1 - 1e-9)) ?? 10;
  return Number((step * power).toPrecision(9));
}
