/**
 * The trace of a run: messages with their outcome, client operations, and faults. It is plain data,
 * for a trace file (JSON lines), a space-time diagram and the time machine.
 */
import type { Event } from "../../dynamo/types/events.ts";
import type { Observation } from "../../dynamo/types/observations.ts";
import type { Fault } from "../../faults/faults.ts";
import type { MessageLeg } from "../../random/latency.ts";
import type { Operation } from "../workload/history.ts";
import type { TracedMessage, Tracer } from "../world/tracer.ts";
import { describeContent, describeEvent } from "./describe.ts";

/** One entry of a trace. `at` is its time in virtual µs since the start of the run. */
export type TraceEntry =
  | {
    readonly at: number;
    readonly what: "sent";
    /** The id of the message, also in its "arrived" or "lost" entry. */
    readonly message: number;
    readonly from: string;
    readonly to: string;
    readonly leg: MessageLeg;
    readonly text: string;
  }
  | { readonly at: number; readonly what: "arrived"; readonly message: number }
  | { readonly at: number; readonly what: "lost"; readonly message: number; readonly why: string }
  | { readonly at: number; readonly what: "step"; readonly node: string; readonly text: string }
  | {
    readonly at: number;
    readonly what: "observed";
    readonly node: string;
    readonly observation: Observation;
  }
  | {
    readonly at: number;
    readonly what: "fault";
    readonly text: string;
    readonly node: string | null;
  }
  | {
    readonly at: number;
    readonly what: "started" | "ended";
    readonly operation: number;
    readonly client: number;
    readonly text: string;
  };

/** A tracer that converts the events of a run to trace entries, and passes each to `write`. */
export class TraceWriter implements Tracer {
  constructor(private readonly write: (entry: TraceEntry) => void) {}

  sent({ id, from, to, leg, content }: TracedMessage, at: number): void {
    this.write({ at, what: "sent", message: id, from, to, leg, text: describeContent(content) });
  }

  arrived(message: number, at: number): void {
    this.write({ at, what: "arrived", message });
  }

  lost(message: number, at: number, why: string): void {
    this.write({ at, what: "lost", message, why });
  }

  stepped(node: string, event: Event, _effects: unknown, at: number): void {
    this.write({ at, what: "step", node, text: describeEvent(event) });
  }

  observed(node: string, observation: Observation, at: number): void {
    this.write({ at, what: "observed", node, observation });
  }

  acted(at: number, text: string, fault: Fault | null): void {
    const node = fault !== null && "node" in fault ? fault.node : null;
    this.write({ at, what: "fault", text, node });
  }

  started(operation: Operation, at: number): void {
    this.write({ at, what: "started", ...operationParts(operation, describeStart(operation)) });
  }

  ended(operation: Operation, at: number): void {
    this.write({ at, what: "ended", ...operationParts(operation, describeEnd(operation)) });
  }
}

function operationParts({ id, client }: Operation, text: string) {
  return { operation: id, client, text };
}

function describeStart({ id, kind, key, node, parents }: Operation): string {
  if (kind === "list") return `list #${id} of ${key}* at ${node}`;
  const over = parents.length === 0
    ? ""
    : ` over ${parents.map((parent) => `#${parent}`).join(" ")}`;
  return `${kind} #${id} of ${key} at ${node}${kind === "get" ? "" : over}`;
}

function describeEnd({ id, kind, outcome, returned, listed, acks, reason }: Operation): string {
  if (outcome !== "ok") return `${kind} #${id} ${outcome}${reason === null ? "" : ` (${reason})`}`;
  if (listed !== undefined) return `list #${id} returns ${listed.keys.join(" ") || "nothing"}`;
  if (kind !== "get") return `${kind} #${id} ok on ${acks.join(" ")}`;
  const found = returned.map((write) => `#${write}`).join(" ");
  return `get #${id} returns ${found === "" ? "nothing" : found}`;
}

/** A tracer that keeps the first `entriesMax` trace entries in memory. */
export class TraceMemory extends TraceWriter {
  readonly entries: TraceEntry[];

  constructor(entriesMax: number) {
    const entries: TraceEntry[] = [];
    super((entry) => {
      if (entries.length < entriesMax) entries.push(entry);
    });
    this.entries = entries;
  }
}
