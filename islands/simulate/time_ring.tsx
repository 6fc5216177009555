/**
 * The cluster at one instant: nodes around their clients, who holds what around them, and messages on
 * their way. The nodes are
 * SVG, so that they can be focused and read aloud; the messages, which move, are drawn on a canvas.
 */
import { useEffect, useMemo, useRef } from "preact/hooks";
import { ownerClass, OwnerPatterns } from "../../components/owner.tsx";
import { RingTracks } from "../../components/ring/ring_tracks.tsx";
import { positionOf } from "../../lib/dynamo/ring/position.ts";
import { Ring } from "../../lib/dynamo/ring/ring.ts";
import type { Frame, NodeFrame } from "../../lib/simulation/timeline/frame.ts";
import { pointAt } from "../../components/ring/ring_geometry.ts";
import { spanOf, tracksOf } from "../../components/ring/track_geometry.ts";
import { plural } from "../../lib/text/format.ts";
import { describeHolding, keysToShow } from "./timeline/holdings.ts";
import { messagesWithin } from "./timeline/messages.ts";
import type { RunView, Side } from "./timeline/protocol.ts";
import { nodeRadius, processPoint, progressOf, RING_SIZE } from "./timeline/run_geometry.ts";
import type { TimeMachine } from "./timeline/session.ts";
import { inkOf } from "./canvas_ink.ts";
import { type Box, drawLabels } from "./canvas_labels.ts";
import { DOT_RADIUS, drawMessage } from "./draw_message.ts";
import { HoldingCards, KeyChoice, useHoldings } from "./ring_holdings.tsx";
import { RingWall } from "./ring_wall.tsx";

/** More dots at once would be a cloud. */
const MESSAGES_SHOWN_MAX = 400;
const LABELS_MAX = 8;
const TRACKS_WIDTH = 36;
const TRACK_WIDTH_MAX = 12;

interface TimeRingProps {
  readonly machine: TimeMachine;
  readonly side: Side;
  readonly run: RunView;
  /** Without the hash space around the nodes. */
  readonly plain?: boolean;
  /** What a click on a node does in place of selecting it. */
  readonly onNode?: (id: string) => void;
}

export function TimeRing({ machine, side, run, plain = false, onNode }: TimeRingProps) {
  const frame = machine.frames[side].value;
  const selected = machine.node.value;
  const differing = differingNodes(machine.frames.main.value, machine.frames.other.value);
  const nodes = run.processes.slice(1);
  const keys = useMemo(() => keysToShow(run), [run]);
  const key = machine.key.value ?? keys[0];
  const holdings = useHoldings(frame, key);
  const heldBy = (id: string) => {
    const holding = holdings.find(({ node }) => node === id);
    return holding === undefined ? "" : `${key}: ${describeHolding(holding)}`;
  };
  return (
    <>
      <div class="time-ring">
        <svg
          class="plot ring"
          viewBox={`0 0 ${RING_SIZE} ${RING_SIZE}`}
          role="group"
          aria-label={plural(nodes.length, "node")}
        >
          <OwnerPatterns marks={nodes.map((_, i) => i)} />
          {frame !== null && !plain && (
            <>
              <Replicas ring={frame.ring} nodes={run.processes} selected={selected} />
              {key !== undefined && <KeyMark ring={frame.ring} name={key} />}
            </>
          )}
          {frame !== null && frame.groups.length > 0 && (
            <RingWall
              nodes={nodes}
              groups={frame.groups}
              outer={RING_SIZE / 2 - (plain ? 8 : 44)}
            />
          )}
          <g aria-hidden="true">
            <circle class="clients" cx={RING_SIZE / 2} cy={RING_SIZE / 2} r="38" />
            <text class="clients-label" x={RING_SIZE / 2} y={RING_SIZE / 2}>clients</text>
          </g>
          {nodes.map((id, i) => (
            <RingNode
              key={id}
              id={id}
              index={i}
              count={nodes.length}
              state={stateOf(id, frame, run)}
              hints={(frame?.nodes[i]?.hints ?? []).reduce((sum, { count }) => sum + count, 0)}
              held={heldBy(id)}
              isSelected={onNode === undefined ? selected === id : undefined}
              isDiffering={differing.has(id)}
              onSelect={() => onNode === undefined ? machine.selectNode(id) : onNode(id)}
            />
          ))}
        </svg>
        <MessageLayer machine={machine} run={run} />
        <HoldingCards holdings={holdings} nodes={nodes} />
      </div>
      {key !== undefined && (
        <KeyChoice
          holdings={holdings}
          nodes={nodes}
          keys={keys}
          shown={key}
          isMarked={!plain}
          onChoose={(chosen) => machine.key.value = chosen}
        />
      )}
    </>
  );
}

/** A node that was told to leave may not have heard of it, so the scenario is asked. */
function stateOf(id: string, frame: Frame | null, { scenario }: RunView): RingNodeProps["state"] {
  const node = frame?.nodes.find((each) => each.id === id);
  if (frame === null || node?.state !== "up") return node?.state ?? "up";
  const told = scenario.faults.findLast((fault) =>
    (fault.kind === "leave" || fault.kind === "join") && fault.node === id &&
    fault.atMs * 1_000 <= frame.at
  );
  if (told?.kind !== "leave") return "up";
  return node.memberStatus === "left" ? "left" : "leaving";
}

/** Nodes that are in another state, or hold other data, in the two futures. */
function differingNodes(one: Frame | null, other: Frame | null): ReadonlySet<string> {
  if (one === null || other === null || one.at !== other.at) return new Set();
  const held = (frame: Frame, node: string) =>
    JSON.stringify([
      frame.nodes.find(({ id }) => id === node)?.state,
      frame.keys.flatMap(({ key, copies }) =>
        copies.filter((copy) => copy.node === node).map(({ siblings }) => [key, siblings])
      ).sort(),
    ]);
  return new Set(
    one.nodes.map(({ id }) => id).filter((id) => held(one, id) !== held(other, id)),
  );
}

/** A triangle that points to the middle of the key's range: at an edge, its colours would be unclear. */
function KeyMark({ ring, name }: { readonly ring: Frame["ring"]; readonly name: string }) {
  const turn = useMemo(() => {
    const ranges = new Ring(ring.state, ring.n);
    const { fromTurn, toTurn } = spanOf(ranges, ranges.rangeAt(positionOf(name)));
    return (fromTurn + toTurn) / 2;
  }, [ring.version, ring.n, name]);
  const tip = RING_SIZE / 2 - 4 - TRACKS_WIDTH;
  const corners = [
    pointAt(turn, tip, RING_SIZE / 2),
    pointAt(turn - 0.004, tip - 22, RING_SIZE / 2),
    pointAt(turn + 0.004, tip - 22, RING_SIZE / 2),
  ];
  return <polygon class="key-mark" points={corners.map(({ x, y }) => `${x},${y}`).join(" ")} />;
}

/** The hash space around the nodes, with a track for each replica. */
function Replicas(
  { ring, nodes, selected }: {
    readonly ring: Frame["ring"];
    readonly nodes: readonly string[];
    readonly selected: string | null;
  },
) {
  // Frames come many times a second, and the ring hardly ever changes.
  return useMemo(() => (
    <RingTracks
      arcs={tracksOf(new Ring(ring.state, ring.n))}
      markOf={(id) => nodes.indexOf(id) - 1}
      room={{
        outer: RING_SIZE / 2 - 4,
        width: Math.min(TRACK_WIDTH_MAX, TRACKS_WIDTH / ring.n),
        centre: RING_SIZE / 2,
      }}
      selected={selected}
    />
  ), [ring.version, ring.n, nodes, selected]);
}

interface RingNodeProps {
  readonly id: string;
  readonly index: number;
  readonly count: number;
  readonly state: NodeFrame["state"] | "leaving" | "left";
  /** How many it holds. */
  readonly hints: number;
  /** What it holds of the key in view, in words. */
  readonly held: string;
  /** Undefined where a click does not select. */
  readonly isSelected: boolean | undefined;
  readonly isDiffering: boolean;
  readonly onSelect: () => void;
}

/** Drawn again only when it looks different: frames come many times a second. */
function RingNode(props: RingNodeProps) {
  const { id, index, count, state, hints, held, isSelected, isDiffering } = props;
  return useMemo(
    () => <NodeDrawing {...props} />,
    [id, index, count, state, hints, held, isSelected, isDiffering],
  );
}

function NodeDrawing(
  { id, index, count, state, hints, held, isSelected, isDiffering, onSelect }: RingNodeProps,
) {
  const { x, y } = processPoint(index + 1, count);
  const radius = nodeRadius(count);
  const label = [
    id,
    state,
    ...(hints > 0 ? [`holds ${plural(hints, "hint")}`] : []),
    ...(held === "" ? [] : [held]),
    ...(isDiffering ? ["differs from the other run"] : []),
  ].join(", ");
  return (
    <>
      <g
        class={`ring-node ${ownerClass(index)} is-${state} ${isSelected ? "is-selected" : ""} ${
          isDiffering ? "is-differing" : ""
        }`}
        role="button"
        tabindex={0}
        aria-pressed={isSelected}
        aria-label={label}
        onClick={onSelect}
        onKeyDown={(event) => {
          if (event.key !== "Enter" && event.key !== " ") return;
          event.preventDefault();
          event.stopPropagation();
          onSelect();
        }}
      >
        <circle class="disc" cx={x} cy={y} r={radius} />
        {radius > 14 && <text class="disc-id" x={x} y={state === "up" ? y : y - 9}>{id}</text>}
      </g>
      <g class="time-badges" aria-hidden="true">
        {state !== "up" && radius > 24 && <text class="disc-state" x={x} y={y + 11}>{state}</text>}
        {hints > 0 && (
          <g class="hint-token">
            <rect x={x - 42} y={y - radius - 20} width="84" height="26" rx="4" />
            <text x={x} y={y - radius - 7}>{plural(hints, "hint")}</text>
          </g>
        )}
      </g>
    </>
  );
}

/** The messages in flight. Their words are in the list beside the ring. */
function MessageLayer({ machine, run }: { readonly machine: TimeMachine; readonly run: RunView }) {
  const canvas = useRef<HTMLCanvasElement>(null);
  const at = machine.at.value;
  useEffect(() => {
    const element = canvas.current;
    const context = element?.getContext("2d");
    if (!element || !context) return;
    const { width } = element.getBoundingClientRect();
    const pixels = Math.round(width * devicePixelRatio);
    if (element.width !== pixels) element.width = element.height = pixels;
    const scale = pixels / RING_SIZE;
    context.setTransform(scale, 0, 0, scale, 0, 0);
    context.clearRect(0, 0, RING_SIZE, RING_SIZE);
    const ink = inkOf(element);
    const nodes = run.processes.length - 1;
    const radius = nodeRadius(nodes) + DOT_RADIUS;
    const toPixels = width / RING_SIZE;
    const labels = messagesWithin(run.messages, at, at, MESSAGES_SHOWN_MAX).map((message) => {
      const { x, y } = drawMessage(context, ink, radius, {
        ...message,
        from: processPoint(message.from, nodes),
        to: processPoint(message.to, nodes),
        share: progressOf(message, at),
      });
      const places = [-13, 13, -28, 28].map((down) => ({
        x: x * toPixels,
        y: y * toPixels + down,
      }));
      return { text: run.labels[message.index] ?? "", places };
    }).filter(({ text }) => text !== "");
    context.setTransform(devicePixelRatio, 0, 0, devicePixelRatio, 0, 0);
    if (labels.length === 0 || labels.length > LABELS_MAX) return;
    const size = 2 * nodeRadius(nodes) * toPixels;
    const discs = run.processes.map((_, i) => processPoint(i, nodes))
      .map(({ x, y }) => ({ x: x * toPixels, y: y * toPixels, width: size, height: size }));
    drawLabels(context, ink, labels, { left: 0, right: width }, [
      ...discs,
      ...cardsBeside(element),
    ]);
  });
  return <canvas class="time-messages" ref={canvas} aria-hidden="true" />;
}

/** Where the cards of the nodes are, so that no label is written over them. */
function cardsBeside({ parentElement }: HTMLCanvasElement): Box[] {
  return [...parentElement?.querySelectorAll<HTMLElement>(".holding") ?? []].map((card) => ({
    x: card.offsetLeft,
    y: card.offsetTop + card.offsetHeight / 2,
    width: card.offsetWidth,
    height: card.offsetHeight,
  }));
}
