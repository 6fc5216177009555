/**
 * Curves over a common pair of axes. Curves differ by dashes as well as by colour. The drawing is as
 * wide as its place: only text and strokes keep their size.
 */
import { type Axis, tickClass } from "./axes.ts";

export interface Curve {
  readonly label: string;
  /** Its style: `get` is solid, `put` dashed, `dots` are separate points. */
  readonly kind: "get" | "put" | "model" | "dots";
  /** The curve has a gap where y is null. */
  readonly points: readonly { readonly x: number; readonly y: number | null }[];
}

interface CurveDrawingProps {
  /** Describes the drawing to people who do not see it. */
  readonly label: string;
  readonly curves: readonly Curve[];
  readonly x: Axis & { readonly title: string };
  readonly y: Axis;
  /** Values of x to mark, with their names. */
  readonly marks?: readonly { readonly value: number; readonly text: string }[];
  readonly height?: number;
}

const TOP = 16;
/** Names of neighbouring marks are on different lines. */
const MARK_LINES = 4;
const MARK_LINE_HEIGHT = 14;
/** The curves' own coordinates. They are stretched to the drawing's size. */
const UNITS = 1_000;

export function CurveDrawing(props: CurveDrawingProps) {
  const { label, curves, x, y, marks = [], height = 260 } = props;
  const base = height - 40;
  const across = (value: number) => `${(100 * within(x.place(value))).toFixed(2)}%`;
  const down = (value: number) => base - within(y.place(value)) * (base - TOP);
  return (
    <>
      <Legend curves={curves} />
      <svg class="plot curves" height={height} role="img" aria-label={label}>
        {y.ticks.map(({ value, text }) => (
          <line key={text} class="grid" x1="0" x2="100%" y1={down(value)} y2={down(value)} />
        ))}
        {marks.map(({ value, text }) => (
          <g key={`${value} ${text}`} class="mark">
            <line x1={across(value)} x2={across(value)} y1={TOP} y2={base} />
          </g>
        ))}
        <svg
          y={TOP}
          width="100%"
          height={base - TOP}
          viewBox={`0 0 ${UNITS} ${UNITS}`}
          preserveAspectRatio="none"
        >
          {curves.filter(({ kind }) => kind !== "dots").map((curve) => (
            <path key={curve.label} class={classOf(curve)} d={pathOf(curve.points, x, y)} />
          ))}
        </svg>
        {curves.filter(({ kind }) => kind === "dots").flatMap(({ points }) =>
          points.map(({ x, y }) =>
            y !== null && <circle key={x} class="curve-dot" cx={across(x)} cy={down(y)} r="4" />
          )
        )}
        {marks.map(({ value, text }, i) => (
          <g key={`${value} ${text}`} class="mark">
            <text
              class={`axis-text ${x.place(value) > 0.6 ? "at-end" : "at-start"}`}
              x={across(value)}
              dx={x.place(value) > 0.6 ? -6 : 6}
              y={(TOP + 2 * base) / 3 - MARK_LINE_HEIGHT * (i % MARK_LINES)}
            >
              {text}
            </text>
          </g>
        ))}
        {y.ticks.map(({ value, text }) => (
          <text key={text} class="axis-text over at-start" x="0" y={down(value) - 4}>{text}</text>
        ))}
        <line class="axis" x1="0" x2="100%" y1={base} y2={base} />
        {x.ticks.map(({ value, text }) => (
          <text key={text} class={tickClass(x.place(value))} x={across(value)} y={base + 16}>
            {text}
          </text>
        ))}
        <text class="axis-text at-end axis-title" x="100%" y={height - 6}>{x.title}</text>
      </svg>
    </>
  );
}

function Legend({ curves }: { readonly curves: readonly Curve[] }) {
  return (
    <ul class="small plain legend">
      {curves.map((curve) => (
        <li key={curve.label}>
          <svg width="26" height="10" aria-hidden="true">
            {curve.kind === "dots"
              ? <circle class="curve-dot" cx="13" cy="5" r="4" />
              : <path class={classOf(curve)} d="M0 5H26" />}
          </svg>{" "}
          {curve.label}
        </li>
      ))}
    </ul>
  );
}

function classOf({ kind }: Curve): string {
  return `curve curve-${kind}`;
}

function pathOf(points: Curve["points"], x: Axis, y: Axis): string {
  let isDrawing = false;
  return points.map((point) => {
    const command = isDrawing ? "L" : "M";
    isDrawing = point.y !== null;
    if (point.y === null) return "";
    const across = UNITS * within(x.place(point.x));
    const down = UNITS * (1 - within(y.place(point.y)));
    return `${command}${across.toFixed(1)} ${down.toFixed(1)}`;
  }).join("");
}

const within = (place: number) => Math.min(1, Math.max(0, place));
