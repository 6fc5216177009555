/** What the time machine's page and its worker say to each other. All of it can be posted. */
import type { ExportFormat } from "../../lib/simulation/report/trace_export.ts";
import type { Scenario } from "../../lib/simulation/scenario/scenario.ts";
import type { Frame } from "../../lib/simulation/time_machine/frame.ts";
import type { Mark } from "../../lib/simulation/time_machine/marks.ts";
import type { Replication } from "../../lib/simulation/time_machine/replication.ts";
import type { RequestRecord } from "../../lib/simulation/time_machine/request_records.ts";
import type { Explanation } from "../../lib/simulation/time_machine/why.ts";
import type { Act, CartRule } from "../../lib/simulation/workload/workload_plan.ts";
import type { Instants, Step } from "./instants.ts";
import type { LinkedRun } from "./link.ts";
import type { MessageColumns } from "./messages.ts";

/**
 * There can be two futures: the run, and after a fork the run as it would have been without the
 * latest changes.
 */
export type Side = "main" | "other";

export type ToWorker =
  /** Runs a scenario, given as the text of its file or as an object, with what was added by hand. */
  | { readonly kind: "open"; readonly run: number } & Omit<LinkedRun, "at" | "traceHash">
  /** Runs an edited scenario. With `fork`, the run so far stays as the other side. */
  | {
    readonly kind: "edit";
    readonly run: number;
    readonly scenario: Scenario;
    readonly fork: boolean;
  }
  /** Forgets the other side. */
  | { readonly kind: "join" }
  | { readonly kind: "frame"; readonly request: number; readonly side: Side; readonly at: number }
  /** Asks for the main run's trace in a format that other tools read. */
  | { readonly kind: "trace"; readonly request: number; readonly format: ExportFormat }
  /** Asks why one of the main run's marks happened. */
  | { readonly kind: "explain"; readonly request: number; readonly mark: number }
  /** Asks how one of its requests was served, and what took the time. */
  | { readonly kind: "explain-served"; readonly request: number; readonly operation: number }
  /** Asks for one of its messages in words. */
  | { readonly kind: "describe"; readonly request: number; readonly message: number };

/** A finished run. */
export interface RunView {
  readonly scenario: Scenario;
  /** The clients, then the nodes in the order of the frames. */
  readonly processes: readonly string[];
  /**
   * The end of the part that is shown, virtual µs: until all faults are ended for good. What follows
   * only shows that the replicas become equal.
   */
  readonly shownUntil: number;
  readonly marks: readonly Mark[];
  readonly messages: MessageColumns;
  /** A few words for each message, by its index. A long run has them only for its beginning. */
  readonly labels: readonly string[];
  /** Likewise what each message is about; null if that is neither a key nor a listing. */
  readonly cargo: readonly (Cargo | null)[];
  /** The median time of a message between two nodes, virtual µs. */
  readonly typicalUs: number;
  readonly instants: Readonly<Record<Step, Instants>>;
  readonly traceHash: string;
  readonly events: number;
  /** The asserted checks that failed, in words. */
  readonly violations: readonly string[];
  /** The known holes that it has met, in words. */
  readonly holes: readonly string[];
  readonly operations: readonly OperationView[];
  readonly replication: Replication;
}

export interface Cargo {
  /** Null for the messages of a listing. */
  readonly key: string | null;
  /** The client's request that it serves; 0 for repairs and handoffs. */
  readonly operation: number;
  /** The puts whose versions it carries; 0 for a tombstone. */
  readonly writes: readonly number[];
}

/** A client's request. */
export interface OperationView {
  readonly id: number;
  readonly act: Act | "list";
  readonly kind: "get" | "put" | "delete" | "list";
  /** A listing has none, so the views of one key leave it out. */
  readonly key?: string;
  /** For a listing, in words: the keys that it asks for, and its page if it got one. */
  readonly listing?: { readonly asked: string; readonly page: string | undefined };
  /** For writes: the writes that its client had seen. */
  readonly parents: readonly number[];
  /** For reads: the writes that were returned. */
  readonly returned: readonly number[];
  readonly startedAt: number;
  readonly endedAt: number;
  /** How many operations had begun when this one ended. It orders those of one microsecond. */
  readonly begunByEnd: number;
  readonly node: string;
  readonly outcome: string;
  /** Negative for the simulator's own reads after the end of the faults. */
  readonly client: number;
  /** The names of what it wrote, or of what it read. */
  readonly values: readonly string[];
  /** For a get with a rule: the one value that its client makes of those. */
  readonly merged?: { readonly rule: CartRule; readonly value: string };
  /** Nodes that acknowledged a write, or answered a read. */
  readonly acks: readonly string[];
  readonly reason: string | null;
  /** Its R or W. */
  readonly needed: number;
  readonly record: RequestRecord | null;
}

/** One message in words. */
export interface MessageStory {
  readonly text: string;
  readonly lost: string | null;
  /** What led to it, the latest cause first. */
  readonly causes: readonly { readonly at: number; readonly text: string }[];
}

export type FromWorker =
  | { readonly kind: "progress"; readonly run: number; readonly at: number }
  /** With `fork`, the run so far has become the other one. */
  | { readonly kind: "ready"; readonly run: number; readonly view: RunView; readonly fork: boolean }
  /** The scenario was refused, or could not be run. */
  | { readonly kind: "refused"; readonly run: number; readonly reason: string }
  | {
    readonly kind: "frame";
    readonly request: number;
    readonly frame: Frame;
    /** What happened at that very instant. */
    readonly happened: readonly string[];
  }
  | { readonly kind: "traced"; readonly request: number; readonly text: string }
  | {
    readonly kind: "explained";
    readonly request: number;
    readonly explanation: Explanation | null;
  }
  | { readonly kind: "described"; readonly request: number; readonly story: MessageStory };
