/**
 * The *stage* is the picture of a cluster that all pages share. Like Figure 2 of the Dynamo paper,
 * it shows the nodes on a ring, and the owners and stand-ins of one key. Its terms:
 *
 * - A *turn* is the unit of angle: 0 is the top, and 1 is a full circle clockwise.
 * - A *seat* is a node's position on the ring, in turns.
 * - A *chip* is a numbered square that represents one version of the key.
 * - A *tally* counts the answers to a request, up to the R or W that it needs.
 * - A *flight* is a message on its way, and a *wall* separates the sides of a network split.
 * - The *walk* is the key's preference list.
 * - The *band* is the hash space around the picture, with a *track* of owners for each of the N
 *   copies.
 */
import { type Signal, useSignal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import { useRef } from "preact/hooks";
import { plural } from "../../lib/text/format.ts";
import { ChipList } from "./chips.tsx";
import { CopyChips } from "./copies.tsx";
import { CENTRE, CLIENT_RADIUS, Layout, NODE_RADIUS_MAX, RING_RADIUS, SIZE } from "./layout.ts";
import { Flights, RepairArrows, Walls } from "./network.tsx";
import type { NodeActs } from "./node_acts.ts";
import { NodeMenu } from "./node_menu.tsx";
import { Tallies } from "./quorums.tsx";
import { chipsIn, describeNode, type Scene, type SceneNode } from "./scene.ts";
import { svgButton } from "./svg_button.ts";
import { Ranks, Walk } from "./walk.tsx";

/**
 * How many of the latest versions the legend below the picture lists. A node's menu lists all of
 * its own.
 */
const LISTED_MAX = 4;
const BAND_MARGIN = 54;

interface StageProps {
  readonly scene: Scene;
  readonly acts?: NodeActs | undefined;
  /**
   * The id of the node whose menu is open. A page passes it in if it also opens the menu from
   * outside the stage.
   */
  readonly menu?: Signal<string | null>;
  /** Is called with the id of a node that the user clicks. */
  readonly onSelect?: (id: string) => void;
  /** Returns false for a node that has no menu. If absent, every node has one. */
  readonly hasMenu?: (id: string) => boolean;
  /**
   * True to leave a margin around the picture, in which `layer` draws a band in the nodes' colours.
   */
  readonly hasBand?: boolean;
  /** Renders the page's own SVG elements over or around the picture. */
  readonly layer?: ((layout: Layout) => ComponentChildren) | undefined;
}

export function Stage(
  { scene, acts, menu, onSelect, hasMenu, layer, hasBand = false }: StageProps,
) {
  const margin = hasBand ? BAND_MARGIN : 0;
  const viewBox = `${-margin} ${-margin} ${SIZE + 2 * margin} ${SIZE + 2 * margin}`;
  const { key, nodes, clients, quorums } = scene;
  const hasWords = key !== null && !hasBand;
  const layout = new Layout(scene.seats, clients.length);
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
    <div class={`stage ${hasBand ? "has-band" : ""} ${hasWords ? "has-words" : ""}`}>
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
          <Walk scene={scene} layout={layout} />
          <RepairArrows scene={scene} layout={layout} />
          <Tallies quorums={quorums} layout={layout} />
          {clients.map((name, i) => <Client key={name} name={name} {...layout.pointOf(i)} />)}
          {nodes.map((node) => (
            <Disc
              key={node.id}
              node={node}
              rank={scene.walk.indexOf(node.id) + 1}
              layout={layout}
              hasWords={hasWords}
              isOpen={node === inMenu}
              onOpen={onSelect || hasMenu?.(node.id) !== false ? () => open(node.id) : undefined}
            />
          ))}
          {layer?.(layout)}
          <Ranks scene={scene} layout={layout} />
        </svg>
        {/* Messages have their own SVG, so that their movement does not make the browser
           repaint the rest. */}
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
  /**
   * The node's rank in the key's preference list, counted from 1, or 0 if it is not in the list.
   */
  readonly rank: number;
  readonly layout: Layout;
  readonly hasWords: boolean;
  readonly isOpen: boolean;
  /** Undefined if a click on the node does nothing. */
  readonly onOpen: (() => void) | undefined;
}

function Disc({ node, rank, layout, hasWords, isOpen, onOpen }: DiscProps) {
  const { id, state, isRunning, role, isMarked } = node;
  const { x, y } = layout.pointOf(id);
  const word = state === "up" ? node.word ?? role : state;
  const classes = [role ?? "other", isRunning ? "running" : "still", isMarked ? "marked" : "plain"];
  if (onOpen === undefined) classes.push("inert");
  const place = `translate(${x} ${y}) scale(${layout.scaleOf(id)})`;
  return (
    <g class={`stage-node ${classes.map((name) => `is-${name}`).join(" ")}`}>
      <g
        class="disc"
        transform={place}
        aria-label={describeNode(node) +
          (rank > 0 ? `; number ${rank} in the preference list` : "")}
        {...onOpen === undefined
          ? { role: "img" }
          : { "aria-haspopup": "dialog", "aria-expanded": isOpen, ...svgButton(onOpen) }}
      >
        <circle r={NODE_RADIUS_MAX} />
        <text y={word === null ? 0 : -11} font-size={Math.min(26, 110 / id.length)}>{id}</text>
      </g>
      {/* Hidden from screen readers, because the label of the node's circle says the same. */}
      <g aria-hidden="true">
        <text class="disc-word" transform={place} y="12">{word}</text>
        {/* A click on a chip opens the node's menu, which shows the version's clock. */}
        <g onClick={onOpen}>
          <CopyChips node={node} layout={layout} hasWords={hasWords} />
        </g>
      </g>
    </g>
  );
}
