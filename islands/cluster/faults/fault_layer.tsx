/**
 * Draws injected faults on the stage, as dashed lines between nodes whose messages are lost or
 * delayed.
 */
import { Arrowhead } from "../../../components/stage/arrowhead.tsx";
import { type Curve, curvePath, type Layout } from "../../../components/stage/layout.ts";
import type { FaultOrder } from "../../../contract/api.ts";
import { isSplit, ownSide } from "../../../contract/cluster/splits.ts";

const isOfDisk = ({ kind }: FaultOrder) => kind.endsWith("-disk");

/**
 * Draws a line for each faulty link, with an arrow if the fault is one-way. Splits are drawn
 * elsewhere, as walls.
 */
export function FaultLayer({ faults, layout }: { faults: readonly FaultOrder[]; layout: Layout }) {
  const { ids } = layout;
  return (
    <g aria-hidden="true">
      {faults.filter((fault) => !isSplit(fault) && ids.includes(fault.node)).map((fault, i) => {
        if (isOfDisk(fault)) return null;
        const own = ownSide(fault);
        const ends = ids.filter((id) =>
          fault.peer === undefined ? !own.includes(id) : id === fault.peer
        );
        return own.flatMap((from) =>
          ends.map((to) => (
            <Link key={`${i} ${from} ${to}`} fault={fault} curve={layout.curve(from, to)} />
          ))
        );
      })}
    </g>
  );
}

function Link({ fault, curve }: { readonly fault: FaultOrder; readonly curve: Curve }) {
  const { direction = "both" } = fault;
  return (
    <g class="fault-link">
      <path class="fault-line" d={curvePath(curve)} />
      {direction !== "both" && (
        <Arrowhead from={curve[1]} to={curve[direction === "in" ? 0 : 2]} size={14} />
      )}
    </g>
  );
}
