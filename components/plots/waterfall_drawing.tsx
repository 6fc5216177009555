/**
 * One request, with a line for each replica. Positions are percentages, so text keeps its size on a
 * narrow page.
 */
import { formatMs } from "../../lib/text/format.ts";
import { axisTicks, describeAnswer, type Waterfall, type WaterfallBar } from "./waterfall.ts";
import { ownerClass } from "../owner.tsx";

const ROW = 40;
const TOP = 22;

export function WaterfallDrawing(
  { waterfall, indexOf, atMs = null }: {
    readonly waterfall: Waterfall;
    /** The instant of a replay. */
    readonly atMs?: number | null;
    readonly indexOf: (node: string) => number;
  },
) {
  const { bars, endMs, servedMs } = waterfall;
  const height = TOP + bars.length * ROW + 26;
  const across = (ms: number) => `${Math.min(100, ms / endMs * 100).toFixed(3)}%`;
  const share = servedMs / endMs;
  const anchor = share > 0.67 ? "at-end" : share < 0.33 ? "at-start" : "at-middle";
  const isServed = waterfall.outcome === "ok" || waterfall.outcome === "absent";
  return (
    <svg
      class="plot waterfall"
      height={height}
      role="img"
      aria-label={`${waterfall.method} ${waterfall.key}: ${describeAnswer(waterfall)}; ${
        bars.map((bar) => `${bar.node} ${bar.note}`).join("; ")
      }`}
    >
      {axisTicks(endMs, 4).map((tick) => (
        <g key={tick}>
          <line class="grid" x1={across(tick)} x2={across(tick)} y1={TOP} y2={height - 22} />
          <text class={tickClass(tick / endMs)} x={across(tick)} y={height - 10}>
            {formatTickMs(tick)}
          </text>
        </g>
      ))}
      <line
        class={isServed ? "served" : "served served-not"}
        x1={across(servedMs)}
        x2={across(servedMs)}
        y1={TOP - 4}
        y2={height - 22}
      />
      {bars.map((bar, row) => (
        <Bar
          key={bar.node}
          bar={bar}
          y={TOP + row * ROW}
          index={indexOf(bar.node)}
          across={across}
          endMs={endMs}
        />
      ))}
      {atMs !== null && atMs >= 0 && (
        <line class="replayed" x1={across(atMs)} x2={across(atMs)} y1={TOP - 4} y2={height - 22} />
      )}
      <text class={`served-text ${anchor}`} x={across(servedMs)} y={TOP - 10}>
        {describeAnswer(waterfall)}
      </text>
    </svg>
  );
}

function Bar(
  { bar, y, index, across, endMs }: {
    readonly bar: WaterfallBar;
    readonly y: number;
    readonly index: number;
    readonly across: (ms: number) => string;
    readonly endMs: number;
  },
) {
  const to = bar.toMs ?? endMs;
  const width = `${Math.max(0.6, (to - bar.fromMs) / endMs * 100).toFixed(3)}%`;
  return (
    <g class={`bar bar-${bar.outcome} ${ownerClass(index)}`}>
      <text class="bar-text" x="0" y={y + 13}>
        <tspan class="bar-node">{bar.node}</tspan> {bar.note}
      </text>
      <rect x={across(bar.fromMs)} y={y + 20} width={width} height="9" rx="2" />
    </g>
  );
}

/** The start of an axis needs no unit. */
function formatTickMs(ms: number): string {
  return ms === 0 ? "0" : formatMs(ms);
}

/** The class of a tick's text at this place of the axis, so that it is not cut off at an end. */
function tickClass(place: number): string {
  return `axis-text ${place < 0.04 ? "at-start" : place > 0.94 ? "at-end" : ""}`;
}
