/**
 * Finds room for level text beside a node. Each node has the wedge outside the ring that reaches
 * halfway to its neighbours, so the texts of two nodes never meet.
 */
import { shorten } from "../../lib/text/format.ts";
import type { Point } from "../ring/ring_geometry.ts";
import { at, CENTRE, type Layout, NODE_RADIUS_MAX, RING_RADIUS } from "./layout.ts";

export interface Box {
  readonly width: number;
  readonly height: number;
}

interface PlacedBoxes {
  /** The middle of each box's left edge. */
  readonly lefts: readonly Point[];
  readonly scale: number;
  /** True if the boxes stand to the left of the ring, and so are aligned at their right edges. */
  readonly isMirrored: boolean;
}

const LETTERS_MAX = 12;
const LINES_MAX = 3;
/** The gap between boxes. In a row it is wider, so that one value does not run into the next chip. */
const GAP = { column: 8, row: 18 };
/** The radius beyond which the nodes leave room. */
const CLEAR_RADIUS = RING_RADIUS + NODE_RADIUS_MAX + 5;
/** How far text may reach from the centre. `stage.css` leaves a margin at the picture's sides. */
const REACH = { x: CENTRE + 54, y: CENTRE + 4 };
/** The scales that are tried in turn. Smaller text could not be read on a phone. */
const SCALES = [1, 0.92, 0.85, 0.78, 0.72];

/** Breaks a value into a few short lines. If the value is too long, its last line is shortened. */
export function linesOf(text: string): string[] {
  const lines: string[] = [];
  for (const word of text.split(" ")) {
    const joined = `${lines.at(-1)} ${word}`;
    const isAdded = lines.length === LINES_MAX ||
      (lines.length > 0 && joined.length <= LETTERS_MAX);
    if (isAdded) lines[lines.length - 1] = joined;
    else lines.push(word);
  }
  return lines.map((line) => shorten(line, LETTERS_MAX));
}

/**
 * Places the boxes as one block in the node's wedge: in a column at the ring's sides, and in a row
 * at its top and bottom. Returns null if they do not fit.
 */
export function placeBoxes(boxes: readonly Box[], id: string, layout: Layout): PlacedBoxes | null {
  const turn = layout.turnOf(id);
  const isColumn = Math.abs(Math.sin(2 * Math.PI * turn)) > 0.5;
  const isMirrored = isColumn && Math.sin(2 * Math.PI * turn) < 0;
  const lengths = boxes.map(({ width, height }) => isColumn ? height : width);
  const gap = isColumn ? GAP.column : GAP.row;
  const length = lengths.reduce((sum, each) => sum + gap + each);
  const breadth = Math.max(...boxes.map(({ width, height }) => isColumn ? width : height));
  for (const scale of SCALES) {
    const half = isColumn
      ? { x: scale * breadth / 2, y: scale * length / 2 }
      : { x: scale * length / 2, y: scale * breadth / 2 };
    const centre = nearestCentre(half, turn);
    if (!fits(centre, half, turn, layout.roomOf(id))) continue;
    let offset = 0;
    const lefts = lengths.map((each, i) => {
      const start = offset;
      const indent = isMirrored ? scale * (breadth - (boxes[i] as Box).width) : 0;
      offset += scale * (each + gap);
      return isColumn
        ? { x: centre.x - half.x + indent, y: centre.y - half.y + start + scale * each / 2 }
        : { x: centre.x - half.x + start, y: centre.y };
    });
    return { lefts, scale, isMirrored };
  }
  return null;
}

/** Moves a block outwards along `turn` until it is clear of the nodes. `half` is half its size. */
function nearestCentre(half: Point, turn: number): Point {
  for (let radius = CLEAR_RADIUS;; radius += 2) {
    const { x, y } = at(turn, radius);
    const dx = Math.max(0, Math.abs(x - CENTRE) - half.x);
    const dy = Math.max(0, Math.abs(y - CENTRE) - half.y);
    if (Math.hypot(dx, dy) >= CLEAR_RADIUS) return { x, y };
  }
}

/** True if all corners of a block are in the picture, and in the wedge of `room` around `turn`. */
function fits(centre: Point, half: Point, turn: number, room: number): boolean {
  return [[-1, -1], [-1, 1], [1, -1], [1, 1]].every(([right = 0, down = 0]) => {
    const x = centre.x + right * half.x - CENTRE;
    const y = centre.y + down * half.y - CENTRE;
    const aside = Math.atan2(x, -y) / (2 * Math.PI) - turn;
    return Math.abs(x) <= REACH.x && Math.abs(y) <= REACH.y &&
      Math.abs(aside - Math.round(aside)) <= room / 2;
  });
}
