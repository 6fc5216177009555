/**
 * How much work a simulated node can do. The node takes one step for each event: a request, a
 * reply, an answer of its disk, or a timer. Events wait for their turn in one queue.
 */
import { type DynamoError, refusal } from "../../dynamo/types/errors.ts";

export interface Capacity {
  readonly stepsPerSecond: number;
  /** The queue length at which a node starts to refuse the requests of clients. */
  readonly queueMax: number;
}

const US_PER_SECOND = 1_000_000;

/** Returns the time that one step takes, in µs. The result may be fractional. */
export function stepUsOf(capacity: Capacity | undefined): number {
  return capacity === undefined ? 0 : US_PER_SECOND / capacity.stepsPerSecond;
}

/** Returns the refusal of a client's request if `waiting` events fill the queue, else null. */
export function whyQueueFull(capacity: Capacity | undefined, waiting: number): DynamoError | null {
  if (capacity === undefined || waiting < capacity.queueMax) return null;
  return refusal("overloaded", `At most ${capacity.queueMax} events may wait for this node`);
}
