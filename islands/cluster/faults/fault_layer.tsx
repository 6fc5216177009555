/** Injected faults on the stage: dashed lines between nodes that lose or delay messages, and bad disks. */
import { Arrowhead } from "../../../components/stage/arrowhead.tsx";
import { along, type Layout, type Way, wayPath } from "../../../components/stage/layout.ts";
import type { FaultOrder } from "../../../contract/api.ts";
import { shortFault } from "../../../contract/cluster/fault_words.ts";
import { isSplit, ownSide } from "../../../contract/cluster/splits.ts";

/** The word is nearer to the first node, because the clients are in the middle. */
const WORD_AT = 0.3;

const isOfDisk = ({ kind }: FaultOrder) => kind.endsWith("-disk");

/** A line for each link with a fault, with an arrow if only one direction has it. A split has its wall. */
export function FaultLayer({ faults, layout }: { faults: readonly FaultOrder[]; layout: Layout }) {
  const { ids } = layout;
  return (
    <g aria-hidden="true">
      {faults.filter((fault) => !isSplit(fault) && ids.includes(fault.node)).map((fault, i) => {
        const { x, y } = layout.pointOf(fault.node);
        if (isOfDisk(fault)) {
          const below = y + layout.radiusOf(fault.node);
          return <text key={i} class="fault-word" x={x} y={below}>{shortFault(fault)}</text>;
        }
        const own = ownSide(fault);
        const ends = ids.filter((id) =>
          fault.peer === undefined ? !own.includes(id) : id === fault.peer
        );
        return own.flatMap((from) =>
          ends.map((to) => (
            <Link key={`${i} ${from} ${to}`} fault={fault} way={layout.way(from, to)} />
          ))
        );
      })}
    </g>
  );
}

function Link({ fault, way }: { readonly fault: FaultOrder; readonly way: Way }) {
  const { direction = "both" } = fault;
  return (
    <g class="fault-link">
      <path class="fault-line" d={wayPath(way)} />
      {direction !== "both" && (
        <Arrowhead from={way[1]} to={way[direction === "in" ? 0 : 2]} size={14} />
      )}
      <text class="fault-word" {...along(way, WORD_AT)}>{shortFault(fault)}</text>
    </g>
  );
}
