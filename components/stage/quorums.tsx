/**
 * Draws a request's quorum as a *tray* of R or W slots beside its coordinator. Answers fill the
 * slots as they arrive.
 */
import type { Point } from "../ring/ring_geometry.ts";
import { chipClass } from "./chips.tsx";
import { arcPath, at, type Layout, rowAround } from "./layout.ts";
import { describeQuorum, type Quorum, type ReplicaAnswer } from "./scene.ts";

/**
 * The radius at which trays are drawn, and a smaller one for a second tray that would overlap the
 * first.
 */
const LANES = [138, 91] as const;
const SLOT_RADIUS = 18;
export const TRAYS_END = LANES[0] + SLOT_RADIUS + 10;
const STEP = 39;
const OTHERS_MAX = 3;

interface TraysProps {
  readonly quorums: readonly Quorum[];
  readonly layout: Layout;
}

export function Trays({ quorums, layout }: TraysProps) {
  const [one, two] = quorums;
  const areNear = one !== undefined && two !== undefined &&
    reaches(one, layout.turnOf(two.coordinator), layout, reachOf(two));
  return (
    <>
      {quorums.map((quorum, i) => (
        <Tray key={i} quorum={quorum} layout={layout} radius={LANES[areNear ? i : 0] as number} />
      ))}
    </>
  );
}

/** True if the quorum's tray comes within `margin` of `turn`. Both are in turns. */
export function reaches(quorum: Quorum, turn: number, layout: Layout, margin: number = 0): boolean {
  const apart = Math.abs(layout.turnOf(quorum.coordinator) - turn);
  return Math.min(apart, 1 - apart) < reachOf(quorum) + margin;
}

/** Returns half the length of the quorum's tray, in turns. */
function reachOf(quorum: Quorum): number {
  return lengthsOf(quorum).reduce((sum, length) => sum + length, 8) / (4 * Math.PI * LANES[0]);
}

/**
 * Returns the lengths of a tray's items: the letter R or W, the slots, and the extra answers beside
 * the tray.
 */
function lengthsOf({ slots, others }: Quorum): number[] {
  return [
    STEP - 8,
    ...slots.map(() => STEP),
    ...others.slice(0, OTHERS_MAX).map((_, i) => i === 0 ? STEP + 16 : STEP),
  ];
}

function Tray({ quorum, layout, radius }: { quorum: Quorum; layout: Layout; radius: number }) {
  const { kind, coordinator, client, slots, others, state } = quorum;
  const turn = layout.turnOf(coordinator);
  const turns = rowAround(turn, radius, lengthsOf(quorum));
  const inTray = turns.slice(0, slots.length + 1);
  const tray = arcPath(Math.min(...inTray), Math.max(...inTray), radius);
  const point = (i: number) => at(turns[i] as number, radius);
  const from = layout.pointOf(client ?? coordinator);
  const to = layout.pointOf(coordinator);
  return (
    <g class={`tray is-${state}`} role="img" aria-label={describeQuorum(quorum)}>
      <path class="tray-line" d={`M${from.x} ${from.y}L${to.x} ${to.y}`} />
      <path class="tray-rim" d={tray} />
      <path class="tray-floor" d={tray} />
      <text class="tray-letter" {...point(0)}>{kind}</text>
      {slots.map((answer, i) => <Slot key={i} answer={answer} {...point(1 + i)} />)}
      {others.slice(0, OTHERS_MAX).map((answer, i) => (
        <Slot
          key={answer.node}
          answer={answer}
          word={answer.isLate ? "late" : "extra"}
          {...point(1 + slots.length + i)}
        />
      ))}
    </g>
  );
}

function Slot({ answer, word, x, y }: Point & { answer: ReplicaAnswer | null; word?: string }) {
  if (answer === null) return <circle class="slot-empty" cx={x} cy={y} r={SLOT_RADIUS - 1} />;
  const first = answer.chips[0];
  const last = answer.chips.at(-1);
  const tone = first === undefined ? "is-tombstone" : chipClass(first);
  return (
    <g class={`slot ${tone} ${word ? "is-beside" : ""}`} transform={`translate(${x} ${y})`}>
      <circle r={SLOT_RADIUS} />
      {last !== undefined && last !== first && word === undefined && (
        <path class={chipClass(last)} d={`M0 -18A18 18 0 0 1 0 18Z`} />
      )}
      <text y={word ? -8 : 0} class={answer.node.length > 3 ? "is-long" : ""}>{answer.node}</text>
      {word && <text class="slot-word" y="10">{word}</text>}
    </g>
  );
}
