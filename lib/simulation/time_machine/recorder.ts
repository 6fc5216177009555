/**
 * Records a run as a causal graph: which step sent each message, and which message, disk access or
 * timer caused each step. So every message can be drawn, and everything that happened can be traced
 * back to its causes (Lamport, 1978).
 */
import type { RequestProgress } from "../../dynamo/types/client_messages.ts";
import type { Effect, Event } from "../../dynamo/types/events.ts";
import type { Observation } from "../../dynamo/types/observations.ts";
import type { Siblings } from "../../dynamo/versions/versions.ts";
import type { Fault } from "../../faults/faults.ts";
import { describeFault } from "../faults/fault_driver.ts";
import type { TracedMessage, Tracer } from "../world/tracer.ts";
import { faultEndSentence, faultSentence } from "./fault_sentence.ts";

/** One step of a replica. Times are in virtual µs. */
export interface RecordedStep {
  readonly node: string;
  readonly at: number;
  readonly event: Event;
  /**
   * The message that caused this step, or the step that began its disk access; null for a timer or
   * a start.
   */
  readonly cause: RecordedMessage | RecordedStep | null;
  /**
   * The records that this step begins to store or remove, each with the versions that it will have.
   */
  readonly stores?: readonly { readonly key: string; readonly siblings: Siblings }[];
}

export interface RecordedMessage extends TracedMessage {
  readonly sentAt: number;
  /** The time at which the message arrived or was lost; infinite while it is in flight. */
  endedAt: number;
  /** The reason why the message did not arrive; null if it was not lost. */
  lost: string | null;
  /** The step that sent the message; null if a client sent it. */
  readonly sentBy: RecordedStep | null;
}

/**
 * An observation that a replica emitted, or an act of the simulation: the beginning or end of a
 * fault, or the start of a process, for which `fault` is null.
 */
export type RecordedNote =
  | { readonly at: number; readonly node: string; readonly observation: Observation }
  | { readonly at: number; readonly text: string; readonly fault: Fault | null };

type Observed<T> = Extract<Observation, { type: T }> & { at: number; node: string };

/** The final state of a request at its coordinator `node`, at the time `at`. */
export interface RecordedRequest extends RequestProgress {
  readonly node: string;
  readonly at: number;
}

/** The lengths of the recorder's lists at the time `at`. */
export interface RecordedUntil {
  readonly at: number;
  readonly steps: number;
  readonly messages: number;
  readonly notes: number;
  readonly requests: number;
}

export class Recorder implements Tracer {
  private readonly byId = new Map<number, RecordedMessage>();
  /** For each node, the steps whose disk accesses are in progress, by the access's id. */
  private readonly accesses = new Map<string, Map<number, RecordedStep>>();
  private current: RecordedStep | null = null;

  private constructor(
    readonly steps: RecordedStep[],
    /** All messages, in the order in which they were sent. */
    readonly messages: RecordedMessage[],
    readonly notes: RecordedNote[],
    readonly requests: RecordedRequest[],
    /** Maps each event to the message that delivered it. */
    private readonly carriers: WeakMap<Event, RecordedMessage>,
    private readonly accessIds: WeakMap<RecordedStep, readonly number[]>,
  ) {}

  static empty(): Recorder {
    return new Recorder([], [], [], [], new WeakMap(), new WeakMap());
  }

  get extent(): Omit<RecordedUntil, "at"> {
    return {
      steps: this.steps.length,
      messages: this.messages.length,
      notes: this.notes.length,
      requests: this.requests.length,
    };
  }

  /** Returns the nodes' observations of one type, in the order of time. */
  observations<T extends Observation["type"]>(type: T): Observed<T>[] {
    return this.notes.flatMap((note) =>
      "observation" in note && note.observation.type === type
        ? [{ ...note.observation, at: note.at, node: note.node } as Observed<T>]
        : []
    );
  }

  /**
   * Returns a copy of the recorder as it was at an earlier time, so that an edited run can continue
   * from there.
   */
  until({ at, steps, messages, notes, requests }: RecordedUntil): Recorder {
    const copy = new Recorder(
      this.steps.slice(0, steps),
      this.messages.slice(0, messages).map((message) =>
        message.endedAt <= at ? message : { ...message, endedAt: Infinity, lost: null }
      ),
      this.notes.slice(0, notes),
      this.requests.slice(0, requests),
      this.carriers,
      this.accessIds,
    );
    for (const message of copy.messages) {
      if (message.endedAt === Infinity) copy.byId.set(message.id, message);
    }
    for (const step of copy.steps) copy.noteAccesses(step);
    return copy;
  }

  sent({ id, from, to, leg, content, about }: TracedMessage, at: number): void {
    const message: RecordedMessage = {
      id,
      from,
      to,
      leg,
      content,
      about,
      sentAt: at,
      endedAt: Infinity,
      lost: null,
      sentBy: this.current?.node === from && this.current.at === at ? this.current : null,
    };
    this.messages.push(message);
    this.byId.set(id, message);
  }

  arrived(id: number, at: number, event?: Event): void {
    const message = this.byId.get(id);
    if (message === undefined) return;
    if (event !== undefined) this.carriers.set(event, message);
    this.end(message, at, null);
  }

  lost(id: number, at: number, why: string): void {
    const message = this.byId.get(id);
    if (message !== undefined) this.end(message, at, why);
  }

  stepped(node: string, event: Event, effects: readonly Effect[], at: number): void {
    const stores = effects.flatMap(storeOf);
    const cause = this.causeOf(node, event);
    const step: RecordedStep = { node, at, event, cause, ...stores.length > 0 && { stores } };
    this.current = step;
    this.steps.push(step);
    const ids = effects.flatMap((effect) =>
      DISK_EFFECTS.has(effect.kind) && "id" in effect ? [effect.id] : []
    );
    if (ids.length === 0) return;
    this.accessIds.set(step, ids);
    this.noteAccesses(step);
  }

  observed(node: string, observation: Observation, at: number): void {
    this.notes.push({ at, node, observation });
  }

  concluded(node: string, request: RequestProgress, at: number): void {
    this.requests.push({ ...request, node, at });
  }

  acted(at: number, text: string, fault: Fault | null): void {
    this.notes.push({ at, text: noteSentence(text, fault), fault });
  }

  private noteAccesses(step: RecordedStep): void {
    const ids = this.accessIds.get(step);
    if (ids === undefined) return;
    const accesses = this.accesses.get(step.node) ?? new Map<number, RecordedStep>();
    this.accesses.set(step.node, accesses);
    for (const id of ids) accesses.set(id, step);
  }

  /**
   * Records that a message arrived or was lost. Only the first report is kept, because a duplicate
   * may arrive later.
   */
  private end(message: RecordedMessage, at: number, why: string | null): void {
    if (message.endedAt !== Infinity) return;
    message.endedAt = at;
    message.lost = why;
  }

  private causeOf(node: string, event: Event): RecordedStep["cause"] {
    const carrier = this.carriers.get(event);
    if (carrier !== undefined) return carrier;
    if (!DISK_EVENTS.has(event.kind) || !("id" in event)) return null;
    const accesses = this.accesses.get(node);
    const step = accesses?.get(event.id) ?? null;
    accesses?.delete(event.id);
    return step;
  }
}

function storeOf(effect: Effect): NonNullable<RecordedStep["stores"]> {
  if (effect.kind === "remove") return [{ key: effect.key, siblings: [] }];
  return effect.kind === "store" ? [effect.record] : [];
}

/**
 * Turns the simulation's terse text for a fault or a start, which is meant for traces, into a
 * sentence.
 */
function noteSentence(text: string, fault: Fault | null): string {
  if (fault === null) {
    return text.replace(/, boot (\d+)$/, (_, boot) => boot === "1" ? "" : " again");
  }
  if (text === describeFault(fault)) return faultSentence(fault);
  return text.endsWith(" ends") ? faultEndSentence(fault) : text;
}

const DISK_EFFECTS: ReadonlySet<Effect["kind"]> = new Set<Effect["kind"]>([
  "load",
  "store",
  "remove",
  "save",
  "save-disk-state",
  "scan",
  "scan-hints",
]);
const DISK_EVENTS: ReadonlySet<Event["kind"]> = new Set<Event["kind"]>([
  "loaded",
  "stored",
  "storage-failed",
  "scanned",
  "hints-scanned",
]);
