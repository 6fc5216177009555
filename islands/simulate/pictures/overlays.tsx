/** What lessons draw over the stage: beliefs, and ranges that move. */
import { useMemo } from "preact/hooks";
import { ownerClass } from "../../../components/owner.tsx";
import { bandPath, pointAt } from "../../../components/ring/ring_geometry.ts";
import { spanOf } from "../../../components/ring/track_geometry.ts";
import { Ring } from "../../../lib/dynamo/ring/ring.ts";
import { initialConfigOf } from "../../../lib/simulation/world/cluster.ts";
import { NO_BELIEF } from "../../../lib/simulation/timeline/frame.ts";
import { plural } from "../../../lib/text/format.ts";
import { CENTRE, type Layout } from "../../../components/stage/layout.ts";
import { BAND, Band, degreesOf } from "../../../components/stage/partitions.tsx";
import type { Instant } from "./parts.tsx";

const LINE = 24;

/** What each running node believes of one node: the chosen one, or the first that a fault hits. */
export function beliefsOf({ run, frame: { nodes } }: Instant, chosen: string | null) {
  const subject = chosen ??
    run.scenario.faults.flatMap((fault) => "node" in fault ? [fault.node] : [])[0];
  const of = Math.max(0, nodes.findIndex(({ id }) => id === subject));
  const latest = Math.max(...nodes.map(({ beliefs }) => beliefs.heartbeat[of] ?? 0));
  return nodes.flatMap(({ id, state, beliefs: { up, phi, heartbeat } }, index) => {
    if (state !== "up" && state !== "paused") return [];
    const belief = up[of] === NO_BELIEF ? "unknown" : up[of] === 1 ? "up" : "down";
    return [{
      id,
      belief: index === of ? null : `${nodes[of]?.id} is ${belief}`,
      isDown: belief === "down",
      heartbeat: heartbeat[of] ?? 0,
      isLatest: heartbeat[of] === latest,
      phi: phi[of] ?? NaN,
    }];
  });
}

interface BeliefsProps extends Instant {
  readonly layout: Layout;
  readonly chosen: string | null;
}

export function Beliefs({ layout, chosen, ...instant }: BeliefsProps) {
  return (
    <g role="list" aria-label="What the nodes believe">
      {beliefsOf(instant, chosen).map(({ id, belief, isDown, heartbeat, isLatest, phi }) => {
        const { x, y } = layout.pointOf(id);
        const lines = [
          ...belief === null ? [] : [belief],
          ...Number.isNaN(phi) ? [] : [`phi ${phi > 99 ? "> 99" : phi.toFixed(1)}`],
          `${belief === null ? "own " : ""}heartbeat ${heartbeat}`,
        ];
        return (
          <g
            key={id}
            role="listitem"
            aria-label={id}
            class={`belief ${isDown ? "is-bad" : ""}`}
            transform={`translate(${x} ${y + layout.radius - 6})`}
          >
            <rect x="-84" width="168" height={LINE * lines.length} rx="5" />
            {isLatest && (
              <rect
                class="is-latest"
                x="-83"
                y={LINE * (lines.length - 1)}
                width="166"
                height={LINE - 1}
              />
            )}
            {lines.map((line, i) => <text key={i} y={LINE * (i + 0.5)}>{line}</text>)}
          </g>
        );
      })}
    </g>
  );
}

/** Each range, with the owner that it gains or is about to gain since the cluster was founded. */
export function movesOf({ run, frame, item }: Instant) {
  const ring = new Ring(frame.ring.state, frame.ring.n);
  const first = new Ring(initialConfigOf(run.scenario).ring, ring.n);
  return Array.from(ring.ranges, (range) => {
    const [was, planned] = [
      first.primaries(first.rangeAt(ring.range(range).start)),
      ring.planned(range),
    ];
    const to = planned.find((id) => !was.includes(id));
    return {
      ...spanOf(ring, range),
      from: was.find((id) => !planned.includes(id)),
      to,
      isDone: to !== undefined && ring.primaries(range).includes(to),
      hasKey: range === ring.rangeOfKey(item),
    };
  });
}

export function describeMoves(instant: Instant): string {
  const ranges = movesOf(instant);
  const moving = ranges.filter(({ to }) => to !== undefined);
  return `${moving.length} of ${plural(ranges.length, "range")} change an owner. ` +
    `Handed over (filled): ${moving.filter(({ isDone }) => isDone).length}.`;
}

export function Ranges(instant: Instant) {
  const { run, frame, item } = instant;
  return useMemo(() => (
    <Band name={item}>
      {movesOf(instant).map(({ from, to, isDone, ...arc }, i) => {
        const turn = (arc.fromTurn + arc.toTurn) / 2;
        const { x, y } = pointAt(turn, (BAND[0] + BAND[1]) / 2, CENTRE);
        const isBelow = Math.cos(2 * Math.PI * (turn + degreesOf(item) / 360)) < 0;
        const tone = to === undefined
          ? ""
          : `${ownerClass(run.processes.indexOf(to) - 1)} ${isDone ? "is-done" : "is-moving"}`;
        return (
          <g key={i} class={`range ${tone}`}>
            <path d={bandPath(arc, ...BAND, CENTRE)} />
            <text transform={`translate(${x} ${y}) rotate(${360 * turn + (isBelow ? 180 : 0)})`}>
              {to !== undefined && arc.toTurn - arc.fromTurn > 0.05 && `${from ?? ""}→${to}`}
            </text>
          </g>
        );
      })}
    </Band>
  ), [run, frame.ring.version, item]);
}
