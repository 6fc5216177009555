/** A partition on the ring: a wall between neighbours that cannot reach each other, and a shade for each side. */
import { pointAt } from "../../components/ring/ring_geometry.ts";
import { RING_SIZE } from "./timeline/run_geometry.ts";

const CENTRE = RING_SIZE / 2;
/** The clients in the middle reach every side. */
const INNER = 46;

interface RingWallProps {
  readonly nodes: readonly string[];
  readonly groups: readonly (readonly string[])[];
  readonly outer: number;
}

export function RingWall({ nodes, groups, outer }: RingWallProps) {
  const sides = nodes.map((id) => groups.findIndex((group) => group.includes(id)));
  const point = (place: number, radius: number) => {
    const { x, y } = pointAt(place / nodes.length, radius, CENTRE);
    return `${x.toFixed(1)} ${y.toFixed(1)}`;
  };
  const edge = (place: number) => `${point(place, INNER)}L${point(place, outer)}`;
  const shades = sides.map((side, i) =>
    side % 2 === 0 || side === -1
      ? ""
      : `M${edge(i - 0.5)}A${outer} ${outer} 0 0 1 ${point(i + 0.5, outer)}` +
        `L${point(i + 0.5, INNER)}A${INNER} ${INNER} 0 0 0 ${point(i - 0.5, INNER)}`
  );
  // A node that is in no group reaches all, so it stands behind no wall of its own.
  const walls = sides.map((side, i) => {
    const next = [...sides.slice(i + 1), ...sides].find((each) => each !== -1);
    return side === -1 || side === next ? "" : `M${edge(i + 0.5)}`;
  });
  const words = groups.map((group) => group.join(", ")).join(" from ");
  return (
    <g class="ring-wall" role="img" aria-label={`A wall separates ${words}`}>
      <path class="wall-side" d={shades.join("")} />
      <path class="wall" d={walls.join("")} />
    </g>
  );
}
