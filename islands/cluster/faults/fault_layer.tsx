/** Injected faults on the stage: dashed lines between nodes that lose or delay messages, and bad disks. */
import type { Point } from "../../../components/ring/ring_geometry.ts";
import type { Layout } from "../../../components/stage/layout.ts";
import type { FaultOrder } from "../../../contract/api.ts";
import { shortFault } from "../../../contract/cluster/fault_words.ts";
import { isSplit, ownSide } from "../../../contract/cluster/splits.ts";

const ARROW = 11;
/** The word is nearer to the first node, because the clients are in the middle. */
const WORD_AT = 0.35;

const isOfDisk = ({ kind }: FaultOrder) => kind.endsWith("-disk");

/** A line for each link with a fault, with an arrow if only one direction has it. A split has its wall. */
export function FaultLayer({ faults, layout }: { faults: readonly FaultOrder[]; layout: Layout }) {
  const { ids, radius } = layout;
  return (
    <g aria-hidden="true">
      {faults.filter((fault) => !isSplit(fault) && ids.includes(fault.node)).map((fault, i) => {
        const { x, y } = layout.pointOf(fault.node);
        if (isOfDisk(fault)) {
          return <text key={i} class="fault-word" x={x} y={y + radius}>{shortFault(fault)}</text>;
        }
        const own = ownSide(fault);
        const ends = ids.filter((id) =>
          fault.peer === undefined ? !own.includes(id) : id === fault.peer
        );
        return own.flatMap((from) =>
          ends.map((to) => (
            <Link
              key={`${i} ${from} ${to}`}
              fault={fault}
              from={layout.pointOf(from)}
              to={layout.pointOf(to)}
              radius={radius}
            />
          ))
        );
      })}
    </g>
  );
}

interface LinkProps {
  readonly fault: FaultOrder;
  readonly from: Point;
  readonly to: Point;
  readonly radius: number;
}

function Link({ fault, from, to, radius }: LinkProps) {
  const { direction = "both" } = fault;
  const length = Math.hypot(to.x - from.x, to.y - from.y);
  const [x, y] = [(to.x - from.x) / length, (to.y - from.y) / length];
  /** A point at a distance from the first disc's middle, and from the line. */
  const point = (along: number, beside = 0) =>
    `${(from.x + along * x - beside * y).toFixed(1)} ${
      (from.y + along * y + beside * x).toFixed(1)
    }`;
  const [start, end] = [radius + 4, length - radius - 4];
  const [tip, back] = direction === "in" ? [start, start + ARROW] : [end, end - ARROW];
  return (
    <>
      <path class="fault-line" d={`M${point(start)}L${point(end)}`} />
      {direction !== "both" && (
        <path
          class="fault-arrow"
          d={`M${point(tip)}L${point(back, ARROW / 2)}L${point(back, -ARROW / 2)}Z`}
        />
      )}
      <text
        class="fault-word"
        x={from.x + WORD_AT * (to.x - from.x)}
        y={from.y + WORD_AT * (to.y - from.y)}
      >
        {shortFault(fault)}
      </text>
    </>
  );
}
