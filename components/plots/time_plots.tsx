/**
 * Small plots stacked on one time axis, with markers that cross all of them. A legend beside each
 * plot shows the lines' latest values, or their values at the cursor. The cursor follows the
 * pointer. For the keyboard and screen readers it is a slider, which announces the values.
 *
 * The plots are redrawn every second, so each is only a few paths, stretched to the available
 * width.
 */
import { useSignal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import type { Marker } from "../../contract/api.ts";
import { lastIndexWhere } from "../../lib/dynamo/util/search.ts";
import { formatClock, formatSpan } from "../../lib/text/format.ts";

/**
 * One line of a plot. It has a value for each of the plots' `times`, or null where there is none.
 */
interface TimeLine {
  readonly label: string;
  readonly kind: "first" | "second" | "bad";
  readonly values: readonly (number | null)[];
}

/** One plot: lines that share a y axis. */
export interface TimePlot {
  readonly lines: readonly TimeLine[];
  readonly format: (value: number) => string;
  /** True if the y axis is logarithmic, for values that differ by orders of magnitude. */
  readonly isLog?: boolean;
  /** The y axis reaches at least this value, even if all values are lower. The default is 1. */
  readonly topMin?: number;
}

interface TimePlotsProps {
  /** The accessible name of the plots. */
  readonly label: string;
  /** The times of the samples in ascending order, in milliseconds since 1970. */
  readonly times: readonly number[];
  readonly plots: readonly TimePlot[];
  readonly markers: readonly Marker[];
  /** `from` and `to` are the ends of the time axis, in milliseconds since 1970. */
  readonly from: number;
  readonly to: number;
  /** Controls to show below the legend. */
  readonly children?: ComponentChildren;
}

/**
 * The width and height of a plot's SVG coordinate system, which is stretched to the plot's size.
 */
const UNITS = 1_000;
/** A line is interrupted between two samples that are more than this many milliseconds apart. */
const GAP_MS = 5_000;
/** A marker's text is shown if it is within this distance of the cursor, as a share of the axis. */
const NEAR = 0.012;

const GLYPHS: Readonly<Record<Marker["kind"], string>> = {
  fault: "▼",
  healed: "▲",
  membership: "◆",
};

export function TimePlots(props: TimePlotsProps) {
  const { label, times, plots, markers, from, to, children } = props;
  /** The time under the cursor. While it is null, the latest values are shown. */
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
  /** The index of the first of the `times` that is drawn. */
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
    // After a gap, the line restarts with a segment of length 0, so that a lone value shows as a
    // dot.
    path += at - before > GAP_MS ? `M${x} ${y}h0` : `L${x} ${y}`;
    before = at;
  }
  return path;
}

/** Returns the index of the last time that is not after `at`, or 0 if there is none. */
function indexAt(times: readonly number[], at: number): number {
  return Math.max(0, lastIndexWhere(times.length, (i) => (times[i] as number) <= at));
}

function valueOf({ format }: TimePlot, { values }: TimeLine, index: number): string {
  const value = values[index] ?? null;
  return value === null ? "–" : format(value);
}

/** Describes the values and the markers at one time, for screen readers. */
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

/**
 * Returns the smallest number of the form 1, 2 or 5 times a power of ten that is at least `min`.
 */
function niceStep(min: number): number {
  const power = 10 ** Math.floor(Math.log10(min));
  const step = [1, 2, 5, 10].find((candidate) => candidate * power >= min * (1 - 1e-9)) ?? 10;
  return Number((step * power).toPrecision(9));
}
