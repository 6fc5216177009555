/**
 * Draws labels on a canvas so that they never overlap. A label for which there is no room is left
 * out.
 */
import type { Point } from "../../../components/ring/ring_geometry.ts";
import type { Ink } from "./canvas_ink.ts";

const HEIGHT = 14;
const CHARACTERS_MAX = 40;

/** A rectangle whose `x` and `y` are its centre. */
interface Box extends Point {
  readonly width: number;
  readonly height: number;
}

export interface Label {
  readonly text: string;
  /** The candidate positions for the label's centre, the best first. */
  readonly places: readonly Point[];
}

/**
 * Draws the labels between `left` and `right`, in CSS pixels. Earlier labels have priority for
 * space.
 */
export function drawLabels(
  context: CanvasRenderingContext2D,
  ink: Ink,
  labels: readonly Label[],
  { left, right }: { readonly left: number; readonly right: number },
): void {
  context.save();
  context.font = `12px ${getComputedStyle(context.canvas).fontFamily}`;
  context.textAlign = "center";
  context.textBaseline = "middle";
  context.lineJoin = "round";
  context.lineWidth = 4;
  context.strokeStyle = ink.paper;
  context.fillStyle = ink.text;
  const taken: Box[] = [];
  for (const { text: whole, places } of labels) {
    const text = whole.length > CHARACTERS_MAX ? `${whole.slice(0, CHARACTERS_MAX)}…` : whole;
    const width = context.measureText(text).width + 6;
    const inside = (x: number) => Math.max(left + width / 2, Math.min(right - width / 2, x));
    const place = places.filter(({ x }) => x >= left && x <= right)
      .map(({ x, y }) => ({ x: inside(x), y, width, height: HEIGHT }))
      .find((box) => !taken.some((other) => overlap(box, other)));
    if (place === undefined) continue;
    taken.push(place);
    context.strokeText(text, place.x, place.y);
    context.fillText(text, place.x, place.y);
  }
  context.restore();
}

function overlap(a: Box, b: Box): boolean {
  return 2 * Math.abs(a.x - b.x) < a.width + b.width &&
    2 * Math.abs(a.y - b.y) < a.height + b.height;
}
