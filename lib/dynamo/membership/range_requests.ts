/** How a node finds the range that a peer's request names, and refuses a request that is outdated. */
import type { NodeContext } from "../node_context.ts";
import type { Position } from "../ring/position.ts";
import type { RangeRegister } from "../ring/ring_state.ts";
import { refusal } from "../types/errors.ts";

/** A range as a request names it. The numbers of ranges differ from node to node. */
export type NamedRange = Pick<RangeRegister, "start" | "end" | "epoch">;

/** Returns the number of the range with exactly these ends and this epoch, or null if there is none. */
export function exactRange(
  { ring, out }: NodeContext,
  { start, end, epoch }: NamedRange,
): number | null {
  const index = ring.rangeAt(start);
  const range = ring.range(index);
  const isSame = range.start === start && range.end === end &&
    !out.guard("other-epoch", ring.epochOf(index) !== epoch);
  return isSame ? index : null;
}

/** The refusal carries this node's registers of the range, so that the peer can catch up. */
export function refuseMoved(
  node: NodeContext,
  request: number,
  start: Position,
  end: Position,
  why: string,
): void {
  const error = refusal("ring-moved", `Cannot move the range from ${start} to ${end}: ${why}`);
  node.out.refuse(request, { ...error, registers: node.ownership.registersAt(start) });
}
