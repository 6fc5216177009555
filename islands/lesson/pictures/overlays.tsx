/** What lessons draw over the plain ring of nodes: the way of hints, beliefs, and ranges that move. */
import { useMemo } from "preact/hooks";
import { ownerClass } from "../../../components/owner.tsx";
import { bandPath, type Point, pointAt } from "../../../components/ring/ring_geometry.ts";
import { spanOf } from "../../../components/ring/track_geometry.ts";
import { Ring } from "../../../lib/dynamo/ring/ring.ts";
import { initialConfigOf } from "../../../lib/simulation/world/cluster.ts";
import { NO_BELIEF } from "../../../lib/simulation/timeline/frame.ts";
import { plural } from "../../../lib/text/format.ts";
import {
  messagePath,
  nodeRadius,
  processPoint,
  RING_SIZE,
} from "../../simulate/timeline/run_geometry.ts";
import { Arrow, type Instant } from "./parts.tsx";

const BOX = `0 0 ${RING_SIZE} ${RING_SIZE}`;
const CENTRE = RING_SIZE / 2;

/** A node's card hangs below it, so a line to a node much further down begins below the card. */
function belowCard({ x, y }: Point, other: Point): Point {
  return { x, y: other.y - y > 120 ? y + 44 : y };
}

/** An arrow from each stand-in to the owner that it keeps a hint for. */
export function HintWays({ frame: { nodes } }: Instant) {
  const point = (id: string) =>
    processPoint(nodes.findIndex((node) => node.id === id) + 1, nodes.length);
  const ways = nodes.flatMap(({ id, hints }) => hints.map(({ target }) => ({ id, target })));
  const words = ways.map(({ id, target }) => `${id} keeps a hint for ${target}.`).join(" ");
  return ways.length === 0
    ? null
    : (
      <svg class="picture-overlay is-hints" viewBox={BOX} role="img" aria-label={words}>
        {ways.map(({ id, target }) => {
          const [from, to] = [point(id), point(target)];
          const [a, b, c] = messagePath(
            belowCard(from, to),
            belowCard(to, from),
            nodeRadius(nodes.length) + 8,
          );
          return (
            <Arrow
              key={`${id} ${target}`}
              d={`M${a.x} ${a.y}Q${b.x} ${b.y} ${c.x} ${c.y}`}
              from={b}
              to={c}
            />
          );
        })}
      </svg>
    );
}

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
      index,
      belief: index === of ? null : `${nodes[of]?.id} is ${belief}`,
      isDown: belief === "down",
      heartbeat: heartbeat[of] ?? 0,
      isLatest: heartbeat[of] === latest,
      phi: phi[of] ?? NaN,
    }];
  });
}

export function Beliefs({ chosen, ...instant }: Instant & { readonly chosen: string | null }) {
  const count = instant.frame.nodes.length;
  return (
    <div class="picture-overlay" role="list" aria-label="What the nodes believe">
      {beliefsOf(instant, chosen).map(({ id, index, belief, isDown, heartbeat, isLatest, phi }) => {
        const { x, y } = processPoint(index + 1, count);
        const [left, top] = [x, y + nodeRadius(count) - 4].map((at) => `${100 * at / RING_SIZE}%`);
        return (
          <div
            key={id}
            role="listitem"
            aria-label={id}
            class={`holding ${isDown ? "is-bad" : ""}`}
            style={{ left, top }}
          >
            {belief !== null && <b>{belief}</b>}
            {!Number.isNaN(phi) && <span>phi {phi > 99 ? "> 99" : phi.toFixed(1)}</span>}
            <span class={isLatest ? "is-latest" : ""}>
              {belief === null ? "own " : ""}heartbeat {heartbeat}
            </span>
          </div>
        );
      })}
    </div>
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

export function Ranges(instant: Instant) {
  const { run, frame, item } = instant;
  return useMemo(() => {
    const ranges = movesOf(instant);
    const moving = ranges.filter(({ to }) => to !== undefined);
    const words = `${moving.length} of ${
      plural(ranges.length, "range")
    } change an owner. Handed over (filled): ${moving.filter(({ isDone }) => isDone).length}.`;
    return (
      <>
        <svg class="picture-overlay is-ranges" viewBox={BOX} role="img" aria-label={words}>
          {ranges.map(({ from, to, isDone, hasKey, ...arc }, i) => {
            const turn = (arc.fromTurn + arc.toTurn) / 2;
            const { x, y } = pointAt(turn, CENTRE - 22, CENTRE);
            const tone = to === undefined
              ? ""
              : `${ownerClass(run.processes.indexOf(to) - 1)} ${isDone ? "is-done" : "is-moving"}`;
            return (
              <g key={i} class={tone}>
                <path d={bandPath(arc, CENTRE - 42, CENTRE - 2, CENTRE)} />
                <text
                  transform={`translate(${x} ${y}) rotate(${360 * turn + (y > CENTRE ? 180 : 0)})`}
                >
                  {hasKey && `${item} `}
                  {to !== undefined && arc.toTurn - arc.fromTurn > 0.05 && `${from ?? ""}→${to}`}
                </text>
              </g>
            );
          })}
        </svg>
        <p>{words}</p>
      </>
    );
  }, [run, frame.ring.version, item]);
}
