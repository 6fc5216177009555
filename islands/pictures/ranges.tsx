/** Draws a band around the stage that highlights the ranges whose owners change. */
import { useMemo } from "preact/hooks";
import { ownerClass } from "../../components/owner.tsx";
import { bandPath, pointAt } from "../../components/ring/ring_geometry.ts";
import { spanOf } from "../../components/ring/track_geometry.ts";
import { Ring } from "../../lib/dynamo/ring/ring.ts";
import { plural } from "../../lib/text/format.ts";
import { CENTRE } from "../../components/stage/layout.ts";
import { BAND, Band, degreesOf } from "../../components/stage/partitions.tsx";
import type { Instant } from "./parts.tsx";

/**
 * Returns each range with the owner that it has gained, or is about to gain, since the cluster was
 * created.
 */
export function movesOf({ run, frame, item }: Instant) {
  const ring = new Ring(frame.ring.state, frame.ring.n);
  const first = new Ring(run.replication.firstRing, ring.n);
  return Array.from(ring.ranges, (range) => {
    const was = first.primaries(first.rangeAt(ring.range(range).start));
    const planned = ring.planned(range);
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
