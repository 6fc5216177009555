/** Finds the range that a peer's request names, and refuses requests about ranges. */
import type { NodeContext } from "../node_context.ts";
import type { Position } from "../ring/position.ts";
import type { RangeRegister } from "../ring/ring_state.ts";
import { refusal } from "../types/errors.ts";

/** A range as a request names it: by its ends and epoch, since range numbers differ among nodes. */
export type NamedRange = Pick<RangeRegister, "start" | "end" | "epoch">;

/** Returns the number of the range with exactly these ends and this epoch, or else null. */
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

/**
 * Refuses a peer's request about a range with `ring-moved`. The refusal carries this node's stored
 * list of owners at `start`, unless that is the initial list, so that the peer can catch up.
 */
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
