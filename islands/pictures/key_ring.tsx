/**
 * Draws a run's keys and tokens on a ring, with one key's walk, and the keys that a join or a leave
 * has moved.
 */
import { useMemo } from "preact/hooks";
import { ownerClass } from "../../components/owner.tsx";
import { bandPath, type Point, pointAt, turnOf } from "../../components/ring/ring_geometry.ts";
import { along, type Curve, curvePath } from "../../components/stage/layout.ts";
import { positionOf } from "../../lib/dynamo/ring/position.ts";
import { plural } from "../../lib/text/format.ts";
import { messagesWithin, progressOf } from "../time_machine/messages.ts";
import { topOf } from "../time_machine/seating.ts";
import { hasArrived, isHeld, isTransfer, type KeyMoves } from "./key_moves.ts";
import { Arrow, CENTRE, Drawing, type Instant } from "./parts.tsx";
import { discsOf, Key, TokenRing } from "./token_ring.tsx";
import { WalkArrow, walkOf } from "./walk.tsx";

const RADIUS = { keys: 187, dots: 170, ring: 159, walk: 144, discs: 119 };
/**
 * Tokens are labelled with their node up to this many for each node. Beyond that, only colours
 * identify them.
 */
export const TOKENS_NAMED_MAX = 2;
const MESSAGES_MAX = 200;

interface KeyRingProps extends Instant {
  /** All keys to draw, each as a dot. */
  readonly keys: readonly string[];
  /** The keys to draw with their names, as soon as a node holds them. */
  readonly named: readonly string[];
  /**
   * The moves of each key's first owner, which colour the ring. `all` has the moves of all N
   * owners.
   */
  readonly first: KeyMoves;
  readonly all: KeyMoves;
  /** The key whose walk to its owners is drawn. It need not be stored. */
  readonly typed: string;
}

/** Draws the ring of keys, rotated so that the same position is at the top as on the stage. */
export function KeyRing(props: KeyRingProps) {
  const { run, frame, keys, named, first, all, typed } = props;
  const { ring, everyToken, moves, change } = first;
  const ids = run.processes.slice(1);
  const top = topOf(run);
  const turnOfKey = (key: string) => turnOf(positionOf(key)) - top;
  const isNamed = run.scenario.config.tokensPerNode <= TOKENS_NAMED_MAX;
  const discs = useMemo(() => discsOf(isNamed ? everyToken : [], RADIUS.discs, top), [first]);
  const down = frame.nodes.filter(({ state }) => state !== "up").map(({ id }) => id);
  const tokenRing = useMemo(
    () => (
      <TokenRing
        ring={ring}
        ids={ids}
        radius={RADIUS.ring}
        down={down}
        top={top}
        discs={discs}
      />
    ),
    [first, `${down}`],
  );

  /** Returns where the node's first token clockwise from the key is drawn. */
  const placeOf = (node: string, key: string): Point => {
    const own = everyToken.filter(({ owner }) => owner === node).map(({ position }) => position);
    const position = own.find((each) => each > positionOf(key)) ?? own[0] ?? positionOf(key);
    return discs.get(position) ?? pointAt(turnOf(position) - top, RADIUS.ring, CENTRE);
  };
  const curveOf = (key: string, from: string, to: string) =>
    bentInwards(placeOf(from, key), placeOf(to, key));
  const arrows = new Map(
    (isNamed ? moves : []).map(({ key, from, to }) => curveOf(key, from, to))
      .map((way) => [curvePath(way), way]),
  );
  const stored = named.filter((key) => isHeld(key, props));
  const dots = useMemo(() =>
    keys.map((key) => pointAt(turnOfKey(key), RADIUS.dots, CENTRE))
      .map(({ x, y }) => `M${x} ${y}h0`).join(""), [keys]);
  const walkEnd = walkOf(ring.state, typed, all.ring.n, []).at(-1)?.turn ?? 0;
  const words = [...Map.groupBy(moves, ({ from, to }) => `from ${from} to ${to}`)]
    .map(([way, some]) => ` Moves ${way}: ${plural(some.length, "key")}.`).join("");
  const ofChange = everyToken.filter(({ owner }) => isNamed && owner === change?.member);
  return (
    <Drawing words={`A ring with ${plural(keys.length, "key")}.${words}`}>
      <path
        class={`picture-sector ${ownerClass(ids.indexOf(change?.member ?? ""))}`}
        transform={`rotate(${-360 * top} ${CENTRE} ${CENTRE})`}
        d={first.spans.map((span) => bandPath(span, RADIUS.walk - 6, CENTRE, CENTRE)).join("")}
      />
      {[...arrows].map(([d, [, from, to]]) => (
        <g key={d} class="picture-move">
          <Arrow d={d} from={from} to={to} />
        </g>
      ))}
      {!change?.isJoin &&
        ofChange.map(({ position, owner }) => (
          <text key={position} class="is-note" {...discs.get(position)}>({owner})</text>
        ))}
      {tokenRing}
      <path class="picture-dots" d={dots} />
      {typed !== "" && (
        <WalkArrow
          name={typed}
          start={turnOfKey(typed)}
          end={walkEnd - top}
          radii={[0, RADIUS.ring, RADIUS.walk]}
        />
      )}
      {stored.map((key) => {
        const [move, copy] = [first, all].map(({ moves }) =>
          moves.find((each) => each.key === key)
        );
        const hasMoved = move !== undefined && hasArrived(move, props);
        const node = hasMoved ? move.to : move?.from ?? ring.primariesOfKey(key)[0] ?? "";
        const otherFill = copy && hasArrived(copy, props) ? "tinted" : "plain";
        const fill = hasMoved ? "filled" : otherFill;
        const place = pointAt(turnOfKey(key), RADIUS.keys, CENTRE);
        return <Key key={key} {...place} name={key} mark={ids.indexOf(node)} fill={fill} />;
      })}
      {messagesWithin(run.messages, frame.at, frame.at, MESSAGES_MAX).map((message) => {
        const [from = "", to = ""] = [message.from, message.to].map((i) => run.processes[i]);
        const payload = run.payloads[message.index];
        const [move, copy] = [first, all].map(({ moves }) =>
          moves.find((each) => each.key === payload?.key && each.to === to)
        );
        return copy && named.includes(copy.key) && isTransfer(payload) && (
          <Key
            key={message.index}
            {...along(curveOf(copy.key, from, to), progressOf(message, frame.at))}
            name={copy.key}
            mark={ids.indexOf(to)}
            fill={move ? "filled" : "tinted"}
          />
        );
      })}
    </Drawing>
  );
}

/**
 * Returns a curve that loops towards the centre, because neighbours are too close for a straight
 * arrow.
 */
function bentInwards(from: Point, to: Point): Curve {
  const nearer = ({ x, y }: Point, share: number) => (
    { x: CENTRE + (x - CENTRE) * share, y: CENTRE + (y - CENTRE) * share }
  );
  const middle = { x: (from.x + to.x) / 2, y: (from.y + to.y) / 2 };
  return [nearer(from, 0.85), nearer(middle, 0.15), nearer(to, 0.83)];
}
