/**
 * Draws a node's copy of the key outside the ring: a chip for each sibling, and tags such as
 * "stale" or "hint". Where there is room, each chip has its value beside it.
 */
import type { Point } from "../ring/ring_geometry.ts";
import { CHIP_SIZE, CHIPS_MAX, ChipShape } from "./chips.tsx";
import { at, type Layout, RING_RADIUS, rowAround } from "./layout.ts";
import type { Chip, SceneNode } from "./scene.ts";
import { type Box, linesOf, placeBoxes } from "./word_boxes.ts";

/**
 * The smallest scale of a chip. In a large cluster, neighbours' chips may touch rather than become
 * unreadable.
 */
const SCALE_MIN = 0.4;
const TAG = { size: 22, height: 48, letter: 10.5 };
const VALUE = { size: 20, height: 20, letter: 9.2, gap: 6 };

/** A label beside a node's chips: a word, an optional second line, and the name of its colour. */
type Tag = readonly [word: string, more: string | undefined, tone: string];

/** Where the chips and then the tags of a copy stand, and the lines beside each chip. */
interface Arrangement {
  readonly points: readonly Point[];
  readonly scale: number;
  readonly values: readonly (readonly string[])[];
  /** True if the values stand to the left of their chips, which keeps the chips near the node. */
  readonly isMirrored: boolean;
}

interface CopyProps {
  readonly node: SceneNode;
  readonly layout: Layout;
  /** False if the room around the ring is taken, so that chips show only their numbers. */
  readonly hasWords: boolean;
}

export function CopyChips({ node, layout, hasWords }: CopyProps) {
  const { id, copy } = node;
  const { versions = [], isStale = false } = copy ?? {};
  const chips = versions.slice(-CHIPS_MAX);
  const hidden = versions.length - chips.length;
  const tags: Tag[] = [
    ...hidden > 0 ? [[`+${hidden}`, undefined, "more"] as const] : [],
    ...tagsOf(node),
    ...faultTagsOf(node),
  ];
  const places = copy === null ? 0 : Math.max(1, chips.length);
  const { points, scale, values, isMirrored } =
    (hasWords ? withValues(id, chips, tags, layout) : null) ??
      alongRing(id, places, tags, layout);
  const [first] = points as [Point];
  const size = CHIP_SIZE * scale;
  return (
    <g class={`copy ${isStale ? "is-stale" : ""}`} data-node={id}>
      {chips.map((chip, i) => (
        <ChipShape
          key={i}
          chip={chip}
          size={size}
          {...points[i] as Point}
        />
      ))}
      {values.map((lines, i) => (
        <Value
          key={i}
          lines={lines}
          scale={scale}
          isMirrored={isMirrored}
          {...points[i] as Point}
        />
      ))}
      {places > chips.length && (
        <rect
          class="chip-place"
          x={first.x - size / 2}
          y={first.y - size / 2}
          width={size}
          height={size}
          rx="7"
        />
      )}
      {tags.map(([tag, more, tone], i) => (
        <text
          key={tag}
          class={`copy-tag is-${tone}`}
          font-size={TAG.size * scale}
          {...points[places + i]}
        >
          {more === undefined ? tag : (
            <>
              <tspan dy="-0.45em">{tag}</tspan>
              <tspan x={points[places + i]?.x} dy="1em" font-size="0.8em">
                {more}
              </tspan>
            </>
          )}
        </text>
      ))}
    </g>
  );
}

interface ValueProps extends Point, Pick<Arrangement, "scale" | "isMirrored"> {
  readonly lines: readonly string[];
}

/** Writes a version's value beside its chip, whose centre is the given point. */
function Value({ lines, scale, isMirrored, x, y }: ValueProps) {
  const edge = x + (isMirrored ? -1 : 1) * (CHIP_SIZE / 2 + VALUE.gap) * scale;
  return (
    <text class={`copy-value ${isMirrored ? "is-mirrored" : ""}`} font-size={VALUE.size * scale}>
      {lines.map((line, i) => (
        <tspan key={i} x={edge} y={y + (i - (lines.length - 1) / 2) * VALUE.height * scale}>
          {`${line} `}
        </tspan>
      ))}
    </text>
  );
}

function tagsOf({ copy, hintsFor, repairedBy, handedBy }: SceneNode): Tag[] {
  if (copy?.isUnreadable) return [["damaged", undefined, "fault"]];
  if (copy?.isStale) return [["stale", undefined, "fault"]];
  if (repairedBy !== undefined) return [["read", "repair", "repair"]];
  if (hintsFor.length > 0) {
    const owners = hintsFor.length > 1 ? `${hintsFor.length} nodes` : hintsFor[0];
    return [["hint", `for ${owners}`, "hint"]];
  }
  return handedBy === undefined ? [] : [["hint", "delivered", "repair"]];
}

function faultTagsOf({ faults = [] }: SceneNode): Tag[] {
  if (faults.length === 0) return [];
  const [word = "", more] = faults.length > 1
    ? ["faults", `× ${faults.length}`]
    : `${faults[0]}`.split(" ");
  return [[word, more, "fault"]];
}

function widthOf([word, more = ""]: Tag): number {
  return (Math.max(word.length, 0.8 * more.length) + 1) * TAG.letter;
}

/** Arranges chips with their values, and the tags. Returns null if they do not fit. */
function withValues(
  id: string,
  chips: readonly Chip[],
  tags: readonly Tag[],
  layout: Layout,
): Arrangement | null {
  if (chips.length === 0) return null;
  const values = chips.map(({ text }) => linesOf(text));
  const boxes: Box[] = [
    ...values.map((lines) => ({
      width: CHIP_SIZE + VALUE.gap + Math.max(...lines.map(({ length }) => length)) * VALUE.letter,
      height: Math.max(CHIP_SIZE, lines.length * VALUE.height),
    })),
    ...tags.map((tag) => ({ width: widthOf(tag), height: TAG.height / (tag[1] ? 1.1 : 2) })),
  ];
  const placed = placeBoxes(boxes, id, layout);
  if (placed === null) return null;
  const { lefts, scale, isMirrored } = placed;
  const points = lefts.map(({ x, y }, i) => {
    const { width } = boxes[i] as Box;
    const toChip = isMirrored ? width - CHIP_SIZE / 2 : CHIP_SIZE / 2;
    return { x: x + scale * (i < chips.length ? toChip : width / 2), y };
  });
  return { points, scale, values, isMirrored };
}

/** Arranges bare chips and the tags in a row that follows the ring, as small as they must be. */
function alongRing(id: string, places: number, tags: readonly Tag[], layout: Layout): Arrangement {
  const turn = layout.turnOf(id);
  // Square chips need the most room where the row runs diagonally, and words where it runs
  // horizontally.
  const slant = Math.abs((turn + 0.125) % 0.25 - 0.125) * 2 * Math.PI;
  const chipRoom = 1.08 * CHIP_SIZE / Math.cos(Math.min(Math.PI / 4, slant + 0.2));
  const level = Math.abs(Math.cos(2 * Math.PI * turn));
  const lengths = [
    ...Array.from({ length: places }, () => chipRoom),
    ...tags.map((tag) => Math.hypot(level * widthOf(tag), TAG.height) + 30 * slant),
  ];
  const radius = RING_RADIUS + layout.radiusOf(id) + 33;
  const room = 2 * Math.PI * radius * layout.roomOf(id);
  const scale = Math.max(
    SCALE_MIN,
    Math.min(1, room / lengths.reduce((sum, each) => sum + each, 1)),
  );
  const points = rowAround(turn, radius, lengths.map((length) => length * scale))
    .map((each) => at(each, radius));
  return { points, scale, values: [], isMirrored: false };
}
