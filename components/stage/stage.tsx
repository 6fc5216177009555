/**
 * The stage: a cluster as in Figure 2 of the paper. The key has its place at the top of the ring, and
 * the walk from there meets its owners and their stand-ins.
 */
import { type Signal, useSignal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import { useRef } from "preact/hooks";
import { plural, shorten } from "../../lib/text/format.ts";
import { ChipList, CopyChips } from "./chips.tsx";
import {
  arcPath,
  CENTRE,
  CLIENT_RADIUS,
  Layout,
  NODE_RADIUS_MAX,
  RING_RADIUS,
  SIZE,
} from "./layout.ts";
import { Flights, RepairWays, Walls } from "./network.tsx";
import type { NodeActs } from "./node_acts.ts";
import { NodeMenu } from "./node_menu.tsx";
import { Trays } from "./quorums.tsx";
import { chipsIn, describeNode, type Scene, type SceneNode } from "./scene.ts";
import { evenSeats } from "./seats.ts";
import { svgButton } from "./svg_button.ts";

/** The list below the picture names the latest versions. A node's menu names all that it holds. */
const LISTED_MAX = 4;
const BAND_MARGIN = 54;

interface StageProps {
  readonly scene: Scene;
  readonly acts?: NodeActs | undefined;
  /** The node whose menu is open, for a page that also opens it from elsewhere. */
  readonly menu?: Signal<string | null>;
  /** Is told of the node whose menu opens. */
  readonly onSelect?: (id: string) => void;
  /** Without it, every node has a menu. */
  readonly hasMenu?: (id: string) => boolean;
  /** Leaves room around the picture, for a band of the layer. */
  readonly hasBand?: boolean;
  /** What a page draws over or around the picture, in SVG. */
  readonly layer?: ((layout: Layout) => ComponentChildren) | undefined;
}

export function Stage(
  { scene, acts, menu, onSelect, hasMenu, layer, hasBand = false }: StageProps,
) {
  const margin = hasBand ? BAND_MARGIN : 0;
  const viewBox = `${-margin} ${-margin} ${SIZE + 2 * margin} ${SIZE + 2 * margin}`;
  const { key, nodes, clients, quorums } = scene;
  const ids = nodes.map(({ id }) => id);
  const hasKey = key !== null;
  const layout = new Layout(scene.seats ?? evenSeats(ids, hasKey), clients.length, hasKey);
  const ownMenu = useSignal<string | null>(null);
  const opened = menu ?? ownMenu;
  const picture = useRef<SVGSVGElement>(null);
  const inMenu = nodes.find(({ id }) => id === opened.value);
  const open = (id: string) => {
    const isOpen = opened.value === id;
    onSelect?.(id);
    opened.value = isOpen || hasMenu?.(id) === false ? null : id;
  };
  const close = () => {
    picture.current?.querySelector<SVGElement>("[aria-expanded=true]")?.focus();
    opened.value = null;
  };
  return (
    <div class="stage">
      <div class="stage-frame">
        <svg
          class="plot stage-picture"
          ref={picture}
          viewBox={viewBox}
          role="group"
          aria-label={`A ring of ${plural(nodes.length, "node")}`}
        >
          <Walls scene={scene} layout={layout} />
          <circle class="stage-ring" cx={CENTRE} cy={CENTRE} r={RING_RADIUS} />
          {key !== null && <Walk name={key} nodes={nodes} layout={layout} />}
          <RepairWays scene={scene} layout={layout} />
          <Trays quorums={quorums} layout={layout} />
          {clients.map((name, i) => <Client key={name} name={name} {...layout.pointOf(i)} />)}
          {nodes.map((node) => (
            <Disc
              key={node.id}
              node={node}
              layout={layout}
              isOpen={node === inMenu}
              onOpen={() => open(node.id)}
            />
          ))}
          {layer?.(layout)}
        </svg>
        {/* Apart, so that what moves does not make the browser paint the rest again. */}
        <svg class="flights" viewBox={viewBox} aria-hidden="true">
          <Flights scene={scene} layout={layout} />
        </svg>
        {inMenu !== undefined && (
          <NodeMenu
            node={inMenu}
            acts={acts}
            onClose={close}
            onLeave={() => opened.value = null}
          />
        )}
      </div>
      {key !== null && <ChipList chips={chipsIn(scene).slice(-LISTED_MAX)} />}
    </div>
  );
}

/**
 * Solid as far as the last owner, and dotted on to the last stand-in. Partitions that are dealt anew can
 * change the order of the walk. The nodes stay in their seats, so no arc can show that walk.
 */
function Walk({ name, nodes, layout }: { name: string; nodes: Scene["nodes"]; layout: Layout }) {
  const upTo = (role: SceneNode["role"]) => {
    const last = nodes.findLast((node) => node.role === role);
    return last === undefined ? 0 : layout.turnOf(last.id);
  };
  const [owners, standIns] = [upTo("owner"), upTo("stand-in")];
  const isInOrder = nodes.every(({ id, role, state }) =>
    role === "owner" || state !== "up" || layout.turnOf(id) > owners
  );
  const y = CENTRE - RING_RADIUS;
  const label = shorten(name, 8);
  return (
    <g class="stage-walk" aria-hidden="true">
      {isInOrder && <path d={arcPath(0, owners, RING_RADIUS)} />}
      {isInOrder && standIns > owners && (
        <path class="is-onward" d={arcPath(owners, standIns, RING_RADIUS)} />
      )}
      <rect x={CENTRE - 30} y={y - 16} width="60" height="32" rx="16" />
      <text x={CENTRE} y={y} font-size={Math.min(22, 96 / label.length)}>{label}</text>
    </g>
  );
}

function Client({ name, x, y }: { name: string; x: number; y: number }) {
  return (
    <g class="stage-client" aria-hidden="true">
      <circle cx={x} cy={y} r={CLIENT_RADIUS} />
      <text x={x} y={y} font-size={name.length > 4 ? 16 : 22}>{name}</text>
    </g>
  );
}

interface DiscProps {
  readonly node: SceneNode;
  readonly layout: Layout;
  readonly isOpen: boolean;
  readonly onOpen: () => void;
}

function Disc({ node, layout, isOpen, onOpen }: DiscProps) {
  const { id, state, isRunning, role, isMarked } = node;
  const { x, y } = layout.pointOf(id);
  const word = state === "up" ? node.word ?? role : state;
  const classes = [role ?? "other", isRunning ? "running" : "still", isMarked ? "marked" : "plain"];
  const place = `translate(${x} ${y}) scale(${layout.scaleOf(id)})`;
  return (
    <g class={`stage-node ${classes.map((name) => `is-${name}`).join(" ")}`}>
      <g
        class="disc"
        transform={place}
        aria-haspopup="dialog"
        aria-expanded={isOpen}
        aria-label={describeNode(node)}
        {...svgButton(onOpen)}
      >
        <circle r={NODE_RADIUS_MAX} />
        <text y={word === null ? 0 : -11} font-size={Math.min(26, 110 / id.length)}>{id}</text>
      </g>
      {/* The disc's label says all of this. */}
      <g aria-hidden="true">
        <text class="disc-word" transform={place} y="12">{word}</text>
        {/* A click on a chip leads to its clock. */}
        <g onClick={onOpen}>
          <CopyChips node={node} layout={layout} />
        </g>
      </g>
    </g>
  );
}
