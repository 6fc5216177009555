/** A tracer observes everything that happens in a simulation, without changing it. */
import type { RequestProgress } from "../../dynamo/types/client_messages.ts";
import type { Effect, Event } from "../../dynamo/types/events.ts";
import type { Observation } from "../../dynamo/types/observations.ts";
import type { PeerRequest } from "../../dynamo/types/peer_messages.ts";
import type { Fault } from "../../faults/faults.ts";
import type { MessageLeg } from "../../random/latency.ts";
import type { Operation } from "../workload/history.ts";

/** A message as a tracer sees it. Its sending and its arrival have the same `id`. */
export interface TracedMessage {
  readonly id: number;
  readonly from: string;
  readonly to: string;
  readonly leg: MessageLeg;
  /** The request or reply that the message carries (`lib/dynamo/types/events.ts`). */
  readonly content: unknown;
  /**
   * For a message to or from a client, the id of the client's operation. For a reply between nodes,
   * the request that it answers.
   */
  readonly about?: number | PeerRequest | undefined;
}

/**
 * The callbacks from which transcripts, diagrams and the time machine are built. A clone of a
 * simulation has no tracer.
 */
export interface Tracer {
  sent?(message: TracedMessage, at: number): void;
  /**
   * Called when a message arrives. `event` is what the receiving replica gets; it is absent if the
   * receiver is a client.
   */
  arrived?(id: number, at: number, event?: Event): void;
  /** Called when a message is dropped or refused, or finds its receiver down. */
  lost?(id: number, at: number, why: string): void;
  /** Called after each step of a replica, with the event and the effects of that step. */
  stepped?(node: string, event: Event, effects: readonly Effect[], at: number): void;
  observed?(node: string, observation: Observation, at: number): void;
  /** Called when a coordinator is done with a request, or its process ends during the request. */
  concluded?(node: string, request: RequestProgress, at: number): void;
  started?(operation: Operation, at: number): void;
  ended?(operation: Operation, at: number): void;
  /** Called when a fault begins or ends, or when a node starts. For a start, `fault` is null. */
  acted?(at: number, text: string, fault: Fault | null): void;
}
