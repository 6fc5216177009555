/**
 * Draws a request's quorum as a *tally*, such as "1 of 2 saved", on a line from the request's
 * client to its coordinator. It counts the answers as they arrive, and names their nodes.
 */
import { at, type Layout } from "./layout.ts";
import { describeQuorum, type Quorum } from "./scene.ts";

/** The radius of the circle on which tallies stand, between the clients and the nodes. */
const RADIUS = 114;
const LINE_HEIGHT = 17;
/** The longest list of nodes that fits. The page's words about the request name them in any case. */
const NAMES_MAX = "by n1, n2, n3".length;
const WORDS = {
  W: { word: "saved", width: 80 },
  R: { word: "answered", width: 88 },
} as const;
/** The room that a tally needs on its circle, in turns, and the radius that it stays within. */
const ROOM = 0.15;
export const TALLIES_END = RADIUS + 54;

interface TalliesProps {
  readonly quorums: readonly Quorum[];
  readonly layout: Layout;
}

export function Tallies({ quorums, layout }: TalliesProps) {
  const turns = turnsOf(quorums, layout);
  return (
    <>
      {quorums.map((quorum, i) => (
        <Tally key={i} quorum={quorum} layout={layout} turn={turns[i] as number} />
      ))}
    </>
  );
}

/** True if one of the quorums' tallies covers `turn`. */
export function hasTallyAt(turn: number, { quorums, layout }: TalliesProps): boolean {
  return turnsOf(quorums, layout).some((each) => Math.abs(offset(each, turn)) < ROOM / 2);
}

/** Places each tally in front of its coordinator. Two tallies that would overlap move apart. */
function turnsOf(quorums: readonly Quorum[], layout: Layout): number[] {
  const turns = quorums.map(({ coordinator }) => layout.turnOf(coordinator));
  const [one, two] = turns;
  if (one === undefined || two === undefined) return turns;
  const apart = offset(one, two);
  const shift = Math.max(0, ROOM - Math.abs(apart)) / (apart < 0 ? -2 : 2);
  return [one - shift, two + shift];
}

/** Returns the shorter way from one turn to another. It is negative if it runs anticlockwise. */
function offset(from: number, to: number): number {
  return to - from - Math.round(to - from);
}

function Tally({ quorum, layout, turn }: { quorum: Quorum; layout: Layout; turn: number }) {
  const { kind, coordinator, client, slots, others, state } = quorum;
  const { width } = WORDS[kind];
  const counted = slots.flatMap((slot) => slot?.node ?? []);
  // An answer may arrive in time and still not count, as from a stand-in that has no copy.
  const isShort = counted.length < slots.length && others.some(({ isLate }) => !isLate);
  const names = `by ${counted.join(", ")}`;
  const hasNames = counted.length > 0 && names.length <= NAMES_MAX;
  const height = 12 + LINE_HEIGHT * (hasNames ? 3 : 2);
  const { x, y } = at(turn, RADIUS);
  const top = y - height / 2;
  const from = client === null ? { x, y } : layout.pointOf(client);
  const to = layout.pointOf(coordinator);
  return (
    <g class={`tally is-${state}`} role="img" aria-label={describeQuorum(quorum)}>
      <path d={`M${from.x} ${from.y}L${x} ${y}L${to.x} ${to.y}`} />
      <rect x={x - width / 2} y={top} width={width} height={height} rx="10" />
      <text>
        <tspan x={x} y={top + 14}>{`${counted.length} of ${slots.length} `}</tspan>
        <tspan x={x} dy={LINE_HEIGHT + 1} class="tally-word">
          {`${isShort ? "counted" : WORDS[kind].word} `}
        </tspan>
        {hasNames && (
          <tspan
            x={x}
            dy={LINE_HEIGHT}
            class="tally-names"
            font-size={counted.length > 2 ? 12 : 16}
          >
            {names}
          </tspan>
        )}
      </text>
    </g>
  );
}
