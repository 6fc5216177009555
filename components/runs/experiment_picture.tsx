/** A thumbnail of an experiment's plot, drawn from the data of an actual run. */
import type { Picture } from "../../lib/experiments/report/picture.ts";
import { ownerClass } from "../owner.tsx";

const WIDTH = 200;
const HEIGHT = 88;
const EDGE = 8;

export function ExperimentPicture({ picture }: { readonly picture: Picture }) {
  const x = (percent: number) => round(EDGE + percent * (WIDTH - 2 * EDGE) / 100);
  const y = (percent: number) => round(HEIGHT - EDGE - percent * (HEIGHT - 2 * EDGE) / 100);
  const count = Math.max(1, ...picture.lines.map((line) => line.length));
  const barWidth = round((WIDTH - 2 * EDGE) / count * 0.6);
  return (
    <svg class="picture" viewBox={`0 0 ${WIDTH} ${HEIGHT}`} aria-hidden="true" focusable="false">
      <path class="picture-axis" d={`M${EDGE} ${EDGE - 4}V${HEIGHT - EDGE}H${WIDTH - EDGE + 4}`} />
      {picture.lines.map((line, i) => (
        <g key={i} class={ownerClass(i)}>
          {picture.mark === "line" && (
            <path
              class="picture-line"
              d={line.map(([px, py], j) => `${j === 0 ? "M" : "L"}${x(px)} ${y(py)}`).join("")}
            />
          )}
          {picture.mark === "bar" && line.map(([px, py], j) => (
            <rect
              key={j}
              class="picture-mark"
              x={round(x(px) - barWidth / 2)}
              y={y(py)}
              width={barWidth}
              height={round(HEIGHT - EDGE - y(py))}
            />
          ))}
          {picture.mark === "dot" &&
            line.map(([px, py], j) => (
              <circle key={j} class="picture-mark" cx={x(px)} cy={y(py)} r="3.2" />
            ))}
        </g>
      ))}
    </svg>
  );
}

function round(value: number): number {
  return Math.round(value * 10) / 10;
}
