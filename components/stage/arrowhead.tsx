import type { Point } from "../ring/ring_geometry.ts";

interface ArrowheadProps {
  /** A point that the arrow comes from. It sets only the direction of the head. */
  readonly from: Point;
  readonly to: Point;
  readonly size: number;
}

export function Arrowhead({ from, to, size }: ArrowheadProps) {
  const angle = Math.atan2(to.y - from.y, to.x - from.x) * 180 / Math.PI;
  const place = `translate(${to.x} ${to.y}) rotate(${angle}) scale(${size / 12})`;
  return <polygon points="2,0 -10,-6 -10,6" transform={place} />;
}
